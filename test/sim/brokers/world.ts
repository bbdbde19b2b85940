import { crc32 } from 'node:zlib'
import { brokerId, CONTROLLER_GROUP, storeId, type BrokerId } from '../../../src/base/ids.ts'
import { EventQueue } from '../../support/event-queue.ts'
import { Switchboard } from '../../support/memory/sockets.ts'
import { Random } from '../../support/random.ts'
import { beginFaults } from '../harness/faults.ts'
import { Judge } from '../harness/judge.ts'
import { NO_MUTANT } from '../harness/mutant.ts'
import { Network } from '../harness/network.ts'
import { Runner, PROGRESS_MAX_MS, type RunOptions } from '../harness/runner.ts'
import { Trace } from '../harness/trace.ts'
import { SimulatedBroker } from './broker/broker.ts'
import { Clients } from './clients/clients.ts'
import { Probes } from './clients/probes.ts'
import type { BrokersContext } from './context.ts'
import { breakLinks } from './faults/broken-links.ts'
import { drawVictims, repairedCount, scrubUntilClean } from './faults/corruption.ts'
import { cutPowerAndDamageLog } from './faults/damaged-log.ts'
import { loseData, wipeOnce } from './faults/data-loss.ts'
import { FAULTS, STALL_MAX_MS } from './faults/faults.ts'
import { loseMajority } from './faults/lost-majority.ts'
import type { BrokersMutant } from './mutants/mutant.ts'
import { Bounds } from './oracles/bounds.ts'
import { compareReplicas, readEverything } from './oracles/final-state.ts'
import { votersOf, whyNotConverged, whyNotIdle, whyNotPlaced, whyNotReplicated } from './oracles/settled.ts'
import { changesMembers, drawBrokersSwarm, losesMajority, type BrokersSwarm } from './swarm.ts'

/** The time limit for bootstrapping, even on a lossy network. */
const FOUNDED_MAX_MS = 120_000
/** The time limit for becoming idle after convergence. */
const IDLE_MAX_MS = 30_000
/** The time to write the index once its delay has passed. */
const INDEXED_AFTER_MS = 300
/** The time that a broker needs to notice a full disk and reject writes. */
const FULL_NOTICED_MS = 5_000
/** Peers notice a lost store within this many multiples of `suspectMs`. */
const MISSED_TIMEOUTS = 3

/** Further clients, faults and oracles that take part in a run. */
export interface Workload {
  /** The timers that it may leave in an idle broker. */
  readonly timerCount?: number
  /** Runs before the fault phase. */
  begin(): Promise<void>
  /** Runs after all faults and the other clients have ended. The brokers must become idle afterwards. */
  finish(): Promise<void>
}

export type NewWorkload = (clients: Clients, runner: Runner, injected: Set<string>) => Workload

/** Runs one seed: the fault phase, healing in two steps, and the final comparison. */
export function runBrokers(
  seed: number,
  { mutant = NO_MUTANT, isTraced = false }: RunOptions<BrokersMutant> = {},
  newWorkload?: NewWorkload,
) {
  // The oracles of a further workload do not expect a recovery.
  const swarm = newWorkload === undefined ? mutant.swarm : { ...mutant.swarm, lostMajority: 'none' as const }
  return new World(seed, { ...mutant, ...(swarm && { swarm }) }, isTraced).run(newWorkload)
}

class World implements BrokersContext {
  readonly queue = new EventQueue()
  readonly brokers = new Map<BrokerId, SimulatedBroker>()
  readonly absent = new Set<BrokerId>()
  readonly network: Network
  readonly board: Switchboard
  readonly trace: Trace
  readonly judge: Judge
  readonly swarm: BrokersSwarm
  readonly mutant: BrokersMutant
  readonly victims: ReadonlySet<BrokerId>
  readonly founders: readonly BrokerId[]
  readonly replicasMin: number
  isHealed = false
  readonly #random: Random
  readonly #clients: Clients
  /** Brokers that were seen to belong to the cluster. */
  readonly #founded = new Set<BrokerId>()
  readonly #injected = new Set<string>()
  readonly #runner: Runner
  #healedAfterMs = 0
  #spareTimerCount = 0

  constructor(seed: number, mutant: BrokersMutant, isTraced: boolean) {
    this.mutant = mutant
    this.#random = new Random(crc32(`brokers ${seed}`))
    this.swarm = { ...drawBrokersSwarm(this.#random.fork('swarm')), ...mutant.swarm }
    const { brokerCount, joinerCount } = this.swarm
    const ids = Array.from({ length: brokerCount + joinerCount }, (_, index) => brokerId(index + 1))
    this.founders = ids.slice(0, brokerCount)
    this.victims = drawVictims(this.swarm, this.founders, this.#random.fork('victims'))
    const losesData = this.victims.size > 0 || this.swarm.dataLoss !== 'none' || losesMajority(this.swarm)
    this.replicasMin = losesData ? 3 : 1
    this.trace = new Trace(this.queue, isTraced)
    this.judge = new Judge(mutant.ignored)
    this.network = new Network(this.queue, this.#random.fork('network'), this.swarm)
    this.board = new Switchboard({
      carry: (from, to, arrive) => this.network.carry(from, to, arrive),
      isCut: (from, to) => this.network.isCut(from, to),
      windowBytes: this.swarm.tightLaneBytes,
    })
    this.network.onReconnect = () => this.board.retransmit()
    for (const id of ids) {
      const self = { broker: id, store: storeId(String(id).padStart(32, '0')) }
      this.brokers.set(id, new SimulatedBroker(self, this, this.#random.fork(`broker ${id}`)))
    }
    const bounds = new Bounds(this)
    this.#runner = new Runner(this, () => bounds.poll())
    this.#clients = new Clients(this, this.#random.fork('clients'))
  }

  failed(error: unknown): void {
    this.#runner.failed(error)
  }

  async run(newWorkload: NewWorkload | undefined) {
    const workload = newWorkload?.(this.#clients, this.#runner, this.#injected)
    this.#spareTimerCount = workload?.timerCount ?? 0
    const result = await this.#runner.run(this.mutant, () => this.#scenario(workload))
    for (const broker of this.brokers.values()) broker.crash()
    const statistics = {
      'records stored': this.#clients.histories.producedCount,
      'virtual ms': this.queue.nowMs,
      'ms to converge': this.#healedAfterMs,
    }
    return { ...result, statistics, injected: this.#injected }
  }

  async #scenario(workload: Workload | undefined): Promise<void> {
    const { queue, swarm, brokers } = this
    for (const id of this.founders) queue.after(this.#random.exponential(20), () => brokers.get(id)?.start())
    if (swarm.isFormedFirst) await this.#runner.until(FOUNDED_MAX_MS, () => this.#whyNotFounded())
    await workload?.begin()
    const victim = brokers.get(this.#random.fork('harm').pick(this.founders)) as SimulatedBroker
    if (swarm.dataLoss === 'wipe')
      wipeOnce(this, victim, {
        random: this.#random.fork('wipe'),
        onWiped: () => {
          this.#injected.add('wipe')
          this.#clients.operator?.suspendRemovals(MISSED_TIMEOUTS * swarm.suspectMs)
        },
      })
    beginFaults(FAULTS, this, this.#random.fork('faults'), this.#injected)
    await this.#runner.pass(swarm.faultPhaseMs)
    // A minority can be selected only after the voters have stopped changing.
    if (changesMembers(swarm)) await this.#settle(victim)
    // Bootstrapping needs all founders.
    if (this.#whyNotFounded() === undefined) await this.#runWithoutMinority()
    this.#healAll()
    this.#clients.isOver = true
    const startMs = queue.nowMs
    if (workload !== undefined) {
      await this.#runner.until(PROGRESS_MAX_MS, () => this.#whyBusy())
      await workload.finish()
    }
    await this.#runner.until(
      PROGRESS_MAX_MS,
      () => this.#whyBusy() ?? whyNotReplicated(this) ?? whyNotConverged(this),
    )
    this.#healedAfterMs = queue.nowMs - startMs
    if (losesMajority(swarm)) await this.#recover()
    await this.#runner.until(IDLE_MAX_MS, () => whyNotIdle(this, this.#spareTimerCount), 'idle')
    await this.#runner.pass(this.#indexedWithinMs() + this.#trimmedWithinMs())
    await this.#runner.finish(readEverything(this, this.#clients))
    // Scrub after the final reads, so that those had to fall back to other replicas.
    for (const victim of this.victims) await this.#search(this.brokers.get(victim) as SimulatedBroker)
    await this.#runner.finish(compareReplicas(this, this.#indexedWithinMs()))
    this.#clients.topicOracle.finish()
    this.#clients.operator?.finish()
    for (const reason of this.#clients.trims.finish(this.#clients.histories)) this.#injected.add(reason)
    this.#clients.histories.finish(this.judge, (topic) => this.#clients.topicOracle.isKept(topic))
  }

  async #recover(): Promise<void> {
    const random = this.#random.fork('lost majority')
    await this.#runner.until(IDLE_MAX_MS, () => whyNotIdle(this, this.#spareTimerCount), 'idle')
    if (await loseMajority(this, random, this.#runner)) this.#injected.add('recovery')
    const probes = new Probes(this, this.#clients, random, 'recovered')
    await this.#runner.until(PROGRESS_MAX_MS, () => probes.whyNotDone() ?? whyNotConverged(this))
  }

  #whyBusy(): string | undefined {
    const { busy } = this.#clients
    return busy.size > 0 ? `${[...busy].join(', ')} wait` : whyNotPlaced(this)
  }

  async #search(broker: SimulatedBroker): Promise<void> {
    await scrubUntilClean(this, broker, this.#runner)
    if (repairedCount(broker) > 0) this.#injected.add('repair')
    await this.#runner.until(IDLE_MAX_MS, () => whyNotIdle(this, this.#spareTimerCount), 'idle')
  }

  /** Ends all faults and waits until the voters stop changing. */
  async #settle(victim: SimulatedBroker): Promise<void> {
    const { dataLoss } = this.swarm
    this.#clients.operator?.stop()
    this.#healAll()
    if (dataLoss === 'truncate' || dataLoss === 'restore') {
      const random = this.#random.fork('spoil')
      if (await loseData(this, victim, { dataLoss, random, runner: this.#runner }))
        this.#injected.add(dataLoss)
    }
    if (dataLoss === 'damaged-log')
      this.#injected.add(
        await cutPowerAndDamageLog(this.#clients, victim, this.#random.fork('log'), this.#runner),
      )
    if (dataLoss !== 'none') this.#clients.repair(victim)
    await this.#runner.until(PROGRESS_MAX_MS, () =>
      ['operator', 'repairer'].some((name) => this.#clients.busy.has(name))
        ? 'operators wait'
        : whyNotPlaced(this),
    )
  }

  /**
   * Timers do not show reliably whether a trim is pending. The last mark may wait for a trim, and must then expire too.
   */
  #trimmedWithinMs(): number {
    return 3 * (this.swarm.retentionMs ?? 0)
  }

  /** Healing does not speed up an index write that is already stalled. */
  #indexedWithinMs(): number {
    const { storeTuning, stallEveryMs } = this.swarm
    const stallMs = stallEveryMs === Infinity ? 0 : STALL_MAX_MS
    return (storeTuning.indexDelayMs ?? 0) + stallMs + INDEXED_AFTER_MS
  }

  #whyNotFounded(): string | undefined {
    for (const id of this.founders) {
      const { process } = this.brokers.get(id) as SimulatedBroker
      if (process !== undefined && process.store.identity.clusterId !== '') this.#founded.add(id)
      if (!this.#founded.has(id)) return `broker ${id} has no cluster`
    }
    return undefined
  }

  /** Heals all brokers except a minority, and checks that the majority makes progress. */
  async #runWithoutMinority(): Promise<void> {
    const { swarm, brokers } = this
    const random = this.#random.fork('absence')
    const ids = [...brokers.keys()]
    const voters = votersOf(this, CONTROLLER_GROUP) ?? this.founders
    const absentCount = ['none', 'links'].includes(swarm.absence) ? 0 : Math.floor((voters.length - 1) / 2)
    // The brokers with the intact copies must stay available.
    if (absentCount > 0) for (const victim of this.victims) this.absent.add(victim)
    while (this.absent.size < absentCount)
      this.absent.add(random.pick(ids.filter((id) => !this.absent.has(id))))
    this.trace.fault(`all but ${[...this.absent].join(', ')} are healed; ${swarm.absence}`)
    this.isHealed = true
    this.network.heal()
    for (const broker of brokers.values()) {
      if (this.absent.has(broker.id)) this.#keepAway(broker)
      else this.#heal(broker)
    }
    // A damaged replica needs a link to an intact copy.
    if (swarm.absence === 'links' && ids.length > 2 && this.victims.size === 0) {
      await this.#runner.until(PROGRESS_MAX_MS, () => whyNotPlaced(this))
      breakLinks(this, random)
    } else if (this.absent.size === 0) return
    this.#injected.add(swarm.absence)
    // A broker checks its disk space only periodically.
    if (swarm.absence === 'full') await this.#runner.pass(FULL_NOTICED_MS)
    const probes = new Probes(this, this.#clients, random)
    await this.#runner.until(PROGRESS_MAX_MS, () => probes.whyNotDone())
  }

  #keepAway(broker: SimulatedBroker): void {
    switch (this.swarm.absence) {
      case 'none':
      case 'links':
        return
      case 'down':
        return broker.crash()
      case 'isolated':
        for (const id of this.brokers.keys())
          if (id !== broker.id) {
            this.network.cut(broker.id, id)
            this.network.cut(id, broker.id)
          }
        return broker.start()
      case 'stalled':
        broker.disk.stall(2 * PROGRESS_MAX_MS)
        return broker.start()
      case 'full':
        this.#heal(broker)
        broker.isDiskFull = true
        return
      case 'paused':
        return broker.pause(2 * PROGRESS_MAX_MS)
    }
  }

  #heal(broker: SimulatedBroker): void {
    broker.disk.heal()
    broker.isDiskFull = false
    // Timestamps from a fast clock would delay retention.
    broker.setClockWrongBy(0)
    broker.machine.wake()
    broker.start()
  }

  #healAll(): void {
    this.trace.fault('all is healed')
    this.isHealed = true
    this.network.heal()
    // Restart a broker with a stalled disk, to discard its pending writes.
    if (this.swarm.absence === 'stalled')
      for (const id of this.absent) (this.brokers.get(id) as SimulatedBroker).crash()
    this.absent.clear()
    for (const broker of this.brokers.values()) this.#heal(broker)
  }
}
