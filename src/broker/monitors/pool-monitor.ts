import type { Pool } from '../../limits/pool.ts'
import type { Logger } from '../../observability/logger.ts'
import type { Metrics, Sample } from '../../observability/metrics.ts'
import type { Timers } from '../../time/clock.ts'
import { Ticker } from '../../time/ticker.ts'

const CHECK_MS = 1_000
/** A pool that is full all day gets one line per minute. */
const WARNING_MS = 60_000

/** Reports the use of all pools as metrics, and names the caller that loses in a full one. */
export function monitorPools(
  pools: () => readonly Pool[],
  { metrics, logger, clock }: { readonly metrics: Metrics; readonly logger: Logger; readonly clock: Timers },
): Ticker {
  const family = (name: string, help: string, read: (pool: Pool) => number) =>
    metrics.labelled(name, help, ['pool'], async () =>
      pools().map((pool): Sample => [[pool.name], read(pool)]),
    )
  family(
    'pool_capacity',
    'The size of a pool that callers share, in bytes or places.',
    (pool) => pool.capacity,
  )
  family('pool_used', 'How much of a pool is in use.', (pool) => pool.used)
  family('pool_evictions_total', 'Work that a pool has ended to make room.', (pool) => pool.losses.evicted)
  family(
    'pool_refusals_total',
    'Work that found no room in its caller’s share.',
    (pool) => pool.losses.refused,
  )

  const warned = new Map<Pool, { readonly atMs: number; readonly lossCount: number }>()
  return new Ticker(clock, CHECK_MS, () => {
    for (const pool of pools()) {
      const { name, capacity, losses, latestLoser } = pool
      const [nowMs, lossCount] = [clock.nowMs(), losses.evicted + losses.refused]
      const before = warned.get(pool) ?? { atMs: -Infinity, lossCount: 0 }
      if (lossCount === before.lossCount || nowMs - before.atMs < WARNING_MS) continue
      warned.set(pool, { atMs: nowMs, lossCount })
      logger.warn(
        { pool: name, capacity, losses: lossCount - before.lossCount, ...latestLoser, isAdmin: undefined },
        `A caller has used up its share of the pool '${name}', and its work is rejected or ended. Limit that caller, or give the broker more memory.`,
      )
    }
  })
}
