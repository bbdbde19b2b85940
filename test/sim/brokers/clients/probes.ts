import type { BrokerId } from '../../../../src/base/ids.ts'
import type { PartitionPlacement, Topic } from '../../../../src/base/topic.ts'
import { readAll } from '../../../support/cluster.ts'
import type { Random } from '../../../support/random.ts'
import type { SimulatedBroker } from '../broker/broker.ts'
import { rejectionOf } from '../broker/connection.ts'
import { sleep, type BrokersContext } from '../context.ts'
import { reachesMajority } from '../faults/broken-links.ts'
import { sharedTopicsOf } from '../oracles/settled.ts'
import type { Clients } from './clients.ts'
import { Producer } from './producer.ts'
import { majority } from '../../../../src/base/majority.ts'

const RETRY_MS = 100

/**
 * Checks that every partition that has a majority without the absent brokers still accepts a record. With broken links,
 * it checks that at every broker that reaches a majority, and that this broker also serves the newest records.
 */
export class Probes {
  readonly #context: BrokersContext
  readonly #clients: Clients
  readonly #random: Random
  readonly #name: string
  #open: Set<string> | undefined

  constructor(context: BrokersContext, clients: Clients, random: Random, name = 'probe') {
    this.#name = name
    this.#context = context
    this.#clients = clients
    this.#random = random
  }

  whyNotDone(): string | undefined {
    if (this.#open === undefined) this.#begin()
    if (this.#open === undefined) return 'no broker is ready'
    return this.#open.size === 0
      ? undefined
      : `without [${[...this.#context.absent].join(', ')}] nothing is stored or read in ${[...this.#open].join(', ')}`
  }

  /** Sends one record to each such partition, and retries until it is stored. */
  #begin(): void {
    const { brokers, absent, swarm } = this.#context
    const ready = [...brokers.values()].find((broker) => broker.isReady && !absent.has(broker.id))
    if (ready?.process === undefined) return
    this.#open = new Set()
    const ids = [...brokers.keys()]
    const connected = [...brokers.values()].filter(({ id }) => reachesMajority(this.#context, id, ids))
    const entries = swarm.absence === 'links' ? connected : [undefined]
    for (const topic of sharedTopicsOf(ready.process))
      for (const placement of topic.partitions)
        if (this.#hasMajority(placement.replicas) && !topic.config.closed)
          for (const entry of entries)
            this.#probe(topic, placement, entry).catch((error: unknown) => this.#context.failed(error))
  }

  #hasMajority(replicas: readonly BrokerId[]): boolean {
    const { brokers, swarm } = this.#context
    // Only another replica can name the way to a leader that is more than one relay away.
    if (swarm.absence === 'links' && replicas.length === 1)
      return reachesMajority(this.#context, replicas[0]!, [...brokers.keys()])
    const present = replicas.filter((id) => !this.#context.absent.has(id))
    return (
      present.length >= majority(replicas.length) &&
      present.some((id) => reachesMajority(this.#context, id, replicas))
    )
  }

  async #probe(
    topic: Topic,
    { partition, group }: PartitionPlacement,
    entry?: SimulatedBroker,
  ): Promise<void> {
    const suffix = entry === undefined ? '' : `@${entry.id}`
    const name = `${topic.name}/${partition}${suffix}`
    this.#open!.add(name)
    const producer = new Producer(
      `${this.#name}-${group}${suffix}`,
      'key',
      this.#clients,
      this.#random.fork(name),
    )
    await producer.produce(topic, partition, entry)
    if (entry !== undefined && !this.#clients.mayBeTrimmed(topic.name))
      await this.#follow(topic, partition, entry)
    this.#open!.delete(name)
  }

  /** A subscriber that starts at the first offset must learn of all that a linearizable read has seen. */
  async #follow(topic: Topic, partition: number, entry: SimulatedBroker): Promise<void> {
    let end: number | undefined
    const read = { ...readAll(topic), partition, recordsMax: 1, isFollowing: true }
    for (;;) {
      try {
        end ??= await entry.ask(({ log }) =>
          log.resolve(topic, partition, { kind: 'latest' }, { consistency: 'linearizable' }),
        )
        if ((await entry.ask(({ log }) => log.read(read))).highWatermark >= end) return
      } catch (error) {
        rejectionOf(error)
      }
      await sleep(this.#context, RETRY_MS)
    }
  }
}
