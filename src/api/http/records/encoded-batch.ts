import type { CommittedBatch } from '../../../services/log/port/record.ts'
import { invariant } from '../../../base/invariant.ts'
import { batchLines } from './record-json.ts'
import type { Chunk, OffsetRange } from '../../service/read/chunk.ts'
import { ENCODING_BUDGET } from '../../service/read/encoding-budget.ts'

/** Encodings of a batch: NDJSON, array elements with or without values, WebSocket frames of records or of values. */
export type BatchForm = 'lines' | 'elements' | 'heads' | 'recordFrames' | 'valueFrames'

/** A batch's records, encoded for clients in one buffer. Record `index` begins at byte `starts[index]`. */
export interface EncodedBatch {
  readonly bytes: Buffer
  readonly starts: Uint32Array
}

/**
 * Caches each batch's encodings for as long as the batch object lives. Readers at the end of the log hold the same batch object, so 100
 * subscribers cost one encoding, and their sockets share its bytes.
 */
const encodings = new WeakMap<CommittedBatch, Map<BatchForm, EncodedBatch>>()

/** Encodes the batch on the first call and caches the result. `encode` must return the same bytes for every caller. */
export function encodedOnce(
  batch: CommittedBatch,
  form: BatchForm,
  encode: () => EncodedBatch,
): EncodedBatch {
  let forms = encodings.get(batch)
  if (forms === undefined) {
    forms = new Map()
    encodings.set(batch, forms)
  }
  let encoded = forms.get(form)
  if (encoded === undefined) {
    encoded = encode()
    invariant(
      encoded.starts.length === batch.recordCount,
      'Each record of a batch has a start in the encoding.',
    )
    forms.set(form, encoded)
    const keptForms = forms
    ENCODING_BUDGET.keep(encoded.bytes.length + encoded.starts.byteLength, () => keptForms.delete(form))
  }
  return encoded
}

/** The bytes of the batch's records in the range, without copying. */
export function encodedPart(
  batch: CommittedBatch,
  { bytes, starts }: EncodedBatch,
  range: OffsetRange,
): Buffer {
  const begin = batch.indexAt(range.fromOffset)
  const end = batch.indexAt(range.nextOffset)
  if (begin === 0 && end === batch.recordCount) return bytes
  return bytes.subarray(starts[begin] ?? bytes.length, starts[end] ?? bytes.length)
}

/** The records of `batch` that lie in the offset range of `chunk`, as NDJSON. */
export function ndjsonOf(topicName: string, chunk: Chunk, batch: CommittedBatch): Buffer {
  const encoded = encodedOnce(batch, 'lines', () =>
    encodeLines(batchLines(topicName, chunk.partition, batch)),
  )
  return encodedPart(batch, encoded, chunk)
}

/** Joins the lines into one buffer, each followed by `terminator`, and notes where each starts. */
export function encodeLines(lines: readonly string[], terminator: '\n' | ',' = '\n'): EncodedBatch {
  const starts = new Uint32Array(lines.length)
  let length = 0
  for (const [index, line] of lines.entries()) {
    starts[index] = length
    length += Buffer.byteLength(line) + 1
  }
  const bytes = Buffer.from(lines.join(terminator) + terminator)
  invariant(bytes.length === length, 'Lines have the computed length.')
  return { bytes, starts }
}

/** Encodings of a `Chunk` (records read from one partition): JSON arrays, size-limited records, or binary WebSocket frames. */
export type ChunkForm = 'arrays' | 'boundedRecords' | 'binaryFrame'

interface Latest {
  readonly key: string
  readonly pieces: readonly Buffer[]
}

const latestEncodings = new WeakMap<CommittedBatch, Map<ChunkForm, Latest>>()
const batchIds = new WeakMap<CommittedBatch, number>()
let lastBatchId = 0

/** An id that identifies a batch without keeping it in memory. */
function idOf(batch: CommittedBatch): number {
  if (!batchIds.has(batch)) batchIds.set(batch, ++lastBatchId)
  return batchIds.get(batch)!
}

/**
 * Caches the latest encoding of a chunk, because subscribers at the tail all request the same one. The bytes must
 * depend only on the chunk's batches and offsets, and on `variant`. They are shared: do not modify them.
 */
export function cachedEncoding(
  chunk: Chunk,
  form: ChunkForm,
  variant: string,
  encode: () => readonly Buffer[],
): readonly Buffer[] {
  const [first] = chunk.batches
  if (first === undefined) return encode()
  let key = `${chunk.fromOffset} ${chunk.nextOffset} ${variant}`
  // Put all batches in the cache key: readers with different selections can share the first batch and offsets, yet get different records.
  for (let index = 1; index < chunk.batches.length; index++) key += ` ${idOf(chunk.batches[index]!)}`
  let forms = latestEncodings.get(first)
  const known = forms?.get(form)
  if (known?.key === key) return known.pieces
  const latest = { key, pieces: encode() }
  if (forms === undefined) {
    forms = new Map()
    latestEncodings.set(first, forms)
  }
  forms.set(form, latest)
  const keptForms = forms
  const byteLength = latest.pieces.reduce((sum, piece) => sum + piece.length, 0)
  ENCODING_BUDGET.keep(byteLength, () => {
    if (keptForms.get(form) === latest) keptForms.delete(form)
  })
  return latest.pieces
}
