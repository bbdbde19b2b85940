import { OrderedMap } from '../../base/collections.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { GroupId } from '../../base/ids.ts'
import {
  readableEnd,
  type AppendRequest,
  type Freshness,
  type Log,
  type LogPosition,
  type ReadRequest,
  type ReadResult,
} from './port/log.ts'
import type { Topic } from '../../base/topic.ts'
import { SynodError } from '../../base/errors.ts'
import type { PartitionLog } from './partition-log.ts'
import { offsetTrimmed } from '../../replication/errors.ts'

type InnerLog = Pick<PartitionLog, 'append' | 'trim' | 'read' | 'resolve'>

/** What this broker has acknowledged in one partition: a trim up to `start`, and records below `end`. */
interface Acknowledged {
  start: number
  end: number
  /** The end of the acknowledged records that were readable at once, because no open transaction preceded them. */
  stableEnd: number
}

const NOTHING: Readonly<Acknowledged> = { start: 0, end: 0, stableEnd: 0 }
/** The most partitions tracked. It exceeds the number in a cluster, so entries are evicted only after many topics were deleted. */
const PARTITIONS_MAX = 100_000

/**
 * Adds read-your-writes: a read at this broker sees every append and trim that this broker has acknowledged. A follower can pass the
 * leader's receipt to a client before applying the append itself, so reads go to the leader until it has. Reads of records that an open
 * transaction hides go there too, because only the leader knows whether it has ended.
 */
export class OwnWritesLog {
  readonly #log: InnerLog
  readonly #acknowledged = new OrderedMap<GroupId, Acknowledged>()

  constructor(log: InnerLog) {
    this.#log = log
  }

  append(call: AppendRequest, log: Pick<Log, 'append'> = this.#log): ReturnType<InnerLog['append']> {
    return log.append(call).then((receipt) => {
      if (receipt.baseOffset === undefined) return receipt
      const known = this.#known(groupOf(call.topic, call.partition))
      const end = receipt.baseOffset + receipt.recordCount
      known.end = Math.max(known.end, end)
      if (receipt.isHeldBack !== true) known.stableEnd = Math.max(known.stableEnd, end)
      return receipt
    })
  }

  /** Notes a trim and records that were stored without `append`, outside of any transaction. */
  acknowledge(topic: Topic, partition: number, start: number, end: number): void {
    const known = this.#known(groupOf(topic, partition))
    known.start = Math.max(known.start, start)
    known.end = Math.max(known.end, end)
    known.stableEnd = Math.max(known.stableEnd, end)
  }

  /** Forgets what was acknowledged in the partition. Otherwise reads would wait for records that a recovery has lost. */
  forget(group: GroupId): void {
    this.#acknowledged.delete(group)
  }

  async trim(topic: Topic, partition: number, beforeOffset: number): Promise<number> {
    const logStart = await this.#log.trim(topic, partition, beforeOffset)
    const known = this.#known(groupOf(topic, partition))
    known.start = Math.max(known.start, logStart)
    return logStart
  }

  /**
   * Reads with read-your-writes. Subscriptions (`isFollowing`) are exempt, because their next read gets the new records anyway. Errors:
   * 'replica-behind' if this broker acknowledged the next record, but no reachable replica has applied it.
   */
  async read(call: ReadRequest): Promise<ReadResult> {
    if (call.isFollowing === true) return this.#log.read(call)
    const { start, end, stableEnd } = this.#acknowledged.get(groupOf(call.topic, call.partition)) ?? NOTHING
    if (call.isBackward === true) {
      const older = await this.#log.read({ ...call, untilOffset: Math.max(start, call.untilOffset ?? 0) })
      return { ...older, logStart: Math.max(start, older.logStart) }
    }
    const read = await (call.fromOffset < end ? this.#readIncluding(end, call) : this.#log.read(call))
    if (call.fromOffset < start) throw offsetTrimmed(call.fromOffset, start)
    const highWatermark = Math.max(stableEnd, read.highWatermark)
    const logEnd = Math.max(end, readableEnd(read, true))
    const seen = { ...read, logStart: Math.max(start, read.logStart), highWatermark }
    return logEnd === highWatermark && read.logEnd === undefined ? seen : { ...seen, logEnd }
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
    const nearestEnd = readableEnd(nearest, call.isUncommitted)
    // Keep the result if the replica has all acknowledged records, or if the read hit its size limit: the leader would return no more.
    const isFull = hasAdvanced && nearest.nextOffset < nearestEnd
    if (nearestEnd >= end || isFull) return nearest
    try {
      return await this.#log.read({ ...call, freshness: including(end, call.freshness) })
    } catch (error) {
      // If no leader is reachable, return the records read so far. The result's high watermark shows the reader that more exist.
      if (hasAdvanced && error instanceof SynodError && error.code === 'replica-behind') return nearest
      throw error
    }
  }

  #known(group: GroupId): Acknowledged {
    let known = this.#acknowledged.get(group)
    if (known === undefined) {
      if (this.#acknowledged.size === PARTITIONS_MAX)
        this.#acknowledged.delete(this.#acknowledged.oldestKey()!)
      this.#acknowledged.set(group, (known = { ...NOTHING }))
    }
    return known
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
