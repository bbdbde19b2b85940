// Finishes the waiting and parked records that compaction or erasure has removed. No lease would ever look at a parked one.
import { ignoreExpected } from '../../../base/errors.ts'
import type { Compaction } from '../consumed/topic-ranges.ts'
import type { RecordId } from '../port/status.ts'
import { toRuns } from '../machine/runs.ts'
import type { ConsumerGroup, GroupPartition } from '../machine/state.ts'
import type { ShardLeadership } from './leadership.ts'
import { lookaheadOf } from './lookahead.ts'

/** One sweep reads this much. The next one continues with the remaining records. */
const SWEEP_MAX = { reads: 1_000, bytes: 16 * 1024 * 1024 }
const READ_LIMITS = { recordsMax: 1_000, bytesMax: 64 * 1024 }
/** A sweep visits all open records, so the fetches of a full group start one only this often. */
const SWEEP_EVERY_MS = 1_000

/** The open records that were found in the log after its last compaction. */
const present = new WeakMap<GroupPartition, { compaction: Compaction; offsets: Set<number> }>()
const sweeps = new WeakMap<ConsumerGroup, { running: Promise<void> | undefined; endedAtMs: number }>()

/** Brings the group up to date with the gaps in its logs, as far as the bounds allow. Undefined if there are none. */
export function recordGaps(
  leadership: ShardLeadership,
  group: ConsumerGroup,
  bytesMax: number,
): Promise<unknown> | undefined {
  if (!lookaheadOf(leadership).isNeeded(group)) return undefined
  return Promise.all([sweepVanished(leadership, group, 0), lookaheadOf(leadership).catchUp(group, bytesMax)])
}

export function sweepVanished(
  leadership: ShardLeadership,
  group: ConsumerGroup,
  everyMs = SWEEP_EVERY_MS,
): Promise<void> | undefined {
  const { clock, host } = leadership
  if (!host.ends.of(group.topicId).hasGaps) return undefined
  const state = sweeps.get(group) ?? { running: undefined, endedAtMs: -Infinity }
  sweeps.set(group, state)
  if (clock.nowMs() - state.endedAtMs < everyMs) return state.running
  return (state.running ??= sweep(leadership, group).finally(() => {
    state.running = undefined
    state.endedAtMs = clock.nowMs()
  }))
}

async function sweep(leadership: ShardLeadership, group: ConsumerGroup): Promise<void> {
  const { host } = leadership
  const ranges = host.ends.of(group.topicId)
  const topic = host.topics.byId(group.topicId)
  const vanished: RecordId[] = []
  let [reads, bytes] = [0, 0]
  for (const own of group.partitions) {
    const { index: partition } = own
    const compaction = ranges.compactionOf(partition)
    if (compaction === undefined || topic?.partitions[partition] === undefined) continue
    const { unchecked, found } = uncheckedOffsets(own, compaction)
    for (
      let index = 0;
      index < unchecked.length && reads < SWEEP_MAX.reads && bytes < SWEEP_MAX.bytes;
      reads++
    ) {
      const read = await host.log
        .readCommitted(topic, partition, unchecked[index]!, READ_LIMITS)
        .catch(ignoreExpected)
      if (read === undefined) break
      for (; (unchecked[index] ?? Infinity) < read.nextOffset; index++) {
        const offset = unchecked[index]!
        const batch = read.batches.find(({ endOffset }) => offset < endOffset)
        if (batch?.offsetOf(batch.indexAt(offset)) === offset) found.add(offset)
        else vanished.push({ partition, offset })
      }
      for (const { byteLength } of read.batches) bytes += byteLength
    }
  }
  if (vanished.length > 0)
    await leadership.submit({ kind: 'skip', group: group.id, gaps: toRuns(vanished) }).catch(ignoreExpected)
}

/** `unchecked` is ascending. The caller adds those that exist to `found`. */
function uncheckedOffsets(partition: GroupPartition, compaction: Compaction) {
  const before = present.get(partition)
  const found = new Set<number>()
  const unchecked: number[] = []
  for (const [offset, { state }] of partition.records?.byOffset ?? []) {
    if (before?.compaction === compaction && before.offsets.has(offset)) found.add(offset)
    else if (state !== 'leased' && offset < compaction.gapsBelow) unchecked.push(offset)
  }
  present.set(partition, { compaction, offsets: found })
  return { unchecked: unchecked.sort((a, b) => a - b), found }
}
