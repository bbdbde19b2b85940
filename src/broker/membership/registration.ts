import { SynodError } from '../../errors.ts'
import type { Logger } from '../../observability/logger.ts'
import { sleep, type Clock } from '../../time/clock.ts'
import { Ticker } from '../../time/ticker.ts'
import type { PeerAddress } from '../../transport/transport.ts'
import { IncompatibleVersionError } from '../../types/feature-level.ts'
import type { ControlPlane } from '../control-plane.ts'
import { missingQuorumReason } from './missing-quorum.ts'
import type { VoteEligibility } from './vote-eligibility.ts'

export interface RegistrationOptions {
  readonly control: ControlPlane
  readonly voteEligibility: VoteEligibility
  readonly clock: Clock
  readonly logger: Logger
  /** Where clients and other brokers reach this one. */
  readonly addresses: () => { readonly publicUrl: string; readonly internal: PeerAddress }
  /** The cluster removed this broker while it was down. */
  readonly onRemoved: () => void
  readonly isStopped: () => boolean
  /** Stops the broker after an unexpected error. */
  readonly fail: (error: unknown) => void
}

const RETRY_MS = 200
/** How often a broker checks whether its store replacement is complete. */
const REPLACEMENT_POLL_MS = 2_000
/** How often a broker without live peers asks whether it was removed. */
const REMOVAL_POLL_MS = 10_000
/** Without a controller for this long, log the reason, and again whenever it changes. */
const WARN_AFTER_MS = 5_000

/** Registers this broker's addresses and store with the controller. The broker is not ready before that. */
export class Registration {
  readonly #options: RegistrationOptions
  #loggedReason = ''

  constructor(options: RegistrationOptions) {
    this.#options = options
  }

  /** Why no controller has responded yet, for the readiness check. */
  get whyWaiting(): string {
    const { group, links, self } = this.#options.control
    const { configuration, leader, isVoter } = group.replica.paxos
    return missingQuorumReason({ self, configuration, leader, isVoter, view: links })
  }

  /** Retries until a controller responds. A rejection is fatal. */
  async register(): Promise<void> {
    const { control, voteEligibility, logger, clock, addresses } = this.#options
    const startMs = clock.nowMs()
    // A fenced broker receives no metadata, so it would never see its own registration.
    while (!this.#options.isStopped() && !voteEligibility.hasLostWrites) {
      try {
        await control.register(addresses())
        if (voteEligibility.reason !== undefined)
          logger.info({}, 'The store of this broker has been replaced: it votes again in all its groups.')
        voteEligibility.registeredWith(undefined)
        return this.#watchForRemoval()
      } catch (error) {
        if (!(error instanceof SynodError)) throw error
        if (error.facts.incompatible === true) throw new IncompatibleVersionError(error.message)
        const { registeredStore } = error.facts
        if (typeof registeredStore === 'string') {
          const hasAsked = await this.#requestReplacement(registeredStore)
          if (hasAsked) return this.#awaitReplacement()
        } else if (error.facts.removed === true) return this.#options.onRemoved()
        else if (error.code === 'internal') throw error
        else if (clock.nowMs() - startMs >= WARN_AFTER_MS) this.#logReason(error)
        await sleep(clock, RETRY_MS)
      }
    }
  }

  /** This broker is registered with another store. It remains a learner until the controller replaces that store. */
  async #requestReplacement(registered: string): Promise<boolean> {
    const { control, voteEligibility, logger } = this.#options
    voteEligibility.registeredWith(registered)
    try {
      await control.replaceStore()
      return true
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      logger.debug({ code: error.code }, 'The broker could not request the replacement of its store yet.')
      return false
    }
  }

  /** Retries in the background, so that the broker can serve reads meanwhile. */
  #awaitReplacement(): void {
    const { clock, isStopped, fail } = this.#options
    clock.later(() => {
      if (!isStopped()) this.register().catch(fail)
    }, REPLACEMENT_POLL_MS)
  }

  /**
   * A broker that is removed while it is partitioned or paused never learns of it, because its peers stop sending. So a
   * broker without live peers asks the controller.
   */
  #watchForRemoval(): void {
    const { clock, isStopped, fail } = this.#options
    const check = async () => {
      if (isStopped()) ticker.stop()
      else if (this.#isIsolated) await this.#askWhetherRemoved()
    }
    const ticker: Ticker = new Ticker(clock, REMOVAL_POLL_MS, check, fail)
    ticker.start()
  }

  get #isIsolated(): boolean {
    const { group, links } = this.#options.control
    if (group.metadata.brokers().length <= 1) return false
    for (const { alive } of links?.peers.values() ?? []) if (alive) return false
    return true
  }

  async #askWhetherRemoved(): Promise<void> {
    const { control, addresses, onRemoved } = this.#options
    try {
      await control.register(addresses(), { isUnheard: true })
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      if (error.facts.removed === true) onRemoved()
    }
  }

  #logReason(error: SynodError): void {
    const reason = this.whyWaiting
    if (reason === this.#loggedReason) return
    this.#loggedReason = reason
    this.#options.logger.warn({ code: error.code }, reason)
  }
}
