import { copyBytes, writeU16, writeU32, writeU64 } from '../../../base/codec/bytes.ts'
import { BATCH_AT, BATCH_ATTRIBUTE, BATCH_MAGIC } from '../../../base/codec/kafka/batch-format.ts'
import { nextSpan, SPAN, type RecordSpans } from '../../../services/log/port/record-spans.ts'
import type { CommittedBatch } from '../../../services/log/port/record.ts'
import { ENCODING_BUDGET } from '../../service/read/encoding-budget.ts'
import { batchChecksum, changeBatchHeader } from './batch-checksum.ts'

const OFFSET_DELTA_MAX = 2 ** 31 - 1
/** The memory of the objects around a cached encoding. */
const CACHED_OVERHEAD_BYTES = 400
/** The control record of a Kafka commit marker: key {version 0, type commit}, value {version 0, coordinator epoch 0}. */
const COMMIT_RECORD = Buffer.from([32, 0, 0, 0, 8, 0, 0, 0, 1, 12, 0, 0, 0, 0, 0, 0, 0])

/** Caches each stored batch in Kafka's format. Readers at the end of the log hold the same batch object, so they share these bytes. */
const encodings = new WeakMap<CommittedBatch, { parts: readonly Buffer[] | undefined }>()

/** The records from `fromOffset` up to `untilOffset`, as Kafka batches. A packed batch is returned whole. Do not modify the result. */
export function kafkaBatches(
  batch: CommittedBatch,
  fromOffset = 0,
  untilOffset = Infinity,
): readonly Buffer[] {
  const sent = batch.packing?.kafkaBatch
  if (sent !== undefined && (sent.readUInt16BE(BATCH_AT.attributes) & BATCH_ATTRIBUTE.appendTime) === 0)
    return [
      placed(Buffer.allocUnsafe(BATCH_AT.magic), batch.baseOffset, sent.length),
      sent.subarray(BATCH_AT.magic),
    ]
  if (sent !== undefined) return [headerWithAppendTime(sent, batch), sent.subarray(BATCH_AT.records)]
  const first = batch.indexAt(fromOffset)
  const end = batch.indexAt(untilOffset)
  if (first > 0 || end < batch.recordCount) return encode(batch, first, end)
  const known = encodings.get(batch)?.parts
  if (known !== undefined) return known
  const parts = encode(batch, first, end)
  encodings.set(batch, cached(parts))
  return parts
}

/** The header of a producer's batch with the time of its append, which only the leader has known. */
function headerWithAppendTime(sent: Buffer, { baseOffset, appendedAtMs }: CommittedBatch): Buffer {
  const bytes = placed(Buffer.from(sent.subarray(0, BATCH_AT.records)), baseOffset, sent.length)
  changeBatchHeader(bytes, () => writeU64(bytes, appendedAtMs, BATCH_AT.maxTimestamp))
  return bytes
}

function cached(parts: readonly Buffer[]): { parts: readonly Buffer[] | undefined } {
  const entry: ReturnType<typeof cached> = { parts }
  let byteCount = 0
  for (const part of parts) byteCount += part.length + CACHED_OVERHEAD_BYTES
  ENCODING_BUDGET.keep(byteCount, () => (entry.parts = undefined))
  return entry
}

/**
 * Builds a dummy commit marker at `lastOffset`, the end of an offset gap, because a Kafka consumer advances only past batches that it
 * receives. Every client skips the marker, and no real producer gets its producer id 0.
 */
export function gapFiller(lastOffset: number, nowMs: number): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(BATCH_AT.records), COMMIT_RECORD])
  const attributes = BATCH_ATTRIBUTE.transactional | BATCH_ATTRIBUTE.control
  const offsets = { baseOffset: lastOffset, lastOffset, recordCount: 1 }
  return sealed(bytes, { attributes, ...offsets, baseTimestampMs: nowMs, maxTimestampMs: nowMs })
}

/** Encodes the records with the indexes from `first` up to `end`. That is nearly always one Kafka batch. */
function encode(batch: CommittedBatch, first: number, end: number): Buffer[] {
  if (first >= end) return []
  const writer = new RecordWriter(batch, first, batch.spans(first, end))
  const parts: Buffer[] = []
  while (!writer.isDone) parts.push(writer.nextBatch())
  return parts
}

class RecordWriter {
  readonly #batch: CommittedBatch
  /** The index, within the stored batch, of the first record to encode. */
  readonly #first: number
  readonly #spans: RecordSpans
  /** The index of the next record to encode. `#span` is where that record's entries begin in `#spans.fields`. */
  #index = 0
  #span = 0

  constructor(batch: CommittedBatch, first: number, spans: RecordSpans) {
    this.#batch = batch
    this.#first = first
    this.#spans = spans
  }

  get isDone(): boolean {
    return this.#index === this.#spans.timestamps.length
  }

  /** Encodes the next Kafka batch, with as many consecutive records as can share one batch header. */
  nextBatch(): Buffer {
    const { timestamps, fields } = this.#spans
    const start = this.#index
    const baseOffset = this.#offsetOf(start)
    const baseTimestampMs = this.#timestampOf(start)
    // A record without a timestamp (NaN) gets LogAppendTime. In Kafka, that type and its single time apply to the whole batch.
    const hasAppendTime = Number.isNaN(timestamps[start])
    const lengths: number[] = []
    let byteCount: number = BATCH_AT.records
    let maxTimestampMs = baseTimestampMs
    for (let index = start, span = this.#span; index < timestamps.length; index++) {
      const timestampMs = this.#timestampOf(index)
      const offsetDelta = this.#offsetOf(index) - baseOffset
      if (offsetDelta > OFFSET_DELTA_MAX || Number.isNaN(timestamps[index]) !== hasAppendTime) break
      if (hasAppendTime && timestampMs !== baseTimestampMs) break
      const length =
        1 + varintBytes(timestampMs - baseTimestampMs) + varintBytes(offsetDelta) + fieldsBytes(fields, span)
      lengths.push(length)
      byteCount += varintBytes(length) + length
      maxTimestampMs = Math.max(maxTimestampMs, timestampMs)
      span = nextSpan(fields, span)
    }
    const bytes = Buffer.allocUnsafe(byteCount)
    let at: number = BATCH_AT.records
    for (const length of lengths) {
      at = writeVarint(bytes, length, at)
      bytes[at++] = 0
      at = writeVarint(bytes, this.#timestampOf(this.#index) - baseTimestampMs, at)
      at = writeVarint(bytes, this.#offsetOf(this.#index++) - baseOffset, at)
      at = this.#writeFields(bytes, at)
    }
    const attributes = hasAppendTime ? BATCH_ATTRIBUTE.appendTime : 0
    const lastOffset = this.#offsetOf(this.#index - 1)
    return sealed(bytes, {
      attributes,
      baseOffset,
      lastOffset,
      recordCount: lengths.length,
      baseTimestampMs,
      maxTimestampMs,
    })
  }

  #writeFields(into: Buffer, start: number): number {
    const { fields } = this.#spans
    const span = this.#span
    let at = this.#writeField(span + SPAN.value, into, this.#writeField(span + SPAN.key, into, start))
    at = writeVarint(into, fields[span + SPAN.headerCount]!, at)
    this.#span = nextSpan(fields, span)
    for (let field = span + SPAN.headers; field < this.#span; field += 2)
      at = this.#writeField(field, into, at)
    return at
  }

  #writeField(field: number, into: Buffer, start: number): number {
    const { bytes, fields } = this.#spans
    const length = fields[field + 1]!
    const at = writeVarint(into, length, start)
    return length > 0 ? copyBytes(bytes, fields[field]!, length, into, at) : at
  }

  #offsetOf(index: number): number {
    return this.#batch.offsetOf(this.#first + index)
  }

  #timestampOf(index: number): number {
    const timestampMs = this.#spans.timestamps[index]!
    return Number.isNaN(timestampMs)
      ? this.#batch.appendedAtMsOf(this.#first + index)
      : Math.max(0, timestampMs)
  }
}

interface BatchHead {
  readonly attributes: number
  readonly baseOffset: number
  readonly lastOffset: number
  readonly recordCount: number
  readonly baseTimestampMs: number
  readonly maxTimestampMs: number
}

/** Writes the first fields of a batch of `byteCount` bytes, which its checksum does not cover. */
function placed(bytes: Buffer, baseOffset: number, byteCount: number): Buffer {
  writeU64(bytes, baseOffset, BATCH_AT.baseOffset)
  writeU32(bytes, byteCount - BATCH_AT.leaderEpoch, BATCH_AT.length)
  writeU32(bytes, 0, BATCH_AT.leaderEpoch)
  return bytes
}

/** Writes the header in front of the records. It names no producer, because the log has dealt with retries and transactions. */
function sealed(bytes: Buffer, head: BatchHead): Buffer {
  placed(bytes, head.baseOffset, bytes.length)
  bytes[BATCH_AT.magic] = BATCH_MAGIC
  writeU16(bytes, head.attributes, BATCH_AT.attributes)
  writeU32(bytes, head.lastOffset - head.baseOffset, BATCH_AT.lastOffsetDelta)
  writeU64(bytes, head.baseTimestampMs, BATCH_AT.baseTimestamp)
  writeU64(bytes, head.maxTimestampMs, BATCH_AT.maxTimestamp)
  const isMarker = (head.attributes & BATCH_ATTRIBUTE.control) !== 0
  for (let at = isMarker ? BATCH_AT.baseSequence : BATCH_AT.producerId; at < BATCH_AT.recordCount; at++)
    bytes[at] = 0xff
  writeU32(bytes, head.recordCount, BATCH_AT.recordCount)
  writeU32(bytes, batchChecksum(bytes), BATCH_AT.checksum)
  return bytes
}

/** The bytes that key, value and headers take, with their lengths. */
function fieldsBytes(fields: readonly number[], span: number): number {
  let byteCount = fieldBytes(fields[span + SPAN.keyLength]!) + fieldBytes(fields[span + SPAN.valueLength]!)
  for (let field = span + SPAN.headers, end = nextSpan(fields, span); field < end; field += 2)
    byteCount += fieldBytes(fields[field + 1]!)
  return byteCount + varintBytes(fields[span + SPAN.headerCount]!)
}

function fieldBytes(length: number): number {
  return length > 0 ? varintBytes(length) + length : 1
}

function zigzag(value: number): number {
  return value < 0 ? -2 * value - 1 : 2 * value
}

function varintBytes(value: number): number {
  let byteCount = 1
  for (let rest = zigzag(value); rest >= 128; rest = Math.floor(rest / 128)) byteCount++
  return byteCount
}

function writeVarint(into: Buffer, value: number, start: number): number {
  let at = start
  let rest = zigzag(value)
  for (; rest >= 128; rest = Math.floor(rest / 128)) into[at++] = (rest & 127) | 128
  into[at] = rest
  return at + 1
}
