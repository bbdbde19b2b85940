// The grace periods that pass before the controller reacts to a broker that is down, or raises the feature level.
import type { BrokerId } from '../../../base/ids.ts'
import { commonLevel } from '../machine/commands/cluster-commands.ts'
import type { Metadata } from '../machine/metadata.ts'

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

/** Decides when the controller raises the feature level automatically (docs/guides/upgrades.md). */
export class LevelRaiser {
  readonly #delayMs: number
  #candidate: { readonly level: number; readonly sinceMs: number } | undefined

  constructor(upgrade: { readonly hold: boolean; readonly delayMs: number }) {
    this.#delayMs = upgrade.hold ? Infinity : upgrade.delayMs
  }

  /** The level to raise to now, if any. A broker that is down restarts the delay, since it may be downgrading. */
  due(
    metadata: Metadata,
    voters: readonly BrokerId[],
    isVoting: (broker: BrokerId) => boolean,
    nowMs: number,
  ): number | undefined {
    const brokers = metadata.brokers()
    const level = commonLevel(brokers)
    const isComplete =
      voters.every((id) => metadata.broker(id) !== undefined) && brokers.every(({ id }) => isVoting(id))
    if (!isComplete || level <= metadata.level) this.reset()
    else if (this.#candidate?.level !== level) this.#candidate = { level, sinceMs: nowMs }
    return this.#candidate !== undefined && nowMs - this.#candidate.sinceMs >= this.#delayMs
      ? level
      : undefined
  }

  reset(): void {
    this.#candidate = undefined
  }
}
