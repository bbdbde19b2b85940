import type { Metadata } from '../../services/metadata/machine/metadata.ts'
import { PauseDetector } from '../../base/time/pause-detector.ts'
import { Ticker } from '../../base/time/ticker.ts'
import type { ConditionName } from '../../base/observability/health.ts'
import { CONTROLLER_GROUP, type BrokerId, type GroupId } from '../../base/ids.ts'
import { partitionName } from '../../replication/hosting/group-kind.ts'
import type { Node } from '../../replication/node.ts'
import { inSyncNeeded, majority } from '../../base/majority.ts'
import { replicationFactorOf } from '../../base/topic.ts'

const INTERVAL_MS = 1_000
/** How long a problem must last before it is reported: longer than an election, a leader transfer, or the first contact with a peer. */
const HOLD_MS = 3_000
/** How long the disk is reported as slow after a slow sync, so that an intermittently slow disk is reported continuously. */
const SLOW_DISK_REPORTED_MS = 30_000
/** The shortest pause of this process that is logged. The other brokers hardly react to a shorter one. */
const PAUSE_MS_MIN = 3_000
const EXAMPLES_MAX = 3

/** Reports unhealthy peers, links, disk, controller and partitions, based on what the failure detector and the replicas know. */
export class HealthMonitor {
  readonly #node: Node<Metadata>
  readonly #ticker: Ticker
  /** Also checks on every change in the failure detector, because an outage can be shorter than the polling interval. */
  readonly #onChange = () => this.#checkView()
  readonly #pauses = new PauseDetector(INTERVAL_MS + PAUSE_MS_MIN)
  #peers: readonly BrokerId[] = []

  constructor(node: Node<Metadata>) {
    this.#node = node
    this.#ticker = new Ticker(node.clock, INTERVAL_MS, () => this.#check())
  }

  start(): void {
    this.#node.heartbeats.events.on('change', this.#onChange)
    this.#ticker.start()
  }

  stop(): void {
    this.#node.heartbeats.events.off('change', this.#onChange)
    this.#ticker.stop()
  }

  #check(): void {
    const { conditions, heartbeats, router, registry, clock, logger, consistencyChecks, self } = this.#node
    const overdueMs = this.#pauses.check(clock.nowMs())
    if (overdueMs > 0)
      logger.warn(
        { pausedMs: Math.round(overdueMs + PAUSE_MS_MIN) },
        'This process did not run for several seconds. Check for a CPU limit, swapping, or a suspended machine.',
      )
    this.#checkView()
    conditions.set(
      'disk-slow',
      clock.nowMs() - heartbeats.diskSlowAtMs < SLOW_DISK_REPORTED_MS
        ? 'The disk is slow: syncs repeatedly take more than 0.5 s. Writes that need this broker wait for them.'
        : undefined,
    )
    if (registry.damagedCount === 0) conditions.end('damaged-entries')
    conditions.set(
      'no-controller',
      router.reachesLeader(CONTROLLER_GROUP)
        ? undefined
        : 'This broker reaches no controller, so it cannot change topics, API keys or brokers.',
      { holdMs: HOLD_MS },
    )
    const { withoutLeader, belowMinInSync, underReplicated } = partitionHealth(this.#node)
    this.#setPartitions('partitions-without-leader', withoutLeader, 'no leader that this broker reaches')
    this.#setPartitions('partitions-below-min-in-sync', belowMinInSync, 'too few replicas in sync to write')
    this.#setPartitions('partitions-under-replicated', underReplicated, 'a replica that is not in sync')
    this.#setPartitions(
      'replicas-stopped',
      registry.stoppedAt(self.broker),
      'a replica here that has failed or diverged',
      0,
    )
    this.#setPartitions(
      'replicas-differ',
      consistencyChecks.differingGroups,
      'replicas with different states',
      0,
    )
  }

  #setPartitions(name: ConditionName, groups: readonly GroupId[], what: string, holdMs = HOLD_MS): void {
    const { conditions, metadata } = this.#node
    if (groups.length === 0) return conditions.end(name)
    const examples = groups.slice(0, EXAMPLES_MAX).map((group) => partitionName(metadata, group))
    const subject = groups.length === 1 ? '1 partition has' : `${groups.length} partitions have`
    const more = groups.length > EXAMPLES_MAX ? ' and others' : ''
    conditions.set(name, `${subject} ${what}: ${examples.join(', ')}${more}.`, { holdMs })
  }

  #checkView(): void {
    const { conditions, heartbeats, metadata, self } = this.#node
    conditions.set(
      'disk-stalled',
      heartbeats.view?.selfStalled === true
        ? 'The disk does not complete writes, so this broker leads nothing.'
        : undefined,
    )
    for (const peer of this.#peers) {
      if (metadata.broker(peer) !== undefined) continue
      for (const name of ['peer-down', 'link-down'] as const)
        conditions.end(name, peer, `Broker ${peer} is no longer a member.`)
    }
    this.#peers = metadata.brokers().flatMap(({ id }) => (id === self.broker ? [] : id))
    for (const peer of this.#peers) this.#checkPeer(peer)
  }

  #checkPeer(peer: BrokerId): void {
    const { conditions, heartbeats, self } = this.#node
    const peers = heartbeats.view?.peers
    const view = peers?.get(peer)
    const isUp =
      view?.alive === true ||
      [...(peers?.values() ?? [])].some(({ alive, links }) => alive && links.has(peer))
    if (!isUp) {
      const { heardAtMs, isRefused } = heartbeats.lastContact(peer)
      const silence = isRefused ? 'its port refuses connections' : 'it is silent, or cut off from this broker'
      const cause = view?.draining === true ? 'it has shut down' : silence
      const holdMs = heardAtMs === -Infinity ? HOLD_MS : 0
      conditions.end(
        'link-down',
        peer,
        `The link to broker ${peer} is not checked while that broker is down.`,
      )
      return conditions.set('peer-down', `Broker ${peer} is down: ${cause}.`, { peer, holdMs })
    }
    conditions.end('peer-down', peer, `Broker ${peer} is up again.`)
    if (view?.links.has(self.broker) === true) return conditions.end('link-down', peer)
    const message = heartbeats.isHeard(peer)
      ? `Broker ${peer} does not receive the heartbeats of this broker, although its own arrive.`
      : `Broker ${peer} runs, but its heartbeats do not arrive. It is still starting, or the link is down.`
    conditions.set('link-down', message, { peer, holdMs: HOLD_MS })
  }
}

/** The partitions in trouble, as far as one broker can tell. It includes those of internal topics. */
export interface PartitionHealth {
  /** Partitions whose leader this broker cannot reach. Several brokers may list the same partition. */
  readonly withoutLeader: GroupId[]
  /** Partitions that this broker leads, and that have a replica out of sync. `belowMinInSync` is a subset of these. */
  readonly underReplicated: GroupId[]
  readonly belowMinInSync: GroupId[]
  /** In the partitions that this broker leads: the out-of-sync replicas that are unreachable or have not reported their progress. */
  unknownReplicaCount: number
}

type HealthParts = Pick<Node<Metadata>, 'registry' | 'router' | 'metadata' | 'peers'>

/** Finds the partitions in trouble, without sending a message or changing a replica. */
export function partitionHealth(node: HealthParts): PartitionHealth {
  const { registry, router, metadata } = node
  const partitions: PartitionHealth = {
    withoutLeader: abandoned(node),
    underReplicated: [],
    belowMinInSync: [],
    unknownReplicaCount: 0,
  }
  for (const { replica } of registry.partitions()) {
    const { group, paxos } = replica
    if (!replica.isLeader) {
      if (paxos.isVoter && !router.reachesLeader(group)) partitions.withoutLeader.push(group)
      continue
    }
    const voterCount = paxos.configuration.voters.length
    const inSyncCount = bitCount(paxos.voterBits('in-sync'))
    const placed = metadata.partition(group)
    const wantedCount = Math.max(voterCount, placed === undefined ? 0 : replicationFactorOf(placed.placement))
    const isBelow = inSyncCount < inSyncNeeded(voterCount, placed?.topic.config.minInSync)
    if (isBelow) partitions.belowMinInSync.push(group)
    if (inSyncCount === wantedCount && !isBelow) continue
    partitions.underReplicated.push(group)
    const laggingCount = bitCount(paxos.voterBits('beyond-max-lag') & paxos.voterBits('alive'))
    partitions.unknownReplicaCount += voterCount - inSyncCount - laggingCount
  }
  return partitions
}

/** Partitions hosted on other brokers that have lost their majority. Every broker reports them, as all their replicas may be down. */
function abandoned({ registry, metadata, peers }: HealthParts): GroupId[] {
  const down = metadata
    .brokers()
    .map(({ id }) => id)
    .filter((id) => !peers.isVoting(id))
  const groups: GroupId[] = []
  if (down.length === 0) return groups
  const isDown = new Set(down)
  for (const { partitions } of metadata.topics()) {
    for (const { group, replicas } of partitions) {
      let upCount = 0
      for (const broker of replicas) if (!isDown.has(broker)) upCount++
      if (upCount < majority(replicas.length) && registry.replica(group)?.paxos.isVoter !== true)
        groups.push(group)
    }
  }
  return groups
}

function bitCount(bits: number): number {
  let count = 0
  for (let left = bits; left !== 0; left &= left - 1) count++
  return count
}
