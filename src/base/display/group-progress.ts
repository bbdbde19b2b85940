// Figures of a consumer group that the console and the command both derive from its status.
import { plural } from './words.ts'

/** Says how many dead letters have not been copied back. `count` is the redrive group's lag, or else the dead-letter topic's size. */
export function unredrivenText(count: number): string {
  if (count === 0) return 'No dead letter awaits a redrive.'
  const records = plural(count, 'record there has', 'records there have')
  return `${records} not been redriven, counting those of any other group that shares the topic.`
}

/**
 * How many records awaiting a retry a forward seek skips, on top of the `records` that it reports. That count already includes records
 * queued behind an earlier one of their key. `partition` is the status before the seek.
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
