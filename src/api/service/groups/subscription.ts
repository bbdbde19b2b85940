import { invariant } from '../../../base/invariant.ts'
import type { Claim } from '../../../base/pools/pool.ts'
import type { GroupMode } from '../../../services/groups/port/settings.ts'
import type { Caller } from '../caller.ts'
import { brokerCutOff } from '../isolation.ts'
import type { Credit } from '../read/credit.ts'
import type { ReadProgress } from '../read/subscription.ts'
import { consumeNeed, type GroupTarget } from './lookup.ts'
import { OrderedConsumer } from './ordered-consumer.ts'
import { QueueConsumer } from './queue-consumer.ts'
import {
  ConnectedWorker,
  type Acked,
  type ModeConsumer,
  type WorkerAck,
  type WorkerEnding,
  type WorkerLink,
  type WorkerSettings,
} from './worker.ts'

/** The units of the reader pool charged per subscription. With its waiting fetch, it takes the memory of this many partition readers. */
const READER_COST = 3

export interface WorkerState extends ReadProgress {
  readonly creditLeft: Credit
  readonly leaseMs: number
  readonly timeoutMs: number | undefined
}

/** One subscription to a consumer group, in either mode. Always call `end`. See docs/reference/sessions.md. */
export class GroupSubscription {
  readonly #worker: ConnectedWorker
  #claim: Claim | undefined
  #unwatch: (() => void) | undefined
  #unwatchIsolation: (() => void) | undefined
  #mode: GroupMode | undefined
  #joining: Promise<void> | undefined
  #ending: Promise<void> | undefined

  constructor(caller: Caller, link: WorkerLink, options: WorkerSettings) {
    this.#worker = new ConnectedWorker(caller, link, options)
  }

  /** Undefined unless the subscription has started and accepts acks. */
  get mode(): GroupMode | undefined {
    return this.#mode
  }

  /** Joins the group. `onJoined` runs before the first event or record. Errors include 'overloaded'. */
  async join(target: GroupTarget, onJoined?: (member: string | undefined) => void): Promise<void> {
    const worker = this.#worker
    if (worker.isEnding) return
    const { caller } = worker
    const { group, mode } = target
    this.#unwatch = caller.watch(consumeNeed({ topic: group.topic.name, group: group.name }), {
      end: (error) => {
        worker.fail(error)
        // End the subscription here, so that a client that ignores the access error cannot keep its partitions or records.
        void this.end('detach')
      },
    })
    const { isolation } = caller.service
    // A worker that has found its group although this broker is cut off has the group's coordinator on this side, so it stays.
    if (!isolation.isCutOff) this.#unwatchIsolation = isolation.watch(() => worker.fail(brokerCutOff()))
    this.#claim = caller.account.take('readers', READER_COST)
    const consumer: ModeConsumer = new (mode === 'queue' ? QueueConsumer : OrderedConsumer)(worker, target)
    worker.consumer = consumer
    await (this.#joining = consumer.join?.())
    if (worker.isEnding) return
    this.#mode = mode
    onJoined?.(consumer.member)
    worker.setTerms(target.terms)
    consumer.start()
  }

  grant(grant: Credit): void {
    this.#worker.grant(grant)
  }

  /** Resolves when the ack is durable. */
  ack(ack: WorkerAck): Promise<Acked> {
    invariant(this.#mode !== undefined, 'Only an active subscription takes acks.')
    return this.#worker.ack(ack)
  }

  /** Undefined unless the subscription is active. */
  state(): WorkerState | undefined {
    const { consumer, credit, terms } = this.#worker
    if (consumer === undefined || this.#mode === undefined) return undefined
    return {
      ...consumer.progress(),
      creditLeft: credit,
      leaseMs: terms.leaseMs,
      timeoutMs: terms.timeoutMs ?? undefined,
    }
  }

  /** The client is stopping, so other workers should get the records that it has not begun. */
  drain(): void {
    if (this.#worker.signal.aborted) return
    this.stop()
    this.#worker.consumer?.drain?.()
  }

  pause(partitions: readonly number[]): void {
    this.#worker.consumer?.pause?.(partitions)
  }

  /** Stops sending records. Acks for the records already sent, including automatic acks, are still processed. */
  stop(): void {
    this.#worker.stop()
  }

  /** Finishes the pending acks and gives up the work. Only the first call counts. Never rejects. */
  end(how: WorkerEnding): Promise<void> {
    this.#ending ??= this.#end(how)
    return this.#ending
  }

  async #end(how: WorkerEnding): Promise<void> {
    const worker = this.#worker
    worker.isEnding = true
    this.#mode = undefined
    this.stop()
    this.#unwatch?.()
    this.#unwatchIsolation?.()
    this.#claim?.release()
    worker.link.release()
    await Promise.allSettled([this.#joining, ...worker.pendingAcks])
    // Whatever cannot be given back now is freed when its lease expires.
    await worker.consumer?.end(how).catch(() => undefined)
  }
}
