import { Hosting } from '../partition/hosting/hosting.ts'
import { sleep } from '../time/clock.ts'
import type { BrokerId, GroupId } from '../types/ids.ts'
import type { Health } from '../controller/cluster-status.ts'
import type { Metadata } from '../controller/metadata/metadata.ts'
import { SynodError } from '../errors.ts'
import type { Ports } from '../gateway/ports.ts'
import type { Message } from '../paxos/messages.ts'
import { DamagedStoreError } from '../storage/storage-errors.ts'
import type { TransportHandlers } from '../transport/transport.ts'
import { ControlPlane } from './control-plane.ts'
import { groupKinds } from './group-kinds.ts'
import type { DamageWatch } from './monitors/damage-watch.ts'
import type { DiskWatch } from './monitors/disk-watch.ts'
import { buildEngine, type Engine, type Environment } from './engine.ts'
import { handOverAll } from './membership/hand-over.ts'
import { heldMetadata } from './recovery/held-metadata.ts'
import { Membership, type MembershipOptions } from './membership/membership.ts'
import { ownAddress } from './membership/peer-addresses.ts'
import { gatewayPorts, startupPhase } from './gateway-ports.ts'
import { Registration } from './membership/registration.ts'
import { DuplicateIdDetector } from './monitors/duplicate-id-detector.ts'
import { buildWatches, type Watches } from './monitors/watches.ts'

export interface CompositionOptions extends Environment {
  /** How founding brokers talk before there is a cluster. */
  readonly founding: Pick<MembershipOptions, 'askHello' | 'tellFormation'>
  /** Where clients reach this broker; asked when it tells the cluster. */
  readonly publicUrl: () => string
  /** The cluster removed this broker: its process is to stop, and not to start again. */
  readonly onRemoved: () => void
  /** Called once, with the reason: the broker does and acknowledges nothing any more, and its process has to end. */
  readonly onFatal: (error: unknown) => void
}

/** Who still asks this broker hears who leads now, before it is gone; groups that nobody could take over are elected for. */
const DRAIN_MS = 100
/** How long a message typed by hand waits for the core's answer. */
const TYPED_WAIT_MS = 1_000

/**
 * A whole broker but for its public listener: every part that decides anything, in touch with the others. What it needs of
 * the machine comes in as ports, so that the same composition runs on LevelDB, HTTP and real time in a process
 * (`src/broker.ts`), and on disks, a network and clocks that a simulator rules. What clients ask goes through `ports`.
 *
 * In order: `listen`, `join`, and at the end `leave` (or `fail` instead), then `stop`.
 */
export class Composition {
  readonly engine: Engine
  readonly hosting: Hosting
  readonly membership: Membership
  readonly disk: DiskWatch
  readonly damage: DamageWatch
  readonly #watches: Watches
  readonly #twin = new DuplicateIdDetector()
  /** What the gateway needs; it answers that the broker is starting until it belongs to a cluster. */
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
      ...options.founding,
      drawClusterId: options.newId,
      controllers: () => this.#control?.group.replica.paxos.configuration.voters,
      warn,
      isStopped: () => this.#isStopped,
      pause: (delayMs) => sleep(options.clock, delayMs),
    })
    this.#watches = buildWatches(this.engine, {
      seeds: this.membership.seedAddresses,
      askHello: options.founding.askHello,
      warn,
    })
    this.disk = this.#watches.disk
    this.damage = this.#watches.damage
    this.ports = gatewayPorts({
      self: config.brokerId,
      clusterId: () => store.identity.clusterId,
      services: () => this.#control?.services,
      health: () => this.#health(),
      conflict: () => this.#watches.seeds.conflict,
    })
  }

  /** What exists once the broker belongs to a cluster. */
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
    await this.engine.transport.start(this.#handlers())
  }

  /**
   * Reads the store, becomes part of the cluster, opens the groups and tells the cluster where this broker is. Resolves when
   * it is ready, or was stopped before. Rejects with what must end it.
   */
  async join(): Promise<void> {
    try {
      await this.#join()
    } catch (error) {
      // A store that is damaged as a whole is not used again: the next start goes on with an empty one, and without a vote.
      const hasPeers = this.membership.seedAddresses.size > 0
      if (error instanceof DamagedStoreError && hasPeers)
        await this.engine.voteEligibility.fence(error.message)
      throw error
    }
  }

  async #join(): Promise<void> {
    const { heartbeats, voteEligibility, consistencyChecks, time } = this.engine
    const { store, onRemoved } = this.#options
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
    const { seeds } = this.#watches
    // A sole voter needs no other broker to accept writes, so it checks its seeds first.
    if (start.recovered.state.configuration.voters.length === 1) await seeds.check()
    if (this.#isStopped) return
    const { addresses } = this.membership
    const control = new ControlPlane(start, { engine, hosting, watches: this.#watches, addresses, onRemoved })
    this.#control = control
    control.open()
    heartbeats.start()
    consistencyChecks.start()
    seeds.start()
    this.membership.spread()
    await this.#registrationOf(control).register()
    if (this.#isStopped || this.#isRemoved) return
    this.#isReady = true
    this.damage.start()
    this.#watches.clock.start()
    hosting.reconcileOrphans()
  }

  #registrationOf(control: ControlPlane): Registration {
    const { publicUrl, logger, clock } = this.#options
    const internal = ownAddress(this.#options.config, this.engine.transport.port)
    this.#registration = new Registration({
      control,
      voteEligibility: this.engine.voteEligibility,
      clock,
      logger,
      addresses: () => ({ publicUrl: publicUrl(), internal }),
      onRemoved: () => this.#removedBefore(),
      isStopped: () => this.#isStopped,
      fail: (error) => this.fail(error),
    })
    return this.#registration
  }

  /** The disk's writer has finished a batch. */
  writerIdle(): void {
    this.engine.loop.writerIdle()
  }

  /** Something that must never be ignored: nothing is acknowledged from here on. */
  fail(error: unknown): void {
    if (this.#isStopped) return
    this.halt()
    void this.engine.transport.stop()
    this.#options.onFatal(error)
  }

  /** Takes no more turns and says nothing more, to nobody. */
  halt(): void {
    this.#isStopped = true
    this.engine.loop.stop()
    this.engine.heartbeats.stop()
    this.engine.voteEligibility.halt()
    this.engine.consistencyChecks.stop()
    for (const watch of Object.values(this.#watches)) watch.stop()
  }

  /** Hands every leadership over and goes on answering until all of them have others. New work is taken no more then. */
  async leave(): Promise<void> {
    const { heartbeats, registry } = this.engine
    if (this.#control !== undefined && !this.#isStopped) {
      this.#isDraining = true
      heartbeats.drain()
      await handOverAll(this.engine)
      registry.resignAll()
      await sleep(this.engine.clock, DRAIN_MS)
    }
    this.#isStopped = true
    for (const watch of Object.values(this.#watches)) watch.stop()
  }

  /** Answers all who still wait, and closes the store. After `leave`, when no client asks any more. */
  async stop(): Promise<void> {
    const { transport, voteEligibility } = this.engine
    this.halt()
    this.#control?.stop(new SynodError('draining', 'The broker stops.', { retryAfterMs: 500 }))
    await transport.stop()
    await this.hosting.settled()
    await voteEligibility.stop()
    await this.#options.store.close()
  }

  /**
   * Who is started by mistake under the id of another broker would wait until that one is restarted, and take its votes. One that
   * is part of the cluster goes on: then it is the other one that has to end.
   */
  #refusedAsDuplicate(detail: string): void {
    if (this.#isReady || !this.#twin.refused(this.#options.clock.nowMs())) return
    const hint =
      'Stop that process if it is not wanted; else give this broker an id and a data folder of its own.'
    this.fail(new SynodError('invalid-config', detail, { hint }))
  }

  /** The cluster removed this broker while it was down: it hears of that now, and is as one that runs when it is removed. */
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
      clockWarning: this.#watches.clock.warning,
    }
  }

  #whyNotReady(): string | undefined {
    if (this.#isStopped || this.#isDraining) return 'The broker stops.'
    const reason = this.engine.voteEligibility.reason ?? this.#watches.seeds.conflict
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
      onMessage: (from, group, message) => registry.receive(from, group, message),
      onHeartbeat: (from, heartbeat) => heartbeats.received(from, heartbeat),
      onDigest: (from, digest) => consistencyChecks.received(from, digest),
      onRefused: (peer) => heartbeats.refused(peer),
      onDuplicateBrokerId: (detail) => this.#refusedAsDuplicate(detail),
      onAddress: (peer, address) => {
        if (this.membership.addresses.announce(peer, address)) this.#control?.followAddresses()
      },
      onHeard: (peer) => heartbeats.heard(peer),
      onRequest: async (_from, request, { deadlineMs, signal }) => {
        if (this.#control === undefined)
          throw new SynodError('no-leader', 'The broker is starting.', { retryAfterMs: 500 })
        return this.engine.router.calls.serve(request, deadlineMs, signal)
      },
      onTypedMessage: (from, group, message) => this.#typed(from, group, message),
      onHello: () => ({
        ...this.membership.hello(),
        hasController: this.ports.cluster.controller() !== undefined,
      }),
      onForm: (_from, formation) => this.membership.accept(formation),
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
