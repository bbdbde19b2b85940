/** The disk counts as busy while a write has been waiting this long. */
const BUSY_MS = 50
/** Background work resumes after this many pauses, so that constant load cannot starve it. */
const BUSY_PAUSES_MAX = 20

export interface BackgroundPaceOptions {
  /** Age of the oldest unsynced write. */
  readonly oldestPendingMs: () => number
  readonly schedule: (run: () => void, delayMs: number) => void
}

/** Pauses one background task so that journal writes get the disk first. */
export class BackgroundPace {
  isStopped = false
  readonly #options: BackgroundPaceOptions
  #resume: () => void = () => {}

  constructor(options: BackgroundPaceOptions) {
    this.#options = options
  }

  async pause(delayMs: number): Promise<void> {
    if (this.isStopped || delayMs < 1) return
    await new Promise<void>((resolve) => {
      this.#resume = resolve
      this.#options.schedule(resolve, delayMs)
    })
  }

  async yieldToWrites(): Promise<void> {
    for (let count = 0; count < BUSY_PAUSES_MAX && !this.isStopped; count++) {
      if (this.#options.oldestPendingMs() < BUSY_MS) return
      await this.pause(BUSY_MS)
    }
  }

  /** Ends the current pause and skips all later ones. */
  stop(): void {
    this.isStopped = true
    this.#resume()
  }
}
