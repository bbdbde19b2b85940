import { callJson, ProblemError } from '../client/errors.ts'
import type { Output } from '../process/output.ts'
import { retryFor } from '../client/patience.ts'
import { postBatch, topicPath, type Receipt } from '../client/calls.ts'
import type { Chunk } from './chunks.ts'
import type { ImportedRecord, SingleRecord } from './record-line.ts'

export interface SendTo {
  readonly url: string
  readonly topic: string
  /** `named` is for records with an explicit partition, `chosen` for those that the import places. */
  readonly producerIds: { readonly named: string; readonly chosen: string }
  readonly retrySeconds: number
  readonly output: Output
}

export interface Counts {
  storedCount: number
  /** Records that an earlier run stored. */
  knownCount: number
}

/**
 * Stores a chunk exactly once. An earlier run with shorter input may have stored only its first records. The cluster
 * then reports the expected sequence number, and the rest is sent. Errors: 'sequence-gap' if the cluster lacks earlier
 * records of this producer.
 */
export async function sendChunk(chunk: Chunk, to: SendTo): Promise<Counts> {
  try {
    const receipts = await retryFor(to.retrySeconds, to.output, () => send(chunk, to))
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

function send(chunk: Chunk, to: SendTo): Promise<readonly Receipt[]> {
  const producer = {
    'producer-id': chunk.isChosen ? to.producerIds.chosen : to.producerIds.named,
    'producer-epoch': '0',
    'producer-seq': String(chunk.seq),
  }
  return sendRecords(chunk.records, to, producer)
}

/** Sends one request. A record that needs its own must be the only one. */
export async function sendRecords(
  records: readonly ImportedRecord[],
  to: Pick<SendTo, 'url' | 'topic'>,
  producer: Readonly<Record<string, string>>,
): Promise<readonly Receipt[]> {
  const texts: string[] = []
  for (const { body, partition } of records) {
    if (typeof body !== 'string') return [await sendSingle(body, partition, producer, to)]
    texts.push(body)
  }
  return postBatch(to.url, to.topic, texts, producer)
}

function sendSingle(
  { query: keyQuery, value, headers }: SingleRecord,
  partition: number,
  producer: Readonly<Record<string, string>>,
  to: Pick<SendTo, 'url' | 'topic'>,
): Promise<Receipt> {
  const query = new URLSearchParams({ partition: String(partition), ...keyQuery })
  const request = { method: 'POST', headers: { ...headers, ...producer }, body: value }
  return callJson(to.url, `${topicPath(to.topic)}/records?${query.toString()}`, request)
}
