import { invariant } from '../../../base/invariant.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Selection } from '../../../services/log/port/selection.ts'
import type { Caller } from '../caller.ts'
import { offsetAfterTrim, UNREADABLE_MS_MAX } from '../log-reads.ts'
import type { Chunk } from './chunk.ts'
import { fixedUntil, type EndReason, type Ends } from './end.ts'
import { TopicFollower, type FollowOptions } from './follower.ts'
import { cursorAt } from './history.ts'
import { cursorContent, type ReadScope } from './key-partitions.ts'
import { readNeed } from './key-readers.ts'
import type { ReadStart } from './start.ts'
import { beforeTombstone, UNTIL_TOMBSTONE } from './tombstone.ts'

export interface SubscriptionOptions extends Pick<FollowOptions, 'bytesMax' | 'turnRecords' | 'isAssigned'> {
  /** Fail if no partition is readable for `UNREADABLE_MS_MAX`, for clients that would then try another broker. */
  readonly givesUp: boolean
  /** The caller has lost its right, and the subscription has stopped. Records that it returned earlier must not be sent. */
  readonly onRevoked: (error: unknown) => void
}

/** Records of one partition that were trimmed before the subscriber got them. */
export interface Skipped {
  readonly partition: number
  readonly fromOffset: number
  readonly lost: number
}

/** Follows partitions for one subscriber, and tracks its position. Always call `stop`. */
export class TopicSubscription {
  readonly #caller: Caller
  readonly #options: SubscriptionOptions
  readonly #scope: ReadScope
  readonly #selection: Selection | undefined
  readonly #ends: Ends | undefined
  /** The end that the reader has named, as an `until` for its next connection. */
  readonly until: string | undefined
  readonly #positions: Map<number, number>
  readonly #unwatch: () => void
  #follower: TopicFollower
  #tombstone: ReadStart['tombstone']
  /** The partitions that start at `earliest`, and have not returned a record yet. */
  readonly #atEarliest: Set<number | undefined> | undefined
  #isStopped = false

  constructor(caller: Caller, start: ReadStart, options: SubscriptionOptions) {
    const { topic, isWholeTopic, keyPartitions, positions, selection, ends } = start
    this.#ends = ends
    this.#tombstone = start.tombstone
    this.#atEarliest = start.fromEarliest && new Set(start.fromEarliest)
    this.until = start.tombstone !== undefined ? UNTIL_TOMBSTONE : ends && fixedUntil(topic, start, ends)
    this.#selection = selection
    this.#caller = caller
    this.#options = options
    this.#scope = { isWholeTopic, keyPartitions }
    this.#positions = new Map(positions)
    this.#follower = this.#follow(topic)
    this.#unwatch = caller.watch(readNeed(topic.name, selection), {
      end: (error) => {
        this.stop()
        options.onRevoked(error)
      },
    })
  }

  get topic(): Topic {
    return this.#follower.topic
  }

  /** The next offset of each partition that is read, as far as `advance` has reported. A partition that was added begins at 0. */
  get positions(): ReadonlyMap<number, number> {
    const { isWholeTopic, keyPartitions } = this.#scope
    const count =
      isWholeTopic && keyPartitions === undefined && this.#ends === undefined
        ? this.topic.partitions.length
        : 0
    for (let added = 0; this.#positions.size < count; added++)
      if (!this.#positions.has(added)) this.#positions.set(added, 0)
    return this.#positions
  }

  get cursor(): string {
    const { topic, positions } = this
    return cursorAt(topic, cursorContent(this.#scope, positions))
  }

  /** The high watermark of each partition at its last read. */
  get highWatermarks(): ReadonlyMap<number, number> {
    return this.#follower.highWatermarks
  }

  /** Why `next` has returned undefined. It is undefined after `stop`, so an interrupted subscription never seems complete. */
  get endReason(): EndReason | undefined {
    return this.#tombstone === 'behind' && !this.#isStopped ? 'until' : this.#follower.endReason
  }

  /** The next records of any partition, or undefined at the end or after `stop`. After 'offset-trimmed', `skipTrimmed` can continue. */
  next(): Promise<Chunk | undefined> {
    return this.#tombstone === undefined ? this.#follower.next() : this.#nextBeforeTombstone()
  }

  /** Moves the subscriber's position in a partition forward. Call it once the records in this range have been sent. */
  advance(partition: number, fromOffset: number, nextOffset: number): void {
    const expected = this.#offsetIn(partition)
    invariant(fromOffset === expected, 'Records of a partition are sent without gap or repetition.')
    this.#positions.set(partition, nextOffset)
  }

  /**
   * Continues at the new start of the log after `next` has failed with 'offset-trimmed', and rethrows any other error. The other
   * partitions are not resolved again, so one that is briefly without a leader cannot fail the subscription.
   */
  skipTrimmed(error: unknown): Skipped {
    const partition = this.#follower.failedPartition
    if (partition === undefined || this.#isStopped) throw error
    const fromOffset = this.#offsetIn(partition)
    const logStart = Math.min(offsetAfterTrim(error, fromOffset), this.#ends?.get(partition) ?? Infinity)
    this.advance(partition, fromOffset, logStart)
    this.#follower = this.#follow(this.topic, this.positions)
    return { partition, fromOffset, lost: logStart - fromOffset }
  }

  stop(): void {
    this.#isStopped = true
    this.#unwatch()
    this.#follower.stop()
  }

  #offsetIn(partition: number): number {
    return this.#positions.get(partition) ?? this.#scope.keyPartitions?.carried.get(partition) ?? 0
  }

  async #nextBeforeTombstone(): Promise<Chunk | undefined> {
    if (this.#tombstone === 'behind') return undefined
    let chunk: Chunk | undefined
    try {
      chunk = await this.#follower.next()
    } catch (error) {
      // Retention can pass `earliest` before the first read. That must not fail a new stream, so start as a later reader would.
      if (this.#atEarliest?.has(this.#follower.failedPartition) !== true) throw error
      this.skipTrimmed(error)
      return this.#nextBeforeTombstone()
    }
    if (chunk !== undefined && chunk.batches.length > 0) this.#atEarliest?.delete(chunk.partition)
    const last = chunk && beforeTombstone(chunk)
    if (last === undefined) return chunk
    this.#tombstone = 'behind'
    return last.nextOffset > last.fromOffset ? last : undefined
  }

  #follow(topic: Topic, positions: ReadonlyMap<number, number> = this.#positions): TopicFollower {
    const { log, account, meter, ports, options } = this.#caller
    const { bytesMax, turnRecords, givesUp, isAssigned } = this.#options
    return new TopicFollower(log, topic, positions, {
      account,
      ends: this.#ends,
      bytesMax,
      turnRecords,
      selection: this.#selection,
      meter,
      timers: options.timers,
      retryForMs: givesUp ? UNREADABLE_MS_MAX : undefined,
      topics: ports.topics,
      isolation: this.#caller.service.isolation,
      ...this.#scope,
      isAssigned,
    })
  }
}

/** How far a subscriber is behind, as sums over its partitions. */
export interface ReadProgress {
  readonly highWatermark: number
  /** Records that are known and not yet sent. */
  readonly lag: number
}

export function progressOf(
  positions: Iterable<readonly [partition: number, nextOffset: number]>,
  highWatermarks: ReadonlyMap<number, number> | undefined,
): ReadProgress {
  const sums = { highWatermark: 0, lag: 0 }
  for (const [partition, nextOffset] of positions) {
    const known = Math.max(nextOffset, highWatermarks?.get(partition) ?? 0)
    sums.highWatermark += known
    sums.lag += known - nextOffset
  }
  return sums
}

export function positionList(
  positions: ReadonlyMap<number, number>,
): { partition: number; nextOffset: number }[] {
  return [...positions].map(([partition, nextOffset]) => ({ partition, nextOffset }))
}
