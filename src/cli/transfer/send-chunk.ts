import { callJson, ProblemError } from '../http.ts'
import type { Output } from '../output.ts'
import { tryAgain } from '../try-again.ts'
import type { Chunk } from './chunks.ts'
import type { SingleRecord } from './record-line.ts'

export interface SendTo {
  readonly url: string
  /** Where records of the topic are produced, below the URL. */
  readonly topicPath: string
  /** Of records whose lines name the partition, and of those for which the import chose it. */
  readonly producerIds: { readonly named: string; readonly chosen: string }
  readonly retrySeconds: number
  readonly output: Output
}

interface Receipt {
  readonly duplicate: boolean
}

export interface Sent {
  readonly storedCount: number
  /** Stored by an earlier run. */
  readonly knownCount: number
}

/**
 * Stores a chunk once, however often it is sent. An earlier run may have cut its records otherwise, where its input ended: then
 * the cluster does not know the chunk again, but says how many of its records are there, and the rest is sent. Errors: 'sequence-gap' when the cluster knows less of this producer than was sent.
 */
export async function sendChunk(chunk: Chunk, to: SendTo): Promise<Sent> {
  try {
    const receipts = await send(chunk, to)
    const knownCount = receipts.filter(({ duplicate }) => duplicate).length
    return { storedCount: receipts.length - knownCount, knownCount }
  } catch (error) {
    const knownCount = knownAlready(error, chunk)
    if (knownCount === 0) throw error
    const rest = { ...chunk, seq: chunk.seq + knownCount, records: chunk.records.slice(knownCount) }
    if (rest.records.length === 0) return { storedCount: 0, knownCount }
    const sent = await sendChunk(rest, to)
    return { ...sent, knownCount: sent.knownCount + knownCount }
  }
}

function knownAlready(error: unknown, { seq, records }: Chunk): number {
  if (!(error instanceof ProblemError) || error.problem.code !== 'sequence-gap') return 0
  const { expectedSeq = seq } = error.problem
  return Math.min(records.length, Math.max(0, expectedSeq - seq))
}

async function send(chunk: Chunk, to: SendTo): Promise<readonly Receipt[]> {
  const producer = {
    'producer-id': chunk.isChosen ? to.producerIds.chosen : to.producerIds.named,
    'producer-epoch': '0',
    'producer-seq': String(chunk.seq),
  }
  const texts: string[] = []
  for (const { body } of chunk.records) {
    if (typeof body !== 'string') return [await sendSingle(body, chunk.partition, producer, to)]
    texts.push(body)
  }
  const request = {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...producer },
    body: `{"records":[${texts.join(',')}]}`,
  }
  const { results } = await tryAgain(to.retrySeconds, to.output, () =>
    callJson<{ results: readonly Receipt[] }>(to.url, `${to.topicPath}/batches`, request),
  )
  return results
}

function sendSingle(
  { key, value, headers }: SingleRecord,
  partition: number,
  producer: Readonly<Record<string, string>>,
  to: SendTo,
): Promise<Receipt> {
  const query = new URLSearchParams({ partition: String(partition) })
  if (key !== undefined) query.set('key', key)
  const request = { method: 'POST', headers: { ...headers, ...producer }, body: value }
  return tryAgain(to.retrySeconds, to.output, () =>
    callJson<Receipt>(to.url, `${to.topicPath}/records?${query.toString()}`, request),
  )
}
