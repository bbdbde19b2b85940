import { hasKeyIndex, type TopicConfig } from '../../../base/topic-settings.ts'
import { batchBody, sparseBatch, type EncodedRecord } from '../records/committed-batch.ts'
import { gzipped } from '../records/packing.ts'
import { RECORDS_PER_BATCH_MAX } from '../records/record-batch.ts'

/** The target size of a batch of survivors. It is small, because reading one record loads its whole batch. */
const BATCH_BYTES = 128 * 1024

export interface ScannedPage {
  readonly records: readonly EncodedRecord[]
  /** Some of the records are stored compressed. */
  readonly hasCompressed: boolean
}

interface EncodedSurvivors {
  readonly records: readonly EncodedRecord[]
  readonly body: Buffer
  readonly openedBytes: number
}

/**
 * Encodes the records that survive a round as sparse batches. Records that were compressed are compressed again, whatever the topic's
 * settings are now. A round could otherwise multiply the size of the log, and retention would then remove most of it.
 */
export async function* survivorBatches(
  pages: AsyncIterable<ScannedPage>,
  survives: (record: EncodedRecord) => boolean,
  config: TopicConfig,
): AsyncGenerator<EncodedSurvivors> {
  const compressesAll = config.compression === 'gzip' && !hasKeyIndex(config)
  const waiting: EncodedRecord[] = []
  let [bytes, compresses] = [0, compressesAll]
  const encode = (): EncodedSurvivors => {
    const records = waiting.splice(0)
    const opened = batchBody(sparseBatch(records))
    const body = compresses ? gzipped(opened) : opened
    ;[bytes, compresses] = [0, compressesAll]
    return { records, body, openedBytes: opened.length }
  }
  for await (const { records, hasCompressed } of pages)
    for (const record of records) {
      if (!survives(record)) continue
      waiting.push(record)
      bytes += record.bytes.length
      compresses ||= hasCompressed
      if (waiting.length === RECORDS_PER_BATCH_MAX || bytes >= BATCH_BYTES) yield encode()
    }
  if (waiting.length > 0) yield encode()
}
