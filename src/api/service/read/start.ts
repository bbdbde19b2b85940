import { SynodError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import type { Freshness, Log, StartPosition } from '../../../services/log/port/log.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Timers } from '../../../base/time/clock.ts'
import { logOf, type LookupContext } from '../../http/server/context.ts'
import { PARTITION_BYTES, READER_SCHEDULER } from './scheduler.ts'
import { retryFor } from '../log-reads.ts'
import type { ReadTarget } from '../../http/follow/target.ts'

/** As long as a write waits for a leader. After that, the client gets an error and can try another broker. */
const RETRY_FOR_MS = 1_500
/** Limits concurrent lookups, because a topic can have a thousand partitions. */
const CONCURRENT_LOOKUPS_MAX = 32

/**
 * Resolves each start position to an offset. This happens before the response begins, so that 'latest' is fixed before
 * the client sees that it is subscribed, and an invalid start gets its own HTTP status.
 * Errors: 'offset-trimmed', 'offset-out-of-range', 'topic-deleted', 'no-leader', 'replica-behind', 'overloaded'.
 */
export async function resolvePlan(
  context: LookupContext,
  { topic, plan }: Pick<ReadTarget, 'topic' | 'plan'>,
  timers: Timers,
  freshnessOf: (partition: number) => Freshness | undefined = () => undefined,
): Promise<ReadonlyMap<number, number>> {
  const { account } = context
  const places = account.take('readers', plan.size)
  const log = logOf(context)
  const waiting = [...plan]
  const starts = new Map<number, number>(waiting.map(([partition]) => [partition, 0]))
  const worker = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const [partition, position] = next
      if (plan.size > 1) await READER_SCHEDULER.enter(PARTITION_BYTES, account.turn)
      if (places.amount === 0) throw places.pool.overloaded()
      const attempt = () => startOf(log, topic, [partition, position], freshnessOf(partition))
      starts.set(partition, await retryFor(RETRY_FOR_MS, timers, attempt))
    }
  }
  await Promise.all(Array.from({ length: Math.min(CONCURRENT_LOOKUPS_MAX, waiting.length) }, worker)).finally(
    () => places.release(),
  )
  return starts
}

/** Validates an explicit offset by reading it, which fails if it is trimmed or out of range. */
async function startOf(
  log: Log,
  topic: Topic,
  [partition, position]: readonly [number, StartPosition],
  freshness: Freshness | undefined,
): Promise<number> {
  if (position.kind !== 'offset') return log.resolve(topic, partition, position, freshness)
  await log.read({
    topic,
    partition,
    fromOffset: position.offset,
    recordsMax: 1,
    bytesMax: 1,
    waitMs: 0,
    signal: undefined,
    freshness,
  })
  return position.offset
}

/** Like `resolvePlan` for the offsets of a cursor, but skips trimmed records and counts them. */
export async function resolveCursor(
  context: LookupContext,
  { topic, plan }: Pick<ReadTarget, 'topic' | 'plan'>,
  timers: Timers,
  freshnessOf?: (partition: number) => Freshness | undefined,
): Promise<{ readonly starts: ReadonlyMap<number, number>; readonly lostCount: number }> {
  const starts = new Map<number, number>()
  let lostCount = 0
  // Usually nothing is trimmed, so try all partitions together first.
  try {
    return { starts: await resolvePlan(context, { topic, plan }, timers, freshnessOf), lostCount }
  } catch (error) {
    if (trimmedTo(error) === undefined) throw error
  }
  for (const [partition, position] of plan) {
    invariant(position.kind === 'offset', 'A cursor holds offsets.')
    try {
      await resolvePlan(context, { topic, plan: new Map([[partition, position]]) }, timers, freshnessOf)
      starts.set(partition, position.offset)
    } catch (error) {
      const logStart = trimmedTo(error)
      if (logStart === undefined || logStart <= position.offset) throw error
      starts.set(partition, logStart)
      lostCount += logStart - position.offset
    }
  }
  return { starts, lostCount }
}

/** The log start that an 'offset-trimmed' error reports, or undefined for any other error. */
export function trimmedTo(error: unknown): number | undefined {
  if (!(error instanceof SynodError) || error.code !== 'offset-trimmed') return undefined
  const logStart = error.facts['logStart']
  return typeof logStart === 'number' ? logStart : undefined
}
