import { EventEmitter } from 'node:events'
import { fastCrc32 } from '../base/codec/native-crc.ts'
import type { BrokerId, ReplicaId } from '../base/ids.ts'
import { Conditions } from '../base/observability/conditions.ts'
import type { Logger } from '../base/observability/logger.ts'
import type { Metrics } from '../base/observability/metrics.ts'
import type { Stages } from '../base/observability/stages.ts'
import { Traffic } from '../base/observability/traffic.ts'
import type { Pool } from '../base/pools/pool.ts'
import { TaskRunner } from '../base/time/background-task.ts'
import type { Clock } from '../base/time/clock.ts'
import { ClusterTime } from '../consensus/detector/cluster-time.ts'
import { DEFAULT_DETECTOR_TUNING, Detector } from '../consensus/detector/detector.ts'
import { StorageLossDetector } from '../consensus/detector/storage-loss-detector.ts'
import { Tracer } from '../consensus/trace/tracer.ts'
import { ConsistencyChecks } from './hosting/consistency-checks.ts'
import { DiskReservations } from './routing/disk-reservations.ts'
import type { Placements } from './hosting/group-kind.ts'
import { Heartbeats, Peers } from './hosting/heartbeats.ts'
import { Hosting } from './hosting/hosting.ts'
import { Registry } from './hosting/registry.ts'
import { VoteEligibility } from './hosting/vote-eligibility.ts'
import { CatchUpPace } from './replica/catch-up-pace.ts'
import { Loop } from './replica/loop.ts'
import type { ReplicaEvents } from './replica/replica-history.ts'
import type { ReplicaHost } from './replica/replica-host.ts'
import { Snapshots } from './replica/snapshots.ts'
import { CallTable } from './routing/call-table.ts'
import { Router } from './routing/router.ts'
import { StoppedReplicas } from './routing/stopped-replicas.ts'
import { VoteSurvey } from './routing/vote-survey.ts'
import type { LogStore } from './storage/log-store.ts'
import type { Transport } from './transport/transport.ts'

/** Everything that a node takes from outside. A simulator replaces the disk, the network, time and randomness here. */
export interface NodeEnvironment {
  readonly config: {
    readonly brokerId: BrokerId
    readonly heartbeatMs: number
    readonly suspectMs: number
    readonly memory: { readonly appendQueueBytesMax: number }
  }
  /** Open, but not recovered yet. */
  readonly store: LogStore & { readonly isSyncing: boolean }
  readonly transport: Transport
  readonly clock: Clock
  /** This machine's wall clock, in epoch milliseconds. */
  readonly wallMs: () => number
  /** Milliseconds since boot, including the time that the machine was suspended. */
  readonly uptimeMs?: () => number
  /** Different at each start of the process. */
  readonly bootId: string
  /** Returns a globally unique id. */
  readonly newId: () => string
  readonly logger: Logger
  readonly stages: Stages
  /** Milliseconds between consistency checks. Simulators shorten it. */
  readonly exchangeMs?: number
}

/** The replication layer of one broker: what all its Paxos groups share. It exists before the broker belongs to a cluster. */
export interface Node<Meta extends Placements = Placements> extends Pick<
  NodeEnvironment,
  'store' | 'transport' | 'clock' | 'bootId' | 'newId' | 'logger' | 'stages'
> {
  readonly self: ReplicaId
  /** The cluster's metadata. Empty until the broker has loaded its replica of it. */
  readonly metadata: Meta
  readonly time: ClusterTime
  /** The cluster's time, in epoch milliseconds. */
  readonly wallMs: () => number
  readonly loop: Loop
  readonly host: ReplicaHost
  readonly registry: Registry
  readonly hosting: Hosting
  readonly replicaEvents: EventEmitter<ReplicaEvents>
  readonly heartbeats: Heartbeats
  readonly peers: Peers
  readonly voteEligibility: VoteEligibility
  readonly voteSurvey: VoteSurvey
  readonly consistencyChecks: ConsistencyChecks
  readonly stoppedReplicas: StoppedReplicas
  readonly router: Router
  readonly conditions: Conditions
  readonly tasks: TaskRunner
  readonly reservations: DiskReservations
  readonly traffic: Traffic
  /** Stops the broker. */
  readonly fatal: (error: unknown) => void
}

/** What a service on top of a node returns when it starts (src/broker/DESIGN.md#services). */
export interface RunningService {
  /** The ports offered to the API, by name. If an earlier service has a port of that name, these members are added to it. */
  readonly ports: Readonly<Record<string, object>>
  /** The objects offered to later services, by name. */
  readonly provides: object
  /** Called once the broker has registered with the cluster, and so has applied all metadata from before its start. */
  ready?(): void
  /** Ends all waits and background work at once. It may be called again. */
  stop?(): void
  /** The resource pools that this service's callers share. */
  pools?(): readonly Pool[]
  describeMetrics?(metrics: Metrics): void
}

/** Builds a broker's replication layer. Each component depends only on those created before it, and subscribes to their events. */
export function buildNode<Meta extends Placements>(
  environment: NodeEnvironment,
  metadata: Meta,
  fatal: (error: unknown) => void,
): Node<Meta> {
  const { config, store, transport, clock, bootId, newId, logger, stages } = environment
  const { brokerId, heartbeatMs, suspectMs } = config
  const self = { broker: brokerId, store: store.identity.storeId }
  const registry = new Registry()
  const loop = new Loop(clock, () => !store.isSyncing)
  const time = new ClusterTime({ ...environment, nowMs: () => clock.nowMs() })
  const wallMs = () => time.nowMs()
  const conditions = new Conditions(logger, () => clock.nowMs())
  const given = { store, transport, clock, bootId, newId, logger, stages, metadata, fatal }
  const shared = { ...given, registry, time, conditions, tasks: new TaskRunner(clock, conditions, logger) }

  const lossDetector = new StorageLossDetector({ storeId: self.store, bootId })
  const tuning = { ...DEFAULT_DETECTOR_TUNING, heartbeatMs, suspectMs }
  const heartbeats = new Heartbeats({
    ...shared,
    self: brokerId,
    detector: new Detector({ self: brokerId, bootId, tuning }),
    lossDetector,
    heartbeatMs,
    send: (to, heartbeat) => transport.sendHeartbeat(to, heartbeat),
  })
  const voteEligibility = new VoteEligibility({ ...shared, lossDetector, heartbeats })
  heartbeats.events.on('fenced', () => voteEligibility.onLostWrites())
  const peers = new Peers(brokerId, heartbeats, metadata)
  const router = new Router({ ...shared, peers, calls: new CallTable(brokerId, transport, metadata, clock) })
  followLinks(router, heartbeats, logger)
  const reservations = new DiskReservations(store, clock, router.calls)

  const consistencyChecks = buildChecks(
    environment,
    { ...shared, heartbeats, voteEligibility },
    () => hosting,
  )
  const replicaEvents = new EventEmitter<ReplicaEvents>()
  const host: ReplicaHost = {
    loop,
    store,
    pace: new CatchUpPace(store, loop),
    snapshots: new Snapshots(store, loop),
    checksum: fastCrc32,
    bootNumber: 1 + Math.floor(clock.random() * (2 ** 31 - 1)),
    suspectMs,
    queued: { bytes: 0, bytesMax: config.memory.appendQueueBytesMax },
    stages,
    tracer: new Tracer(brokerId, () => clock.nowMs()),
    observer: { events: replicaEvents, wallMs, heardAtMs: (peer) => heartbeats.lastContact(peer).heardAtMs },
    send: (to, group, message) => transport.sendMessage(to, group, message),
    links: (group) => heartbeats.view && registry.linksOf(group, heartbeats.view),
    applied: (position) => consistencyChecks.applied(position),
    fatal,
  }
  const stoppedReplicas = new StoppedReplicas({ registry, heartbeats, clock, calls: router.calls })
  const hosting = new Hosting({
    ...shared,
    self,
    host,
    onStopped: (groups) => stoppedReplicas.changed(groups),
  })
  const voteSurvey = new VoteSurvey({ ...shared, voteEligibility, calls: router.calls })
  const routing = { router, stoppedReplicas, reservations, voteSurvey }
  const parts = { loop, host, hosting, replicaEvents, heartbeats, peers, voteEligibility, consistencyChecks }
  return { ...shared, ...parts, ...routing, self, wallMs, traffic: new Traffic() }
}

/** Creates the consistency checks, and connects them to the parts that stop a wrong replica. */
function buildChecks(
  environment: NodeEnvironment,
  {
    registry,
    heartbeats,
    voteEligibility,
    fatal,
  }: Pick<Node, 'registry' | 'heartbeats' | 'voteEligibility' | 'fatal'>,
  hosting: () => Hosting,
): ConsistencyChecks {
  const { config, transport, logger } = environment
  const consistencyChecks = new ConsistencyChecks({
    ...environment,
    self: config.brokerId,
    replicas: () => registry.replicas(),
    replica: (group) => registry.replica(group),
    isAlive: (broker) => heartbeats.isAlive(broker),
    mayBeGivenUp: (broker) => heartbeats.mayBeGivenUp(broker),
    send: (to, digest) => transport.sendDigest(to, digest),
    error: (sentence) => logger.error({}, sentence),
    diverged: (group, error, isOutvoted) => {
      if (registry.partition(group) !== undefined) return hosting().stopDiverged(group, error, isOutvoted)
      // A broker cannot work without its replica of the metadata.
      if (isOutvoted) voteEligibility.abandon(error.message).catch(fatal)
      else fatal(error)
    },
  })
  compareAtFirstContact(consistencyChecks, heartbeats, config.brokerId)
  return consistencyChecks
}

/** Has the replicas compared as soon as the link to a peer's new process works in both directions. */
function compareAtFirstContact(checks: ConsistencyChecks, heartbeats: Heartbeats, self: BrokerId): void {
  const comparedBootIds = new Map<BrokerId, string>()
  heartbeats.events.on('change', ({ peers }) => {
    for (const [broker, { alive, links, bootId }] of peers) {
      if (!alive || !links.has(self) || comparedBootIds.get(broker) === bootId) continue
      comparedBootIds.set(broker, bootId)
      checks.peerStarted(broker)
    }
  })
}

function followLinks(router: Router, heartbeats: Heartbeats, logger: Logger): void {
  heartbeats.events.on('change', (view) => {
    const alive = [...view.peers].filter(([, peer]) => peer.alive).map(([broker]) => broker)
    logger.debug({ alive }, 'The view of the other brokers changed.')
    router.calls.routes.update(view)
    router.linksChanged()
  })
}
