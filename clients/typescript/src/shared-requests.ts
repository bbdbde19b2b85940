/** Lets concurrent `produce` calls share a request. See "Shared requests" in clients/DESIGN.md. */
import { CALL_MS } from './calls.ts'
import type { CallOptions, ProduceOptions } from './options.ts'
import { NoResponse, SynodProblem, type Problem } from './problem.ts'
import type { Receipt, RecordInput } from './records.ts'
import { withActiveTrace, withTrace } from './trace.ts'

const RECORDS_MAX = 1_000
/** In characters. With mostly ASCII, such a request fits the 256 KiB of a broker's fast path. */
const LENGTH_MAX = 200_000

/** Sends a batch with a new idempotency key, and retries it. */
type Send = (path: string, body: string, options: CallOptions) => Promise<readonly Receipt[]>
type Result = Receipt | { readonly problem: Problem }

interface Call {
  /** The JSON of its records, without the brackets of their array. */
  readonly json: string
  readonly recordCount: number
  readonly resolve: (receipts: readonly Receipt[]) => void
  readonly reject: (error: unknown) => void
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

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Combines the calls of one iteration of the event loop. No call waits for a timer or for an earlier response. */
export class SharedRequests {
  readonly #send: Send
  /** Node runs microtasks after each callback, so only `setImmediate` combines the calls of different sockets' handlers. */
  readonly #soon = (globalThis as { setImmediate?: typeof queueMicrotask }).setImmediate ?? queueMicrotask
  readonly #open = new Map<string, OpenRequest>()

  constructor(send: Send) {
    this.#send = send
  }

  /** Resolves with the receipts of these records. Only for calls that `mayShare`. */
  produce(path: string, records: readonly RecordInput[], options: CallOptions): Promise<readonly Receipt[]> {
    const trace = withActiveTrace()
    const isTraced = 'traceparent' in trace
    const json = JSON.stringify(isTraced ? records.map((record) => withTrace(record, trace)) : records).slice(
      1,
      -1,
    )
    const { timeoutMs, triesMax, tryMs } = options
    // A request carries the trace of its first call, which records without a trace would inherit.
    const kind = `${path} ${timeoutMs} ${triesMax} ${tryMs} ${isTraced}`
    const open = this.#open.get(kind)
    const fits =
      open !== undefined &&
      open.recordCount + records.length <= RECORDS_MAX &&
      open.length + json.length <= LENGTH_MAX
    const request = fits ? open : this.#begin(kind, path, { timeoutMs, triesMax, tryMs })
    request.recordCount += records.length
    request.length += json.length
    return new Promise((resolve, reject) =>
      request.calls.push({ json, recordCount: records.length, resolve, reject }),
    )
  }

  #begin(kind: string, path: string, options: CallOptions): OpenRequest {
    const request: OpenRequest = { calls: [], recordCount: 0, length: 0 }
    this.#open.set(kind, request)
    // Browsers refuse to call `queueMicrotask` as a method of another object.
    const soon = this.#soon
    soon(() => {
      if (this.#open.get(kind) === request) this.#open.delete(kind)
      void this.#store(path, request.calls, options)
    })
    return request
  }

  /** Settles all calls, and never rejects. */
  async #store(path: string, calls: readonly Call[], options: CallOptions): Promise<void> {
    const giveUpAtMs = Date.now() + (options.timeoutMs ?? CALL_MS)
    const body = `{"records":[${calls.map(({ json }) => json).join(',')}]}`
    // A call whose partitions work need not wait for the retries that another partition causes.
    const shouldRetry = (error: unknown): boolean => {
      if (calls.length > 1) resolveStored(calls, resultsOf(error))
      return true
    }
    try {
      const receipts = await this.#send(path, body, { ...options, shouldRetry })
      const recordCount = calls.reduce((sum, call) => sum + call.recordCount, 0)
      if (receipts.length !== recordCount)
        throw new NoResponse(
          `The response has ${receipts.length} receipts for ${recordCount} records, so it is unknown which are stored.`,
        )
      resolveStored(calls, receipts)
    } catch (error) {
      if (calls.length === 1) return calls[0]!.reject(error)
      if (!isRefusal(error)) return rejectRest(calls, error)
      // One call may be at fault. Nothing was stored, so each call can get a response of its own.
      const timeoutMs = Math.max(1, giveUpAtMs - Date.now())
      for (const call of calls) void this.#store(path, [call], { ...options, timeoutMs })
    }
  }
}

function isRefusal(error: unknown): boolean {
  return error instanceof SynodProblem && error.problem.sideEffects === 'none' && !error.problem.retryable
}

/** A problem has a result for each record if the request went to several partitions. */
function resultsOf(error: unknown): readonly Result[] {
  return (error instanceof SynodProblem && (error.problem.results as Result[] | undefined)) || []
}

function resultsByCall(
  calls: readonly Call[],
  results: readonly Result[],
): (readonly [Call, readonly Result[]])[] {
  let end = 0
  return calls.map((call) => [call, results.slice(end, (end += call.recordCount))])
}

function isReceipt(result: Result): result is Receipt {
  return !('problem' in result)
}

function resolveStored(calls: readonly Call[], results: readonly Result[]): void {
  for (const [call, own] of resultsByCall(calls, results))
    if (own.length > 0 && own.every(isReceipt)) call.resolve(own)
}

/** Rejects the calls that lack a receipt. If the error has results, each call gets only its own. Otherwise all get the same error. */
function rejectRest(calls: readonly Call[], error: unknown): void {
  const results = resultsOf(error)
  resolveStored(calls, results)
  for (const [call, own] of resultsByCall(calls, results)) {
    if (!(error instanceof SynodProblem) || own.length === 0) call.reject(error)
    else if (own.some(isReceipt)) call.reject(new SynodProblem({ ...error.problem, results: own }))
    else {
      // Keep the request's `sideEffects`, because an earlier attempt may have stored what the last one did not.
      const { problem } = own[0] as { readonly problem: Problem }
      call.reject(new SynodProblem({ ...problem, sideEffects: error.problem.sideEffects, results: own }))
    }
  }
}
