import type { ReadResult } from '../../../services/log/port/log.ts'
import type { CommittedBatch, StoredRecord } from '../../../services/log/port/record.ts'

/**
 * The records of one partition from `fromOffset` (inclusive) to `nextOffset` (exclusive). Its batches may begin before that range
 * and end after it. The range may have gaps, and a chunk that covers only a gap has no records: it just moves the reader on.
 */
export interface Chunk {
  readonly partition: number
  readonly batches: readonly CommittedBatch[]
  readonly fromOffset: number
  readonly nextOffset: number
  readonly byteLength: number
}

export type OffsetRange = Pick<Chunk, 'fromOffset' | 'nextOffset'>

export function recordsOf({ batches, fromOffset, nextOffset }: Chunk): readonly StoredRecord[] {
  return batches.flatMap((batch) => {
    const begin = batch.indexAt(fromOffset)
    const end = batch.indexAt(nextOffset)
    return begin === end ? [] : batch.records.slice(begin, end)
  })
}

export function recordCountIn({ batches, fromOffset, nextOffset }: Chunk): number {
  let count = 0
  for (const batch of batches) count += batch.indexAt(nextOffset) - batch.indexAt(fromOffset)
  return count
}

/** The part of the chunk that has its first `count` records. It is the chunk itself if that has no more. */
export function firstRecords(chunk: Chunk, count: number): Chunk {
  let left = count
  for (const batch of chunk.batches) {
    const begin = batch.indexAt(chunk.fromOffset)
    const available = batch.indexAt(chunk.nextOffset) - begin
    if (available > left) return { ...chunk, nextOffset: batch.offsetOf(begin + left) }
    left -= available
  }
  return chunk
}

/** The part of the read between the cursor's position and its end. Undefined if that part is empty. */
export function chunkFrom(
  cursor: Pick<Chunk, 'partition' | 'nextOffset'> & { readonly endOffset: number },
  result: ReadResult,
  recordsMax: number,
): Chunk | undefined {
  const { partition, nextOffset: fromOffset } = cursor
  const nextOffset = Math.min(result.nextOffset, cursor.endOffset)
  if (nextOffset <= fromOffset) return undefined
  let byteLength = 0
  const batches: CommittedBatch[] = []
  for (const batch of result.batches) {
    if (batch.endOffset <= fromOffset || batch.baseOffset >= nextOffset) continue
    batches.push(batch)
    byteLength += batch.byteLength
  }
  const chunk = { partition, batches, fromOffset, nextOffset, byteLength }
  return nextOffset - fromOffset > recordsMax ? firstRecords(chunk, recordsMax) : chunk
}

/** The memory of a batch in bytes, including the objects of the batch and of its decoded records. */
export function memoryOf({ byteLength, recordCount }: CommittedBatch): number {
  return byteLength + 300 + recordCount * 200
}
