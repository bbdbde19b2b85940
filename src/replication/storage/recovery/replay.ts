import type { GroupId, Slot } from '../../../base/ids.ts'
import { emptyThrough, type GroupLog } from '../index/group-log.ts'
import type { LogIndex } from '../index/log-index.ts'
import { indexedPersist, indexedRows, type DeletedRow, type Floor } from '../index/rows.ts'
import {
  decodeRecord,
  entryOf,
  linksTo,
  type JournalRecord,
  type PersistRecord,
} from '../journal/journal-record.ts'
import { scanPages, type KeyValue } from '../key-value.ts'
import { JOURNAL_TAG, numberOf, recordKey, tagRange } from '../keys.ts'
import { DamagedIndexError, DamagedStoreError } from '../storage-errors.ts'
import { REPLAY_FLUSH_BYTES } from './restore-applied.ts'
import type { FoundIndex } from './stored-index.ts'

const PAGE_COUNT = 1_024

const PAGE_BYTES = 8 * 1024 * 1024

/** Damaged entries that replay tracks per group. Later reads or the scrub find the rest. */
const SUSPECTS_MAX = 1_000

/** Feeds journal records into the index, starting after the last LSN up to which the index is known to be complete. */
export class Replay {
  readonly deleted: Map<GroupId, DeletedRow>
  /** Slots whose bodies failed their checksums. Later records may have replaced them. */
  readonly suspects = new Map<GroupId, Slot[]>()
  readonly #index: LogIndex
  readonly #floor: Floor
  readonly #found: FoundIndex
  #lastLsn = 0

  constructor(index: LogIndex, floor: Floor, found: FoundIndex) {
    this.#index = index
    this.#floor = floor
    this.#found = found
    this.deleted = new Map(found.deleted)
  }

  /** Replays the journal. Throws if it does not end at `lastLsn`, which a backward scan found: a corrupt key can make the two differ. */
  async run(journal: KeyValue, lastLsn: number): Promise<void> {
    const from = recordKey(this.#found.trusted.lsn + 1)
    const { below } = tagRange(JOURNAL_TAG.RECORD, JOURNAL_TAG.RECORD + 1)
    for await (const page of scanPages(journal, {
      from,
      below,
      countMax: PAGE_COUNT,
      bytesMax: PAGE_BYTES,
    })) {
      for (const { key, value } of page) this.#take(numberOf(key), key, value)
      if (this.#index.pending.bytes > REPLAY_FLUSH_BYTES) await this.#index.flushUntrusted()
    }
    const reached = Math.max(this.#lastLsn, this.#found.trusted.lsn)
    if (reached < lastLsn) {
      throw new DamagedStoreError(
        `The journal's newest record is ${lastLsn}, but none is found above ${reached}.`,
      )
    }
  }

  #take(lsn: number, key: Uint8Array, value: Uint8Array): void {
    const missing = Math.max(this.#lastLsn, this.#found.trusted.lsn, this.#floor.lsn) + 1
    if (lsn > missing) {
      throw new DamagedStoreError(`The journal has lost record ${missing}, although it continues at ${lsn}.`)
    }
    this.#lastLsn = lsn
    const record = decodeRecord(key, value)
    // An unreadable record makes the whole store unusable, because it may have held a Paxos promise.
    if (record === undefined) throw new DamagedStoreError(`Journal record ${lsn} fails its checksum.`)
    this.#apply(lsn, record, value.length)
  }

  #noteSuspects(record: PersistRecord): void {
    for (const stored of record.entries) {
      if (entryOf(record, stored) !== undefined) continue
      let suspects = this.suspects.get(record.group)
      if (suspects === undefined) this.suspects.set(record.group, (suspects = []))
      if (suspects.length < SUSPECTS_MAX) suspects.push(stored.slot)
    }
  }

  #apply(lsn: number, record: JournalRecord, valueBytes: number): void {
    if (record.kind === 'start') return this.#index.recordStart(lsn)
    if (record.kind === 'deletion') {
      const { group, firstLsn, minConfiguration } = record
      const deleted = { lsn, firstLsn, isFreed: false, minConfiguration }
      this.deleted.set(group, deleted)
      this.#index.recordDeletion(group, deleted)
      return
    }
    if (this.deleted.has(record.group)) {
      this.#index.recordDead(lsn, valueBytes)
      return
    }
    const isKnown = this.#index.groups.has(record.group)
    if (!this.#found.isRebuilt && !isKnown && record.firstLsn <= this.#found.trusted.lsn) {
      throw new DamagedIndexError(`The index has no head row for the existing group ${record.group}.`)
    }
    if (record.kind === 'rows') {
      this.#index.recordPersist(record.group, record.firstLsn, indexedRows(lsn, record))
      return
    }
    this.#checkFollows(lsn, record)
    this.#noteSuspects(record)
    const persist = indexedPersist(lsn, record.group, record)
    this.#index.recordPersist(record.group, record.firstLsn, persist)
  }

  /**
   * Throws if the record does not continue its group's log. Skipped if the log's end is unknown, and during an index rebuild, where garbage
   * collection may have left gaps in the journal.
   */
  #checkFollows(lsn: number, record: PersistRecord): void {
    const log = this.#index.groups.get(record.group)
    if (this.#found.isRebuilt || log === undefined || log.isAhead) return
    if (!followsLog(log, record)) {
      throw new DamagedStoreError(
        `Journal record ${lsn} leaves a hole after slot ${log.lastSlot} of group ${log.group}.`,
      )
    }
    const first = record.entries[0]
    const isNext = first !== undefined && first.slot === log.lastSlot + 1 && record.state === undefined
    if (isNext && log.chain !== undefined && !linksTo(log.chain, first)) {
      throw new DamagedStoreError(
        `Slot ${first.slot} of group ${log.group} does not follow the slot before it.`,
      )
    }
  }
}

/** Whether the record continues the log without a gap. */
function followsLog(log: GroupLog, record: PersistRecord): boolean {
  const first = record.entries[0]
  const base = record.state === undefined ? log.lastSlot : Math.max(log.lastSlot, emptyThrough(record.state))
  if (first !== undefined) return first.slot <= base + 1
  return record.state !== undefined && record.state.lastSlot <= base
}
