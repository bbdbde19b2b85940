import { ignoreExpected } from '../../../base/errors.ts'
import { yieldTurn } from '../../../base/time/clock.ts'
import type { Compaction } from '../consumed/topic-ranges.ts'
import type { LogRange } from '../machine/commands.ts'
import { isWithMember, positionIn } from '../machine/policy.ts'
import { lowerBound } from '../machine/runs.ts'
import type { ConsumerGroup, GroupPartition } from '../machine/state.ts'
import type { RecordsAhead } from '../machine/views.ts'
import { GROUP_LIMITS } from '../port/settings.ts'
import type { ShardLeadership } from './leadership.ts'
import { keyHashes } from './lease-logs.ts'
import { skipGaps } from './lost-records.ts'

/** The most bytes that a fetch or a status call reads ahead, and (below) how long it keeps starting new reads. */
export const CALL_SCAN_BYTES = 16 * 1024 * 1024
const CALL_SCAN_MS = 1_000
const READ_BYTES_MAX = 256 * 1024
const SCAN_BYTES_MAX = 1024 * 1024
/** The limit of concurrent reads per group. */
const READS_MAX = 8
/** The windows of a shard share this many records, but each may hold the records of a small delivery. */
const RECORDS_PER_SHARD = 1_000_000
const WINDOW_RECORDS_MIN = 10
const RETRY_MS = 250

/** The records of a group in one partition, from its position up to `to`. */
interface Window extends RecordsAhead {
  /** The window is discarded when either of these two changes. */
  readonly seekFence: number
  readonly compaction: Compaction | undefined
  from: number
  to: number
  offsets: readonly number[]
  /** With `order: key`, one for each offset. */
  hashes: readonly (number | null)[]
  /** Resolves with the bytes that the read has looked at. */
  reading: Promise<number> | undefined
  /** When the last read ended. */
  readAtMs: number
  hasFailed: boolean
  skipping: Promise<unknown> | undefined
}

/**
 * Finds the next records of groups whose logs have gaps, or that have a selection. Leases take only those records, and positions jump to them. The windows
 * are not replicated. A record may vanish after it was found: the broker that reads the lease then reports the gap.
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

  /** The bytes that were scanned for fetches since the last call. */
  takeUnpaid(group: ConsumerGroup): number | undefined {
    const byteCount = this.#unpaid.get(group)
    this.#unpaid.delete(group)
    return byteCount
  }

  /** Undefined if every offset from the position on is a record of the group. */
  of(group: ConsumerGroup, log: LogRange | undefined): RecordsAhead | undefined {
    return log && this.#windowOf(group, log)
  }

  /** Cuts each log with gaps down to the records that were found. */
  leasable(group: ConsumerGroup, known: readonly LogRange[]): readonly LogRange[] {
    // A partition that the group does not have yet has no window.
    return known
      .filter(({ partition }) => partition < group.partitions.length)
      .map((log) => {
        const window = this.#windowOf(group, log)
        if (window === undefined) return log
        const { from, to, offsets, hashes } = window
        const { attempts, retryAt } = group.partitions[log.partition]!
        // A lease would pass the failed record that has vanished here. Only a skip can count it as lost.
        if ((attempts > 0 || retryAt !== undefined) && offsets[0] !== from) return { ...log, end: from }
        const keys = group.config.order === 'key' ? { from, hashes } : undefined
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

  /** Like `look`, and then moves the positions to the first records. */
  async catchUp(group: ConsumerGroup, bytesMax: number, isEnough?: () => boolean): Promise<number> {
    const bytes = await this.look(group, bytesMax, isEnough)
    // The first round may only wait for a command from before the last read.
    if ((await this.#skipAll(group)).length > 0) await this.#skipAll(group)
    return bytes
  }

  /**
   * Reads until the windows are full or a bound is reached, and changes nothing else. Returns the bytes that it has looked at.
   * A fetch passes `isEnough`, and pays for its scans.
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
      await Promise.race(reads)
    }
    return bytes
  }

  #skipAll(group: ConsumerGroup): Promise<unknown[]> {
    return Promise.all(
      this.#all(group).flatMap(([log, window]) => this.#skipToFirst(group, log, window) ?? []),
    )
  }

  /** Starts reads for the windows that are not full, least recently read first. Returns all reads that run. */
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
    // Reads from memory would otherwise never let the event loop turn.
    await yieldTurn(clock)
    window.readAtMs = clock.nowMs()
    window.hasFailed = read === undefined
    // The log may have been trimmed.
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
        if (group.config.order === 'key') hashes.push(keyHashes(batch)[index]!)
      }
    }
    window.to = offsets[recordsMax] ?? read.nextOffset
    window.offsets = window.offsets.concat(offsets.slice(0, recordsMax))
    window.hashes = window.hashes.concat(hashes.slice(0, recordsMax))
    return read.scanned?.bytes ?? read.batches.reduce((sum, { byteLength }) => sum + byteLength, 0)
  }

  /** Stores the progress, so that a successor need not read the gap again, and a trim does not count it as lost. */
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

  /** Moves the start of the window to the position. */
  #windowOf(group: ConsumerGroup, log: LogRange): Window | undefined {
    const partition = group.partitions[log.partition]
    if (partition === undefined) return undefined
    const position = positionIn(group, log)
    const ranges = this.#rangesOf(group)
    const compaction = ranges.compactionOf(log.partition)
    if (group.selection === undefined && position >= ranges.gapsBelow(log.partition))
      return void this.#windows.delete(partition)
    const { seekFence } = partition
    let window = this.#windows.get(partition)
    if (
      window?.seekFence !== seekFence ||
      window.compaction !== compaction ||
      position < window.from ||
      position > window.to
    )
      this.#windows.set(
        partition,
        (window = { ...EMPTY, seekFence, compaction, from: position, to: position }),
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
