import type { Clock } from '../../base/time/clock.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import { Throttle } from '../../base/time/throttle.ts'
import type { BrokerId } from '../../base/ids.ts'
import type { BrokerLag, BrokerStatus, MemberStatus } from '../../base/status.ts'
import type { BrokerInfo } from '../../base/topic.ts'
import type { Heartbeats } from '../../replication/hosting/heartbeats.ts'
import type { Registry } from '../../replication/hosting/registry.ts'
import type { Router } from '../../replication/routing/router.ts'
import type { Leaderships } from '../metadata/placement/leadership-reports.ts'
import type { MetadataGroup } from '../metadata/machine/metadata-group.ts'

/** The cached result of a scan of all partitions. */
interface Scan {
  readonly leaderCounts: ReadonlyMap<BrokerId, number>
  readonly lags: ReadonlyMap<BrokerId, BrokerLag>
  readonly untilMs: number
}

/** A scan is cached for this multiple of its duration. It takes about 30 ms for 10,000 partitions. */
const CACHE_FACTOR = 100
/** Short, so that a stalled broker that is not yet suspected does not delay the response. */
const ASK_TIMEOUT_MS = 500

interface Sources {
  readonly self: BrokerId
  readonly group: MetadataGroup
  readonly heartbeats: Heartbeats
  readonly registry: Registry
  readonly router: Router
  readonly leaderships: Leaderships
  readonly clock: Clock
  /** Why this broker itself is fenced. */
  readonly fencedReason: () => string | undefined
}

/** The cluster as this broker sees it: members from the metadata, their state from the failure detector. */
export class ClusterStatus {
  readonly #sources: Sources
  readonly #throttle: Throttle
  #lastScan: Scan | undefined

  constructor(sources: Sources) {
    this.#sources = sources
    this.#throttle = new Throttle(sources.clock)
  }

  /** Undefined if the controller is unreachable. Without a majority, a replica keeps following a dead leader. */
  controller(): BrokerId | undefined {
    const { router } = this.#sources
    const { group } = this.#sources.group.replica
    return router.reachesLeader(group) ? router.leaderOf(group) : undefined
  }

  name(): string | undefined {
    return this.#sources.group.metadata.clusterName
  }

  featureLevel(): number {
    return this.#sources.group.metadata.level
  }

  brokers(): readonly BrokerStatus[] {
    const { metadata } = this.#sources.group
    const { leaderCounts, lags } = this.#count()
    return metadata.brokers().map((broker) => {
      const reason = this.#reasonOf(broker)
      return {
        ...broker,
        state: reason === undefined ? this.#stateOf(broker.id) : 'fenced',
        reason,
        leaderCount: leaderCounts.get(broker.id) ?? 0,
        replicaCount: metadata.load(broker.id).replicaCount,
        disk: this.#diskOf(broker.id),
        lag: lags.get(broker.id),
      }
    })
  }

  /** The members with their state. Unlike `brokers`, it looks at no partition. */
  members(): readonly MemberStatus[] {
    return this.#sources.group.metadata.brokers().map((broker) => ({
      ...broker,
      state: this.#reasonOf(broker) === undefined ? this.#stateOf(broker.id) : 'fenced',
      disk: this.#diskOf(broker.id),
    }))
  }

  /** Like `brokers`, but asks each broker for its leader count, which local hints cover only in part. */
  readonly describe = sharedRun(() => this.#throttle.run(() => this.#describe()))

  #describe(): Promise<readonly BrokerStatus[]> {
    return Promise.all(
      this.brokers().map(async (broker) => ({
        ...broker,
        leaderCount: (await this.#ledBy(broker)) ?? broker.leaderCount,
      })),
    )
  }

  async #ledBy({ id, state }: BrokerStatus): Promise<number | undefined> {
    if (id === this.#sources.self) return this.#sources.registry.leaderCount
    if (state === 'dead') return 0
    try {
      return (await this.#sources.leaderships.of(id, ASK_TIMEOUT_MS)).ledCount
    } catch {
      // Fall back to the local hints.
      return undefined
    }
  }

  /** Why a reachable broker is excluded from voting. */
  #reasonOf({ id, store }: BrokerInfo): string | undefined {
    if (id === this.#sources.self) return this.#sources.fencedReason()
    const peer = this.#sources.heartbeats.view?.peers.get(id)
    if (peer === undefined || !peer.alive || peer.store === undefined) return undefined
    if (peer.store.isFenced)
      return `The disk of broker ${id} (store ${peer.store.storeId}) has lost writes that it had confirmed. The broker does not vote.`
    if (peer.store.storeId === store) return undefined
    return `Broker ${id} runs on store ${peer.store.storeId} and is registered with store ${store}. It does not vote until its store is replaced.${this.#replacementProgress(id)}`
  }

  #replacementProgress(broker: BrokerId): string {
    const operation = this.#sources.group.metadata.operationOn(broker)
    if (operation?.subject.kind !== 'replace-store') return ''
    const { id, stepsDone, stepsTotal } = operation
    return ` Operation ${id} is replacing it: ${stepsDone} of ${stepsTotal} groups are done.`
  }

  #stateOf(broker: BrokerId): BrokerStatus['state'] {
    if (broker === this.#sources.self) return 'alive'
    const peer = this.#sources.heartbeats.view?.peers.get(broker)
    // Without its store, nothing shows that the broker can vote.
    if (peer?.store === undefined || !peer.alive) return 'dead'
    return peer.draining ? 'draining' : 'alive'
  }

  #diskOf(broker: BrokerId): BrokerStatus['disk'] {
    const { view } = this.#sources.heartbeats
    const isSelf = broker === this.#sources.self
    // A peer can be alive while its heartbeats, which report the disk, do not arrive.
    if (this.#stateOf(broker) === 'dead' || (!isSelf && !this.#sources.heartbeats.isHeard(broker)))
      return undefined
    const isStalled = isSelf ? view?.selfStalled : view?.peers.get(broker)?.stalled
    if (isStalled === true) return 'stalled'
    return this.#sources.heartbeats.isFull(broker) ? 'full' : 'ok'
  }

  #count(): Scan {
    const beganMs = this.#sources.clock.nowMs()
    if (this.#lastScan !== undefined && beganMs < this.#lastScan.untilMs) return this.#lastScan
    const [leaderCounts, lags] = [this.#leaderCounts(), this.#lags()]
    const endedMs = this.#sources.clock.nowMs()
    this.#lastScan = { leaderCounts, lags, untilMs: endedMs + (endedMs - beganMs) * CACHE_FACTOR }
    return this.#lastScan
  }

  /** Only a partition's leader knows the progress of its replicas. */
  #lags(): ReadonlyMap<BrokerId, BrokerLag> {
    const lags = new Map<BrokerId, BrokerLag>()
    const moment = this.#sources.clock.moment()
    for (const { replica } of this.#sources.registry.partitions()) {
      if (!replica.isLeader) continue
      for (const { broker, lagSlots, lagMs } of replica.paxos.progress(moment)) {
        const { slots, ms } = lags.get(broker) ?? { slots: 0, ms: 0 }
        lags.set(broker, { slots: Math.max(slots, lagSlots), ms: Math.max(ms, Math.round(lagMs)) })
      }
    }
    return lags
  }

  /** Covers the partitions that this broker hosts or has recently contacted. */
  #leaderCounts(): ReadonlyMap<BrokerId, number> {
    const counts = new Map<BrokerId, number>()
    for (const topic of this.#sources.group.metadata.topics()) {
      for (const { group } of topic.partitions) {
        const leader =
          this.#sources.registry.partition(group)?.replica.paxos.leader ??
          this.#sources.router.leaderOf(group)
        if (leader !== undefined) counts.set(leader, (counts.get(leader) ?? 0) + 1)
      }
    }
    return counts
  }
}
