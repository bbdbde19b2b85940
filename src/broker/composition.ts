import { valueHeaders } from '../api/http/records/value-headers.ts'
import type { Ports } from '../api/service/ports.ts'
import type { ClusterSecrets } from '../base/cluster-secrets.ts'
import { SynodError } from '../base/errors.ts'
import type { BrokerId, GroupId } from '../base/ids.ts'
import type { HealthReport } from '../base/observability/health.ts'
import type { Logger } from '../base/observability/logger.ts'
import type { Metrics } from '../base/observability/metrics.ts'
import type { Health } from '../base/status.ts'
import { sleep } from '../base/time/clock.ts'
import type { KafkaAddresses } from '../base/topic.ts'
import type { Message } from '../consensus/paxos/messages.ts'
import { buildNode, type Node, type NodeEnvironment } from '../replication/node.ts'
import { DamagedStoreError } from '../replication/storage/storage-errors.ts'
import type { TransportHandlers } from '../replication/transport/transport.ts'
import { AuditLog } from '../services/access/audit/audit-log.ts'
import type { Cluster } from '../services/insight/port/cluster.ts'
import type { ArchiveOptions } from '../services/log/archive/target.ts'
import type { ScanParts } from '../services/log/scan/scan.ts'
import { Metadata } from '../services/metadata/machine/metadata.ts'
import type { BrokerConfig } from './config/config.ts'
import { ControlPlane } from './control-plane.ts'
import { handOverAll } from './membership/hand-over.ts'
import { Membership, type MembershipOptions } from './membership/membership.ts'
import { writeBlocker } from './membership/missing-quorum.ts'
import { DuplicateIdDetector, Registration } from './membership/registration.ts'
import { HealthReports } from './monitors/health-reports.ts'
import { ClockMonitor } from './monitors/clock-monitor.ts'
import { DamageMonitor } from './monitors/damage-monitor.ts'
import { DiskMonitor, FullDisk } from './monitors/disk-monitor.ts'
import { HealthMonitor } from './monitors/health-monitor.ts'
import { SeedMonitor, type SeedParts } from './monitors/seed-monitor.ts'
import { CopiedFolder } from './recovery/copied-folder.ts'
import { heldMetadata, isGivenUp, peerAddresses } from './recovery/peer-probe.ts'
import { requireWitness, withSalvageAdvice } from './open-store.ts'
import { ServiceSet } from './services.ts'

export interface CompositionOptions extends NodeEnvironment {
  readonly config: BrokerConfig
  readonly secrets: ClusterSecrets
  readonly archive: Pick<ArchiveOptions, 'store' | 'codec'>
  /** Reports the state of TLS for health reports. The simulator omits it, because it has no real network. */
  readonly describeTls?: () => Pick<HealthReport, 'encryption' | 'certificates'>
  /** Makes log scans share the event loop fairly with client requests. The simulator omits it. */
  readonly paceReads?: ScanParts['pace']
  /** Returns a value that differs between the data folder and any copy of it. The simulator omits it, because it has no real disk. */
  readonly folderStamp?: () => Promise<string>
  /** The logger for audit events, which `logLevel` must not hide. Default: `logger`. */
  readonly auditLogger?: Logger
  /** The services register their metrics here when they start. */
  readonly metrics?: Metrics
  /** The requests with which seeds bootstrap a cluster. */
  readonly bootstrapCalls: Pick<MembershipOptions, 'askHello' | 'sendBootstrap'>
  /** Where clients reach this broker. It is known only once the gateway listens. */
  readonly publicUrl: () => string
  /** Where Kafka clients reach this broker, if it has a Kafka port. */
  readonly kafkaAddresses?: () => KafkaAddresses
  /** Called when the cluster has removed this broker. Its process must stop and not restart. */
  readonly onRemoved: () => void
  /** Called at most once, after a fatal error. The broker no longer acknowledges anything, and its process must exit. */
  readonly onFatal: (error: unknown) => void
}

/** A leaving broker keeps responding for this long, so that callers learn the new leaders from it. */
const DRAIN_MS = 100
/** When a Paxos message arrives as JSON instead of over a lane, how long its request waits for the local replica's reply. */
const TYPED_WAIT_MS = 1_000

/**
 * The life cycle of a broker without its gateway: `listen`, `join`, then `leave` or `fail`, then `stop`. The same code
 * runs in a real process (src/broker/broker.ts) and in the simulator; only the options differ.
 */
export class Composition {
  readonly node: Node<Metadata>
  readonly audit: AuditLog
  readonly membership: Membership
  readonly monitors: ReturnType<typeof buildMonitors>
  readonly services: ServiceSet
  readonly ports: Ports
  readonly #duplicateId = new DuplicateIdDetector()
  readonly #folder: CopiedFolder
  readonly #options: CompositionOptions
  #control: ControlPlane | undefined
  #registration: Registration | undefined
  #isReady = false
  #isDraining = false
  #isRemoved = false
  #isStopped = false

  constructor(options: CompositionOptions) {
    this.#options = options
    const { config, store, logger } = options
    const warn = (sentence: string) => logger.warn({}, sentence)
    const metadata = new Metadata(config.overrides?.levels)
    const node = (this.node = buildNode(options, metadata, (error) => this.fail(error)))
    this.#folder = new CopiedFolder(node)
    const { auditLogger = logger } = options
    const audit = (this.audit = new AuditLog({ ...node, auditLogger, broker: config.brokerId }))
    this.membership = new Membership({
      config,
      store,
      ...options.bootstrapCalls,
      newClusterId: options.newId,
      controllers: () => this.#control?.group.replica.paxos.configuration.voters,
      warn,
      isStopped: () => this.#isStopped,
      pause: (delayMs) => sleep(options.clock, delayMs),
    })
    const { askHello } = options.bootstrapCalls
    this.monitors = buildMonitors(node, config, { seeds: this.membership.seedAddresses, askHello, warn })
    const { disk, fullDisk, seeds } = this.monitors
    const requireWritable = () => seeds.requireWritable()
    const mayBeCopy = () => this.#folder.isUnsettledCopy
    const given = { ...options, mayBeCopy, audit, disk, fullDisk, askHello, requireWritable, valueHeaders }
    this.services = new ServiceSet(node, given, { audit, cluster: this.#clusterPort() }, () =>
      this.#starting(),
    )
    this.ports = this.services.ports
  }

  /** The API's view of the cluster before this broker has joined one. The gateway already listens then, to answer health probes. */
  #clusterPort(): Cluster {
    const { config, store } = this.#options
    const reports = new HealthReports({ ...this.#options, ...this.node }, () => this.#whyNotReady())
    const refuse = () => Promise.reject(this.#starting())
    return {
      broker: config.brokerId,
      get clusterId() {
        return store.identity.clusterId
      },
      wallMs: this.node.wallMs,
      timeBounds: () => this.node.time.agreed(),
      health: () => this.#health(),
      gatherHealth: () => (this.#control === undefined ? refuse() : reports.gather()),
      name: () => undefined,
      controller: () => undefined,
      featureLevel: () => undefined,
      brokers: () => [],
      reachesMajority: () => false,
      isInMinority: () => false,
      describe: refuse,
      paxos: refuse,
      checkStop: refuse,
      watch: () => ({ [Symbol.asyncIterator]: () => ({ next: refuse }) }),
    }
  }

  #starting(): SynodError {
    return new SynodError('no-leader', `This broker is starting: it ${this.#startupPhase}.`, {
      hint: 'Wait until /readyz answers 200; all founding brokers must be up when a cluster is made.',
      retryAfterMs: 1_000,
    })
  }

  /** Describes what the starting broker is doing, as the end of a sentence that begins with 'The broker'. */
  get #startupPhase(): string {
    return this.node.store.identity.clusterId === ''
      ? 'is not part of a cluster yet'
      : 'still reads its data folder'
  }

  /** The part that runs this broker's metadata replica. Undefined until the broker belongs to a cluster. */
  get control(): ControlPlane | undefined {
    return this.#control
  }

  get isReady(): boolean {
    return this.#isReady
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  /** Opens the listener for other brokers. */
  async listen(): Promise<void> {
    await this.node.voteEligibility.recallGivenUp()
    await this.node.transport.start(this.#handlers())
  }

  /** Recovers the store, joins the cluster, starts the replicas and registers. A rejection is fatal. */
  async join(): Promise<void> {
    try {
      await this.#join()
    } catch (error) {
      // If the store is damaged and there are peers, mark it as fenced. The next start then sets it aside and rebuilds it from them.
      const hasPeers = this.membership.seedAddresses.size > 0
      if (!(error instanceof DamagedStoreError)) throw error
      if (!hasPeers) throw withSalvageAdvice(this.#options.config.dataFolder, error.message)
      await this.node.voteEligibility.fence(error.message)
      throw new DamagedStoreError(
        `${error.message} Start the broker again to rebuild its damaged store from the other brokers. If theirs are damaged too, see docs/guides/damage.md.`,
      )
    }
  }

  async #join(): Promise<void> {
    const { node, audit, monitors, services } = this
    const { hosting, heartbeats, voteEligibility, consistencyChecks, time } = node
    const { config, store, metrics, publicUrl, onRemoved } = this.#options
    await monitors.disk.start()
    const recovered = await store.recover()
    monitors.damage.recovered(recovered)
    for (const group of recovered) time.own.noteStoredDate(group.applied.lastAppendedAtMs)
    const start = await this.membership.join(recovered)
    if (start === undefined || this.#isStopped) return
    await this.#folder.check(await this.#options.folderStamp?.(), this.#options.wallMs())
    const partitions = recovered.filter(({ group }) => group !== start.group)
    // Replay the partitions with the metadata on disk, even if it is not committed yet: replay needs only settings that never change.
    let held: Metadata | undefined
    const heldNow = () => (held ??= heldMetadata(start, this.node.metadata.supportedLevels))
    const topicOf = (group: GroupId) => heldNow().partition(group)?.topic
    requireWitness(store, () => peerAddresses(heldNow(), config))
    await hosting.load(partitions, topicOf, () => this.#isStopped)
    if (this.#isStopped) return
    await voteEligibility.begin()
    const { askHello } = this.#options.bootstrapCalls
    // Before voting, ask the peers whether an unsafe recovery has declared this store lost. Otherwise several such brokers could restart
    // together, form a majority of the old configuration, and split the cluster.
    if (recovered.some(({ group }) => group === start.group)) {
      const peers = peerAddresses(heldNow(), config)
      if (await isGivenUp(node.self.store, peers, askHello)) return voteEligibility.onGivenUp()
    }
    // A sole voter could accept writes without any peer, so first check that its seeds do not belong to another cluster.
    if (start.recovered.state.configuration.voters.length === 1) await monitors.seeds.check()
    if (this.#isStopped) return
    const { addresses } = this.membership
    const control = new ControlPlane(start, { node, config, audit, addresses, onRemoved })
    const provided = services.start(control.group)
    this.#folder.start(provided)
    if (metrics !== undefined) for (const service of services.running) service.describeMetrics?.(metrics)
    this.#control = control
    control.open()
    heartbeats.start()
    node.voteSurvey.start({
      knowsAllGroups: () => this.#isReady,
      acceptLoss: (groups) => provided.recovery.acceptLoss(groups),
    })
    consistencyChecks.start()
    monitors.seeds.start()
    this.membership.spread()
    this.#registration = new Registration({
      ...node,
      config,
      group: control.group,
      controller: provided.controller,
      publicUrl,
      kafkaAddresses: () => this.#options.kafkaAddresses?.() ?? {},
      onRemoved: () => this.#removedBefore(),
      isStopped: () => this.#isStopped,
    })
    await this.#registration.register()
    if (!this.#isStopped && !this.#isRemoved) await this.#folder.settle()
    if (this.#isStopped || this.#isRemoved) return
    this.#isReady = true
    services.ready()
    monitors.damage.start()
    monitors.clock.start()
    monitors.health.start()
    hosting.reconcileOrphans()
  }

  /** Notifies the replicas' loop that the journal writer has finished a batch, and is free for the next. */
  writerIdle(): void {
    this.node.loop.writerIdle()
  }

  /** Stops the broker after an error that makes it unsafe to acknowledge anything. */
  fail(error: unknown): void {
    if (this.#isStopped) return
    this.halt()
    void this.node.transport.stop()
    this.#options.onFatal(error)
  }

  /** Stops all background work at once, without notifying the peers. */
  halt(): void {
    this.#isStopped = true
    this.node.loop.stop()
    this.node.heartbeats.stop()
    this.node.voteEligibility.halt()
    this.node.voteSurvey.stop()
    this.node.consistencyChecks.stop()
    this.node.stoppedReplicas.stop()
    this.audit.stop()
    this.#registration?.stop()
    this.#folder.stop()
    this.services.stop()
    for (const monitor of Object.values(this.monitors)) monitor.stop()
  }

  /** Finishes the accepted appends, transfers all leaderships, and keeps serving requests until the new leaders are in place. */
  async leave(): Promise<void> {
    const { heartbeats, registry } = this.node
    if (this.#control !== undefined && !this.#isStopped) {
      this.#isDraining = true
      this.monitors.health.stop()
      // Flush the audit log before resigning, because the last running broker of a cluster can append only while it still leads.
      await this.audit.flush()
      heartbeats.drain()
      await handOverAll(this.node, { isStopping: true })
      registry.resignAll()
      await sleep(this.node.clock, DRAIN_MS)
    }
    this.#isStopped = true
    for (const monitor of Object.values(this.monitors)) monitor.stop()
  }

  /** Rejects all pending calls and closes the store. Call it after the gateway has closed. */
  async stop(): Promise<void> {
    const { transport, voteEligibility, hosting } = this.node
    await this.audit.flush()
    this.halt()
    this.#control?.stop(new SynodError('draining', 'The broker is shutting down.', { retryAfterMs: 500 }))
    await transport.stop({ isGraceful: true })
    await hosting.settled()
    await voteEligibility.stop()
    await this.#options.store.close()
  }

  /** A peer says another process uses this broker id. If that persists and we have not joined, exit rather than take over its votes. */
  #refusedAsDuplicate(detail: string): void {
    if (this.#isReady || !this.#duplicateId.refused(this.#options.clock.nowMs())) return
    const hint = 'Stop that process, or give this broker an id and a data folder of its own.'
    this.fail(new SynodError('invalid-config', detail, { hint }))
  }

  /** The cluster removed this broker while it was down. */
  #removedBefore(): void {
    this.#isRemoved = true
    this.#options.onRemoved()
  }

  #health(): Health {
    const reason = this.#whyNotReady()
    const isStarted = this.#control !== undefined
    return {
      live: !this.#isStopped,
      ready: reason === undefined,
      started: isStarted,
      reason,
      writeBlocker: reason ?? this.#writeBlocker(),
      clockWarning: this.monitors.clock.warning,
    }
  }

  /** Why this broker cannot store records, if there is a reason. Valid only once the broker is ready. */
  #writeBlocker(): string | undefined {
    const { self, heartbeats } = this.node
    const { configuration } = this.#control!.group.replica.paxos
    return writeBlocker({ self: self.broker, configuration, view: heartbeats.view })
  }

  #whyNotReady(): string | undefined {
    if (this.#isStopped || this.#isDraining) return 'The broker is shutting down.'
    const reason = this.node.voteEligibility.reason ?? this.monitors.seeds.conflict
    if (reason !== undefined) return reason
    if (this.#isReady) return undefined
    if (this.#registration !== undefined) return this.#registration.whyWaiting
    const phase = `The broker ${this.#startupPhase}.`
    const { blocker } = this.membership
    return blocker === undefined ? phase : `${phase} ${blocker}`
  }

  #handlers(): TransportHandlers {
    const { registry, heartbeats, consistencyChecks } = this.node
    return {
      onMessage: (from, group, message) => {
        if (!heartbeats.mayBeGivenUp(from)) registry.receive(from, group, message)
      },
      onHeartbeat: (from, heartbeat) => heartbeats.received(from, heartbeat),
      onDigest: (from, digest) => {
        if (!heartbeats.mayBeGivenUp(from)) consistencyChecks.received(from, digest)
      },
      onRefused: (peer) => heartbeats.refused(peer),
      onBlocked: (peer, isBlocked) => heartbeats.blocked(peer, isBlocked),
      onDuplicateBrokerId: (detail) => this.#refusedAsDuplicate(detail),
      onAddress: (peer, address) => {
        if (this.membership.addresses.announce(peer, address)) this.#control?.followAddresses()
      },
      onHeard: (peer) => heartbeats.heard(peer),
      onRequest: async (_from, request, running) => {
        if (this.#control === undefined)
          throw new SynodError('no-leader', 'The broker is starting.', { retryAfterMs: 500 })
        return this.node.router.calls.serve(request, running.deadlineMs, running)
      },
      onTypedMessage: (from, group, message) => this.#typed(from, group, message),
      onHello: () => ({
        ...this.membership.hello(),
        hasController: this.ports.cluster.controller() !== undefined,
        ...(heartbeats.givenUp.size > 0 && { givenUp: [...heartbeats.givenUp] }),
      }),
      onBootstrap: (_from, bootstrap) => this.membership.accept(bootstrap),
    }
  }

  async #typed(from: BrokerId, group: GroupId, message: Message): Promise<readonly Message[]> {
    const replica = this.node.registry.replica(group)
    if (replica !== undefined) return replica.exchange(from, message, TYPED_WAIT_MS)
    throw new SynodError('not-found', `This broker holds no replica of group ${group}.`, {
      hint: "Group 0 is the controller's; each partition has a group of its own on the brokers that hold it.",
    })
  }
}

/** Creates the periodic checks of a broker's disk space, data corruption, clock, health and seeds. */
function buildMonitors(
  node: Node<Metadata>,
  config: BrokerConfig,
  more: Pick<SeedParts, 'seeds' | 'askHello'> & { warn(message: string): void },
) {
  const parts = { ...node, ...more }
  const fullDisk = new FullDisk(parts)
  return {
    disk: new DiskMonitor({ ...parts, fullDisk }),
    fullDisk,
    damage: new DamageMonitor({ ...parts, scrubIntervalMs: config.scrubIntervalMs }),
    clock: new ClockMonitor(parts),
    health: new HealthMonitor(node),
    seeds: new SeedMonitor(parts),
  } as const
}
