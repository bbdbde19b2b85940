import { hasCode, SynodError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import { parsePastTime } from '../../../base/time/timestamp.ts'
import type { StartPosition } from '../../../services/log/port/log.ts'
import {
  CURSOR_PREFIX,
  isCursor,
  parsePlainFrom,
  parsePositions,
  type PlainContext,
  type StartPlan,
} from '../../../services/log/port/plain-from.ts'
import { decodeCursor, invalidCursor, type Cursor } from './cursor.ts'
import { requireHistory } from './history.ts'

export interface FromContext extends PlainContext {
  readonly topic: Parameters<typeof requireHistory>[0]
  /** The position in the partitions that a sparse cursor leaves out: the one that excludes no record. Default: `fallback`. */
  readonly unread?: PlainContext['fallback']
}

/** How far the clock of a client may be ahead. */
const CLOCK_SLACK_MS = 5_000

/** Parses `from` strictly, because a guessed position would silently skip or repeat records. Errors: 'invalid-offset', 'invalid-cursor'. */
export function parseFrom(text: string | undefined, context: FromContext): StartPlan {
  invariant(context.partitions.length > 0, 'A topic has at least one partition.')
  const cursor = cursorIn(text)
  return cursor === undefined
    ? parsePlainFrom(text ?? context.fallback, context)
    : cursorPositions(cursor, context)
}

/**
 * Parses `until`, which has the forms of `from`. A list of offsets ends the partitions that it leaves out at `context.fallback`. Errors:
 * 'invalid-offset', 'invalid-cursor'.
 */
export function parseUntil(text: string, context: FromContext): StartPlan {
  // A future time would resolve to the present end, and the reader would miss the records in between.
  if ((parsePastTime(text, context.nowMs) ?? 0) > context.nowMs + CLOCK_SLACK_MS)
    throw new SynodError('invalid-offset', `until=${text} lies in the future.`, {
      hint: 'A read finds its end when it starts. Use until=latest, or leave it out to follow the topic.',
    })
  try {
    return text.includes('@') ? parsePositions(text, context, context.fallback) : parseFrom(text, context)
  } catch (error) {
    // These codes tell a client to move its start, which would not help.
    if (!hasCode(error, 'topic-deleted') && !hasCode(error, 'history-lost')) throw error
    throw new SynodError('invalid-cursor', `The end of this read no longer exists. ${error.message}`, {
      hint: 'Name another end, such as until=latest.',
    })
  }
}

/** The `from` that continues at a cursor. */
export function fromCursor(cursor: string): string {
  return `${CURSOR_PREFIX}${cursor}`
}

/** Undefined unless `from` is a cursor. Errors: 'invalid-cursor'. */
export function cursorIn(from: string | undefined): Cursor | undefined {
  return isCursor(from) ? decodeCursor(from.slice(CURSOR_PREFIX.length)) : undefined
}

/**
 * Converts a cursor to start positions. Unless it is sparse, a cursor of the whole topic lacks only partitions that were added later, so
 * these start at 0. For a cursor of named partitions, a missing one is an error: no position would be safe.
 */
function cursorPositions(
  cursor: Cursor,
  { topic, partitions, fallback, unread = fallback }: FromContext,
): StartPlan {
  requireHistory(topic, cursor)
  return new Map(
    partitions.map((partition): [number, StartPosition] => {
      const offset = cursor.positions.get(partition)
      if (offset === undefined && cursor.isSparse) return [partition, { kind: unread }]
      if (offset === undefined && !cursor.isWholeTopic)
        throw invalidCursor(`The cursor has no position for partition ${partition}.`)
      return [partition, { kind: 'offset', offset: offset ?? 0 }]
    }),
  )
}
