import type { BrokerId } from '../../../base/ids.ts'

/** Tracks how long brokers have been down. The times are not replicated, so a new controller starts from zero. */
export class DownBrokerTracker {
  readonly #afterMs: number | undefined
  #since = new Map<BrokerId, number>()

  /** If `afterMs` is undefined, no broker is ever reported. */
  constructor(afterMs: number | undefined) {
    this.#afterMs = afterMs
  }

  /** Takes the brokers that are down now, and returns those that have been down for `afterMs`. */
  update(down: readonly BrokerId[], nowMs: number): readonly BrokerId[] {
    const afterMs = this.#afterMs
    if (afterMs === undefined) return []
    this.#since = new Map(down.map((broker) => [broker, this.#since.get(broker) ?? nowMs]))
    return down.filter((broker) => nowMs - this.#since.get(broker)! >= afterMs)
  }

  reset(): void {
    this.#since.clear()
  }
}
