import type { Brokers } from './brokers.ts'
import { isProblem, NoResponse, SynodProblem } from './problem.ts'
import type { SynodRecord } from './records.ts'

export interface StreamRequest {
  /** Starts with '/v1/' and includes the query. */
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  /** The stream has no end, so reaching one is an error. */
  readonly follow: boolean
  /** Applies until the stream starts. */
  readonly timeoutMs: number
  /** Ends the iteration. */
  readonly signal?: AbortSignal | undefined
}

/**
 * Yields the records of an NDJSON stream as they arrive, with backpressure. Throws SynodProblem for an error from the
 * broker, even in the last line, and NoResponse if the connection breaks.
 */
export async function* stream(
  brokers: Brokers,
  request: StreamRequest,
): AsyncGenerator<SynodRecord, void, void> {
  const response = await brokers.request({
    ...request,
    method: 'GET',
    isRepeatable: true,
    bodyForm: 'stream',
  })
  if (response.body === null) return
  // Not every browser iterates over a body by itself.
  const reader = response.body.getReader()
  const onAbort = (): void => void reader.cancel().catch(() => undefined)
  request.signal?.addEventListener('abort', onAbort)
  try {
    for await (const line of lines(reader)) {
      if (request.signal?.aborted === true) return
      const said = JSON.parse(line) as SynodRecord | { readonly problem: unknown }
      if ('problem' in said && isProblem(said.problem)) throw new SynodProblem(said.problem)
      yield said as SynodRecord
    }
    if (request.follow) throw new NoResponse('The stream was closed while following the topic.')
  } catch (error) {
    if (request.signal?.aborted !== true) throw error
  } finally {
    request.signal?.removeEventListener('abort', onAbort)
    await reader.cancel().catch(() => undefined)
  }
}

interface ChunkReader {
  read(): Promise<{ readonly done: boolean; readonly value?: Uint8Array | undefined }>
}

async function* lines(reader: ChunkReader): AsyncGenerator<string, void, void> {
  const decoder = new TextDecoder()
  // A long line comes in many pieces; they are joined once.
  let pieces: string[] = []
  for (;;) {
    const { done, value } = await reader.read().catch((cause: unknown) => {
      throw new NoResponse('The stream broke.', { cause })
    })
    if (done) break
    const [rest = '', ...more] = decoder.decode(value, { stream: true }).split('\n')
    pieces.push(rest)
    for (const piece of more) {
      const line = pieces.join('')
      pieces = [piece]
      if (line !== '') yield line
    }
  }
  if (pieces.join('') + decoder.decode() !== '')
    throw new NoResponse('The stream ended in the middle of a line.')
}
