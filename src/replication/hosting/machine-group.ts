import { SynodError } from '../../base/errors.ts'
import { DEFAULT_TUNING, type PaxosTuning } from '../../consensus/paxos/options.ts'
import type { Slot } from '../../base/ids.ts'
import type { Waiting } from '../replica/proposals.ts'
import { Replica } from '../replica/replica.ts'
import { ENTRY_KIND, type StateMachine } from '../replica/state-machine.ts'
import type { GroupStart, HostedGroup } from './group-kind.ts'
import { encodeTrim } from '../../consensus/paxos/trim/trim-body.ts'

interface MachineGroupOptions {
  readonly tuning?: Partial<PaxosTuning>
  readonly isUrgent?: boolean
  /** The number of entries between two checkpoints. */
  readonly checkpointEntries?: number | undefined
}

/**
 * The base of groups whose whole state is in their state machine. It restores the machine, replicates its commands, and replaces
 * the old part of the log with checkpoints. Subclasses override the protected methods to react to changes.
 */
export class MachineGroup<Machine extends StateMachine<Result>, Result> implements HostedGroup {
  readonly machine: Machine
  readonly replica: Replica<Result>
  readonly #compaction: LogCompaction

  constructor(start: GroupStart, machine: Machine, options: MachineGroupOptions = {}) {
    machine.restore(start.rows, start.applied)
    this.machine = machine
    this.#compaction = new LogCompaction(options.checkpointEntries)
    this.replica = new Replica<Result>({
      ...start,
      logBytes: start.applied.logBytes,
      machine,
      tuning: { ...DEFAULT_TUNING, ...options.tuning },
      isUrgent: options.isUrgent,
      listener: {
        applied: (_entry, result) => this.applied(result),
        wasReset: () => this.wasReset(),
        turnEnded: () => this.turnEnded(),
        join: (queue) => this.join(queue),
        stamp: (body) => this.stamp(body),
        roleChanged: start.onLeaderChange,
      },
    })
  }

  /** Replicates a command from the leader, and resolves with the machine's result. */
  propose(body: Uint8Array, timeoutMs: number): Promise<{ result: Result; slot: Slot }> {
    return this.replica.propose({ kind: ENTRY_KIND.DATA, recordCount: 0, body, timeoutMs })
  }

  stop(error: SynodError): void {
    this.replica.stop(error)
  }

  /** May merge the leader's queued proposals into fewer entries. */
  protected join(queue: readonly Waiting<Result>[]): readonly Waiting<Result>[] {
    return queue
  }

  /** May write the leader's time into a command, just before it is appended. */
  protected stamp(_body: Uint8Array): void {}

  /** Runs on every replica after each entry. */
  protected applied(_result: Result): void {}

  /** The machine was restored from another replica's checkpoint, so `applied` never runs for the entries before it. */
  protected wasReset(): void {}

  /** Runs after each turn of the replica, and proposes a checkpoint if one is due. An override must call it to get checkpoints. */
  protected turnEnded(): void {
    this.#compaction.turnEnded(this.replica)
  }
}

/** A checkpoint is due after this many entries or bytes, whichever comes first. */
const INTERVAL_ENTRIES = 5_000
const INTERVAL_BYTES = 32 * 1024 * 1024
const PROPOSE_TIMEOUT_MS = 5_000

/**
 * Bounds the log of a state machine whose `allRows` hold its whole state (docs/explanation/protocol-leaders.md#trimming). Each TRIM entry
 * takes a checkpoint and drops the log before the previous one, so a replica that lags by less than one interval still
 * catches up from the log. Any other replica is reset to a checkpoint: the owner must handle `wasReset`.
 */
class LogCompaction {
  readonly #intervalEntries: number
  /** The log position of the last attempt to take a checkpoint. If it fails, the next one follows an interval later. */
  #attempt = { slot: 0, logBytes: 0 }

  constructor(intervalEntries = INTERVAL_ENTRIES) {
    this.#intervalEntries = intervalEntries
  }

  /** On the leader, proposes a TRIM entry if a checkpoint is due. Call this from `ReplicaListener.turnEnded`. */
  turnEnded<Result>(replica: Replica<Result>): void {
    if (!replica.isLeader || replica.isMarking) return
    const { paxos, appliedSlot: slot, logBytes } = replica
    const newest = paxos.checkpoints.at(-1) ?? paxos.logStart
    const since = newest.slot > this.#attempt.slot ? newest : this.#attempt
    if (slot - since.slot < this.#intervalEntries && logBytes - since.logBytes < INTERVAL_BYTES) return
    this.#attempt = { slot, logBytes }
    const body = encodeTrim({ upTo: newest.slot - 1, beforeOffset: 0 })
    replica
      .propose({ kind: ENTRY_KIND.TRIM, recordCount: 0, body, timeoutMs: PROPOSE_TIMEOUT_MS })
      .catch((error: unknown) => {
        if (!(error instanceof SynodError)) throw error
      })
  }
}
