import { randomUUID } from 'node:crypto'
import type { Socket } from 'node:net'
import { uptime } from 'node:os'
import { join } from 'node:path'
import { EventEmitter } from 'node:events'
import { IncompatibleVersionError } from '../base/feature-level.ts'
import type { BrokerId } from '../base/ids.ts'
import { isLoopback } from '../base/loopback.ts'
import { openObjectStore } from '../base/object-store/open-store.ts'
import { CodecThread } from '../services/log/blocks/codec-thread.ts'
import { Composition } from './composition.ts'
import {
  describeAccessMetrics,
  describeHealthMetrics,
  describeMetrics,
  describeSecretMetrics,
} from './metrics.ts'
import { buildTransport, bootstrapCalls, warnOfPlaintext } from './network.ts'
import { Gateways } from './gateways.ts'
import { findWorkingCluster, folderStamp, openBrokerStore } from './open-store.ts'
import { BrokerSecrets, type SecretChange } from './secrets.ts'
import type { BrokerConfig } from './config/config.ts'
import { READER_SCHEDULER } from '../api/service/read/scheduler.ts'
import type { Ports } from '../api/service/ports.ts'
import type { Pool } from '../base/pools/pool.ts'
import { ManagementServer } from '../api/http/management.ts'
import type { GatewayOptions } from '../api/http/options.ts'
import { createLogger, type Logger, type LoggerOptions } from '../base/observability/logger.ts'
import { createMetrics, type Metrics } from '../base/observability/metrics.ts'
import { countStages, type Stages } from '../base/observability/stages.ts'
import { asError, SynodError } from '../base/errors.ts'
import { sleep, SYSTEM_CLOCK } from '../base/time/clock.ts'
import type { DamageReport } from '../replication/storage/log-store.ts'
import { isCallFailure } from '../replication/routing/call-table.ts'
import { monitorPools } from './monitors/pool-monitor.ts'
import { Ticker } from '../base/time/ticker.ts'
import { hostAndPort } from '../base/topic.ts'
import { readText } from '../replication/storage/folder.ts'
import { parseIdentity } from '../replication/storage/identity.ts'
import { DamagedStoreError, DataFolderError } from '../replication/storage/storage-errors.ts'
import type { JournaledStore } from '../replication/storage/journaled-store.ts'
import type { Recovery, RecoveryRequest } from '../services/metadata/port/operation.ts'

const ASK_CONTROLLER_MS = 1_000

/** The options supplied by the process that started this broker. */
type Parent = Partial<Pick<GatewayOptions, 'dev' | 'machine'>> & {
  readonly log?: Pick<LoggerOptions, 'write'>
}

/** A handle to a started broker. `done` resolves after `stop`, and rejects if the broker stopped itself because of an error. */
export interface RunningBroker {
  readonly id: BrokerId
  readonly publicUrl: string
  readonly publicPort: number
  readonly internalPort: number
  /** The port for probes and metrics. Undefined unless the setting `management.port` is set. */
  readonly managementPort: number | undefined
  /** The port for Kafka clients. Undefined unless the setting `kafka.port` is set. */
  readonly kafkaPort: number | undefined
  /** The `host:port` that is advertised to Kafka clients. */
  readonly kafkaAddress: string | undefined
  /** The services, as the API sees them. */
  readonly ports: Ports
  /** Resolves once the broker has registered with the controller. */
  readonly ready: Promise<void>
  /** Serves a connection that another process has accepted. False if the public port has closed. */
  adopt(socket: Socket): boolean
  stop(): Promise<void>
  readonly done: Promise<void>
  /** The cluster has removed this broker. It stops by itself, and must not be restarted with the same folder. */
  readonly isRemoved: boolean
}

/**
 * Starts a broker on this machine: a `Composition` on LevelDB, HTTP and the system clock, with a gateway and metrics.
 * Resolves when it listens. Rejects with one sentence if a port is in use, or the folder is damaged or locked.
 */
export async function startBroker(config: BrokerConfig, parent: Parent = {}): Promise<RunningBroker> {
  const broker = await Broker.open(config, parent)
  try {
    await broker.listen()
  } catch (error) {
    await broker.stop()
    throw error
  }
  broker.join()
  return broker
}

/**
 * Starts a stopped broker just long enough to run an unsafe recovery. This needs no credentials, which a broker without a controller may be
 * unable to check. `siblings` are the machine's other broker processes, which must run too or would count as lost.
 */
export async function recoverUnsafely(
  config: BrokerConfig,
  request: RecoveryRequest,
  siblings: readonly BrokerConfig[] = [],
): Promise<Recovery> {
  if (!(await hasCluster(config)))
    throw new SynodError('not-found', `There is no store of a cluster in ${config.dataFolder}.`)
  const brokers: Broker[] = []
  try {
    for (const each of [config, ...siblings]) {
      if (!(await hasCluster(each))) continue
      const broker = await Broker.open({ ...each, logLevel: 'error' }, {}, { isRecovering: true })
      brokers.push(broker)
      await broker.listen()
      broker.join()
    }
    for (const broker of brokers) await broker.started()
    return await brokers[0]!.recover(request)
  } finally {
    await Promise.all(brokers.map((broker) => broker.stop()))
  }
}

/** Whether the data folder holds a store of some cluster. It only reads store.json, because opening an empty folder would format it. */
async function hasCluster({ dataFolder }: BrokerConfig): Promise<boolean> {
  const identity = parseIdentity((await readText(join(dataFolder, 'store.json'))) ?? '')
  return identity !== undefined && identity.clusterId !== ''
}

/** The parts that are created before the broker, because opening the store is asynchronous. */
interface Parts {
  readonly store: JournaledStore
  readonly storeEvents: EventEmitter<{ failure: [unknown]; idle: []; damage: [DamageReport] }>
  readonly secrets: BrokerSecrets
  readonly logger: Logger
  readonly auditLogger: Logger
  readonly metrics: Metrics
  readonly stages: Stages
  readonly parent: Parent
}

class Broker implements RunningBroker {
  readonly id: BrokerId
  readonly ready: Promise<void>
  readonly done: Promise<void>
  readonly #config: BrokerConfig
  readonly #secrets: BrokerSecrets
  readonly #logger: Logger
  readonly #codec = new CodecThread()
  readonly #metrics: Metrics
  readonly #composition: Composition
  readonly #gateways: Gateways
  readonly #management: ManagementServer
  readonly #monitors: readonly Ticker[]
  managementPort: number | undefined
  isRemoved = false
  #stopping: Promise<void> | undefined
  #markReady: () => void = () => {}
  #markDone: (error?: unknown) => void = () => {}

  static async open(config: BrokerConfig, parent: Parent, { isRecovering = false } = {}): Promise<Broker> {
    const storeEvents: Parts['storeEvents'] = new EventEmitter()
    const log = { ...parent.log, facts: { broker: config.brokerId } }
    const logger = createLogger({ ...log, level: config.logLevel })
    const auditLogger = createLogger({ ...log, level: 'info' })
    const secrets = new BrokerSecrets(config, auditLogger)
    const metrics = createMetrics({ withProcess: true })
    const stages = countStages(metrics)
    const seeds = config.seeds.filter((seed) => seed.id !== config.brokerId)
    const warn = (sentence: string) => logger.warn({}, sentence)
    const { askHello } = bootstrapCalls(config, secrets)
    const store = await openBrokerStore(config.dataFolder, {
      hasPeers: seeds.length > 0,
      ...(isRecovering && { recovery: { seeds, askHello } }),
      expectedClusterId: config.clusterId,
      canBeRebuilt: (clusterId) => findWorkingCluster({ askHello, seeds, clusterId, warn }),
      warn,
      brokerId: config.brokerId,
      onFailure: (error) => storeEvents.emit('failure', error),
      onIdle: () => storeEvents.emit('idle'),
      onSync: ({ durationMs }) => stages.journal(durationMs),
      onWarning: warn,
      onDamaged: (report) => storeEvents.emit('damage', report),
    })
    return new Broker(config, { store, storeEvents, secrets, logger, auditLogger, metrics, stages, parent })
  }

  constructor(
    config: BrokerConfig,
    { store, storeEvents, secrets, logger, auditLogger, metrics, stages, parent }: Parts,
  ) {
    this.id = config.brokerId
    this.#config = config
    this.#secrets = secrets
    this.#logger = logger
    this.#metrics = metrics
    this.ready = new Promise((resolve) => (this.#markReady = resolve))
    this.done = new Promise((resolve, reject) => {
      this.#markDone = (error) => (error === undefined ? resolve() : reject(asError(error)))
    })
    this.done.catch(() => {})
    const bootId = randomUUID()
    const clusterId = () => store.identity.clusterId
    const transport = buildTransport(config, { bootId, clusterId, logger, secrets })
    this.#composition = new Composition({
      config,
      store,
      transport,
      secrets: secrets.cluster,
      archive: { store: archiveStoreOf(config), codec: this.#codec },
      describeTls: () => ({ encryption: secrets.encryption, certificates: secrets.expiries() }),
      folderStamp: () => folderStamp(config.dataFolder),
      paceReads: (cost, turn) => READER_SCHEDULER.enter(cost, turn),
      bootstrapCalls: bootstrapCalls(config, secrets),
      clock: SYSTEM_CLOCK,
      wallMs: () => Date.now(),
      uptimeMs: () => uptime() * 1_000,
      bootId,
      newId: randomUUID,
      logger,
      auditLogger,
      metrics,
      stages,
      publicUrl: () => this.publicUrl,
      kafkaAddresses: () => this.#gateways.kafkaAddresses,
      onRemoved: () => this.#removed(),
      onFatal: (error) => this.#failed(error),
    })
    const { node, monitors } = this.#composition
    storeEvents.on('failure', (error) => this.#composition.fail(error))
    storeEvents.on('idle', () => this.#composition.writerIdle())
    storeEvents.on('damage', (report) => monitors.damage.onDamage(report))
    secrets.on('change', (change) => this.#secretsChanged(change))
    this.#gateways = new Gateways(config, this.#composition.ports, {
      dev: parent.dev,
      machine: parent.machine,
      tls: secrets.tls.public,
      secondKafkaTls: secrets.tls['kafka.second'],
      metrics: () => metrics.render(),
      stages,
      traffic: node.traffic,
      log: logger,
    })
    this.#management = new ManagementServer({
      health: () => this.#composition.ports.cluster.health(),
      metrics: () => metrics.render(),
      log: logger,
      machine: parent.machine,
    })
    this.#monitors = [
      monitorPools(() => this.#pools(transport), { ...node, metrics }),
      monitorController(this.#composition),
    ]
    this.#describeMetrics(transport)
  }

  #describeMetrics(transport: ReturnType<typeof buildTransport>): void {
    const [metrics, { node, monitors, audit }] = [this.#metrics, this.#composition]
    describeSecretMetrics(metrics, this.#secrets)
    describeMetrics(metrics, { node, transport, disk: monitors.disk })
    describeHealthMetrics(metrics, this.#composition)
    describeAccessMetrics(metrics, audit, this.#gateways.http.service.usage)
  }

  #pools(transport: { readonly pools: readonly Pool[] }): readonly Pool[] {
    const { node, services } = this.#composition
    return [
      ...this.#gateways.http.pools,
      ...transport.pools,
      ...node.router.calls.shares.pools,
      this.#management.connections,
      ...services.running.flatMap((service) => service.pools?.() ?? []),
    ]
  }

  get ports(): Ports {
    return this.#composition.ports
  }

  get publicPort(): number {
    return this.#gateways.publicPort
  }

  get internalPort(): number {
    return this.#composition.node.transport.port
  }

  get publicUrl(): string {
    return this.#gateways.publicUrl
  }

  get kafkaPort(): number | undefined {
    return this.#gateways.kafkaPort
  }

  get kafkaAddress(): string | undefined {
    const address = this.#gateways.kafkaAddresses.kafka
    return address && hostAndPort(address)
  }

  /** Opens all listeners first, so that a port conflict fails the start at once. */
  async listen(): Promise<void> {
    await this.#composition.listen()
    await this.#gateways.listen()
    const { management } = this.#config
    if (management.port !== undefined)
      this.managementPort = await this.#management.listen(management.host, management.port)
    this.#secrets.start()
    for (const monitor of this.#monitors) monitor.start()
    warnOfPlaintext(this.#config, this.#secrets, this.#logger)
  }

  adopt(socket: Socket): boolean {
    return this.#gateways.http.adopt(socket)
  }

  /** Joins the cluster in the background. */
  join(): void {
    this.#join().catch((error: unknown) => this.#composition.fail(error))
  }

  /** Resolves when the broker has read its store, or has stopped. */
  async started(): Promise<void> {
    const composition = this.#composition
    while (composition.control === undefined && !composition.isStopped) await sleep(SYSTEM_CLOCK, 20)
  }

  async recover(request: RecoveryRequest): Promise<Recovery> {
    const composition = this.#composition
    const stopped = this.done.then(() => {
      throw new SynodError('not-found', 'The cluster has removed this broker.')
    })
    return composition.isStopped
      ? stopped
      : Promise.race([composition.ports.operations.recover(request), stopped])
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  async #stop(): Promise<void> {
    this.#logger.info({}, 'The broker is shutting down.')
    this.#secrets.stop()
    for (const monitor of this.#monitors) monitor.stop()
    await this.#composition.leave()
    await this.#gateways.close()
    await this.#composition.stop()
    this.#codec.stop()
    await this.#management.close()
    this.#logger.info({}, 'The broker has stopped.')
    this.#markDone()
  }

  async #join(): Promise<void> {
    await this.#composition.join()
    if (!this.#composition.isReady) return
    const { clusterId } = this.#composition.ports.cluster
    if (this.#composition.ports.cluster.health().ready)
      this.#logger.info({ clusterId, url: this.publicUrl }, 'The broker is ready.')
    if (this.#config.clusterId === undefined && !isLoopback(this.#config.public.host))
      this.#logger.info(
        {},
        `Set clusterId to ${clusterId}, so that brokers without their data never form a new cluster.`,
      )
    this.#markReady()
  }

  #removed(): void {
    this.isRemoved = true
    this.#logger.info({}, 'The cluster removed this broker: it stops.')
    void this.stop()
  }

  #failed(error: unknown): void {
    if (needsOperator(error)) this.#logger.error({}, error.message)
    else this.#logger.error({ error }, 'The broker stops: it cannot go on safely.')
    this.#markDone(error)
  }

  #secretsChanged(change: SecretChange): void {
    const { audit, services } = this.#composition
    audit.recordLogged(change)
    if (change.event === 'cluster-secrets-changed') services.provided?.access.changed({ hasNewSecrets: true })
  }
}

/**
 * Polls the controller if this broker is not a voter of the metadata group. It takes no part in elections, so only its own calls show
 * whether there is a controller, and which. Without polling, an idle broker's status and alerts would be stale.
 */
function monitorController({ services }: Composition): Ticker {
  return new Ticker(SYSTEM_CLOCK, ASK_CONTROLLER_MS, async () => {
    const { provided } = services
    if (provided === undefined || provided.metadataGroup.replica.paxos.isVoter) return
    await provided.controller.catchUp().catch((error: unknown) => {
      // Ignore a failed call. The router then has no known controller, which the health monitor reports.
      if (!isCallFailure(error)) throw error
    })
  })
}

function archiveStoreOf({ archive: { target } }: BrokerConfig) {
  return target === undefined ? undefined : openObjectStore(target)
}

/** Whether an operator must fix this error. Such errors are not bugs, so they are logged without a stack trace. */
function needsOperator(error: unknown): error is Error {
  return [IncompatibleVersionError, DamagedStoreError, DataFolderError].some((kind) => error instanceof kind)
}
