import type { Timer, Timers } from '../time/clock.ts'
import { networkOf } from '../types/holder.ts'
import type { AuditEvent } from './events.ts'

export const WINDOW_MS = 60_000
/** The different refusals that one window names: of one caller, and of all callers together. */
export const KINDS_MAX = { perCaller: 20, total: 500 }

interface Tally {
  readonly event: AuditEvent
  count: number
}

const OTHER: AuditEvent = { event: 'other-refusals', outcome: 'refused', target: '*' }

/**
 * Passes on the first refusal of each kind at once, and a count of the repetitions when the minute is over. Memory and
 * output stay bounded whatever the callers send, and one caller cannot use up the room of the others.
 */
export class RefusalWindow {
  readonly #timers: Timers
  readonly #emit: (event: AuditEvent) => void
  readonly #tallies = new Map<string, Tally>()
  readonly #kindCounts = new Map<string, number>()
  #timer: Timer | undefined

  constructor(timers: Timers, emit: (event: AuditEvent) => void) {
    this.#timers = timers
    this.#emit = emit
  }

  add(event: AuditEvent): void {
    this.#timer ??= this.#timers.later(() => this.close(), WINDOW_MS)
    const { principal, address } = event
    const caller = `${principal} ${networkOf(address ?? '')}`
    const kind = `${caller} ${event.event} ${event.code} ${event.scope} ${event.target}`
    if (this.#tallies.has(kind)) return this.#count(kind, event)
    const kindCount = this.#kindCounts.get(caller) ?? 0
    if (kindCount >= KINDS_MAX.perCaller) return this.#count(caller, { ...OTHER, principal, address })
    if (this.#tallies.size >= KINDS_MAX.total) return this.#count('', OTHER)
    this.#kindCounts.set(caller, kindCount + 1)
    this.#tallies.set(kind, { event, count: 0 })
    this.#emit(event)
  }

  /** Ends the window, and emits its summaries. */
  close(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    for (const { event, count } of this.#tallies.values())
      if (count > 0) this.#emit({ ...event, requestId: undefined, count })
    this.#tallies.clear()
    this.#kindCounts.clear()
  }

  #count(kind: string, event: AuditEvent): void {
    const tally = this.#tallies.get(kind)
    if (tally === undefined) this.#tallies.set(kind, { event, count: 1 })
    else tally.count++
  }
}
