import { isTransient } from '../../base/errors.ts'
import { sleep, type Timers } from '../../base/time/clock.ts'

/** A subscription fails if none of its partitions is readable for this long. The client can then try another broker. */
export const UNREADABLE_MS_MAX = 30_000

const RETRY_FIRST_MS = 100
const RETRY_MS_MAX = 2_000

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
