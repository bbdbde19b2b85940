import { createHistogram } from 'node:perf_hooks'

export interface Latency {
  readonly count: number
  readonly p50Ms: number
  readonly p99Ms: number
}

/** A report covers the current window and the one before it. */
const WINDOW_MS = 30_000
const MICROS_MAX = 60_000_000

/** Two significant figures keep a histogram at about 20 kB. */
const newHistogram = () => createHistogram({ highest: MICROS_MAX, figures: 2 })

/** The distribution of a duration over the last 30 to 60 seconds. Prometheus histograms only count since the start. */
export class RecentLatency {
  readonly #nowMs: () => number
  readonly #current = newHistogram()
  readonly #previous = newHistogram()
  #window = 0

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  record(ms: number): void {
    this.#rotate()
    this.#current.record(Math.min(MICROS_MAX, Math.max(1, Math.round(ms * 1_000))))
  }

  /** Undefined if nothing was measured recently. */
  report(): Latency | undefined {
    this.#rotate()
    const both = newHistogram()
    both.add(this.#previous)
    both.add(this.#current)
    if (both.count === 0) return undefined
    return { count: both.count, p50Ms: both.percentile(50) / 1_000, p99Ms: both.percentile(99) / 1_000 }
  }

  #rotate(): void {
    const window = Math.floor(this.#nowMs() / WINDOW_MS)
    if (window === this.#window) return
    this.#previous.reset()
    if (window === this.#window + 1) this.#previous.add(this.#current)
    this.#current.reset()
    this.#window = window
  }
}
