import { INTERVAL_MS, intervalAt, type Run } from '../../log/replica/rate-history.ts'

/** Adds a run to `counts`, whose first element stands for the interval `first`. */
export function addRun(counts: number[], first: number, run: Pick<Run, 'first' | 'counts'>): void {
  const shift = run.first - first
  const end = Math.min(counts.length, shift + run.counts.length)
  for (let at = Math.max(0, shift); at < end; at++) counts[at]! += run.counts[at - shift]!
}

export function zeros(length: number): number[] {
  return Array.from({ length }, () => 0)
}

/**
 * Records per second over the previous interval and the current one, which is 5 to 10 seconds. A record therefore counts
 * as soon as it is stored.
 */
export function currentRate(runs: readonly Pick<Run, 'first' | 'counts'>[], nowMs: number): number {
  if (runs.length === 0) return 0
  const first = intervalAt(nowMs) - 1
  const counts: [number, number] = [0, 0]
  for (const run of runs) addRun(counts, first, run)
  return ((counts[0] + counts[1]) * 1_000) / (nowMs - first * INTERVAL_MS)
}
