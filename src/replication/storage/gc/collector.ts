import { inParts } from '../../../base/collections.ts'
import type { GroupId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import type { DiskSpace } from '../folder.ts'
import type { LogIndex } from '../index/log-index.ts'
import { encodeFloor, readGarbage, type Floor } from '../index/rows.ts'
import type { KeyValue } from '../key-value.ts'
import { FLOOR_KEY, garbageKey, groupRange, INDEX_TAG, numberOf, recordKey } from '../keys.ts'
import type { StoreTuning } from '../options.ts'
import { TABLE_BYTES, type Reclaimer } from './reclaimer.ts'

/** Minimum size of a journal record: its key plus the header of a value with one entry. */
const RECORD_BYTES_MIN = 80
/**
 * A "window" is a range of the journal that is compacted at once, and each costs a flush of LevelDB's write buffer. To keep up with writes,
 * a window grows to an eighth of the new garbage, up to eight times its normal size. Garbage left by earlier passes does not count: it is
 * spread thinly among live records, which would hide the dense ranges in a large window.
 */
const WINDOW_SHARE = 1 / 8
const WINDOW_GROWTH_MAX = 8
/** A new pass starts when the new garbage reaches this share of the garbage that the last pass left. */
const GROWTH_SHARE = 1 / 4
/** While space is short, a window needs only this part of the usual share of garbage. */
const SHORT_SPACE_FACTOR = 1 / 4
/** Appends wait while one batch deletes this many pages of garbage. */
const DELETED_PAGES_MAX = 8
/** Maximum number of deleted groups whose index ranges are compacted explicitly. LevelDB compacts the others later. */
const FREED_GROUPS_MAX = 64

export interface CollectorOptions {
  readonly reclaimer: Reclaimer
  readonly tuning: StoreTuning
  /** The number of existing groups, and the LSN at which that number is valid. */
  readonly countGroups: () => { readonly groupCount: number; readonly lastLsn: number }
  readonly durableLsn: () => number
  /** Called after the collector has buffered changes to the index, so that they get flushed. */
  readonly onChange: () => void
  /** Called when a pass fails. Collection then stops until a restart, because the index's list of garbage may be wrong. */
  readonly onStopped: (error: unknown) => void
}

interface Window {
  readonly fromLsn: number
  readonly toLsn: number
  /** LSNs of the garbage records, ascending. */
  readonly lsns: readonly number[]
  /** Keys of the index rows that mark these records as garbage, including damaged rows. */
  readonly rowKeys: readonly Uint8Array[]
  readonly garbageBytes: number
  /** Size of the LSN range on disk, including garbage. */
  readonly bytes: number
}

/**
 * Deletes superseded journal records and reclaims their disk space (rules J3 and J4 in ../DESIGN.md). A deleted key takes up space until
 * LevelDB rewrites its file. The collector works on one LSN range ("window") at a time, so that writes never stall for long. It frees a
 * window if enough of it is garbage, and deletes the index rows that list the garbage last, so that the work is repeated after a crash.
 * Before deleting, it persists the "floor", the highest LSN that may be missing, so a gap above that always means damage. The floor never
 * exceeds the LSN that the index has in synced tables, and stays below the newest record.
 */
export class GarbageCollector {
  /** Whether the journal may hold garbage that the index does not list, as after a power failure. An explicit purge then scans for it. */
  mayHaveLeaks = true
  readonly #index: LogIndex
  readonly #options: CollectorOptions
  #floor: Floor
  /** Whether the next pass needs no new garbage. At first, the amount that the previous process has left is unknown. */
  #isRequested = true
  #isSpaceShort = false
  /** Garbage that the last pass found but did not free. */
  #left = { count: 0, bytes: 0 }
  readonly #freedGroups: GroupId[] = []
  #running: Promise<void> | undefined
  readonly #reclaimer: Reclaimer

  constructor(index: LogIndex, floor: Floor, options: CollectorOptions) {
    this.#index = index
    this.#floor = floor
    this.#options = options
    this.#reclaimer = options.reclaimer
  }

  /** Starts a background pass if there is enough garbage. Call it after an index batch. */
  startWhenDue(): void {
    if (this.#running !== undefined || this.#reclaimer.isStopped || !this.#isDue) return
    this.#running = this.#collect()
      .catch((error: unknown) => {
        this.#reclaimer.stop()
        this.#options.onStopped(error)
      })
      .finally(() => (this.#running = undefined))
  }

  /** Garbage may wait for its neighbours to expire only while the disk has twice as much room left. */
  noticeSpace({ full, freeBytes, reserveBytes = 0 }: DiskSpace): void {
    const wasShort = this.#isSpaceShort
    this.#isSpaceShort = full || freeBytes - reserveBytes < 2 * this.#left.bytes
    if (!this.#isSpaceShort) return
    this.#isRequested ||= !wasShort
    this.startWhenDue()
  }

  /** Requests a compaction of the group's index ranges, in which the next index batch deletes many rows. */
  addFreedGroup(group: GroupId): void {
    if (this.#freedGroups.length < FREED_GROUPS_MAX) this.#freedGroups.push(group)
  }

  /** Stops collecting. Resolves when the journal range that is being compacted is finished. */
  async stop(): Promise<void> {
    this.#reclaimer.stop()
    await this.#running
  }

  get #isDue(): boolean {
    const { sweepCountMin, sweepBytesMin } = this.#options.tuning
    const { count, bytes } = this.#index.newGarbage
    return (
      this.#isRequested ||
      this.#freedGroups.length > 0 ||
      count >= Math.max(sweepCountMin, this.#left.count * GROWTH_SHARE) ||
      bytes >= Math.max(sweepBytesMin, this.#left.bytes * GROWTH_SHARE)
    )
  }

  async #collect(): Promise<void> {
    this.#isRequested = false
    const newBytes = this.#index.newGarbage.bytes
    this.#index.newGarbage = { count: 0, bytes: 0 }
    const left = { count: 0, bytes: 0 }
    await this.#reclaimer.inTurn(() => this.#compactFreedGroups())
    // Size each journal range to compact by the new garbage, including what appears during this pass: with a short retention, most of it.
    const windowBytes = () => this.#windowBytes(newBytes + this.#index.newGarbage.bytes)
    await this.#eachWindow(windowBytes, async (window) => {
      const shareMin = this.#options.tuning.sweepShareMin * (this.#isSpaceShort ? SHORT_SPACE_FACTOR : 1)
      if (window.garbageBytes >= window.bytes * shareMin) return await this.#free(window)
      left.count += window.lsns.length
      left.bytes += window.garbageBytes
    })
    this.#left = left
  }

  /** Frees all records that the index lists as garbage, however sparse they are. Returns the live bytes that this has rewritten. */
  async freeAll(): Promise<number> {
    let liveBytes = 0
    await this.#eachWindow(
      () => this.#options.tuning.sweepWindowBytes,
      async (window) => {
        const bytes = await this.#reclaimer.bytesOf(window.fromLsn, window.lsns.at(-1) ?? window.fromLsn)
        liveBytes += Math.max(0, bytes - window.garbageBytes) + TABLE_BYTES
        await this.#free(window)
      },
    )
    this.#left = { count: 0, bytes: 0 }
    return liveBytes
  }

  async #eachWindow(windowBytes: () => number, take: (window: Window) => Promise<void>): Promise<void> {
    const lastLsn = Math.min(this.#index.flushedLsn, this.#options.durableLsn() - 1)
    for (let fromLsn = 1; fromLsn <= lastLsn && !this.#reclaimer.isStopped;) {
      const from = fromLsn
      fromLsn = await this.#reclaimer.inTurn(async () => {
        const window = await this.#nextWindow(from, lastLsn, windowBytes())
        if (window !== undefined) await take(window)
        return (window?.toLsn ?? lastLsn) + 1
      })
    }
  }

  #windowBytes(garbageBytes: number): number {
    const { sweepWindowBytes } = this.#options.tuning
    return Math.min(
      Math.max(sweepWindowBytes, garbageBytes * WINDOW_SHARE),
      sweepWindowBytes * WINDOW_GROWTH_MAX,
    )
  }

  /** Returns the next journal range to consider for compaction. It starts with the first garbage record at or after `fromLsn`. */
  async #nextWindow(fromLsn: number, lastLsn: number, windowBytes: number): Promise<Window | undefined> {
    const { sweepCountMax, sweepWindowCountMax } = this.#options.tuning
    const first = (await this.#garbage(fromLsn, lastLsn, 1))[0]
    if (first === undefined) return undefined
    const start = numberOf(first.key)
    let toLsn = lastLsn
    let bytes = await this.#reclaimer.bytesOf(start, toLsn)
    while (bytes > windowBytes && toLsn > start) {
      toLsn = start + Math.floor((toLsn - start) / 2)
      bytes = await this.#reclaimer.bytesOf(start, toLsn)
    }
    const measuredLsn = toLsn
    const lsns: number[] = []
    const rowKeys: Uint8Array[] = []
    let garbageBytes = 0
    for (let from = start; from <= toLsn;) {
      const page = await this.#garbage(from, toLsn, sweepCountMax)
      for (const { key, value } of page) {
        rowKeys.push(key)
        const valueBytes = readGarbage(key, value)
        // Never delete a record because of a damaged row. The next index rebuild finds the garbage again.
        if (valueBytes === undefined) continue
        lsns.push(numberOf(key))
        garbageBytes += Math.max(valueBytes, RECORD_BYTES_MIN)
      }
      from = page.length < sweepCountMax ? toLsn + 1 : numberOf(page.at(-1)?.key ?? recordKey(toLsn)) + 1
      if (rowKeys.length >= sweepWindowCountMax) toLsn = from - 1
    }
    // If `sweepWindowCountMax` cut the LSN range short, measure its size on disk again. Otherwise its share of garbage would seem too low.
    if (toLsn < measuredLsn) bytes = await this.#reclaimer.bytesOf(start, toLsn)
    return { fromLsn: start, toLsn, lsns, rowKeys, garbageBytes, bytes }
  }

  async #free(window: Window): Promise<void> {
    await this.#reclaimer.yieldToWrites()
    if (this.#reclaimer.isStopped) return
    const toLsn = window.lsns.at(-1) ?? window.fromLsn
    if (toLsn > this.#floor.lsn) await this.#raiseFloor()
    invariant(toLsn <= this.#floor.lsn, 'Only records at or below the floor are deleted.', toLsn)
    for (const lsns of inParts(window.lsns, this.#options.tuning.sweepCountMax * DELETED_PAGES_MAX))
      await this.#reclaimer.amend(lsns.map((lsn) => ({ type: 'del', key: recordKey(lsn) })))
    await this.#reclaimer.reclaim({ fromLsn: window.fromLsn, toLsn })
    if (window.lsns.length < window.rowKeys.length) this.mayHaveLeaks = true
    this.#index.pending.addOperations(window.rowKeys.map((key) => ({ type: 'del', key })))
    this.#options.onChange()
  }

  async #compactFreedGroups(): Promise<void> {
    for (const group of this.#freedGroups.splice(0)) {
      for (const tag of [INDEX_TAG.RUN, INDEX_TAG.LOCATION, INDEX_TAG.MACHINE]) {
        if (this.#reclaimer.isStopped) return
        await this.#reclaimer.compact(this.#index.base, groupRange(tag, group))
      }
    }
  }

  #garbage(fromLsn: number, toLsn: number, countMax: number): ReturnType<KeyValue['scan']> {
    return this.#index.base.scan({ from: garbageKey(fromLsn), below: garbageKey(toLsn + 1), countMax })
  }

  /** Raises the floor as far as possible, because making the index durable rewrites a part of it. */
  async #raiseFloor(): Promise<void> {
    await this.#index.settle()
    const lsn = Math.min(this.#index.settled.lsn, this.#options.durableLsn() - 1)
    const { groupCount, lastLsn } = this.#options.countGroups()
    const floor = { lsn, groupCount, atLsn: lastLsn }
    await this.#reclaimer.amend([{ type: 'put', key: FLOOR_KEY, value: encodeFloor(FLOOR_KEY, floor) }])
    this.#floor = floor
  }
}
