import { createHistogram } from 'node:perf_hooks'
import type { Metrics } from './metrics.ts'

/** The stages that a record passes on a broker. docs/guides/monitoring.md explains how to read them. */
export const STAGES = {
  queue: 'Time that the oldest record of a batch waited to be proposed.',
  journal: 'Time to write and sync one journal batch.',
  replication: 'Time from proposal to apply at the leader (sampled).',
  apply: 'Time to apply one batch of chosen entries to the state machine.',
  append: 'Time from an append request to its receipt, including forwarding.',
  fanOut: 'Time from reading records for a subscriber to writing them to its socket.',
}

export type StageName = keyof typeof STAGES

/** Records the duration of a stage, once per batch. */
export type StageTime = (ms: number) => void

/** The recent latency of each processing stage, or undefined for a stage that did not run recently. */
export type StageLatencies = { readonly [Name in StageName]?: Latency | undefined }

export type Stages = Readonly<Record<StageName, StageTime>> & { recent(): StageLatencies }

/** The histogram bounds, in seconds. The fastest stages take tens of microseconds. */
const BUCKETS = [
  0.00002, 0.00005, 0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5,
]

export function mapStages<Value>(derive: (name: StageName) => Value): Record<StageName, Value> {
  const names = Object.keys(STAGES) as StageName[]
  return Object.fromEntries(names.map((name) => [name, derive(name)])) as Record<StageName, Value>
}

/** Discards all measurements. */
export const NO_STAGES: Stages = { ...mapStages(() => () => {}), recent: () => ({}) }

export function countStages(metrics: Metrics): Stages {
  const latencies = mapStages(() => new RecentLatency(() => performance.now()))
  const times = mapStages((name): StageTime => {
    const metric = `stage_${name.replace(/[A-Z]/, '_$&').toLowerCase()}_seconds`
    const histogram = metrics.histogram(metric, STAGES[name], BUCKETS)
    const latency = latencies[name]
    return (ms) => {
      histogram.observe(ms / 1_000)
      latency.record(ms)
    }
  })
  return { ...times, recent: () => mapStages((name) => latencies[name].report()) }
}

export interface Latency {
  readonly count: number
  readonly p50Ms: number
  readonly p99Ms: number
}

/** Latencies are collected in windows of this length. A report covers the current window and the one before it. */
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
