import { BY_OPERATOR } from '../../../support/operator.ts'
import type { OperationsPort, Operation } from '../../../../src/services/metadata/port/operation.ts'
import type { Ports } from '../../../../src/api/service/ports.ts'
import type { BrokerId } from '../../../../src/base/ids.ts'
import type { Random } from '../../../support/random.ts'
import { TRACED } from '../../harness/trace.ts'
import type { SimulatedBroker } from '../broker/broker.ts'
import type { Clients } from './clients.ts'
import { rejectionOf } from '../broker/connection.ts'
import { sleep } from '../context.ts'

const REPLICAS_MAX = 5
const REACTIVATE_EVERY_MS = 200

/** Moves replicas, cancels operations, and drains, reactivates and removes brokers. Sends each request once. */
export class Operator {
  readonly #clients: Clients
  readonly #random: Random
  #isStopping = false
  #keepsUntilMs = 0
  /** Operations that the cluster accepted. */
  readonly #begun = new Map<string, Operation>()

  constructor(clients: Clients, random: Random) {
    this.#clients = clients
    this.#random = random
  }

  async run(): Promise<void> {
    const { context } = this.#clients
    for (;;) {
      await sleep(context, this.#random.exponential(context.swarm.operateEveryMs))
      if (this.#isStopping) return this.#reactivate()
      await this.#operate(this.#clients.anyBroker(this.#random))
    }
  }

  /**
   * Suspends drains and removals. Until the controller notices a lost store, it would remove other voters, and the lost
   * store could end up with half of the votes.
   */
  suspendRemovals(durationMs: number): void {
    this.#keepsUntilMs = this.#clients.context.queue.nowMs + durationMs
  }

  stop(): void {
    this.#isStopping = true
  }

  /** Checks that every broker reports every accepted operation as finished. */
  finish(): void {
    const { context } = this.#clients
    if (this.#begun.size === 0) return
    for (const broker of context.brokers.values()) {
      const known = new Map(
        broker.process?.composition.ports.operations.list().map((each) => [each.id, each]),
      )
      for (const { id, subject } of this.#begun.values()) {
        const state = known.get(id)?.state
        context.judge.demand(
          state !== undefined && state !== 'running',
          'operation',
          () => `${id} (${subject.kind}) was begun; broker ${broker.id} says that it is ${state}`,
        )
      }
    }
  }

  /** Reactivates drained brokers. Otherwise a topic with a replica on every broker could not be created. */
  async #reactivate(): Promise<void> {
    const { context } = this.#clients
    for (;;) {
      const at = this.#clients.anyBroker(this.#random)
      const known = [...context.brokers.values()].flatMap(
        ({ process, isReady }) =>
          (isReady ? process?.composition.control?.group.metadata.brokers() : undefined) ?? [],
      )
      // Some brokers may not know of the last drain yet.
      const drained = known.find(({ membership }) => membership === 'draining')
      if (known.length > 0 && drained === undefined) return
      if (drained !== undefined)
        await this.#ask(at, `activate ${drained.id}`, ({ operations }) => activate(operations, drained.id))
      await sleep(context, REACTIVATE_EVERY_MS)
    }
  }

  async #operate(at: SimulatedBroker): Promise<void> {
    const random = this.#random
    const broker = random.pick([...this.#clients.context.brokers.keys()])
    const kind = random.integer(10)
    if (kind < 4) await this.#move(at)
    else if (kind < 6 && this.#clients.context.queue.nowMs < this.#keepsUntilMs) return
    else if (kind === 4)
      await this.#ask(at, `drain ${broker}`, ({ operations }) => operations.drain(broker, BY_OPERATOR))
    else if (kind === 5) await this.#remove(at, broker)
    else if (kind < 8)
      await this.#ask(at, `activate ${broker}`, ({ operations }) => activate(operations, broker))
    else await this.#cancel(at)
  }

  async #move(at: SimulatedBroker): Promise<void> {
    const random = this.#random
    const topic = await this.#clients.anyTopic(random)
    if (topic === undefined) return
    const partition = random.integer(topic.partitions.length)
    const target = this.#target()
    await this.#ask(at, `move ${topic.name}/${partition} to ${target.join(', ')}`, ({ operations }) =>
      operations.moveReplicas(topic, partition, target, BY_OPERATOR),
    )
  }

  #target(): readonly BrokerId[] {
    const { brokers, replicasMin } = this.#clients.context
    const random = this.#random
    const left = [...brokers.keys()]
    const count = Math.max(replicasMin, 1 + random.integer(Math.min(left.length, REPLICAS_MAX)))
    return Array.from(
      { length: Math.min(count, left.length) },
      () => left.splice(random.integer(left.length), 1)[0]!,
    )
  }

  /** Skipped in runs with corruption, because the broker may have the last intact copy of an entry. */
  async #remove(at: SimulatedBroker, broker: BrokerId): Promise<void> {
    if (this.#clients.context.victims.size > 0) return
    await this.#ask(at, `remove ${broker}`, ({ operations }) => operations.remove(broker, false, BY_OPERATOR))
  }

  async #cancel(at: SimulatedBroker): Promise<void> {
    // A starting broker throws from `list`. The async callback turns that into a rejection.
    await this.#ask(at, 'cancel', async ({ operations }) => {
      const running = operations.list().filter(({ state }) => state === 'running')
      return running.length === 0 ? undefined : operations.cancel(this.#random.pick(running).id, BY_OPERATOR)
    })
  }

  async #ask(
    at: SimulatedBroker,
    what: string,
    call: (ports: Ports) => Promise<Operation | undefined>,
  ): Promise<void> {
    const { trace } = this.#clients.context
    const note = (how: string): void =>
      trace.note(TRACED.CLIENT, at.id, how.length, () => `${what} at broker ${at.id}: ${how}`)
    try {
      const operation = await at.ask(call)
      if (operation !== undefined) this.#begun.set(operation.id, operation)
      note(operation === undefined ? 'done' : `${operation.id} is ${operation.state}`)
    } catch (error) {
      note(rejectionOf(error).code)
    }
  }
}

async function activate(operations: OperationsPort, broker: BrokerId): Promise<undefined> {
  await operations.activate(broker, BY_OPERATOR)
}
