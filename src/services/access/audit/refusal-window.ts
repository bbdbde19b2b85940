import type { Timer, Timers } from '../../../base/time/clock.ts'
import { ANONYMOUS_GROUP, networkOf } from '../../../base/pools/holder.ts'
import type { AuditEvent } from './events.ts'

export const WINDOW_MS = 60_000
/**
 * The most distinct refusals reported per minute. `perSource` applies to one unauthenticated address, or one operation of one principal.
 * The totals for unauthenticated (`anonymous`) and authenticated `callers` are separate, because anyone can exhaust the first.
 */
export const KINDS_MAX = { perSource: 20, anonymous: 500, callers: 5_000 }

interface Tally {
  readonly event: AuditEvent
  count: number
}

const OTHER: AuditEvent = { event: 'other-refusals', outcome: 'refused', target: '*' }

/**
 * Passes on the first refusal of each kind at once, and a count of the repetitions when the minute is over. Memory and output stay bounded
 * whatever the callers send, and one caller cannot use up the capacity of the others.
 */
export class RefusalWindow {
  readonly #timers: Timers
  readonly #emit: (event: AuditEvent) => void
  readonly #tallies = new Map<string, Tally>()
  readonly #kindCounts = new Map<string, number>()
  #totals = { anonymous: 0, callers: 0 }
  #timer: Timer | undefined

  constructor(timers: Timers, emit: (event: AuditEvent) => void) {
    this.#timers = timers
    this.#emit = emit
  }

  add(event: AuditEvent): void {
    this.#timer ??= this.#timers.later(() => this.close(), WINDOW_MS)
    const { principal, name, address } = event
    const network = networkOf(address ?? '')
    const kind = `${principal} ${name} ${network} ${event.event} ${event.code} ${event.scope} ${event.target}`
    if (this.#tallies.has(kind)) return this.#count(kind, event)
    const side = (principal ?? ANONYMOUS_GROUP) === ANONYMOUS_GROUP ? 'anonymous' : 'callers'
    const source = side === 'anonymous' ? network : `${principal} ${event.event}`
    const kindCount = this.#kindCounts.get(source) ?? 0
    if (kindCount >= KINDS_MAX.perSource)
      return this.#count(source, {
        ...OTHER,
        ...(side === 'callers' && { event: event.event }),
        principal,
        address,
      })
    if (this.#totals[side] >= KINDS_MAX[side]) {
      const isNamed =
        side === 'callers' && (this.#tallies.has(principal!) || this.#tallies.size < 2 * KINDS_MAX.callers)
      return isNamed ? this.#count(principal!, { ...OTHER, principal, address }) : this.#count('*', OTHER)
    }
    this.#totals[side]++
    this.#kindCounts.set(source, kindCount + 1)
    this.#tallies.set(kind, { event, count: 0 })
    this.#emit(event)
  }

  /** Ends the current minute of counting, and emits a summary for each refusal that was repeated. */
  close(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    for (const { event, count } of this.#tallies.values())
      if (count > 0) this.#emit({ ...event, requestId: undefined, count })
    this.#tallies.clear()
    this.#kindCounts.clear()
    this.#totals = { anonymous: 0, callers: 0 }
  }

  #count(kind: string, event: AuditEvent): void {
    const tally = this.#tallies.get(kind)
    if (tally === undefined) this.#tallies.set(kind, { event, count: 1 })
    else tally.count++
  }
}
