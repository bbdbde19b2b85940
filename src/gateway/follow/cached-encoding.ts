import type { CommittedBatch } from '../../types/record.ts'
import { keepEncoding } from './encoded-batch.ts'
import type { Chunk } from './follow.ts'

/** What is made of whole chunks: arrays of records, records within a size limit, and frames of binary sessions. */
export type ChunkForm = 'arrays' | 'boundedRecords' | 'binaryFrame'

interface Latest {
  readonly key: string
  readonly pieces: readonly Buffer[]
}

const answers = new WeakMap<CommittedBatch, Map<ChunkForm, Latest>>()

/**
 * The chunk in that form. It reaches over batches, of which most hold few records. Its bytes follow from the first batch, where
 * the chunk begins and ends, and `about` (a log never changes), and subscribers at the tail ask for the same: the latest answer
 * is kept. Its bytes are shared: not to be changed.
 */
export function cachedEncoding(
  chunk: Chunk,
  form: ChunkForm,
  about: string,
  encode: () => readonly Buffer[],
): readonly Buffer[] {
  const [first] = chunk.batches
  if (first === undefined) return encode()
  const key = `${chunk.fromOffset} ${chunk.nextOffset} ${about}`
  let forms = answers.get(first)
  const known = forms?.get(form)
  if (known?.key === key) return known.pieces
  const latest = { key, pieces: encode() }
  if (forms === undefined) {
    forms = new Map()
    answers.set(first, forms)
  }
  forms.set(form, latest)
  const keptForms = forms
  const byteLength = latest.pieces.reduce((sum, piece) => sum + piece.length, 0)
  keepEncoding(byteLength, () => {
    if (keptForms.get(form) === latest) keptForms.delete(form)
  })
  return latest.pieces
}
