import { isUtf8 } from 'node:buffer'
import { BATCH_AT, BATCH_ATTRIBUTE, KafkaBatchError } from '../../../base/codec/kafka/batch-format.ts'
import { decompress } from '../../../base/codec/kafka/compression.ts'
import { ABSENT, type RecordSpans } from './record-spans.ts'
import { BATCH_BYTES_MAX } from './record.ts'

/** Limits the record headers per batch, to bound memory: a header can take 2 bytes on the wire, but takes 32 once parsed. */
const HEADERS_PER_BATCH_MAX = 1024 * 1024
/** The highest timestamp that a producer may send. Up to it, the difference of any two timestamps stays exact when zigzag-encoded. */
const SENT_TIMESTAMP_MAX = 2 ** 52 - 1
const NO_TIMESTAMP = -1

export interface KafkaRecords {
  readonly spans: RecordSpans
  /** Whether every Kafka client reads these bytes as the same records. Only then may consumers get the bytes as they are. */
  readonly isPortable: boolean
}

/** Decompresses the records of a Kafka batch with a valid header, and locates their fields. Call `loadCodec` first. Throws `KafkaBatchError`. */
export function readKafkaRecords(batch: Buffer): KafkaRecords {
  const codec = batch.readUInt16BE(BATCH_AT.attributes) & BATCH_ATTRIBUTE.codec
  const { bytes, isPortable } = decompress(codec, batch.subarray(BATCH_AT.records), BATCH_BYTES_MAX)
  const parser = new RecordParser(bytes, Number(batch.readBigInt64BE(BATCH_AT.baseTimestamp)))
  for (let left = batch.readInt32BE(BATCH_AT.recordCount); left > 0; left--) parser.record()
  const records = parser.finish()
  return isPortable ? records : { ...records, isPortable }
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
  /** False once the records have a form that Synod can read, but some Kafka client cannot, or would read differently. */
  #isPortable = true

  constructor(bytes: Buffer, baseTimestampMs: number) {
    this.#bytes = bytes
    this.#baseTimestampMs = baseTimestampMs
  }

  record(): void {
    this.#end = this.#bytes.length
    const length = this.#length(0)
    this.#end = this.#at + length
    const attributes = this.#bytes[this.#at++]
    const timestampMs = checkedTimestamp(this.#baseTimestampMs + this.#varint())
    // The log assigns offsets itself, but a client that gets these bytes computes them from the deltas.
    if (this.#varint() !== this.#timestamps.length || attributes !== 0 || Number.isNaN(timestampMs))
      this.#isPortable = false
    this.#timestamps.push(timestampMs)
    this.#field(ABSENT)
    this.#field(ABSENT)
    const headerCount = this.#length(0)
    if ((this.#headerCount += headerCount) > HEADERS_PER_BATCH_MAX)
      throw new KafkaBatchError(
        'MESSAGE_TOO_LARGE',
        `The batch has more than ${HEADERS_PER_BATCH_MAX} headers. Send smaller batches.`,
      )
    this.#fields.push(headerCount)
    for (let index = 0; index < headerCount; index++) {
      this.#field(0)
      // Translation would keep such a name, and kafka-python cannot get past it.
      if (!this.#isLastFieldText())
        throw new KafkaBatchError('INVALID_RECORD', 'The name of a header is not UTF-8.')
      this.#field(ABSENT)
    }
    if (this.#at !== this.#end) throw lyingLength()
  }

  finish(): KafkaRecords {
    if (this.#at !== this.#bytes.length) throw lyingLength()
    const isPortable =
      this.#isPortable && this.#baseTimestampMs >= 0 && this.#baseTimestampMs <= SENT_TIMESTAMP_MAX
    return { spans: { bytes: this.#bytes, timestamps: this.#timestamps, fields: this.#fields }, isPortable }
  }

  #isLastFieldText(): boolean {
    const start = this.#at - this.#fields.at(-1)!
    for (let at = start; at < this.#at; at++)
      if (this.#bytes[at]! >= 0x80) return isUtf8(this.#bytes.subarray(start, this.#at))
    return true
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
      // A last byte of 0 only pads the number. Some clients compute a record's size from the shortest encoding.
      if (byte === 0) this.#isPortable = false
      value += (byte & 127) * scale
      if (byte < 128) return value & 1 ? -(value + 1) / 2 : value / 2
    }
    throw lyingLength()
  }
}

function checkedTimestamp(timestampMs: number): number {
  if (timestampMs >= 0 && timestampMs <= SENT_TIMESTAMP_MAX) return timestampMs
  if (timestampMs === NO_TIMESTAMP) return NaN
  throw new KafkaBatchError(
    'INVALID_TIMESTAMP',
    `The timestamp ${timestampMs} is not in milliseconds since 1970.`,
  )
}

function lyingLength(): KafkaBatchError {
  return new KafkaBatchError('INVALID_RECORD', 'The lengths and counts in the batch do not fit its records.')
}
