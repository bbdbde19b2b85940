// Figures of a consumer group that the console and the command both derive from its status.
import { plural } from './words.ts'

/** `count` is the lag of the group that tracks the redrive, or without one the number of records in the dead-letter topic. */
export function unredrivenText(count: number): string {
  if (count === 0) return 'No dead letter awaits a redrive.'
  const records = plural(count, 'record there has', 'records there have')
  return `${records} not been redriven, counting those of any other group that shares the topic.`
}

/**
 * The waiting records that a forward seek skips besides its `records`. Those already include the records that wait for their
 * key. The partition's status is from before the seek.
 */
export function alsoSkipped(
  { before, after, records }: Readonly<Record<'before' | 'after' | 'records', number>>,
  partition: {
    nextOffset: number
    leased: number
    waiting: number
    lag?: number | undefined
    highWatermark?: number | undefined
  },
): number {
  const { nextOffset, leased, waiting, lag = 0, highWatermark = nextOffset } = partition
  const heldByKey = records - (after - before)
  if (heldByKey === 0) return waiting
  const unread = highWatermark - nextOffset
  return Math.max(0, Math.min(waiting, lag - unread - leased - heldByKey))
}
