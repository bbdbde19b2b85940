import { SMALL_COST } from '../../../services/access/limits/meter.ts'
import type { Claim } from '../../../base/pools/pool.ts'
import type { Timers } from '../../../base/time/clock.ts'
import type { GroupRef } from '../../../services/groups/port/groups.ts'
import type { GroupMode, LeaseTerms } from '../../../services/groups/port/settings.ts'
import type { RecordId } from '../../../services/groups/port/status.ts'
import { invariant } from '../../../base/invariant.ts'
import { findKnownGroup, findOrCreateGroup, type FirstUseContext } from './lookup.ts'
import { workerName } from '../../http/records/group-fields.ts'
import { findTopic } from '../topics.ts'
import type { CreditGrant } from '../read/credit.ts'
import type { SubscriptionState } from '../../http/ws/session/session-frames.ts'
import type { Ack, Acked, Consumer, ConsumerContext, Ending, RecordLease } from '../../http/ws/groups/consumer.ts'
import { OrderedConsumer } from './ordered-consumer.ts'
import { Outbox, type OutboxOptions } from './worker.ts'
import type { LeaseHolder } from '../../http/ws/socket/group-socket.ts'
import { QueueConsumer } from './queue-consumer.ts'

/** While this many acks wait for the coordinator, the client gets no new records. */
const PENDING_ACKS_MAX = 2_000
/** A subscription with its waiting fetch takes as much memory as this many readers of a partition. */
const READER_PLACES = 3

export interface GroupRequest {
  readonly name: string
  readonly mode?: GroupMode | undefined
  readonly member?: string | undefined
  /** From an earlier subscription of the same process. */
  readonly id?: string | undefined
}

export interface GroupTarget {
  readonly group: GroupRef & { readonly id: number }
  readonly mode: GroupMode
  readonly member: string | undefined
  readonly isResumed: boolean
  readonly terms: LeaseTerms
}

/** Creates the group on first use. Errors: those of `findTopic`, `findKnownGroup` and `findOrCreateGroup`. */
export async function findGroupTarget(
  context: FirstUseContext,
  { topicName, from }: { readonly topicName: string; readonly from: string | undefined },
  { name, mode, member, id }: GroupRequest,
): Promise<GroupTarget> {
  const topic = await findTopic(context, topicName)
  const found = await (id === undefined
    ? findOrCreateGroup(context, { topic, name }, { mode, from })
    : findKnownGroup(context, { topic, name }, id))
  return {
    group: { topic, name, id: found.id, holder: context.meter.holder },
    mode: found.mode,
    member,
    isResumed: id !== undefined,
    terms: found.config,
  }
}

export interface GroupSubscriptionOptions extends Omit<OutboxOptions, 'isBlocked' | 'autoAck'> {
  readonly gateway: ConsumerContext['gateway']
  readonly timers: Timers
  /** The caller must then call `end`. */
  readonly onFailed: (error: unknown) => void
}

/** One subscription to a consumer group, in either mode and on either kind of socket. See docs/sessions.md. */
export class GroupSubscription implements LeaseHolder {
  leaseMs = Infinity
  #timeoutMs: number | undefined
  readonly #options: GroupSubscriptionOptions
  readonly #outbox: Outbox
  readonly #pendingAcks = new Set<Promise<Acked>>()
  #places: Claim | undefined
  #consumer: Consumer | undefined
  #mode: GroupMode | undefined
  #joining: Promise<void> | undefined
  #ending: Promise<void> | undefined

  constructor(options: GroupSubscriptionOptions) {
    this.#options = options
    this.#outbox = new Outbox({
      ...options,
      isBlocked: () => this.#pendingAcks.size >= PENDING_ACKS_MAX,
      autoAck: (records, lease) => this.#autoAck(records, lease),
    })
  }

  /** Undefined unless the subscription has started and accepts acks. */
  get mode(): GroupMode | undefined {
    return this.#mode
  }

  get isEnding(): boolean {
    return this.#ending !== undefined
  }

  /** Joins the group. `onJoined` runs before the first event or record. Errors: 'overloaded', and those of `ConsumerGroups.join`. */
  async start(target: GroupTarget, onJoined?: (member: string | undefined) => void): Promise<void> {
    if (this.#ending !== undefined) return
    this.#places = this.#options.connection.account.take('readers', READER_PLACES)
    const context = this.#contextOf(target.group)
    const consumer: Consumer =
      target.mode === 'queue'
        ? new QueueConsumer(context, this.#outbox, workerName(target.member, target.group.holder))
        : new OrderedConsumer(context, this.#outbox, target)
    this.#consumer = consumer
    await (this.#joining = consumer.join?.())
    if (this.#ending !== undefined) return
    this.#mode = target.mode
    onJoined?.(consumer.member)
    context.setTerms(target.terms)
    consumer.start()
  }

  grant(grant: CreditGrant): void {
    this.#outbox.grant(grant)
  }

  /** Resolves when the ack is durable. Errors: those of `ConsumerGroups.settle` and `GroupMember.commit`. */
  async ack(ack: Ack): Promise<Acked> {
    invariant(this.#consumer !== undefined, 'Acks follow the start of a subscription.')
    const pending = this.#consumer.ack(ack)
    this.#pendingAcks.add(pending)
    try {
      return await pending
    } finally {
      this.#pendingAcks.delete(pending)
      this.#outbox.wake()
    }
  }

  tick(): void {
    this.#consumer?.tick?.()
  }

  state(): Omit<SubscriptionState, 'sid'> | undefined {
    if (this.#consumer === undefined || this.#mode === undefined) return undefined
    const { leaseMs } = this
    return {
      ...this.#consumer.progress(),
      creditLeft: this.#outbox.credit,
      leaseMs,
      timeoutMs: this.#timeoutMs,
    }
  }

  /** The client is stopping, so other workers should get the records that it has not begun. */
  drain(): void {
    if (this.#outbox.signal.aborted) return
    this.stop()
    this.#consumer?.drain?.()
  }

  pause(partitions: readonly number[]): void {
    this.#consumer?.pause?.(partitions)
  }

  /** Sends no more records. Acks and pongs still count. */
  stop(): void {
    this.#outbox.stop()
  }

  /** Finishes the pending acks and gives up the work. Only the first call counts. Never rejects. */
  end(how: Ending): Promise<void> {
    this.#ending ??= this.#end(how)
    return this.#ending
  }

  async #end(how: Ending): Promise<void> {
    const { pings } = this.#options
    this.#mode = undefined
    this.stop()
    this.#places?.release()
    pings.unwatch(this)
    pings.cancelReceipts(this.#outbox)
    await Promise.allSettled([this.#joining, ...this.#pendingAcks])
    // Whatever cannot be given back now is freed when its lease expires.
    await this.#consumer?.end(how).catch(() => undefined)
  }

  async #autoAck(records: readonly RecordId[], { delivery, fence }: RecordLease): Promise<void> {
    const positions = records
      .slice(-1)
      .map(({ partition, offset }) => ({ partition, fence, nextOffset: offset + 1 }))
    await this.ack(delivery === undefined ? { positions } : { delivery, done: records }).catch(
      this.#options.onFailed,
    )
  }

  #contextOf(group: GroupRef): ConsumerContext {
    const { gateway, timers, isAutoAck, connection, pings, output, onFailed } = this.#options
    return {
      gateway,
      account: connection.account,
      timers,
      group,
      isAutoAck,
      payWrite: () => connection.pace.pay(SMALL_COST),
      silentMs: () => pings.silentMs,
      leaseMs: () => this.leaseMs,
      setTerms: ({ leaseMs, timeoutMs }) => {
        const isSame = leaseMs === this.leaseMs && timeoutMs === (this.#timeoutMs ?? null)
        if (this.#ending !== undefined || isSame) return
        this.leaseMs = leaseMs
        this.#timeoutMs = timeoutMs ?? undefined
        pings.watch(this)
      },
      report: (event) => {
        if (this.#ending === undefined) output.report(event)
      },
      fail: (error) => {
        if (this.#ending === undefined) onFailed(error)
      },
    }
  }
}
