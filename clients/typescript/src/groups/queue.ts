import type { Ack, RecordsFrame, ServerFrame } from '../frames.ts'
import { SID } from '../socket.ts'
import { Lease, receivedOf, type Outcome } from './lease.ts'
import type { Mode, Send } from './mode.ts'

/** Allows for clock drift and for the time that the records were in transit. */
const USABLE_LEASE = 0.95

/** Records that share one lease. */
interface Delivery {
  readonly token: string
  readonly unsettled: Set<Lease>
  /** Infinity while an extension awaits its reply. */
  extendAtMs: number
  expiresAtMs: number
}

/** Queue mode. Leases outlive a connection, because each ack names its delivery. */
export class QueueMode implements Mode {
  /** All outcomes are sent again as soon as there is a subscription. */
  readonly isFlushed = true
  readonly #send: Send
  readonly #ready: Lease[] = []
  readonly #deliveries = new Map<string, Delivery>()
  /** Outcomes and extensions that await their `acked`, by request id. */
  readonly #unconfirmed = new Map<string, Ack>()
  readonly #extensions = new Map<string, { readonly delivery: Delivery; readonly sentAtMs: number }>()
  #lastId = 0

  constructor(send: Send) {
    this.#send = send
  }

  onFrame(frame: ServerFrame, nowMs: number): void {
    if (frame.type === 'records') this.#receive(frame, nowMs)
    else if (frame.type === 'acked') this.#confirm(frame)
    else if (frame.type === 'subscribed') {
      for (const [id, ack] of this.#unconfirmed) this.#send({ type: 'ack', id, sid: SID, ...ack })
      this.#extensions.clear()
      for (const delivery of this.#deliveries.values()) this.#extend(delivery, nowMs)
    }
  }

  onDisconnected(): void {}

  tick(nowMs: number): void {
    for (const delivery of this.#deliveries.values()) {
      if (nowMs >= delivery.expiresAtMs)
        for (const lease of delivery.unsettled) this.#lose(delivery, lease, 'it expired before a broker extended it')
      else if (nowMs >= delivery.extendAtMs) this.#extend(delivery, nowMs)
    }
  }

  /** No prefetch: a waiting record would be kept from other workers, and a crash would cost it an attempt. */
  creditFor(idleCount: number): number {
    return idleCount
  }

  take(): Lease | undefined {
    while (this.#ready[0]?.isLost === true) this.#ready.shift()
    return this.#ready.shift()
  }

  finish(): void {}

  releaseIdle(): void {
    for (const lease of this.#ready.splice(0)) lease.record.release()
  }

  #receive(frame: RecordsFrame, nowMs: number): void {
    const { delivery: token = '', leaseMs = 0 } = frame
    const delivery = this.#deliveries.get(token) ?? { token, unsettled: new Set(), ...deadlines(nowMs, leaseMs) }
    this.#deliveries.set(token, delivery)
    for (const received of receivedOf(frame)) {
      const lease: Lease = new Lease(received, (outcome) => this.#settle(delivery, lease, outcome))
      delivery.unsettled.add(lease)
      this.#ready.push(lease)
    }
  }

  #settle(delivery: Delivery, lease: Lease, outcome: Outcome): void {
    this.#remove(delivery, lease)
    const id = String(++this.#lastId)
    const ack = { delivery: delivery.token, ...ackOf(lease.id, outcome) }
    this.#unconfirmed.set(id, ack)
    this.#send({ type: 'ack', id, sid: SID, ...ack })
  }

  #extend(delivery: Delivery, nowMs: number): void {
    const id = String(++this.#lastId)
    delivery.extendAtMs = Infinity
    this.#extensions.set(id, { delivery, sentAtMs: nowMs })
    this.#send({ type: 'ack', id, sid: SID, delivery: delivery.token, extend: true })
  }

  #confirm({ id, lost, leaseMs }: Extract<ServerFrame, { type: 'acked' }>): void {
    this.#unconfirmed.delete(id)
    const extension = this.#extensions.get(id)
    if (extension === undefined) return
    this.#extensions.delete(id)
    const { delivery, sentAtMs } = extension
    if (leaseMs !== undefined) Object.assign(delivery, deadlines(sentAtMs, leaseMs))
    for (const lease of delivery.unsettled)
      if (lost.includes(lease.id)) this.#lose(delivery, lease, 'the broker did not extend it')
  }

  #lose(delivery: Delivery, lease: Lease, why: string): void {
    this.#remove(delivery, lease)
    lease.lose(why)
  }

  #remove({ token, unsettled }: Delivery, lease: Lease): void {
    if (unsettled.delete(lease) && unsettled.size === 0) this.#deliveries.delete(token)
  }
}

function deadlines(startMs: number, leaseMs: number): Pick<Delivery, 'extendAtMs' | 'expiresAtMs'> {
  return { extendAtMs: startMs + leaseMs / 3, expiresAtMs: startMs + leaseMs * USABLE_LEASE }
}

function ackOf(record: string, outcome: Outcome): Ack {
  if (outcome === 'done') return { done: [record] }
  return outcome === 'released' ? { released: [record] } : { failed: [{ record, ...outcome }] }
}
