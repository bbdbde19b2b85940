import { cutShort } from '../../../base/display/words.ts'
import { hasCode, SynodError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import { parsePastTime } from '../../../base/time/timestamp.ts'
import type { StartPosition } from '../../../services/log/port/log.ts'
import { decodeCursor, invalidCursor, type Cursor } from './cursor.ts'
import { requireHistory } from './history.ts'

/** Where reading starts, for each partition that is read. */
export type StartPlan = ReadonlyMap<number, StartPosition>

export interface FromContext {
  readonly topic: Parameters<typeof requireHistory>[0]
  /** The partitions that are read, not necessarily all of the topic. */
  readonly partitions: readonly number[]
  /** The default for `from`. Pages begin at the earliest record, streams at the latest. */
  readonly fallback: 'earliest' | 'latest'
  /** The cluster's time, from which an age counts back. */
  readonly nowMs: number
}

const FORMS_HINT =
  'A position is one of: an offset like 17 (one partition only, add &partition=0), 0@17,1@12 (partition@next offset, ' +
  'the others from the earliest), earliest, latest, -10 (the last 10 of each partition), ' +
  '2026-01-31T12:00:00Z or an age like 2h (the first appended at or after), cursor:… (where another read ended). Try ?from=earliest.'

/** How far the clock of a client may be ahead. */
const CLOCK_SLACK_MS = 5_000
const CURSOR_PREFIX = 'cursor:'
const OFFSET = /^(?:0|[1-9][0-9]{0,15})$/

/** Parses `from` strictly, because a guessed position would silently skip or repeat records. Errors: 'invalid-offset', 'invalid-cursor'. */
export function parseFrom(text: string | undefined, context: FromContext): StartPlan {
  invariant(context.partitions.length > 0, 'A topic has at least one partition.')
  const word = text ?? context.fallback
  if (word === 'earliest' || word === 'latest') return everywhere(context, { kind: word })
  const timeMs = parsePastTime(word, context.nowMs)
  if (timeMs !== undefined) return everywhere(context, { kind: 'time', timeMs })
  const cursor = cursorIn(word)
  if (cursor !== undefined) return cursorPositions(cursor, context)
  if (word.startsWith('-')) return everywhere(context, { kind: 'last', count: parseCount(word) })
  if (word.includes('@')) return parsePositions(word, context, 'earliest')
  return parseSingleOffset(word, context)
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

export function isCursor(from: string | undefined): from is string {
  return from?.startsWith(CURSOR_PREFIX) === true
}

/** Undefined unless `from` is a cursor. Errors: 'invalid-cursor'. */
export function cursorIn(from: string | undefined): Cursor | undefined {
  return isCursor(from) ? decodeCursor(from.slice(CURSOR_PREFIX.length)) : undefined
}

function everywhere(context: FromContext, position: StartPosition): StartPlan {
  return new Map(context.partitions.map((partition) => [partition, position]))
}

function parseSingleOffset(word: string, context: FromContext): StartPlan {
  const offset = wholeNumber(word)
  if (offset === undefined) throw invalid(`'${shown(word)}' is not a valid position.`)
  if (context.partitions.length > 1) {
    throw invalid(
      `The offset ${offset} does not say which of ${context.partitions.length} partitions is meant.`,
    )
  }
  return everywhere(context, { kind: 'offset', offset })
}

function parsePositions(word: string, context: FromContext, unlisted: FromContext['fallback']): StartPlan {
  const plan = new Map<number, StartPosition>(
    context.partitions.map((partition) => [partition, { kind: unlisted }]),
  )
  const named = new Set<number>()
  for (const position of word.split(',')) {
    const [left = '', right = '', ...more] = position.split('@')
    const partition = wholeNumber(left)
    const offset = wholeNumber(right)
    if (partition === undefined || offset === undefined || more.length > 0) {
      throw invalid(`'${shown(position)}' is not partition@offset.`)
    }
    if (!plan.has(partition))
      throw invalid(`Partition ${partition} of '${shown(position)}' is not among those read.`)
    if (named.has(partition)) throw invalid(`Partition ${partition} is named twice.`)
    named.add(partition)
    plan.set(partition, { kind: 'offset', offset })
  }
  return plan
}

/**
 * Converts a cursor to start positions. A cursor of the whole topic lacks only partitions that were added later, so these start at 0. For
 * any other cursor, a missing partition is an error: no position would be safe.
 */
function cursorPositions(cursor: Cursor, { topic, partitions }: FromContext): StartPlan {
  requireHistory(topic, cursor)
  return new Map(
    partitions.map((partition) => {
      const offset = cursor.positions.get(partition)
      if (offset === undefined && !cursor.isWholeTopic)
        throw invalidCursor(`The cursor has no position for partition ${partition}.`)
      return [partition, { kind: 'offset', offset: offset ?? 0 }]
    }),
  )
}

function parseCount(word: string): number {
  const count = wholeNumber(word.slice(1))
  if (count === undefined || count === 0)
    throw invalid(`'${shown(word)}' is not a negative integer, such as -10.`)
  return count
}

function wholeNumber(text: string): number | undefined {
  const value = OFFSET.test(text) ? Number(text) : Number.NaN
  return Number.isSafeInteger(value) ? value : undefined
}

function shown(text: string): string {
  return cutShort(text, 80)
}

function invalid(detail: string): SynodError {
  return new SynodError('invalid-offset', detail, { hint: FORMS_HINT })
}
