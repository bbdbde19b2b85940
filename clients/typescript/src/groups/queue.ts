import type { Ack, RecordsFrame, ServerFrame } from '../frames.ts'
import { SID } from '../socket.ts'
import { DONE, GIVEN_BACK, Lease, RELEASED, type Delivery, type Outcome } from './lease.ts'
import type { Link } from './link.ts'
import type { Intake, Mode } from './mode.ts'
import type { Warnings } from './warnings.ts'

const GONE = 'another worker has got it, its time limit has passed, or an operator has moved it'
/** How long past the batch wait a record may wait for a busy handler, at least, before it is released. */
const OVERDUE_MS = 500
/** If the group's pause state is older than this, the broker must confirm that it is not paused before a buffered record starts. */
const FRESH_MS = 1_000

/** An `ack` frame that awaits its reply. It reports the outcome of `leases` or, if there are none, extends the delivery's lease. */
interface Request {
  readonly delivery: Delivery
  leases: readonly Lease[]
  readonly ack: Ack
  readonly sentAtMs: number
}

/** Queue mode. Leases survive a reconnect, because each ack names its delivery. Only a broker can declare a lease lost. */
export class QueueMode implements Mode {
  /** Always true, because all unconfirmed acks are sent again as soon as the client has resubscribed. */
  readonly isFlushed = true
  readonly #link: Link
  readonly #warnings: Warnings
  readonly #limit: number
  readonly #waitMs: number
  #ready: Lease[] = []
  /** The deliveries with unsettled records, by token. */
  readonly #deliveries = new Map<string, Delivery>()
  /** The latest lease of each record, from its arrival until its handler ends. */
  readonly #held = new Map<string, Lease>()
  /** The requests that await their `acked`, by id. */
  readonly #unconfirmed = new Map<number, Request>()
  /** The deliveries whose finished records are acknowledged in a microtask. */
  readonly #due = new Set<Delivery>()
  #lastId = 0
  /** No handler starts until the broker has confirmed all requests up to this id. */
  #awaitedId = 0
  #tickedAtMs = 0
  /** When a delivery or an extension last showed whether the group is paused. */
  #informedAtMs = 0
  /** This worker has held the group, and no extension has shown since that the hold is over. */
  #mayBeHeld = false

  constructor(link: Link, warnings: Warnings, { limit, waitMs }: Intake) {
    this.#link = link
    this.#warnings = warnings
    this.#limit = limit
    this.#waitMs = waitMs
  }

  get waitingSinceMs(): number | undefined {
    return this.#unconfirmed.values().next().value?.sentAtMs
  }

  onFrame(frame: ServerFrame, nowMs: number): void {
    if (frame.type === 'records') this.#receive(frame, nowMs)
    else if (frame.type === 'acked') this.#confirm(frame, nowMs)
    else if (frame.type === 'subscribed') {
      for (const [id, { ack }] of this.#unconfirmed) {
        if (ack.extend === true) this.#unconfirmed.delete(id)
        else this.#send(id, ack)
      }
    }
  }

  onDisconnected(): void {}

  onCurrent(nowMs: number): void {
    for (const delivery of this.#deliveries.values()) this.#extend(delivery, nowMs)
    // Release the records that waited through the interruption, because they may have used up much of their time limit.
    this.releaseIdle(nowMs)
    this.#awaitedId = this.#lastId
  }

  /** Sends the acks and lease extensions that are due. It does not wait for earlier replies, which a busy process may not have read. */
  tick(nowMs: number): void {
    this.#tickedAtMs = nowMs
    if (!this.#link.isSubscribed) return
    this.#ackAllDone(nowMs)
    // Release records that wait too long, as their time limit is running. Leftover credit can bring them while handlers are busy.
    const { timeoutMs } = this.#link
    const patienceMs = Math.min(this.#waitMs, timeoutMs / 10) + Math.max(OVERDUE_MS, timeoutMs / 10)
    if (nowMs >= (this.#ready[0]?.receivedAtMs ?? Infinity) + patienceMs) this.releaseIdle(nowMs)
    for (const delivery of this.#deliveries.values())
      if (nowMs >= delivery.extendedAtMs + delivery.leaseMs / 3) this.#extend(delivery, nowMs)
  }

  /** Requests only what idle handlers can take. Other workers could not get a prefetched record, and a crash would cost an attempt. */
  creditFor(idleCount: number): number {
    return this.#isInDoubt() ? 0 : Math.max(0, idleCount * this.#limit - this.#ready.length)
  }

  take(dueMs: number): readonly Lease[] | undefined {
    const [first] = this.#ready
    if (first === undefined || this.#isInDoubt()) return undefined
    // The next handler may block or crash the process.
    this.#ackDue(this.#tickedAtMs)
    // A retried record is a batch of its own, so that it cannot be parked for the fault of another.
    const retryAt = this.#limit === 1 ? -1 : this.#ready.findIndex(({ attempt }) => attempt > 1)
    if (retryAt < 0 && this.#ready.length < this.#limit && first.receivedAtMs > dueMs) return undefined
    // A record that arrives during a hold may have been leased just before it, so the broker must confirm that one too.
    if (!this.#mayBeHeld && this.#tickedAtMs < this.#informedAtMs + FRESH_MS)
      return this.#ready.splice(0, retryAt < 0 ? this.#limit : Math.min(Math.max(1, retryAt), this.#limit))
    this.#extend(first.delivery as Delivery, this.#tickedAtMs)
    this.#awaitedId = this.#lastId
    return undefined
  }

  /** Sends outcomes. While a delivery has an ack in flight and records in progress, its finished records wait for the next ack. */
  report(leases: readonly Lease[], nowMs: number, hasEnded = false): void {
    for (let from = 0, to = 1; from < leases.length; to++) {
      const first = leases[from] as Lease
      const delivery = first.delivery as Delivery
      if (leases[to]?.delivery === delivery) continue
      const run = leases.slice(from, to)
      if (first.outcome === DONE) delivery.done.push(...run)
      else this.#request(delivery, run, ackOf(delivery.token, run, first.outcome as Outcome), nowMs)
      for (const lease of run) this.#detach(lease, nowMs)
      from = to
      if (delivery.isAcking) continue
      if (hasEnded) this.#ackSoon(delivery, nowMs)
      else this.#ackDone(delivery, nowMs)
    }
  }

  finish(leases: readonly Lease[]): void {
    for (const lease of leases) if (this.#held.get(lease.id) === lease) this.#held.delete(lease.id)
  }

  releaseIdle(nowMs: number): void {
    this.#ackAllDone(nowMs)
    const idle = this.#ready.splice(0)
    this.#settle(idle, GIVEN_BACK, nowMs)
    this.finish(idle)
  }

  #receive(frame: RecordsFrame, nowMs: number): void {
    const { delivery: token = '', leaseMs = 0 } = frame
    this.#informedAtMs = nowMs
    const delivery = this.#deliveries.get(token) ?? {
      token,
      unsettled: new Set(),
      leaseMs,
      extendedAtMs: nowMs,
      done: [],
      isAcking: false,
    }
    for (const lease of Lease.allOf(frame, nowMs)) {
      const earlier = this.#held.get(lease.id)
      // A record whose lease expired while this process was blocked can arrive again. Reuse its `Lease`, so the work runs only once.
      if (earlier?.source === lease.source && earlier.outcome === undefined && !earlier.isAborted) {
        this.#detach(earlier, nowMs)
        this.#attach(earlier, delivery)
        continue
      }
      this.#attach(lease, delivery)
      if (lease.attempt > 1 && this.#withdrawDone(lease, nowMs)) this.#settle([lease], DONE, nowMs)
      else if (earlier !== undefined && earlier.outcome === undefined) this.#settle([lease], RELEASED, nowMs)
      else {
        this.#held.set(lease.id, lease)
        this.#ready.push(lease)
      }
    }
  }

  /** Removes a redelivered record from a pending `done` ack, which the broker will refuse. Returns whether there was such an ack. */
  #withdrawDone({ id, source }: Lease, nowMs: number): boolean {
    this.#ackAllDone(nowMs)
    for (const request of this.#unconfirmed.values()) {
      const done = request.leases.find(
        (each) => each.id === id && each.source === source && each.outcome === DONE,
      )
      if (done === undefined) continue
      request.leases = request.leases.filter((each) => each !== done)
      return true
    }
    return false
  }

  #settle(leases: readonly Lease[], outcome: Outcome, nowMs: number): void {
    for (const lease of leases) lease.settle(outcome)
    this.report(leases, nowMs)
  }

  /** Lets handlers that end together share an ack. A broker writes the acks of a delivery one after the other. */
  #ackSoon(delivery: Delivery, nowMs: number): void {
    if (this.#due.size === 0) queueMicrotask(() => this.#ackDue(nowMs))
    this.#due.add(delivery)
  }

  #ackDue(nowMs: number): void {
    for (const delivery of this.#due) this.#ackDone(delivery, nowMs)
    this.#due.clear()
  }

  #ackDone(delivery: Delivery, nowMs: number): void {
    if (delivery.done.length === 0) return
    const done = delivery.done.splice(0)
    delivery.isAcking = true
    this.#request(delivery, done, ackOf(delivery.token, done, DONE), nowMs)
  }

  #ackAllDone(nowMs: number): void {
    for (const delivery of this.#deliveries.values()) this.#ackDone(delivery, nowMs)
  }

  #extend(delivery: Delivery, nowMs: number): void {
    delivery.extendedAtMs = nowMs
    this.#request(delivery, [], { delivery: delivery.token, extend: true }, nowMs)
  }

  #request(delivery: Delivery, leases: readonly Lease[], ack: Ack, sentAtMs: number): void {
    this.#unconfirmed.set(++this.#lastId, { delivery, leases, ack, sentAtMs })
    if (ack.holdGroup) this.#awaitedId = this.#lastId
    this.#send(this.#lastId, ack)
  }

  #send(id: number, ack: Ack): void {
    this.#link.send({ type: 'ack', id: String(id), sid: SID, ...ack })
  }

  #confirm({ id, lost, leaseMs, paused }: Extract<ServerFrame, { type: 'acked' }>, nowMs: number): void {
    const request = this.#unconfirmed.get(Number(id))
    if (request === undefined) return
    this.#unconfirmed.delete(Number(id))
    const { delivery, leases, ack } = request
    delivery.isAcking = false
    this.#ackDone(delivery, nowMs)
    if (leaseMs !== undefined) delivery.leaseMs = leaseMs
    if (ack.extend === true) this.#informedAtMs = nowMs
    if (ack.holdGroup) this.#mayBeHeld = true
    else if (ack.extend === true && paused !== true && Number(id) === this.#awaitedId) this.#mayBeHeld = false
    if (paused === true) this.releaseIdle(nowMs)
    if (lost.length === 0) return
    const ids = new Set(lost)
    if (ack.extend !== true) {
      const late = leases.filter((lease) => ids.has(lease.id) && lease.outcome === DONE)
      if (late.length > 0) this.#warnings.late(late, GONE)
      return
    }
    const gone = [...delivery.unsettled].filter((lease) => ids.has(lease.id))
    for (const lease of gone) this.#detach(lease, nowMs)
    this.#warnings.lose(gone, GONE)
    this.finish(this.#ready.filter(({ isAborted }) => isAborted))
    this.#ready = this.#ready.filter(({ isAborted }) => !isAborted)
  }

  #attach(lease: Lease, delivery: Delivery): void {
    lease.delivery = delivery
    this.#deliveries.set(delivery.token, delivery)
    delivery.unsettled.add(lease)
  }

  /** Removes the lease from its delivery, so that it is no longer extended. */
  #detach(lease: Lease, nowMs: number): void {
    const delivery = lease.delivery as Delivery
    const { token, unsettled } = delivery
    if (unsettled.delete(lease) && unsettled.size === 0) this.#deliveries.delete(token)
    if (unsettled.size === 0) this.#ackDone(delivery, nowMs)
  }

  #isInDoubt(): boolean {
    if (this.#awaitedId === 0) return false
    if ((this.#unconfirmed.keys().next().value ?? Infinity) > this.#awaitedId) this.#awaitedId = 0
    return this.#awaitedId > 0
  }
}

function ackOf(delivery: string, leases: readonly Lease[], outcome: Outcome): Ack {
  const ids = leases.map(({ id }) => id)
  if (outcome.type === 'done') return { delivery, done: ids }
  if (outcome.type === 'released')
    return {
      delivery,
      released: ids,
      delayMs: outcome.delayMs,
      ...(outcome.holdGroup && { holdGroup: true }),
    }
  return { delivery, failed: ids.map((record) => ({ record, ...outcome.failure })) }
}
