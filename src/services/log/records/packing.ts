// Decides which batches are stored packed, packs them, and opens them again (../batches/DESIGN.md#packed-batches).
import { gunzipSync, gzipSync } from 'node:zlib'
import { asBuffer, writeU16 } from '../../../base/codec/bytes.ts'
import { BATCH_AT, BATCH_ATTRIBUTE } from '../../../base/codec/kafka/batch-format.ts'
import { hasKeyIndex, type TopicConfig } from '../../../base/topic-settings.ts'
import { readKafkaRecords } from '../port/kafka-records.ts'
import { ABSENT, nextSpan, SPAN, type RecordSpans } from '../port/record-spans.ts'
import { isOversized, splitBatch } from './batch-parts.ts'
import { committedBatch, encodedRecords, isKeysTombstone, rowsOfPacked } from './committed-batch.ts'
import { summaryOf } from './duplicates.ts'
import { isPacked, PAYLOAD, payloadOf, readPacking, writePacked } from './packed-batch.ts'
import {
  BATCH_FIXED_BYTES,
  peekBatch,
  SPARSE,
  startBatch,
  SUMMARY_BYTES,
  UNPACKED,
  type BatchFields,
} from './record-batch.ts'
import { encodeSpans, spansLength } from './span-codec.ts'
import { packRows } from './sparse-rows.ts'

/** A smaller batch hardly shrinks, and stays able to share a slot with others. */
const GZIP_BYTES_MIN = 4 * 1024
/** Compression must save this part of a batch, because each reader pays for opening it. */
const SAVED_PART_MIN = 1 / 8
/** A producer waits for its append, so that gets a faster level. A copy should be no larger than its source was. */
const GZIP_LEVEL = { append: 4, copy: 6 }

/** Encodes the records of a binary protocol. It keeps the batch that a Kafka producer sent, if the topic allows that. */
export function encodeSent(fields: BatchFields, spans: RecordSpans, config: TopicConfig): Buffer {
  const { kafkaBatch, timestamps } = spans
  if (kafkaBatch === undefined || hasKeyIndex(config) || !hasValue(spans)) return encodeSpans(fields, spans)
  const attributes = kafkaBatch.readUInt16BE(BATCH_AT.attributes)
  const isCompressed = (attributes & BATCH_ATTRIBUTE.codec) !== 0
  if (config.compression === (isCompressed ? 'none' : 'gzip')) return encodeSpans(fields, spans)
  const [recordsBytes, packedBytes] = [spansLength(spans), SUMMARY_BYTES + kafkaBatch.length]
  const body = startBatch(fields, timestamps.length, recordsBytes, packedBytes)
  const hasUntimed = (attributes & BATCH_ATTRIBUTE.appendTime) !== 0
  const summary = {
    openedBytes: body.length - packedBytes + 4 * timestamps.length + recordsBytes,
    checksum: 0,
    highestMs: hasUntimed ? undefined : Number(kafkaBatch.readBigInt64BE(BATCH_AT.maxTimestamp)),
    hasUntimed,
  }
  return writePacked(body, summary, PAYLOAD.kafka, kafkaBatch)
}

function hasValue({ fields }: RecordSpans): boolean {
  let at = 0
  while (at < fields.length && fields[at + SPAN.valueLength] === ABSENT) at = nextSpan(fields, at)
  return at < fields.length
}

/** Compresses a new batch of a topic with `compression=gzip`, if that is worthwhile. */
export function compressedAppend(body: Buffer, config: TopicConfig): Buffer {
  const isKept = isPacked(body) || body.length < GZIP_BYTES_MIN || hasKeyIndex(config) || onlyDeletes(body)
  return isKept ? body : gzipped(body)
}

/** Whether each record of a well-formed batch deletes a key. A full partition must recognize such a batch, so it is never packed. */
export function onlyDeletes(body: Uint8Array): boolean {
  return (
    !isPacked(body) &&
    openBatch(body).every((part) => encodedRecords(committedBatch(part, 0)).every(isKeysTombstone))
  )
}

/** Packs a batch with gzip, if that is worthwhile. */
export function gzipped(body: Buffer): Buffer {
  if (body.length < GZIP_BYTES_MIN) return body
  const header = peekBatch(body, true)
  const level = body[1] === SPARSE ? GZIP_LEVEL.copy : GZIP_LEVEL.append
  const payload = gzipSync(body.subarray(header.contentStart), { level })
  const head = packedHeader(body.subarray(0, header.contentStart))
  const length = head.length + SUMMARY_BYTES + payload.length
  if (length > body.length * (1 - SAVED_PART_MIN)) return body
  const packed = Buffer.allocUnsafe(length)
  head.copy(packed)
  return writePacked(packed, summaryOf(body, header), PAYLOAD.gzip, payload)
}

function packedHeader(header: Buffer): Buffer {
  if (header[1] !== SPARSE) return header
  const runs = packRows(header.subarray(BATCH_FIXED_BYTES))
  const packed = Buffer.concat([header.subarray(0, BATCH_FIXED_BYTES + 2), runs])
  writeU16(packed, runs.length, BATCH_FIXED_BYTES)
  return packed
}

/**
 * Converts any stored batch to batches that readers can decode: not packed, and not oversized. Call `loadCodec` first. The work grows with
 * `Packing.openedBytes`, which can be thousands of times the stored size.
 */
export function openBatch(body: Uint8Array): readonly Uint8Array[] {
  const opened = isPacked(body) ? unpacked(asBuffer(body)) : body
  return isOversized(opened) ? splitBatch(opened) : [opened]
}

function unpacked(body: Buffer): Buffer {
  const header = peekBatch(body, true)
  const { kafkaBatch, openedBytes } = readPacking(body, header)
  if (kafkaBatch !== undefined) {
    const { spans } = readKafkaRecords(kafkaBatch)
    if (kafkaBatch.readUInt16BE(BATCH_AT.attributes) & BATCH_ATTRIBUTE.appendTime) spans.timestamps.fill(NaN)
    return encodeSpans(header, spans)
  }
  const content = gunzipSync(payloadOf(body, header), {
    maxOutputLength: openedBytes,
    chunkSize: openedBytes,
  })
  const head =
    body[1] === SPARSE
      ? [body.subarray(0, BATCH_FIXED_BYTES), rowsOfPacked(body)]
      : [body.subarray(0, header.contentStart)]
  const opened = Buffer.concat([...head, content])
  opened[0] = UNPACKED
  return opened
}
