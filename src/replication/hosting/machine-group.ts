import type { SynodError } from '../../base/errors.ts'
import { DEFAULT_TUNING, type PaxosTuning } from '../../consensus/paxos/options.ts'
import type { Slot } from '../../base/ids.ts'
import { LogCompaction } from '../replica/log-compaction.ts'
import type { Waiting } from '../replica/proposals.ts'
import { Replica } from '../replica/replica.ts'
import { ENTRY_KIND, type StateMachine } from '../replica/state-machine.ts'
import type { GroupStart, HostedGroup } from './group-kind.ts'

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
        roleChanged: () => {
          this.roleChanged()
          start.onLeaderChange()
        },
      },
    })
  }

  /** Replicates a command from the leader, and resolves with the machine's result. Errors: those of `Replica.propose`. */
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

  /** The replica has a new role, ballot or leader. */
  protected roleChanged(): void {}

  /** Runs on every replica after each entry. */
  protected applied(_result: Result): void {}

  /** The machine was restored from another replica's checkpoint, so `applied` never runs for the entries before it. */
  protected wasReset(): void {}

  /** Runs after each turn of the loop. An override that does not call this prevents checkpoints. */
  protected turnEnded(): void {
    this.#compaction.turnEnded(this.replica)
  }
}
