import type { BrokerId } from '../../../base/ids.ts'
import { leaderDomainsOf, type TopicConfig } from '../../../base/topic-settings.ts'

/** Ranks brokers by the position of their failure domain in a topic's `leaderDomains`. Without that setting, all have rank 0. */
export class LeaderRanks {
  readonly #domains: readonly string[]
  readonly #domainOf: (broker: BrokerId) => string | undefined

  constructor(
    config: Pick<TopicConfig, 'leaderDomains'>,
    domainOf: (broker: BrokerId) => string | undefined,
  ) {
    this.#domains = leaderDomainsOf(config)
    this.#domainOf = domainOf
  }

  /** Lower is better. The failure domains that are not listed share the last rank. */
  of(broker: BrokerId): number {
    if (this.#domains.length === 0) return 0
    const index = this.#domains.indexOf(this.#domainOf(broker) ?? '')
    return index === -1 ? this.#domains.length : index
  }

  bestRank(replicas: readonly BrokerId[]): number {
    return Math.min(...replicas.map((broker) => this.of(broker)))
  }

  /** The replicas that may be the preferred leader. */
  best(replicas: readonly BrokerId[]): BrokerId[] {
    const rank = this.bestRank(replicas)
    return replicas.filter((broker) => this.of(broker) === rank)
  }

  /** Best first. Replicas of the same rank keep their order. */
  ordered(replicas: readonly BrokerId[]): BrokerId[] {
    return replicas.toSorted((a, b) => this.of(a) - this.of(b))
  }
}
