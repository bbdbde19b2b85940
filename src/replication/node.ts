import { EventEmitter } from 'node:events'
import { crc32 } from 'node:zlib'
import { AuditLog } from '../services/access/audit/audit-log.ts'
import { ShardTopic } from '../services/groups/coordinator/shard.ts'
import { Metadata } from '../services/metadata/machine/metadata.ts'
import { CallTable } from './routing/call-table.ts'
import type { Clock } from '../base/time/clock.ts'
import type { ClusterSecrets } from '../base/cluster-secrets.ts'
import type { HealthReport } from '../base/observability/health.ts'
import type { Replica as ReplicaId } from '../base/ids.ts'
import type { BrokerConfig } from '../broker/config/config.ts'
import { ClusterTime } from '../consensus/detector/cluster-time.ts'
import { DEFAULT_DETECTOR_TUNING, Detector } from '../consensus/detector/detector.ts'
import { StorageLossDetector } from '../consensus/detector/storage-loss-detector.ts'
import { Conditions } from '../base/observability/conditions.ts'
import type { Logger } from '../base/observability/logger.ts'
import type { Stages } from '../base/observability/stages.ts'
import { Traffic } from '../base/observability/traffic.ts'
import { CatchUpPace } from './replica/catch-up-pace.ts'
import { ConsistencyChecks } from './hosting/consistency-checks.ts'
import { Heartbeats } from './hosting/heartbeats.ts'
import { Loop } from './replica/loop.ts'
import { Registry } from './hosting/registry.ts'
import { ReadAhead, type LoadPace } from '../services/log/read-ahead.ts'
import type { ReplicaEvents } from './replica/replica-history.ts'
import type { ReplicaHost } from './replica/replica-host.ts'
import { Router } from './routing/router.ts'
import { Snapshots } from './replica/snapshots.ts'
import type { LogStore } from './storage/log-store.ts'
import { Tracer } from '../consensus/trace/tracer.ts'
import type { Transport } from './transport/transport.ts'
import { VoteEligibility } from './hosting/vote-eligibility.ts'

/** Everything that a broker takes from outside. A simulator replaces the disk, the network, time and randomness here. */
export interface Environment {
  readonly config: BrokerConfig
  /** Open, but not recovered yet. */
  readonly store: LogStore & { readonly isSyncing: boolean }
  readonly transport: Transport
  readonly secrets: ClusterSecrets
  /** Only a real network has TLS. */
  readonly describeTls?: () => Pick<HealthReport, 'encryption' | 'certificates'>
  /** Only a real event loop is shared with clients. */
  readonly paceLoads?: LoadPace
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
  /** For audit events, which `logLevel` must not hide. Default: `logger`. */
  readonly auditLogger?: Logger
  readonly stages: Stages
  /** Milliseconds between consistency checks. Simulators shorten it. */
  readonly exchangeMs?: number
}

/** The parts that all Paxos groups of a broker share. They exist from the start, before the broker belongs to a cluster. */
export interface Engine extends Environment {
  readonly self: ReplicaId
  /** Empty until the broker has loaded its replica of the metadata. */
  readonly metadata: Metadata
  readonly loop: Loop
  readonly registry: Registry
  readonly time: ClusterTime
  readonly heartbeats: Heartbeats
  readonly voteEligibility: VoteEligibility
  readonly consistencyChecks: ConsistencyChecks
  readonly router: Router
  readonly host: ReplicaHost
  readonly replicaEvents: EventEmitter<ReplicaEvents>
  /** Hosting opens the shards of consumer groups through it, and their service listens to it. */
  readonly shardTopic: ShardTopic
  readonly readAhead: ReadAhead
  readonly audit: AuditLog
  readonly conditions: Conditions
  readonly traffic: Traffic
}

/** `fatal` stops the broker. Each part depends only on parts above it, and subscribes to their events. */
export function buildEngine(environment: Environment, fatal: (error: unknown) => void): Engine {
  const { config, store, transport, clock, bootId, logger } = environment
  const { brokerId, heartbeatMs, suspectMs } = config
  const self = { broker: brokerId, store: store.identity.storeId }
  const metadata = new Metadata(config.overrides?.levels)
  const registry = new Registry()
  const loop = new Loop(clock, () => !store.isSyncing)
  const time = new ClusterTime({ ...environment, nowMs: () => clock.nowMs() })
  const wallMs = () => time.nowMs()
  const lossDetector = new StorageLossDetector({ storeId: self.store, bootId })
  const error = (sentence: string) => logger.error({}, sentence)
  const observed = { conditions: new Conditions(logger, () => clock.nowMs()), traffic: new Traffic() }
  const shared = { ...environment, ...observed, self: brokerId, registry, time, lossDetector, error, fatal }

  const tuning = { ...DEFAULT_DETECTOR_TUNING, heartbeatMs, suspectMs }
  const heartbeats = new Heartbeats({
    ...shared,
    detector: new Detector({ self: brokerId, bootId, tuning }),
    heartbeatMs,
    send: (to, heartbeat) => transport.sendHeartbeat(to, heartbeat),
  })
  const voteEligibility = new VoteEligibility({ ...shared, heartbeats })
  heartbeats.events.on('fenced', () => voteEligibility.onLostWrites())

  const router = new Router({
    ...shared,
    metadata,
    calls: new CallTable(brokerId, transport, metadata),
    isAlive: (broker) => heartbeats.isVoting(broker, metadata.presentStore(broker)),
  })
  followLinks(router, heartbeats, logger)

  const consistencyChecks = new ConsistencyChecks({
    ...shared,
    replicas: () => registry.replicas(),
    replica: (group) => registry.replica(group),
    isAlive: (broker) => heartbeats.isAlive(broker),
    send: (to, digest) => transport.sendDigest(to, digest),
  })
  const replicaEvents = new EventEmitter<ReplicaEvents>()
  const host: ReplicaHost = {
    loop,
    store,
    pace: new CatchUpPace(store, loop),
    snapshots: new Snapshots(store, loop),
    checksum: (data, seed) => crc32(data, seed),
    bootNumber: 1 + Math.floor(clock.random() * (2 ** 31 - 1)),
    queued: { bytes: 0, bytesMax: config.memory.appendQueueBytesMax },
    stages: environment.stages,
    tracer: new Tracer(brokerId, () => clock.nowMs()),
    observer: { events: replicaEvents, wallMs, heardAtMs: (peer) => heartbeats.lastContact(peer).heardAtMs },
    send: (to, group, message) => transport.sendMessage(to, group, message),
    links: () => heartbeats.view,
    applied: (position) => consistencyChecks.applied(position),
    fatal,
  }
  const shardTopic = new ShardTopic({
    partitions: config.groupShards,
    wallMs,
    checkpointEntries: config.overrides?.checkpointEntries,
  })
  const audit = new AuditLog({ auditLogger: logger, ...environment, broker: brokerId, wallMs })
  const readAhead = new ReadAhead(config.memory.readAheadBytes, () => clock.nowMs(), environment.paceLoads)
  const parts = { metadata, loop, heartbeats, voteEligibility, consistencyChecks, router, host, shardTopic }
  return { ...shared, self, audit, replicaEvents, readAhead, ...parts }
}

function followLinks(router: Router, heartbeats: Heartbeats, logger: Environment['logger']): void {
  heartbeats.events.on('change', (view) => {
    const alive = [...view.peers].filter(([, peer]) => peer.alive).map(([broker]) => broker)
    logger.debug({ alive }, 'The view of the other brokers changed.')
    router.calls.routes.update(view)
    router.linksChanged()
  })
}
