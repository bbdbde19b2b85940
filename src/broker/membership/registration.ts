import { isDeepStrictEqual } from 'node:util'
import { SynodError } from '../../base/errors.ts'
import { sleep } from '../../base/time/clock.ts'
import { Ticker } from '../../base/time/ticker.ts'
import type { PeerAddress } from '../../replication/transport/transport.ts'
import { IncompatibleVersionError } from '../../base/feature-level.ts'
import type { BrokerInfo, KafkaAddresses } from '../../base/topic.ts'
import { VERSION } from '../../base/version.ts'
import type { Metadata } from '../../services/metadata/machine/metadata.ts'
import type { MetadataGroup } from '../../services/metadata/machine/metadata-group.ts'
import type { ControllerCalls } from '../../services/metadata/controller-calls.ts'
import type { BrokerConfig } from '../config/config.ts'
import type { Node } from '../../replication/node.ts'
import { missingQuorumReason } from './missing-quorum.ts'
import { ownAddress } from './membership.ts'

interface RegistrationOptions extends Node<Metadata> {
  readonly config: BrokerConfig
  readonly group: MetadataGroup
  readonly controller: ControllerCalls
  /** Where clients reach this broker. */
  readonly publicUrl: () => string
  readonly kafkaAddresses: () => KafkaAddresses
  /** Called if the controller says that it has removed this broker, for example while the broker was down. */
  readonly onRemoved: () => void
  readonly isStopped: () => boolean
}

const RETRY_MS = 200
/** The delay between registration attempts grows by this much each time. It starts low, because a controller is usually elected quickly. */
const BACKOFF_STEP_MS = 20
/** How often a broker checks whether its store replacement is complete. */
const REPLACEMENT_POLL_MS = 2_000
/** How often a broker without live peers asks whether it was removed. */
const REMOVAL_POLL_MS = 10_000
/** Without a controller for this long, log the reason, and again whenever it changes. */
const WARN_AFTER_MS = 5_000

/** Registers this broker's addresses and store with the controller. The broker is not ready before that. */
export class Registration {
  readonly #options: RegistrationOptions
  readonly #address: PeerAddress
  #loggedReason = ''
  #removalTicker: Ticker | undefined

  constructor(options: RegistrationOptions) {
    this.#options = options
    this.#address = ownAddress(options.config, options.transport.port)
  }

  stop(): void {
    this.#removalTicker?.stop()
  }

  /** Why no controller has responded yet, for the readiness check. */
  get whyWaiting(): string {
    const { group, heartbeats, self } = this.#options
    const { configuration, leader, isVoter } = group.replica.paxos
    return missingQuorumReason({ self: self.broker, configuration, leader, isVoter, view: heartbeats.view })
  }

  /** Registers with the controller, retrying until one responds. If the promise rejects, the broker must stop. */
  async register(): Promise<void> {
    const { voteEligibility, clock } = this.#options
    const startMs = clock.nowMs()
    // Stop trying once this broker is fenced: it then receives no metadata, so it would never see its own registration.
    for (let attempt = 1; !this.#options.isStopped() && !voteEligibility.hasLostWrites; attempt++) {
      try {
        await this.#send()
        voteEligibility.registeredWith(undefined)
        this.#advertiseKafka().catch(this.#options.fatal)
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
        await sleep(clock, Math.min(RETRY_MS, attempt * BACKOFF_STEP_MS))
      }
    }
  }

  /** Records this broker in the metadata. Errors: 'no-leader' or 'no-quorum' until there is a controller. */
  async #send({ isUnheard = false } = {}): Promise<void> {
    const { config, self, metadata, controller, publicUrl } = this.#options
    const info: BrokerInfo = {
      id: self.broker,
      store: self.store,
      publicUrl: publicUrl(),
      internalHost: this.#address.host,
      internalPort: this.#address.port,
      failureDomain: config.failureDomain === '' ? `broker-${self.broker}` : config.failureDomain,
      version: VERSION,
      levels: metadata.supportedLevels,
    }
    await controller.register(info, isUnheard)
  }

  async #advertiseKafka(): Promise<void> {
    const { self, metadata, controller, clock, kafkaAddresses, isStopped } = this.#options
    const { kafka: address, kafkaSecond: second } = kafkaAddresses()
    const isPublished = (): boolean => {
      const member = metadata.broker(self.broker)
      return isDeepStrictEqual([member?.kafka, member?.kafkaSecond], [address, second])
    }
    while (!isStopped() && !isPublished())
      try {
        await controller.change({
          kind: 'advertiseKafka',
          broker: self.broker,
          ...(address && { address }),
          ...(second && { second }),
        })
        return
      } catch (error) {
        if (!(error instanceof SynodError)) throw error
        await sleep(clock, RETRY_MS / 2)
      }
  }

  /** Asks the controller to replace this broker's registered store with its current one. Until then, the broker is only a learner. */
  async #requestReplacement(registered: string): Promise<boolean> {
    const { controller, voteEligibility, logger, self } = this.#options
    voteEligibility.registeredWith(registered)
    try {
      await controller.change({ kind: 'replaceStore', ...self })
      return true
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      logger.debug({ code: error.code }, 'The broker could not request the replacement of its store yet.')
      return false
    }
  }

  /** Retries the registration in the background until the store is replaced, so that the broker can serve reads meanwhile. */
  #awaitReplacement(): void {
    const { clock, isStopped, fatal } = this.#options
    clock.later(() => {
      if (!isStopped()) this.register().catch(fatal)
    }, REPLACEMENT_POLL_MS)
  }

  /**
   * A broker that is removed while it is partitioned or paused never learns of it, because its peers stop sending. So a
   * broker without live peers asks the controller.
   */
  #watchForRemoval(): void {
    const { clock, isStopped, fatal } = this.#options
    const check = async () => {
      if (!isStopped() && this.#isIsolated) await this.#askWhetherRemoved()
    }
    if (isStopped()) return
    this.#removalTicker ??= new Ticker(clock, REMOVAL_POLL_MS, check, fatal)
    this.#removalTicker.start()
  }

  get #isIsolated(): boolean {
    const { metadata, heartbeats } = this.#options
    if (metadata.brokers().length <= 1) return false
    for (const { alive } of heartbeats.view?.peers.values() ?? []) if (alive) return false
    return true
  }

  async #askWhetherRemoved(): Promise<void> {
    try {
      await this.#send({ isUnheard: true })
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      if (error.facts.removed === true) this.#options.onRemoved()
    }
  }

  #logReason(error: SynodError): void {
    const reason = this.whyWaiting
    if (reason === this.#loggedReason) return
    this.#loggedReason = reason
    this.#options.logger.warn({ code: error.code }, reason)
  }
}

/** Rejections must last this long to prove a duplicate broker id. A restarted broker is rejected as one too, but for at most 5 s. */
const CERTAIN_AFTER_MS = 15_000
/** After this long without a duplicate-id rejection, peers must have accepted this broker, since it redials several times per second. */
const SERIES_GAP_MS = 3_000

/** Detects another process with this broker's id by how long peers keep rejecting this one as a duplicate. */
export class DuplicateIdDetector {
  #sinceMs = -Infinity
  #lastMs = -Infinity

  /** Records a rejection. Returns true once the duplicate is certain. */
  refused(nowMs: number): boolean {
    if (nowMs - this.#lastMs > SERIES_GAP_MS) this.#sinceMs = nowMs
    this.#lastMs = nowMs
    return nowMs - this.#sinceMs >= CERTAIN_AFTER_MS
  }
}
