import { jsonFieldsOf } from '../../base/json.ts'
import type { BrokerId } from '../../base/ids.ts'
import type { Timers } from '../../base/time/clock.ts'
import { withoutPrototype } from './codec/request-codec.ts'
import { JSON_BODY_BYTES_MAX, JSON_BODY_TIMEOUT_MS, JSON_VALUES_MAX } from './limits.ts'
import type { HttpHeaders, IncomingConnection } from './sockets.ts'

/**
 * The versions of the protocol between brokers that this one speaks. Two brokers use the highest that both speak.
 * - 4: a frame with bytes after its known fields is malformed.
 * - 5: a reader ignores them, so a later version may add fields for peers from this version on.
 */
export const PROTOCOL_VERSIONS = { min: 4, max: 5 } as const

/** The headers of requests and responses between brokers. */
export const HEADER = {
  /** The sender's lowest protocol version. In the response that opens a lane, the agreed version. */
  VERSION: 'synod-version',
  /** The connecting broker's highest protocol version. Defaults to its lowest. */
  VERSION_MAX: 'synod-version-max',
  FROM: 'synod-from',
  TO: 'synod-to',
  CLUSTER: 'synod-cluster',
  BOOT: 'synod-boot',
  ADDRESS: 'synod-address',
  NONCE: 'synod-nonce',
  CHALLENGE: 'synod-challenge',
  PROOF: 'synod-proof',
} as const

/** Every request and every finite response carries these headers. */
export const VERSION_HEADERS = {
  [HEADER.VERSION]: String(PROTOCOL_VERSIONS.min),
  [HEADER.VERSION_MAX]: String(PROTOCOL_VERSIONS.max),
}

const CHUNKS_MAX = 16

/** An error that the internal listener returns as a problem document. */
export class RequestProblem extends Error {
  override readonly name = 'RequestProblem'
  readonly status: number
  readonly title: string
  readonly hint: string | undefined

  /** `detail` is one sentence that names the offending value. */
  constructor(status: number, title: string, detail: string, hint?: string) {
    super(detail)
    this.status = status
    this.title = title
    this.hint = hint
  }
}

type Responder = Pick<IncomingConnection, 'respond'>

export function respondWithJson(
  connection: Responder,
  status: number,
  json: string,
  headers: HttpHeaders = {},
): void {
  const common = { 'content-type': 'application/json', 'cache-control': 'no-store', ...VERSION_HEADERS }
  connection.respond(status, { ...common, ...headers }, json)
}

export function respondWithProblem(
  connection: Responder,
  { status, title, message: detail, hint }: RequestProblem,
): void {
  const headers = { 'content-type': 'application/problem+json', connection: 'close' }
  respondWithJson(connection, status, `${JSON.stringify({ status, title, detail, hint })}\n`, headers)
}

/** Collects a body of bounded size. */
export class BodyChunks {
  readonly #chunks: Buffer[] = []
  #bytesLeft: number

  constructor(bytesMax: number) {
    this.#bytesLeft = bytesMax
  }

  /** Returns false, and drops the chunk, once the body is too large. */
  add(chunk: Buffer): boolean {
    this.#bytesLeft -= chunk.length
    if (this.#bytesLeft < 0) return false
    // Merge the chunks when there are many, because a list of one-byte chunks would take hundreds of times their size.
    if (this.#chunks.push(chunk) > CHUNKS_MAX) this.#chunks.push(Buffer.concat(this.#chunks.splice(0)))
    return true
  }

  join(): Buffer {
    return Buffer.concat(this.#chunks)
  }
}

/** Reads a whole request body. Rejects with RequestProblem 413 (too large), 408 (too slow) or 400 (connection closed). */
export function readFiniteBody(
  connection: IncomingConnection,
  clock: Timers,
  bytesMax = JSON_BODY_BYTES_MAX,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks = new BodyChunks(bytesMax)
    const fail = (status: number, title: string, detail: string): void => {
      timer.cancel()
      reject(new RequestProblem(status, title, detail))
    }
    const timer = clock.later(
      () => fail(408, 'Request timeout', `The body did not end within ${JSON_BODY_TIMEOUT_MS} ms.`),
      JSON_BODY_TIMEOUT_MS,
    )
    let fits = true
    connection.read({
      onData(chunk) {
        if (!fits) return
        fits = chunks.add(chunk)
        if (!fits) fail(413, 'Body too large', `The body has more than ${bytesMax} bytes.`)
      },
      onEnd(failure) {
        if (failure !== undefined)
          return fail(400, 'Body incomplete', 'The connection closed before the body ended.')
        timer.cancel()
        resolve(chunks.join())
      },
    })
  })
}

/** Parses a request body. Throws RequestProblem 400 if it is not JSON or has too many values. */
export function parseJsonBody(body: Buffer): unknown {
  // Limit the number of values before parsing, by counting commas, braces and brackets. Large valid bodies are base64, which has none.
  let valueCount = 0
  for (let at = 0; at < body.length; at++)
    if ((body[at] === 0x2c || (body[at]! | 0x20) === 0x7b) && ++valueCount > JSON_VALUES_MAX)
      throw new RequestProblem(400, 'Malformed JSON', `The body has more than ${JSON_VALUES_MAX} values.`)
  try {
    return JSON.parse(body.toString('utf8'), withoutPrototype)
  } catch (error) {
    const detail = `The body is not JSON: ${(error as Error).message}`
    throw new RequestProblem(400, 'Malformed JSON', detail)
  }
}

export function headerText(headers: HttpHeaders, name: string): string | undefined {
  const value = headers[name]
  return typeof value === 'string' ? value : undefined
}

/** Parses a header that holds a broker id. Throws RequestProblem 400 if it is missing or invalid. */
export function brokerHeader(headers: HttpHeaders, name: string): BrokerId {
  const text = headerText(headers, name) ?? ''
  const value = /^[0-9]{1,5}$/.test(text) ? Number(text) : 0
  if (value < 1 || value > 0xffff) {
    throw new RequestProblem(
      400,
      'Unknown broker',
      `The header ${name} must be a broker id from 1 to 65535, not '${text}'.`,
    )
  }
  return value as BrokerId
}

/** The `detail` of a problem document, if the body is one. */
export function problemDetail(body: string): string | undefined {
  const { detail } = jsonFieldsOf(body)
  return typeof detail === 'string' ? detail : undefined
}
