import { hasCode, isTransient } from '../../base/errors.ts'
import { sleep, type Timers } from '../../base/time/clock.ts'
import { matcherOf, type Selection } from '../../services/log/port/selection.ts'

// Helpers for all code that reads the log: retries, trimmed offsets and the cost of a reader.

/** A subscription fails if none of its partitions is readable for this long. The client can then try another broker. */
export const UNREADABLE_MS_MAX = 30_000
/** The bounds of a read that returns the batch at its offset, without waiting. */
export const ONE_BATCH = { recordsMax: 1, bytesMax: 1, waitMs: 0, signal: undefined } as const

const RETRY_FIRST_MS = 100
const RETRY_MS_MAX = 2_000

/** How much a reader counts against the broker's limit on partition readers: 1 per partition, plus more for its selection's memory. */
export function readerCost(partitionCount: number, selection: Selection | undefined): number {
  if (selection === undefined) return partitionCount
  const keyCount = (selection.keys?.length ?? 0) + (selection.keysBase64?.length ?? 0)
  const forSelection = Math.ceil(JSON.stringify(selection).length / 1_024) + matcherOf(selection).termCount
  return partitionCount * (1 + Math.floor(keyCount / 8)) + forSelection
}

/** Exponential backoff. `failures` counts consecutive failures, from 1. */
export function retryDelayMs(failures: number): number {
  return Math.min(RETRY_MS_MAX, RETRY_FIRST_MS * 2 ** Math.min(failures - 1, 10))
}

/** Retries a call after transient errors for up to `retryForMs`, then throws the last error. */
export async function retryFor<T>(
  retryForMs: number,
  timers: Timers,
  attempt: () => Promise<T>,
  mayRetry = (error: unknown) => isTransient(error, 'read'),
): Promise<T> {
  const giveUpAtMs = timers.nowMs() + retryForMs
  for (let failures = 1; ; failures++) {
    try {
      return await attempt()
    } catch (error) {
      const delayMs = retryDelayMs(failures)
      if (!mayRetry(error) || timers.nowMs() + delayMs > giveUpAtMs) throw error
      await sleep(timers, delayMs)
    }
  }
}

/** The log start that an 'offset-trimmed' error reports, or undefined for any other error. */
export function trimmedTo(error: unknown): number | undefined {
  const logStart = hasCode(error, 'offset-trimmed') ? error.facts['logStart'] : undefined
  return typeof logStart === 'number' ? logStart : undefined
}

/** Where a read of `fromOffset` continues if it has failed because of a trim. Rethrows any other error. */
export function offsetAfterTrim(error: unknown, fromOffset: number): number {
  const logStart = trimmedTo(error)
  // Reading again without progress would loop forever.
  if (logStart === undefined || logStart <= fromOffset) throw error
  return logStart
}
