import { readU32, writeU16, writeU32, writeU64 } from '../../../base/codec/bytes.ts'
import {
  BATCH_AT,
  BATCH_ATTRIBUTE,
  BATCH_MAGIC,
  CODEC,
  KafkaBatchError,
} from '../../../base/codec/kafka/batch-format.ts'
import { withUsableHeader } from '../../../base/codec/kafka/zstd.ts'
import { readKafkaRecords, type KafkaRecords } from '../../../services/log/port/kafka-records.ts'
import type { RecordSpans } from '../../../services/log/port/record-spans.ts'
import { RECORDS_PER_APPEND_MAX } from '../../../services/log/port/record.ts'
import { KafkaError } from '../wire/errors.ts'
import { batchChecksum, changeBatchHeader } from './batch-checksum.ts'

/** A smaller batch without compression is stored as Synod's records: it saves little, and could not share a slot with others. */
const KEPT_BYTES_MIN = 4 * 1024

/** The header of a batch that a producer has sent. */
export interface SentBatch {
  readonly bytes: Buffer
  /** Kafka's number for the compression codec. 0 if the records are not compressed. */
  readonly codec: number
  readonly recordCount: number
  readonly isTransactional: boolean
  /** The producer id, epoch and base sequence. Undefined unless the producer is idempotent. */
  readonly producer: { readonly id: number; readonly epoch: number; readonly seq: number } | undefined
}

/** Parses and validates only a batch's header, in constant time. Errors: CORRUPT_MESSAGE, INVALID_RECORD, MESSAGE_TOO_LARGE. */
export function readBatchHeader(bytes: Buffer | null): SentBatch {
  if (bytes === null || bytes.length <= BATCH_AT.magic)
    throw invalid('The request has no batch for this partition.')
  if (bytes[BATCH_AT.magic] !== BATCH_MAGIC)
    throw invalid(`The batch has format ${bytes[BATCH_AT.magic]}. Use a client for Kafka 0.11 or later.`)
  const length = BATCH_AT.leaderEpoch + bytes.readInt32BE(BATCH_AT.length)
  if (length < BATCH_AT.records || length > bytes.length)
    throw new KafkaError('CORRUPT_MESSAGE', `The batch claims ${length} bytes, but has ${bytes.length}.`)
  if (length < bytes.length) throw invalid('A request may have only one batch for each partition.')
  const attributes = bytes.readUInt16BE(BATCH_AT.attributes)
  if (attributes & BATCH_ATTRIBUTE.control) throw invalid('A producer cannot write control records.')
  const recordCount = bytes.readInt32BE(BATCH_AT.recordCount)
  if (recordCount < 1 || recordCount !== bytes.readInt32BE(BATCH_AT.lastOffsetDelta) + 1)
    throw invalid(`The offsets of the batch do not fit its count of ${recordCount} records.`)
  if (recordCount > RECORDS_PER_APPEND_MAX)
    throw new KafkaError(
      'MESSAGE_TOO_LARGE',
      `The batch has more than ${RECORDS_PER_APPEND_MAX} records. Send smaller batches.`,
    )
  const producer = producerOf(bytes)
  const isTransactional = (attributes & BATCH_ATTRIBUTE.transactional) !== 0
  if (isTransactional && producer === undefined) throw invalid('A transactional batch needs a producer id.')
  return { bytes, codec: attributes & BATCH_ATTRIBUTE.codec, recordCount, isTransactional, producer }
}

function producerOf(bytes: Buffer): SentBatch['producer'] {
  const id = readInt64(bytes, BATCH_AT.producerId)
  if (id < 0) return undefined
  const epoch = bytes.readInt16BE(BATCH_AT.producerEpoch)
  const seq = bytes.readInt32BE(BATCH_AT.baseSequence)
  if (epoch < 0 || seq < 0) throw invalid('A batch with a producer id needs an epoch and a sequence number.')
  return { id, epoch, seq }
}

/**
 * Verifies the checksum, decompresses the records and locates their fields. If consumers can get the batch as it is, its header is
 * rewritten for them in place. Call `loadCodec` first. Errors: CORRUPT_MESSAGE, and those of `KafkaBatchError`.
 */
export function readBatchRecords(sent: SentBatch, usesAppendTime = false): RecordSpans {
  const { bytes, codec } = sent
  if (batchChecksum(bytes) !== readU32(bytes, BATCH_AT.checksum))
    throw new KafkaError('CORRUPT_MESSAGE', 'The checksum of the batch is wrong.')
  const { spans, isPortable } = recordsOf(bytes)
  const isKept = isPortable && (codec !== CODEC.none || bytes.length >= KEPT_BYTES_MIN)
  const kafkaBatch = isKept ? forConsumers(sent, spans, usesAppendTime) : undefined
  if (usesAppendTime) spans.timestamps.fill(NaN)
  return kafkaBatch === undefined ? spans : { kafkaBatch, ...spans }
}

function recordsOf(batch: Buffer): KafkaRecords {
  try {
    return readKafkaRecords(batch)
  } catch (error) {
    throw error instanceof KafkaBatchError ? new KafkaError(error.code, error.message) : error
  }
}

/** Removes the producer, because the log deals with retries and transactions. It computes the highest timestamp, which sarama omits. */
function forConsumers(
  { bytes: sent, codec }: SentBatch,
  spans: RecordSpans,
  usesAppendTime: boolean,
): Buffer {
  const records = sent.subarray(BATCH_AT.records)
  const usable = codec === CODEC.zstd ? withUsableHeader(records, spans.bytes.length) : records
  const bytes = usable === records ? sent : Buffer.concat([sent.subarray(0, BATCH_AT.records), usable])
  writeU32(bytes, bytes.length - BATCH_AT.leaderEpoch, BATCH_AT.length)
  let highestMs = 0
  for (const timestampMs of spans.timestamps) if (timestampMs > highestMs) highestMs = timestampMs
  changeBatchHeader(bytes, () => {
    writeU16(bytes, codec | (usesAppendTime ? BATCH_ATTRIBUTE.appendTime : 0), BATCH_AT.attributes)
    writeU64(bytes, highestMs, BATCH_AT.maxTimestamp)
    bytes.fill(0xff, BATCH_AT.producerId, BATCH_AT.recordCount)
  })
  if (bytes !== sent) writeU32(bytes, batchChecksum(bytes), BATCH_AT.checksum)
  return bytes
}

function readInt64(bytes: Buffer, at: number): number {
  return bytes.readInt32BE(at) * 2 ** 32 + readU32(bytes, at + 4)
}

function invalid(detail: string): KafkaError {
  return new KafkaError('INVALID_RECORD', detail)
}
