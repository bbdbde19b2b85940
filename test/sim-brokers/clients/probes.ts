import type { PartitionPlacement, Topic } from '../../../src/types/topic.ts'
import { majority } from '../../../src/types/majority.ts'
import type { Random } from '../../support/random.ts'
import type { Clients } from './clients.ts'
import { Producer } from './producer.ts'
import { topicsOf } from '../oracles/settled.ts'
import type { BrokersContext } from '../context.ts'

/** Checks that every partition that has a majority without the absent brokers still accepts a record. */
export class Probes {
  readonly #context: BrokersContext
  readonly #clients: Clients
  readonly #random: Random
  readonly #name: string
  #open: string[] | undefined

  constructor(context: BrokersContext, clients: Clients, random: Random, name = 'probe') {
    this.#name = name
    this.#context = context
    this.#clients = clients
    this.#random = random
  }

  whyNotDone(): string | undefined {
    this.#open ??= this.#begin()
    if (this.#open === undefined) return 'no broker is ready'
    return this.#open.length === 0
      ? undefined
      : `without ${[...this.#context.absent].join(', ')} nothing is stored in ${this.#open.join(', ')}`
  }

  /** Sends one record to each such partition, and retries until it is stored. */
  #begin(): string[] | undefined {
    const ready = [...this.#context.brokers.values()].find(
      (broker) => broker.isReady && !this.#context.absent.has(broker.id),
    )
    if (ready?.process === undefined) return undefined
    const open: string[] = []
    for (const topic of topicsOf(ready.process))
      for (const placement of topic.partitions)
        if (this.#hasMajority(placement) && !topic.config.closed) this.#probe(topic, placement, open)
    return open
  }

  #hasMajority({ replicas }: PartitionPlacement): boolean {
    const present = replicas.filter((id) => !this.#context.absent.has(id)).length
    return present >= majority(replicas.length)
  }

  #probe(topic: Topic, { partition, group }: PartitionPlacement, open: string[]): void {
    const name = `${topic.name}/${partition}`
    open.push(name)
    const producer = new Producer(`${this.#name}-${group}`, 'key', this.#clients, this.#random.fork(name))
    producer.produce(topic, partition).then(
      () => open.splice(open.indexOf(name), 1),
      (error: unknown) => this.#context.failed(error),
    )
  }
}
