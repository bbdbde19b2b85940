import { ERRORS } from '../../../base/error-codes.ts'
import { SynodError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import type { RecordDraft } from '../../../services/log/port/record.ts'
import { toProblem, type Problem } from '../../http/problem.ts'
import type { RequestContext } from '../../http/server/context.ts'

/** A line whose receipt has not been sent yet. */
export interface Entry {
  /** The number of its line. */
  readonly line: number
  readonly byteCount: number
  readonly draft: RecordDraft
  /** The receipt, once it is stored. */
  receipt?: string | undefined
  /** Set if the append failed or its outcome is unknown. */
  error?: unknown
}

/** Releases receipts in line order, although partitions complete in any order. */
export class Receipts {
  #entries: Entry[] = []
  #head = 0
  #byteCount = 0
  #takenCount = 0

  /** Lines that wait for their own receipt or for an earlier one. */
  get count(): number {
    return this.#entries.length - this.#head
  }

  /** The size of the waiting lines. */
  get byteCount(): number {
    return this.#byteCount
  }

  /** The number of receipts that `takeDue` has returned. */
  get takenCount(): number {
    return this.#takenCount
  }

  add(entry: Entry): void {
    this.#entries.push(entry)
    this.#byteCount += entry.byteCount
  }

  /** Removes the receipts that can be sent. Returns them as NDJSON, with the size of their source lines. */
  takeDue(): { readonly text: string; readonly byteCount: number } {
    let text = ''
    let byteCount = 0
    for (;;) {
      const entry = this.#entries[this.#head]
      if (entry?.receipt === undefined) break
      text += `${entry.receipt}\n`
      byteCount += entry.byteCount
      this.#head++
      this.#takenCount++
    }
    this.#byteCount -= byteCount
    invariant(this.#byteCount >= 0, 'The byte count is never negative.')
    // Compact only when half of the array is consumed, which amortises the copy.
    if (this.#head * 2 >= this.#entries.length) {
      this.#entries = this.#entries.slice(this.#head)
      this.#head = 0
    }
    return { text, byteCount }
  }

  /** The remaining lines. The first has no receipt. */
  left(): readonly Entry[] {
    return this.#entries.slice(this.#head)
  }
}

/** How an ingest ended. */
export interface Ending {
  /** Undefined if the body ended normally. */
  readonly error: unknown
  /** Whether the log deduplicates retried lines. */
  readonly isIdempotent: boolean
}

/**
 * Why an ingest failed, or undefined if every line has its receipt. The problem counts the receipts (`accepted`) and
 * names the first line without one. If later lines are stored, or may be, it is 'partial-append' and lists the result
 * of each.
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
  return error instanceof SynodError && ERRORS[error.code].sideEffects === 'possible'
}
