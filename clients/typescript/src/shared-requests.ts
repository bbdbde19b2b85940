/** Lets concurrent `produce` calls share a request. See "Shared requests" in clients/DESIGN.md. */
import { stringifyJson } from './exact-json.ts'
import { isUnclear } from './brokers.ts'
import { CALL_MS, type Batch } from './calls.ts'
import type { CallOptions, ProduceOptions } from './options.ts'
import { NoResponse, SynodProblem, type Problem } from './problem.ts'
import type { Receipt, RecordInput } from './records.ts'
import { withActiveTrace, withTrace } from './trace.ts'

const RECORDS_MAX = 1_000
/** In characters. With mostly ASCII, such a request fits the 256 KiB of a broker's fast path. */
const LENGTH_MAX = 200_000
/** How many parts of one split request are in flight at once. Each needs a connection. */
const PARTS_AT_ONCE = 16

/**
 * Node runs microtasks after each callback, so only `setImmediate` combines the calls of different sockets' handlers. It is looked up when
 * this module loads, so that the fake timers of a test do not hold calls back.
 */
const soon = (globalThis as { setImmediate?: typeof queueMicrotask }).setImmediate ?? queueMicrotask

/** Sends a batch with a new idempotency key, and retries it. */
type Send = (batch: Batch, options: CallOptions) => Promise<readonly Receipt[]>
type Result = Receipt | { readonly problem: Problem }

interface Call {
  /** The JSON of its records, without the brackets of their array. */
  readonly json: string
  readonly recordCount: number
  readonly resolve: (receipts: readonly Receipt[]) => void
  readonly reject: (error: unknown) => void
}

type CallResults = readonly [call: Call, own: readonly Result[]]

/** Calls that go into one request, with the attempts that they have left. */
interface Part {
  readonly calls: readonly Call[]
  readonly maxTries: number | undefined
}

interface OpenRequest {
  readonly calls: Call[]
  recordCount: number
  length: number
}

/** A call needs a request of its own if it names that request, puts a condition on it, or can end it early. */
export function mayShare(records: readonly RecordInput[], options: ProduceOptions): boolean {
  const { idempotencyKey, from, expectedOffset, signal, shouldRetry } = options
  return (
    (idempotencyKey ?? from ?? expectedOffset ?? signal ?? shouldRetry) === undefined &&
    Array.isArray(records) &&
    records.length > 0 &&
    records.every(isPlain)
  )
}

/** A malformed record goes to the broker as it is, because adding a trace to its headers could make it look valid. */
function isPlain(record: unknown): boolean {
  return (
    isObject(record) &&
    !('expectedKeyOffset' in record || 'ifMatch' in record) &&
    (record['headers'] === undefined || isObject(record['headers']))
  )
}

function isTombstone({ value, text, base64 }: RecordInput): boolean {
  return value === undefined && text === undefined && base64 === undefined
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Combines the calls of one iteration of the event loop. No call waits for a timer or for an earlier response. */
export class SharedRequests {
  readonly #send: Send
  readonly #open = new Map<string, OpenRequest>()

  constructor(send: Send) {
    this.#send = send
  }

  /** Resolves with the receipts of these records. Only for calls that `mayShare`. */
  produce(path: string, records: readonly RecordInput[], options: CallOptions): Promise<readonly Receipt[]> {
    const trace = withActiveTrace()
    const isTraced = 'traceparent' in trace
    const json = stringifyJson(isTraced ? records.map((record) => withTrace(record, trace)) : records).slice(
      1,
      -1,
    )
    const { timeoutMs, maxTries, tryMs } = options
    // A request carries the trace of its first call, which records without a trace would inherit.
    // A full topic accepts tombstones only in a batch without values.
    const kind = `${path} ${timeoutMs} ${maxTries} ${tryMs} ${isTraced} ${records.every(isTombstone)}`
    const open = this.#open.get(kind)
    const fits =
      open !== undefined &&
      open.recordCount + records.length <= RECORDS_MAX &&
      open.length + json.length <= LENGTH_MAX
    const request = fits ? open : this.#begin(kind, path, { timeoutMs, maxTries, tryMs })
    request.recordCount += records.length
    request.length += json.length
    return new Promise((resolve, reject) =>
      request.calls.push({ json, recordCount: records.length, resolve, reject }),
    )
  }

  #begin(kind: string, path: string, options: CallOptions): OpenRequest {
    const request: OpenRequest = { calls: [], recordCount: 0, length: 0 }
    this.#open.set(kind, request)
    soon(() => {
      if (this.#open.get(kind) === request) this.#open.delete(kind)
      this.#storeInParts(path, request.calls, options)
    })
    return request
  }

  #storeInParts(path: string, calls: readonly Call[], options: CallOptions): void {
    const giveUpAtMs = Date.now() + (options.timeoutMs ?? CALL_MS)
    const waiting: Part[] = []
    let runningCount = 1
    const onEnded = (parts: readonly Part[]): void => {
      waiting.push(...parts)
      for (runningCount--; runningCount < PARTS_AT_ONCE && waiting.length > 0; runningCount++) {
        const [part, timeoutMs] = [waiting.shift()!, Math.max(1, giveUpAtMs - Date.now())]
        void this.#store(path, part.calls, { ...options, timeoutMs, maxTries: part.maxTries }).then(onEnded)
      }
    }
    void this.#store(path, calls, options).then(onEnded)
  }

  /** Sends one request. It resolves with the calls that must go on in others, settles the rest, and never rejects. */
  async #store(path: string, calls: readonly Call[], options: CallOptions): Promise<Part[]> {
    const body = `{"records":[${calls.map(({ json }) => json).join(',')}]}`
    let [retryCount, wasUnclear, isSplit] = [0, false, false]
    const shouldRetry = (error: unknown): boolean => {
      retryCount++
      isSplit = !wasUnclear && isSeparable(calls, resultsOf(error))
      wasUnclear ||= isUnclear(error)
      return !isSplit
    }
    try {
      const recordCount = calls.reduce((sum, call) => sum + call.recordCount, 0)
      resolveStored(calls, await this.#send({ path, body, recordCount }, { ...options, shouldRetry }))
    } catch (error) {
      const rest = resolveStored(calls, resultsOf(error))
      if (calls.length === 1) calls[0]!.reject(error)
      else if (isSplit || isRefusal(error)) {
        // None of these calls has stored anything, so they can go on with new keys. Halving finds the ones that are refused.
        const maxTries = options.maxTries && options.maxTries - retryCount
        const [unstored, middle] = [rest.map(([call]) => call), isSplit ? 0 : rest.length >> 1]
        const halves = [unstored.slice(0, middle), unstored.slice(middle)]
        return halves.filter((half) => half.length > 0).map((half) => ({ calls: half, maxTries }))
      } else for (const [call, own] of rest) call.reject(errorOfCall(error, own, wasUnclear))
    }
    return []
  }
}

function isRefusal(error: unknown): boolean {
  return error instanceof SynodProblem && error.problem.sideEffects === 'none' && !error.problem.retryable
}

/** A problem has a result for each record if the request went to several partitions. */
function resultsOf(error: unknown): readonly Result[] {
  return (error instanceof SynodProblem && (error.problem.results as Result[] | undefined)) || []
}

function resultsByCall(calls: readonly Call[], results: readonly Result[]): CallResults[] {
  let end = 0
  return calls.map((call) => [call, results.slice(end, (end += call.recordCount))])
}

function isReceipt(result: Result): result is Receipt {
  return !('problem' in result)
}

/**
 * Whether some calls are stored, and the others have certainly stored nothing. Only then does the request end early, because the
 * unstored calls can safely go on with a new key.
 */
function isSeparable(calls: readonly Call[], results: readonly Result[]): boolean {
  const isUnstored = (result: Result) => !isReceipt(result) && result.problem.sideEffects === 'none'
  return (
    results.some(isReceipt) &&
    resultsByCall(calls, results).every(([, own]) => own.every(isReceipt) || own.every(isUnstored))
  )
}

/** Resolves the calls that have all their receipts, and returns the others with their results. */
function resolveStored(calls: readonly Call[], results: readonly Result[]): CallResults[] {
  const rest: CallResults[] = []
  for (const [call, own] of resultsByCall(calls, results))
    if (own.length === call.recordCount && own.every(isReceipt)) call.resolve(own)
    else rest.push([call, own])
  return rest
}

/** Narrows the error of a request to one of its calls. `wasUnclear`: an attempt before the last one may have stored records. */
function errorOfCall(error: unknown, own: readonly Result[], wasUnclear: boolean): unknown {
  if (!(error instanceof SynodProblem)) return error
  if (own.length === 0 && wasUnclear && !error.problem.retryable)
    return new NoResponse(
      `The records may be stored. They shared a request whose retry was refused, perhaps because of another call: ${error.message}`,
      { cause: error },
    )
  if (own.length === 0) return error
  if (own.some(isReceipt)) return new SynodProblem({ ...error.problem, results: own })
  // Keep the request's `sideEffects`, because an earlier attempt may have stored what the last one did not.
  const { problem } = own[0] as { readonly problem: Problem }
  return new SynodProblem({ ...problem, sideEffects: error.problem.sideEffects, results: own })
}
