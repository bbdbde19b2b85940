import { SynodError } from '../../../base/errors.ts'
import type { Timers } from '../../../base/time/clock.ts'
import type { FreshnessOf } from '../follow/read-level.ts'
import { resolveCursor, resolvePlan } from '../../service/read/start.ts'
import { CURSOR_PREFIX } from '../../service/read/start-position.ts'
import { findTarget, type ReadTarget, type TargetRequest } from '../follow/target.ts'
import { type LookupContext, type RequestContext } from '../server/context.ts'

/** Why an event stream cannot continue at its cursor. */
interface Reset {
  readonly reason: 'offset-trimmed' | keyof typeof RESTARTS
  readonly detail: string
  /** The number of records that the reader missed, if it is known. */
  readonly lost?: number
}

export interface EventsStart {
  readonly target: ReadTarget
  /** The next offset of each partition. */
  readonly starts: ReadonlyMap<number, number>
  readonly reset?: Reset
}

interface StartParts extends LookupContext, Pick<RequestContext, 'meter'> {
  readonly timers: Timers
  readonly freshnessOf: FreshnessOf
}

/** Errors that show that the cursor belongs to a different log. */
const RESTARTS = {
  'topic-deleted': 'The topic was deleted and created again. Its former records are gone.',
  'offset-out-of-range': 'The topic ends before the cursor, as after a restore from a backup.',
} as const

/**
 * Finds where an event stream starts. An EventSource cannot choose another cursor, so a stale cursor causes a reset to
 * the earliest record. Errors: those of `findTarget` and `resolvePlan`.
 */
export async function findEventsStart(parts: StartParts, request: TargetRequest): Promise<EventsStart> {
  const { timers, freshnessOf } = parts
  if (request.from?.startsWith(CURSOR_PREFIX) !== true) {
    const target = await findTarget(parts, request)
    return { target, starts: await resolvePlan(parts, target, timers, freshnessOf) }
  }
  try {
    const target = await findTarget(parts, request)
    const { starts, lostCount: lost } = await resolveCursor(parts, target, timers, freshnessOf)
    if (lost === 0) return { target, starts }
    const detail = `${lost === 1 ? '1 record was' : `${lost} records were`} trimmed before this stream could read them.`
    return { target, starts, reset: { reason: 'offset-trimmed', lost, detail } }
  } catch (error) {
    const reason = error instanceof SynodError ? error.code : undefined
    if (reason !== 'topic-deleted' && reason !== 'offset-out-of-range') throw error
    const start = await findEventsStart(parts, { ...request, from: 'earliest' })
    return { ...start, reset: { reason, detail: RESTARTS[reason] } }
  }
}
