import type { SeenStore } from '../../../../src/consensus/detector/heartbeat.ts'
import { SynodError } from '../../../../src/base/errors.ts'
import { ENTRY_KIND } from '../../../../src/consensus/paxos/state.ts'
import { DamagedStoreError } from '../../../../src/replication/storage/storage-errors.ts'
import type { BrokerId, GroupId, ReplicaId, StoreId } from '../../../../src/base/ids.ts'
import type { Random } from '../../../support/random.ts'
import { Disk } from '../../harness/disk.ts'
import { Machine, WALL_START_MS } from '../../harness/machine.ts'
import { TRACED } from '../../harness/trace.ts'
import type { CoreContext } from '../context.ts'
import { encodeRequest, type Answer, type Request } from '../requests.ts'
import type { RecordReplica } from './observed-replica.ts'
import type { PendingWrites } from './observed-store.ts'
import { BrokerProcess } from './process.ts'

/** One broker. Its disk and clocks survive a crash, its process does not. */
export class SimulatedBroker {
  readonly id: BrokerId
  /** Names the store that the broker started the run with. */
  readonly self: ReplicaId
  readonly disk: Disk
  readonly machine: Machine
  /** Undefined until the process has started completely. */
  process: BrokerProcess | undefined
  /** The journal positions that peers have reported. Survives a crash. */
  seenStores: readonly SeenStore[] = []
  readonly #context: CoreContext
  readonly #wallStartMs: number
  #isBooting = false
  #hasLeft = false
  #pendingAtCrash: PendingWrites = new Map()

  constructor(self: ReplicaId, context: CoreContext, random: Random) {
    this.id = self.broker
    this.self = self
    this.#context = context
    this.disk = new Disk(self, context, random.fork('disk'))
    this.machine = new Machine(context, random)
    this.#wallStartMs = WALL_START_MS + Math.floor(random.between(-500, 500))
  }

  get isOn(): boolean {
    return this.process !== undefined
  }

  get isFenced(): boolean {
    return this.process?.lossDetector.storeStatus.isFenced === true
  }

  get replicas(): readonly RecordReplica[] {
    return [...(this.process?.replicas.values() ?? [])]
  }

  replica(group: GroupId): RecordReplica | undefined {
    return this.process?.replicas.get(group)
  }

  wallMs(): number {
    return this.#wallStartMs + Math.floor(this.#context.queue.nowMs)
  }

  /** The highest journal position of a peer's store that this broker remembers. */
  highestSeenLsn(store: StoreId): number {
    return Math.max(0, ...this.seenStores.filter(({ storeId }) => storeId === store).map(({ lsn }) => lsn))
  }

  start(): void {
    if (this.isOn || this.#isBooting || this.#hasLeft) return
    this.#isBooting = true
    this.#boot(++this.machine.incarnation).catch((error: unknown) => this.#context.failed(error))
  }

  /** Cuts the power: memory is lost, and unsynced writes may be lost. */
  crash(): void {
    if (!this.isOn && !this.#isBooting) return
    this.#context.trace.note(TRACED.CRASH, this.id, 0, () => `broker ${this.id} crashes`)
    this.#pendingAtCrash = this.process?.pending ?? this.#pendingAtCrash
    this.#isBooting = false
    this.process = undefined
    this.machine.endProcess()
    this.disk.crash()
  }

  /** Crashes and never restarts. */
  leave(): void {
    this.#hasLeft = true
    this.crash()
  }

  pause(durationMs: number): void {
    if (this.isOn) this.machine.pause(durationMs)
  }

  refusedBy(peer: BrokerId): void {
    this.run(({ heartbeats }) => heartbeats.refused(peer))
  }

  /** Runs the callback in the process, after any pause. Does nothing while the broker is down. */
  run(callback: (process: BrokerProcess) => void): void {
    const { process, machine } = this
    if (process !== undefined) machine.inProcess(machine.incarnation, () => callback(process))
  }

  /** Calls the group's replica, if there is one. The replica may reject the call; any other error fails the run. */
  call(
    group: GroupId,
    call: (replica: RecordReplica) => unknown,
    onRejected?: (error: SynodError) => void,
  ): void {
    this.run(({ replicas }) => {
      const replica = replicas.get(group)
      if (replica === undefined) return
      Promise.resolve(call(replica))
        .catch((error: unknown) => {
          if (!(error instanceof SynodError)) throw error
          onRejected?.(error)
        })
        .catch((error: unknown) => this.#context.failed(error))
    })
  }

  produce(request: Request, answer: (answer: Answer) => void): void {
    const { oracles, swarm } = this.#context
    const { group, recordCount } = request
    const reject = () => answer({ kind: 'refused', leader: this.replica(group)?.paxos.leader })
    const propose = async (replica: RecordReplica): Promise<void> => {
      const value = { kind: ENTRY_KIND.DATA, recordCount, body: encodeRequest(request) }
      const { result } = await replica.propose({ ...value, timeoutMs: swarm.proposeTimeoutMs })
      if (result.kind !== 'appended' && result.kind !== 'duplicate') return reject()
      oracles.acknowledged(group, request, result.baseOffset)
      answer({ kind: 'stored', baseOffset: result.baseOffset })
    }
    // Like the router, propose only at a leader.
    if (this.replica(group)?.isLeader !== true) return reject()
    this.call(group, propose, ({ code }) =>
      code === 'outcome-unknown' ? answer({ kind: 'unknown' }) : reject(),
    )
  }

  /** Performs a linearizable read. */
  read(group: GroupId): void {
    const { oracles } = this.#context
    this.call(group, async (replica) => {
      const appliedBefore = oracles.appliedThrough(group)
      oracles.read(appliedBefore, await replica.readBarrier())
    })
  }

  /** If the broker crashes meanwhile, the pending disk write never completes, so this never resumes. */
  async #boot(incarnation: number): Promise<void> {
    const context = this.#context
    const clock = this.machine.newClock()
    const store = await this.disk.open({
      nowMs: () => clock.nowMs(),
      schedule: (run, delayMs) => clock.later(run, delayMs),
      onFailure: (error) => context.failed(error),
      onIdle: () => this.process?.loop.writerIdle(),
      onDamaged: (report) => this.replica(report.group)?.damaged(report),
      whenAwake: (run) => this.machine.inProcess(incarnation, run),
    })
    const process = new BrokerProcess(context, this, store, clock)
    try {
      await process.recover(this.#pendingAtCrash)
    } catch (error) {
      if (!(error instanceof DamagedStoreError) || !context.oracles.hasLostWrites(this.id)) throw error
      // The store is unusable. The broker continues with an empty one, which has no vote.
      this.disk.wipe(false)
      for (const group of context.groups)
        context.oracles.of(group).protocol.lostWrites(this.id, this.disk.storeId)
      return this.#boot(incarnation)
    }
    await process.start()
    this.#isBooting = false
    this.process = process
    context.trace.note(TRACED.START, this.id, incarnation, () => `broker ${this.id} starts`)
  }
}
