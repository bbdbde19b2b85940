import type { Logger } from '../../base/observability/logger.ts'

export const QUIET_TOPICS_MAX = 1_000

/** Suppresses repeated warnings, because a rejected peer may retry for hours. Never log secrets, HMACs or message bodies. */
export class ThrottledLog {
  readonly #log: Pick<Logger, 'warn'>
  readonly #logged = new Set<string>()

  constructor(log: Pick<Logger, 'warn'>) {
    this.#log = log
  }

  /** Logs a warning once per `topic`, an arbitrary deduplication key. When there are too many keys, all are forgotten. */
  warnOnce(topic: string, message: string, facts: Readonly<Record<string, unknown>> = {}): void {
    if (this.#logged.has(topic)) return
    if (this.#logged.size >= QUIET_TOPICS_MAX) this.#logged.clear()
    this.#logged.add(topic)
    this.#log.warn(facts, message)
  }

  /** Allows the warning with this deduplication key to be logged again. */
  ended(topic: string): void {
    this.#logged.delete(topic)
  }
}
