import { REQUEST_DEADLINE_MS_MAX } from './limits.ts'

/**
 * A peer's request in progress. Few handlers use the signal, so it and its timer are created lazily. Creating them
 * eagerly took 5% of the time of a forwarded append.
 */
export class RunningRequest {
  readonly deadlineMs: number
  readonly #endMs: number
  #controller: AbortController | undefined
  #timer: NodeJS.Timeout | undefined
  #abortReason: Error | undefined

  constructor(deadlineMs: number) {
    this.deadlineMs = deadlineMs
    this.#endMs = performance.now() + Math.min(deadlineMs, REQUEST_DEADLINE_MS_MAX)
  }

  /** Aborted when the sender cancels, the lane breaks, or the deadline passes. */
  get signal(): AbortSignal {
    if (this.#controller !== undefined) return this.#controller.signal
    this.#controller = new AbortController()
    if (this.#abortReason !== undefined) this.#controller.abort(this.#abortReason)
    else
      this.#timer = setTimeout(
        () => this.abort(new Error('The deadline of the request passed.')),
        this.#endMs - performance.now(),
      ).unref()
    return this.#controller.signal
  }

  abort(reason: Error): void {
    this.#abortReason = reason
    this.end()
    this.#controller?.abort(reason)
  }

  /** Call it when the request has completed or been abandoned. */
  end(): void {
    clearTimeout(this.#timer)
  }
}
