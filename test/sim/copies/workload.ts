import type { Ports } from '../../../src/api/service/ports.ts'
import type { Topic } from '../../../src/base/topic.ts'
import { segmentsOf } from '../../../src/services/log/port/copy.ts'
import { recordsOfSegment } from '../../../src/services/log/records/segments.ts'
import { RESTORING, segment } from '../../services/log/copies/copying.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import type { Random } from '../../support/random.ts'
import type { SimulatedBroker } from '../brokers/broker/broker.ts'
import { rejectionOf } from '../brokers/broker/connection.ts'
import type { Clients } from '../brokers/clients/clients.ts'
import { sleep } from '../brokers/context.ts'
import { OWN_TOPIC_PREFIX } from '../brokers/oracles/settled.ts'
import type { Workload } from '../brokers/world.ts'
import { PROGRESS_MAX_MS, type Runner } from '../harness/runner.ts'

const TOPIC = `${OWN_TOPIC_PREFIX}copies`
const RETRY_MS = 100

/** Two restores race to copy one endless source, each in its own segments. Others read the partition, and copy it again. */
export class CopyWorkload implements Workload {
  readonly statistics = { 'copies stored': 0, 'copies that came too early': 0 }
  readonly #clients: Clients
  readonly #runner: Runner
  readonly #random: Random
  /** For each offset so far, whether the source has a record there. */
  readonly #source: boolean[] = []
  readonly #density: number
  #topic!: Topic
  #confirmedEnd = 0
  /** The highest `start` that was sent. */
  #start = 0
  #runningCount = 0

  constructor(clients: Clients, runner: Runner, random: Random) {
    this.#clients = clients
    this.#runner = runner
    this.#random = random
    this.#density = random.pick([0.1, 0.7, 1])
  }

  async begin(): Promise<void> {
    this.#run(async () => {
      const spec = { partitions: 1, replicationFactor: undefined, config: RESTORING }
      const create = ({ topics }: Ports) => topics.create(TOPIC, spec, BY_OPERATOR)
      this.#topic = (await this.#insist(() => this.#anyBroker().ask(create))).topic
      const trimChance = this.#random.pick([0, 0.1])
      for (let count = 0; count < 2; count++) this.#repeat(() => this.#restore(trimChance))
      this.#repeat(() => this.#read(this.#anyBroker(), this.#random.integer(this.#confirmedEnd + 1)))
      this.#repeat(() => this.#copy(this.#anyBroker()))
    })
  }

  async finish(): Promise<void> {
    const whyBusy = () => (this.#runningCount > 0 ? 'the clients of copies wait' : undefined)
    await this.#runner.until(PROGRESS_MAX_MS, whyBusy)
    this.#run(async () => {
      for (const broker of this.#clients.context.brokers.values())
        for (let next = this.#start; next < this.#confirmedEnd; await sleep(this.#clients.context, 1))
          next = await this.#insist(() => this.#read(broker, next))
    })
    await this.#runner.until(PROGRESS_MAX_MS, whyBusy, 'copy')
    await this.#runner.pass(3_000)
  }

  /** It may overlap the log, or begin beyond it, as if the previous request had been lost. */
  async #restore(trimChance: number): Promise<void> {
    const random = this.#random
    const from = Math.max(0, this.#confirmedEnd + random.pick([0, 0, 0, -5, 3]))
    const segments: Buffer[] = []
    let next = from
    for (let count = 1 + random.integer(3); count > 0; count--) {
      const end = next + 1 + random.integer(8)
      segments.push(segment(next, end, this.#offsetsIn(next, end)))
      next = end
    }
    if (random.chance(trimChance)) this.#start = Math.max(this.#start, random.integer(next + 1))
    const input = { body: Buffer.concat(segments), start: this.#start }
    const knownEnd = this.#confirmedEnd
    try {
      const { nextOffset } = await this.#anyBroker().ask((ports) =>
        ports.copies.append(this.#placeAt(ports), input),
      )
      this.#demand(nextOffset >= next, `a copy up to ${next} was confirmed with the end ${nextOffset}`)
      this.#confirmedEnd = Math.max(this.#confirmedEnd, nextOffset)
      this.statistics['copies stored']++
    } catch (error) {
      if (rejectionOf(error).code !== 'offset-mismatch') return
      this.#demand(
        from > knownEnd,
        `a copy from ${from} was rejected after the end ${knownEnd} was confirmed`,
      )
      this.statistics['copies that came too early']++
    }
  }

  async #read(broker: SimulatedBroker, fromOffset: number): Promise<number> {
    const limits = {
      recordsMax: this.#random.pick([1, 1_000]),
      bytesMax: 1_000_000,
      waitMs: 0,
      signal: undefined,
    }
    const { batches, nextOffset, logStart } = await broker.ask((ports) =>
      ports.log.read({ ...this.#placeAt(ports), fromOffset, ...limits }),
    )
    const records = batches.flatMap((batch) => batch.records).filter(({ offset }) => offset >= fromOffset)
    this.#demand(logStart <= this.#start, `the log begins at ${logStart}`)
    this.#compare(
      fromOffset,
      nextOffset,
      records.map(({ offset, value }) => [offset, Buffer.from(value)]),
    )
    return nextOffset
  }

  async #copy(broker: SimulatedBroker): Promise<void> {
    const knownEnd = this.#confirmedEnd
    const { logStart, end } = await broker.ask((ports) => ports.copies.bounds(this.#placeAt(ports)))
    this.#demand(end >= knownEnd, `the bounds end at ${end} after the end ${knownEnd} was confirmed`)
    const { body, next } = await broker.ask((ports) => ports.copies.read(this.#placeAt(ports), logStart, end))
    const records = segmentsOf(body).flatMap(recordsOfSegment)
    this.#compare(
      logStart,
      next,
      records.map(({ offset, bytes }) => [offset, bytes.subarray(1)]),
    )
  }

  /** A `start` beyond the end of the log is a gap for a moment, until its trim follows. */
  #compare(from: number, next: number, records: readonly (readonly [number, Buffer])[]): void {
    const shown = records.filter(([offset]) => offset >= this.#start)
    const found = shown.map(([offset, value]) => `${offset}: ${value.toString()}`).join()
    const expected = this.#offsetsIn(Math.max(from, this.#start), next)
      .map((offset) => `${offset}: record ${offset}`)
      .join()
    this.#demand(
      found === expected,
      `the offsets from ${from} to ${next} have [${found}] instead of [${expected}]`,
    )
  }

  #offsetsIn(from: number, next: number): number[] {
    while (this.#source.length < next) this.#source.push(this.#random.chance(this.#density))
    return Array.from({ length: next - from }, (_, step) => from + step).filter(
      (offset) => this.#source[offset],
    )
  }

  #demand(holds: boolean, otherwise: string): void {
    this.#clients.context.judge.demand(holds, 'copy', () => otherwise)
  }

  #anyBroker(): SimulatedBroker {
    return this.#clients.anyBroker(this.#random)
  }

  #placeAt(ports: Ports) {
    return { topic: this.#clients.asKnownTo(ports, this.#topic), partition: 0 }
  }

  async #insist<Value>(call: () => Promise<Value>): Promise<Value> {
    for (;;) {
      try {
        return await call()
      } catch (error) {
        rejectionOf(error)
        await sleep(this.#clients.context, RETRY_MS)
      }
    }
  }

  #repeat(step: () => Promise<unknown>): void {
    this.#run(async () => {
      while (!this.#clients.isOver) {
        await step().catch(rejectionOf)
        await sleep(this.#clients.context, this.#random.exponential(100))
      }
    })
  }

  #run(work: () => Promise<void>): void {
    this.#runningCount++
    work().then(
      () => this.#runningCount--,
      (error: unknown) => this.#clients.context.failed(error),
    )
  }
}
