import type { Ports } from '../../../../src/api/service/ports.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import type { Random } from '../../../support/random.ts'
import { Administrator, TEMPORARY_NAMES } from './administrator.ts'
import type { SimulatedBroker } from '../broker/broker.ts'
import { rejectionOf } from '../broker/connection.ts'
import { Consumer } from './consumer.ts'
import { repair } from '../faults/data-loss.ts'
import { Histories } from '../oracles/histories.ts'
import { Operator } from './operator.ts'
import { Producer } from './producer.ts'
import { sleep, type BrokersContext } from '../context.ts'
import { LogEnds } from '../oracles/log-ends.ts'
import { TopicOracle } from '../oracles/topic-oracle.ts'
import { Trimmer } from './trimmer.ts'
import { TrimOracle } from '../oracles/trim-oracle.ts'

/** Topics that are never deleted. */
export const PERMANENT_NAMES: readonly string[] = ['lasting-0', 'lasting-1']
export const ALL_NAMES: readonly string[] = [...PERMANENT_NAMES, ...TEMPORARY_NAMES]
const RETRY_MS = 100

/** All clients of a run, and the oracles that collect their responses. */
export class Clients {
  readonly context: BrokersContext
  readonly histories = new Histories()
  readonly topicOracle: TopicOracle
  readonly trims: TrimOracle
  readonly ends: LogEnds
  readonly operator: Operator | undefined
  /** When set, clients finish their current request and stop. */
  isOver = false
  createCount = 0
  /** The names of the clients that are still running. */
  readonly busy = new Set<string>()
  readonly #random: Random

  constructor(context: BrokersContext, random: Random) {
    this.context = context
    this.topicOracle = new TopicOracle(context.judge)
    this.ends = new LogEnds(context)
    this.#random = random
    const { swarm } = context
    this.trims = new TrimOracle({
      judge: context.judge,
      latestWallMs: () => Math.max(...[...context.brokers.values()].map((broker) => broker.latestWallMs)),
      retentionMs: (topic) => (this.mayBeTrimmed(topic) ? swarm.retentionMs : null),
    })
    for (const name of PERMANENT_NAMES) this.#go(name, this.#makeTopic(name))
    for (let number = 0; number < swarm.producerCount; number++) {
      const identity = (['key', 'sequence', 'none'] as const)[number % 3]!
      this.#go(
        `p${number}`,
        new Producer(`p${number}`, identity, this, random.fork(`producer ${number}`)).run(),
      )
    }
    if (swarm.consumerCount > 0)
      this.#go('ends', new Consumer('ends', this, random.fork('ends')).askForEnds(PERMANENT_NAMES[0]!))
    for (let number = 0; number < swarm.consumerCount; number++)
      this.#go(`c${number}`, new Consumer(`c${number}`, this, random.fork(`consumer ${number}`)).run())
    for (let number = 0; number < swarm.administratorCount; number++)
      this.#go(`a${number}`, new Administrator(this, random.fork(`administrator ${number}`)).run())
    this.operator = swarm.operateEveryMs < Infinity ? new Operator(this, random.fork('operator')) : undefined
    if (this.operator !== undefined) this.#go('operator', this.operator.run())
    if (swarm.trimEveryMs < Infinity) this.#go('trimmer', new Trimmer(this, random.fork('trimmer')).run())
  }

  /** One topic is never trimmed, so that all its records can be read at the end. */
  mayBeTrimmed(topic: string): boolean {
    return topic !== PERMANENT_NAMES[0]
  }

  /** Looks the topic up on the broker, as the gateway does for each request. Its replicas may have moved. */
  asKnownTo({ topics }: Ports, topic: Topic): Topic {
    const [known] = topics.list({ prefix: topic.name, after: '', limit: 1 })
    return known?.id === topic.id && known.partitions.length >= topic.partitions.length ? known : topic
  }

  anyBroker(random: Random): SimulatedBroker {
    const { brokers, absent } = this.context
    const ids = [...brokers.keys()].filter((id) => !absent.has(id))
    return brokers.get(random.pick(ids)) as SimulatedBroker
  }

  /** Returns undefined if the topic does not exist or the lookup fails. */
  anyTopic(random: Random): Promise<Topic | undefined> {
    return this.find(
      this.anyBroker(random),
      random.pick([...PERMANENT_NAMES, ...PERMANENT_NAMES, ...TEMPORARY_NAMES]),
    )
  }

  /** Starts an operator that makes a broker with a lost store a member again. */
  repair(victim: SimulatedBroker): void {
    if (!this.busy.has('repairer')) this.#go('repairer', repair(this, victim, this.#random.fork('repairer')))
  }

  async find(broker: SimulatedBroker, name: string): Promise<Topic | undefined> {
    const { queue } = this.context
    const startMs = queue.nowMs
    const linearizable = this.#random.chance(0.3)
    // A linearizable response must be up to date on every broker.
    const by = linearizable ? undefined : { broker: broker.id, incarnation: broker.incarnation }
    try {
      const topic = await broker.ask(({ topics }) => topics.find(name, { linearizable }))
      this.topicOracle.found(name, topic, { startMs, endMs: queue.nowMs }, by)
      if (topic !== undefined && this.context.swarm.tagsCreates)
        this.topicOracle.createdBy(topic.config.maxLagMs, topic)
      return topic
    } catch (error) {
      rejectionOf(error)
      return undefined
    }
  }

  async #makeTopic(name: string): Promise<void> {
    const administrator = new Administrator(this, this.#random.fork(name))
    while (!(await administrator.create(this.anyBroker(this.#random), name)))
      await sleep(this.context, RETRY_MS)
  }

  #go(name: string, work: Promise<void>): void {
    this.busy.add(name)
    work.then(
      () => this.busy.delete(name),
      (error: unknown) => this.context.failed(error),
    )
  }
}
