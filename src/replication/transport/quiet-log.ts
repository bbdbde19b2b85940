/** The transport's logger. Facts must never contain secrets, proofs or bodies. */
export interface TransportLog {
  info(message: string, facts?: Readonly<Record<string, unknown>>): void
  warn(message: string, facts?: Readonly<Record<string, unknown>>): void
}

export const QUIET_TOPICS_MAX = 1_000

/** Suppresses repeated warnings, because a rejected peer may retry for hours. */
export class QuietLog {
  readonly #log: TransportLog
  readonly #logged = new Set<string>()

  constructor(log: TransportLog) {
    this.#log = log
  }

  /** Logs once per `topic`. When too many topics are remembered, all of them are forgotten. */
  warnOnce(topic: string, message: string, facts?: Readonly<Record<string, unknown>>): void {
    if (this.#logged.has(topic)) return
    if (this.#logged.size >= QUIET_TOPICS_MAX) this.#logged.clear()
    this.#logged.add(topic)
    this.#log.warn(message, facts)
  }

  /** Allows the topic's warning to be logged again. */
  ended(topic: string): void {
    this.#logged.delete(topic)
  }
}
