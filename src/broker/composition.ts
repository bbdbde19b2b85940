import { Hosting } from '../replication/hosting/hosting.ts'
import { sleep } from '../base/time/clock.ts'
import type { BrokerId, GroupId } from '../base/ids.ts'
import type { Metadata } from '../services/metadata/machine/metadata.ts'
import { SynodError } from '../base/errors.ts'
import type { Ports } from '../api/service/ports.ts'
import type { Message } from '../consensus/paxos/messages.ts'
import { DamagedStoreError } from '../replication/storage/storage-errors.ts'
import type { TransportHandlers } from '../replication/transport/transport.ts'
import type { Health } from '../base/status.ts'
import { ControlPlane } from './control-plane.ts'
import { groupKinds } from './group-kinds.ts'
import type { DamageMonitor } from './monitors/damage-monitor.ts'
import type { DiskMonitor } from './monitors/disk-monitor.ts'
import { buildEngine, type Engine, type Environment } from '../replication/node.ts'
import { handOverAll } from './membership/hand-over.ts'
import { isGivenUp, peerAddresses } from './recovery/roll-call.ts'
import { heldMetadata } from './recovery/held-metadata.ts'
import { Membership, type MembershipOptions } from './membership/membership.ts'
import { gatewayPorts, startupPhase } from './gateway-ports.ts'
import { writeObstacle } from './membership/missing-quorum.ts'
import { Registration } from './membership/registration.ts'
import { DuplicateIdDetector } from './monitors/duplicate-id-detector.ts'
import { HealthReports } from './monitors/health-reports.ts'
import { buildMonitors, type Monitors } from './monitors/monitors.ts'

export interface CompositionOptions extends Environment {
  /** The requests with which seeds bootstrap a cluster. */
  readonly bootstrapCalls: Pick<MembershipOptions, 'askHello' | 'sendBootstrap'>
  /** Where clients reach this broker. It is known only once the gateway listens. */
  readonly publicUrl: () => string
  /** The cluster removed this broker. Its process must stop and not restart. */
  readonly onRemoved: () => void
  /** Called at most once. The broker no longer acknowledges anything, and its process must exit. */
  readonly onFatal: (error: unknown) => void
}

/** A leaving broker keeps responding for this long, so that callers learn the new leaders from it. */
const DRAIN_MS = 100
/** How long a Paxos message that was sent as JSON waits for the replica's reply. */
const TYPED_WAIT_MS = 1_000

/**
 * The life cycle of a broker without its gateway: `listen`, `join`, then `leave` or `fail`, then `stop`. The same code
 * runs in a real process (src/broker/broker.ts) and in the simulator; only the `Environment` differs.
 */
export class Composition {
  readonly engine: Engine
  readonly hosting: Hosting
  readonly membership: Membership
  readonly disk: DiskMonitor
  readonly damage: DamageMonitor
  readonly #monitors: Monitors
  readonly #duplicateId = new DuplicateIdDetector()
  readonly ports: Ports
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
    this.engine = buildEngine(options, (error) => this.fail(error))
    this.hosting = new Hosting({ ...this.engine, kindOf: groupKinds(this.engine) })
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
    this.#monitors = buildMonitors(this.engine, {
      seeds: this.membership.seedAddresses,
      askHello: options.bootstrapCalls.askHello,
      warn,
    })
    this.disk = this.#monitors.disk
    this.damage = this.#monitors.damage
    const reports = new HealthReports(this.engine, () => this.#whyNotReady())
    this.ports = gatewayPorts({
      self: config.brokerId,
      audit: this.engine.audit,
      traffic: this.engine.traffic,
      reports,
      clusterId: () => store.identity.clusterId,
      services: () => this.#control?.services,
      health: () => this.#health(),
      conflict: () => this.#monitors.seeds.conflict,
    })
  }

  /** Undefined until the broker belongs to a cluster. */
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
    await this.engine.voteEligibility.recallGivenUp()
    await this.engine.transport.start(this.#handlers())
  }

  /** Recovers the store, joins the cluster, starts the replicas and registers. A rejection is fatal. */
  async join(): Promise<void> {
    try {
      await this.#join()
    } catch (error) {
      // The next start sets a fenced store aside, and rebuilds the data from the peers.
      const hasPeers = this.membership.seedAddresses.size > 0
      if (!(error instanceof DamagedStoreError) || !hasPeers) throw error
      await this.engine.voteEligibility.fence(error.message)
      throw new DamagedStoreError(
        `${error.message} Start the broker again to rebuild its damaged store from the other brokers.`,
      )
    }
  }

  async #join(): Promise<void> {
    const { heartbeats, voteEligibility, consistencyChecks, time } = this.engine
    const { store, publicUrl, onRemoved } = this.#options
    const { engine, hosting } = this
    await this.disk.start()
    const recovered = await store.recover()
    this.damage.recovered(recovered)
    for (const group of recovered) time.own.noteStoredDate(group.applied.lastAppendedAtMs)
    const start = await this.membership.join(recovered)
    if (start === undefined || this.#isStopped) return
    const partitions = recovered.filter(({ group }) => group !== start.group)
    // A replay needs only settings that never change, so metadata that is not chosen yet will do.
    let held: Metadata | undefined
    const topicOf = (group: GroupId) => (held ??= heldMetadata(start)).partition(group)?.topic
    await hosting.load(partitions, topicOf, () => this.#isStopped)
    if (this.#isStopped) return
    await voteEligibility.begin()
    const { askHello } = this.#options.bootstrapCalls
    // Lost brokers that return together would be a majority of their old groups, so they must ask before they vote.
    if (recovered.some(({ group }) => group === start.group)) {
      const peers = peerAddresses((held ??= heldMetadata(start)), engine.config)
      if (await isGivenUp(engine.self.store, peers, askHello)) return voteEligibility.onGivenUp()
    }
    const { seeds } = this.#monitors
    // A sole voter needs no other broker to accept writes, so it checks its seeds first.
    if (start.recovered.state.configuration.voters.length === 1) await seeds.check()
    if (this.#isStopped) return
    const { addresses } = this.membership
    const control = new ControlPlane(start, {
      engine,
      hosting,
      monitors: this.#monitors,
      addresses,
      askHello,
      onRemoved,
    })
    this.#control = control
    control.open()
    heartbeats.start()
    consistencyChecks.start()
    seeds.start()
    this.membership.spread()
    this.#registration = new Registration({
      ...engine,
      control,
      publicUrl,
      onRemoved: () => this.#removedBefore(),
      isStopped: () => this.#isStopped,
    })
    await this.#registration.register()
    if (this.#isStopped || this.#isRemoved) return
    this.#isReady = true
    control.services.access.caughtUp()
    control.services.events.caughtUp()
    engine.audit.start(control.services.auditTopic)
    this.damage.start()
    this.#monitors.clock.start()
    this.#monitors.health.start()
    hosting.reconcileOrphans()
  }

  /** The disk's writer has finished a batch. */
  writerIdle(): void {
    this.engine.loop.writerIdle()
  }

  /** Stops the broker after an error that makes it unsafe to acknowledge anything. */
  fail(error: unknown): void {
    if (this.#isStopped) return
    this.halt()
    void this.engine.transport.stop()
    this.#options.onFatal(error)
  }

  /** Stops all background work at once, without notifying the peers. */
  halt(): void {
    this.#isStopped = true
    this.engine.loop.stop()
    this.engine.heartbeats.stop()
    this.engine.voteEligibility.halt()
    this.engine.consistencyChecks.stop()
    this.engine.audit.stop()
    this.#registration?.stop()
    this.#control?.services.groups.stop()
    this.#control?.services.events.stop()
    for (const monitor of Object.values(this.#monitors)) monitor.stop()
  }

  /** Finishes the accepted appends, transfers all leaderships, and keeps serving requests until the new leaders are in place. */
  async leave(): Promise<void> {
    const { heartbeats, registry } = this.engine
    if (this.#control !== undefined && !this.#isStopped) {
      this.#isDraining = true
      this.#monitors.health.stop()
      // The last broker of a cluster can append only as long as it leads.
      await this.engine.audit.flush()
      heartbeats.drain()
      await handOverAll(this.engine, { isStopping: true })
      registry.resignAll()
      await sleep(this.engine.clock, DRAIN_MS)
    }
    this.#isStopped = true
    for (const monitor of Object.values(this.#monitors)) monitor.stop()
  }

  /** Rejects all pending calls and closes the store. Call it after the gateway has closed. */
  async stop(): Promise<void> {
    const { transport, voteEligibility, audit } = this.engine
    await audit.flush()
    this.halt()
    this.#control?.stop(new SynodError('draining', 'The broker is shutting down.', { retryAfterMs: 500 }))
    await transport.stop({ isGraceful: true })
    await this.hosting.settled()
    await voteEligibility.stop()
    await this.#options.store.close()
  }

  /** Another process uses this broker id. Exit if not joined yet, instead of waiting to take over its votes. */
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
      writeObstacle: reason ?? this.#writeObstacle(),
      clockWarning: this.#monitors.clock.warning,
    }
  }

  /** Only for a broker that is ready. */
  #writeObstacle(): string | undefined {
    const { self, heartbeats } = this.engine
    const { configuration } = this.#control!.group.replica.paxos
    return writeObstacle({ self: self.broker, configuration, view: heartbeats.view })
  }

  #whyNotReady(): string | undefined {
    if (this.#isStopped || this.#isDraining) return 'The broker is shutting down.'
    const reason = this.engine.voteEligibility.reason ?? this.#monitors.seeds.conflict
    if (reason !== undefined) return reason
    if (this.#isReady) return undefined
    if (this.#registration !== undefined) return this.#registration.whyWaiting
    const phase = `The broker ${startupPhase(this.#options.store.identity.clusterId)}.`
    const { obstacle } = this.membership
    return obstacle === undefined ? phase : `${phase} ${obstacle}`
  }

  #handlers(): TransportHandlers {
    const { registry, heartbeats, consistencyChecks } = this.engine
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
        return this.engine.router.calls.serve(request, running.deadlineMs, running)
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
    const replica = this.engine.registry.replica(group)
    if (replica !== undefined) return replica.exchange(from, message, TYPED_WAIT_MS)
    throw new SynodError('not-found', `This broker holds no replica of group ${group}.`, {
      hint: "Group 0 is the controller's; each partition has a group of its own on the brokers that hold it.",
    })
  }
}
