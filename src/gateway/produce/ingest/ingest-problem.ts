import { SynodError } from '../../../errors.ts'
import { PROBLEMS, toProblem, type Problem } from '../../problem.ts'
import type { RequestContext } from '../../server/context.ts'
import type { Entry, Receipts } from './receipts.ts'

/** How an ingest ended. */
export interface Ending {
  /** Undefined if the body ended normally. */
  readonly error: unknown
  /** Whether the log deduplicates retried lines. */
  readonly isIdempotent: boolean
}

/**
 * Why an ingest failed, or undefined if every line has its receipt. The problem counts the receipts (`accepted`) and names the first
 * line without one. If later lines are stored, or may be, it is 'partial-append' and lists the result of each.
 */
export function ingestProblem(
  context: RequestContext,
  receipts: Receipts,
  ending: Ending,
): Problem | undefined {
  const accepted = receipts.takenCount
  const left = receipts.left()
  const [first] = left
  if (ending.error === undefined && first === undefined) return undefined
  const problemOf = (error: unknown) => toProblem(error, context.requestId, context.path, ending.isIdempotent)
  const line = first === undefined ? {} : { line: first.line }
  const lastTouched = left.findLastIndex((entry, index) => index > 0 && mayBeStored(entry))
  if (first === undefined || lastTouched === -1)
    return { ...problemOf(first?.error ?? ending.error), ...line, accepted }
  const results = left
    .slice(0, lastTouched + 1)
    .map((entry): unknown =>
      entry.receipt === undefined
        ? { problem: problemOf(entry.error ?? ending.error) }
        : JSON.parse(entry.receipt),
    )
  const partial = new SynodError(
    'partial-append',
    `Line ${first.line} was not stored, but later lines may have been.`,
    {
      hint: '`results` begins with this line. Resend the lines that have a problem there, and all lines after the last result.',
      facts: { results },
    },
  )
  return { ...problemOf(partial), ...line, accepted }
}

function mayBeStored({ receipt, error }: Entry): boolean {
  if (receipt !== undefined) return true
  return error instanceof SynodError && PROBLEMS[error.code].sideEffects === 'possible'
}
