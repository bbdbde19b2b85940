import { overloaded, type SynodError } from '../../base/errors.ts'
import type { Clock, Timer } from '../../base/time/clock.ts'
import { encodeFrame, FRAME, FRAME_HEADER_BYTES } from './codec/frames.ts'
import { GOODBYE_ID, REQUEST_DEADLINE_OFFSET } from './codec/request-codec.ts'
import type { LaneContext, LaneTuning } from './lanes/lane-context.ts'
import type { OutgoingFrame, QueueHandle } from './lanes/lane-queue.ts'
import type { OutgoingLane } from './lanes/outgoing-lane.ts'
import { OPENING_WAIT_MS_MAX } from './limits.ts'
import { PeerLost, PeerUnreachable, type PeerRequest } from './transport.ts'

type RequestLane = Pick<OutgoingLane, 'state' | 'canFit' | 'offer' | 'withdraw'>

interface Pending {
  /** The request may have reached the peer. */
  isSent: boolean
  handle: QueueHandle | undefined
  /** Clears the timers and the abort listener. */
  release(): void
  resolve(response: Uint8Array): void
  reject(error: unknown): void
}

/**
 * The in-flight requests to one peer. Each settles exactly once. A failure is `PeerUnreachable` if the request
 * never arrived, and `PeerLost` if it may have been executed.
 */
export class PendingRequests {
  readonly #lane: RequestLane
  readonly #clock: Clock
  readonly #tuning: LaneTuning
  readonly #pending = new Map<number, Pending>()
  #lastId = 0

  constructor(lane: RequestLane, { clock, tuning }: Pick<LaneContext, 'clock' | 'tuning'>) {
    this.#lane = lane
    this.#clock = clock
    this.#tuning = tuning
  }

  get count(): number {
    return this.#pending.size
  }

  /** Sends a request and resolves with its response. If too many are pending, rejects with SynodError 'overloaded' without sending. */
  send(
    request: PeerRequest,
    options: { readonly timeoutMs: number; readonly signal?: AbortSignal | undefined },
  ): Promise<Uint8Array> {
    const { signal } = options
    if (signal?.aborted === true) return Promise.reject(new PeerUnreachable('The request was cancelled.'))
    if (this.#lane.state === 'failed' || this.#lane.state === 'closed') {
      return Promise.reject(new PeerUnreachable('No lane to the broker is open.'))
    }
    if (this.#pending.size >= this.#tuning.requestsMax || !this.#lane.canFit(request.body.length)) {
      const detail = 'Too many requests to another broker are in flight.'
      return Promise.reject(overloaded(detail))
    }
    const id = ++this.#lastId
    const deadlineAtMs = this.#clock.nowMs() + options.timeoutMs
    return new Promise<Uint8Array>((resolve, reject) => {
      const timer = this.#clock.later(() => this.#giveUp(id, 'The request timed out.'), options.timeoutMs)
      const onAbort = (): void => this.#giveUp(id, 'The request was cancelled.')
      signal?.addEventListener('abort', onAbort, { once: true })
      const openingTimer = this.#lane.state === 'open' ? undefined : this.#watchOpening(id)
      const release = (): void => {
        timer.cancel()
        openingTimer?.cancel()
        signal?.removeEventListener('abort', onAbort)
      }
      const pending: Pending = { isSent: false, handle: undefined, release, resolve, reject }
      this.#pending.set(id, pending)
      pending.handle = this.#lane.offer(this.#frameOf(id, pending, request, deadlineAtMs))
    })
  }

  /** Ignores a response to a request that has already settled. */
  succeeded(id: number, body: Uint8Array): void {
    this.#settle(id)?.resolve(body)
  }

  failed(id: number, error: SynodError): void {
    if (id === GOODBYE_ID) this.#rejectAfter(Number(error.facts['lastId']))
    else this.#settle(id)?.reject(error)
  }

  /** Rejects all pending requests. Those that were sent may have been executed. */
  laneLost(detail: string): void {
    for (const id of [...this.#pending.keys()]) {
      const pending = this.#settle(id)
      if (pending === undefined) continue
      pending.reject(pending.isSent ? new PeerLost(detail) : new PeerUnreachable(detail))
    }
  }

  /** Fails the requests above `lastId`, the last one that a stopping peer received. They can safely go to another broker. */
  #rejectAfter(lastId: number): void {
    for (const [id, { isSent }] of this.#pending)
      if (isSent && id > lastId) this.#settle(id)?.reject(new PeerUnreachable('The broker has stopped.'))
  }

  #frameOf(id: number, pending: Pending, request: PeerRequest, deadlineAtMs: number): OutgoingFrame {
    const { group, kind, body } = request
    const { chunks, byteLength } = encodeFrame(group, FRAME.REQUEST, { id, deadlineMs: 0, kind, body })
    return {
      chunks,
      byteLength,
      rank: 'ordinary',
      onSend: () => {
        pending.isSent = true
        const leftMs = Math.max(0, Math.floor(deadlineAtMs - this.#clock.nowMs()))
        chunks[0]?.writeUInt32BE(Math.min(leftMs, 0xffffffff), FRAME_HEADER_BYTES + REQUEST_DEADLINE_OFFSET)
      },
      onDropped: () =>
        this.#settle(id)?.reject(new PeerUnreachable('The connection was lost before the request was sent.')),
    }
  }

  #watchOpening(id: number): Timer {
    return this.#clock.later(() => {
      if (this.#lane.state !== 'open') this.#giveUp(id, 'No lane to the broker is open.')
    }, OPENING_WAIT_MS_MAX)
  }

  #giveUp(id: number, detail: string): void {
    const pending = this.#settle(id)
    if (pending === undefined) return
    if (!pending.isSent) {
      if (pending.handle !== undefined) this.#lane.withdraw(pending.handle)
      return pending.reject(new PeerUnreachable(detail))
    }
    const cancel = encodeFrame(0, FRAME.CANCEL, { id })
    this.#lane.offer({ ...cancel, rank: 'ordinary' })
    pending.reject(new PeerLost(detail))
  }

  #settle(id: number): Pending | undefined {
    const pending = this.#pending.get(id)
    this.#pending.delete(id)
    pending?.release()
    return pending
  }
}
