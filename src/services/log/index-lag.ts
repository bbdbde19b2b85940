import { SynodError } from '../../base/errors.ts'
import { sleep, type Timers } from '../../base/time/clock.ts'

const RETRY_DELAYS_MS = [5, 20, 75, 300, 600]

/**
 * Repeats a read of committed records while it finds nothing. A batch reaches the index only after the disk's pending
 * writes, and the tail cache may have evicted it before then. Error: 'replica-behind', if the disk stalls for a second.
 */
export async function onceIndexed<Item>(
  clock: Timers,
  read: () => Promise<readonly Item[]>,
): Promise<readonly Item[]> {
  for (let attempt = 0; ; attempt++) {
    const found = await read()
    if (found.length > 0) return found
    const delayMs = RETRY_DELAYS_MS[attempt]
    if (delayMs === undefined)
      throw new SynodError(
        'replica-behind',
        'The records are committed, but this broker’s disk has not stored them yet.',
        {
          retryAfterMs: 1_000,
        },
      )
    await sleep(clock, delayMs)
  }
}
