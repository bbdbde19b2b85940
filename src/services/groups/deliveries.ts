import type { Traffic } from '../../base/observability/traffic.ts'
import { hasCode, ignoreExpected, isTransient, withSideEffects } from '../../base/errors.ts'
import { sleep } from '../../base/time/clock.ts'
import { requireWhole } from '../log/port/copy.ts'
import type { Fetched, FetchRequest, GroupRef, Settled, Settlement } from './port/groups.ts'
import { GROUP_LIMITS } from './port/settings.ts'
import type { GroupId } from '../../base/ids.ts'
import type { PartitionPlacement } from '../../base/topic.ts'
import {
  COLLECT_WAIT_MS,
  shifted,
  type Cancellation,
  type CollectCall,
  type FetchCall,
  type FetchReply,
  type Granted,
  type FetchOutcome,
  type SettleCall,
} from './coordinator/fetch-protocol.ts'
import type { CoordinatorHost } from './coordinator/leadership.ts'
import { decodeToken, encodeToken } from './delivery-token.ts'
import { Inbox } from './inbox.ts'
import { readLease, type LeaseContent } from './leased-records.ts'
import type { SettleCommand, EmptyReason } from './machine/commands.ts'
import { toRuns } from './machine/runs.ts'
import { groupKey, type ShardRouter } from './shard-router.ts'
import { TimedReads } from './consumed/timed-reads.ts'

/** After a leader change, the waiting fetches return to the new coordinator spread over this time. */
const RETRY_SPREAD_MS = 250
/** How long unreadable records are delayed. Meanwhile, the workers of a queue get the records of other partitions. */
const UNREADABLE_DELAY_MS = 5_000
/** The share of a lease that is left for the worker, however slow the reads are. */
const WORKER_SHARE_MIN = 1 / 4
/** How many times a fetch retries without a pause when all the offsets that it leased turn out to be gaps, as after compaction. */
const VANISHED_LEASES_MAX = 100

/** One fetch of a client, across its attempts. */
interface Fetch {
  readonly ref: GroupRef
  readonly options: FetchRequest
  readonly shard: PartitionPlacement
  readonly inbox: Inbox
  readonly request: string
  readonly settle: readonly SettleCommand[]
  readonly deadlineMs: number
  ticket: number
  scannedBytes: number
  /** The coordinator's first reply. Once it is set, the acks and nacks that were sent with the fetch have taken effect. */
  reply: Omit<FetchReply, 'outcome'> | undefined
}

function defineCalls(shards: ShardRouter) {
  return {
    fetch: shards.define('groups.fetch', 'idempotent', ({ fetches }, call: FetchCall) => fetches.fetch(call)),
    settle: shards.define('groups.settle', 'idempotent', ({ fetches }, call: SettleCall) =>
      fetches.settle(call),
    ),
    collect: shards.define('groups.collect', 'read-only', ({ fetches }, call: CollectCall, { abort }) =>
      fetches.collect(call, abort?.signal),
    ),
    cancel: shards.define(
      'groups.cancel',
      'idempotent',
      async ({ fetches }, all: readonly Cancellation[]) => {
        await Promise.all(all.map((cancellation) => fetches.cancel(cancellation)))
      },
    ),
  }
}

/** Fetches and settles for the clients of this broker. The coordinator leases offsets, and this broker reads the records. */
export class Deliveries {
  readonly #shards: ShardRouter
  readonly #host: CoordinatorHost
  readonly #traffic: Traffic
  readonly #calls: ReturnType<typeof defineCalls>
  readonly #inboxes = new Map<GroupId, Inbox>()
  #isStopped = false

  constructor(shards: ShardRouter, host: CoordinatorHost, traffic: Traffic) {
    this.#traffic = traffic
    this.#shards = shards
    this.#host = host
    this.#calls = defineCalls(shards)
  }

  async settle(ref: GroupRef, settlement: Settlement): Promise<Settled> {
    const { clock } = this.#host
    const sentAtMs = clock.nowMs()
    const { leaseMs, ...result } = await this.#send(ref, settleCommand(ref, settlement), settlement.idleUntil)
    return { ...result, leaseMs: leaseMs && Math.max(0, Math.floor(sentAtMs + leaseMs - clock.nowMs())) }
  }

  async fetch(ref: GroupRef, options: FetchRequest): Promise<Fetched> {
    requireWhole(ref.topic)
    const { clock, newId } = this.#host
    const deadlineMs = clock.nowMs() + options.waitMs
    const settle = (options.settle ?? []).map((settlement) => settleCommand(ref, settlement))
    if (options.signal?.aborted) {
      const results = await Promise.all(settle.map((command) => this.#send(ref, command)))
      return { ...nothing(undefined), lost: results.flatMap(({ lost }) => lost) }
    }
    const shard = await this.#shards.shardOf(ref)
    const inbox = this.#inboxOf(shard)
    const request =
      options.idempotencyKey === undefined ? (options.followUp ?? newId()) : `key ${options.idempotencyKey}`
    const fetch: Fetch = {
      ref,
      options,
      shard,
      inbox,
      request,
      settle,
      deadlineMs,
      ticket: 0,
      scannedBytes: 0,
      reply: undefined,
    }
    const attempts = this.#attempts(fetch).catch((error: unknown) => {
      const hasSettled = settle.length > 0 && fetch.reply !== undefined
      if (!isTransient(error, 'read') && !hasCode(error, 'outcome-unknown'))
        throw hasSettled ? withSideEffects('The earlier deliveries are settled', error) : error
      this.#cancel(fetch)
      // Return an empty result, so that the client learns that its acks have taken effect. Its next fetch reports the error.
      if (hasSettled) return nothing(fetch.reply)
      throw error
    })
    const fetched = await unlessAborted(fetch, attempts)
    const bytes = fetched.records.reduce((sum, { batch }) => sum + batch.byteLength / batch.recordCount, 0)
    if (bytes > 0) this.#traffic.read(ref.topic.name, fetched.records.length, Math.round(bytes))
    return fetch.scannedBytes === 0 ? fetched : { ...fetched, scannedBytes: fetch.scannedBytes }
  }

  /** Waiting fetches resolve without records. */
  stop(): void {
    this.#isStopped = true
    for (const inbox of this.#inboxes.values()) inbox.interrupt()
  }

  async #attempts(fetch: Fetch): Promise<Fetched> {
    const { clock } = this.#host
    const isWanted = () => !this.#isStopped && fetch.options.signal?.aborted !== true
    for (let count = 1, vanished = 0; ;) {
      const outcome = await this.#attempt(fetch)
      if (outcome.kind === 'empty') return nothing(fetch.reply, outcome.why)
      const fetched = outcome.kind === 'granted' && isWanted() ? await this.#read(fetch, outcome) : undefined
      if (!isWanted()) break
      if (typeof fetched === 'object') return fetched
      if (fetched === 'vanished' && ++vanished <= VANISHED_LEASES_MAX) continue
      if (count++ > 1 && clock.nowMs() >= fetch.deadlineMs) break
      await sleep(clock, clock.random() * RETRY_SPREAD_MS)
      if (!isWanted()) break
    }
    this.#cancel(fetch)
    return nothing(fetch.reply)
  }

  async #attempt(fetch: Fetch): Promise<FetchOutcome> {
    const { ref, options, shard, inbox, request, reply } = fetch
    const sentAtMs = this.#host.clock.nowMs()
    const ticket = (fetch.ticket = inbox.open())
    try {
      const { group, lost, scannedBytes, outcome } = await this.#shards.limited(
        shard,
        this.#calls.fetch,
        {
          key: groupKey({ topic: ref.topic, name: ref.name, id: reply?.group.id ?? ref.id }),
          mode: options.mode,
          partitions: options.partitions,
          settle: reply === undefined ? fetch.settle : [],
          request,
          worker: options.worker,
          limit: Math.min(options.limit, GROUP_LIMITS.recordsPerDelivery),
          waitMs: Math.max(0, Math.ceil(fetch.deadlineMs - sentAtMs)),
          isFollowUp: options.followUp !== undefined,
          inbox: inbox.id,
          ticket,
        },
        ref.holder,
      )
      fetch.reply ??= { group, lost }
      if (scannedBytes !== undefined) fetch.scannedBytes += scannedBytes
      if (outcome.kind !== 'waiting') return shifted(outcome, sentAtMs)
      return await inbox.outcome(ticket, outcome.mailbox, options.signal)
    } finally {
      inbox.close(ticket)
    }
  }

  /** Reads the leased records: 'vanished' if all are gaps, and undefined if they were trimmed or the lease may have ended. */
  async #read(
    { ref, options, shard, reply }: Fetch,
    lease: Granted,
  ): Promise<Fetched | 'vanished' | undefined> {
    const { clock, topics } = this.#host
    const { group, lost } = reply!
    const partitions = 1 + Math.max(...lease.runs.map(([partition]) => partition))
    const topic = await topics.current({ topic: ref.topic.name, topicId: ref.topic.id, partitions })
    const origin = { topic, shard: shard.group, group, holder: ref.holder }
    // A lease that expires inside the broker would cost each record an attempt, although no worker has seen it.
    const reads = new TimedReads(this.#host, lease.endsMs - (lease.endsMs - clock.nowMs()) * WORKER_SHARE_MIN)
    const content = await readLease(reads, origin, lease, options)
    const { records, read, error } = content
    const failure = error?.code === 'offset-trimmed' ? undefined : error
    // With an idempotency key, the client may have retried this fetch at another broker and received the same lease in full. So if the read
    // here was incomplete, the coordinator must release the remaining records only if it has seen no such retry.
    const isPartial = failure !== undefined || !content.hasSpace || content.gaps.length > 0
    const unlessRepeated = (isPartial && options.idempotencyKey !== undefined) || undefined
    const base = { kind: 'settle', group: group.id, delivery: lease.delivery, unlessRepeated } as const
    const isReleased =
      records.length < lease.attempts.length &&
      (await this.#releaseRest(ref, { ...base, runs: lease.runs }, content))
    if (failure !== undefined && records.length === 0) throw failure
    if (isReleased && records.length === 0 && content.gaps.length > 0) return 'vanished'
    const { terms } = lease
    // Cap the remaining time at a full lease, because this broker's clock and the coordinator's can drift during a long wait.
    const leaseMs = Math.min(terms.leaseMs, Math.floor(lease.endsMs - clock.nowMs()))
    if (records.length === 0 || leaseMs <= 0) return undefined
    const delivery = encodeToken(ref, { group: group.id, delivery: lease.delivery, runs: read })
    return {
      delivery,
      leaseMs,
      records,
      terms,
      why: undefined,
      lost,
      isIsolated: lease.isIsolated,
    }
  }

  /** Releases leased records that the client will not get. If that fails, they just expire, since the client's token omits them. */
  async #releaseRest(ref: GroupRef, base: SettleCommand, { cut, unreadable, gaps }: LeaseContent) {
    const rest = { as: 'released', delayMs: UNREADABLE_DELAY_MS } as const
    const results = await Promise.all([
      cut.length > 0
        ? this.#send(ref, { ...base, release: cut, ...(gaps.length > 0 && { gaps }) })
        : undefined,
      unreadable.length > 0 ? this.#send(ref, { ...base, runs: unreadable, rest }) : undefined,
    ]).catch(ignoreExpected)
    return (results?.[0]?.settled ?? 0) > 0
  }

  /** Cancels a fetch and releases its records. With an idempotency key they stay leased, as the client may have retried elsewhere. */
  #cancel({ ref, options, inbox, ticket, request }: Fetch): void {
    if (this.#isStopped) return
    const release = options.idempotencyKey === undefined
    void inbox.cancel({ inbox: inbox.id, ticket, topicId: ref.topic.id, name: ref.name, request, release })
  }

  #send(ref: GroupRef, command: SettleCommand, idleUntil?: string): Promise<Settled> {
    return this.#shards.call(ref, this.#calls.settle, { key: groupKey(ref), command, idleUntil })
  }

  #inboxOf(shard: PartitionPlacement): Inbox {
    let inbox = this.#inboxes.get(shard.group)
    if (inbox !== undefined) return inbox
    const calls = {
      collect: (call: CollectCall) => this.#shards.atShard(shard, this.#calls.collect, call, COLLECT_WAIT_MS),
      cancel: (all: readonly Cancellation[]) => this.#shards.atShard(shard, this.#calls.cancel, all),
    }
    this.#inboxes.set(shard.group, (inbox = new Inbox(this.#host.newId(), calls, this.#host.clock)))
    return inbox
  }
}

/**
 * Resolves without records as soon as the fetch is aborted, provided that the acks sent with it have taken effect. Awaiting `attempts`
 * could hold up a shutdown while the shard has no leader. They finish in the background, and release any records that they lease.
 */
function unlessAborted(fetch: Fetch, attempts: Promise<Fetched>): Promise<Fetched> {
  const { signal } = fetch.options
  return new Promise((resolve, reject) => {
    const abort = () => fetch.reply && resolve(nothing(fetch.reply))
    signal?.addEventListener('abort', abort)
    void attempts.then(resolve, reject).then(() => signal?.removeEventListener('abort', abort))
  })
}

function settleCommand(
  ref: GroupRef,
  { delivery: token, done, failed, released, delayMs, holdGroup, rest, extend }: Settlement,
): SettleCommand {
  const { group, delivery, runs } = decodeToken(ref, token)
  // The machine truncates a reason to its exact limit. This rough cut only keeps a long one out of the log.
  const short = <Own extends { reason?: string | undefined }>(failure: Own): Own =>
    failure.reason === undefined
      ? failure
      : { ...failure, reason: failure.reason.slice(0, GROUP_LIMITS.reasonBytes) }
  return {
    kind: 'settle',
    group,
    delivery,
    runs,
    ack: done && toRuns(done),
    nack: failed?.map(short),
    release: released && toRuns(released),
    delayMs,
    holdGroup,
    rest: rest && short(rest),
    extend,
  }
}

function nothing(reply: Fetch['reply'], why: EmptyReason = 'no-records'): Fetched {
  const leaseMs = reply?.group.leaseMs ?? 0
  return { delivery: undefined, leaseMs, records: [], why, lost: reply?.lost ?? [], isIsolated: false }
}
