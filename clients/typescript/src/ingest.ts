/** Repeatable loads. "How ingest works" in clients/CONFORMANCE.md specifies the algorithm and its constants. */
import { stringifyJson } from './exact-json.ts'
import type { Batch } from './calls.ts'
import { SynodProblem } from './problem.ts'
import { keyBytesOf, type Receipt, type RecordInput } from './records.ts'

export interface IngestResult {
  /** The number of records that were new. */
  readonly stored: number
  /** The number that an earlier run, or a request whose response was lost, had already stored. */
  readonly duplicates: number
}

export interface IngestTopic {
  readonly partitions: readonly unknown[]
  readonly config: { readonly partitioner: string; readonly priorities?: number | null }
}

interface IngestTarget {
  topic(): Promise<IngestTopic>
  postBatch(
    batch: Omit<Batch, 'path'>,
    headers: Readonly<Record<string, string>>,
  ): Promise<readonly Receipt[]>
}

/** The unsent records of one partition, and the producer and sequence number they will be sent with. */
interface Pending {
  readonly producerId: string
  readonly seq: number
  readonly records: string[]
  bytes: number
}

const BATCH_RECORDS = 1_000
const BATCH_BYTES = 512 * 1_024
const BUFFER_BYTES = 32 * 1_024 * 1_024

const HASHES: Readonly<Record<string, (key: Uint8Array) => number>> = { crc32, murmur2 }

const encoder = new TextEncoder()

export async function ingest(
  target: IngestTarget,
  records: Iterable<RecordInput> | AsyncIterable<RecordInput>,
  loadId: string,
): Promise<IngestResult> {
  if (typeof loadId !== 'string' || !/^[!-~]{1,60}$/.test(loadId))
    throw new TypeError('A load id must be 1 to 60 visible ASCII characters.')
  const { partitions, config } = await target.topic()
  const partitionCount = partitions.length
  const hash = HASHES[config.partitioner]
  if (hash === undefined)
    throw new Error(`This client does not support the partitioner '${config.partitioner}'.`)
  const batchBytes = Math.min(BATCH_BYTES, Math.floor(BUFFER_BYTES / partitionCount))
  const [first, rest] = [`${loadId}#0`, `${loadId}#1`]
  const middle = config.priorities ? Math.floor(config.priorities / 2) : undefined
  const pending = new Map<number, Pending>()
  const result = { stored: 0, duplicates: 0 }

  async function flush(partition: number, { producerId, seq, records: batch }: Pending): Promise<void> {
    const headers = { 'producer-id': producerId, 'producer-epoch': '0', 'producer-seq': String(seq) }
    const receipts = await target
      .postBatch({ body: `{"records":[${batch.join(',')}]}`, recordCount: batch.length }, headers)
      .catch((error: unknown) => {
        throw error instanceof SynodProblem && Number(error.problem['expectedSeq']) > seq
          ? keyReused(loadId, error)
          : error
      })
    for (const { duplicate } of receipts) result[duplicate ? 'duplicates' : 'stored']++
    pending.set(partition, {
      producerId: rest,
      seq: producerId === first ? 0 : seq + batch.length,
      records: [],
      bytes: 0,
    })
  }

  for await (const record of records) {
    const partition =
      record.partition ??
      record.priority ??
      middle ??
      hash(keyBytesOf(record) ?? encoder.encode(loadId)) % partitionCount
    const batch = pending.get(partition) ?? { producerId: first, seq: 0, records: [], bytes: 0 }
    pending.set(partition, batch)
    const json = stringifyJson(typeof record.priority === 'number' ? record : { ...record, partition })
    batch.records.push(json)
    batch.bytes += encoder.encode(json).length
    if (batch.records.length === BATCH_RECORDS || batch.bytes >= batchBytes) await flush(partition, batch)
  }
  for (const [partition, batch] of pending) if (batch.records.length > 0) await flush(partition, batch)
  return result
}

function keyReused(loadId: string, { problem }: SynodProblem): SynodProblem {
  return new SynodProblem({
    code: 'idempotency-key-reused',
    status: 422,
    title: 'The load id was used for different records',
    detail: `The load id '${loadId}' was already used for different records.`,
    hint: 'Repeat a load with exactly the same input; load new records under a new id.',
    retryable: false,
    sideEffects: 'possible',
    requestId: problem.requestId,
  })
}

/** Computes the same CRC-32 as zlib, which browsers do not have. */
function crc32(key: Uint8Array): number {
  let crc = -1
  for (const byte of key) {
    crc ^= byte
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0)
  }
  return ~crc >>> 0
}

/** MurmurHash2 with Kafka's seed, without the sign bit. */
function murmur2(key: Uint8Array): number {
  const mix = (value: number) => Math.imul(value, 0x5bd1e995)
  let hash = 0x9747b28c ^ key.length
  for (let at = 0; at < key.length; at += 4) {
    const word = key.subarray(at, at + 4).reduceRight((high, byte) => (high << 8) | byte, 0)
    hash = at + 4 > key.length ? mix(hash ^ word) : mix(hash) ^ mix(mix(word) ^ (mix(word) >>> 24))
  }
  hash = mix(hash ^ (hash >>> 13))
  return (hash ^ (hash >>> 15)) & 0x7fffffff
}
