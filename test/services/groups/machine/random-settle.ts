import type { Lease } from '../../../../src/services/groups/machine/commands.ts'
import { recordsInRuns, toRuns, type RecordOutcome } from '../../../../src/services/groups/machine/runs.ts'
import type { RecordId } from '../../../../src/services/groups/port/status.ts'
import type { Random } from '../../../support/random.ts'
import type { Settle } from './test-shard.ts'

/** Mostly one of the newest items, and sometimes a stale one. */
export function recent<T>(random: Random, items: readonly T[]): T | undefined {
  return items.at(-1 - random.integer(Math.min(items.length, random.pick([1, 3, 12]))))
}

/** A settlement, and what it means for each record. */
export function randomSettle(
  random: Random,
  lease: Lease,
): { how: Settle; outcomes: [RecordId, RecordOutcome | undefined][] } {
  const delayMs = random.pick([undefined, 0, 7_000])
  const rest = random.chance(0.6)
    ? { as: random.pick(['done', 'done', 'failed', 'released', 'abandoned'] as const), delayMs }
    : undefined
  const park = random.chance(0.1)
  const ids = recordsInRuns(lease.runs)
  const named = ids.map(() =>
    random.chance(0.4) ? random.pick(['done', 'failed', 'released'] as const) : undefined,
  )
  const namedAs = (as: string) => ids.filter((_, index) => named[index] === as)
  const nack = namedAs('failed').map((id) => ({ ...id, delayMs, park }))
  return {
    how: {
      ack: toRuns(namedAs('done')),
      release: toRuns(namedAs('released')),
      delayMs,
      nack,
      rest,
      extend: random.chance(0.4),
    },
    outcomes: named.map((as, index) => [
      ids[index]!,
      as === undefined ? rest : { as, delayMs, park: as === 'failed' && park },
    ]),
  }
}
