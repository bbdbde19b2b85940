/** The part of `AbortSignal` that a wait needs. A real signal has it too. */
export interface WaitSignal {
  readonly aborted: boolean
  addEventListener(type: 'abort', listener: () => void): void
  removeEventListener(type: 'abort', listener: () => void): void
}

/**
 * An `AbortController` and its signal in one, for requests that are frequent and seldom aborted. In Node 20, it takes
 * microseconds to create a real signal, and again to abort it.
 */
export class LightAbortController implements WaitSignal {
  aborted = false
  readonly #listeners = new Set<() => void>()

  abort(): void {
    if (this.aborted) return
    this.aborted = true
    for (const listener of this.#listeners) listener()
  }

  addEventListener(_type: 'abort', listener: () => void): void {
    this.#listeners.add(listener)
  }

  removeEventListener(_type: 'abort', listener: () => void): void {
    this.#listeners.delete(listener)
  }
}
