// Lets the heap grow further between collections only while they are costly, and only within the memory budget.
import { constants, PerformanceObserver, type PerformanceEntry } from 'node:perf_hooks'
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'

// V8 reads these flags at each collection, so they also work in a process that was started without options.
const setGrowthPercent = flagSetter('--heap-growing-percent')
const setYoungFactor = flagSetter('--semi-space-growth-factor')

const CHECK_MS = 100

/**
 * V8 runs a full collection when the heap has grown by a percentage. Record buffers are outside the small heap but count as
 * growth. With V8's own percentage, followers spent a third of their CPU time on these collections.
 */
const GROWTH_PERCENT = { busy: 200, calm: 50, least: 10 }
/** A full collection of a small heap takes 10 to 50 ms of CPU time. */
const CALM_AFTER_MS = 1_000

/** How far the heap may grow before its next full collection. Garbage must not take it beyond half of the budget. */
export function growthPercent(sinceFullMs: number, usedBytes: number, budgetBytes: number): number {
  const wanted = sinceFullMs < CALM_AFTER_MS ? GROWTH_PERCENT.busy : GROWTH_PERCENT.calm
  const tens = Math.floor(10 * (budgetBytes / 2 / usedBytes - 1))
  return Math.max(GROWTH_PERCENT.least, Math.min(wanted, 10 * tens))
}

/** The young generation is two semi-spaces. With smaller ones, too many running requests end up in the old generation. */
const SEMI_SPACE_BYTES_MIN = 2 * 2 ** 20
const SEMI_SPACE_BUDGET_SHARE_MAX = 1 / 64
/** The fraction of time that collections of the young generation may take before it grows. */
const YOUNG_TIME_SHARE_MAX = 0.03

/** By itself, V8 doubles the young generation under any lasting load, to 32 MiB or more. Dead buffers then wait longer too. */
export function maySemiSpaceDouble(timeShare: number, semiSpaceBytes: number, budgetBytes: number): boolean {
  const affordableBytes = timeShare > YOUNG_TIME_SHARE_MAX ? budgetBytes * SEMI_SPACE_BUDGET_SHARE_MAX : 0
  return 2 * semiSpaceBytes <= Math.max(SEMI_SPACE_BYTES_MIN, affordableBytes)
}

/** Call it before the broker's code is loaded, which would grow the young generation to V8's limit. */
export function holdYoungGeneration(): void {
  setYoungFactor(1)
}

/**
 * Call it when the broker's code is loaded, because earlier collections say nothing about its work. Call `started` when the broker has
 * started: the start allocates so much between two checks that the young generation would double twice.
 */
export function paceGarbageCollection(budgetBytes: number): { readonly started: () => void } {
  const collections = new Collections()
  let hasStarted = false
  const adjust = (): void => {
    const { sinceFullMs, youngTimeShare } = collections.check()
    const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics()
    setGrowthPercent(growthPercent(sinceFullMs, heapBytes + bufferBytes, budgetBytes))
    setYoungFactor(hasStarted && maySemiSpaceDouble(youngTimeShare, semiSpaceBytes(), budgetBytes) ? 2 : 1)
  }
  adjust()
  setInterval(adjust, CHECK_MS).unref()
  return { started: () => void (hasStarted = true) }
}

function semiSpaceBytes(): number {
  const space = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')
  return space === undefined ? 0 : space.space_used_size + space.space_available_size
}

function flagSetter(flag: string): (value: number) => void {
  let current: number | undefined
  return (value) => {
    if (value !== current) setFlagsFromString(`${flag}=${(current = value)}`)
  }
}

/** The share of time is a moving average over this many checks. */
const CHECKS_AVERAGED = 20
/** A longer collection of the young generation has probably waited for a CPU, and more memory would not help. */
const YOUNG_COLLECTION_MS_MAX = 5

type Collection = PerformanceEntry & { readonly detail?: { readonly kind: number } }

/** Watches the recent garbage collections of this process. */
class Collections {
  #youngMs = 0
  #elapsedMs = CHECKS_AVERAGED * CHECK_MS
  #checkedAtMs = performance.now()
  #fullAtMs = -Infinity

  constructor() {
    new PerformanceObserver((list) => {
      for (const { detail, duration } of list.getEntries() as Collection[]) {
        if (detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR) this.#fullAtMs = performance.now()
        if (detail?.kind === constants.NODE_PERFORMANCE_GC_MINOR)
          this.#youngMs += Math.min(duration, YOUNG_COLLECTION_MS_MAX)
      }
    }).observe({ type: 'gc' })
  }

  check(): { readonly sinceFullMs: number; readonly youngTimeShare: number } {
    const nowMs = performance.now()
    this.#elapsedMs += nowMs - this.#checkedAtMs
    this.#checkedAtMs = nowMs
    const youngTimeShare = this.#youngMs / this.#elapsedMs
    this.#youngMs -= this.#youngMs / CHECKS_AVERAGED
    this.#elapsedMs -= this.#elapsedMs / CHECKS_AVERAGED
    return { sinceFullMs: nowMs - this.#fullAtMs, youngTimeShare }
  }
}
