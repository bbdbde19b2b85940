import type { Timers } from '../../../../src/base/time/clock.ts'

interface Pending {
  readonly atMs: number
  readonly call: () => void
}

/** Time that moves only when the test says so. */
export class VirtualTimers implements Timers {
  readonly #pending = new Set<Pending>()
  #nowMs = 1_000

  get pendingCount(): number {
    return this.#pending.size
  }

  nowMs(): number {
    return this.#nowMs
  }

  later(call: () => void, delayMs: number): { cancel(): void } {
    const pending = { atMs: this.#nowMs + delayMs, call }
    this.#pending.add(pending)
    return { cancel: () => void this.#pending.delete(pending) }
  }

  /** Time passes and nothing is called, as when the process is stopped: what became due is called late. */
  standStill(forMs: number): void {
    this.#nowMs += forMs
  }

  /** Lets time pass; what is due is called in order of time, with room for promises to settle between. */
  async advance(byMs: number): Promise<void> {
    const untilMs = this.#nowMs + byMs
    for (;;) {
      await new Promise((resolve) => setImmediate(resolve))
      const [next] = [...this.#pending]
        .filter(({ atMs }) => atMs <= untilMs)
        .toSorted((a, b) => a.atMs - b.atMs)
      if (next === undefined) break
      this.#pending.delete(next)
      this.#nowMs = Math.max(this.#nowMs, next.atMs)
      next.call()
    }
    this.#nowMs = untilMs
    await new Promise((resolve) => setImmediate(resolve))
  }
}
