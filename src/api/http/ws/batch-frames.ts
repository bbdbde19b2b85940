import { asBuffer } from '../../../base/codec/bytes.ts'
import type { CommittedBatch, RecordForm, StoredRecord } from '../../../services/log/port/record.ts'
import { recordsOf, type Chunk } from '../../service/read/chunk.ts'
import { cachedEncoding, encodedOnce, encodedPart, type EncodedBatch } from '../records/encoded-batch.ts'
import { batchLines, recordJson, recordReferenceJson, withMembers } from '../records/record-json.ts'
import { SERVER_FRAME_BYTES_MAX } from './socket/frame-size.ts'
import { headerLength, textFrame, writeHeader, type Opcode } from './socket/frame.ts'

/**
 * The content of each frame: one record, an array of up to `batchMax` records, or one value. `bytesMax` limits its
 * size.
 */
export type FrameStyle =
  | { readonly kind: 'records'; readonly bytesMax?: number | undefined }
  | { readonly kind: 'arrays'; readonly batchMax: number; readonly bytesMax?: number | undefined }
  | { readonly kind: 'values' }

/** Encodes a chunk as complete frames, in offset order. Subscribers share the buffers: do not modify them. */
export function chunkFrames(topicName: string, chunk: Chunk, style: FrameStyle): readonly Buffer[] {
  if (chunk.batches.length === 0) return []
  switch (style.kind) {
    case 'records': {
      const { bytesMax = Infinity } = style
      const shared = chunk.batches.map((batch) =>
        encodedPart(batch, recordFrames(topicName, chunk, batch), chunk),
      )
      if (shared.every((frames) => frames.length <= bytesMax)) return shared
      return cachedEncoding(chunk, 'boundedRecords', String(bytesMax), () => [
        uncachedFrames(topicName, framedRecords(chunk), style),
      ])
    }
    case 'values':
      return chunk.batches.map((batch) => encodedPart(batch, valueFrames(batch), chunk))
    case 'arrays': {
      const { batchMax, bytesMax = SERVER_FRAME_BYTES_MAX } = style
      return cachedEncoding(chunk, 'arrays', `${batchMax} ${bytesMax}`, () => [
        uncachedFrames(topicName, framedRecords(chunk), style),
      ])
    }
  }
}

interface FramedRecord {
  readonly partition: number
  readonly record: StoredRecord
  /** Extra fields to add to the record's JSON. */
  readonly members?: object
}

/** Encodes records as complete WebSocket frames, without the cache that subscribers share. */
export function uncachedFrames(
  topicName: string,
  records: readonly FramedRecord[],
  style: FrameStyle,
): Buffer {
  if (style.kind === 'values') return encodeValues(records.map(({ record }) => record)).bytes
  const { bytesMax = SERVER_FRAME_BYTES_MAX } = style
  if (style.kind === 'records') return Buffer.concat(linesWithin(bytesMax, topicName, records).map(textFrame))
  return encodeArrays(linesWithin(bytesMax - '[]'.length, topicName, records), style.batchMax, bytesMax)
}

function framedRecords(chunk: Chunk): readonly FramedRecord[] {
  return recordsOf(chunk).map((record) => ({ partition: chunk.partition, record }))
}

function recordFrames(topicName: string, chunk: Chunk, batch: CommittedBatch): EncodedBatch {
  return encodedOnce(batch, 'recordFrames', () => {
    const lines = batchLines(topicName, chunk.partition, batch)
    const lengths = lines.map((line) => Buffer.byteLength(line))
    const { bytes, starts } = allocateFrames(lengths)
    for (const [index, line] of lines.entries()) {
      bytes.write(line, writeHeader(bytes, starts[index] ?? 0, 'text', lengths[index] ?? 0), 'utf8')
    }
    return { bytes, starts }
  })
}

/** A tombstone is sent as an empty text frame. */
const VALUE_OPCODE: Readonly<Record<RecordForm, Opcode>> = {
  json: 'text',
  text: 'text',
  bytes: 'binary',
  tombstone: 'text',
}

function valueFrames(batch: CommittedBatch): EncodedBatch {
  return encodedOnce(batch, 'valueFrames', () => encodeValues(batch.records))
}

function encodeValues(records: readonly StoredRecord[]): EncodedBatch {
  const { bytes, starts } = allocateFrames(records.map((record) => record.value.byteLength))
  for (const [index, record] of records.entries()) copyValue(bytes, starts[index] ?? 0, record)
  return { bytes, starts }
}

function copyValue(bytes: Buffer, at: number, record: StoredRecord): void {
  const payloadAt = writeHeader(bytes, at, VALUE_OPCODE[record.form], record.value.byteLength)
  asBuffer(record.value).copy(bytes, payloadAt)
}

function allocateFrames(payloadLengths: readonly number[]): EncodedBatch {
  const starts = new Uint32Array(payloadLengths.length)
  let total = 0
  for (const [index, length] of payloadLengths.entries()) {
    starts[index] = total
    total += headerLength(length) + length
  }
  return { bytes: Buffer.allocUnsafeSlow(total), starts }
}

/** Encodes each record as JSON. One that exceeds `bytesMax` is replaced by a stub with the URL from which to fetch it. */
function linesWithin(
  bytesMax: number,
  topicName: string,
  records: readonly FramedRecord[],
): readonly string[] {
  return records.map(({ partition, record, members }) => {
    const lineOf = (toJson: typeof recordJson): string => {
      const json = toJson(topicName, partition, record)
      return members === undefined ? json : withMembers(json, members)
    }
    const line = lineOf(recordJson)
    return Buffer.byteLength(line) <= bytesMax ? line : lineOf(recordReferenceJson)
  })
}

function encodeArrays(lines: readonly string[], batchMax: number, bytesMax: number): Buffer {
  const arrays: string[][] = []
  let array: string[] = []
  let bytesLeft = 0
  for (const line of lines) {
    // Add one byte for the comma or closing bracket that follows each element.
    const bytes = Buffer.byteLength(line) + 1
    if (bytes > bytesLeft || array.length === batchMax) {
      arrays.push((array = []))
      bytesLeft = bytesMax - '['.length
    }
    array.push(line)
    bytesLeft -= bytes
  }
  return Buffer.concat(arrays.map((elements) => textFrame(`[${elements.join(',')}]`)))
}
