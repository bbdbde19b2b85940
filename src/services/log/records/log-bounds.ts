import type { Checkpoint } from '../../../consensus/paxos/state.ts'
import { machineFailure } from '../../../replication/replica/state-machine.ts'
import type { DroppedRange } from './compaction-steps.ts'
import type { RecordMachine } from './record-machine.ts'
import type { TimestampBlock } from './timestamp-index.ts'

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

  /** The first readable offset. Older records may still be on disk. */
  get logStart(): number {
    return this.#machine.logStart
  }

  /** The first offset that is read from the disk. Earlier records are trimmed, or only in the archive. */
  get localStart(): number {
    const machine = this.#machine
    return Math.max(machine.logStart, machine.archive.progress.value.localFrom)
  }

  /** `localStart`, rounded down to the start of its batch. Replicas free the entries below it. */
  get keptFrom(): number {
    const machine = this.#machine
    return Math.max(machine.shownFrom, machine.archive.progress.value.localFrom)
  }

  /** The offset below which all records are archived or trimmed. */
  get archivedBelow(): number {
    return this.#machine.archive.archivedBelow(this.logStart)
  }

  /** The first offset on the disk that no round has compacted. */
  get uncompactedFrom(): number {
    return Math.max(this.localStart, this.#machine.rounds.state.compactedBelow)
  }

  /** The first offset still served from its original batch. Earlier batches were trimmed, released, or rewritten by compaction. */
  get appendedFrom(): number {
    const { logStart, archive, rounds } = this.#machine
    return Math.max(logStart, archive.progress.value.localFrom, rounds.state.active.below)
  }

  /** A number that grows whenever compaction or an erasure may have removed records, even ones that were already trimmed. */
  get rewrite(): number {
    const { rounds, archive } = this.#machine
    return Math.max(rounds.state.freeThrough, archive.progress.value.removedAt)
  }

  /** The records below this offset were rewritten by compaction, restored from a backup or released, and no longer carry transaction ids. */
  get copiedBelow(): number {
    const { rounds, restoredBelow, archive } = this.#machine
    return Math.max(rounds.state.active.below, restoredBelow, archive.progress.value.localFrom)
  }

  /** The offset ranges in which records were removed without being superseded: erased records and expired tombstones. */
  get dropped(): readonly DroppedRange[] {
    const { rounds, archive } = this.#machine
    return [{ from: 0, below: archive.progress.value.removedBelow }, ...rounds.state.dropped]
  }

  /** The bounds of the timestamps of the records that are not trimmed. */
  get timestampBlocks(): TimestampBlock[] {
    const { timestampIndex, nextOffset, lastAppendedAtMs, logStart } = this.#machine
    return timestampIndex.upTo(nextOffset, lastAppendedAtMs).filter(({ end }) => end > logStart)
  }

  /** By how many offsets this replica's log begins before `keptFrom`. It is negative after a round, and while the replica lacks records. */
  get unfreedCount(): number {
    const { shownFrom, archive } = this.#machine
    return (
      Math.max(shownFrom, archive.progress.value.localFrom) - this.#partition.replica.paxos.logStart.offset
    )
  }

  /** Whether this replica has yet to free the entries that the last round has replaced. Until then it holds the survivors twice. */
  get holdsReplaced(): boolean {
    return this.#partition.replica.paxos.logStart.slot <= this.#machine.rounds.state.freeThrough
  }

  /** Whether this replica has yet to free trimmed, released or compacted records. The checks are inlined, because this runs in every turn. */
  get holdsRemoved(): boolean {
    const { offset, slot } = this.#partition.replica.paxos.logStart
    const { shownFrom, archive, rounds } = this.#machine
    return offset < shownFrom || offset < archive.progress.value.localFrom || slot <= rounds.state.freeThrough
  }

  /** Whether a trim has hidden only the first records of an appended batch. They stay on disk until a round, or the next trim. */
  get hasCutBatch(): boolean {
    const { hiddenBelow, rounds } = this.#machine
    return hiddenBelow > Math.max(this.keptFrom, rounds.state.active.below)
  }

  /**
   * Whether old records are missing: the replica was reset to a checkpoint, and has yet to apply the later entries that say whether the
   * records before it were trimmed, archived or copied by a round.
   */
  get lacksRecords(): boolean {
    const { rounds } = this.#machine
    const { offset, slot } = this.#partition.replica.paxos.logStart
    const first = rounds.survivors[rounds.indexAt(this.localStart)]
    return this.appendedFrom < offset || (first !== undefined && first.slot < slot)
  }

  /** Whether all records before this checkpoint are trimmed, released or replaced. */
  mayBeginAt({ offset, slot }: Checkpoint): boolean {
    const { rounds, appliedSlot } = this.#machine
    // Also require that the entries before the checkpoint are applied, which they may not be yet after a restart.
    return (offset <= this.keptFrom || slot - 1 <= rounds.state.freeThrough) && slot - 1 <= appliedSlot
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
    assertRising('offsets of the archive', this.localStart, this.archivedBelow, stableOffset)
    assertRising('offsets of the last round', compactedBelow, active.below, nextOffset)
    assertRising('slots of the last round', active.slot, freeThrough, appliedSlot)
    assertRising('offsets of the restore', restoredBelow, stableOffset)
    assertRising('offsets of gaps', this.#machine.transactions.gapsBelow, nextOffset)
  }
}
