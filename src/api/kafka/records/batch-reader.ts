import { readU32 } from '../../../base/codec/bytes.ts'
import { ABSENT, type RecordSpans } from '../../../services/log/port/record-spans.ts'
import { BATCH_BYTES_MAX, RECORDS_PER_APPEND_MAX } from '../../../services/log/port/record.ts'
import { KafkaError } from '../wire/errors.ts'
import { BATCH_AT, BATCH_ATTRIBUTE, BATCH_MAGIC, batchChecksum } from './batch-format.ts'
import { decompress } from './compression.ts'

/** Limits the record headers per batch, to bound memory: a header can take 2 bytes on the wire, but takes 32 once parsed. */
const HEADERS_PER_BATCH_MAX = 1024 * 1024
/** The highest timestamp that a producer may send. Up to it, the difference of any two timestamps stays exact when zigzag-encoded. */
const SENT_TIMESTAMP_MAX = 2 ** 52 - 1
const NO_TIMESTAMP = -1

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
  if (recordCount > RECORDS_PER_APPEND_MAX) throw tooMany(RECORDS_PER_APPEND_MAX, 'records')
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
 * Verifies the checksum, decompresses the records and locates their fields. Call `loadCodec` first. Errors: CORRUPT_MESSAGE,
 * INVALID_RECORD, INVALID_TIMESTAMP, MESSAGE_TOO_LARGE, UNSUPPORTED_COMPRESSION_TYPE.
 */
export function readBatchRecords({ bytes, codec, recordCount }: SentBatch): RecordSpans {
  if (batchChecksum(bytes) !== readU32(bytes, BATCH_AT.checksum))
    throw new KafkaError('CORRUPT_MESSAGE', 'The checksum of the batch is wrong.')
  const parser = new RecordParser(
    decompress(codec, bytes.subarray(BATCH_AT.records), BATCH_BYTES_MAX),
    readInt64(bytes, BATCH_AT.baseTimestamp),
  )
  for (let index = 0; index < recordCount; index++) parser.record()
  return parser.finish()
}

class RecordParser {
  readonly #bytes: Buffer
  readonly #baseTimestampMs: number
  readonly #timestamps: number[] = []
  readonly #fields: number[] = []
  #at = 0
  /** The end position of the current record. */
  #end = 0
  #headerCount = 0

  constructor(bytes: Buffer, baseTimestampMs: number) {
    this.#bytes = bytes
    this.#baseTimestampMs = baseTimestampMs
  }

  record(): void {
    this.#end = this.#bytes.length
    const length = this.#length(0)
    this.#end = this.#at + length
    // Skip the record's attributes byte, which Kafka does not use yet.
    this.#at++
    this.#timestamps.push(checkedTimestamp(this.#baseTimestampMs + this.#varint()))
    // Skip the offset delta, because the log assigns offsets itself.
    this.#varint()
    this.#field(ABSENT)
    this.#field(ABSENT)
    const headerCount = this.#length(0)
    if ((this.#headerCount += headerCount) > HEADERS_PER_BATCH_MAX)
      throw tooMany(HEADERS_PER_BATCH_MAX, 'headers')
    this.#fields.push(headerCount)
    for (let index = 0; index < headerCount; index++) {
      this.#field(0)
      this.#field(ABSENT)
    }
    if (this.#at !== this.#end) throw lyingLength()
  }

  finish(): RecordSpans {
    if (this.#at !== this.#bytes.length) throw lyingLength()
    return { bytes: this.#bytes, timestamps: this.#timestamps, fields: this.#fields }
  }

  #field(lengthMin: number): void {
    const length = this.#length(lengthMin)
    this.#fields.push(this.#at, length)
    if (length > 0) this.#at += length
  }

  /** Reads a varint length or count. Throws if it is below `min`, or exceeds the bytes left in the record. */
  #length(min: number): number {
    const length = this.#varint()
    if (length < min || length > this.#end - this.#at) throw lyingLength()
    return length | 0
  }

  /** Reads a zigzag varint of up to 64 bits. Values beyond 2^53 are rounded, but validation rejects them anyway. */
  #varint(): number {
    let value = 0
    for (let scale = 1; scale <= 2 ** 63 && this.#at < this.#end; scale *= 128) {
      const byte = this.#bytes[this.#at++]!
      if (byte < 128 && scale === 1) return (byte >> 1) ^ -(byte & 1)
      value += (byte & 127) * scale
      if (byte < 128) return value & 1 ? -(value + 1) / 2 : value / 2
    }
    throw lyingLength()
  }
}

function checkedTimestamp(timestampMs: number): number {
  if (timestampMs >= 0 && timestampMs <= SENT_TIMESTAMP_MAX) return timestampMs
  if (timestampMs === NO_TIMESTAMP) return NaN
  throw new KafkaError('INVALID_TIMESTAMP', `The timestamp ${timestampMs} is not in milliseconds since 1970.`)
}

function readInt64(bytes: Buffer, at: number): number {
  return bytes.readInt32BE(at) * 2 ** 32 + readU32(bytes, at + 4)
}

function lyingLength(): KafkaError {
  return invalid('The lengths and counts in the batch do not fit its records.')
}

function tooMany(countMax: number, what: string): KafkaError {
  return new KafkaError(
    'MESSAGE_TOO_LARGE',
    `The batch has more than ${countMax} ${what}. Send smaller batches.`,
  )
}

function invalid(detail: string): KafkaError {
  return new KafkaError('INVALID_RECORD', detail)
}
