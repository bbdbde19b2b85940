import { BY_OPERATOR } from '../../../support/operator.ts'
import type { Topics } from '../../../../src/services/metadata/port/topics.ts'
import type { TopicConfig } from '../../../../src/base/topic-settings.ts'
import type { Random } from '../../../support/random.ts'
import { TRACED } from '../../harness/trace.ts'
import type { SimulatedBroker } from '../broker/broker.ts'
import type { Clients } from './clients.ts'
import { rejectionOf, type Rejection } from '../broker/connection.ts'
import { sleep } from '../context.ts'

/** Topics that are created and deleted repeatedly. There are few, so that names are reused. */
export const TEMPORARY_NAMES: readonly string[] = ['passing-0', 'passing-1']

/** Creates, changes, deletes and looks up topics. Each request is sent once. */
export class Administrator {
  readonly #clients: Clients
  readonly #random: Random

  constructor(clients: Clients, random: Random) {
    this.#clients = clients
    this.#random = random
  }

  async run(): Promise<void> {
    const { context } = this.#clients
    for (;;) {
      await sleep(context, this.#random.exponential(context.swarm.administerEveryMs))
      if (this.#clients.isOver) return
      const broker = this.#clients.anyBroker(this.#random)
      const name = this.#random.pick(TEMPORARY_NAMES)
      const kind = this.#random.integer(8)
      if (kind < 3) await this.create(broker, name)
      else if (kind === 3) await this.#delete(broker, name)
      else if (kind === 4) await this.#alter(broker, name)
      else await this.#clients.find(broker, name)
    }
  }

  /** Returns whether the topic exists now. */
  async create(broker: SimulatedBroker, name: string): Promise<boolean> {
    const { context, topicOracle } = this.#clients
    const { swarm, queue } = context
    const startMs = queue.nowMs
    const spec = {
      partitions: 1 + this.#random.integer(swarm.partitionsMax),
      replicationFactor: this.#replicationFactor(),
      config: {
        maxLagMs: swarm.maxLagMs + (swarm.tagsCreates ? ++this.#clients.createCount : 0),
        maxLagSlots: swarm.maxLagSlots,
        ...(this.#clients.mayBeTrimmed(name) ? { retentionMs: swarm.retentionMs } : {}),
      },
    }
    const answer = await this.#ask(broker, `create ${name}`, (topics) =>
      topics.create(name, spec, BY_OPERATOR),
    )
    if ('value' in answer)
      topicOracle.created(answer.value.topic, answer.value.created, { startMs, endMs: queue.nowMs })
    else if (answer.rejection.code === 'topic-not-found') {
      // The topic was deleted before the response was built, so a client must have requested that.
      context.judge.demand(
        topicOracle.mayBeDeleted(name),
        'metadata',
        () => `'${name}' was created and not found, although no client deleted it`,
      )
      topicOracle.maybeCreated(name)
    } else if (!answer.rejection.isDefinite) topicOracle.maybeCreated(name)
    return 'value' in answer || answer.rejection.code === 'topic-config-differs'
  }

  #replicationFactor(): number | undefined {
    const { swarm, replicasMin } = this.#clients.context
    const { brokerCount } = swarm
    const asked = this.#random.pick([undefined, brokerCount, 1 + this.#random.integer(brokerCount)])
    return asked === undefined ? undefined : Math.max(replicasMin, asked)
  }

  async #delete(broker: SimulatedBroker, name: string): Promise<void> {
    const { context, topicOracle } = this.#clients
    const startMs = context.queue.nowMs
    const by = { broker: broker.id, incarnation: broker.incarnation }
    // Concurrent lookups may already miss the topic.
    const settle = topicOracle.beginsToDelete(name, startMs)
    const answer = await this.#ask(broker, `delete ${name}`, (topics) =>
      topics.delete(name, undefined, BY_OPERATOR),
    )
    if ('value' in answer) settle({ endMs: context.queue.nowMs, by })
    else if (answer.rejection.isDefinite) settle(undefined)
  }

  async #alter(broker: SimulatedBroker, name: string): Promise<void> {
    const random = this.#random
    const config: Partial<TopicConfig> = random.pick([
      {},
      { closed: true },
      { closed: false },
      { maxLagSlots: random.pick([2, 1_000]) },
    ])
    const partitions = random.chance(0.5) ? 1 + random.integer(6) : undefined
    const { topicOracle } = this.#clients
    const answer = await this.#ask(broker, `alter ${name}`, (topics) =>
      topics.alter(name, { config, partitions }, undefined, BY_OPERATOR),
    )
    if ('value' in answer || answer.rejection.code === 'topic-not-found' || !answer.rejection.isDefinite)
      topicOracle.maybeAltered(name)
  }

  async #ask<Value>(
    broker: SimulatedBroker,
    what: string,
    call: (topics: Topics) => Promise<Value>,
  ): Promise<{ readonly value: Value } | { readonly rejection: Rejection }> {
    const { trace } = this.#clients.context
    const note = (how: string): void =>
      trace.note(TRACED.CLIENT, broker.id, how.length, () => `${what} at broker ${broker.id}: ${how}`)
    try {
      const value = await broker.ask(({ topics }) => call(topics))
      note('done')
      return { value }
    } catch (error) {
      const rejection = rejectionOf(error)
      note(rejection.code)
      return { rejection }
    }
  }
}
