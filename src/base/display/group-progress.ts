// Figures of a consumer group that the console and the command both derive from its status.
import { plural } from './words.ts'

/**
 * A sentence that says how many records of a dead-letter topic have not been redriven (copied back to their original topic). `count` is the
 * lag of the consumer group that does the copying or, failing that, the size of the dead-letter topic.
 */
export function unredrivenText(count: number): string {
  if (count === 0) return 'No dead letter awaits a redrive.'
  const records = plural(count, 'record there has', 'records there have')
  return `${records} not been redriven, counting those of any other group that shares the topic.`
}

/**
 * When a consumer group seeks forward, it also skips records that await a retry. Returns how many of them are missing from the seek's own
 * count, `records`, which does include records queued behind another with the same key. `partition` is the status before the seek.
 */
export function alsoSkipped(
  { before, after, records }: Readonly<Record<'before' | 'after' | 'records', number>>,
  partition: {
    nextOffset: number
    running: number
    delayed: number
    lag?: number | undefined
    highWatermark?: number | undefined
  },
): number {
  const { nextOffset, running, delayed, lag = 0, highWatermark = nextOffset } = partition
  const heldByKey = records - (after - before)
  if (heldByKey === 0) return delayed
  const unread = highWatermark - nextOffset
  return Math.max(0, Math.min(delayed, lag - unread - running - heldByKey))
}
