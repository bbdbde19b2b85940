import { fixedSecrets } from '../../../../src/base/cluster-secrets.ts'
import { Composition, type CompositionOptions } from '../../../../src/broker/composition.ts'
import type { Ports } from '../../../../src/api/service/ports.ts'
import type { Logger } from '../../../../src/base/observability/logger.ts'
import { NO_STAGES } from '../../../../src/base/observability/stages.ts'
import type { JournaledStore } from '../../../../src/replication/storage/journaled-store.ts'
import { DamagedStoreError } from '../../../../src/replication/storage/storage-errors.ts'
import type { BrokerId, ReplicaId } from '../../../../src/base/ids.ts'
import { PARQUET } from '../../../../src/services/log/blocks/parquet.ts'
import { isBugInTask } from '../../../support/test-broker.ts'
import { MemorySockets } from '../../../support/memory/sockets.ts'
import type { Random } from '../../../support/random.ts'
import { Disk, type DiskUser } from '../../harness/disk.ts'
import { Machine, WALL_START_MS } from '../../harness/machine.ts'
import { TRACED } from '../../harness/trace.ts'
import type { VirtualClock } from '../../../support/virtual-clock.ts'
import type { BrokersContext } from '../context.ts'
import { offlineCorruptionOf } from '../faults/corruption.ts'
import { changesMembers, losesMajority } from '../swarm.ts'
import { brokerConfig } from './broker-config.ts'
import { ConnectionLost, ConnectionRefused } from './connection.ts'
import { LossyTransport } from './lossy-transport.ts'
import { isDiskError, isRemoval } from './process-errors.ts'

/** A broker is killed if its shutdown takes longer than this. */
const STOP_MAX_MS = 15_000
/** The delay before an operator restarts a removed broker with an empty disk. */
const AS_NEW_AFTER_MS = 300
/** After the other crashes, the machine closes the connections and refuses new ones. */
const SILENT_CRASH_RATE = 0.3

export interface BrokerProcess {
  readonly composition: Composition
  readonly store: JournaledStore
  readonly sockets: MemorySockets
  readonly clock: VirtualClock
  /** Clients whose connection breaks when the process ends. */
  readonly onEnd: Set<() => void>
}

/** One broker. Its disk and clocks survive a crash, its process does not. */
export class SimulatedBroker {
  readonly id: BrokerId
  readonly disk: Disk
  #wallErrorMs: number
  #wallErrorMaxMs: number
  isDiskFull = false
  /** Called for each process, before it joins the cluster. */
  onListening: ((process: BrokerProcess) => void) | undefined
  /** Called for each process. By default it has no archive target. */
  openArchive = (): CompositionOptions['archive'] => ({ store: undefined, codec: PARQUET })

  readonly #context: BrokersContext
  readonly machine: Machine
  readonly #crashes: Random
  #process: BrokerProcess | undefined
  #isOn = false
  #isStopping = false
  /** `start` was called during shutdown. */
  #startsAgain = false
  /** The cluster has removed this broker and its current store. */
  #isRemoved = false
  /** The broker did not bootstrap the cluster, or was removed and returns as a new member. */
  #isJoiner: boolean
  #isClone = false
  #drawnIds = 0
  #firstHeartbeatMs = 0

  constructor(self: ReplicaId, context: BrokersContext, random: Random) {
    this.id = self.broker

    this.#context = context
    this.#isJoiner = !context.founders.includes(self.broker)
    const { queue, trace, swarm, mutant } = context
    const isHealed = () => context.isHealed && !context.absent.has(this.id)
    this.disk = new Disk(
      self,
      {
        queue,
        trace,
        swarm,
        mutant,
        get isHealed() {
          return isHealed()
        },
        corruptionOf: () => (context.victims.has(this.id) ? offlineCorruptionOf(swarm) : undefined),
      },
      random.fork('disk'),
    )
    this.machine = new Machine(context, random)
    this.#crashes = random.fork('crashes')
    this.#wallErrorMs = Math.floor(random.between(-500, 500))
    this.#wallErrorMaxMs = this.#wallErrorMs
  }

  get #trueMs(): number {
    return WALL_START_MS + Math.floor(this.#context.queue.nowMs)
  }

  /** An upper bound on every time this broker has seen, in epoch milliseconds. Includes the monotonic clock's drift. */
  get latestWallMs(): number {
    return (
      this.#trueMs +
      this.#wallErrorMaxMs +
      Math.max(0, this.machine.clockRate - 1) * this.#context.queue.nowMs
    )
  }

  setClockWrongBy(errorMs: number): void {
    this.#wallErrorMs = errorMs
    this.#wallErrorMaxMs = Math.max(this.#wallErrorMaxMs, errorMs)
  }

  /** Undefined until the process listens. */
  get process(): BrokerProcess | undefined {
    return this.#process
  }

  get isOn(): boolean {
    return this.#isOn
  }

  get isReady(): boolean {
    return this.#process?.composition.ports.cluster.health().ready === true
  }

  /** Counts starts and ends of the process. */
  get incarnation(): number {
    return this.machine.incarnation
  }

  /** A stopped broker in another network, with a snapshot of this one's disk. Its random ids begin with `clone-`. */
  clone(context: BrokersContext, random: Random): SimulatedBroker {
    const copy = new SimulatedBroker({ broker: this.id, store: this.disk.storeId }, context, random)
    copy.disk.copyFrom(this.disk)
    copy.machine.incarnation = this.incarnation
    copy.#isJoiner = this.#isJoiner
    copy.#isClone = true
    return copy
  }

  /** During a shutdown, the start is deferred until the process has ended. */
  start(): void {
    this.#startsAgain = this.#isStopping
    if (this.#isOn) return
    this.#isOn = true
    const incarnation = ++this.machine.incarnation
    this.#note(TRACED.START, incarnation, `broker ${this.id} starts`)
    this.#boot(incarnation).catch((error: unknown) => this.#ended(incarnation, error))
  }

  /** Cuts the power: memory is lost, and unsynced writes may be lost. The peers may not hear of it. */
  crash(): void {
    if (!this.#isOn) return
    if (this.#crashes.chance(SILENT_CRASH_RATE)) this.#context.board.silent.add(this.id)
    this.#note(TRACED.CRASH, this.incarnation, `broker ${this.id} crashes`)
    this.#end()
  }

  /** Like SIGTERM: transfers leaderships and exits. */
  shutDown(): void {
    const incarnation = this.incarnation
    const { composition } = this.#process ?? {}
    if (composition === undefined || this.#isStopping) return
    this.#isStopping = true
    this.#note(TRACED.FAULT, incarnation, `broker ${this.id} is asked to stop`)
    const isSame = (): boolean => this.incarnation === incarnation
    const stopping = (async () => {
      await composition.leave()
      await composition.stop()
    })()
    stopping.then(
      () => isSame() && this.#end(),
      (error: unknown) => isSame() && this.#ended(incarnation, error),
    )
    this.#context.queue.after(STOP_MAX_MS, () => isSame() && this.crash())
  }

  /** The heartbeats and requests of the next process are lost for this long, while its Paxos messages arrive. */
  delayFirstHeartbeat(delayMs: number): void {
    this.#firstHeartbeatMs = delayMs
  }

  pause(durationMs: number): void {
    if (this.#isOn) this.machine.pause(durationMs)
  }

  /** Makes a client call on a new connection. Can also reject with `ConnectionRefused` or `ConnectionLost`. */
  ask<Answer>(call: (ports: Ports) => Promise<Answer>): Promise<Answer> {
    const process = this.#process
    if (process === undefined) return Promise.reject(new ConnectionRefused())
    return new Promise((resolve, reject) => {
      const lost = (): void => reject(new ConnectionLost())
      process.onEnd.add(lost)
      this.machine.inProcess(this.incarnation, () => {
        // Reading a port throws while the broker starts.
        new Promise<Answer>((answer) => answer(call(process.composition.ports)))
          .then(resolve, reject)
          .finally(() => process.onEnd.delete(lost))
      })
    })
  }

  async #boot(incarnation: number): Promise<void> {
    const clock = this.machine.newClock()
    const store = await this.#openStore(incarnation, clock)
    if (this.incarnation !== incarnation) return
    const sockets = new MemorySockets(this.#context.board, this.id, (run) =>
      this.machine.inProcess(incarnation, run),
    )
    const { options, bootstrapCalls } = sockets.wiring(clock)
    const bootId = `boot-${this.id}-${incarnation}`
    const logger = this.#logger(incarnation)
    const clusterId = () => store.identity.clusterId
    const transport = new LossyTransport(this.#context, { ...options, bootId, clusterId, logger })
    transport.namesStoreFromMs = this.#context.queue.nowMs + this.#firstHeartbeatMs
    this.#firstHeartbeatMs = 0
    const composition = new Composition({
      // The receivers of webhooks are in the original's network.
      config: {
        ...brokerConfig(this.#context, this.id, this.#seeds()),
        ...(this.#isClone && { webhooks: { allow: [] } }),
      },
      store,
      transport,
      secrets: fixedSecrets(),
      archive: this.openArchive(),
      bootstrapCalls,
      clock,
      wallMs: () => this.#trueMs + this.#wallErrorMs,
      bootId,
      newId: () => `${this.#isClone ? 'clone' : 'id'}-${this.id}-${++this.#drawnIds}`,
      logger,
      stages: NO_STAGES,
      exchangeMs: this.#context.swarm.exchangeMs,
      publicUrl: () => `http://broker-${this.id}`,
      onRemoved: () => this.#removed(incarnation),
      onFatal: (error) => this.#ended(incarnation, error),
    })
    await composition.listen()
    this.#process = { composition, store, sockets, clock, onEnd: new Set() }
    this.onListening?.(this.#process)
    await composition.join()
  }

  async #openStore(incarnation: number, clock: VirtualClock): Promise<JournaledStore> {
    const { queue } = this.#context
    await this.disk.setAsideFenced()
    const user: DiskUser = {
      nowMs: () => clock.nowMs(),
      schedule: (run, delayMs) =>
        queue.after(delayMs / this.machine.clockRate, () => this.machine.inProcess(incarnation, run)),
      onFailure: (error) => this.#ended(incarnation, error),
      onIdle: () => {
        if (this.incarnation === incarnation) this.#process?.composition.writerIdle()
      },
      onDamaged: (report) => {
        if (this.incarnation === incarnation) this.#process?.composition.monitors.damage.onDamage(report)
      },
      whenAwake: (run) => this.machine.inProcess(incarnation, run),
      space: () => Promise.resolve({ freeBytes: this.isDiskFull ? 0 : 2 ** 40, full: this.isDiskFull }),
    }
    try {
      return await this.disk.open(user)
    } catch (error) {
      // A real broker with peers also replaces a damaged store at startup.
      if (!this.#hasLostData(error)) throw error
      await this.disk.setAside()
      return this.disk.open(user)
    }
  }

  /** Handles a process that exited by itself. After an injected fault it restarts; otherwise the run fails. */
  #ended(incarnation: number, error: unknown): void {
    if (this.incarnation !== incarnation) return
    if (isRemoval(error)) this.#hasToLeave(error)
    else if (!isDiskError(error) && !this.#hasLostData(error)) return this.#context.failed(error)
    this.#note(TRACED.CRASH, incarnation, `broker ${this.id} exits: ${String(error)}`)
    this.#end()
    this.#startLater(100)
  }

  #startLater(delayMs: number): void {
    this.#context.queue.after(delayMs, () => {
      if (!this.#context.absent.has(this.id)) this.start()
    })
  }

  /** A removed broker stops, and later returns as a new broker with an empty disk. */
  #removed(incarnation: number): void {
    if (this.incarnation !== incarnation) return
    this.#hasToLeave(new Error(`Broker ${this.id} was removed.`))
    this.shutDown()
  }

  /** Whether injected data loss explains the error. */
  #hasLostData(error: unknown): boolean {
    const { swarm } = this.#context
    return error instanceof DamagedStoreError && (swarm.dataLoss !== 'none' || losesMajority(swarm))
  }

  #hasToLeave(reason: unknown): void {
    if (!changesMembers(this.#context.swarm)) return this.#context.failed(reason)
    this.#isRemoved = true
  }

  #end(): void {
    const process = this.#process
    this.machine.endProcess()
    this.#isOn = false
    this.#process = undefined
    process?.composition.halt()
    void process?.sockets.close()
    this.disk.crash()
    for (const lost of process?.onEnd ?? []) lost()
    this.#isStopping = false
    if (this.#isRemoved) {
      this.disk.wipe(false)
      this.#isJoiner = true
    }
    if (this.#startsAgain || this.#isRemoved) this.#startLater(this.#isRemoved ? AS_NEW_AFTER_MS : 0)
    this.#isRemoved = false
    this.#startsAgain = false
  }

  /**
   * A joiner gets the other brokers as seeds. With the original seeds, a sole founder would bootstrap a second cluster.
   */
  #seeds(): readonly BrokerId[] {
    const { founders, brokers } = this.#context
    return this.#isJoiner ? [...brokers.keys()].filter((id) => id !== this.id) : founders
  }

  #logger(incarnation: number): Logger {
    const say = (facts: object, message: string): void =>
      this.#note(TRACED.ROLE, message.length, `broker ${this.id} says: ${message} ${JSON.stringify(facts)}`)
    const logger: Logger = {
      debug: () => {},
      info: say,
      warn: say,
      error: (facts, message) => {
        say(facts, message)
        // A broker survives a bug in its background work or in a state machine, but a simulation must not.
        if (isBugInTask(facts) || 'stoppedGroup' in facts) this.#ended(incarnation, facts['error'])
      },
    }
    return logger
  }

  #note(kind: number, detail: number, line: string): void {
    const { trace } = this.#context
    trace.note(kind, this.id, detail, () => line)
  }
}
