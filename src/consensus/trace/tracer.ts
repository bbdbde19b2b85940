import { Ring } from './ring.ts'

/** The most accept-phase events that a broker traces per second, over all groups. Groups that a client watches are exempt. */
const ROUTINE_EVENTS_PER_SECOND = 4_096
/** Above this many archived events on a broker (48 bytes each), a replica keeps only its last election and its newest `Chapter`. */
export const ARCHIVED_EVENTS_MAX = 65_536

/** The state that the recorders of one broker share. */
export class Tracer {
  readonly ring = new Ring()
  readonly broker: number
  readonly nowMs: () => number
  archivedCount = 0
  #budget = 0
  #refillAtMs = -Infinity

  /** `nowMs` is monotonic. */
  constructor(broker: number, nowMs: () => number) {
    this.broker = broker
    this.nowMs = nowMs
  }

  hasBudget(nowMs: number): boolean {
    if (nowMs >= this.#refillAtMs) {
      this.#refillAtMs = nowMs + 1_000
      this.#budget = ROUTINE_EVENTS_PER_SECOND
    }
    return this.#budget > 0
  }

  /** Counts one event against the broker's tracing rate limit. Returns false if this second's budget is used up. */
  spend(): boolean {
    return this.#budget-- > 0
  }
}
