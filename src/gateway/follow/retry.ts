import { isTransient } from '../../errors.ts'
import { sleep, type Timers } from '../../time/clock.ts'

/** So long a subscriber of whose partitions none can be read waits for it here; another broker may do better. */
export const UNREADABLE_MS_MAX = 30_000

const RETRY_FIRST_MS = 100
const RETRY_MS_MAX = 2_000

/** The pause after the n-th failure in a row, from 1: 100 ms, doubled up to 2 s. */
export function retryDelayMs(failures: number): number {
  return Math.min(RETRY_MS_MAX, RETRY_FIRST_MS * 2 ** Math.min(failures - 1, 10))
}

/** Tries again through passing errors until `patienceMs` is over; then the last error stands. */
export async function retryFor<T>(patienceMs: number, timers: Timers, attempt: () => Promise<T>): Promise<T> {
  const giveUpAtMs = timers.nowMs() + patienceMs
  for (let failures = 1; ; failures++) {
    try {
      return await attempt()
    } catch (error) {
      const delayMs = retryDelayMs(failures)
      if (!isTransient(error, 'read') || timers.nowMs() + delayMs > giveUpAtMs) throw error
      await sleep(timers, delayMs)
    }
  }
}
