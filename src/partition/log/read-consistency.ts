import { SynodError } from '../../errors.ts'
import { outOfRange } from './offset-errors.ts'
import type { Partition } from './partition.ts'

/** How up to date the result of a read must be. */
export interface Freshness {
  readonly consistency: 'local' | 'leader' | 'linearizable'
  /** The responding replica must have the record at this offset. */
  readonly afterOffset?: number | undefined
}

/** `Freshness` in a request to the leader. */
export interface LeaderFreshness {
  /** A quorum must confirm the leader first. */
  readonly linearizable?: boolean | undefined
  readonly afterOffset?: number | undefined
}

/** The lowest high watermark at which a replica can serve this read. */
export function neededEnd(fromOffset: number, freshness: LeaderFreshness | undefined): number {
  return Math.max(fromOffset, (freshness?.afterOffset ?? -1) + 1)
}

/** Whether the local replica may serve the read. */
export function maySuffice(partition: Partition, needed: number, freshness: Freshness | undefined): boolean {
  const isLocal = freshness === undefined || freshness.consistency === 'local'
  return isLocal && needed <= partition.highWatermark && !partition.isBeyondMaxLag
}

/**
 * Resolves when the leader may serve the read. An offset is reported as out of range only after a read barrier: a newer
 * leader may have more records, or inherited entries may still be undecided.
 * Errors: 'offset-out-of-range', 'no-leader', 'no-quorum'.
 */
export async function makeSure(partition: Partition, needed: number, isLinearizable: boolean): Promise<void> {
  if (!isLinearizable && needed <= partition.highWatermark) return
  await partition.replica.readBarrier()
  if (needed > partition.highWatermark) throw outOfRange(needed, partition.highWatermark)
}

/** What somebody read or wrote elsewhere is not here yet, and no leader can be asked for it. */
export function replicaBehind(afterOffset: number, cause: unknown): SynodError {
  return new SynodError(
    'replica-behind',
    `This broker does not have the record at offset ${afterOffset} yet, and no leader can be asked.`,
    { hint: 'Try again in a moment, or ask another broker.', retryAfterMs: 1_000, cause },
  )
}
