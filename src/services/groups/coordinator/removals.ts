// Takes the records out of a group that retention, compaction or an erasure has removed from its logs.
import { hasCode, ignoreExpected } from '../../../base/errors.ts'
import { sleep } from '../../../base/time/clock.ts'
import { sharedRun } from '../../../base/time/shared-run.ts'
import type { Compaction } from '../consumed/topic-ranges.ts'
import type { LogRange } from '../machine/commands.ts'
import { toRuns } from '../machine/runs.ts'
import type { ConsumerGroup, GroupPartition } from '../machine/state.ts'
import type { RecordId } from '../port/status.ts'
import { GroupTasks } from './group-tasks.ts'
import type { ShardLeadership } from './leadership.ts'
import { skipGaps } from './lost-records.ts'

/** The read budget of one search for removed records. The next search continues with the records that are still unchecked. */
const SWEEP_MAX = { reads: 1_000, bytes: 16 * 1024 * 1024 }
const READ_LIMITS = { recordsMax: 1_000, bytesMax: 64 * 1024 }
/** The least time between a group's searches for removed records, because each visits all its unfinished records. */
const SWEEP_EVERY_MS = 1_000
/** How long a status read waits for removed records to leave a group. `LogFollower` starts that within a second of a change. */
const AWAITED_MS = 1_500

interface Sweeps {
  readonly run: () => Promise<void>
  startedAtMs: number
}

/** Finds delayed and parked records that have left the log. No lease reads a parked one, and a delayed one may block its key for hours. */
export class Removals {
  readonly #leadership: ShardLeadership
  readonly #tasks: GroupTasks
  /** The records that were found in the log after its last compaction. */
  readonly #present = new WeakMap<GroupPartition, { compaction: Compaction; offsets: Set<number> }>()
  readonly #sweeps = new WeakMap<ConsumerGroup, Sweeps>()

  constructor(leadership: ShardLeadership) {
    this.#leadership = leadership
    this.#tasks = new GroupTasks(leadership, {
      subject: 'The search for removed records',
      isDue: (group) => this.#hasTrims(group) || this.#hasUnchecked(group),
      step: async (group) => {
        if (!this.#hasTrims(group)) await sleep(leadership.clock, this.#restMs(group))
        await this.record(group)
      },
      pauseMs: { min: 1_000, max: 5_000 },
    })
  }

  /** Starts a background task, if one is needed, that drops the group's unfinished records that are no longer in the log. */
  check(group: ConsumerGroup): void {
    this.#tasks.check(group)
  }

  /** Drops the group's records that are no longer in the log, right now. This writes, so it is only for requests that write anyway. */
  async record(group: ConsumerGroup): Promise<void> {
    await recordTrims(this.#leadership, group, this.#rangesOf(group).known())
    if (this.#hasUnchecked(group)) await this.#sweepsOf(group).run()
  }

  /** Frees capacity in a full group by dropping records that left the log. Rate-limited, as thousands of fetches may call it. */
  freeCapacity(group: ConsumerGroup): Promise<void> | undefined {
    return this.#restMs(group) === 0 ? this.#sweepsOf(group).run().catch(ignoreExpected) : undefined
  }

  /** Waits briefly for the background task to drop deleted records from the group, so that a query right after a trim reflects it. */
  awaited(group: ConsumerGroup): Promise<void> {
    const isOver = () => this.#tasks.hasFailed(group) || !(this.#hasTrims(group) || this.#hasUnchecked(group))
    return this.#leadership.waitUntil(isOver, AWAITED_MS)
  }

  #hasTrims(group: ConsumerGroup): boolean {
    return unrecordedTrims(group, this.#rangesOf(group).known()).length > 0
  }

  #restMs(group: ConsumerGroup): number {
    const startedAtMs = this.#sweeps.get(group)?.startedAtMs ?? -Infinity
    return Math.max(0, startedAtMs + SWEEP_EVERY_MS - this.#leadership.clock.nowMs())
  }

  #hasUnchecked(group: ConsumerGroup): boolean {
    const ranges = this.#rangesOf(group)
    if (!ranges.hasGaps) return false
    return group.partitions.some((partition) => {
      const compaction = ranges.compactionOf(partition.index)
      if (compaction === undefined) return false
      const present = this.#presentAfter(partition, compaction)
      for (const offset of restingOffsets(partition, compaction)) if (!present?.has(offset)) return true
      return false
    })
  }

  #presentAfter(partition: GroupPartition, compaction: Compaction): ReadonlySet<number> | undefined {
    const present = this.#present.get(partition)
    return present?.compaction === compaction ? present.offsets : undefined
  }

  #sweepsOf(group: ConsumerGroup): Sweeps {
    const sweeps = this.#sweeps.get(group) ?? { run: sharedRun(() => this.#sweep(group)), startedAtMs: 0 }
    this.#sweeps.set(group, sweeps)
    sweeps.startedAtMs = this.#leadership.clock.nowMs()
    return sweeps
  }

  /** Searches all partitions for removed records. If one cannot be read, its error is thrown after the rest have been searched. */
  async #sweep(group: ConsumerGroup): Promise<void> {
    const budget = { ...SWEEP_MAX }
    let failure: Error | undefined
    for (const partition of group.partitions) {
      await this.#sweepPartition(partition, budget).catch((error: unknown) => {
        // A trimmed offset is not a failure: the next check of the group applies the trim.
        if (!hasCode(error, 'offset-trimmed')) failure ??= error as Error
      })
    }
    if (failure !== undefined) throw failure
  }

  async #sweepPartition(own: GroupPartition, budget: typeof SWEEP_MAX): Promise<void> {
    const { log, topics } = this.#leadership.host
    const { group, index: partition } = own
    const topic = topics.byId(group.topicId)
    const compaction = this.#rangesOf(group).compactionOf(partition)
    if (compaction === undefined || topic?.partitions[partition] === undefined) return
    const before = this.#presentAfter(own, compaction)
    const [found, unchecked] = [new Set<number>(), [] as number[]]
    for (const offset of restingOffsets(own, compaction)) {
      if (before?.has(offset)) found.add(offset)
      else unchecked.push(offset)
    }
    this.#present.set(own, { compaction, offsets: found })
    unchecked.sort((a, b) => a - b)
    const vanished: RecordId[] = []
    for (let index = 0; index < unchecked.length && budget.reads > 0 && budget.bytes > 0; budget.reads--) {
      const read = await log.readCommitted(topic, partition, unchecked[index]!, READ_LIMITS)
      for (; (unchecked[index] ?? Infinity) < read.nextOffset; index++) {
        const offset = unchecked[index]!
        const batch = read.batches.find(({ endOffset }) => offset < endOffset)
        if (batch?.offsetOf(batch.indexAt(offset)) === offset) found.add(offset)
        else vanished.push({ partition, offset })
      }
      for (const { byteLength } of read.batches) budget.bytes -= byteLength
    }
    if (vanished.length > 0) await skipGaps(this.#leadership, group, toRuns(vanished))
  }

  #rangesOf({ topicId }: ConsumerGroup) {
    return this.#leadership.host.ends.of(topicId)
  }
}

/** The records that wait or are parked, and that the compaction may have removed. */
function* restingOffsets(partition: GroupPartition, { gapsBelow }: Compaction): Generator<number> {
  const { records, retryAt, next, start } = partition
  for (const [offset, { state }] of records?.byOffset ?? [])
    if (state !== 'running' && offset < gapsBelow) yield offset
  if (retryAt !== undefined && next >= start && next < gapsBelow) yield next
}

function unrecordedTrims(group: ConsumerGroup, known: readonly LogRange[]): LogRange[] {
  return known.filter(({ partition, start }) => {
    const own = group.partitions[partition]
    return own !== undefined && start > own.start && (start > own.next || group.open + group.backlogCount > 0)
  })
}

/** Counts the records that retention has removed as lost. Undefined if the group has lost none. */
export function recordTrims(
  leadership: ShardLeadership,
  group: ConsumerGroup,
  known: readonly LogRange[],
): Promise<unknown> | undefined {
  const logs = unrecordedTrims(group, known)
  return logs.length === 0 ? undefined : leadership.submit({ kind: 'trim', group: group.id, logs })
}
