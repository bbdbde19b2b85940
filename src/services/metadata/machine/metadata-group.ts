import { EventEmitter } from 'node:events'
import type { GroupStart } from '../../../replication/hosting/group-kind.ts'
import { MachineGroup } from '../../../replication/hosting/machine-group.ts'
import { overloaded, SynodError } from '../../../base/errors.ts'
import type { Clock, Timers } from '../../../base/time/clock.ts'
import { Waiters } from '../../../base/time/waiters.ts'
import { NO_SLOT, type BrokerId, type ReplicaId } from '../../../base/ids.ts'
import { changesAccess, encodeProposal, type MetadataCommand } from './commands.ts'
import type { Metadata } from './metadata.ts'
import type { MetadataApplied, MetadataEvent, MetadataOutcome } from './outcomes.ts'

/** Gives the metadata group priority and a lower lag limit: it is small, and all groups depend on it (docs/explanation/protocol.md#synchronize). */
const PRIORITY = { tuning: { maxLagSlots: 100 }, isUrgent: true }
export const METADATA_TIMEOUT_MS = 5_000
export const WAITING_MAX = 10_000

/** This broker's replica of the metadata. The broker that leads this group is the controller. */
export class MetadataGroup extends MachineGroup<Metadata, MetadataApplied> {
  /**
   * `change`: each change that this broker has to act on, in log order, also after a reset to a checkpoint.
   * `applied`: an entry was applied, and this broker has acted on its changes.
   */
  readonly events = new EventEmitter<{ change: [MetadataEvent]; applied: [MetadataApplied] }>()
  readonly waiting = new AppliedWaiters()
  /** Among the entries that were stored but not yet applied at startup, the last slot that may change keys or issuers. */
  readonly heldAccessSlot: number
  readonly #clock: Clock

  constructor(start: GroupStart, metadata: Metadata, checkpointEntries?: number) {
    super(start, metadata, { ...PRIORITY, checkpointEntries })
    // Any number of services may listen.
    this.events.setMaxListeners(0)
    this.#clock = start.host.loop.clock
    const { tail, damaged = [] } = start.recovered
    const held = tail.findLast(({ body }) => changesAccess(body))
    this.heldAccessSlot = Math.max(held?.slot ?? NO_SLOT, damaged.at(-1)?.slot ?? NO_SLOT)
    this.waiting.applied(start.applied.slot)
  }

  get metadata(): Metadata {
    return this.machine
  }

  get voters(): readonly BrokerId[] {
    return this.voterReplicas.map((voter) => voter.broker)
  }

  get voterReplicas(): readonly ReplicaId[] {
    return this.replica.paxos.configuration.voters
  }

  get isController(): boolean {
    return this.replica.isLeader
  }

  /** Proposes a command, which only the controller can do. */
  async submit(
    command: MetadataCommand,
  ): Promise<{ readonly outcome: MetadataOutcome; readonly slot: number }> {
    const { result, slot } = await this.propose(
      encodeProposal(command, this.metadata.level),
      METADATA_TIMEOUT_MS,
    )
    return { outcome: result.outcome, slot }
  }

  /** Replaces the voters, which only the controller can do. */
  async reconfigure(voters: readonly ReplicaId[]): Promise<void> {
    await this.replica.reconfigure(voters, METADATA_TIMEOUT_MS)
  }

  /** Waits until this broker has applied the metadata up to `slot`. */
  reached(slot: number, timeoutMs: number): Promise<void> {
    return this.waiting.reached(slot, timeoutMs, this.#clock)
  }

  protected override applied(applied: MetadataApplied): void {
    for (const event of applied.events) this.events.emit('change', event)
    this.events.emit('applied', applied)
  }

  protected override wasReset(): void {
    for (const event of this.metadata.takeResetEvents()) this.events.emit('change', event)
  }

  protected override turnEnded(): void {
    this.waiting.applied(this.replica.appliedSlot)
    super.turnEnded()
  }
}

/** Requests that wait until this broker has applied the metadata log up to a slot. */
export class AppliedWaiters {
  readonly #waiters = new Waiters<number>({
    total: { max: WAITING_MAX, error: () => overloaded('Too many requests are waiting for metadata.') },
  })
  #applied = 0

  applied(slot: number): void {
    this.#applied = slot
    this.#waiters.wakeThrough(slot)
  }

  /** Resolves when `slot` is applied. Errors: 'replica-behind' after `timeoutMs`, 'overloaded'. */
  reached(slot: number, timeoutMs: number, clock: Timers): Promise<void> {
    if (slot <= this.#applied) return Promise.resolve()
    return this.#waiters.wait(slot, { clock, ms: timeoutMs, error: behind })
  }
}

function behind(): SynodError {
  return new SynodError('replica-behind', 'This broker has not received the latest metadata yet.', {
    hint: 'Try again in a moment, or ask another broker.',
    retryAfterMs: 1_000,
  })
}
