// Adds up what the steps take of each limit, because a broker checks each step by itself. Deletions come last, so they make no room.
import { groupBy, mapConcurrently } from '../../base/collections.ts'
import { plural, withCommas } from '../../base/display/words.ts'
import { dataOf } from '../client/cluster-client.ts'
import type { EntryPath } from './file.ts'
import { READS_AT_ONCE } from './state.ts'
import type { PlannedStep, Planning } from './step.ts'

interface SharedLimit {
  readonly unit: string
  /** Undefined if there is no limit, or if the caller lacks the right to use it. */
  readonly left: number | undefined
  readonly of: 'cluster' | 'topic' | 'caller'
}

/** Adds a fault if the amounts, taken in this order, ever exceed what is left. */
export function checkTotal(
  { file, caller }: Planning,
  at: EntryPath,
  amounts: readonly number[],
  { unit, left = Infinity, of }: SharedLimit,
): void {
  let [total, peak] = [0, 0]
  for (const amount of amounts) peak = Math.max(peak, (total += amount))
  if (peak <= left) return
  const limit =
    of === 'caller'
      ? `${caller.name} may create only ${withCommas(left)} more`
      : `the ${of} has room for at most ${withCommas(left)}`
  file.fault(
    at,
    `The file adds ${plural(peak, unit)}, but ${limit}.`,
    'Declare fewer, or delete others in an earlier run.',
  )
}

/** Checks the steps for topics, groups and webhooks. */
export async function checkRoom(planning: Planning, steps: readonly PlannedStep[]): Promise<void> {
  const { cluster, caller } = planning
  const byTopic = groupBy(
    steps.filter(({ takes }) => takes !== undefined),
    ({ topic, name }) => topic ?? name,
  )
  const topics = await mapConcurrently([...byTopic], READS_AT_ONCE, async ([topic, own]) => {
    const room = await dataOf(cluster.api.GET('/v1/topics/{topic}/room', { params: { path: { topic } } }))
    checkTotal(planning, ['topics', topic, 'groups'], amountsOf(own, 'groups'), {
      unit: 'group',
      left: room.groups,
      of: 'topic',
    })
    // Replacing a webhook makes the caller its owner.
    const gained = own.filter(
      ({ kind, name }) => kind === 'webhook' && room.ownWebhookNames?.includes(name) === false,
    )
    return { room, gainedCount: gained.length }
  })
  const room = topics.find((each) => each.room.partitions !== undefined)?.room
  const check = (amounts: readonly number[], limit: SharedLimit) =>
    checkTotal(planning, ['topics'], amounts, limit)
  const partitions = amountsOf(steps, 'partitions')
  check(partitions, { unit: 'partition', left: room?.partitions, of: 'cluster' })
  check(partitions, { unit: 'partition', left: caller.remaining.partitions, of: 'caller' })
  check(amountsOf(steps, 'schemaBytes'), { unit: 'schema byte', left: room?.schemaBytes, of: 'cluster' })
  check(amountsOf(steps, 'webhooks'), { unit: 'webhook', left: room?.webhooks, of: 'cluster' })
  const gainedCounts = topics.map(({ gainedCount }) => gainedCount)
  check(gainedCounts, { unit: 'webhook', left: room?.ownWebhooks, of: 'caller' })
}

function amountsOf(steps: readonly PlannedStep[], limit: keyof NonNullable<PlannedStep['takes']>): number[] {
  return steps.map(({ takes }) => takes?.[limit] ?? 0)
}
