import type { BrokerRequest, Brokers } from './brokers.ts'
import { isProblem, NoResponse, SynodProblem } from './problem.ts'
import type { RecordLine, SynodRecord } from './records.ts'

/** The timeouts apply until the stream starts. `signal` also ends the iteration. */
type StreamRequest = Omit<BrokerRequest, 'method' | 'isRepeatable'>

/** A broker sends a blank line after 15 s without a record, so one that is silent this long is frozen or cut off. */
const SILENCE_MS = 45_000

/**
 * Yields the records of an NDJSON stream in the groups in which they arrive, with backpressure. Throws SynodProblem for an
 * error from the broker, even in the last line, and NoResponse if the connection breaks.
 */
export async function* streamLines(
  brokers: Brokers,
  request: StreamRequest,
): AsyncGenerator<readonly RecordLine[], void, void> {
  const { signal } = request
  const response = await brokers.request({
    ...request,
    method: 'GET',
    isRepeatable: true,
    bodyForm: 'stream',
  })
  if (response.body === null) return
  const url = brokers.current
  const liveness = brokers.liveness.get(url)!
  // Use a reader, because not every browser supports `for await` on a response body.
  const reader = response.body.getReader()
  const cancel = (): Promise<void> => reader.cancel().catch(() => undefined)
  const onAbort = (): void => void cancel()
  const read = async (): Promise<Uint8Array | undefined> => {
    const timer = setTimeout(onAbort, SILENCE_MS)
    const unwatch = liveness.watch({ abandon: onAbort })
    try {
      const { value } = await reader.read()
      liveness.heard()
      return value
    } catch (cause) {
      throw new NoResponse('The stream broke.', { cause, url })
    } finally {
      clearTimeout(timer)
      unwatch()
    }
  }
  signal?.addEventListener('abort', onAbort)
  try {
    for await (const lines of linesOf(read, url)) {
      if (signal?.aborted === true) return
      const parsed = lines.map((line) => ({
        record: brokers.parseJson(line) as SynodRecord & { problem?: unknown; end?: unknown },
        line,
      }))
      const { problem, end } = parsed.at(-1)?.record ?? {}
      if (isProblem(problem) || end !== undefined) parsed.pop()
      if (parsed.length > 0) yield parsed
      if (isProblem(problem)) throw new SynodProblem(problem)
      if (end !== undefined) return
    }
    throw new NoResponse('The stream was closed before its end.', { url })
  } catch (error) {
    if (error instanceof NoResponse) brokers.moveOn(url)
    if (signal?.aborted !== true) throw error
  } finally {
    signal?.removeEventListener('abort', onAbort)
    await cancel()
  }
}

export async function* streamRecords(
  groups: AsyncIterable<readonly RecordLine[]>,
  signal: AbortSignal | undefined,
): AsyncGenerator<SynodRecord, void, void> {
  for await (const group of groups) {
    for (const { record } of group) {
      if (signal?.aborted === true) return
      yield record
    }
  }
}

/** The lines that end in each chunk, without the blank ones. */
async function* linesOf(
  read: () => Promise<Uint8Array | undefined>,
  url: string,
): AsyncGenerator<string[], void, void> {
  const decoder = new TextDecoder()
  let unfinished = ''
  for (let chunk = await read(); chunk !== undefined; chunk = await read()) {
    const [first = '', ...others] = decoder.decode(chunk, { stream: true }).split('\n')
    const lines = [unfinished + first, ...others]
    unfinished = lines.pop() ?? ''
    yield lines.filter((line) => line !== '')
  }
  if (unfinished + decoder.decode() !== '')
    throw new NoResponse('The stream ended in the middle of a line.', { url })
}
