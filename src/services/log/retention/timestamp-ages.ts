// The age of records in a topic with `retentionFrom: timestamp`. It uses only the bounds in the timestamp index, so it reads no record.
import type { Checkpoint } from '../../../consensus/paxos/state.ts'
import type { TimestampBlock } from '../records/timestamp-index.ts'

/** The most by which a timestamp below the checkpoint can be ahead of the checkpoint's append time. Negative if all are behind it. */
export function leadBelow(
  blocks: readonly TimestampBlock[],
  { offset, lastAppendedAtMs }: Pick<Checkpoint, 'offset' | 'lastAppendedAtMs'>,
): number {
  const leads = blocks
    .filter(({ from }) => from < offset)
    .map(({ highestMs, leadMs }) => Math.min(highestMs - lastAppendedAtMs, leadMs))
  return leads.length === 0 ? 0 : Math.max(...leads)
}

/** An offset below which all records have timestamps before `timeMs`. `offsetAt` finds an offset by append time. */
export async function offsetAtTimestamp(
  blocks: readonly TimestampBlock[],
  timeMs: number,
  offsetAt: (timeMs: number) => Promise<number>,
): Promise<number> {
  for (const { from, end, highestMs, leadMs } of blocks) {
    // A lead of 0 means append times. Only `offsetAt` can judge those, because it corrects them after a wrong clock.
    if (leadMs !== 0 && highestMs < timeMs) continue
    const offset = await offsetAt(timeMs - leadMs)
    if (offset < end) return Math.max(from, offset)
    // The two bounds disagree if a wrong clock has distorted the lead. Keep the records.
    if (leadMs !== 0) return from
  }
  return blocks.at(-1)?.end ?? 0
}
