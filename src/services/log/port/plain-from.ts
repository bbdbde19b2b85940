// The forms of `from` that need no topic: all but a cursor.
import { cutShort } from '../../../base/display/words.ts'
import { SynodError } from '../../../base/errors.ts'
import { parsePastTime } from '../../../base/time/timestamp.ts'
import type { StartPosition } from './log.ts'

/** Where reading starts, for each partition that is read. */
export type StartPlan = ReadonlyMap<number, StartPosition>

export interface PlainContext {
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

export const CURSOR_PREFIX = 'cursor:'
const OFFSET = /^(?:0|[1-9][0-9]{0,15})$/

export function isCursor(from: string | undefined): from is string {
  return from?.startsWith(CURSOR_PREFIX) === true
}

/** Errors: 'invalid-offset'. */
export function parsePlainFrom(word: string, context: PlainContext): StartPlan {
  if (word === 'earliest' || word === 'latest') return everywhere(context, { kind: word })
  const timeMs = parsePastTime(word, context.nowMs)
  if (timeMs !== undefined) return everywhere(context, { kind: 'time', timeMs })
  if (word.startsWith('-')) return everywhere(context, { kind: 'last', count: parseCount(word) })
  if (word.includes('@')) return parsePositions(word, context, 'earliest')
  return parseSingleOffset(word, context)
}

function everywhere(context: PlainContext, position: StartPosition): StartPlan {
  return new Map(context.partitions.map((partition) => [partition, position]))
}

function parseSingleOffset(word: string, context: PlainContext): StartPlan {
  const offset = wholeNumber(word)
  if (offset === undefined) throw invalid(`'${shown(word)}' is not a valid position.`)
  if (context.partitions.length > 1) {
    throw invalid(
      `The offset ${offset} does not say which of ${context.partitions.length} partitions is meant.`,
    )
  }
  return everywhere(context, { kind: 'offset', offset })
}

export function parsePositions(
  word: string,
  context: PlainContext,
  unlisted: PlainContext['fallback'],
): StartPlan {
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
