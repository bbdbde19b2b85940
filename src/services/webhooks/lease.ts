import { ignoreExpected } from '../../base/errors.ts'
import type { Timer, Timers } from '../../base/time/clock.ts'
import { LightAbortController } from '../../base/time/light-abort.ts'
import { Ticker } from '../../base/time/ticker.ts'
import type { Settled, Settlement } from '../groups/port/groups.ts'

type Settle = (settlement: Omit<Settlement, 'delivery'>) => Promise<Settled>

/** Keeps the records of one fetch leased while their requests run. */
export class RenewedLease {
  /** Aborts when the lease has run out. Requests must stop then, because the next record with the same key may be sent. */
  readonly signal = new LightAbortController()
  /** Reports records' outcomes to the coordinator. Undefined if it is unreachable; the receiver then gets those records again later. */
  readonly settle: (...settlement: Parameters<Settle>) => Promise<Settled | undefined>
  readonly #renewal: Ticker
  #expiry: Timer

  /** `leftMs` is the time remaining on the lease. */
  constructor(clock: Timers, leftMs: number, settle: Settle) {
    this.settle = (settlement) => settle(settlement).catch(ignoreExpected)
    const expireIn = (delayMs: number) => clock.later(() => this.signal.abort(), delayMs)
    this.#expiry = expireIn(leftMs)
    this.#renewal = new Ticker(clock, leftMs / 3, async () => {
      const { leaseMs } = (await this.settle({ extend: true })) ?? {}
      if (leaseMs === undefined || this.#renewal.isStopped) return
      this.#expiry.cancel()
      this.#expiry = expireIn(leaseMs)
    })
    this.#renewal.start()
  }

  end(): void {
    this.#renewal.stop()
    this.#expiry.cancel()
    this.signal.abort()
  }
}
