import type { Pool } from '../../base/pools/pool.ts'
import type { Conditions } from '../../base/observability/conditions.ts'
import type { Metrics, Sample } from '../../base/observability/metrics.ts'
import type { Timers } from '../../base/time/clock.ts'
import { Ticker } from '../../base/time/ticker.ts'
import { ANONYMOUS_GROUP, type Holder } from '../../base/pools/holder.ts'

const CHECK_MS = 1_000
/** How long a "pool is full" message stays unchanged. It names the last caller refused or evicted, so updates could flood the log. */
const FULL_MS = 60_000

/** Reports the use of all pools as metrics, and names the caller that is evicted or refused in a full one. */
export function monitorPools(
  pools: () => readonly Pool[],
  {
    metrics,
    conditions,
    clock,
  }: { readonly metrics: Metrics; readonly conditions: Conditions; readonly clock: Timers },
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

  const latest = new Map<Pool, { readonly atMs: number; readonly lossCount: number; readonly text: string }>()
  return new Ticker(clock, CHECK_MS, () => {
    const nowMs = clock.nowMs()
    const texts = pools().flatMap((pool) => {
      const { name, losses, latestLoser } = pool
      const [before, lossCount] = [latest.get(pool), losses.evicted + losses.refused]
      if (before !== undefined && nowMs - before.atMs < FULL_MS) return before.text
      if (latestLoser === undefined || lossCount === before?.lossCount) return []
      const text = `${nameOf(latestLoser)} has used up its share of the pool '${name}', and its work is rejected or ended.`
      latest.set(pool, { atMs: nowMs, lossCount, text })
      return text
    })
    conditions.set('pool-full', texts.length === 0 ? undefined : texts.join(' '))
  })
}

/** Describes a caller for the log. Its name is quoted, because a token's subject can be any text. */
function nameOf({ group, caller }: Holder): string {
  if (group === ANONYMOUS_GROUP) return `An anonymous caller (${caller})`
  return `The caller ${JSON.stringify(caller.slice(0, 100))} of ${group.replace(':', ' ').replace('api-key', 'API key')}`
}
