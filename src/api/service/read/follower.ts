import { setMaxListeners } from 'node:events'
import type { Claim } from '../../../base/pools/pool.ts'
import type { ConnectionAccount } from '../resources/connection-account.ts'
import type { Log, ReadResult } from '../../../services/log/port/log.ts'
import type { Topics } from '../../../services/metadata/port/topics.ts'
import type { Selection } from '../../../services/log/port/selection.ts'
import type { Meter } from '../../../services/access/limits/meter.ts'
import type { Topic } from '../../../base/topic.ts'
import { invariant } from '../../../base/invariant.ts'
import { isTransient, SynodError } from '../../../base/errors.ts'
import { chunkFrom, memoryOf, type Chunk } from './chunk.ts'
import { finalEnds, isClosedForGood, isStillClosed, ReadEnd, type EndReason, type Ends } from './end.ts'
import { lostHistory } from './history.ts'
import { cursorContent, type ReadScope } from './key-partitions.ts'
import { PARTITION_BYTES, READER_SCHEDULER } from './scheduler.ts'
import { brokerCutOff, type Isolation } from '../isolation.ts'
import { readerCost, retryDelayMs, trimmedTo } from '../log-reads.ts'
import type { Timer, Timers } from '../../../base/time/clock.ts'
import { latestTerm } from '../../../base/terms.ts'

/** How long a read waits at the end of a partition. An idle reader costs only this pending read. */
const WAIT_MS = 20_000
/** An empty result that arrives sooner than this did not wait. Pause before the next read to avoid a busy loop. */
const EARLY_MS = 1_000
/** Concurrent reads of partitions that are behind. */
const CATCH_UP_READS_MAX = 4
const RECORDS_MAX = 10_000
/** A filtered read returns after scanning this many bytes without a match, so that the reader is charged and its position advances. */
const SCAN_BYTES_MAX = 4 * 1024 * 1024
/** Chunks up to this size are covered by a reader's fixed memory charge, which saves bookkeeping for each live record. */
const FREE_CHUNK_BYTES = 2_048

export interface FollowOptions extends ReadScope {
  /** Accounts for the reader's memory: a fixed amount per partition, plus each chunk of records until the next one is requested. */
  readonly account: Pick<ConnectionAccount, 'turn' | 'take' | 'hold' | 'drop'>
  /** The end that the reader has named, if any. With it, no further partition is read. */
  readonly ends: Ends | undefined
  /** Limits each chunk (except for its first batch), and the total of chunks that are ready but not yet taken. */
  readonly bytesMax: number
  /** Returns the most records for the next chunk, which may end inside a batch. Smaller chunks alternate faster between partitions. */
  readonly turnRecords?: (() => number) | undefined
  readonly selection?: Selection | undefined
  /** Pauses filtered reads while the caller is over its read limit. They may send nothing, so backpressure would not slow them. */
  readonly meter?: Pick<Meter, 'payOff'> | undefined
  readonly timers: Timers
  /** Fail if no partition is readable for this long. If undefined, retry forever. */
  readonly retryForMs?: number | undefined
  /** At a broker that is cut off, the reader fails once it has all the records that are here. */
  readonly isolation?: Isolation
  /** Reports new partitions and terms, and whether the topic is closed. */
  readonly topics: Pick<Topics, 'watch' | 'find'>
  /**
   * Set for a consumer group, which rewinds its positions itself if a recovery loses records. Other readers get 'history-lost'.
   * A group's worker also keeps waiting when the topic is closed.
   */
  readonly isAssigned?: boolean | undefined
}

/** A reader's cursor in one partition. */
interface ReadCursor {
  readonly partition: number
  readonly endOffset: number
  nextOffset: number
  failures: number
  /** The reader has no position here yet, so it begins wherever the log does. */
  isUnread: boolean
}

interface Ready {
  readonly cursor: ReadCursor
  readonly chunk: Chunk
  /** The partition had more records when this chunk was read. */
  readonly isBehind: boolean
}

/**
 * Reads partitions of a topic for one consumer. Reads start only when `next` is called, so a slow consumer does not
 * accumulate records. Within a partition, no record is skipped or repeated. There is no order between partitions.
 * Transient errors are retried until no partition has been readable for `retryForMs`. `next` throws all other errors.
 */
export class TopicFollower {
  readonly #log: Log
  readonly #options: FollowOptions
  readonly #end: ReadEnd
  #abort = readsController()
  readonly #retryTimers = new Set<Timer>()
  readonly #highWatermarks = new Map<number, number>()
  readonly #cursors = new Map<number, ReadCursor>()
  readonly #failing = new Set<ReadCursor>()
  /** The time since which reads of all unfinished partitions have been failing, while the consumer was waiting. */
  #unreadableSinceMs: number | undefined
  #topic: Topic
  #cost: number
  #openCount = 0
  #catchUpReads = 0
  #readyBytes = 0
  #unwatch: (() => void) | undefined
  #unwatchIsolation: (() => void) | undefined
  /** No new records can arrive at this broker, so reads do not wait for any. */
  #isCutOff = false
  /** Each open cursor is in one of these three lists, is being read, or is backing off after a failure. */
  #behind: ReadCursor[] = []
  #atTail: ReadCursor[] = []
  #ready: Ready[] = []
  #failure: { readonly error: unknown; readonly partition?: number } | undefined
  /** The chunk that the consumer has now. */
  #taken: Chunk | undefined
  #claim: Claim | undefined
  /** The closed topic whose final ends are known or being looked up. */
  #closed: Topic | undefined
  #endReason: EndReason | undefined
  #isStopped = false
  #hasLostHistory = false
  #wake: (() => void) | undefined

  /** `starts`: the next offset of each partition that is read. */
  constructor(log: Log, topic: Topic, starts: ReadonlyMap<number, number>, options: FollowOptions) {
    invariant(starts.size > 0, 'A follower reads at least one partition.')
    invariant(options.bytesMax >= 1, 'The chunk size is positive.')
    this.#log = log
    this.#topic = topic
    this.#options = options
    this.#cost = readerCost(starts.size, options.selection)
    this.#end = new ReadEnd(options.ends)
    for (const [partition, nextOffset] of starts) this.#open(partition, nextOffset)
  }

  /** The latest known topic, including partitions that were added while reading. */
  get topic(): Topic {
    return this.#topic
  }

  /** The partition whose error `next` threw. */
  get failedPartition(): number | undefined {
    return this.#failure?.partition
  }

  /** The high watermark of each partition at its last read. */
  get highWatermarks(): ReadonlyMap<number, number> {
    return this.#highWatermarks
  }

  /** Why `next` has returned undefined, unless the follower was stopped. */
  get endReason(): EndReason | undefined {
    return this.#isStopped ? undefined : this.#endReason
  }

  /**
   * The next records of any partition, or undefined at the end or after `stop`. After the end of a closed topic, another call waits for
   * the topic to be reopened. Calls must not overlap.
   */
  async next(): Promise<Chunk | undefined> {
    invariant(this.#wake === undefined, 'A follower has one consumer.')
    // Restart the timeout for unreadable partitions. No reads start between calls of `next`, so that time must not count.
    this.#unreadableSinceMs = undefined
    this.#drop(this.#taken)
    this.#taken = undefined
    for (;;) {
      if (this.#isStopped) return undefined
      this.#unwatch ??= this.#options.topics.watch(this.#topic.name, (topic) => this.#follow(topic))
      this.#unwatchIsolation ??= this.#options.isolation?.watch(() => this.#onCutOff())
      if (this.#claim?.amount !== this.#cost) this.#takeClaim()
      const chunk = (this.#taken = this.#take())
      if (chunk !== undefined) return chunk
      if (this.#failure !== undefined) {
        const { error } = this.#failure
        this.stop()
        throw error
      }
      if ((this.#openCount === 0 || this.#end.final !== undefined) && this.#reachesEnd()) return undefined
      this.#startReads()
      await new Promise<void>((resolve) => (this.#wake = resolve))
    }
  }

  /** Cancels all reads. A pending `next` returns undefined. */
  stop(): void {
    if (this.#isStopped) return
    this.#isStopped = true
    this.#unwatch?.()
    this.#unwatchIsolation?.()
    this.#abort.abort()
    for (const timer of this.#retryTimers) timer.cancel()
    this.#retryTimers.clear()
    this.#behind = []
    this.#atTail = []
    for (const { chunk } of this.#ready.splice(0)) this.#drop(chunk)
    this.#drop(this.#taken)
    this.#taken = undefined
    this.#claim?.release()
    this.#wakeUp()
  }

  #onCutOff(): void {
    if (this.#isCutOff) return
    this.#isCutOff = this.#options.isolation!.isCutOffFrom(this.#topic, this.#cursors.keys())
    if (this.#isCutOff) this.#repeatReads()
  }

  /** Cancels the running reads, which then start again. */
  #repeatReads(): void {
    this.#abort.abort()
    this.#abort = readsController()
  }

  #reachesEnd(): boolean {
    this.#endReason = this.#end.reasonAt((partition) => this.#cursors.get(partition)!.nextOffset)
    if (this.#endReason === undefined) return false
    this.#end.final = undefined
    return true
  }

  /** Reserves this reader's share of the broker's reader pool. Stops and throws 'overloaded' if that is refused. */
  #takeClaim(): void {
    this.#claim?.release()
    try {
      this.#claim = this.#options.account.take('readers', this.#cost)
    } catch (error) {
      this.stop()
      throw error
    }
  }

  #drop(chunk: Chunk | undefined): void {
    if (chunk !== undefined && chunk.byteLength > FREE_CHUNK_BYTES)
      for (const batch of chunk.batches) this.#options.account.drop(batch)
  }

  #open(partition: number, nextOffset: number, isUnread = false): void {
    const endOffset = this.#options.ends?.get(partition) ?? Number.POSITIVE_INFINITY
    const cursor = { partition, endOffset, nextOffset, failures: 0, isUnread }
    this.#cursors.set(partition, cursor)
    if (nextOffset >= endOffset) return
    this.#openCount++
    this.#behind.push(cursor)
  }

  #take(): Chunk | undefined {
    const ready = this.#ready.shift()
    if (ready === undefined) return undefined
    const { cursor, chunk } = ready
    invariant(chunk.fromOffset === cursor.nextOffset, 'A chunk begins where the one before ended.')
    invariant(chunk.nextOffset > chunk.fromOffset, 'A chunk moves the reader on.')
    this.#readyBytes -= chunk.byteLength
    cursor.nextOffset = chunk.nextOffset
    cursor.isUnread = false
    if (cursor.nextOffset >= cursor.endOffset) this.#openCount--
    else if (ready.isBehind) this.#behind.push(cursor)
    else this.#atTail.push(cursor)
    return chunk
  }

  /**
   * Starts a long poll for each caught-up partition. The others are read a few at a time without long polling, so that an idle one cannot
   * block the rest. A reader of a single partition always long-polls, unless it has a selection and must first report how far it scanned.
   */
  #startReads(): void {
    for (const cursor of this.#atTail.splice(0)) void this.#read(cursor, true)
    const isAlone = this.#cursors.size === 1 && this.#options.selection === undefined
    while (this.#behind.length > 0 && this.#catchUpReads < CATCH_UP_READS_MAX) {
      const cursor = this.#behind.shift()
      if (cursor === undefined) break
      void this.#read(cursor, isAlone)
    }
  }

  async #read(cursor: ReadCursor, waits: boolean): Promise<void> {
    const startedAtMs = this.#options.timers.nowMs()
    const turnRecords = this.#options.turnRecords?.() ?? Infinity
    const { signal } = this.#abort
    if (!waits) this.#catchUpReads++
    this.#isCutOff &&= this.#options.isolation!.isCutOff
    try {
      // Pace each partition's first read. Empty partitions need no I/O, so thousands of such reads would block the event loop.
      const isFirst = !waits && !this.#highWatermarks.has(cursor.partition)
      const turn = isFirst ? READER_SCHEDULER.enter(PARTITION_BYTES, this.#options.account.turn) : undefined
      if (turn !== undefined) await turn
      const { selection, meter } = this.#options
      const debt = selection && meter?.payOff('readBytesPerSecond', () => !this.#isStopped)
      if (debt !== undefined) await debt
      if (this.#isStopped) return
      const topic = this.#topic
      const untilOffset = selection && this.#end.aheadOf(cursor.partition, cursor.nextOffset)
      const result = await this.#log.read({
        topic,
        partition: cursor.partition,
        fromOffset: cursor.nextOffset,
        recordsMax: Math.min(RECORDS_MAX, turnRecords),
        bytesMax: this.#options.bytesMax,
        waitMs: waits && !this.#isCutOff ? WAIT_MS : 0,
        signal,
        isFollowing: this.#options.ends === undefined,
        ...(selection && { selection, scanBytesMax: SCAN_BYTES_MAX, untilOffset }),
      })
      if (this.#isStopped || this.#hasLostHistory) return
      // Read again if the topic began a new term meanwhile, because the result may cover records that the recovery has lost.
      if (signal.aborted || latestTerm(topic) !== latestTerm(this.#topic)) this.#behind.push(cursor)
      else this.#keep(cursor, result, { waits, startedAtMs, turnRecords })
    } catch (error) {
      if (this.#isStopped) return
      if (signal.aborted) this.#behind.push(cursor)
      else this.#onError(cursor, error)
    } finally {
      if (!waits) this.#catchUpReads--
      this.#wakeUp()
    }
  }

  #keep(
    cursor: ReadCursor,
    result: ReadResult,
    how: { readonly waits: boolean; readonly startedAtMs: number; readonly turnRecords: number },
  ): void {
    const chunk = chunkFrom(cursor, result, how.turnRecords)
    if (chunk === undefined && this.#isCutOff) return this.#onError(cursor, brokerCutOff())
    if (chunk === undefined && result.isLeaderless === true && this.#options.retryForMs !== undefined) {
      this.#onError(cursor, noLeader(cursor.partition))
      return
    }
    cursor.failures = 0
    this.#failing.delete(cursor)
    this.#unreadableSinceMs = undefined
    this.#highWatermarks.set(cursor.partition, result.highWatermark)
    if (chunk === undefined) {
      const tookMs = this.#options.timers.nowMs() - how.startedAtMs
      if (how.waits && tookMs < EARLY_MS) this.#backOff(cursor, retryDelayMs(1))
      else this.#atTail.push(cursor)
      return
    }
    // Many partitions can wake up while the consumer is busy. Drop a chunk that does not fit, and read it again later.
    if (this.#ready.length > 0 && this.#readyBytes + chunk.byteLength > this.#options.bytesMax) {
      this.#behind.push(cursor)
      return
    }
    this.#readyBytes += chunk.byteLength
    this.#ready.push({ cursor, chunk, isBehind: chunk.nextOffset < result.highWatermark })
    if (chunk.byteLength > FREE_CHUNK_BYTES)
      for (const batch of chunk.batches) this.#options.account.hold(batch, memoryOf(batch))
  }

  #onError(cursor: ReadCursor, error: unknown): void {
    const logStart = cursor.isUnread ? trimmedTo(error) : undefined
    if (logStart !== undefined) {
      const chunk = {
        partition: cursor.partition,
        batches: [],
        fromOffset: 0,
        nextOffset: logStart,
        byteLength: 0,
      }
      this.#ready.push({ cursor, chunk, isBehind: true })
      return
    }
    if (!isTransient(error, 'read')) {
      this.#failure ??= { error, partition: cursor.partition }
      return
    }
    cursor.failures++
    this.#failing.add(cursor)
    if (this.#isGivenUp()) this.#failure ??= { error, partition: cursor.partition }
    else this.#backOff(cursor, retryDelayMs(cursor.failures))
  }

  /** Whether all partitions have been unreadable for `retryForMs`. A partition that waits for new records counts as readable. */
  #isGivenUp(): boolean {
    const { retryForMs, timers } = this.#options
    if (this.#failing.size < this.#openCount) return false
    if (this.#isCutOff) return true
    if (retryForMs === undefined) return false
    const nowMs = timers.nowMs()
    this.#unreadableSinceMs ??= nowMs
    return nowMs - this.#unreadableSinceMs >= retryForMs
  }

  #backOff(cursor: ReadCursor, delayMs: number): void {
    this.#later(delayMs, () => this.#behind.push(cursor))
  }

  #later(delayMs: number, retry: () => unknown): void {
    const timer = this.#options.timers.later(() => {
      this.#retryTimers.delete(timer)
      retry()
      this.#wakeUp()
    }, delayMs)
    this.#retryTimers.add(timer)
  }

  #follow(topic: Topic): void {
    if (this.#isStopped || this.#hasLostHistory || topic.id !== this.#topic.id) return
    if (latestTerm(topic) !== latestTerm(this.#topic)) this.#enterTerm(topic)
    if (!this.#hasLostHistory) {
      this.#topic = topic
      this.#grow()
      this.#end.final = undefined
      this.#closed = isClosedForGood(topic) && this.#options.isAssigned !== true ? topic : undefined
      if (this.#closed !== undefined) void this.#findFinalEnds(topic, 1)
    }
    this.#wakeUp()
  }

  async #findFinalEnds(topic: Topic, attempt: number): Promise<void> {
    if (this.#closed !== topic) return
    let final: Ends | undefined
    try {
      if (await isStillClosed(this.#options.topics, topic))
        final = await finalEnds(this.#log, topic, this.#cursors.keys())
    } catch (error) {
      this.#failure ??= { error }
    }
    if (this.#isStopped || this.#closed !== topic) return
    this.#end.final = final
    if (final === undefined) this.#later(retryDelayMs(attempt), () => this.#findFinalEnds(topic, attempt + 1))
    else if (this.#options.selection !== undefined) {
      // A waiting scan reports its progress only at a match or a timeout. Repeat it with the end as its bound.
      this.#repeatReads()
    }
    this.#wakeUp()
  }

  /** Handles a new topic term (a recovery or restore): drops read-ahead records, and checks whether any already returned were lost. */
  #enterTerm(topic: Topic): void {
    for (const { cursor, chunk } of this.#ready.splice(0)) {
      this.#drop(chunk)
      this.#behind.push(cursor)
    }
    this.#readyBytes = 0
    const { isAssigned, ends } = this.#options
    if (isAssigned === true) return
    const positions = new Map(
      [...this.#cursors].map(([partition, { nextOffset }]) => [partition, nextOffset]),
    )
    const reached = { term: latestTerm(this.#topic), ...cursorContent(this.#options, positions) }
    const error = lostHistory(topic, reached, ends && cursorContent(this.#options, ends).positions)
    if (error === undefined) return
    this.#hasLostHistory = true
    this.#failure = { error }
  }

  /**
   * Starts reading the partitions that were added, or that may now get the reader's keys. Without a position, it reads them from their
   * beginning, which skips nothing, however late they are discovered.
   */
  #grow(): void {
    const { isWholeTopic, keyPartitions, ends, selection } = this.#options
    if (!isWholeTopic || ends !== undefined || keyPartitions?.sufficeIn(this.#topic) === true) return
    for (const partition of this.#topic.partitions.keys()) {
      if (this.#cursors.has(partition)) continue
      const carried = keyPartitions?.carried.get(partition)
      this.#open(partition, carried ?? 0, keyPartitions !== undefined && carried === undefined)
    }
    this.#cost = readerCost(this.#cursors.size, selection)
  }

  #wakeUp(): void {
    const wake = this.#wake
    this.#wake = undefined
    wake?.()
  }
}

function readsController(): AbortController {
  const controller = new AbortController()
  // Every pending read listens to this signal, so many listeners do not indicate a leak.
  setMaxListeners(0, controller.signal)
  return controller
}

function noLeader(partition: number): SynodError {
  return new SynodError('no-leader', `This broker knows no leader of partition ${partition}.`)
}
