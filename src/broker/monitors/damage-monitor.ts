import type { Conditions } from '../../base/observability/conditions.ts'
import type { Registry } from '../../replication/hosting/registry.ts'
import type { DamageReport, LogStore, RecoveredGroup } from '../../replication/storage/log-store.ts'
import type { Timers } from '../../base/time/clock.ts'
import { Ticker } from '../../base/time/ticker.ts'

/** At this rate, scrubbing 100 GiB takes four hours. */
const SCRUB_BYTES_PER_SECOND = 8 * 1024 * 1024
/** The delay before the first disk scrub, which gives the broker time to join and catch up. */
const FIRST_SCRUB_MS = 60_000

interface Parts {
  readonly store: Pick<LogStore, 'scrub'>
  readonly registry: Registry
  readonly clock: Timers
  /** The pause between two scrubs. 0 disables scrubbing. */
  readonly scrubIntervalMs: number
  readonly conditions: Conditions
  warn(message: string): void
}

/** Scrubs the store periodically, and reports corrupt entries to their replicas and to the operator. */
export class DamageMonitor {
  readonly #ticker: Ticker
  readonly #parts: Parts

  constructor(parts: Parts) {
    this.#ticker = new Ticker(parts.clock, parts.scrubIntervalMs, () => this.#scrub())
    this.#parts = parts
  }

  start(): void {
    if (this.#parts.scrubIntervalMs > 0) this.#ticker.start(FIRST_SCRUB_MS)
  }

  stop(): void {
    this.#ticker.stop()
  }

  /** Passes corruption found by a read or scrub to its replica. If that is not running yet, a later read or scrub finds it again. */
  onDamage(report: DamageReport): void {
    const { registry } = this.#parts
    const { group, entries, isStateLost } = report
    registry.replica(group)?.damaged(report)
    const [first] = entries
    if (first !== undefined) this.#warn(entries.length, `slot ${first.slot} of group ${group}`)
    else if (isStateLost) this.#warn(1, `the state record of group ${group}`)
  }

  /** Logs the corrupt entries found while loading the store. The replicas learn of them from their loaded state. */
  recovered(groups: readonly RecoveredGroup[]): void {
    const damaged = groups.flatMap((group) => group.damaged.map(({ slot }) => ({ slot, group: group.group })))
    const [first] = damaged
    if (first !== undefined) this.#warn(damaged.length, `slot ${first.slot} of group ${first.group}`)
  }

  #warn(count: number, first: string): void {
    this.#parts.conditions.set(
      'damaged-entries',
      `Found ${count} corrupt log entries (first: ${first}). There may be more. They are not served, and are repaired if another replica has them.`,
    )
  }

  async #scrub(): Promise<void> {
    try {
      const { damagedPartCount } = await this.#parts.store.scrub(SCRUB_BYTES_PER_SECOND)
      if (damagedPartCount > 0)
        this.#parts.warn(
          `Found ${damagedPartCount} corrupt checkpoint parts. Other brokers serve them until a trim replaces them.`,
        )
    } catch (error) {
      if (!this.#ticker.isStopped) this.#parts.warn(`The scrub ended early (${String(error)}).`)
    }
  }
}
