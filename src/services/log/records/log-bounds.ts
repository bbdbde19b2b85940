import type { Checkpoint } from '../../../consensus/paxos/state.ts'
import { machineFailure } from '../../../replication/replica/state-machine.ts'
import type { RecordMachine } from './record-machine.ts'

/** Gives `LogBounds` access to the replica through its partition, because the replica is created after the bounds. */
interface ReplicaOwner {
  readonly replica: { readonly paxos: { readonly logStart: Checkpoint } }
}

/**
 * The offsets at which the trimmed, compacted and original parts of a replica's log begin (../DESIGN.md#the-bounds-of-a-log). Which records
 * are removed is replicated state, but each replica deletes them from its disk in its own time.
 */
export class LogBounds {
  readonly #machine: RecordMachine
  readonly #partition: ReplicaOwner

  constructor(machine: RecordMachine, partition: ReplicaOwner) {
    this.#machine = machine
    this.#partition = partition
  }

  /** Where this replica's Paxos log begins. */
  get stored(): Checkpoint {
    return this.#partition.replica.paxos.logStart
  }

  /** The first readable offset, rounded down to the start of its batch. It is a valid offset for a TRIM entry. */
  get trimmedBelow(): number {
    const { shownFrom, rounds } = this.#machine
    return rounds.hasBegun ? shownFrom : Math.max(this.#partition.replica.paxos.logStart.offset, shownFrom)
  }

  /** The first readable offset. Older records may still be on disk. */
  get logStart(): number {
    return Math.max(this.trimmedBelow, this.#machine.hiddenBelow)
  }

  /** The first readable offset that no round has compacted. */
  get uncompactedFrom(): number {
    return Math.max(this.logStart, this.#machine.rounds.state.compactedBelow)
  }

  /** The first offset still served from its original batch. Earlier batches were trimmed, or rewritten by compaction. */
  get appendedFrom(): number {
    return Math.max(this.logStart, this.#machine.rounds.state.active.below)
  }

  /** Whether this replica has yet to free records that were trimmed. */
  get holdsTrimmed(): boolean {
    return this.#partition.replica.paxos.logStart.offset < this.#machine.shownFrom
  }

  /** Whether this replica has yet to free the entries that the last round has replaced. Until then it holds the survivors twice. */
  get holdsReplaced(): boolean {
    return this.#partition.replica.paxos.logStart.slot <= this.#machine.rounds.state.freeThrough
  }

  /** Whether this replica has yet to free trimmed or compacted records. Both checks are inlined, because this runs in every turn. */
  get holdsRemoved(): boolean {
    const { offset, slot } = this.#partition.replica.paxos.logStart
    return offset < this.#machine.shownFrom || slot <= this.#machine.rounds.state.freeThrough
  }

  /** Whether a trim has hidden only the first records of an appended batch. They stay on disk until a round, or the next trim. */
  get hasCutBatch(): boolean {
    const { hiddenBelow, rounds } = this.#machine
    return hiddenBelow > Math.max(this.trimmedBelow, rounds.state.active.below)
  }

  /** Whether old records are missing: the replica was reset to a checkpoint at a compaction's start, and still awaits the copies. */
  get lacksRecords(): boolean {
    const { rounds } = this.#machine
    if (!rounds.hasBegun) return false
    const { offset, slot } = this.#partition.replica.paxos.logStart
    const first = rounds.survivors[rounds.indexAt(this.logStart)]
    return this.appendedFrom < offset || (first !== undefined && first.slot < slot)
  }

  /** Whether all records before this checkpoint are trimmed or replaced. */
  mayBeginAt({ offset, slot }: Checkpoint): boolean {
    const { shownFrom, rounds, appliedSlot } = this.#machine
    // Also require that the entries before the checkpoint are applied, which they may not be yet after a restart.
    return (offset <= shownFrom || slot - 1 <= rounds.state.freeThrough) && slot - 1 <= appliedSlot
  }

  /** Checks the order of the bounds, as wrong ones would free needed records. Throws `MachineFailure`, which stops only this replica. */
  assertOrder(): void {
    const { shownFrom, hiddenBelow, restoredBelow, stableOffset, nextOffset, appliedSlot } = this.#machine
    const { compactedBelow, active, freeThrough } = this.#machine.rounds.state
    const assertRising = (subject: string, ...bounds: number[]) => {
      if (bounds.every((bound, at) => bound >= (bounds[at - 1] ?? 0))) return
      throw machineFailure(new Error(`The ${subject} are out of order: ${bounds.join(', ')}.`), appliedSlot)
    }
    assertRising('offsets of trims', Math.max(shownFrom, hiddenBelow), stableOffset)
    assertRising('offsets of the last round', compactedBelow, active.below, nextOffset)
    assertRising('slots of the last round', active.slot, freeThrough, appliedSlot)
    assertRising('offsets of the restore', restoredBelow, stableOffset)
    assertRising('offsets of gaps', this.#machine.transactions.gapsBelow, nextOffset)
  }
}
