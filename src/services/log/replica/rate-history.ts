import type { BrokerId } from '../../../base/ids.ts'

/** Records are counted in intervals of this length. Interval n begins at n × INTERVAL_MS, in epoch time. */
export const INTERVAL_MS = 5_000
/** A replica remembers this many complete intervals, and the current one. */
export const INTERVALS_MAX = 180
/** After more intervals than this without records, a new series of counts starts, so that an idle partition stores no zeros. */
const GAP_MAX = 8

export function intervalAt(timeMs: number): number {
  return Math.floor(timeMs / INTERVAL_MS)
}

/** The records that one leader appended in consecutive intervals. */
export interface RateRun {
  readonly leader: BrokerId
  first: number
  readonly counts: number[]
}

/**
 * Counts the records of one partition by append time and by the leader that proposed them. Both are in the log, so all
 * replicas count alike, and a replica that catches up counts each record at its original time.
 */
export class RateHistory {
  /** All records that were appended after this time are counted. */
  readonly completeFromMs: number
  #runs: RateRun[] = []

  constructor(completeFromMs: number) {
    this.completeFromMs = completeFromMs
  }

  add(leader: BrokerId, appendedAtMs: number, recordCount: number): void {
    const interval = intervalAt(appendedAtMs)
    const run = this.#runs.at(-1)
    const gap = run?.leader === leader ? interval - lastOf(run) : -1
    if (run === undefined || gap < 0 || gap > GAP_MAX) {
      this.#runs.push({ leader, first: interval, counts: [recordCount] })
    } else {
      for (let added = 0; added < gap; added++) run.counts.push(0)
      run.counts[run.counts.length - 1]! += recordCount
    }
    if (gap !== 0) this.#expire(interval)
  }

  /** The series of record counts that have not expired as of the interval `now`. */
  runs(now: number): readonly Readonly<RateRun>[] {
    if (this.#runs.length > 0) this.#expire(now)
    return this.#runs
  }

  /** Drops the counts that are too old, and those far in the future, which come from a wrong clock. */
  #expire(now: number): void {
    const oldest = now - INTERVALS_MAX
    this.#runs = this.#runs.filter((run) => lastOf(run) >= oldest && run.first <= now + INTERVALS_MAX)
    for (const run of this.#runs) {
      if (run.first >= oldest) continue
      run.counts.splice(0, oldest - run.first)
      run.first = oldest
    }
  }
}

function lastOf({ first, counts }: RateRun): number {
  return first + counts.length - 1
}

/** Adds the per-interval record counts of `run` to `counts`, whose first element stands for the interval `first`. */
export function addRun(counts: number[], first: number, run: Pick<RateRun, 'first' | 'counts'>): void {
  const shift = run.first - first
  const end = Math.min(counts.length, shift + run.counts.length)
  for (let at = Math.max(0, shift); at < end; at++) counts[at]! += run.counts[at - shift]!
}

/**
 * Records per second over the previous interval and the current one, which is 5 to 10 seconds. A record therefore counts
 * as soon as it is stored.
 */
export function latestRate(runs: readonly Pick<RateRun, 'first' | 'counts'>[], nowMs: number): number {
  if (runs.length === 0) return 0
  const first = intervalAt(nowMs) - 1
  const counts: [number, number] = [0, 0]
  for (const run of runs) addRun(counts, first, run)
  return ((counts[0] + counts[1]) * 1_000) / (nowMs - first * INTERVAL_MS)
}
