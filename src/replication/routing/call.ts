import type { ZodType } from 'zod'
import { asBuffer } from '../../base/codec/bytes.ts'
import { SynodError } from '../../base/errors.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { GroupId } from '../../base/ids.ts'

/** A remote procedure call for a Paxos group. The caller need not know whether it runs here or at another broker. */
export interface Call<Request, Reply> {
  /** Unique among all calls of a broker. */
  readonly name: string
  readonly request: Codec<Request>
  readonly reply: Codec<Reply>
  /** Decides whether the router may send the request again after a lost reply. */
  effect(request: Request): CallEffect
  /** Ordered calls to one group reach its leader in the order in which they were made, even across a leader change. */
  readonly isOrdered?: boolean
  /** See `withStartDeadline`. */
  hasStartDeadline?(request: Request): boolean
  /** Runs the call at this broker. If it throws 'no-leader', the router tries another broker. */
  run(request: Request, context: CallContext): Reply | Promise<Reply>
}

/** A `Call` with defaults. Without a codec, a request or a reply travels as plain JSON, and loses its undefined fields. */
export interface CallDefinition<Request, Reply> extends Pick<
  Call<Request, Reply>,
  'name' | 'isOrdered' | 'run'
> {
  readonly request?: Codec<Request>
  readonly reply?: Codec<Reply>
  readonly effect: CallEffect | ((request: Request) => CallEffect)
}

/**
 * Marks a call whose late arrival could undo a later change. It never starts after its sender has given it up (start-deadlines.ts),
 * and is not sent after its client has.
 */
export function withStartDeadline<Request, Reply>(
  call: Call<Request, Reply>,
  hasStartDeadline = (request: Request) => call.effect(request) !== 'read-only',
): Call<Request, Reply> {
  return { ...call, hasStartDeadline }
}

export type CallEffect = 'read-only' | 'idempotent' | 'not-idempotent'

export interface CallContext extends Pick<Holder, 'checkAwaited'> {
  readonly group: GroupId
  readonly timeoutMs: number
  /** Read `signal` only if the call needs it: the transport creates it on first use, together with a timer. */
  readonly abort?: { readonly signal: AbortSignal } | undefined
  /** The client that the call counts against, in the limit on calls to a peer. By default, calls of one name share a quota. */
  readonly holder?: Holder | undefined
}

/** While `run` lasts, each of the signals also aborts `abort`. `AbortSignal.any` would leak with long-lived signals. */
export async function withAbort<Result>(
  abort: AbortController,
  signals: readonly (AbortSignal | undefined)[],
  run: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const onAbort = () => abort.abort(null)
  for (const signal of signals) {
    if (signal?.aborted === true) onAbort()
    signal?.addEventListener('abort', onAbort)
  }
  try {
    return await run(abort.signal)
  } finally {
    for (const signal of signals) signal?.removeEventListener('abort', onAbort)
  }
}

/** Splits a value into JSON and raw bytes, so that record batches travel in their stored form. */
export interface Codec<Value> {
  encode(value: Value): readonly [json: unknown, ...bytes: Uint8Array[]]
  /** `bytes` is a view into the transport's buffer. Throws if the input is malformed. */
  decode(json: unknown, bytes: Buffer): Value
}

/** The codec of a plain JSON value. With a schema, the receiver validates the value. */
export function jsonCodec<Value>(schema?: ZodType<Value>): Codec<Value> {
  return {
    encode: (value) => [value],
    decode: (value) => (schema === undefined ? (value as Value) : schema.parse(value)),
  }
}

/** Layout: u32 length of the JSON, the JSON `{value, topic, startByMs}`, then the raw bytes. */
export function encodeBody<Value>(
  codec: Codec<Value>,
  content: Value,
  topic?: string,
  startByMs?: number,
): Uint8Array {
  const [value, ...bytes] = codec.encode(content)
  const head = Buffer.from(`\0\0\0\0${JSON.stringify({ value, topic, startByMs })}`)
  head.writeUInt32BE(head.length - 4)
  return bytes.length === 0 ? head : Buffer.concat([head, ...bytes])
}

/** Decodes the body of a request or reply between brokers. Throws 'malformed-request'. */
export function decodeBody<Value>(
  codec: Codec<Value>,
  body: Uint8Array,
): { readonly value: Value; readonly topic: string | undefined; readonly startByMs: number | undefined } {
  try {
    const view = asBuffer(body)
    const end = 4 + view.readUInt32BE(0)
    const { value, topic, startByMs } = JSON.parse(view.toString('utf8', 4, end)) as {
      value: unknown
      topic?: string
      startByMs?: number
    }
    return { value: codec.decode(value, view.subarray(end)), topic, startByMs }
  } catch (cause) {
    throw new SynodError('malformed-request', 'A message from another broker is malformed.', { cause })
  }
}
