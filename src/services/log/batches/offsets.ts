// Finds batches by offset.
import { invariant } from '../../../base/invariant.ts'
import type { ReadBounds } from '../port/log.ts'
import type { CommittedBatch, Packing } from '../port/record.ts'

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

/** How much a read takes. A batch that its reader must open counts with its opened size. */
export type SizeLimits = Pick<ReadBounds, 'recordsMax' | 'bytesMax' | 'kafkaCodecMax'>

/** Whether the reader can take a whole batch with this packing as it is stored. */
export function takesPacked({ kafkaCodecMax = -1 }: SizeLimits, { kafkaBatch, codec }: Packing): boolean {
  return kafkaBatch !== undefined && codec <= kafkaCodecMax
}

/** Takes at least one batch from index `first`, up to the limits. Records are counted from `offset`. */
export function takeUpTo(
  batches: Batches,
  first: number,
  offset: number,
  limits: SizeLimits,
): readonly CommittedBatch[] {
  const { recordsMax, bytesMax } = limits
  const taken: CommittedBatch[] = []
  let bytes = 0
  for (let index = first; index < batches.length; index++) {
    const batch = batches[index]
    invariant(batch !== undefined, 'The cached batches have no gaps.')
    const { packing } = batch
    bytes += packing === undefined || takesPacked(limits, packing) ? batch.byteLength : packing.openedBytes
    if (taken.length > 0 && (batch.baseOffset - offset >= recordsMax || bytes > bytesMax)) break
    taken.push(batch)
  }
  return taken
}
