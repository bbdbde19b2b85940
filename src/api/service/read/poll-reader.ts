import { SynodError } from '../../../base/errors.ts'
import type { Claim } from '../../../base/pools/pool.ts'
import { Waiters } from '../../../base/time/waiters.ts'
import type { Topic } from '../../../base/topic.ts'
import type { ReadResult } from '../../../services/log/port/log.ts'
import type { CommittedBatch } from '../../../services/log/port/record.ts'
import type { Caller } from '../caller.ts'
import { ONE_BATCH } from '../log-reads.ts'
import { readNeed } from './key-readers.ts'
import { CONCURRENT_READS_MAX, PAGE_BYTES, WAIT_MS_MAX } from './page.ts'
import { PARTITION_BYTES, READER_SCHEDULER } from './scheduler.ts'

/** The size limit of one response, even if the caller allows more. */
const POLL_BYTES_MAX = 2 * PAGE_BYTES.max
/** After this time an idle partition is read again, which notices a trim or a lost leader. */
const WATCH_MS = 10_000
/** The scheduling cost of checking an idle partition, which takes about as long as sending this many bytes. */
const IDLE_PARTITION_BYTES = 64
const BATCH_OVERHEAD_BYTES = 256
/** How many batches are encoded before yielding to other readers. A read can return thousands of single-record batches. */
const BATCHES_PER_TURN = 256

/** A partition that exists, and the offset from which to read it. */
export interface PolledPartition {
  readonly topic: Topic
  readonly partition: number
  readonly fromOffset: number
  /** The size limit for this partition's encoded records. */
  readonly bytesMax: number
}

export interface PollRequest {
  readonly partitions: readonly PolledPartition[]
  /** The size limit for all encoded records. The first batch is returned whatever its size. */
  readonly bytesMax: number
  /** The poll waits up to `waitMs` for this many bytes, unless a partition fails or has more than fits. */
  readonly bytesMin: number
  readonly waitMs: number
  readonly isUncommitted: boolean
  /** A long poll then waits for the local replica, also for records that this broker has acknowledged, instead of asking the leader. */
  readonly staysLocal: boolean
  /** Aborts when the client has gone, which ends the wait for records. */
  readonly left: AbortSignal
  /** See `ReadBounds`. */
  readonly kafkaCodecMax: number
  /** Encodes the batch's records from `fromOffset` on, in the protocol's format. */
  encode(batch: CommittedBatch, fromOffset: number): readonly Uint8Array[]
}

type LogBounds = Pick<ReadResult, 'logStart' | 'highWatermark' | 'logEnd'>

/** The result of a poll for one partition. */
export interface PollResult {
  readonly wanted: PolledPartition
  readonly parts: Uint8Array[]
  byteCount: number
  /** The offset after the last returned record, or the requested offset if none. From here to `nextOffset` there are no records. */
  recordsEnd: number
  nextOffset: number
  /** Undefined if the partition has failed with `error`. */
  bounds: LogBounds | undefined
  error?: unknown
}

/** A read result whose memory is charged to the caller. `isLeftOut`: its batches were dropped, as the response or memory pool is full. */
type HeldRead = ReadResult & { readonly isLeftOut?: true }

/** A connection's cached state for one offset of one partition. */
interface Position {
  bounds?: LogBounds
  /** Cancels the background read that waits for new records here. While it is set, the partition is known to be idle. */
  watch?: AbortController | undefined
  /** The error of the background read that waited for new records, kept until a poll reports it. */
  error?: unknown
  /** The number of the latest poll that asked for this position. */
  pollNumber: number
}

interface Poll extends PollRequest {
  readonly caller: Caller
  readonly claim: Claim
  byteCount: number
  /** Bytes that were read but not returned. They are charged separately, as the protocol handler charges only for what it sends. */
  unusedBytes: number
  hasRecords: boolean
  /** The poll has finished waiting. */
  isReady: boolean
  /** The poll takes no more records. */
  isFull: boolean
}

/**
 * Serves one connection's polls (Kafka Fetch requests), one at a time. Each poll lists all its partitions, and most have no new records. A
 * background read keeps watching each such partition between polls, so the next poll can skip it without reading the log.
 */
export class PollReader {
  readonly #positions = new Map<string, Position>()
  readonly #waiters = new Waiters<'news'>()
  #claim: Claim | undefined
  #pollNumber = 0
  #hasNews = false

  /** Returns one result for each partition, in order. Errors: 'overloaded', ClientGone. */
  async poll(caller: Caller, request: PollRequest): Promise<readonly PollResult[]> {
    const { account, meter, options } = caller
    meter.payPartitions(request.partitions.length)
    this.#resizeClaim(caller, request.partitions.length)
    this.#pollNumber++
    const bytesMax = Math.min(request.bytesMax, POLL_BYTES_MAX)
    const claim = account.claim('responses')
    const poll: Poll = {
      ...request,
      bytesMax,
      caller,
      claim,
      byteCount: 0,
      unusedBytes: 0,
      hasRecords: false,
      isReady: false,
      isFull: false,
    }
    const results = request.partitions.map((wanted): PollResult => {
      const { fromOffset } = wanted
      return {
        wanted,
        parts: [],
        byteCount: 0,
        recordsEnd: fromOffset,
        nextOffset: fromOffset,
        bounds: undefined,
      }
    })
    const endMs = options.timers.nowMs() + Math.min(request.waitMs, WAIT_MS_MAX)
    let stopWatching: (() => void) | undefined
    try {
      for (;;) {
        await this.#readAll(poll, results)
        const leftMs = endMs - options.timers.nowMs()
        if (poll.isReady || poll.byteCount >= poll.bytesMin || leftMs <= 0) break
        stopWatching ??= this.#watchRights(poll, results)
        if (!this.#hasNews && !poll.isReady) await this.#waiters.next('news', leftMs, options.timers)
        this.#pollNumber++
      }
      eachTopic(results, (topic) => caller.authorizeAgain(readNeed(topic.name)))
      return results
    } finally {
      stopWatching?.()
      claim.release()
      meter.pay('readBytesPerSecond', poll.unusedBytes)
      if (account.isEnded) this.close()
    }
  }

  /** Call it when the connection has closed. */
  close(): void {
    this.#pollNumber++
    this.#forgetOldPositions()
    this.#claim?.release()
    this.#notify()
  }

  #resizeClaim({ account }: Caller, count: number): void {
    const claim = (this.#claim ??= account.claim('readers'))
    claim.give(claim.amount - count)
    if (!claim.take(count - claim.amount)) throw claim.pool.overloaded()
  }

  /** Reads the partitions that may have new records, a few at a time, and adds their records in the order of the request. */
  async #readAll(poll: Poll, results: readonly PollResult[]): Promise<void> {
    const { caller } = poll
    this.#hasNews = false
    await READER_SCHEDULER.enter(results.length * IDLE_PARTITION_BYTES, caller.account.turn)
    eachTopic(results, (topic) => caller.authorize(readNeed(topic.name)))
    const due = results.filter((result) => result.error === undefined && !this.#isKnown(poll, result))
    this.#forgetOldPositions()
    for (let at = 0; at < due.length; at += CONCURRENT_READS_MAX) {
      const some = due.slice(at, at + CONCURRENT_READS_MAX).filter((result) => !this.#isKnown(poll, result))
      await caller.takeTurn(READER_SCHEDULER, some.length * PARTITION_BYTES)
      const shareBytes = poll.isFull ? 1 : Math.ceil((poll.bytesMax - poll.byteCount) / some.length)
      const reads = await Promise.allSettled(some.map((result) => this.#read(poll, result, shareBytes)))
      for (const [index, read] of reads.entries()) {
        const result = some[index]!
        try {
          if (read.status === 'rejected') throw read.reason
          await this.#take(poll, result, read.value)
        } catch (error) {
          poll.isReady = true
          // Report the error only if the partition has made no progress in this poll. If it lasts, the next poll meets it again.
          if (result.nextOffset === result.wanted.fromOffset) fail(result, error)
        }
      }
    }
    poll.isReady ||= results.some(({ error }) => error !== undefined)
  }

  /** Whether a read would add nothing: the partition is idle, or the response is full and the partition is known to have more. */
  #isKnown(poll: Poll, result: PollResult): boolean {
    const { bounds, watch } = this.#positionOf(poll, result)
    // A broker that is cut off reads again, which shows at once that the partition has no leader here.
    const isIdle = watch !== undefined && mayWait(poll) && !poll.caller.service.isolation.isCutOff
    if (bounds === undefined || !(isIdle || (poll.isFull && bounds.highWatermark > result.nextOffset)))
      return false
    result.bounds = bounds
    return true
  }

  async #read(poll: Poll, result: PollResult, shareBytes: number): Promise<HeldRead> {
    const position = this.#positionOf(poll, result)
    const { error } = position
    position.error = undefined
    if (error !== undefined) throw error
    const { topic, partition, bytesMax } = result.wanted
    if (result.nextOffset < 0 || !Number.isSafeInteger(result.nextOffset))
      throw new SynodError('invalid-offset', `${result.nextOffset} is not an offset.`)
    const { log, ports } = poll.caller
    const read = await log.read({
      topic,
      partition,
      fromOffset: result.nextOffset,
      recordsMax: Number.MAX_SAFE_INTEGER,
      bytesMax: Math.max(1, Math.min(shareBytes, bytesMax - result.byteCount, PAGE_BYTES.max)),
      waitMs: 0,
      signal: undefined,
      isUncommitted: poll.isUncommitted,
      kafkaCodecMax: poll.kafkaCodecMax,
      // The poll returns the other partitions meanwhile. This one gets a watch, which waits for the archive and keeps its error.
      skipsArchiveWait: topic.config.archive && mayWait(poll),
      // `isFollowing` skips the check that a read includes all records that this broker has acknowledged. The leader has them anyway, and
      // while an open transaction holds records back, the check would have to confirm its leadership on every poll.
      isFollowing:
        mayWait(poll) && (poll.staysLocal || log.leaderOf(topic, partition) === ports.cluster.broker),
    })
    for (const batch of read.batches) poll.unusedBytes += batch.byteLength
    if (!poll.isFull && poll.claim.take(weightOf(read.batches))) return read
    if (poll.claim.amount === 0) throw poll.claim.pool.overloaded()
    return { ...read, batches: [], isLeftOut: true }
  }

  async #take(poll: Poll, result: PollResult, read: HeldRead): Promise<void> {
    const { logStart, highWatermark, logEnd } = read
    const position = this.#positionOf(poll, result)
    result.bounds = position.bounds = { logStart, highWatermark, logEnd }
    if (read.nextOffset <= result.nextOffset) {
      // Fail if this replica is cut off from the leader. The client would otherwise wait for records that only other brokers get.
      if (read.isLeaderless === true || read.isPartial === true) throw leaderlessPartition(result.wanted)
      if (mayWait(poll) && position.watch === undefined) this.#watch(poll, result, position)
      return
    }
    if (poll.isFull || read.isLeftOut === true) {
      poll.isReady = true
      poll.isFull ||= poll.hasRecords
      return
    }
    const isWhole = await addBatches(poll, result, read.batches)
    if (isWhole && read.nextOffset > result.nextOffset) {
      result.nextOffset = read.nextOffset
      // Count a skipped offset gap as one byte towards `bytesMin`, because the client's position has advanced.
      poll.byteCount++
    }
    poll.isReady ||= !isWhole
    this.#hasNews = true
  }

  #watch(
    { caller, isUncommitted, kafkaCodecMax }: Poll,
    { wanted, nextOffset }: PollResult,
    position: Position,
  ): void {
    caller.checkConnected()
    const { topic, partition } = wanted
    const { signal } = (position.watch = new AbortController())
    const wait = { ...ONE_BATCH, waitMs: WATCH_MS, signal, isFollowing: true, isUncommitted, kafkaCodecMax }
    const end = (error?: unknown): void => {
      position.watch = undefined
      position.error = error
      if (!signal.aborted) this.#notify()
    }
    caller.log.read({ topic, partition, fromOffset: nextOffset, ...wait }).then(() => end(), end)
  }

  #positionOf({ isUncommitted }: Poll, { wanted, nextOffset }: PollResult): Position {
    const key = `${wanted.topic.partitions[wanted.partition]!.group} ${nextOffset} ${isUncommitted}`
    let position = this.#positions.get(key)
    if (position === undefined) this.#positions.set(key, (position = { pollNumber: 0 }))
    position.pollNumber = this.#pollNumber
    return position
  }

  #forgetOldPositions(): void {
    for (const [key, { pollNumber, watch }] of this.#positions) {
      if (pollNumber === this.#pollNumber) continue
      this.#positions.delete(key)
      // Without a reason, each abort would build an exception with a stack trace.
      watch?.abort(null)
    }
  }

  /** Ends the wait if the caller leaves or loses a right, or the broker shuts down. Returns the function that stops this. */
  #watchRights(poll: Poll, results: readonly PollResult[]): () => void {
    const abort = (): void => {
      poll.isReady = true
      this.#notify()
    }
    const stops = [
      () => poll.left.removeEventListener('abort', abort),
      poll.caller.service.isolation.watch(() => this.#notify()),
    ]
    poll.left.addEventListener('abort', abort)
    if (poll.left.aborted) abort()
    const wait = { abort }
    if (!eachTopic(results, ({ name }) => void stops.push(poll.caller.abortWhenEnded(readNeed(name), wait))))
      abort()
    return () => {
      for (const stop of stops) stop()
    }
  }

  #notify(): void {
    this.#hasNews = true
    this.#waiters.wake('news')
  }
}

/** Whether this is a long poll. Other polls must reread even partitions believed idle, or they could miss a just-acknowledged record. */
function mayWait({ waitMs, bytesMin }: Poll): boolean {
  return waitMs > 0 && bytesMin > 0
}

/** Returns false if the batches do not all fit. */
async function addBatches(
  poll: Poll,
  result: PollResult,
  batches: readonly CommittedBatch[],
): Promise<boolean> {
  for (let at = 0; at < batches.length; at += BATCHES_PER_TURN) {
    const some = batches.slice(at, at + BATCHES_PER_TURN)
    await poll.caller.takeTurn(READER_SCHEDULER, weightOf(some))
    if (!some.every((batch) => addBatch(poll, result, batch))) return false
  }
  return true
}

function addBatch(poll: Poll, result: PollResult, batch: CommittedBatch): boolean {
  const parts = poll.encode(batch, result.nextOffset)
  const byteCount = parts.reduce((sum, part) => sum + part.length, 0)
  if (poll.hasRecords) {
    poll.isFull ||= poll.byteCount + byteCount > poll.bytesMax
    if (poll.isFull || result.byteCount + byteCount > result.wanted.bytesMax) return false
  }
  poll.hasRecords = true
  poll.unusedBytes -= batch.byteLength
  poll.byteCount += byteCount
  result.parts.push(...parts)
  result.byteCount += byteCount
  result.recordsEnd = result.nextOffset = batch.endOffset
  return true
}

/** The memory and time cost of the batches and their encodings, as a number of bytes. */
function weightOf(batches: readonly CommittedBatch[]): number {
  return batches.reduce((sum, batch) => sum + batch.byteLength + BATCH_OVERHEAD_BYTES, 0)
}

/** Calls `check` once for consecutive partitions of the same topic, and fails them if it throws. Returns false if any check threw. */
function eachTopic(results: readonly PollResult[], check: (topic: Topic) => void): boolean {
  let last: { readonly topic: Topic; error?: unknown } | undefined
  let isAllowed = true
  for (const result of results) {
    if (result.error !== undefined) continue
    if (last?.topic !== result.wanted.topic) {
      last = { topic: result.wanted.topic }
      try {
        check(last.topic)
      } catch (error) {
        last.error = error
        isAllowed = false
      }
    }
    if (last.error !== undefined) fail(result, last.error)
  }
  return isAllowed
}

function fail(result: PollResult, error: unknown): void {
  result.bounds = undefined
  result.error = error
}

function leaderlessPartition({ topic, partition }: PolledPartition): SynodError {
  return new SynodError(
    'no-leader',
    `This broker reaches no leader of partition ${partition} of '${topic.name}'.`,
  )
}
