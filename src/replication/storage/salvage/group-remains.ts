import { NO_SLOT, type GroupId, type Slot } from '../../../base/ids.ts'
import type { Entry, StateRecord } from '../../../consensus/paxos/state.ts'
import { groupOfIncarnation } from '../gc/group-incarnations.ts'
import { decodeRows } from '../index/checkpoint-rows.ts'
import { readLocationRow } from '../index/location-rows.ts'
import { readMachineRows } from '../index/machine-rows.ts'
import type { AppliedProgress, Head } from '../index/rows.ts'
import {
  decodeRecord,
  encodePersist,
  entryOf,
  linksTo,
  partsOf,
  type PersistRecord,
  type RowsRecord,
} from '../journal/journal-record.ts'
import { scanPages, type KeyValue, type WriteOperation } from '../key-value.ts'
import { groupRange, INDEX_TAG } from '../keys.ts'
import type { BatchLocation, Row } from '../log-store.ts'

/** A state machine after one slot. */
export interface MachineImage {
  readonly applied: AppliedProgress & { readonly slot: Slot }
  readonly rows: readonly Row[]
}

export interface SalvageDatabases {
  /** The entries and checkpoint parts that were found, by group, slot, part and LSN. */
  readonly found: KeyValue
  /** A copy of the store's index, which is empty if that is damaged. */
  readonly index: KeyValue
}

/** An entry is stored as if it were this part of a checkpoint. */
const AS_ENTRY = 2 ** 32
const PAGE_COUNT = 1_024

/** What a damaged store still holds of one replica. Journal records may be added in any order: the newest decides. */
export class GroupRemains {
  readonly group: GroupId
  /** Undefined if every state record is lost. */
  state: StateRecord | undefined
  lastSlot = NO_SLOT
  /** The highest slot that is known to be chosen. */
  known = NO_SLOT
  /** How far the index has applied the log, if it can be trusted. */
  applied: AppliedProgress | undefined
  readonly #incarnation: GroupId
  readonly #databases: SalvageDatabases
  #stateLsn = 0
  #endLsn = 0
  #isComplete: Promise<boolean> | undefined

  constructor(incarnation: GroupId, databases: SalvageDatabases) {
    this.group = groupOfIncarnation(incarnation)
    this.#incarnation = incarnation
    this.#databases = databases
  }

  addHead({ state, stateLsn, lastSlot, lastLsn }: Head): void {
    this.#noteState(stateLsn, state)
    this.#noteEnd(lastLsn, lastSlot as Slot)
  }

  /** Returns the writes that the caller must make to the database `found`. */
  addRecord(lsn: number, record: PersistRecord | RowsRecord): WriteOperation[] {
    if (record.kind === 'rows')
      return [{ type: 'put', key: this.#key(record.slot, record.part, lsn), value: record.bytes }]
    const { state, entries, isRepair, known } = record
    if (state !== undefined) this.#noteState(lsn, state)
    if (!isRepair) this.#noteEnd(lsn, entries.at(-1)?.slot ?? state!.lastSlot)
    if (known > this.known) this.known = known
    return entries.map((stored) => {
      const entry = entryOf(record, stored)
      // A damaged entry gets an empty value, which hides the entries that it replaced, but not an intact copy of itself.
      if (entry === undefined)
        return { type: 'put', key: this.#key(stored.slot, AS_ENTRY, lsn), value: Buffer.alloc(0) }
      const key = this.#key(stored.slot, AS_ENTRY, lsn, 1)
      return {
        type: 'put',
        key,
        value: encodePersist(key, this.group, 0, partsOf([{ kind: 'entry', entry }])),
      }
    })
  }

  /** Undefined if the entry is lost. An entry that its successor does not continue was replaced by a write that is lost. */
  async entry(slot: number): Promise<Entry | undefined> {
    const [entry, next] = await Promise.all([this.#entry(slot), this.#entry(slot + 1)])
    return entry !== undefined && (next === undefined || linksTo(entry.chain, next)) ? entry : undefined
  }

  /** The entries after a slot, up to the first one that is lost. */
  async *entriesAfter(slot: number): AsyncGenerator<Entry> {
    for (
      let entry = await this.entry(slot + 1);
      entry !== undefined;
      entry = await this.entry(entry.slot + 1)
    )
      yield entry
  }

  /** Whether the log has its checkpoint and all its entries. */
  isComplete(): Promise<boolean> {
    return (this.#isComplete ??= this.#checkComplete())
  }

  async #checkComplete(): Promise<boolean> {
    const start = await this.checkpoint()
    if (start === undefined) return false
    let { slot } = start.applied
    for await (const entry of this.entriesAfter(slot)) slot = entry.slot
    return slot === this.lastSlot
  }

  /** The state machine at the start of the log. Undefined if a part of it is lost. */
  async checkpoint(): Promise<MachineImage | undefined> {
    if (this.state === undefined) return undefined
    const { slot, partCount, offset: nextOffset, lastAppendedAtMs, logBytes } = this.state.logStart
    const parts: Uint8Array[] = []
    while (parts.length < partCount) {
      const part = await this.#newest(slot, parts.length)
      if (part === undefined) return undefined
      parts.push(part.value)
    }
    return {
      applied: { slot: (slot - 1) as Slot, nextOffset, lastAppendedAtMs, logBytes },
      rows: decodeRows(parts),
    }
  }

  /** The latest state that has survived: that of the index, which may be past lost entries, or of the checkpoint, or else an empty one. */
  async latestImage(): Promise<MachineImage> {
    const { applied, state } = this
    if (applied !== undefined && applied.slot >= (state?.logStart.slot ?? 1) - 1) {
      const rows = await readMachineRows(this.#databases.index, this.#incarnation)
      return { applied: { ...applied, slot: applied.slot as Slot }, rows }
    }
    const nothing = { slot: NO_SLOT, nextOffset: 0, lastAppendedAtMs: 0, logBytes: 0 }
    return (await this.checkpoint()) ?? { applied: nothing, rows: [] }
  }

  /** The offsets that the index has for the slots, in ascending order. */
  async *locations(): AsyncGenerator<BatchLocation> {
    const scan = { ...groupRange(INDEX_TAG.LOCATION, this.#incarnation), countMax: PAGE_COUNT }
    for await (const page of scanPages(this.#databases.index, scan))
      for (const { key, value } of page) yield* readLocationRow(key, value) ?? []
  }

  #noteState(lsn: number, state: StateRecord): void {
    if (lsn >= this.#stateLsn) [this.#stateLsn, this.state] = [lsn, state]
  }

  #noteEnd(lsn: number, lastSlot: Slot): void {
    if (lsn >= this.#endLsn) [this.#endLsn, this.lastSlot] = [lsn, lastSlot]
  }

  async #entry(slot: number): Promise<Entry | undefined> {
    const pair = slot > this.lastSlot ? undefined : await this.#newest(slot, AS_ENTRY)
    const record = pair && decodeRecord(pair.key, pair.value)
    return record?.kind === 'persist' ? entryOf(record, record.entries[0]!) : undefined
  }

  async #newest(slot: number, part: number) {
    const range = { from: this.#key(slot, part), below: this.#key(slot, part + 1) }
    return (await this.#databases.found.scan({ ...range, reverse: true, countMax: 1 }))[0]
  }

  #key(...numbers: number[]): Buffer {
    const key = Buffer.alloc(8 * (1 + numbers.length))
    for (const [at, number] of [this.#incarnation, ...numbers].entries())
      key.writeBigUInt64BE(BigInt(number), 8 * at)
    return key
  }
}
