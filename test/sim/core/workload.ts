import type { BrokerId, GroupId } from '../../../src/base/ids.ts'
import type { Idempotency } from '../../../src/services/log/port/record.ts'
import type { Random } from '../../support/random.ts'
import { repeat } from '../harness/context.ts'
import { TRACED } from '../harness/trace.ts'
import type { CoreContext } from './context.ts'
import type { Answer, Request } from './requests.ts'

/** A client that retries each request until it is stored. */
interface Producer {
  readonly name: string
  readonly group: GroupId
  /** How retries are deduplicated. A producer of kind 'none' never retries. */
  readonly kind: 'producer' | 'key' | 'none'
  nextSeq: number
  current: Request | undefined
  target: BrokerId
  /** Numbers the attempts. Only the latest attempt may trigger a retry. */
  attempt: number
}

/** The clients of a run. They do not know the leader, or the outcome of a request without a response. */
export class Workload {
  private readonly context: CoreContext
  private readonly random: Random
  private readonly producers: Producer[] = []
  private requestCount = 0
  private isFinishing = false
  storedCount = 0

  constructor(context: CoreContext, random: Random) {
    this.context = context
    this.random = random
    const { swarm, groups, queue } = context
    for (let index = 0; index < swarm.producerCount; index++) {
      const kind = index === 0 ? 'producer' : random.pick(['producer', 'key', 'none'] as const)
      const group = groups[index % groups.length] as GroupId
      const producer = this.addProducer(`p${index}`, group, kind)
      queue.after(random.between(0, 300), () => this.begin(producer))
    }
    if (swarm.quietMs > 0)
      queue.after(Math.max(0, swarm.faultPhaseMs - swarm.quietMs), () => (this.isFinishing = true))
    repeat(context, random, swarm.readEveryMs, () =>
      context.brokers.get(this.anyBroker())?.read(random.pick(groups)),
    )
  }

  /** Stops new requests. Except in quiet runs, sends one last request to each group, which must succeed. */
  finish(): void {
    this.isFinishing = true
    if (this.context.swarm.quietMs > 0) return
    for (const group of this.context.groups) this.send(this.addProducer(`last${group}`, group, 'producer'))
  }

  /** Requests without an outcome. */
  get openCount(): number {
    return this.producers.reduce((count, producer) => count + (producer.current === undefined ? 0 : 1), 0)
  }

  private begin(producer: Producer): void {
    if (this.isFinishing || producer.current !== undefined) return
    this.send(producer)
  }

  private send(producer: Producer): void {
    const id = ++this.requestCount
    const recordCount = 1 + this.random.integer(this.context.swarm.recordsMax)
    let idempotency: Idempotency | undefined
    if (producer.kind === 'producer')
      idempotency = { kind: 'producer', id: producer.name, epoch: 1, seq: producer.nextSeq }
    if (producer.kind === 'key')
      idempotency = { kind: 'key', key: `k${id}`, fingerprint: new Uint8Array(32).fill(id) }
    producer.nextSeq += recordCount
    producer.current = { id, group: producer.group, idempotency, recordCount }
    this.attempt(producer, producer.current)
  }

  private attempt(producer: Producer, request: Request): void {
    if (producer.current !== request) return
    const { context, random } = this
    const { queue, swarm } = context
    const number = ++producer.attempt
    let isAnswered = false
    const answer = (given: Answer): void => {
      if (isAnswered) return
      isAnswered = true
      context.trace.note(
        TRACED.CLIENT,
        producer.target,
        request.id,
        () => `client ${producer.name} request ${request.id}: ${given.kind}`,
      )
      if (given.kind === 'refused' && producer.kind === 'none')
        context.oracles.refused(request.group, request)
      // A response can be lost. The client then waits for its timeout.
      if (context.isHealed || !random.chance(0.05))
        queue.after(random.between(0, 5), () => this.settle(producer, request, number, given))
    }
    const copies = context.isHealed || producer.kind === 'none' || !random.chance(0.1) ? 1 : 2
    for (let copy = 0; copy < copies; copy++) {
      const target = copy === 0 ? producer.target : this.anyBroker()
      queue.after(random.between(0, context.isHealed ? 2 : 20), () =>
        context.brokers.get(target)?.produce(request, answer),
      )
    }
    queue.after(swarm.retryAfterMs, () => this.settle(producer, request, number, { kind: 'unknown' }))
  }

  private settle(producer: Producer, request: Request, number: number, answer: Answer): void {
    if (producer.current !== request) return
    const { queue, swarm } = this.context
    if (answer.kind === 'stored' || producer.kind === 'none') {
      producer.current = undefined
      if (answer.kind === 'stored') this.storedCount++
      queue.after(this.random.exponential(swarm.produceEveryMs), () => this.begin(producer))
      return
    }
    if (producer.attempt !== number) return
    const hint = answer.kind === 'refused' ? answer.leader : undefined
    producer.target = hint !== undefined && !this.random.chance(0.2) ? (hint as BrokerId) : this.anyBroker()
    // Invalidate this attempt, so that its timeout does not start a second retry.
    producer.attempt++
    queue.after(this.random.between(20, 150), () => this.attempt(producer, request))
  }

  private addProducer(name: string, group: GroupId, kind: Producer['kind']): Producer {
    const producer = {
      name,
      group,
      kind,
      nextSeq: 0,
      current: undefined,
      target: this.anyBroker(),
      attempt: 0,
    }
    this.producers.push(producer)
    return producer
  }

  private anyBroker(): BrokerId {
    return this.random.pick([...this.context.brokers.keys()])
  }
}
