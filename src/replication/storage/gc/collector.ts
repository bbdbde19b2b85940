import type { GroupId } from '../../../base/ids.ts'
import type { LogIndex } from '../index/log-index.ts'
import { encodeFloor, readGarbage, type Floor } from '../index/rows.ts'
import type { JournalWriter } from '../journal/journal-writer.ts'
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
/** Maximum number of deleted groups whose index ranges are compacted explicitly. LevelDB compacts the others later. */
const FREED_GROUPS_MAX = 64

export interface CollectorOptions {
  readonly reclaimer: Reclaimer
  readonly tuning: StoreTuning
  /** The number of existing groups, and the LSN at which that number is valid. */
  readonly countGroups: () => { readonly groupCount: number; readonly lastLsn: number }
  readonly durableLsn: () => number
  readonly writer: JournalWriter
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
  readonly #journal: KeyValue
  readonly #index: LogIndex
  readonly #options: CollectorOptions
  #floor: Floor
  /** True until the first pass, because the amount of garbage left by the previous process is unknown. */
  #isUncounted = true
  /** Garbage that the last pass found but did not free. */
  #left = { count: 0, bytes: 0 }
  readonly #freedGroups: GroupId[] = []
  #running: Promise<void> | undefined
  readonly #reclaimer: Reclaimer

  constructor(journal: KeyValue, index: LogIndex, floor: Floor, options: CollectorOptions) {
    this.#journal = journal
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
      this.#isUncounted ||
      this.#freedGroups.length > 0 ||
      count >= Math.max(sweepCountMin, this.#left.count * GROWTH_SHARE) ||
      bytes >= Math.max(sweepBytesMin, this.#left.bytes * GROWTH_SHARE)
    )
  }

  async #collect(): Promise<void> {
    this.#isUncounted = false
    const newBytes = this.#index.newGarbage.bytes
    this.#index.newGarbage = { count: 0, bytes: 0 }
    const left = { count: 0, bytes: 0 }
    const hasGarbage = (await this.#garbage(1, this.#options.durableLsn(), 1)).length > 0
    if (!hasGarbage && this.#freedGroups.length === 0) return
    const floorLsn = await this.#prepare()
    // Size each journal range to compact by the new garbage, including what appears during this pass: with a short retention, most of it.
    const windowBytes = () => this.#windowBytes(newBytes + this.#index.newGarbage.bytes)
    await this.#eachWindow(floorLsn, windowBytes, async (window) => {
      if (window.garbageBytes >= window.bytes * this.#options.tuning.sweepShareMin)
        return await this.#free(window, floorLsn)
      left.count += window.lsns.length
      left.bytes += window.garbageBytes
    })
    this.#left = left
  }

  /** Frees all records that the index lists as garbage, however sparse they are. Returns the live bytes that this has rewritten. */
  async freeAll(): Promise<number> {
    const floorLsn = await this.#prepare()
    let liveBytes = 0
    await this.#eachWindow(
      floorLsn,
      () => this.#options.tuning.sweepWindowBytes,
      async (window) => {
        const bytes = await this.#bytesOf(window.fromLsn, window.lsns.at(-1) ?? window.fromLsn)
        liveBytes += Math.max(0, bytes - window.garbageBytes) + TABLE_BYTES
        await this.#free(window, floorLsn)
      },
    )
    this.#left = { count: 0, bytes: 0 }
    return liveBytes
  }

  /** Flushes the index and the journal to disk before a pass. Returns the highest LSN that may be deleted. */
  #prepare(): Promise<number> {
    return this.#reclaimer.inTurn(async () => {
      await this.#index.settle()
      await this.#compactFreedGroups()
      const floorLsn = Math.min(this.#index.settled.lsn, this.#options.durableLsn() - 1)
      // Flush first: LevelDB frees a value's space only if the value was in a table file before its delete was written.
      await this.#reclaimer.flush(this.#journal)
      return floorLsn
    })
  }

  async #eachWindow(
    floorLsn: number,
    windowBytes: () => number,
    take: (window: Window) => Promise<void>,
  ): Promise<void> {
    for (let fromLsn = 1; fromLsn <= floorLsn && !this.#reclaimer.isStopped;) {
      const from = fromLsn
      fromLsn = await this.#reclaimer.inTurn(async () => {
        const window = await this.#nextWindow(from, floorLsn, windowBytes())
        if (window !== undefined) await take(window)
        return (window?.toLsn ?? floorLsn) + 1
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
  async #nextWindow(fromLsn: number, floorLsn: number, windowBytes: number): Promise<Window | undefined> {
    const { sweepCountMax, sweepWindowCountMax } = this.#options.tuning
    const first = (await this.#garbage(fromLsn, floorLsn, 1))[0]
    if (first === undefined) return undefined
    const start = numberOf(first.key)
    let toLsn = floorLsn
    let bytes = await this.#bytesOf(start, toLsn)
    while (bytes > windowBytes && toLsn > start) {
      toLsn = start + Math.floor((toLsn - start) / 2)
      bytes = await this.#bytesOf(start, toLsn)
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
    if (toLsn < measuredLsn) bytes = await this.#bytesOf(start, toLsn)
    return { fromLsn: start, toLsn, lsns, rowKeys, garbageBytes, bytes }
  }

  async #free(window: Window, floorLsn: number): Promise<void> {
    await this.#reclaimer.yieldToWrites()
    if (this.#reclaimer.isStopped) return
    await this.#raiseFloor(floorLsn)
    const { sweepCountMax } = this.#options.tuning
    await this.#reclaimer.supersede(async () => {
      for (let at = 0; at < window.lsns.length; at += sweepCountMax)
        await this.#options.writer.delete(window.lsns.slice(at, at + sweepCountMax).map(recordKey))
    })
    await this.#reclaimer.reclaim({ fromLsn: window.fromLsn, toLsn: window.lsns.at(-1) ?? window.fromLsn })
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

  #bytesOf(fromLsn: number, toLsn: number): Promise<number> {
    return this.#journal.sizeOf({ from: recordKey(fromLsn), below: recordKey(toLsn + 1) })
  }

  async #raiseFloor(lsn: number): Promise<void> {
    if (lsn <= this.#floor.lsn) return
    const { groupCount, lastLsn } = this.#options.countGroups()
    const floor = { lsn, groupCount, atLsn: lastLsn }
    await this.#options.writer.put(FLOOR_KEY, encodeFloor(FLOOR_KEY, floor))
    this.#floor = floor
  }
}
