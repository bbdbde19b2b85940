import { crc32 } from 'node:zlib'
import type { Clock } from '../time/clock.ts'
import type { BrokerId, Replica as ReplicaId } from '../types/ids.ts'
import type { BrokerConfig } from '../config.ts'
import { ClusterTime } from '../detector/cluster-time.ts'
import { DEFAULT_DETECTOR_TUNING, Detector } from '../detector/detector.ts'
import { StorageLossDetector } from '../detector/storage-loss-detector.ts'
import type { Logger } from '../observability/logger.ts'
import type { Stages } from '../observability/stages.ts'
import { CatchUpPace } from '../partition/replica/catch-up-pace.ts'
import { ConsistencyChecks } from '../partition/hosting/consistency-checks.ts'
import { Heartbeats, type HeartbeatOptions } from '../partition/hosting/heartbeats.ts'
import { Hosting } from '../partition/hosting/hosting.ts'
import { Loop } from '../partition/replica/loop.ts'
import { Registry } from '../partition/hosting/registry.ts'
import type { ReplicaHost } from '../partition/replica/replica-host.ts'
import { Router } from '../partition/routing/router.ts'
import { Snapshots } from '../partition/replica/snapshots.ts'
import { ReadAhead } from '../partition/log/read-ahead.ts'
import { TailCache } from '../partition/log/tail-cache.ts'
import type { LogStore } from '../storage/log-store.ts'
import type { Transport } from '../transport/transport.ts'
import { VoteEligibility } from './membership/vote-eligibility.ts'

/** What runs the groups of one broker: loop, detector, transport, router. It knows no topics and no HTTP. */
export interface Engine {
  readonly self: ReplicaId
  readonly store: LogStore
  readonly loop: Loop
  readonly registry: Registry
  readonly transport: Transport
  readonly heartbeats: Heartbeats
  readonly vouching: VoteEligibility
  readonly digests: ConsistencyChecks
  readonly router: Router
  readonly host: ReplicaHost
  readonly hosting: Hosting
  readonly time: ClusterTime
  /** An id that nobody draws twice. */
  readonly newId: () => string
}

export interface EngineOptions {
  readonly config: BrokerConfig
  readonly store: LogStore & { readonly isSyncing: boolean }
  readonly transport: Transport
  readonly clock: Clock
  /** The own machine's clock, epoch milliseconds. */
  readonly wallMs: () => number
  readonly uptimeMs?: () => number
  /** Drawn at each start of the process. */
  readonly bootId: string
  readonly newId: () => string
  readonly logger: Logger
  readonly stages: Stages
  readonly exchangeMs?: number
  /** The store of a broker as the metadata has it registered, and the one that it runs on. */
  registeredStore(broker: number): ReplicaId['store'] | undefined
  presentStore(broker: number): ReplicaId['store'] | undefined
  fatal(error: unknown): void
}

export function buildEngine(options: EngineOptions): Engine {
  const { config, store, transport, clock, newId, logger } = options
  const self: ReplicaId = { broker: config.brokerId, store: store.identity.storeId }
  const registry = new Registry()
  const loop = new Loop(clock, () => !store.isSyncing)
  const time = new ClusterTime({
    nowMs: () => clock.nowMs(),
    wallMs: options.wallMs,
    uptimeMs: options.uptimeMs,
  })
  const lossDetector = new StorageLossDetector({ storeId: self.store, bootId: options.bootId })
  const heartbeats: Heartbeats = buildHeartbeats(options, registry, {
    lossDetector,
    time,
    onForgotten: () => vouching.forgotten(),
    linksChanged: () => router.linksChanged(),
  })
  const vouching = new VoteEligibility({
    store,
    bootId: options.bootId,
    lossDetector,
    heartbeats,
    clock,
    error: (sentence) => logger.error({}, sentence),
    fatal: (error) => options.fatal(error),
  })
  const digests = buildDigests(options, registry, heartbeats)
  const router: Router = new Router({
    self: self.broker,
    registry,
    transport,
    clock,
    isAlive: (broker: BrokerId) => heartbeats.isVoting(broker, options.presentStore(broker)),
  })
  const host = buildHost(options, { loop, heartbeats, digests })
  const hosting = new Hosting({
    self,
    registry,
    host,
    cache: new TailCache(config.memory.tailCacheBytes),
    ahead: new ReadAhead(config.memory.readAheadBytes, () => clock.nowMs()),
    store,
    time,
    registeredStore: (broker) => options.registeredStore(broker),
    presentStore: (broker) => options.presentStore(broker),
    warn: (sentence) => logger.warn({}, sentence),
  })
  return {
    self,
    store,
    loop,
    registry,
    transport,
    heartbeats,
    vouching,
    digests,
    router,
    host,
    hosting,
    time,
    newId,
  }
}

function buildHost(
  options: EngineOptions,
  { loop, heartbeats, digests }: Pick<Engine, 'loop' | 'heartbeats' | 'digests'>,
): ReplicaHost {
  const { config, store, transport, clock } = options
  return {
    loop,
    store,
    pace: new CatchUpPace(store, loop),
    snapshots: new Snapshots(store, loop),
    checksum: (data, seed) => crc32(data, seed),
    bootNumber: 1 + Math.floor(clock.random() * (2 ** 31 - 1)),
    queued: { bytes: 0, bytesMax: config.memory.appendQueueBytesMax },
    stages: options.stages,
    send: (to, group, message) => transport.sendMessage(to, group, message),
    links: () => heartbeats.view,
    applied: (place) => digests.applied(place),
    fatal: (error) => options.fatal(error),
  }
}

function buildDigests(options: EngineOptions, registry: Registry, heartbeats: Heartbeats): ConsistencyChecks {
  const { config, transport, clock, logger, exchangeMs } = options
  return new ConsistencyChecks({
    self: config.brokerId,
    clock,
    ...(exchangeMs === undefined ? {} : { exchangeMs }),
    replicas: () => registry.replicas(),
    replica: (group) => registry.replica(group),
    isAlive: (broker) => heartbeats.isAlive(broker),
    send: (to, digest) => transport.sendDigest(to, digest),
    error: (sentence) => logger.error({}, sentence),
    fatal: (error) => options.fatal(error),
  })
}

function buildHeartbeats(
  { config, store, transport, clock, bootId, logger }: EngineOptions,
  registry: Registry,
  {
    linksChanged,
    ...parts
  }: Pick<HeartbeatOptions, 'lossDetector' | 'time' | 'onForgotten'> & { linksChanged: () => void },
): Heartbeats {
  const { heartbeatMs, suspectMs } = config
  const tuning = { ...DEFAULT_DETECTOR_TUNING, heartbeatMs, suspectMs }
  return new Heartbeats({
    self: config.brokerId,
    detector: new Detector({ self: config.brokerId, bootId, tuning }),
    ...parts,
    registry,
    clock,
    heartbeatMs,
    store,
    send: (to, heartbeat) => transport.sendHeartbeat(to, heartbeat),
    onChange: (view) => {
      const alive = [...view.peers].filter(([, peer]) => peer.alive).map(([broker]) => broker)
      logger.debug({ alive }, 'The view of the other brokers changed.')
      linksChanged()
    },
  })
}
