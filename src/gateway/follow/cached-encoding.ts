import type { CommittedBatch } from '../../types/record.ts'
import { keepEncoding } from './encoded-batch.ts'
import type { Chunk } from './follow.ts'

/** Encodings of a whole chunk: arrays of records, records within a size limit, and frames of binary sessions. */
export type ChunkForm = 'arrays' | 'boundedRecords' | 'binaryFrame'

interface Latest {
  readonly key: string
  readonly pieces: readonly Buffer[]
}

const latestEncodings = new WeakMap<CommittedBatch, Map<ChunkForm, Latest>>()

/**
 * Caches the latest encoding of a chunk, because subscribers at the tail all request the same one. The bytes must
 * depend only on the first batch, the chunk's offsets and `variant`. They are shared: do not modify them.
 */
export function cachedEncoding(
  chunk: Chunk,
  form: ChunkForm,
  variant: string,
  encode: () => readonly Buffer[],
): readonly Buffer[] {
  const [first] = chunk.batches
  if (first === undefined) return encode()
  const key = `${chunk.fromOffset} ${chunk.nextOffset} ${variant}`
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
  keepEncoding(byteLength, () => {
    if (keptForms.get(form) === latest) keptForms.delete(form)
  })
  return latest.pieces
}
