import { addToSum } from '../../base/collections.ts'
import type { WaitSignal } from '../../base/time/light-abort.ts'

/** The memory that a request needs besides its body: a socket with TLS, and the buffers of both. */
export const REQUEST_BYTES = 64 * 1024

/** The owner and the webhook that a request is charged to. */
export interface QuotaUser {
  readonly owner: string
  readonly webhook: string
}

interface Waiter extends QuotaUser {
  readonly bytes: number
  resolve(giveBack: (() => void) | undefined): void
}

/**
 * Limits the memory, and so the sockets, of a broker's webhook requests. A request must fit into the free capacity minus what its owner and
 * its webhook already use. So an owner gets at most half of what other owners leave, and one webhook a third. A `Pool` would cancel running
 * requests instead, and receivers that are merely slow would then get the same records for ever.
 */
export class RequestQuota {
  readonly capacity: number
  readonly #byOwner = new Map<string, number>()
  readonly #byWebhook = new Map<string, number>()
  /** The waiters by owner, oldest first. Each webhook waits at most once. */
  readonly #waiting = new Map<string, Set<Waiter>>()
  #used = 0

  constructor(capacity: number) {
    this.capacity = capacity
  }

  get used(): number {
    return this.#used
  }

  get waitingCount(): number {
    return [...this.#waiting.values()].reduce((sum, { size }) => sum + size, 0)
  }

  /** The most bytes that the next request of this owner and webhook may reserve. */
  spareFor({ owner, webhook }: QuotaUser): number {
    return this.capacity - this.#used - (this.#byOwner.get(owner) ?? 0) - (this.#byWebhook.get(webhook) ?? 0)
  }

  /** Returns the function that gives the bytes back, or undefined if they do not fit. */
  take(user: QuotaUser, bytes: number): (() => void) | undefined {
    if (bytes > this.spareFor(user)) return undefined
    this.#book(user, bytes)
    return () => {
      this.#book(user, -bytes)
      this.#serve()
    }
  }

  /** Reserves the bytes, waiting until they fit. Resolves with the function that frees them, or undefined if the signal aborts. */
  async wait(user: QuotaUser, bytes: number, signal: WaitSignal): Promise<(() => void) | undefined> {
    if (signal.aborted) return undefined
    if (bytes <= this.spareFor(user)) return this.take(user, bytes)
    const queue = this.#waiting.get(user.owner) ?? new Set()
    this.#waiting.set(user.owner, queue)
    return new Promise((done) => {
      const resolve = (giveBack?: () => void): void => {
        signal.removeEventListener('abort', leave)
        queue.delete(waiter)
        if (queue.size === 0) this.#waiting.delete(user.owner)
        done(giveBack)
      }
      const leave = () => resolve()
      const waiter = { ...user, bytes, resolve }
      queue.add(waiter)
      signal.addEventListener('abort', leave)
    })
  }

  #serve(): void {
    for (const [owner, queue] of this.#waiting)
      for (const waiter of queue) {
        if (this.spareFor({ owner, webhook: '' }) < REQUEST_BYTES) break
        const giveBack = this.take(waiter, waiter.bytes)
        if (giveBack !== undefined) waiter.resolve(giveBack)
      }
  }

  #book({ owner, webhook }: QuotaUser, bytes: number): void {
    this.#used += bytes
    addToSum(this.#byOwner, owner, bytes)
    addToSum(this.#byWebhook, webhook, bytes)
  }
}
