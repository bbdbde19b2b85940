import type { StateRecord } from '../paxos/state.ts'
import type { GroupId } from '../types/ids.ts'
import { invariant } from '../types/invariant.ts'
import type { PersistParts, PersistRecord } from './journal/journal-record.ts'
import type { CheckpointPart, GroupChanges } from './index/index-layer.ts'
import { repairedKey, runKey } from './keys.ts'
import { encodeRun, type Head, type Run, type RunEntry } from './index/rows.ts'

export interface AppliedFacts {
  readonly slot: number
  readonly nextOffset: number
  readonly lastAppendedAtMs: number
  readonly logBytes: number
}

const NOTHING_APPLIED: AppliedFacts = { slot: 0, nextOffset: 0, lastAppendedAtMs: 0, logBytes: 0 }

/** The store's in-memory state of one group. The state record is shared with the Paxos core. */
export interface GroupLog {
  readonly group: GroupId
  /** LSN of the group's first record. */
  readonly born: number
  lastLsn: number
  /** Undefined only during journal replay. */
  state: StateRecord | undefined
  stateLsn: number
  stateRunFirst: number
  lastSlot: number
  /** LSN of the last record that truncated the log. A read uses it to detect a concurrent truncation. */
  cutLsn: number
  /** Chain value at `lastSlot`. Undefined after a truncation, when it must be read from the index. */
  chain: number | undefined
  /** Approximate size of the entries. Truncations are not subtracted. */
  bytes: number
  applied: AppliedFacts
  /** Locations of repaired entries, by slot. Undefined until the first repair. */
  repaired: Map<number, Run> | undefined
  /**
   * Recovery only: the index holds a newer state of this group than the record being replayed. `lastSlot` is then
   * unreliable, so every record must truncate.
   */
  isAhead: boolean
}

export function newGroupLog(group: GroupId, born: number): GroupLog {
  return {
    group,
    born,
    lastLsn: 0,
    state: undefined,
    stateLsn: 0,
    stateRunFirst: 0,
    lastSlot: 0,
    cutLsn: 0,
    chain: undefined,
    bytes: 0,
    applied: NOTHING_APPLIED,
    repaired: undefined,
    isAhead: false,
  }
}

export function groupLogOf(group: GroupId, head: Head): GroupLog {
  return {
    group,
    born: head.born,
    lastLsn: head.lastLsn,
    state: head.state,
    stateLsn: head.stateLsn,
    stateRunFirst: head.stateRunFirst,
    lastSlot: head.lastSlot,
    cutLsn: 0,
    chain: head.chain,
    bytes: head.bytes,
    applied: NOTHING_APPLIED,
    repaired: undefined,
    isAhead: false,
  }
}

/** The parts of a persist that the index keeps. */
export interface IndexedPersist {
  readonly lsn: number
  readonly isRepair: boolean
  readonly state: StateRecord | undefined
  readonly run: Run | undefined
  /** A checkpoint part. Such a persist contains nothing else. */
  readonly part: CheckpointPart | undefined
  readonly lastChain: number
  readonly bytes: number
}

/** Like `indexedPersist`, for a persist that was just written. */
export function indexedParts(lsn: number, group: GroupId, parts: PersistParts): IndexedPersist {
  const { state, isRepair, rows } = parts
  if (rows !== undefined) return indexedRows(lsn, rows)
  const entries = parts.entries.map(({ slot, origin, chain, body }) => ({
    slot,
    origin,
    chain,
    bodyLength: body.length,
  }))
  return indexedPersist(lsn, group, { state, entries, isRepair })
}

interface PersistFacts {
  readonly state: StateRecord | undefined
  readonly entries: readonly (RunEntry & { readonly slot: number })[]
  readonly isRepair: boolean
}

/** Like `indexedPersist`, for a checkpoint part. */
export function indexedRows(
  lsn: number,
  { slot, part, bytes }: { readonly slot: number; readonly part: number; readonly bytes: Uint8Array },
): IndexedPersist {
  const found = { slot, part, lsn, byteLength: bytes.length }
  return { lsn, isRepair: false, state: undefined, run: undefined, part: found, lastChain: 0, bytes: 0 }
}

/** The entries must be contiguous. */
export function indexedPersist(
  lsn: number,
  group: GroupId,
  { state, entries, isRepair }: PersistFacts,
): IndexedPersist {
  const first = entries[0]?.slot
  if (first === undefined)
    return { lsn, isRepair, state, run: undefined, part: undefined, lastChain: 0, bytes: 0 }
  let bytes = 0
  for (const entry of entries) bytes += entry.bodyLength
  const key = isRepair ? repairedKey(group, first) : runKey(group, first)
  const value = encodeRun(key, lsn, entries)
  const run = { first, last: first + entries.length - 1, lsn, value }
  return { lsn, isRepair, state, run, part: undefined, lastChain: entries.at(-1)?.chain ?? 0, bytes }
}

/**
 * Applies a journal record to a group, both at run time and during replay (J5). An entry replaces all entries at its
 * slot and above. A state record truncates the log to `lastSlot`. The log then ends at the persist's last entry or, if
 * there is none, at the state record's `lastSlot`. A repair changes only the location of one entry.
 */
export function changeGroup(log: GroupLog, changes: GroupChanges, persist: IndexedPersist): void {
  const { lsn, state, run, part } = persist
  log.lastLsn = Math.max(log.lastLsn, lsn)
  changes.isHeadChanged = true
  if (part !== undefined) return changes.addPart(part)
  if (persist.isRepair) return repairSlot(log, changes, persist)
  invariant(state !== undefined || run !== undefined, 'A persist holds a state record or entries.')
  const cutFrom = Math.min(state === undefined ? Infinity : state.lastSlot + 1, run?.first ?? Infinity)
  if (log.isAhead || cutFrom <= log.lastSlot) {
    changes.cut(cutFrom, lsn)
    log.cutLsn = lsn
  }
  const firstSlot = state?.logStart.slot ?? firstSlotOf(log)
  if (log.isAhead || cutFrom <= log.lastSlot || firstSlot !== firstSlotOf(log))
    dropRepairs(log, changes, { cutFrom, firstSlot, lsn })
  if (state !== undefined) {
    if (log.stateLsn !== 0 && log.stateLsn < lsn) changes.supersedeState(log.stateLsn, log.stateRunFirst)
    log.state = state
    log.stateLsn = lsn
    log.stateRunFirst = run?.first ?? 0
  }
  if (run !== undefined) {
    changes.addRun(run)
    log.lastSlot = run.last
    log.chain = persist.lastChain
  } else if (state !== undefined && (log.isAhead || state.lastSlot !== log.lastSlot)) {
    log.lastSlot = state.lastSlot
    log.chain = undefined
  }
  // A log that is reset at its own last slot may have had a different entry there.
  if (run === undefined && state !== undefined && log.lastSlot === emptyThrough(state))
    log.chain = state.logStart.chain
  log.bytes += persist.bytes
}

function repairSlot(log: GroupLog, changes: GroupChanges, { lsn, run, bytes }: IndexedPersist): void {
  invariant(run !== undefined && run.first === run.last, 'A repair holds one entry.')
  const older = log.repaired?.get(run.first)
  // During replay, the index may already hold a newer repair.
  if (older === undefined || older.lsn < lsn) {
    log.repaired ??= new Map()
    log.repaired.set(run.first, run)
    changes.addRepair(run, older)
  }
  log.bytes += bytes
}

/** Drops older repairs of the slots that this record truncates or trims. */
function dropRepairs(
  log: GroupLog,
  changes: GroupChanges,
  { cutFrom, firstSlot, lsn }: { readonly cutFrom: number; readonly firstSlot: number; readonly lsn: number },
): void {
  if (log.repaired === undefined) return
  for (const [slot, run] of log.repaired) {
    if ((slot >= firstSlot && slot < cutFrom) || run.lsn > lsn) continue
    log.repaired.delete(slot)
    changes.dropRepair(run)
  }
}

/** The first slot that has not been trimmed. */
export function firstSlotOf(log: GroupLog): number {
  return log.state?.logStart.slot ?? 1
}

/** The last slot of the log if it has no entries. */
export function emptyThrough(state: StateRecord): number {
  return state.logStart.slot - 1
}

/** Whether the record continues the log without a gap. */
export function followsLog(log: GroupLog, record: PersistRecord): boolean {
  const first = record.entries[0]
  const base = record.state === undefined ? log.lastSlot : Math.max(log.lastSlot, emptyThrough(record.state))
  if (first !== undefined) return first.slot <= base + 1
  return record.state !== undefined && record.state.lastSlot <= base
}

/** Slot of the newest checkpoint in a state record. */
export function newestCheckpoint({ logStart, checkpoints }: StateRecord): number {
  return checkpoints.at(-1)?.slot ?? logStart.slot
}
