import type { GroupLog } from '../index/group-log.ts'
import { decodeRecord, entryOf, linksTo, type PersistRecord } from '../journal/journal-record.ts'
import type { KeyValue } from '../key-value.ts'
import { recordKey } from '../keys.ts'
import type { LogIndex } from '../index/log-index.ts'
import type { DamagedEntry, Entry } from '../../../consensus/paxos/state.ts'
import type { GroupId, Slot } from '../../../base/ids.ts'
import { runEntry } from '../index/rows.ts'
import type { KeptRows } from './kept-rows.ts'
import { chainAt, locate, type RunSlice, type SlotRange } from './run-reader.ts'
import { DamagedEntryError, DamagedStoreError } from '../storage-errors.ts'

/** Everything needed to read one group's entries. */
export interface LogSource {
  readonly journal: KeyValue
  readonly index: LogIndex
  readonly log: GroupLog
  readonly kept?: KeptRows<RunSlice> | undefined
  readonly large?: LargeRecords | undefined
}

const LARGE = { bytesMin: 1024 * 1024, countMax: 32 }

/**
 * Remembers large journal records of which a read needed only some entries. Entries that were written together share a record, and a reader
 * that takes them one by one would load and decompress all of it for each. The references are weak, so they need no budget.
 */
export class LargeRecords {
  readonly #byLsn = new Map<number, WeakRef<Uint8Array>>()

  /** Reads the journal records of these slices, except for those that are still in memory. */
  read(journal: KeyValue, slices: readonly RunSlice[], keys: readonly Uint8Array[]) {
    if (this.#byLsn.size === 0) return readValues(journal, keys)
    const known = slices.map(({ run }) => this.#byLsn.get(run.lsn)?.deref())
    const missing = keys.filter((_, at) => known[at] === undefined)
    return readValues(journal, missing).then((values) => {
      const loaded = values.values()
      return known.map((value) => value ?? loaded.next().value)
    })
  }

  note({ run, first, last }: RunSlice, { value, entries }: PersistRecord): void {
    if (value.length < LARGE.bytesMin || last - first + 1 === entries.length) return
    const [oldest] = this.#byLsn.set(run.lsn, new WeakRef(value)).keys()
    if (this.#byLsn.size > LARGE.countMax) this.#byLsn.delete(oldest!)
  }

  clear(): void {
    this.#byLsn.clear()
  }
}

/** An entry, or the index's description of it if it is damaged. */
export type ReadSlot = Entry | DamagedEntry

export function isDamaged(read: ReadSlot): read is DamagedEntry {
  return !('body' in read)
}

/**
 * Reads live entries in slot order. Verifies each body's checksum, the chain value in the index, and the link to the previous entry where
 * that is available. An entry is damaged if its body or record header is corrupt, or the record is missing. No promise is lost then,
 * because the index also holds the group's current ballots. Throws if the index itself may be wrong.
 */
export async function readSlots(source: LogSource, range: SlotRange): Promise<readonly ReadSlot[]> {
  const { journal, index, log, large } = source
  const slices = await locate(index, log, range, source.kept)
  const keys = slices.map((slice) => recordKey(slice.run.lsn))
  const values = await (large?.read(journal, slices, keys) ?? readValues(journal, keys))
  const read: ReadSlot[] = []
  for (const [at, slice] of slices.entries()) {
    const record = recordOf(log.group, slice, keys[at], values[at])
    if (record !== undefined) large?.note(slice, record)
    for (let slot = slice.first; slot <= slice.last; slot++) {
      const before = read.at(-1)
      const entry = record === undefined ? undefined : verifiedEntry(record, slice, slot, before)
      read.push(entry ?? (await damagedEntry(source, slice, slot, before)))
    }
  }
  return read
}

/** Treats an unreadable value as missing, so that the other values can still be read. */
async function readValues(
  journal: KeyValue,
  keys: readonly Uint8Array[],
): Promise<readonly (Uint8Array | undefined)[]> {
  if (keys.length === 0) return []
  try {
    return await journal.getMany(keys)
  } catch (error) {
    if (!(error instanceof DamagedStoreError)) throw error
  }
  const values: (Uint8Array | undefined)[] = []
  for (const key of keys) values.push(await readValue(journal, key))
  return values
}

/** Returns undefined if the value is missing or LevelDB reports damage. */
export async function readValue(journal: KeyValue, key: Uint8Array): Promise<Uint8Array | undefined> {
  try {
    return await journal.get(key)
  } catch (error) {
    if (error instanceof DamagedStoreError) return undefined
    throw error
  }
}

function recordOf(
  group: GroupId,
  slice: RunSlice,
  key: Uint8Array | undefined,
  value: Uint8Array | undefined,
): PersistRecord | undefined {
  const record = key === undefined || value === undefined ? undefined : decodeRecord(key, value)
  if (record === undefined) return undefined
  const isOurs =
    record.kind === 'persist' && record.group === group && record.entries[0]?.slot === slice.run.first
  if (!isOurs) {
    const reason = `journal record ${slice.run.lsn} holds different data`
    throw new DamagedEntryError(group, slice.first as Slot, reason, true)
  }
  return record
}

/** Returns a slot's entry, or undefined if its body fails the checksum. Throws if it contradicts the index or the previous entry. */
function verifiedEntry(
  record: PersistRecord,
  slice: RunSlice,
  slot: number,
  before: ReadSlot | undefined,
): Entry | undefined {
  const at = slot - slice.run.first
  const stored = record.entries[at]
  const neighbour = before ?? record.entries[at - 1]
  if (stored === undefined || stored.chain !== runEntry(slice.run, slot).chain) {
    throw new DamagedEntryError(record.group, slot as Slot, 'journal and index disagree about it', true)
  }
  if (neighbour !== undefined && !linksTo(neighbour.chain, stored)) {
    throw new DamagedEntryError(record.group, slot as Slot, 'it does not follow the entry before it', true)
  }
  return entryOf(record, stored)
}

async function damagedEntry(
  { index, log }: LogSource,
  { run }: RunSlice,
  slot: number,
  before: ReadSlot | undefined,
): Promise<DamagedEntry> {
  const { origin, chain } = runEntry(run, slot)
  const chainBefore = before?.chain ?? (await chainAt(index, log, slot - 1))
  return { slot: slot as Slot, origin, chain, chainBefore }
}
