import type { Clock, Timer } from './clock.ts'

/**
 * Runs a task periodically. The interval begins when a run ends, so runs of an asynchronous task never overlap.
 * A task that fails is not scheduled again; its rejection goes to `onError`, or is unhandled without one.
 */
export class Ticker {
  readonly #clock: Pick<Clock, 'later'>
  readonly #task: () => void | Promise<void>
  readonly #onError: ((error: unknown) => void) | undefined
  /** The task may change this to choose the time of its next run. With Infinity, only `runNow` runs it. */
  intervalMs: number
  #timer: Timer | undefined
  #isRunning = false
  #isStopped = false

  constructor(
    clock: Pick<Clock, 'later'>,
    intervalMs: number,
    task: () => void | Promise<void>,
    onError?: (error: unknown) => void,
  ) {
    this.#clock = clock
    this.intervalMs = intervalMs
    this.#task = task
    this.#onError = onError
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  /** Schedules the next run, in place of one that is already scheduled. */
  start(delayMs = this.intervalMs): void {
    if (this.#isStopped) return
    this.#timer?.cancel()
    if (delayMs !== Infinity) this.#timer = this.#clock.later(() => this.runNow(), delayMs)
  }

  /** Runs the task now, unless it is already running, and periodically from then on. */
  runNow(): void {
    if (this.#isStopped || this.#isRunning) return
    const running = this.#task()
    if (!(running instanceof Promise)) return this.start()
    this.#isRunning = true
    void running.then(() => {
      this.#isRunning = false
      this.start()
    }, this.#onError)
  }

  /** Stops the ticker permanently, so a start that races with a shutdown leaves no timer behind. */
  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }
}
