import { groupConfigDiffers, hasCode, overloaded, SynodError } from '../../../base/errors.ts'
import type { Settled } from '../port/groups.ts'
import { groupDifferences, leaseSettingsOf, limitsKeys } from '../port/settings.ts'
import type { SettleCommand } from '../machine/commands.ts'
import { heldForMs } from '../machine/policy.ts'
import type { ConsumerGroup } from '../machine/state.ts'
import {
  RETRY,
  shifted,
  type Cancellation,
  type CollectCall,
  type CollectReply,
  type FetchCall,
  type FetchReply,
  type SettleCall,
} from './fetch-protocol.ts'
import { FetchQueue, type LogReaders } from './fetch-queue.ts'
import { groupNotFound, type GroupKey, type ShardLeadership } from './leadership.ts'
import { lostAmong } from './lost-records.ts'
import { Mailbox } from './mailbox.ts'

export const WAITING_PER_GROUP_MAX = 10_000
/**
 * A fetch can ask for a subset of the partitions; Kafka's share consumers use one subset per broker. This limits the distinct subsets that
 * a group's fetches wait on, because each subset has its own queue, which may propose a lease for every new record.
 */
const PARTITION_SETS_MAX = 100
/** An ack does not wait if its lease has less time left. It is far above the wait, because timers are late on a busy broker. */
const LEASE_LEFT_MS_MIN = 1_000

/** Serves the fetches, acks and nacks of one shard. If a fetch must wait, its broker collects the outcome later from a `Mailbox`. */
export class Fetches {
  readonly #leadership: ShardLeadership
  readonly #readers: LogReaders
  /** Each group's queues of waiting fetches, keyed by the JSON list of partitions that they want, or by '' for all partitions. */
  readonly #queues = new WeakMap<ConsumerGroup, Map<string, FetchQueue>>()
  /** The waiting fetches of each calling broker, keyed by the id of that broker's `Inbox`. */
  readonly #mailboxes = new Map<string, Mailbox>()

  constructor(leadership: ShardLeadership, readers: LogReaders) {
    this.#readers = readers
    this.#leadership = leadership
    leadership.events.on('changed', (group) => this.#queues.get(group)?.forEach((queue) => queue.wake()))
    leadership.signal.addEventListener('abort', () => this.#mailboxes.forEach((mailbox) => mailbox.close()))
  }

  get waitingCount(): number {
    const groups = this.#leadership.machine.groups()
    return groups.reduce((sum, group) => sum + this.waitingIn(group), 0)
  }

  waitingIn(group: ConsumerGroup): number {
    let count = 0
    for (const { waiterCount } of this.#queues.get(group)?.values() ?? []) count += waiterCount
    return count
  }

  /** Applies a worker's acks, nacks and releases. The returned `leaseMs` counts from the arrival of the call. */
  async settle({ key, command, idleUntil }: SettleCall): Promise<Settled> {
    const at = this.#leadership.time.atMs()
    const group = await this.#reach(key, [command])
    if (command.gaps !== undefined)
      command = { ...command, lost: await lostAmong(this.#leadership, group, command.gaps) }
    const isIdle = idleUntil !== undefined && !this.#queueOf(group).isServed(idleUntil)
    const { settled, lost, expiresAt } = await (isIdle && isOnlyAck(command)
      ? this.#leadership.submitWithNext(command, () => this.#isUrgent(group, command))
      : this.#leadership.submit(command))
    return {
      settled,
      lost,
      leaseMs: expiresAt && expiresAt - at,
      ...(command.extend === true && { terms: leaseSettingsOf(group.config) }),
      ...(command.extend === true &&
        (group.paused || heldForMs(group, at) !== undefined) && { paused: true }),
    }
  }

  async fetch(call: FetchCall): Promise<FetchReply> {
    const leadership = this.#leadership
    const arrivedAtMs = leadership.clock.nowMs()
    const group = await this.#reach(call.key, call.settle)
    if (call.mode !== undefined && call.mode !== group.mode) {
      await leadership.confirm()
      throw groupConfigDiffers(group.name, groupDifferences({ mode: call.mode }, group))
    }
    const settling = Promise.all(call.settle.map((command) => leadership.submit(command)))
    const leasing = this.#leaseOrWait(group, call, settling).catch((error: unknown) => {
      // If the fetch also carried acks or nacks, ask for a retry instead of failing. An error would hide that they took effect.
      if (call.settle.length === 0 || !(error instanceof SynodError)) throw error
      return RETRY
    })
    const [results, outcome] = await Promise.all([settling, leasing])
    return {
      group: { id: group.id, mode: group.mode, leaseMs: group.config.leaseMs },
      lost: results.flatMap(({ lost }) => lost),
      scannedBytes: group.selection && this.#readers.lookahead.takeUnpaid(group),
      outcome: shifted(outcome, -arrivedAtMs),
    }
  }

  async collect(call: CollectCall, signal: AbortSignal | undefined): Promise<CollectReply> {
    const mailbox = this.#mailboxes.get(call.inbox)
    return mailbox?.id === call.mailbox ? mailbox.collect(call.received, signal) : null
  }

  async cancel({ inbox, ticket, topicId, name, request, release }: Cancellation): Promise<void> {
    this.#mailboxes.get(inbox)?.cancel(ticket)
    const group = this.#leadership.machine.find(topicId, name)
    if (group === undefined || !release) return
    const queues = [...(this.#queues.get(group)?.values() ?? [])]
    await (queues.find((queue) => queue.has(request)) ?? this.#queueOf(group)).release(request)
  }

  /** Whether other records may be waiting for this ack, or its lease is about to end. */
  #isUrgent(group: ConsumerGroup, { delivery }: SettleCommand): boolean {
    const { machine, time } = this.#leadership
    return (
      group.mode === 'ordered' ||
      limitsKeys(group.config) ||
      group.running >= (group.config.maxConcurrency ?? Infinity) ||
      group.partitions.some(({ index }) => !machine.hasSpace(group, index)) ||
      (machine.delivery(group, delivery)?.expiresAt ?? 0) < time.atMs() + LEASE_LEFT_MS_MIN
    )
  }

  async #leaseOrWait(
    group: ConsumerGroup,
    call: FetchCall,
    settling: Promise<unknown>,
  ): Promise<FetchReply['outcome']> {
    let queue = this.#queueOf(group, call.partitions)
    const isSettling = call.settle.length > 0
    const mayWait = call.waitMs > 0
    queue.recordTrims()
    void queue.ranges.refreshIfStale()
    // Acks sent with the fetch need a log entry anyway, so add the lease to that entry even if it may find no records.
    let granted = isSettling && queue.waiterCount === 0 ? await queue.lease(call) : undefined
    if (granted !== undefined) return granted
    await settling
    // The first fetch in line asks the leaders for the log ends: local replicas may lack records that the client just produced.
    const isFirst = () => !mayWait || queue.waiterCount === 0
    if (isFirst() && !(isSettling && mayWait) && queue.availability().records < call.limit) {
      // A subscription gets those records a moment later anyway.
      if (!(call.isFollowUp && mayWait)) await queue.ranges.refresh()
      queue.recordTrims()
      const reading = queue.lookAhead()
      if (reading !== undefined) await reading
    }
    // Look the queue up again, because an idle one may have been dropped during the awaits above.
    queue = this.#queueOf(group, call.partitions)
    const hasRecords = isFirst() && (mayWait ? queue.hasSpare() : queue.availability().records > 0)
    if (hasRecords || group.deliveries.has(call.request)) granted = await queue.lease(call)
    return granted ?? (mayWait ? { kind: 'waiting', mailbox: this.#enqueue(group, call).id } : queue.empty())
  }

  #enqueue(group: ConsumerGroup, call: FetchCall): Mailbox {
    const queue = this.#queueOf(group, call.partitions)
    const { inbox, ticket } = call
    this.#leadership.signal.throwIfAborted()
    const mailbox =
      this.#mailboxes.get(inbox) ?? new Mailbox(this.#leadership, () => this.#mailboxes.delete(inbox))
    this.#mailboxes.set(inbox, mailbox)
    if (mailbox.has(ticket)) return mailbox
    if (this.waitingIn(group) >= WAITING_PER_GROUP_MAX)
      throw overloaded(`${WAITING_PER_GROUP_MAX} fetches are already waiting for group '${call.key.name}'.`)
    mailbox.expect(
      ticket,
      queue.wait(call, call.waitMs, (outcome) => mailbox.put(ticket, outcome)),
    )
    return mailbox
  }

  async #reach(key: GroupKey, settle: readonly SettleCommand[]): Promise<ConsumerGroup> {
    const { group } = await this.#leadership.reach(key).catch((error: unknown) => {
      throw settle.length > 0 && hasCode(error, 'group-not-found') ? groupNotFound(key, true) : error
    })
    if (settle.every((command) => command.group === group.id)) return group
    await this.#leadership.confirm()
    const detail = `The delivery belongs to an earlier group named '${key.name}', which was deleted.`
    throw new SynodError('invalid-delivery', detail)
  }

  #queueOf(group: ConsumerGroup, partitions?: readonly number[]): FetchQueue {
    let queues = this.#queues.get(group)
    if (queues === undefined) this.#queues.set(group, (queues = new Map()))
    const key = partitions === undefined ? '' : JSON.stringify(partitions)
    let queue = queues.get(key)
    if (queue !== undefined) return queue
    if (queues.size >= PARTITION_SETS_MAX)
      for (const [each, { isIdle }] of queues) if (isIdle) queues.delete(each)
    if (queues.size >= PARTITION_SETS_MAX && partitions !== undefined)
      throw overloaded(
        `Fetches of group '${group.name}' already wait for ${PARTITION_SETS_MAX} different sets of partitions.`,
      )
    queues.set(key, (queue = new FetchQueue(this.#leadership, this.#readers, group, partitions)))
    return queue
  }
}

function isOnlyAck({ nack = [], release = [], rest, extend }: SettleCommand): boolean {
  return nack.length + release.length === 0 && (rest?.as ?? 'done') === 'done' && extend !== true
}
