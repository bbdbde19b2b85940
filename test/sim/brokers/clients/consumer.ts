import type { Topic } from '../../../../src/base/topic.ts'
import type { Random } from '../../../support/random.ts'
import { TRACED } from '../../harness/trace.ts'
import type { Clients } from './clients.ts'
import { rejectionOf } from '../broker/connection.ts'
import { seenRecords } from '../oracles/histories.ts'
import { sleep } from '../context.ts'

/** The consumer switches to another partition after this many reads. */
const READS_MAX = 40

/** Reads partitions sequentially, at varying speeds and from varying brokers. */
export class Consumer {
  readonly #name: string
  readonly #clients: Clients
  readonly #random: Random
  #followedCount = 0

  constructor(name: string, clients: Clients, random: Random) {
    this.#name = name
    this.#clients = clients
    this.#random = random
  }

  async run(): Promise<void> {
    const { context } = this.#clients
    while (!this.#clients.isOver) {
      await sleep(context, this.#random.exponential(context.swarm.readEveryMs))
      const topic = await this.#clients.anyTopic(this.#random)
      if (topic !== undefined) await this.#follow(topic)
    }
  }

  /** Only asks where logs end. A reader does that too rarely to meet a replica in the moments when it is copying. */
  async askForEnds(name: string): Promise<void> {
    const { context } = this.#clients
    let topic: Topic | undefined
    while (!this.#clients.isOver) {
      await sleep(context, this.#random.exponential(context.swarm.readEveryMs / 3))
      // A lookup can wait for the controller just when a replica starts, so this client keeps its topic.
      topic ??= await this.#clients.find(this.#clients.anyBroker(this.#random), name)
      if (topic !== undefined) await this.#latest(topic, this.#random.integer(topic.partitions.length), false)
    }
  }

  async #follow(topic: Topic): Promise<void> {
    const { context, histories } = this.#clients
    const random = this.#random
    const partition = random.integer(topic.partitions.length)
    const reader = `${this.#name}-${++this.#followedCount}`
    let position = random.chance(0.7) ? 0 : await this.#latest(topic, partition, random.chance(0.5))
    if (position === undefined) return
    histories.reads(topic, reader, { [partition]: position })
    let broker = this.#clients.anyBroker(random)
    for (let count = 0; count < READS_MAX && !this.#clients.isOver; count++) {
      if (random.chance(0.2)) broker = this.#clients.anyBroker(random)
      const next = await this.#read(topic, partition, { reader, position, broker })
      if (next === undefined) return
      if (next === position) broker = this.#clients.anyBroker(random)
      position = next
      await sleep(context, random.exponential(context.swarm.readEveryMs))
    }
  }

  /** The next position; undefined when the topic is gone. */
  async #read(
    topic: Topic,
    partition: number,
    {
      reader,
      position,
      broker,
    }: { reader: string; position: number; broker: ReturnType<Clients['anyBroker']> },
  ): Promise<number | undefined> {
    const { context, histories, topicOracle, trims } = this.#clients
    const random = this.#random
    const request = {
      partition,
      fromOffset: position,
      recordsMax: random.pick([1, 5, 1_000]),
      bytesMax: random.pick([1, 1_000_000]),
      waitMs: random.pick([0, 200, 1_000]),
      signal: undefined,
    }
    const checkEnd = this.#clients.ends.asking(topic, partition)
    try {
      const { batches, logStart, highWatermark, isPartial } = await broker.ask(async (ports) =>
        ports.log.read({ ...request, topic: this.#clients.asKnownTo(ports, topic) }),
      )
      if (isPartial !== true) checkEnd(highWatermark)
      const records = seenRecords(partition, batches, position)
      const next = position + records.length
      const first = records[0]?.[1] ?? position
      histories.saw(topic, reader, records)
      histories.reported(topic, partition, highWatermark)
      trims.reported(topic, partition, logStart)
      context.judge.demand(
        first === position && highWatermark >= next,
        'watermark',
        () =>
          `${reader} at ${position} was given ${records.length} records from ${first} on below ${highWatermark}`,
      )
      context.trace.note(
        TRACED.CLIENT,
        broker.id,
        next,
        () =>
          `${reader}: ${topic.name}/${partition} at broker ${broker.id} from ${position} to ${next} of ${highWatermark}`,
      )
      return next
    } catch (error) {
      const { code, logStart } = rejectionOf(error)
      if (code === 'topic-deleted') {
        context.judge.demand(
          topicOracle.mayBeDeleted(topic.name),
          'metadata',
          () => `${reader} received an error that ${topic.name} is deleted, but no client deleted it`,
        )
        return undefined
      }
      if (logStart !== undefined && logStart > position) {
        trims.reported(topic, partition, logStart)
        histories.reads(topic, reader, { [partition]: logStart })
        return logStart
      }
      // All records below the position are committed, so it cannot be out of range.
      context.judge.demand(
        code !== 'offset-out-of-range' && code !== 'offset-trimmed',
        'watermark',
        () => `${reader} at ${position} of ${topic.name}/${partition} received ${code}`,
      )
      return position
    }
  }

  async #latest(topic: Topic, partition: number, linearizable: boolean): Promise<number | undefined> {
    const { context, histories } = this.#clients
    const reported = histories.knownEnd(topic, partition)
    const checkEnd = this.#clients.ends.asking(topic, partition)
    try {
      const broker = this.#clients.anyBroker(this.#random)
      const end = await broker.ask(async (ports) =>
        ports.log.resolve(
          this.#clients.asKnownTo(ports, topic),
          partition,
          { kind: 'latest' },
          { consistency: linearizable ? 'linearizable' : 'local' },
        ),
      )
      context.judge.demand(
        !linearizable || end >= reported,
        'watermark',
        () => `the linearizable end of ${topic.name}/${partition} is ${end}; ${reported} was known before`,
      )
      checkEnd(end)
      return end
    } catch (error) {
      rejectionOf(error)
      return undefined
    }
  }
}
