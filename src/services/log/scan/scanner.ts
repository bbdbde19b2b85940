import { hasCode } from '../../../base/errors.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import { WorkQueue } from '../../../base/pools/work-queue.ts'
import type { ReadResult } from '../port/log.ts'
import type { CommittedBatch } from '../port/record.ts'
import { selectedKeys } from '../port/selection.ts'
import type { Partition } from '../replica/partition.ts'
import type { KeyOffsets } from './key-offsets.ts'
import { RecordScan, type ScanRequest, type ScanParts } from './scan.ts'
import { TimestampSearch, type TimestampPosition } from './timestamp-search.ts'

/** The size of each plain read. */
export const SCAN_STEP = { recordsMax: 10_000, bytesMax: 256 * 1024 }
/** How many offsets a backward scan reads in its first step. Later steps adapt that number to the size of the records. */
const FIRST_WIDTH = 16
/** Offsets in one request to the index. */
const CANDIDATES = { min: 16, max: 256 }
const LAST_BYTES_MAX = 1024 * 1024
const OWN_WORK: Holder = { group: 'scans', caller: '', isAdmin: false }

/** Runs the scans of this broker's replicas. It builds on their plain read, and never waits for new records. */
export class Scanner {
  /** Limits concurrent scans, because each holds batches in memory that do not yet count against any caller's quota. */
  readonly queue = new WorkQueue({
    name: 'scans',
    unit: 'places for scans that wait',
    capacity: 50_000,
    runningMax: 8,
  })
  /** Scans that may wait for the archive run apart, so that a slow store holds up no others. */
  readonly archiveQueue = new WorkQueue({
    name: 'archive-scans',
    unit: 'places for scans that wait for the archive',
    capacity: 50_000,
    runningMax: 8,
  })
  readonly #tools: ScanParts
  readonly #index: KeyOffsets | undefined

  constructor(tools: ScanParts, index?: KeyOffsets) {
    this.#tools = tools
    this.#index = index
  }

  /** The offset of the first record whose producer timestamp is at or after a time, or is the highest. `NO_RECORD` if there is none. */
  findTimestamp(partition: Partition, position: TimestampPosition, holder = OWN_WORK): Promise<number> {
    const queue = partition.localStart > partition.logStart ? this.archiveQueue : this.queue
    return new TimestampSearch(partition, position, { ...this.#tools, queue, holder }).run()
  }

  /** The offset at which the last `count` records begin. If one scan cannot reach it, each remaining offset is assumed to be a record. */
  async findLast(partition: Partition, count: number, holder?: Holder): Promise<number> {
    const { highWatermark: fromOffset, gapsBelow, logStart } = partition
    const dense = Math.max(logStart, fromOffset - count)
    if (gapsBelow <= dense || dense === logStart || count === 0) return dense
    const limits = { recordsMax: count, bytesMax: Infinity, scanBytesMax: LAST_BYTES_MAX }
    const read = await this.scan(partition, {
      fromOffset,
      ...limits,
      isBackward: true,
      signal: undefined,
      holder,
    })
    const missing = read.batches.reduce((left, { recordCount }) => left - recordCount, count)
    return Math.max(read.logStart, read.nextOffset - missing)
  }

  /** Queues and runs a filtered or backward read of the partition. Fails with 'overloaded' if the queue is full. */
  scan(partition: Partition, request: ScanRequest): Promise<ReadResult> {
    const { localStart, logStart } = partition
    const first = request.fromOffset - Number(request.isBackward === true)
    const isArchived = localStart > logStart && first < localStart
    // A backward scan stops where the archive begins. Its reader continues with another, in the other queue.
    if (request.isBackward === true && localStart > logStart && !isArchived)
      request = { ...request, untilOffset: Math.max(request.untilOffset ?? 0, localStart) }
    return (isArchived ? this.archiveQueue : this.queue).run(request.holder ?? OWN_WORK, async () => {
      const { highWatermark, isCurrent } = partition
      // A reader may be positioned beyond the start of an open transaction. A backward scan skips that range like a gap.
      if (request.isBackward === true && request.fromOffset > highWatermark)
        request = { ...request, fromOffset: highWatermark }
      const scan = new RecordScan(request, this.#tools)
      const walk = new Walk(scan, partition, request, this.#index)
      await (scan.isBackward ? walk.backward() : walk.forward(highWatermark))
      const read = { ...scan.result(), logStart: partition.logStart, highWatermark }
      return isCurrent ? read : { ...read, isPartial: true }
    })
  }
}

/** Chooses which records a scan looks at, and reads them. */
class Walk {
  readonly #scan: RecordScan
  readonly #partition: Partition
  readonly #request: ScanRequest
  readonly #index: KeyOffsets | undefined
  /** The batch that was last loaded to check a single offset. It is kept because the next offset may be in it too. */
  #batch: CommittedBatch | undefined

  constructor(scan: RecordScan, partition: Partition, request: ScanRequest, index: KeyOffsets | undefined) {
    this.#scan = scan
    this.#partition = partition
    this.#request = request
    this.#index = scan.matcher?.isByKeys === true ? index : undefined
  }

  async forward(highWatermark: number): Promise<void> {
    const { fromOffset, untilOffset = Infinity, candidates } = this.#request
    this.#partition.checkReadable(fromOffset)
    const goal = Math.max(fromOffset, Math.min(untilOffset, highWatermark))
    if (candidates !== undefined) {
      const known = candidates.filter((offset) => offset < goal)
      if (await this.#lookAtEach(known, false)) this.#scan.position = goal
      return
    }
    await this.#useIndex(Math.max(fromOffset, Math.min(goal, this.#indexedEnd)))
    while (this.#scan.position < goal && !this.#scan.isOver) {
      const from = this.#scan.position
      const { batches, nextOffset } = await this.#read(from, goal - from)
      if (nextOffset <= from) return
      await this.#scan.cover(batches, Math.min(goal, nextOffset))
    }
  }

  async backward(): Promise<void> {
    const { fromOffset, untilOffset = 0 } = this.#request
    const goal = Math.min(fromOffset, Math.max(untilOffset, this.#partition.logStart))
    try {
      await this.#stepBack(Math.min(fromOffset, Math.max(goal, this.#indexedEnd)))
      await this.#useIndex(goal)
      await this.#stepBack(goal)
    } catch (error) {
      // If a trim has overtaken the scan, end with what was found: the older records are no longer part of the log.
      if (!hasCode(error, 'offset-trimmed')) throw error
    }
  }

  get #indexedEnd(): number {
    return this.#index?.coveredEnd(this.#partition) ?? 0
  }

  /** Scans backwards to `goal`. The log can only be read forwards, so this reads ranges of offsets, each before the previous one. */
  async #stepBack(goal: number): Promise<void> {
    const scan = this.#scan
    for (let width = FIRST_WIDTH; scan.position > goal && !scan.isOver;) {
      const low = Math.max(goal, scan.position - width)
      const batches: CommittedBatch[] = []
      let [reached, bytes] = [low, 0]
      while (reached < scan.position && bytes < 4 * SCAN_STEP.bytesMax) {
        const read = await this.#read(reached, scan.position - reached)
        if (read.nextOffset <= reached) return
        reached = read.nextOffset
        batches.push(...read.batches)
        for (const { byteLength } of read.batches) bytes += byteLength
      }
      if (reached < scan.position) {
        // The offset range was too large for one step: retry with at most half of it. The discarded bytes do not count against the scan's
        // limit, or the scan could reach that limit without having advanced.
        width = Math.max(1, Math.floor(Math.min((scan.position - low) / 2, reached - low)))
        continue
      }
      await scan.cover(batches, Math.max(goal, Math.min(low, batches[0]?.baseOffset ?? low)))
      if (bytes < SCAN_STEP.bytesMax) width *= 2
    }
  }

  /** Advances the scan to `goal` by using the key index. Stops early if the scan is over, or the index does not cover the range. */
  async #useIndex(goal: number): Promise<void> {
    const scan = this.#scan
    const { isBackward } = scan
    while (this.#index !== undefined && scan.position !== goal && !scan.isOver) {
      const [low, high] = isBackward ? [goal, scan.position] : [scan.position, goal]
      const countMax = Math.max(CANDIDATES.min, Math.min(CANDIDATES.max, scan.recordsLeft))
      const { selection, holder } = this.#request
      const query = { keys: selectedKeys(selection!), low, high, isBackward, countMax, holder }
      const offsets = await this.#index.find(this.#partition, query)
      if (offsets === undefined) return
      if ((await this.#lookAtEach(offsets, true)) && offsets.length < countMax) scan.position = goal
    }
  }

  /** Loads and tests the record at each offset. Returns false if the scan had to stop before it had tested them all. */
  async #lookAtEach(offsets: readonly number[], chargesBatches: boolean): Promise<boolean> {
    const scan = this.#scan
    for (const offset of offsets) {
      if (scan.isOver) return false
      let loadedBytes = 0
      if (this.#batch === undefined || offset < this.#batch.baseOffset || offset >= this.#batch.endOffset) {
        const { batches, nextOffset } = await this.#read(offset, 1)
        if (nextOffset <= offset) return false
        this.#batch = batches[0]
        loadedBytes = this.#batch?.byteLength ?? 0
      }
      await scan.coverCandidate(this.#batch === undefined ? [] : [this.#batch], offset)
      if (scan.position !== (scan.isBackward ? offset : offset + 1)) return false
      if (chargesBatches) scan.charge(loadedBytes)
    }
    return true
  }

  #read(fromOffset: number, offsetCount: number): Promise<ReadResult> {
    const { signal, holder } = this.#request
    const recordsMax = Math.min(SCAN_STEP.recordsMax, offsetCount)
    const bytesMax = offsetCount === 1 ? 1 : SCAN_STEP.bytesMax
    return this.#partition.read({ fromOffset, recordsMax, bytesMax, waitMs: 0, signal, holder })
  }
}
