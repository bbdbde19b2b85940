// Finds batches by offset.
import { invariant } from '../../../base/invariant.ts'
import type { CommittedBatch } from '../port/record.ts'

/** The memory of a batch in addition to its body. Without it, tiny batches would exceed a budget many times over. */
export const BATCH_OVERHEAD_BYTES = 256

/** Batches in offset order. Only the elements before index `first` may be undefined. */
type Batches = readonly (CommittedBatch | undefined)[]

export function heldBytesOf({ byteLength }: CommittedBatch): number {
  return byteLength + BATCH_OVERHEAD_BYTES
}

/** The index of the batch that holds `offset`, or -1. */
export function batchIndex(batches: Batches, first: number, offset: number): number {
  let low = first
  let high = batches.length - 1
  while (low <= high) {
    const middle = (low + high) >> 1
    const batch = batches[middle]
    invariant(batch !== undefined, 'The cached batches have no gaps.')
    if (offset < batch.baseOffset) high = middle - 1
    else if (offset >= batch.endOffset) low = middle + 1
    else return middle
  }
  return -1
}

/** Takes at least one batch from index `first`, up to the limits. Records are counted from `offset`. */
export function takeUpTo(
  batches: Batches,
  first: number,
  offset: number,
  recordsMax: number,
  bytesMax: number,
): readonly CommittedBatch[] {
  const taken: CommittedBatch[] = []
  let bytes = 0
  for (let index = first; index < batches.length; index++) {
    const batch = batches[index]
    invariant(batch !== undefined, 'The cached batches have no gaps.')
    if (taken.length > 0 && (batch.baseOffset - offset >= recordsMax || bytes + batch.byteLength > bytesMax))
      break
    bytes += batch.byteLength
    taken.push(batch)
  }
  return taken
}
