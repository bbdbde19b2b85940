import type { Entry } from '../../../consensus/paxos/state.ts'
import type { GroupId, Slot } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { GroupIncarnations } from '../gc/group-incarnations.ts'
import { firstSlotOf, type GroupLog } from '../index/group-log.ts'
import type { IndexGuard } from '../index/index-guard.ts'
import type { LogIndex } from '../index/log-index.ts'
import { decodeRecord } from '../journal/journal-record.ts'
import type { KeyValue } from '../key-value.ts'
import { recordKey } from '../keys.ts'
import type { DamageReport, BatchLocation } from '../log-store.ts'
import type { StoreOptions } from '../options.ts'
import { DamagedEntryError, groupGone, TrimmedSlotError } from '../storage-errors.ts'
import { isDamaged, LargeRecords, readSlots, readValue, type ReadSlot } from './entry-reader.ts'
import { KeptRows } from './kept-rows.ts'
import { findTime, readLocations } from './location-reader.ts'
import { readPart, type PartId } from './part-reader.ts'
import { chainAt, slotAfter, type RunSlice, type SlotRange } from './run-reader.ts'

/** The read half of `JournaledStore`. It reports damaged data and never returns it. */
export abstract class StoreReader {
  protected readonly index: LogIndex
  protected readonly incarnations = new GroupIncarnations()
  protected abstract readonly guard: IndexGuard
  protected isRecovered = false
  readonly #journal: KeyValue
  readonly #onDamaged: StoreOptions['onDamaged']
  readonly #largeRecords = new LargeRecords()
  readonly #keptRuns = new KeptRows<RunSlice>(({ last }) => last + 1)
  readonly #keptLocations = new KeptRows<BatchLocation>(
    ({ baseOffset, recordCount }) => baseOffset + recordCount,
  )

  constructor(journal: KeyValue, index: LogIndex, onDamaged: StoreOptions['onDamaged']) {
    this.#journal = journal
    this.index = index
    this.#onDamaged = onDamaged
  }

  wasDeleted(group: GroupId): boolean {
    return this.incarnations.isDeleted(group)
  }

  retiredAt(group: GroupId): number {
    return this.incarnations.minConfigurationOf(group)
  }

  indexedOffset(group: GroupId): number {
    return this.index.groups.get(this.incarnations.numberOf(group))?.applied.nextOffset ?? 0
  }

  firstSlot(group: GroupId): Slot | undefined {
    return this.index.groups.get(this.incarnations.numberOf(group))?.state?.logStart.slot
  }

  groupBytes(group: GroupId): number {
    return this.index.groups.get(this.incarnations.numberOf(group))?.bytes ?? 0
  }

  readChain(group: GroupId, slot: Slot): Promise<number | undefined> {
    return this.#read(group, undefined, async (log) =>
      slot < firstSlotOf(log) - 1 || slot > log.applied.slot
        ? undefined
        : await chainAt(this.index, log, slot),
    )
  }

  /** Runs a read of one group. Rows that disappear because of a concurrent deletion, trim or truncation do not count as damage. */
  async #read<T>(group: GroupId, whenUnknown: T, read: (log: GroupLog) => Promise<T>): Promise<T> {
    const { index, guard, incarnations } = this
    invariant(this.isRecovered, 'A store recovers before it is read.')
    if (incarnations.hasEnded(group)) throw groupGone(group)
    const number = incarnations.numberOf(group)
    const log = index.groups.get(number)
    if (log === undefined) return whenUnknown
    const firstSlot = firstSlotOf(log)
    for (;;) {
      const { cutLsn } = log
      try {
        return await read(log)
      } catch (error) {
        if (incarnations.hasEnded(group) || incarnations.numberOf(group) !== number)
          throw groupGone(group, error)
        if (firstSlotOf(log) !== firstSlot)
          throw new TrimmedSlotError(group, firstSlotOf(log), { cause: error })
        // Unchosen entries may be replaced during the read. Retry to get the new ones.
        if (log.cutLsn !== cutLsn && error instanceof DamagedEntryError) continue
        guard.notice(error)
        throw error
      }
    }
  }

  async readEntries(group: GroupId, from: Slot, to: Slot, bytesMax: number): Promise<readonly Entry[]> {
    const entries: Entry[] = []
    for (const slot of await this.readSlots(group, { from, to, bytesMax }, this.#keptRuns)) {
      if (!isDamaged(slot)) {
        entries.push(slot)
        continue
      }
      if (entries.length === 0) throw new DamagedEntryError(group, slot.slot, 'it fails its checksum')
      break
    }
    return entries
  }

  /** Returns all slots in the range, including damaged ones, which it also reports. */
  async readSlots(group: GroupId, range: SlotRange, kept?: KeptRows<RunSlice>): Promise<readonly ReadSlot[]> {
    return await this.#read(group, [], async (log) => {
      const firstSlot = firstSlotOf(log)
      if (range.from < firstSlot) throw new TrimmedSlotError(group, firstSlot)
      const { cutLsn } = log
      // A check for damage keeps nothing, because it must see the disk.
      const large = kept && this.#largeRecords
      const slots = await readSlots({ journal: this.#journal, index: this.index, log, kept, large }, range)
      const damaged = slots.filter(isDamaged)
      const [first] = damaged
      if (first === undefined) return slots
      this.#largeRecords.clear()
      if (log.cutLsn !== cutLsn) throw new DamagedEntryError(group, first.slot, 'it was replaced meanwhile')
      if (firstSlotOf(log) !== firstSlot) throw new TrimmedSlotError(group, firstSlotOf(log))
      this.#report({ group, entries: damaged, isStateLost: false })
      return slots
    })
  }

  async readPart(group: GroupId, slot: Slot, part: number): Promise<Uint8Array | undefined> {
    return await this.#read(group, undefined, (log) =>
      readPart(this.#journal, this.index, log, { slot, part }),
    )
  }

  /** Counts the unreadable parts of the group's current checkpoints. */
  async countDamagedParts(group: GroupId): Promise<number> {
    return await this.#read(group, 0, async (log) => {
      let count = 0
      const named = log.state === undefined ? [] : [log.state.logStart, ...log.state.checkpoints]
      for (const { slot, partCount } of named) {
        for (let part = 0; part < partCount; part++)
          if (!(await this.#isPartIntact(log, { slot, part }))) count++
      }
      return count
    })
  }

  /** Whether a checkpoint part is readable. Also true if its checkpoint was dropped during the read, so that it may be missing. */
  async #isPartIntact(log: GroupLog, id: PartId): Promise<boolean> {
    try {
      if ((await readPart(this.#journal, this.index, log, id)) !== undefined) return true
    } catch (error) {
      if (!(error instanceof DamagedEntryError)) throw error
      this.guard.notice(error)
    }
    const { state } = log
    return state === undefined || ![state.logStart, ...state.checkpoints].some(({ slot }) => slot === id.slot)
  }

  async findTime(
    group: GroupId,
    timeMs: number,
    timeOf?: (location: BatchLocation) => number,
  ): Promise<BatchLocation | undefined> {
    return await this.#read(group, undefined, (log) => findTime(this.index, log, timeMs, timeOf))
  }

  async findBytes(group: GroupId, bytes: number): Promise<BatchLocation | undefined> {
    return await this.#read(group, undefined, async (log) => {
      // Reuse the binary search by time to search by slot: slots, like times, rise with offsets.
      return findTime(this.index, log, await slotAfter(this.index, log, bytes), (location) => location.slot)
    })
  }

  async readLocations(group: GroupId, offset: number, countMax: number): Promise<readonly BatchLocation[]> {
    return await this.#read(group, [], async (log) => {
      const load = (count = countMax) => readLocations(this.index, log, offset, count)
      const locations = await this.#keptLocations.find(log, {
        from: offset,
        slotCount: countMax,
        isEnough: ({ length }) => length >= countMax,
        load,
        loadAhead: load,
      })
      return locations.slice(0, countMax)
    })
  }

  /** Whether the journal record with the group's newest ballots and configuration is still readable. Reports damage if not. */
  async checkState(group: GroupId): Promise<boolean> {
    return await this.#read(group, true, async (log) => {
      const { stateLsn } = log
      const key = recordKey(stateLsn)
      const value = await readValue(this.#journal, key)
      const record = value === undefined ? undefined : decodeRecord(key, value)
      const isHeld = record?.kind === 'persist' && record.group === log.group && record.state !== undefined
      // A missing record is no damage if the group's state was written again meanwhile: the old record may have been garbage-collected.
      if (isHeld || log.stateLsn !== stateLsn) return true
      this.#report({ group, entries: [], isStateLost: true })
      return false
    })
  }

  #report(report: DamageReport): void {
    if (!this.incarnations.hasEnded(report.group)) this.#onDamaged?.(report)
  }
}
