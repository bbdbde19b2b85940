import type { Holder } from '../../base/pools/holder.ts'
import type { GroupId } from '../../base/ids.ts'
import type { AppendRequest, Freshness, Log, ReadRequest, ReadResult, LogPosition } from './port/log.ts'
import type { Topic } from '../../base/topic.ts'
import { SynodError } from '../../base/errors.ts'
import type { PartitionLog } from './partition-log.ts'
import { offsetTrimmed } from '../../replication/errors.ts'

type InnerLog = Pick<PartitionLog, 'append' | 'trim' | 'read' | 'resolve'>

/** What this broker has acknowledged in one partition: a trim up to `start`, and records below `end`. */
interface Acknowledged {
  start: number
  end: number
}

const NOTHING: Readonly<Acknowledged> = { start: 0, end: 0 }
/** Exceeds the number of partitions in a cluster, so entries are evicted only after many topics were deleted. */
const PARTITIONS_MAX = 100_000

/**
 * Adds read-your-writes: a read at this broker sees every append and trim that this broker has acknowledged. A follower
 * forwards the leader's receipt before it learns of the commit. In that gap, reads go to the leader.
 */
export class OwnWritesLog {
  readonly #log: InnerLog
  readonly #acknowledged = new Map<GroupId, Acknowledged>()

  constructor(log: InnerLog) {
    this.#log = log
  }

  append(call: AppendRequest, log: Pick<Log, 'append'> = this.#log): ReturnType<InnerLog['append']> {
    return log.append(call).then((receipt) => {
      if (receipt.baseOffset !== undefined)
        this.#raise(groupOf(call.topic, call.partition), 'end', receipt.baseOffset + receipt.recordCount)
      return receipt
    })
  }

  async trim(topic: Topic, partition: number, beforeOffset: number): Promise<number> {
    const logStart = await this.#log.trim(topic, partition, beforeOffset)
    this.#raise(groupOf(topic, partition), 'start', logStart)
    return logStart
  }

  /**
   * A subscription (`isFollowing`) stays with the local replica, since it gets the records a moment later anyway.
   * Errors: those of `PartitionLog.read`; 'replica-behind' if the next record was acknowledged here and no reachable
   * replica has applied it.
   */
  async read(call: ReadRequest): Promise<ReadResult> {
    if (call.isFollowing === true) return this.#log.read(call)
    const { start, end } = this.#acknowledged.get(groupOf(call.topic, call.partition)) ?? NOTHING
    if (call.isBackward === true) {
      const older = await this.#log.read({ ...call, untilOffset: Math.max(start, call.untilOffset ?? 0) })
      return { ...older, logStart: Math.max(start, older.logStart) }
    }
    const read = await (call.fromOffset < end ? this.#readIncluding(end, call) : this.#log.read(call))
    if (call.fromOffset < start) throw offsetTrimmed(call.fromOffset, start)
    return {
      ...read,
      logStart: Math.max(start, read.logStart),
      highWatermark: Math.max(end, read.highWatermark),
    }
  }

  async resolve(
    topic: Topic,
    partition: number,
    position: LogPosition,
    freshness?: Freshness,
    holder?: Holder,
  ): Promise<number> {
    const { start, end } = this.#acknowledged.get(groupOf(topic, partition)) ?? NOTHING
    const wanted = end === 0 || position.kind === 'earliest' ? freshness : including(end, freshness)
    const offset = await this.#log.resolve(topic, partition, position, wanted, holder)
    return position.kind === 'offset' || position.kind === 'timestamp' ? offset : Math.max(start, offset)
  }

  /** Tightens the freshness of a read that depends on the end of the log. */
  freshnessOf(topic: Topic, partition: number, asked: Freshness | undefined): Freshness | undefined {
    const { end } = this.#acknowledged.get(groupOf(topic, partition)) ?? NOTHING
    return end === 0 ? asked : including(end, asked)
  }

  async #readIncluding(end: number, call: ReadRequest): Promise<ReadResult> {
    const nearest = await this.#log.read({ ...call, waitMs: 0 })
    const hasAdvanced = nearest.nextOffset > call.fromOffset
    // A page that is full before the replica's end would be no different at the leader.
    const isFull = hasAdvanced && nearest.nextOffset < nearest.highWatermark
    if (nearest.highWatermark >= end || isFull) return nearest
    try {
      return await this.#log.read({ ...call, freshness: including(end, call.freshness) })
    } catch (error) {
      // Committed records stay readable without a leader. The high watermark shows that more exist.
      if (hasAdvanced && error instanceof SynodError && error.code === 'replica-behind') return nearest
      throw error
    }
  }

  #raise(group: GroupId, bound: keyof Acknowledged, offset: number): void {
    let known = this.#acknowledged.get(group)
    if (known === undefined) {
      const [oldest] = this.#acknowledged.keys()
      if (oldest !== undefined && this.#acknowledged.size === PARTITIONS_MAX)
        this.#acknowledged.delete(oldest)
      this.#acknowledged.set(group, (known = { ...NOTHING }))
    }
    known[bound] = Math.max(known[bound], offset)
  }
}

function groupOf(topic: Topic, partition: number): GroupId {
  return topic.partitions[partition]!.group
}

/** Tightens the requested freshness to include all records below `end`. */
function including(end: number, asked: Freshness | undefined): Freshness {
  return {
    consistency: asked?.consistency ?? 'local',
    afterOffset: Math.max(end - 1, asked?.afterOffset ?? 0),
  }
}
