import { SynodError } from '../../../base/errors.ts'
import type { CallTable } from '../../../replication/routing/call-table.ts'
import type { Timers } from '../../../base/time/clock.ts'
import { Waiters } from '../../../base/time/waiters.ts'
import type { ControllerCalls } from '../controller-calls.ts'
import type { MetadataGroup } from '../machine/metadata-group.ts'

/** How long after its start a broker holds requests back, in the hope of catching up with the controller first. */
const CATCH_UP_MS = 3_000

export interface StartupGateOptions {
  readonly group: MetadataGroup
  readonly controller: ControllerCalls
  readonly calls: CallTable
  readonly clock: Timers
  readonly hasLostWrites: () => boolean
  /** This broker's own settings let only its own machine reach it. */
  readonly isLocal: boolean
}

/** Keeps a broker from identifying callers while it may have missed a revocation without being reported as behind. */
export class StartupGate {
  readonly #options: StartupGateOptions
  readonly #catchingUp = new Waiters<0>()
  readonly #catchUpUntilMs: number
  /** A new store knows no keys, which must not look like a cluster that has none. */
  readonly #hadMetadata: boolean
  #isCurrent = false

  constructor(options: StartupGateOptions) {
    this.#options = options
    this.#catchUpUntilMs = options.clock.nowMs() + CATCH_UP_MS
    this.#hadMetadata = options.group.metadata.clusterId !== ''
  }

  /** Call this once the broker has applied every change from before its start. */
  caughtUp(): void {
    this.#isCurrent = true
    this.#catchingUp.wake(0)
  }

  /** Returns a promise only if the caller has to wait. Error: 'no-leader'. */
  pass(): Promise<void> | undefined {
    if (!this.#isCurrent) return this.#passAtStart()
    this.#requireMembership()
    return undefined
  }

  /**
   * A key may have been revoked while this broker was down. Without a controller, the broker goes on with the keys that
   * it knows: otherwise the loss of one majority would make every topic unreadable.
   */
  async #passAtStart(): Promise<void> {
    const { clock, controller } = this.#options
    // A fenced broker does not register, but it can still catch up.
    controller.catchUp().then(
      () => this.caughtUp(),
      () => {},
    )
    const leftMs = this.#catchUpUntilMs - clock.nowMs()
    if (leftMs > 0) await this.#catchingUp.wait(0, { clock, ms: leftMs, error: starting }).catch(() => {})
    if (!this.#isCurrent && !this.#canRelyOnStore) throw starting()
    this.#requireMembership()
  }

  /** A revocation waits only for members, so a broker that is joining or was removed must not accept credentials. */
  #requireMembership(): void {
    const { group, calls } = this.#options
    const membership = group.metadata.broker(calls.self)?.membership ?? 'removed'
    if (membership === 'removed' && !group.metadata.access.isEmpty) throw starting()
  }

  /** Whether the stored keys include every change that this broker has ever confirmed. */
  get #canRelyOnStore(): boolean {
    const { group, isLocal, hasLostWrites } = this.#options
    const { appliedSlot, access } = group.metadata
    if (!this.#hadMetadata || appliedSlot < group.heldAccessSlot) return false
    // Opening the cluster to other machines is too risky on stale knowledge.
    return access.isEmpty ? isLocal : !hasLostWrites()
  }
}

function starting(): SynodError {
  return new SynodError('no-leader', 'This broker is starting: it has not learned the cluster’s keys yet.', {
    hint: 'Wait until /readyz answers 200, or use another broker.',
    retryAfterMs: 1_000,
  })
}
