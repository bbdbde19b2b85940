import { isParticipant } from '../../../src/services/transactions/marker-sender.ts'
import { TransactionShard } from '../../../src/services/transactions/shard.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import type { SimulatedBroker } from '../brokers/broker/broker.ts'
import { rejectionOf } from '../brokers/broker/connection.ts'
import { changesMembers } from '../brokers/swarm.ts'
import type { Workload } from '../brokers/world.ts'
import { beginFaults } from '../harness/faults.ts'
import { PROGRESS_MAX_MS, type Runner } from '../harness/runner.ts'
import { leaderFaults } from '../registers/faults.ts'
import { CopierGroup } from './group.ts'
import type { Seen } from './oracle.ts'
import { callTransactions } from './single-caller.ts'
import { RETRY_MS, type TransactionStage } from './stage.ts'
import { CopyWorker, type Seat } from './worker.ts'

const TOPIC = 'copies'
const CREATED_MAX_MS = 120_000

/** What one reader has got of a partition. */
interface Reading {
  readonly partition: number
  readonly seen: Seen[]
  next: number
}

/** Two workers that copy an input exactly once, a caller of single transactions, and a reader. */
export class TransactionsWorkload implements Workload {
  readonly #stage: TransactionStage
  readonly #runner: Runner
  readonly #injected: Set<string>
  readonly #group: CopierGroup
  readonly #readings = newReadings()
  #isReady = false

  constructor(stage: TransactionStage, runner: Runner, injected: Set<string>) {
    this.#stage = stage
    this.#runner = runner
    this.#injected = injected
    this.#group = new CopierGroup(stage)
  }

  async begin(): Promise<void> {
    const stage = this.#stage
    const { context } = stage.clients
    stage.spawn(() => this.#start())
    // An operator may drain a broker, which prevents new topics until the fault phase is over.
    if (context.swarm.isFormedFirst && !changesMembers(context.swarm))
      await this.#runner.until(CREATED_MAX_MS, () => (this.#isReady ? undefined : 'the topics are missing'))
    const random = stage.random.fork('faults')
    const faults =
      context.mutant.swarm?.crashEveryMs === Infinity ? [] : leaderFaults(() => stage.topic, random)
    beginFaults(faults, context, random, this.#injected)
  }

  async finish(): Promise<void> {
    const stage = this.#stage
    const whyBusy = () => (stage.runningCount > 0 ? 'clients of transactions wait' : undefined)
    await this.#runner.until(CREATED_MAX_MS, whyBusy)
    await this.#runner.until(PROGRESS_MAX_MS, () => this.#whyUnfinished())
    stage.spawn(() => this.#compareAndDelete())
    await this.#runner.until(PROGRESS_MAX_MS, whyBusy)
  }

  async #start(): Promise<void> {
    const stage = this.#stage
    const { replicasMin } = stage.clients.context
    const spec = { partitions: 2, replicationFactor: replicasMin > 1 ? replicasMin : undefined, config: {} }
    stage.topic = (await stage.insist(({ topics }) => topics.create(TOPIC, spec, BY_OPERATOR))).topic
    await stage.insist(({ transactions }) => transactions.coordinatorOf('a'))
    const seats = ['a', 'b'].map((id, index): Seat => {
      const rebalance = () => stage.spawn(() => this.#give(seats[1 - index]!))
      return {
        id,
        group: this.#group,
        claim: undefined,
        worker: undefined,
        moment: 0,
        fencedBefore: 0,
        rebalance,
      }
    })
    await this.#give(seats[0]!)
    for (const seat of seats) seat.worker = new CopyWorker(stage, seat)
    stage.spawn(() => callTransactions(stage))
    this.#isReady = true
    for (let turn = 1; !stage.clients.isOver; turn++, await stage.rest()) {
      if (turn % 10 === 0 && seats.every(({ claim }) => claim === undefined))
        stage.random.pick(seats).rebalance()
      const broker = stage.clients.anyBroker(stage.random)
      await this.#read(broker, stage.random.pick(this.#readings), 'local').catch(rejectionOf)
    }
  }

  /** The former owner goes on until its next commit fails. */
  async #give(seat: Seat): Promise<void> {
    seat.claim = await this.#group.takeOver()
  }

  /** Returns whether it has reached the end. */
  async #read(
    broker: SimulatedBroker,
    reading: Reading,
    consistency: 'local' | 'linearizable',
  ): Promise<boolean> {
    const { partition, next: fromOffset } = reading
    const bounds = { fromOffset, recordsMax: 100, bytesMax: 100_000, waitMs: 0, signal: undefined }
    const { batches, nextOffset, highWatermark } = await broker.ask((ports) =>
      ports.log.read({ topic: this.#stage.topicAt(ports), partition, ...bounds, freshness: { consistency } }),
    )
    for (const { offset, value } of batches.flatMap(({ records }) => records)) {
      const text = Buffer.from(value).toString()
      // The probes of every run write to all topics.
      if (offset < fromOffset || !/^t\d+\//.test(text)) continue
      reading.seen.push({ partition, offset, value: text })
      this.#stage.oracle.saw(reading.seen.at(-1)!)
    }
    reading.next = Math.max(fromOffset, nextOffset)
    return nextOffset >= highWatermark
  }

  async #readToEnd(broker: SimulatedBroker, readings: readonly Reading[]): Promise<Seen[]> {
    for (const reading of readings)
      while ((await this.#read(broker, reading, 'linearizable').catch(rejectionOf)) !== true)
        await this.#stage.sleep(RETRY_MS)
    return readings.flatMap(({ seen }) => seen)
  }

  #whyUnfinished(): string | undefined {
    for (const { id, process } of this.#stage.clients.context.brokers.values())
      for (const hosted of process?.composition.node.registry.partitions() ?? []) {
        const open = isParticipant(hosted) ? [...hosted.openTransactions()].length : 0
        if (open > 0 || (hosted instanceof TransactionShard && hosted.machine.unfinished.size > 0))
          return `a transaction hangs in g${hosted.replica.group} of broker ${id}`
      }
    return undefined
  }

  /** The oracles of the other clients do not know the topic, so it goes. */
  async #compareAndDelete(): Promise<void> {
    const stage = this.#stage
    const { oracle, clients, random } = stage
    const followed = await this.#readToEnd(clients.anyBroker(random), this.#readings)
    const visible = await this.#readToEnd(clients.anyBroker(random), newReadings())
    oracle.demand(
      JSON.stringify(followed) === JSON.stringify(visible),
      'two readers have got different records',
    )
    oracle.finish(visible, await this.#group.position())
    await this.#group.delete()
    await stage.insist(async ({ topics }) => {
      if ((await topics.find(TOPIC, { linearizable: true })) !== undefined)
        await topics.delete(TOPIC, undefined, BY_OPERATOR)
    })
  }
}

function newReadings(): Reading[] {
  return [0, 1].map((partition) => ({ partition, seen: [], next: 0 }))
}
