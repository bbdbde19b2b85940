import { groupBy } from '../../../base/collections.ts'
import { hasCode, SynodError } from '../../../base/errors.ts'
import type { Claim } from '../../../base/pools/pool.ts'
import { LightAbortController, type WaitSignal } from '../../../base/time/light-abort.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Fetched, Settlement } from '../../../services/groups/port/groups.ts'
import { GROUP_LIMITS } from '../../../services/groups/port/settings.ts'
import type { RecordId } from '../../../services/groups/port/status.ts'
import type { Caller } from '../caller.ts'
import { fetchDelivery, recordIdText, settleDelivery } from './deliveries.ts'
import { HeldDeliveries } from './held-deliveries.ts'
import { createShareQueue } from './kafka-consumers.ts'
import { consumeNeed } from './lookup.ts'

/** This many leased records count as one reader against the broker's limit on partition readers: they use about as much memory. */
const RECORDS_PER_POOL_SLOT = 50
const WAIT_MS_MAX = 30_000
const BYTES_MAX = 16 * 1024 * 1024
/**
 * How Kafka's acknowledge types "release" and "reject" are reported to the queue. Kafka consumers expect a record to be gone after its last
 * failure, so `mayDismiss` lets the queue drop it instead of parking it, once many records are parked.
 */
const FAILURES = {
  release: { delayMs: 0, mayDismiss: true, reason: 'A Kafka consumer released the record.' },
  reject: { park: true, mayDismiss: true, reason: 'A Kafka consumer rejected the record.' },
} as const

export type ShareVerdict = RecordId & { readonly as: 'accept' | 'renew' | keyof typeof FAILURES }

export interface ShareSource {
  readonly topic: Topic
  /** The partitions to fetch from, in ascending order. */
  readonly partitions: readonly number[]
}

export interface ShareLimits {
  readonly recordsMax: number
  readonly bytesMax: number
  readonly waitMs: number
  readonly signal: WaitSignal
}

export type ShareOutcome = ShareSource & ({ readonly fetched: Fetched } | { readonly error: unknown })

class NoCapacity extends Error {}

/** Consumes from the queues of one share group. The client identifies records by offset, so this class keeps the delivery tokens. */
export class ShareWorker {
  /** The lease duration of the last delivery. */
  leaseMs: number | undefined
  readonly #caller: Caller
  readonly #group: string
  readonly #name: string
  /** The deliveries that the client has not acknowledged yet, by topic id. */
  readonly #held = new Map<string, { readonly topic: Topic; readonly deliveries: HeldDeliveries }>()
  readonly #claim: Claim
  #turn = 0
  /** How many topics had records in the last fetch. The fetch limits are divided by this, so idle topics do not slow a busy one. */
  #busyCount = Infinity
  #isEnded = false

  /** Throws 'overloaded' if the caller has used up its share of the broker's reader pool. */
  constructor(caller: Caller, group: string, name: string) {
    this.#caller = caller
    this.#group = group
    this.#name = name.replace(/[^ -~]/g, '?').slice(0, GROUP_LIMITS.memberBytes)
    this.#claim = caller.account.take('readers', 1)
  }

  /** Leases records of several topics. It waits only if none has any, and leaves out the topics that have nothing to report. */
  async fetch(sources: readonly ShareSource[], limits: ShareLimits): Promise<ShareOutcome[]> {
    const caller = this.#caller
    const start = this.#turn++ % Math.max(1, sources.length)
    const inTurn = [...sources.slice(start), ...sources.slice(0, start)]
    caller.meter.payPartitions(sources.reduce((sum, { partitions }) => sum + partitions.length, 0))
    // Poll all queues without waiting first. A wait would return only the first queue's records, even if the others have some too.
    let outcomes = sources.length > 1 ? await this.#round(inTurn, { ...limits, waitMs: 0 }) : []
    if (sources.length === 1 || (limits.waitMs > 0 && !outcomes.some((outcome) => 'fetched' in outcome)))
      outcomes = await this.#round(inTurn, limits)
    return outcomes.map((outcome) => {
      try {
        caller.authorize(consumeNeed(this.#addressIn(outcome.topic)))
        return outcome
      } catch (error) {
        return { topic: outcome.topic, partitions: outcome.partitions, error }
      }
    })
  }

  /** Charges the worker's memory to its caller. Call it before each fetch, with the number of partitions in the client's session. */
  chargeFor(partitionCount: number): void {
    if (this.#isEnded) return
    let recordCount = 0
    for (const [id, { deliveries }] of this.#held) {
      // Keep expired deliveries for one more lease period, because a late ack still counts until another worker gets the record.
      deliveries.removeExpired(this.#nowMs() - (this.leaseMs ?? 0))
      recordCount += deliveries.recordCount
      if (deliveries.recordCount === 0) this.#held.delete(id)
    }
    const more = 1 + partitionCount + Math.floor(recordCount / RECORDS_PER_POOL_SLOT) - this.#claim.amount
    if (more > 0) this.#caller.account.grow(this.#claim, more)
    else this.#claim.give(-more)
  }

  holds(topic: Topic, record: RecordId): boolean {
    return this.#held.get(topic.id)?.deliveries.deliveryOf(record) !== undefined
  }

  /** Applies the client's acks to records that it holds, and returns those lost to another worker. `renew` renews a whole delivery. */
  async settle(topic: Topic, verdicts: readonly ShareVerdict[]): Promise<RecordId[]> {
    const { deliveries } = this.#held.get(topic.id)!
    const byDelivery = groupBy(verdicts, (verdict) => deliveries.deliveryOf(verdict)!)
    const settling = Array.from(byDelivery, async ([delivery, own]) => {
      const settlement = settlementOf(delivery, own)
      const { lost, leaseMs } = await settleDelivery(this.#caller, this.#addressIn(topic), settlement)
      const named = new Set(own.map(recordIdText))
      const namedLost = lost.filter((record) => named.has(recordIdText(record)))
      deliveries.remove(delivery, [...own.filter(({ as }) => as !== 'renew'), ...namedLost])
      const held = deliveries.get(delivery)
      if (held !== undefined && leaseMs !== undefined) held.expiresAtMs = this.#nowMs() + leaseMs
      return namedLost
    })
    return (await Promise.all(settling)).flat()
  }

  /** Gives back all leased records, and never rejects. `abandoned` uses up a delivery attempt, as a record may have crashed the client. */
  async end(as: 'released' | 'abandoned'): Promise<void> {
    const { ports, meter } = this.#caller
    const rest = { as, reason: 'The connection of a Kafka consumer ended.' }
    const settling = [...this.#held.values()].flatMap(({ topic, deliveries }) => {
      const ref = { topic, name: this.#group, holder: meter.holder }
      return deliveries.all().map(({ delivery }) => ports.groups.settle(ref, { delivery, rest }))
    })
    this.#isEnded = true
    this.#held.clear()
    this.#claim.release()
    // If a settlement fails, its lease expires.
    await Promise.allSettled(settling)
  }

  async #round(sources: readonly ShareSource[], limits: ShareLimits): Promise<ShareOutcome[]> {
    const { recordsMax, signal } = limits
    const bytesMax = Math.min(limits.bytesMax, BYTES_MAX)
    const waitMs = Math.min(limits.waitMs, WAIT_MS_MAX)
    const partCount = Math.min(sources.length, this.#busyCount)
    const share = (total: number) => Math.max(1, Math.floor(total / partCount))
    const aborts = sources.map(() => new LightAbortController())
    const stop = () => aborts.forEach((abort) => abort.abort())
    const outcomes: ShareOutcome[] = []
    let [recordCount, byteCount, busyCount] = [0, 0, 0]
    const take = (source: ShareSource, fetched: Fetched): void => {
      const { delivery, records, leaseMs } = fetched
      if (delivery === undefined) return
      this.#busyCount = ++busyCount
      const isFull = recordCount + records.length > recordsMax || byteCount >= bytesMax
      if (this.#isEnded || signal.aborted || (isFull && recordCount > 0)) throw new NoCapacity()
      recordCount += records.length
      for (const { record } of records) byteCount += record.value.length
      const ids = records.map(({ partition, record: { offset } }) => ({ partition, offset }))
      this.#deliveriesOf(source.topic).add(delivery, ids, this.#nowMs() + leaseMs)
      this.leaseMs = fetched.terms?.leaseMs ?? leaseMs
      outcomes.push({ ...source, fetched })
      if (waitMs > 0) stop()
    }
    if (signal.aborted) return outcomes
    signal.addEventListener('abort', stop)
    const fetching = sources.map(async (source, index) => {
      const request = { limit: share(recordsMax), bytesMax: share(bytesMax), waitMs, signal: aborts[index]! }
      await this.#fetchFrom(source, request, (fetched) => take(source, fetched)).catch((error: unknown) => {
        if (!(error instanceof NoCapacity)) outcomes.push({ ...source, error })
      })
    })
    await Promise.all(fetching)
    signal.removeEventListener('abort', stop)
    return outcomes
  }

  async #fetchFrom(
    { topic, partitions }: ShareSource,
    limits: { limit: number; bytesMax: number; waitMs: number; signal: LightAbortController },
    take: (fetched: Fetched) => void,
  ): Promise<void> {
    const only = partitions.length < topic.partitions.length ? partitions : undefined
    const request = { ...limits, mode: 'queue', worker: this.#name, partitions: only } as const
    const fetch = () =>
      fetchDelivery(
        this.#caller,
        this.#addressIn(topic),
        { ...request, from: undefined, mayCreate: false },
        (fetched, { id }) => {
          if (id !== topic.id) throw new SynodError('topic-deleted', `Topic '${topic.name}' was deleted.`)
          take(fetched)
        },
      )
    await fetch().catch(async (error: unknown) => {
      if (!hasCode(error, 'group-not-found') || error.facts['deleted'] === true) throw error
      await createShareQueue(this.#caller, this.#group, topic)
      await fetch()
    })
  }

  #deliveriesOf(topic: Topic): HeldDeliveries {
    if (!this.#held.has(topic.id)) this.#held.set(topic.id, { topic, deliveries: new HeldDeliveries() })
    return this.#held.get(topic.id)!.deliveries
  }

  #addressIn(topic: Topic) {
    return { topic: topic.name, group: this.#group }
  }

  #nowMs(): number {
    return this.#caller.options.timers.nowMs()
  }
}

function settlementOf(delivery: string, verdicts: readonly ShareVerdict[]): Settlement {
  const failed = verdicts.flatMap(({ as, ...id }) =>
    as === 'release' || as === 'reject' ? { ...id, ...FAILURES[as] } : [],
  )
  const done = verdicts.filter(({ as }) => as === 'accept')
  return { delivery, done, failed, extend: verdicts.some(({ as }) => as === 'renew') || undefined }
}
