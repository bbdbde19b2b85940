import type { Clock } from '../time/clock.ts'
import type { BrokerId } from '../types/ids.ts'
import type { BrokerInfo, Member } from '../types/topic.ts'
import type { Heartbeats } from '../partition/hosting/heartbeats.ts'
import type { Registry } from '../partition/hosting/registry.ts'
import type { Router } from '../partition/routing/router.ts'
import type { Leaderships } from './leaderships.ts'
import type { MetadataGroup } from './metadata/metadata-group.ts'

/** A broker with what this one knows of its present state. */
export interface BrokerStatus extends Member {
  /** 'draining' is one that is about to stop; what it holds moves away when its membership says so. */
  readonly state: 'alive' | 'draining' | 'dead' | 'fenced'
  /** Why it is fenced: a sentence. */
  readonly reason: string | undefined
  readonly leaderCount: number
  readonly replicaCount: number
  readonly diskFreeBytes: number | undefined
  /** From its heartbeats; undefined for a dead broker. */
  readonly disk: 'ok' | 'full' | 'stalled' | undefined
  /** Of its replica that is furthest behind, as far as this broker leads those partitions; undefined when it leads none of them. */
  readonly lag: BrokerLag | undefined
}

export interface BrokerLag {
  readonly slots: number
  readonly ms: number
}

export interface Health {
  readonly live: boolean
  readonly ready: boolean
  readonly started: boolean
  readonly clockWarning?: string | undefined
  readonly reason: string | undefined
}

/** What a look at every partition shows. */
interface Counted {
  readonly leaderCounts: ReadonlyMap<BrokerId, number>
  readonly lags: ReadonlyMap<BrokerId, BrokerLag>
  readonly untilMs: number
}

/** With 10,000 partitions a look takes some 30 ms, and `synod dev` asks each second: it is good for so many times as long. */
const CACHE_FACTOR = 100
/** A broker that stands still is not missed yet for so long, and who looks at the cluster should not wait for it. */
const ASK_TIMEOUT_MS = 500

/** The cluster as this broker sees it: members from the metadata, their state from the failure detector. */
export class ClusterStatus {
  readonly #self: BrokerId
  readonly #group: MetadataGroup
  readonly #heartbeats: Heartbeats
  readonly #registry: Registry
  readonly #router: Router
  readonly #leaderships: Leaderships
  readonly #clock: Clock
  readonly #diskFreeBytes: () => number | undefined
  readonly #fencedReason: () => string | undefined
  #counted: Counted | undefined

  constructor(options: {
    self: BrokerId
    group: MetadataGroup
    heartbeats: Heartbeats
    registry: Registry
    router: Router
    leaderships: Leaderships
    clock: Clock
    diskFreeBytes: () => number | undefined
    /** Of this broker. */
    fencedReason: () => string | undefined
  }) {
    this.#self = options.self
    this.#group = options.group
    this.#heartbeats = options.heartbeats
    this.#registry = options.registry
    this.#router = options.router
    this.#leaderships = options.leaderships
    this.#clock = options.clock
    this.#diskFreeBytes = options.diskFreeBytes
    this.#fencedReason = options.fencedReason
  }

  /** Undefined when this broker misses it: without a majority a replica goes on following a leader that is dead. */
  controller(): BrokerId | undefined {
    const { group, paxos } = this.#group.replica
    return this.#router.reachesLeader(group) ? paxos.leader : undefined
  }

  featureLevel(): number {
    return this.#group.metadata.level
  }

  brokers(): readonly BrokerStatus[] {
    const { metadata } = this.#group
    const { leaderCounts, lags } = this.#count()
    return metadata.brokers().map((broker) => {
      const reason = this.#reasonOf(broker)
      return {
        ...broker,
        state: reason === undefined ? this.#stateOf(broker.id) : 'fenced',
        reason,
        leaderCount: leaderCounts.get(broker.id) ?? 0,
        replicaCount: metadata.load(broker.id).replicaCount,
        diskFreeBytes: broker.id === this.#self ? this.#diskFreeBytes() : undefined,
        disk: this.#diskOf(broker.id),
        lag: lags.get(broker.id),
      }
    })
  }

  /** The same, with what each broker says itself that it leads: this one hears of the partitions that it holds only. */
  async describe(): Promise<readonly BrokerStatus[]> {
    return Promise.all(
      this.brokers().map(async (broker) => ({
        ...broker,
        leaderCount: (await this.#ledBy(broker)) ?? broker.leaderCount,
      })),
    )
  }

  async #ledBy({ id, state }: BrokerStatus): Promise<number | undefined> {
    if (id === this.#self) return this.#registry.leaderCount
    if (state === 'dead') return 0
    try {
      return (await this.#leaderships.of(id, ASK_TIMEOUT_MS)).ledCount
    } catch {
      // It went away just now: what is known here has to do.
      return undefined
    }
  }

  /** Why a broker that is there votes in nothing. */
  #reasonOf({ id, store }: BrokerInfo): string | undefined {
    if (id === this.#self) return this.#fencedReason()
    const peer = this.#heartbeats.view?.peers.get(id)
    if (peer === undefined || !peer.alive || peer.store === undefined) return undefined
    if (peer.store.isFenced)
      return `The disk of broker ${id} (store ${peer.store.storeId}) has lost writes that it had confirmed. It takes part in no vote.`
    if (peer.store.storeId === store) return undefined
    return `Broker ${id} runs on store ${peer.store.storeId} and is registered with store ${store}: it takes part in no vote until its store is replaced.${this.#whoReplaces(id)}`
  }

  #whoReplaces(broker: BrokerId): string {
    const operation = this.#group.metadata.operationOn(broker)
    if (operation?.subject.kind !== 'replace-store') return ''
    const { id, stepsDone, stepsTotal } = operation
    return ` Operation ${id} does that: ${stepsDone} of ${stepsTotal} groups have changed.`
  }

  #stateOf(broker: BrokerId): BrokerStatus['state'] {
    if (broker === this.#self) return 'alive'
    const peer = this.#heartbeats.view?.peers.get(broker)
    if (peer === undefined || !peer.alive) return 'dead'
    return peer.draining ? 'draining' : 'alive'
  }

  #diskOf(broker: BrokerId): BrokerStatus['disk'] {
    if (this.#stateOf(broker) === 'dead') return undefined
    const { view } = this.#heartbeats
    const isStalled = broker === this.#self ? view?.selfStalled : view?.peers.get(broker)?.stalled
    if (isStalled === true) return 'stalled'
    return this.#heartbeats.isFull(broker) ? 'full' : 'ok'
  }

  #count(): Counted {
    const beganMs = this.#clock.nowMs()
    if (this.#counted !== undefined && beganMs < this.#counted.untilMs) return this.#counted
    const [leaderCounts, lags] = [this.#leaderCounts(), this.#lags()]
    const endedMs = this.#clock.nowMs()
    this.#counted = { leaderCounts, lags, untilMs: endedMs + (endedMs - beganMs) * CACHE_FACTOR }
    return this.#counted
  }

  /** A leader knows how far all replicas of its partitions are; nobody knows it of the partitions of others. */
  #lags(): ReadonlyMap<BrokerId, BrokerLag> {
    const lags = new Map<BrokerId, BrokerLag>()
    const moment = this.#clock.moment()
    for (const { replica } of this.#registry.partitions()) {
      if (!replica.isLeader) continue
      for (const { broker, lagSlots, lagMs } of replica.paxos.progress(moment)) {
        const { slots, ms } = lags.get(broker) ?? { slots: 0, ms: 0 }
        lags.set(broker, { slots: Math.max(slots, lagSlots), ms: Math.max(ms, lagMs) })
      }
    }
    return lags
  }

  /** By this broker's hints: of partitions it holds no replica of, only those that it has lately talked to. */
  #leaderCounts(): ReadonlyMap<BrokerId, number> {
    const counts = new Map<BrokerId, number>()
    for (const topic of this.#group.metadata.topics()) {
      for (const { group } of topic.partitions) {
        const leader = this.#registry.partition(group)?.replica.paxos.leader ?? this.#router.leaderOf(group)
        if (leader !== undefined) counts.set(leader, (counts.get(leader) ?? 0) + 1)
      }
    }
    return counts
  }
}
