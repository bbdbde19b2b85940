import { crc32 } from 'node:zlib'
import type { Configuration } from '../../../src/consensus/paxos/state.ts'
import {
  brokerId,
  groupId,
  slot,
  storeId,
  type BrokerId,
  type GroupId,
  type ReplicaId,
} from '../../../src/base/ids.ts'
import { EventQueue } from '../../support/event-queue.ts'
import { Random } from '../../support/random.ts'
import type { OfflineCorruption } from '../harness/corruption.ts'
import { beginFaults } from '../harness/faults.ts'
import { Judge } from '../harness/judge.ts'
import { NO_MUTANT } from '../harness/mutant.ts'
import { Network } from '../harness/network.ts'
import { Runner, PROGRESS_MAX_MS, type RunOptions } from '../harness/runner.ts'
import { Trace } from '../harness/trace.ts'
import { SimulatedBroker } from './broker/broker.ts'
import type { CoreContext } from './context.ts'
import { readBack, scrub } from './faults/corruption.ts'
import { DataLossInjector } from './faults/data-loss.ts'
import { FAULTS } from './faults/faults.ts'
import { FaultyDisks, drawCorrupted } from './faults/faulty-disks.ts'
import { hasNewStore, isVoting, Membership } from './membership.ts'
import type { Mutant } from './mutants/mutant.ts'
import { Oracles } from './oracles/oracles.ts'
import { Recording } from './recording.ts'
import { drawSwarm, type Swarm } from './swarm.ts'
import { Workload } from './workload.ts'

/** The time limit for becoming idle after convergence. An idle group has no timer and no entries in memory. */
const IDLE_MAX_MS = 5_000
/** A disk must be clean after this many scrub passes. */
const SCRUBS_MAX = 3
/** A run with more traced events counts as a livelock. */
const EVENTS_MAX = 200_000

/** Runs one seed: the fault phase, healing, and the final checks. */
export function runSeed(seed: number, options: RunOptions<Mutant> = {}) {
  return new World(seed, options).run()
}

class World implements CoreContext {
  readonly queue = new EventQueue()
  readonly brokers = new Map<BrokerId, SimulatedBroker>()
  readonly network: Network
  readonly oracles: Oracles
  readonly recording: Recording | undefined
  readonly trace: Trace
  readonly judge: Judge
  readonly swarm: Swarm
  readonly mutant: Mutant
  readonly configuration: Configuration
  readonly groups: readonly GroupId[]
  readonly membership: Membership
  readonly faultyDisks: FaultyDisks
  isHealed = false
  private readonly random: Random
  private readonly dataLossRandom: Random
  private readonly startDelaysMs: readonly number[]
  private readonly workload: Workload
  private readonly runner = new Runner(this, () =>
    this.judge.demand(this.trace.eventCount <= EVENTS_MAX, 'spin', () => `more than ${EVENTS_MAX} events`),
  )
  private healedAfterMs = 0

  constructor(seed: number, { mutant = NO_MUTANT, isTraced = false, isRecorded }: RunOptions<Mutant>) {
    this.mutant = mutant
    this.recording = isRecorded === true ? new Recording(this) : undefined
    this.random = new Random(crc32(`seed ${seed}`))
    this.swarm = { ...drawSwarm(this.random.fork('swarm')), ...mutant.swarm }
    this.trace = new Trace(this.queue, isTraced)
    this.judge = new Judge(mutant.ignored)
    this.network = new Network(this.queue, this.random.fork('network'), this.swarm)
    const all: ReplicaId[] = []
    for (let id = 1; id <= this.swarm.brokerCount + this.swarm.spareCount; id++)
      all.push({ broker: brokerId(id), store: storeId(String(id).padStart(32, '0')) })
    const voters = all.slice(0, this.swarm.brokerCount)
    this.configuration = { number: 1, voters, learners: [], fromSlot: slot(0) }
    this.groups = Array.from({ length: this.swarm.groupCount }, (_, index) => groupId(index + 1))
    this.oracles = new Oracles(
      this.groups,
      this.configuration,
      all.map((replica) => replica.broker),
      this.judge,
    )
    for (const self of all) {
      const random = this.random.fork(`broker ${self.broker}`)
      this.brokers.set(self.broker, new SimulatedBroker(self, this, random))
    }
    this.membership = new Membership(this, this.random.fork('membership'))
    this.workload = new Workload(this, this.random.fork('workload'))
    const ids = voters.map((voter) => voter.broker)
    const corruptionRandom = this.random.fork('victims')
    this.startDelaysMs = all.map(() => this.random.exponential(20))
    this.dataLossRandom = this.random.fork('harm')
    const drawn = this.dataLossRandom.pick(ids)
    const lossy = this.swarm.dataLoss === 'none' ? undefined : drawn
    this.faultyDisks = new FaultyDisks(drawCorrupted(this.swarm, ids, lossy, corruptionRandom), lossy)
  }

  corruptionOf(broker: BrokerId): OfflineCorruption | undefined {
    const { offlineCorruptionsMax, corruptsRecords } = this.swarm
    return this.faultyDisks.corrupted.has(broker)
      ? { valuesMax: offlineCorruptionsMax, corruptsRecords: corruptsRecords }
      : undefined
  }

  failed(error: unknown): void {
    this.runner.failed(error)
  }

  async run() {
    const result = await this.runner.run(this.mutant, () => this.scenario())
    const groups = this.groups.map((group) => this.oracles.of(group).protocol)
    const statistics = {
      'chosen slots': groups.reduce((sum, { chosenThrough }) => sum + chosenThrough, 0),
      reconfigurations: groups.reduce((sum, { newest }) => sum + newest.number - 1, 0),
      'requests stored': this.workload.storedCount,
      resets: this.oracles.resetCount,
      'ms to converge': this.healedAfterMs,
    }
    return { ...result, statistics, recording: this.recording }
  }

  private async scenario(): Promise<void> {
    const { queue, swarm, runner } = this
    for (const [index, broker] of [...this.brokers.values()].entries())
      queue.after(this.startDelaysMs[index] as number, () => broker.start())
    beginFaults(FAULTS, this, this.random.fork('faults'))
    const { lossy } = this.faultyDisks
    if (lossy !== undefined) new DataLossInjector(this, this.dataLossRandom, this.brokers.get(lossy)!)
    await runner.pass(swarm.faultPhaseMs)
    this.heal()
    const startMs = queue.nowMs
    await runner.until(PROGRESS_MAX_MS, () => this.describeUnless(this.hasConverged()))
    this.healedAfterMs = queue.nowMs - startMs
    await this.scrubDisks()
    // A clogged link can still deliver messages long after healing, and they need responses.
    await runner.until(swarm.clogMaxMs + IDLE_MAX_MS, () => this.describeUnless(this.isIdle()), 'idle')
  }

  /** Ends all faults. In some runs one broker stays down permanently. */
  private heal(): void {
    this.isHealed = true
    this.trace.fault('all faults end')
    this.network.heal()
    // A group needs five voters to survive both a lost disk and a missing broker.
    const { isOneLeftDown, dataLoss, brokerCount } = this.swarm
    const mayLeave = isOneLeftDown && (dataLoss === 'none' || brokerCount >= 5)
    const drawn = mayLeave ? this.random.pick([...this.brokers.keys()]) : undefined
    const canSpare = this.groups.every(
      (group) => drawn !== undefined && this.membership.canSpare(group, drawn),
    )
    const away = canSpare ? drawn : undefined
    this.membership.finish()
    for (const broker of this.brokers.values()) {
      broker.disk.heal()
      broker.machine.wake()
      if (broker.id === away) broker.leave()
      else broker.start()
    }
    this.workload.finish()
  }

  /** Scrubs until all corruption is repaired, and then checks the contents of every disk. */
  private async scrubDisks(): Promise<void> {
    if (this.faultyDisks.corrupted.size === 0) return
    const settle = async (): Promise<void> => {
      // Replicas process damage reports in their next turn.
      await this.runner.pass(1)
      await this.runner.until(PROGRESS_MAX_MS, () =>
        this.describeUnless(this.hasConverged() && this.isOnDisk()),
      )
    }
    await settle()
    for (const [id, broker] of this.brokers) {
      // A former voter may be unable to repair entries, because the others may have trimmed them.
      if (!broker.replicas.every((replica) => isVoting(this, id, replica))) continue
      if (this.faultyDisks.corrupted.has(id)) await this.scrubDisk(id, settle)
      for (const group of this.groups) await this.runner.finish(readBack(this, id, group))
    }
  }

  private async scrubDisk(id: BrokerId, settle: () => Promise<void>): Promise<void> {
    for (let damagedCount = 1, pass = 1; damagedCount > 0; pass++) {
      damagedCount = await this.runner.finish(scrub(this, id))
      const isOver = damagedCount === 0 || pass < SCRUBS_MAX
      this.judge.demand(isOver, 'repair', () => `broker ${id} has ${damagedCount} damaged entries`)
      await settle()
    }
  }

  private isOnDisk(): boolean {
    return [...this.brokers.values()].every(({ process }) => process?.pendingCount === 0)
  }

  private hasConverged(): boolean {
    if (this.workload.openCount > 0) return false
    return this.groups.every((group) => {
      const { chosenThrough, newest } = this.oracles.of(group).protocol
      let leaderCount = 0
      for (const voter of newest.voters) {
        const broker = this.brokers.get(voter.broker) as SimulatedBroker
        // A fenced broker stays as it is until its store is replaced.
        if (!broker.isOn || broker.isFenced || this.isStranded(broker, voter, group)) continue
        const paxos = broker.replica(group)?.paxos
        if (paxos?.role === 'leader') leaderCount++
        if ((paxos?.damagedCount ?? 0) > 0) return false
        const isCaughtUp = paxos?.commit === chosenThrough && paxos.lastSlot === chosenThrough
        if (!isCaughtUp || broker.replica(group)?.appliedSlot !== chosenThrough) return false
      }
      return leaderCount === 1
    })
  }

  /**
   * A wiped broker pulls from the voters that it knows. If all their replicas are deleted, only the control plane,
   * which has stopped, or a consistency check can point it to the new voters.
   */
  private isStranded(broker: SimulatedBroker, { store }: ReplicaId, group: GroupId): boolean {
    if (this.swarm.digestEveryMs !== Infinity || broker.disk.storeId === store) return false
    const known = broker.replica(group)?.paxos.configuration.voters ?? []
    return known.every(({ broker: id }) => id === broker.id || !this.membership.isHolder(group, id))
  }

  private isIdle(): boolean {
    for (const broker of this.brokers.values()) {
      // A store without a vote polls permanently, and a fenced broker keeps the tail of its log in memory.
      if (hasNewStore(this, broker.id, broker.disk.storeId) || broker.isFenced) continue
      for (const replica of broker.replicas) {
        const { deadlineMs, memoryBytes } = replica.paxos
        if (isVoting(this, broker.id, replica) && (deadlineMs !== undefined || memoryBytes > 0)) return false
      }
    }
    return true
  }

  private describeUnless(isDone: boolean): string | undefined {
    if (isDone) return undefined
    const lines = [`${this.workload.openCount} requests are open`]
    for (const group of this.groups) {
      for (const broker of this.brokers.values()) {
        const replica = broker.replica(group)
        if (replica === undefined) continue
        const { role, status, leader, commit, lastSlot, deadlineMs, memoryBytes, configuration } =
          replica.paxos
        const rest =
          deadlineMs === undefined
            ? `idle, ${memoryBytes} bytes`
            : `next tick in ${(deadlineMs - broker.process!.clock.nowMs()).toFixed(0)} ms`
        lines.push(
          `g${group} broker ${broker.id}: ${role} ${status} in ${configuration.number}, leader ${leader}, commit ${commit}, through ${lastSlot}, ${rest}`,
        )
      }
      const { chosenThrough, newest } = this.oracles.of(group).protocol
      const voters = newest.voters.map((voter) => voter.broker).join(' ')
      lines.push(`g${group} chosen ${chosenThrough}, configuration ${newest.number}: ${voters}`)
    }
    return lines.join('; ')
  }
}
