import type { Entry } from '../../consensus/paxos/state.ts'
import type { BatchLocation, Row } from '../storage/log-store.ts'
import { IncompatibleVersionError } from '../../base/feature-level.ts'
import type { Slot } from '../../base/ids.ts'

// State machines outside this folder import these from here, because they may not import `paxos` or `storage`.
export { ENTRY_KIND, type Entry } from '../../consensus/paxos/state.ts'
export type { Row } from '../storage/log-store.ts'

/** The last applied slot (0 if none), and the numbers that the index stores next to the rows. */
export interface AppliedPoint {
  readonly slot: Slot
  readonly nextOffset: number
  readonly lastAppendedAtMs: number
}

/** The same entries in the same order must give the same state on every replica: no clock, no randomness. */
export interface StateMachine<Result> {
  /**
   * Receives each entry once, in slot order. Only `ENTRY_KIND.DATA` entries carry commands. Validate a command before proposing
   * it. An unreadable one then comes from a newer version: throw `unknownFeature`, because skipping it would make replicas diverge.
   * No readable command may throw, whatever its values (../DESIGN.md#the-contract-of-a-state-machine).
   */
  apply(entry: Entry): Result
  /** The rows that changed since the last call. The index stores them, so that a restart need not replay the log. */
  takeRows(): readonly Row[]
  /** The whole state, for a checkpoint. The caller may iterate later, so later entries must not affect the result. */
  allRows(): Iterable<Row>
  /** Replaces the whole state with rows from the index or from a checkpoint. */
  restore(rows: readonly Row[], applied: AppliedPoint): void
  /** The checksum (u32) of a row of `allRows`. Rows with the same meaning must give the same checksum on all replicas. */
  checksumOf(row: Row): number

  /** The offset of the next record. Machines that store no records omit it, and then get a checkpoint at every TRIM entry. */
  readonly nextOffset?: number
  /** The time of the newest batch, in epoch milliseconds. Only for machines that store records. */
  readonly lastAppendedAtMs?: number
  /** Where the records of the last applied entry begin, if it added any. Only for machines that store records. */
  readonly location?: BatchLocation | undefined
}

export function appliedPoint(
  { nextOffset = 0, lastAppendedAtMs = 0 }: StateMachine<unknown>,
  slot: Slot,
): AppliedPoint {
  return { slot, nextOffset, lastAppendedAtMs }
}

/** The state of a machine is wrong or half changed, and must not be used again. */
export class MachineFailure extends Error {
  override readonly name = 'MachineFailure'
}

/** Wraps an error that a state machine threw. An IncompatibleVersionError stays as it is, so that an outdated broker exits with it. */
export function machineFailure(cause: unknown, slot: number): Error {
  if (cause instanceof IncompatibleVersionError) return cause
  return new MachineFailure(`The state machine failed at slot ${slot}: ${String(cause)}`, { cause })
}
