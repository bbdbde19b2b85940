import type { GroupId } from '../../types/ids.ts'
import type { GroupLog, AppliedFacts } from '../group-log.ts'
import type { Operation } from '../key-value.ts'
import { asBuffer } from '../keys.ts'
import type { OffsetMark } from '../log-store.ts'
import { runBytes, type DeletedRow, type PartRow, type Run } from './rows.ts'

/** Approximate memory overhead of a pending row. */
const ROW_BYTES = 48

/** Approximate memory size of a pending offset mark. */
const MARK_BYTES = 64

/** Approximate size of a journal value that holds only a state record. */
export const STATE_VALUE_BYTES = 256

/** A part of the rows of the checkpoint at `slot`. */
export interface CheckpointPart extends PartRow {
  readonly slot: number
  readonly part: number
}

/** The changes to one group within one index batch. */
export class GroupChanges {
  isHeadChanged = false
  /** Live runs, ascending. A run that is truncated within the same batch never reaches the database. */
  readonly runs: Run[] = []
  /** Runs of older batches are dead from this slot on, if their LSN is below `cutLsn`. */
  cutFrom = Infinity
  cutLsn = 0
  readonly droppedRuns: Run[] = []
  /** `runFirst` is the first slot of the run in the same journal record, or 0 if there is none. */
  readonly supersededStates: { readonly lsn: number; readonly runFirst: number }[] = []
  /** Keyed by slot. Undefined deletes the repair. */
  readonly repairs = new Map<number, Run | undefined>()
  marks: OffsetMark[] = []
  readonly parts: CheckpointPart[] = []
  applied: AppliedFacts | undefined
  /** Keyed by the row's key as latin1. An undefined value deletes the row. */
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

  addRun(run: Run): void {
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

  /** `older` is an earlier repair of the same slot. */
  addRepair(run: Run, older: Run | undefined): void {
    if (older !== undefined) this.dropRepair(older)
    this.repairs.set(run.first, run)
    this.#layer.bytes += run.value.length + ROW_BYTES
  }

  dropRepair(run: Run): void {
    this.repairs.set(run.first, undefined)
    this.#layer.addGarbage(run.lsn, runBytes(run))
  }

  supersedeState(lsn: number, runFirst: number): void {
    if (runFirst === 0) this.#layer.addGarbage(lsn, STATE_VALUE_BYTES)
    else this.supersededStates.push({ lsn, runFirst })
  }

  addMarks(marks: readonly OffsetMark[]): void {
    for (const mark of marks) this.marks.push(mark)
    this.#layer.bytes += marks.length * MARK_BYTES
  }

  addPart(part: CheckpointPart): void {
    this.parts.push(part)
    this.#layer.bytes += 28 + ROW_BYTES
  }

  /** Discards the pending rows and marks, because a checkpoint has replaced the log that produced them. */
  resetMachine(): void {
    this.isMachineReset = true
    this.machineRows.clear()
    this.marks = []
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
  readonly operations: Operation[] = []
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

  addOperations(operations: readonly Operation[]): void {
    for (const operation of operations) {
      this.operations.push(operation)
      this.bytes += operation.key.length + ROW_BYTES
    }
  }
}
