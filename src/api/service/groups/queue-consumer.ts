import { randomUUID } from 'node:crypto'
import { groupBy } from '../../../base/collections.ts'
import type { Timers } from '../../../base/time/clock.ts'
import type { Fetched, GroupRef, Settled, Settlement } from '../../../services/groups/port/groups.ts'
import { DEFERRED_MS_MAX, GROUP_LIMITS } from '../../../services/groups/port/settings.ts'
import type { RecordId } from '../../../services/groups/port/status.ts'
import { creditBytesOf, type Credit } from '../read/credit.ts'
import { READER_SCHEDULER } from '../read/scheduler.ts'
import type { ReadProgress } from '../read/subscription.ts'
import { fetchCharged, namedRecords, recordIdText } from './deliveries.ts'
import { HeldDeliveries } from './held-deliveries.ts'
import type { GroupTarget } from './lookup.ts'
import { Settlements } from './settlements.ts'
import {
  idOf,
  type Acked,
  type ConnectedWorker,
  type ModeConsumer,
  type WorkerAck,
  type WorkerEnding,
} from './worker.ts'

/** How long one fetch waits for records. This pending fetch is the only cost of an idle worker. */
const WAIT_MS = 20_000
/** After an ack has waited the full time, this many do not wait. Jobs are rare then, or the client adds the next one only after `acked`. */
const PROMPT_ACKS = 32
/** A timer can fire slightly early. */
const FULL_WAIT_MS = DEFERRED_MS_MAX - 2
const FETCH_BYTES_MAX = 256 * 1024
/** The most unacknowledged records per subscription. This bounds memory, and leaves half of the group's default `maxOpen` to others. */
const HELD_RECORDS_MAX = 5_000

/** Fetches records from a queue as far as the credit allows, and settles their deliveries. */
export class QueueConsumer implements ModeConsumer {
  readonly member = undefined
  readonly #worker: ConnectedWorker
  readonly #group: GroupRef
  readonly #name: string | undefined
  readonly #timers: Timers
  readonly #held = new HeldDeliveries()
  readonly #settlements = new Settlements((settlement) => this.#send(settlement))
  /** The fetch that follows the latest delivery, until it has ended. */
  #followUp: { readonly id: string; isSent: boolean } | undefined
  /** Whether the client awaits `acked` before it grants credit. Once true it stays so, because each wrong guess would stall the client. */
  #awaitsAcks: boolean | undefined
  #promptAcksLeft = 0
  /** The latest delivery of a record that is suspected of crashing its workers. */
  #isolated: string | undefined
  #extendingAll: Promise<Acked> | undefined
  #meanRecordBytes = 0
  #running: Promise<void> | undefined
  /** Cancels the waiting fetch. The controller is reused for later fetches until it has been aborted. */
  #fetching = new AbortController()

  constructor(worker: ConnectedWorker, { group, member }: GroupTarget) {
    this.#worker = worker
    this.#group = group
    this.#name = member
    this.#timers = worker.caller.options.timers
    worker.signal.addEventListener('abort', () => this.#fetching.abort())
  }

  /** Always reports zeros, because a queue worker has no partitions of its own. */
  progress(): ReadProgress {
    return { highWatermark: 0, lag: 0 }
  }

  start(): void {
    this.#running = this.#run().catch((error: unknown) => {
      // Ignore fetch errors once sending has stopped, because the subscription must stay open for the remaining acks.
      if (this.#worker.isOpen) this.#worker.fail(error)
    })
  }

  tick(): void {
    const { isAutoAck, terms, fail } = this.#worker
    const nowMs = this.#timers.nowMs()
    // A late ack still counts if no other worker has the record, so remember a delivery for one more lease.
    this.#held.removeExpired(nowMs - terms.leaseMs)
    this.#worker.wake()
    // Stop fetching for a silent client. Otherwise it would lease its own expired records again, and its late acks would not count.
    if (!this.#isClientAlive()) return this.#fetching.abort()
    if (!isAutoAck) return
    // Extend the leases here: a client with automatic acks cannot do that for records that it has not read yet.
    if (this.#held.all().some(({ expiresAtMs }) => expiresAtMs - nowMs < terms.leaseMs / 2))
      this.#extendAll().catch(fail)
  }

  async ack(ack: WorkerAck): Promise<Acked> {
    const { delivery, done, failed, released, delayMs, holdGroup, extend } = ack
    if (delivery !== undefined)
      return this.#settle({ delivery, done, failed, released, delayMs, holdGroup, extend })
    const byDelivery = <Id extends RecordId>(records: readonly Id[] = []) =>
      groupBy(records, (record) => this.#held.deliveryOf(record))
    const [acks, nacks, releases] = [byDelivery(done), byDelivery(failed), byDelivery(released)]
    const results = [...byDelivery(namedRecords(ack))].map(async ([held, records]) =>
      held === undefined
        ? { lost: records }
        : this.#settle({
            delivery: held,
            done: acks.get(held),
            failed: nacks.get(held),
            released: releases.get(held),
            delayMs,
            holdGroup,
          }),
    )
    return combined(extend === true ? [...results, this.#extendAll()] : results)
  }

  async end(how: WorkerEnding): Promise<void> {
    // Give back the leased records, unless the client merely disconnected and may still be working on them. With automatic acks, always
    // give them back, because those acks could only have come through the closed socket.
    const held = how === 'detach' && !this.#worker.isAutoAck ? [] : this.#held.all()
    const isBlameless = how === 'release' || (how === 'detach' && this.#worker.caller.service.closing.aborted)
    const rest = { as: isBlameless ? 'released' : 'abandoned' } as const
    await Promise.all([
      this.#running,
      ...held.map(({ delivery }) => this.#settlements.addAlone({ delivery, rest })),
    ])
  }

  async #run(): Promise<void> {
    for (;;) {
      const allowance = await this.#worker.allowance(() => this.#mayFetch())
      if (allowance === undefined || !this.#worker.isOpen) return
      if (this.#fetching.signal.aborted) this.#fetching = new AbortController()
      const { signal } = this.#fetching
      const fetched = await this.#fetch(allowance, signal).catch((error: unknown) => {
        if (!signal.aborted) throw error
      })
      if (fetched !== undefined) await this.#deliver(fetched)
    }
  }

  #mayFetch(): boolean {
    // Fetch nothing while the worker holds a record suspected of crashing workers, or a harmless record could be parked along with it.
    const isolated = this.#isolated === undefined ? undefined : this.#held.get(this.#isolated)
    if (isolated !== undefined && isolated.expiresAtMs > this.#timers.nowMs()) return false
    return this.#held.recordCount < HELD_RECORDS_MAX && this.#isClientAlive()
  }

  #isClientAlive(): boolean {
    return this.#worker.link.silentMs < this.#worker.terms.leaseMs / 3
  }

  #fetch({ records, bytes }: Credit, signal: AbortSignal): Promise<Fetched> {
    const bytesMax = Math.min(bytes, FETCH_BYTES_MAX)
    // Ask only for as many records as should fit in `bytesMax`. Any excess must be released again, which costs a log entry.
    const fitting = Math.max(1, Math.floor(bytesMax / this.#meanRecordBytes))
    const request = {
      mode: 'queue',
      worker: this.#name,
      limit: Math.min(
        records,
        fitting,
        GROUP_LIMITS.recordsPerDelivery,
        HELD_RECORDS_MAX - this.#held.recordCount,
      ),
      bytesMax,
      waitMs: WAIT_MS,
      signal,
    } as const
    return this.#worker.retry(async () => {
      if (this.#followUp !== undefined) this.#followUp.isSent = true
      try {
        return await fetchCharged(this.#worker.caller, this.#group, {
          ...request,
          followUp: this.#followUp?.id,
        })
      } finally {
        this.#followUp = undefined
      }
    }, signal)
  }

  async #deliver({ delivery, records, leaseMs, terms, isIsolated }: Fetched): Promise<void> {
    if (delivery === undefined) return
    const { account } = this.#worker.caller
    const expiresAtMs = this.#timers.nowMs() + leaseMs
    const bytes = records.reduce((sum, { record }) => sum + creditBytesOf(record), 0)
    this.#meanRecordBytes = bytes / records.length
    account.hold(records, bytes)
    await READER_SCHEDULER.enter(bytes, account.turn)
    account.drop(records)
    if (!this.#worker.isOpen || !this.#isClientAlive()) {
      await this.#settlements.addAlone({ delivery, rest: { as: 'released' } })
      return
    }
    if (terms !== undefined) this.#worker.setTerms(terms)
    this.#held.add(delivery, records.map(idOf), expiresAtMs)
    this.#followUp = { id: randomUUID(), isSent: false }
    if (isIsolated) this.#isolated = delivery
    const leftMs = Math.max(0, Math.floor(expiresAtMs - this.#timers.nowMs()))
    // Send one message per partition. A message has a single `source`: the per-partition producer id for the worker's results.
    for (const [source, ofPartition] of groupBy(records, (record) => record.source))
      this.#worker.send(ofPartition, { source, delivery, leaseMs: leftMs })
  }

  async #settle(settlement: Settlement): Promise<Acked> {
    const { delivery, extend } = settlement
    const named = namedRecords(settlement)
    const isHeld = this.#held.remove(delivery, named)
    const isProgress = isHeld && named.length > 0 && named.length === settlement.done?.length
    if (!isProgress) this.#worker.link.payWrite()
    const { lost, leaseMs, terms, paused } = await (isHeld && (settlement.released?.length ?? 0) === 0
      ? this.#settlements.add(settlement)
      : this.#settlements.addAlone(settlement))
    if (extend !== true) return { lost: lost.length === 0 ? lost : intersection(named, lost) }
    // Pick up changed lease settings here too, because a busy worker gets no new delivery that would carry them.
    if (terms !== undefined) this.#worker.setTerms(terms)
    const held = this.#held.get(delivery)
    if (held !== undefined && leaseMs !== undefined) held.expiresAtMs = this.#timers.nowMs() + leaseMs
    return { lost, leaseMs, paused }
  }

  /** Lets an ack wait for the next lease if that cannot hold up the client: it has no other record, and fetches without the reply. */
  async #send(settlement: Settlement): Promise<Settled> {
    const worker = this.#worker
    const next = this.#held.recordCount === 0 && worker.isOpen ? this.#followUp : undefined
    const wasSent = next?.isSent === true
    const mayWait = this.#promptAcksLeft-- <= 0 && (wasSent || this.#awaitsAcks === false)
    const idleUntil = mayWait ? next?.id : undefined
    const sentAtMs = this.#timers.nowMs()
    const settled = await worker.retry(() =>
      worker.caller.ports.groups.settle(this.#group, { ...settlement, idleUntil }),
    )
    if (next !== undefined && !wasSent) this.#awaitsAcks ||= !next.isSent
    if (mayWait && wasSent && this.#timers.nowMs() - sentAtMs >= FULL_WAIT_MS)
      this.#promptAcksLeft = PROMPT_ACKS
    return settled
  }

  /** Extends all leases. Concurrent calls share one round of requests, because one small frame can cause thousands of requests. */
  #extendAll(): Promise<Acked> {
    this.#extendingAll ??= combined(
      this.#held.all().map(({ delivery }) => this.#settle({ delivery, extend: true })),
    ).finally(() => (this.#extendingAll = undefined))
    return this.#extendingAll
  }
}

function intersection(left: readonly RecordId[], right: readonly RecordId[]): RecordId[] {
  const texts = new Set(right.map(recordIdText))
  return left.filter((record) => texts.has(recordIdText(record)))
}

async function combined(pending: readonly Promise<Acked>[]): Promise<Acked> {
  const results = await Promise.all(pending)
  const leases = results.flatMap(({ leaseMs }) => leaseMs ?? [])
  return {
    lost: results.flatMap(({ lost }) => lost),
    leaseMs: leases.length === 0 ? undefined : Math.min(...leases),
    paused: results.some(({ paused }) => paused) || undefined,
  }
}
