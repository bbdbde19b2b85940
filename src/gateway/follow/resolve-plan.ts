import { SynodError } from '../../errors.ts'
import { invariant } from '../../types/invariant.ts'
import type { Freshness, Log, StartPosition } from '../ports.ts'
import type { Topic } from '../../types/topic.ts'
import type { StartPlan } from './start-position.ts'
import type { Timers } from '../../time/clock.ts'
import { retryFor } from './retry.ts'

/** As long as a write waits for a leader; then the client is told and may ask another broker. */
const PATIENCE_MS = 1_500
/** Partitions asked at the same time: a topic may have a thousand. */
const ASKED_AT_ONCE_MAX = 32

/**
 * The next offset of each partition in the plan. Done before the answer begins, so that 'latest' means a moment before
 * the client knows that it is subscribed, and a start that is gone gets a status of its own.
 * Errors: 'offset-trimmed', 'offset-out-of-range', 'topic-deleted', 'no-leader', 'replica-behind'.
 */
export async function resolvePlan(
  log: Log,
  topic: Topic,
  plan: StartPlan,
  timers: Timers,
  freshnessOf: (partition: number) => Freshness | undefined = () => undefined,
): Promise<ReadonlyMap<number, number>> {
  const waiting = [...plan]
  const starts = new Map<number, number>(waiting.map(([partition]) => [partition, 0]))
  const worker = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const [partition, position] = next
      starts.set(
        partition,
        await retryFor(PATIENCE_MS, timers, () =>
          startOf(log, topic, [partition, position], freshnessOf(partition)),
        ),
      )
    }
  }
  await Promise.all(Array.from({ length: Math.min(ASKED_AT_ONCE_MAX, waiting.length) }, worker))
  return starts
}

/** An offset is tried out by reading there, which is what tells that it is trimmed or was never given. */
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
  log: Log,
  topic: Topic,
  plan: StartPlan,
  timers: Timers,
  freshnessOf?: (partition: number) => Freshness | undefined,
): Promise<{ readonly starts: ReadonlyMap<number, number>; readonly lostCount: number }> {
  const starts = new Map<number, number>()
  let lostCount = 0
  // Most often nothing is lost, and all partitions are asked together; then it is one after the other.
  try {
    return { starts: await resolvePlan(log, topic, plan, timers, freshnessOf), lostCount }
  } catch (error) {
    if (trimmedTo(error) === undefined) throw error
  }
  for (const [partition, position] of plan) {
    invariant(position.kind === 'offset', 'A cursor holds offsets.')
    try {
      const found = await resolvePlan(log, topic, new Map([[partition, position]]), timers, freshnessOf)
      starts.set(partition, found.get(partition) ?? position.offset)
    } catch (error) {
      const logStart = trimmedTo(error)
      if (logStart === undefined || logStart <= position.offset) throw error
      starts.set(partition, logStart)
      lostCount += logStart - position.offset
    }
  }
  return { starts, lostCount }
}

/** The first offset that is still there, if that is what the error says. */
export function trimmedTo(error: unknown): number | undefined {
  if (!(error instanceof SynodError) || error.code !== 'offset-trimmed') return undefined
  const logStart = error.facts['logStart']
  return typeof logStart === 'number' ? logStart : undefined
}
