import { SynodError } from '../../../base/errors.ts'
import type { CallTable } from '../../../replication/routing/call-table.ts'
import type { Timers } from '../../../base/time/clock.ts'
import { Waiters } from '../../../base/time/waiters.ts'
import { UnknownCredentials } from '../../access/principal.ts'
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

/** Holds back authentication at a broker that is starting, joining or removed, because it may have missed a revocation. */
export class StartupGate {
  readonly #options: StartupGateOptions
  readonly #catchingUp = new Waiters<0>()
  readonly #catchUpUntilMs: number
  /** Whether the store had metadata at startup. A new store knows no keys, which must not be mistaken for a cluster that has none. */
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

  /** Checks that this broker may authenticate callers. Returns a promise only if the caller has to wait. Error: 'no-leader'. */
  pass(): Promise<void> | undefined {
    if (!this.#isCurrent) return this.#passAtStart()
    this.#requireMembership()
    return undefined
  }

  /** Makes the rejection of unknown credentials retryable until the broker has caught up: they may have been created while it was down. */
  rethrow(error: unknown): never {
    if (this.#isCurrent || !(error instanceof UnknownCredentials)) throw error
    throw new SynodError(
      'no-leader',
      'This broker does not know these credentials, but it has not reached the controller since its start.',
      {
        hint: 'If they are new, use another broker. Otherwise they are not valid.',
        retryAfterMs: 1_000,
        cause: error,
      },
    )
  }

  /**
   * Waits briefly for the metadata to catch up, because a key may have been revoked while this broker was down. Without a controller, the
   * broker goes on with the keys that it knows: otherwise losing the metadata's majority would make every topic unreadable.
   */
  async #passAtStart(): Promise<void> {
    const { clock, controller } = this.#options
    // Catch up explicitly. A fenced broker does not register with the controller, so it would not catch up that way.
    controller.catchUp().then(
      () => this.caughtUp(),
      () => {},
    )
    const leftMs = this.#catchUpUntilMs - clock.nowMs()
    if (leftMs > 0) await this.#catchingUp.wait(0, { clock, ms: leftMs, error: keysUnknown }).catch(() => {})
    if (!this.#isCurrent && !this.#canRelyOnStore) throw keysUnknown()
    this.#requireMembership()
  }

  /** Throws if this broker is joining or was removed. A key's revocation waits only for members, so this broker could have missed one. */
  #requireMembership(): void {
    const { group, calls } = this.#options
    const membership = group.metadata.broker(calls.self)?.membership ?? 'removed'
    if (membership === 'removed' && !group.metadata.access.isEmpty) throw keysUnknown()
  }

  /** Whether the local metadata is sure to include every change of keys that this broker reported as applied before it restarted. */
  get #canRelyOnStore(): boolean {
    const { group, isLocal, hasLostWrites } = this.#options
    const { appliedSlot, access } = group.metadata
    if (!this.#hadMetadata || appliedSlot < group.heldAccessSlot) return false
    // If no keys are stored, trust that only on a local-only broker. Stale metadata must not open the cluster to other machines.
    return access.isEmpty ? isLocal : !hasLostWrites()
  }
}

function keysUnknown(): SynodError {
  return new SynodError(
    'no-leader',
    'This broker cannot check credentials, because it may have missed a change of the cluster’s API keys.',
    {
      hint: 'Use another broker, or wait until /readyz answers 200. If that takes long, the broker’s log says why.',
      retryAfterMs: 1_000,
    },
  )
}
