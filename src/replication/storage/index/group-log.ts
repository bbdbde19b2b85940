import { asBuffer } from '../../../base/codec/bytes.ts'
import type { StateRecord } from '../../../consensus/paxos/state.ts'
import type { GroupId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import {
  runBytes,
  type DeletedRow,
  type EntryRun,
  type CheckpointPart,
  type Head,
  type AppliedProgress,
  type IndexedPersist,
} from './rows.ts'
import type { WriteOperation } from '../key-value.ts'
import type { BatchLocation } from '../log-store.ts'

const NOTHING_APPLIED: AppliedProgress = { slot: 0, nextOffset: 0, lastAppendedAtMs: 0, logBytes: 0 }

/** The store's in-memory state of one group. Its `state` object is shared with the Paxos core. */
export interface GroupLog {
  readonly group: GroupId
  /** LSN of the group's first record. */
  readonly firstLsn: number
  lastLsn: number
  /** The group's latest ballots, configuration and checkpoints. Undefined only during journal replay. */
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
  applied: AppliedProgress
  /** Locations of repaired entries, by slot. Undefined until the first repair. */
  repaired: Map<number, EntryRun> | undefined
  /**
   * Set during recovery if the index already reflects later journal records of this group than the one being replayed. `lastSlot` is then
   * unreliable, so each replayed record is treated as if it truncated the log.
   */
  isAhead: boolean
}

export function newGroupLog(group: GroupId, firstLsn: number): GroupLog {
  return {
    group,
    firstLsn,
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
  return { ...newGroupLog(group, head.firstLsn), ...head }
}

/**
 * Applies a journal record to a group, both at run time and during replay (rule J5 in ../DESIGN.md). An entry replaces all entries at its
 * slot and above. A `StateRecord` (the group's Paxos state) truncates the log to its `lastSlot`. The log then ends at the persist's last
 * entry or, if there is none, at that `lastSlot`. A repair changes only the location of one entry.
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
  // A log without entries takes its chain value from the checkpoint at its start. Do so even if `lastSlot` is unchanged, because the
  // checkpoint may have replaced a different entry at that slot.
  if (run === undefined && state !== undefined && log.lastSlot === emptyThrough(state))
    log.chain = state.logStart.chain
  log.bytes += persist.bytes
}

function repairSlot(log: GroupLog, changes: GroupChanges, { lsn, run, bytes }: IndexedPersist): void {
  invariant(run !== undefined && run.first === run.last, 'A repair holds one entry.')
  const older = log.repaired?.get(run.first)
  // Record the repaired entry's location, unless the index holds a newer repair of this slot, as it may during journal replay.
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

/** Slot of the group's newest checkpoint, or of the log start if it has no later one. */
export function newestCheckpoint({ logStart, checkpoints }: StateRecord): number {
  return checkpoints.at(-1)?.slot ?? logStart.slot
}

/** Approximate memory overhead of a pending row. */
const ROW_BYTES = 48

/** Approximate memory size of a pending batch location. */
const LOCATION_BYTES = 64

/** Approximate size of a journal value that holds only a group's ballots and configuration, and no entries. */
export const STATE_VALUE_BYTES = 256

/** The changes to one group within one index batch. */
export class GroupChanges {
  isHeadChanged = false
  /** The new entries in slot order, one item per journal record. Items truncated within this batch never reach the database. */
  readonly runs: EntryRun[] = []
  /** The log was truncated from this slot on. That invalidates entries of earlier index batches whose LSN is below `cutLsn`. */
  cutFrom = Infinity
  cutLsn = 0
  readonly droppedRuns: EntryRun[] = []
  /** Journal records whose Paxos state was replaced by a newer one. `runFirst` is the slot of the record's first entry, or 0. */
  readonly supersededStates: { readonly lsn: number; readonly runFirst: number }[] = []
  /** Where repaired entries are in the journal, by slot. Undefined deletes the slot's repair. */
  readonly repairs = new Map<number, EntryRun | undefined>()
  locations: BatchLocation[] = []
  readonly parts: CheckpointPart[] = []
  applied: AppliedProgress | undefined
  /** Changed rows of the state machine, by their key as latin1. An undefined value deletes the row. */
  readonly machineRows = new Map<
    string,
    { readonly key: Uint8Array; readonly value: Uint8Array | undefined }
  >()
  /** The batch deletes all older rows of the state machine. */
  isMachineReset = false
  deleted: DeletedRow | undefined
  readonly #layer: IndexLayer

  constructor(layer: IndexLayer) {
    this.#layer = layer
  }

  addRun(run: EntryRun): void {
    this.runs.push(run)
    this.#layer.bytes += run.value.length + ROW_BYTES
  }

  cut(fromSlot: number, lsn: number): void {
    for (let last = this.runs.at(-1); last !== undefined && last.first >= fromSlot; last = this.runs.at(-1)) {
      this.droppedRuns.push(last)
      this.runs.pop()
    }
    this.cutFrom = Math.min(this.cutFrom, fromSlot)
    this.cutLsn = Math.max(this.cutLsn, lsn)
  }

  /** Records where a repaired entry is stored. It replaces `older`, an earlier repair of the same slot. */
  addRepair(run: EntryRun, older: EntryRun | undefined): void {
    if (older !== undefined) this.dropRepair(older)
    this.repairs.set(run.first, run)
    this.#layer.bytes += run.value.length + ROW_BYTES
  }

  dropRepair(run: EntryRun): void {
    this.repairs.set(run.first, undefined)
    this.#layer.addGarbage(run.lsn, runBytes(run))
  }

  supersedeState(lsn: number, runFirst: number): void {
    if (runFirst === 0) this.#layer.addGarbage(lsn, STATE_VALUE_BYTES)
    else this.supersededStates.push({ lsn, runFirst })
  }

  addLocations(locations: readonly BatchLocation[]): void {
    for (const location of locations) this.locations.push(location)
    this.#layer.bytes += locations.length * LOCATION_BYTES
  }

  addPart(part: CheckpointPart): void {
    this.parts.push(part)
    this.#layer.bytes += 28 + ROW_BYTES
  }

  /** Discards the pending rows and locations, because a checkpoint has replaced the log that produced them. */
  resetMachine(): void {
    this.isMachineReset = true
    this.machineRows.clear()
    this.locations = []
  }

  putMachineRow(key: Uint8Array, value: Uint8Array | undefined): void {
    this.machineRows.set(asBuffer(key).toString('latin1'), { key, value })
    this.#layer.bytes += key.length + (value?.length ?? 0) + ROW_BYTES
  }
}

/** Index changes that are buffered in memory and then written as one batch. */
export class IndexLayer {
  readonly groups = new Map<GroupId, GroupChanges>()
  /** LSNs that the index no longer refers to, with the approximate size of their records. */
  readonly garbage = new Map<number, number>()
  /** Operations that are written unchanged, such as the deletion of freed rows. */
  readonly operations: WriteOperation[] = []
  bytes = 0

  get isEmpty(): boolean {
    return this.groups.size === 0 && this.garbage.size === 0 && this.operations.length === 0
  }

  of(log: GroupLog): GroupChanges {
    let changes = this.groups.get(log.group)
    if (changes === undefined) {
      changes = new GroupChanges(this)
      this.groups.set(log.group, changes)
      this.bytes += 4 * ROW_BYTES
    }
    return changes
  }

  addGarbage(lsn: number, valueBytes: number): void {
    this.garbage.set(lsn, Math.max(valueBytes, this.garbage.get(lsn) ?? 0))
    this.bytes += ROW_BYTES
  }

  addOperations(operations: readonly WriteOperation[]): void {
    for (const operation of operations) {
      this.operations.push(operation)
      this.bytes += operation.key.length + ROW_BYTES
    }
  }
}
