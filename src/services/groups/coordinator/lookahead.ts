import { ignoreExpected } from '../../../base/errors.ts'
import { waitAtMost, yieldTurn } from '../../../base/time/clock.ts'
import type { Compaction } from '../consumed/topic-ranges.ts'
import type { LogRange } from '../machine/commands.ts'
import { isWithMember, positionIn } from '../machine/policy.ts'
import { lowerBound } from '../machine/runs.ts'
import type { ConsumerGroup, GroupPartition } from '../machine/state.ts'
import type { RecordsAhead } from '../machine/views.ts'
import { GROUP_LIMITS, limitsKeys } from '../port/settings.ts'
import type { ShardLeadership } from './leadership.ts'
import { keyHashes } from './lease-logs.ts'
import { skipGaps } from './lost-records.ts'

/** The most bytes that a fetch or a status call reads ahead, and (below) how long it waits for them. */
export const CALL_SCAN_BYTES = 16 * 1024 * 1024
const CALL_SCAN_MS = 1_000
const READ_BYTES_MAX = 256 * 1024
const SCAN_BYTES_MAX = 1024 * 1024
/** The limit of concurrent reads per group. */
const READS_MAX = 8
/** The budget of read-ahead offsets that a shard's partitions share. Each partition gets at least `WINDOW_RECORDS_MIN`. */
const RECORDS_PER_SHARD = 1_000_000
const WINDOW_RECORDS_MIN = 10
const RETRY_MS = 250

/** The read-ahead result for one partition of a group: the offsets of its records, from the group's position up to `to`. */
interface Window extends RecordsAhead {
  /** With `compaction`, identifies the last seek and compaction before this read-ahead began. A later one invalidates its offsets. */
  readonly seekFence: number
  readonly compaction: Compaction | undefined
  /** Whether it collects `hashes`. A change of `concurrencyPerKey` can begin or end that. */
  readonly hasKeys: boolean
  from: number
  to: number
  offsets: readonly number[]
  /** If the group limits keys, the key hash of each record in `offsets`. */
  hashes: readonly (number | null)[]
  /** Resolves with the bytes that the read has looked at. */
  reading: Promise<number> | undefined
  /** When the last read ended. */
  readAtMs: number
  hasFailed: boolean
  skipping: Promise<unknown> | undefined
}

/**
 * Reads ahead to find the next records of groups that have a selection or logs with gaps, so that leases and positions skip the rest. The
 * results are not replicated. If a found record is removed later, the broker that reads the lease reports the gap.
 */
export class Lookahead {
  readonly #leadership: ShardLeadership
  readonly #windows = new WeakMap<GroupPartition, Window>()
  /** The groups whose waiting fetches will be woken to repeat a read that failed. */
  readonly #awaited = new WeakSet<ConsumerGroup>()
  readonly #unpaid = new WeakMap<ConsumerGroup, number>()

  constructor(leadership: ShardLeadership) {
    this.#leadership = leadership
  }

  isNeeded(group: ConsumerGroup): boolean {
    return group.selection !== undefined || this.#rangesOf(group).hasGaps
  }

  /** Returns and resets the count of bytes scanned for the group's fetches, so that each byte is reported in only one fetch reply. */
  takeUnpaid(group: ConsumerGroup): number | undefined {
    const byteCount = this.#unpaid.get(group)
    this.#unpaid.delete(group)
    return byteCount
  }

  /** The records found ahead of the group's position. Undefined if there are no gaps or selection, so no read-ahead is needed. */
  of(group: ConsumerGroup, log: LogRange | undefined): RecordsAhead | undefined {
    return log && this.#windowOf(group, log)
  }

  /** Returns the log ranges to lease from. For a log with gaps, the range lists only the offsets at which reading ahead found a record. */
  leasable(group: ConsumerGroup, known: readonly LogRange[]): readonly LogRange[] {
    // Leave out partitions that were not added to the group yet, because nothing has been read ahead for them.
    return known
      .filter(({ partition }) => partition < group.partitions.length)
      .map((log) => {
        const window = this.#windowOf(group, log)
        if (window === undefined) return log
        const { from, to, offsets, hashes } = window
        const { attempts, retryAt } = group.partitions[log.partition]!
        // The record that awaited a retry has been removed from the log. Lease nothing from this partition until a `skip` command moves the
        // position past it, because that command decides whether the record counts as lost.
        if ((attempts > 0 || retryAt !== undefined) && offsets[0] !== from) return { ...log, end: from }
        const keys = window.hasKeys ? { from, hashes } : undefined
        return { ...log, end: to, sparse: { from, offsets }, keys }
      })
  }

  /** Starts the next reads for waiting fetches. `wake` is called when there may be more to lease or to read. */
  readOn(group: ConsumerGroup, wake: () => void): void {
    void this.#skipAll(group)
    const { reads, hasFailed } = this.#step(group, true)
    if (reads.length > 0) return void Promise.race(reads).then(wake)
    if (!hasFailed || this.#awaited.has(group)) return
    this.#awaited.add(group)
    this.#leadership.clock.later(() => {
      this.#awaited.delete(group)
      wake()
    }, RETRY_MS)
  }

  /** Reads ahead, then advances each partition's position to the first record found. Returns the number of bytes scanned. */
  async catchUp(group: ConsumerGroup, bytesMax: number, isEnough?: () => boolean): Promise<number> {
    const bytes = await this.look(group, bytesMax, isEnough)
    // Advance the positions twice: the first call may only have awaited an older `skip` command, which lacks the latest scan results.
    if ((await this.#skipAll(group)).length > 0) await this.#skipAll(group)
    return bytes
  }

  /**
   * Reads ahead until each partition has enough records or a limit is reached, and returns the bytes scanned. It submits no command. Only
   * fetches pass `isEnough`: reading stops once it returns true, and the scanned bytes count against a client's quota.
   */
  async look(group: ConsumerGroup, bytesMax: number, isEnough?: () => boolean): Promise<number> {
    const { clock, signal } = this.#leadership
    const deadlineMs = clock.nowMs() + CALL_SCAN_MS
    const counted = new Set<Promise<number>>()
    let bytes = 0
    while (bytes < bytesMax && clock.nowMs() < deadlineMs && !signal.aborted && isEnough?.() !== true) {
      const { reads } = this.#step(group, isEnough !== undefined)
      if (reads.length === 0) break
      for (const read of reads) if (!counted.has(read)) void read.then((byteCount) => (bytes += byteCount))
      for (const read of reads) counted.add(read)
      await waitAtMost(clock, Math.ceil(deadlineMs - clock.nowMs()), Promise.race(reads))
    }
    return bytes
  }

  #skipAll(group: ConsumerGroup): Promise<unknown[]> {
    return Promise.all(
      this.#all(group).flatMap(([log, window]) => this.#skipToFirst(group, log, window) ?? []),
    )
  }

  /** Starts reading ahead in the partitions that need more records, least recently read first. Returns all running reads. */
  #step(group: ConsumerGroup, isCharged: boolean): { reads: Promise<number>[]; hasFailed: boolean } {
    const { clock, machine } = this.#leadership
    const share = Math.floor(RECORDS_PER_SHARD / machine.partitionCount)
    const recordsMax = Math.max(WINDOW_RECORDS_MIN, Math.min(GROUP_LIMITS.recordsPerDelivery, share))
    const all = this.#all(group).sort(([, a], [, b]) => a.readAtMs - b.readAtMs)
    const reads = all.flatMap(([, { reading }]) => reading ?? [])
    let hasFailed = false
    for (const [log, window] of all) {
      if (window.reading !== undefined || window.to >= log.end || window.offsets.length >= recordsMax)
        continue
      if (window.hasFailed && clock.nowMs() < window.readAtMs + RETRY_MS) hasFailed = true
      else if (reads.length < READS_MAX) {
        window.reading = this.#read(group, log.partition, window, recordsMax).then((byteCount) => {
          window.reading = undefined
          if (isCharged && group.selection !== undefined)
            this.#unpaid.set(group, (this.#unpaid.get(group) ?? 0) + byteCount)
          return byteCount
        })
        reads.push(window.reading)
      }
    }
    return { reads, hasFailed }
  }

  async #read(group: ConsumerGroup, partition: number, window: Window, recordsMax: number): Promise<number> {
    const { host, clock } = this.#leadership
    const { to } = window
    const topic = host.topics.byId(group.topicId)!
    const limits = {
      recordsMax,
      bytesMax: READ_BYTES_MAX,
      selection: group.selection,
      scanBytesMax: SCAN_BYTES_MAX,
    }
    const read = await host.log.readCommitted(topic, partition, to, limits).catch(ignoreExpected)
    // Yield to the event loop, because a series of cached reads never waits for I/O and would block it.
    await yieldTurn(clock)
    window.readAtMs = clock.nowMs()
    window.hasFailed = read === undefined
    // The read may have failed because the log was trimmed, so refresh its range.
    if (read === undefined) void this.#rangesOf(group).refreshIfStale()
    if (read === undefined) return 0
    const offsets: number[] = []
    const hashes: (number | null)[] = []
    for (const batch of read.batches) {
      for (
        let index = batch.indexAt(to);
        index < batch.recordCount && offsets.length <= recordsMax;
        index++
      ) {
        offsets.push(batch.offsetOf(index))
        if (window.hasKeys) hashes.push(keyHashes(batch)[index]!)
      }
    }
    window.to = offsets[recordsMax] ?? read.nextOffset
    window.offsets = window.offsets.concat(offsets.slice(0, recordsMax))
    window.hashes = window.hashes.concat(hashes.slice(0, recordsMax))
    return read.scanned?.bytes ?? read.batches.reduce((sum, { byteLength }) => sum + byteLength, 0)
  }

  /** Moves the stored position to the first record found, so a new leader need not rescan the gap, nor a trim count it as lost. */
  #skipToFirst(group: ConsumerGroup, log: LogRange, window: Window): Promise<unknown> | undefined {
    const leadership = this.#leadership
    const partition = group.partitions[log.partition]!
    const { next, seekTo, fence } = partition
    const first = window.offsets[0] ?? window.to
    const isHeld =
      seekTo !== undefined ||
      isWithMember(partition) ||
      leadership.machine.delivery(group, fence) !== undefined
    if (isHeld || next < window.from || next >= first) return undefined
    return (window.skipping ??= skipGaps(leadership, group, [[log.partition, next, first - next]])
      .catch(ignoreExpected)
      .then(() => (window.skipping = undefined)))
  }

  #all(group: ConsumerGroup): [LogRange, Window][] {
    if (group.isDeleted) return []
    return this.#rangesOf(group)
      .known()
      .flatMap((log) => {
        const window = this.#windowOf(group, log)
        return window === undefined ? [] : [[log, window] as [LogRange, Window]]
      })
  }

  /** Returns the partition's read-ahead state, without the offsets that the group has passed. Undefined if no gaps lie ahead. */
  #windowOf(group: ConsumerGroup, log: LogRange): Window | undefined {
    const partition = group.partitions[log.partition]
    if (partition === undefined) return undefined
    const position = positionIn(group, log)
    const ranges = this.#rangesOf(group)
    const compaction = ranges.compactionOf(log.partition)
    if (group.selection === undefined && position >= ranges.gapsBelow(log.partition))
      return void this.#windows.delete(partition)
    const { seekFence } = partition
    const hasKeys = limitsKeys(group.config)
    let window = this.#windows.get(partition)
    if (
      window?.seekFence !== seekFence ||
      window.compaction !== compaction ||
      window.hasKeys !== hasKeys ||
      position < window.from ||
      position > window.to
    )
      this.#windows.set(
        partition,
        (window = { ...EMPTY, seekFence, compaction, hasKeys, from: position, to: position }),
      )
    const passed = lowerBound(window.offsets, position)
    window.from = position
    if (passed > 0) {
      window.offsets = window.offsets.slice(passed)
      window.hashes = window.hashes.slice(passed)
    }
    return window
  }

  #rangesOf({ topicId }: ConsumerGroup) {
    return this.#leadership.host.ends.of(topicId)
  }
}

const EMPTY = {
  offsets: [],
  hashes: [],
  reading: undefined,
  readAtMs: 0,
  hasFailed: false,
  skipping: undefined,
}
