import { stripVTControlCharacters } from 'node:util'
import { parseDuration } from '../process/arguments.ts'
import { EXIT } from '../process/errors.ts'
import { durationText, printable } from '../process/output.ts'
import type { Ending } from './command-process.ts'

export interface Result {
  readonly outcome: 'done' | 'failed' | 'parked' | 'released' | 'lost'
  readonly reason?: string | undefined
  /** For `released`. */
  readonly delayMs?: number | undefined
}

/** EX_DATAERR of sysexits(3). */
const EXIT_BAD_RECORD = 65
const REASON_LENGTH_MAX = 200
/** The library shortens a longer delay to this. */
const DELAY_MS_MAX = 12 * 3_600_000
const ANSWER = /^(?:(\d+@\d+)\s+)?(done|fail|park|release)(?:\s+(.*))?$/
/** The lines that runtimes and tools print after their message: stack frames, versions and advice. */
const TRAILER =
  /^(?:\s+(?!\s|\[cause\])|[\]})]*$|Node\.js v\d|note: run with|Try .*--help|exit status \d+$|#\d+ |Stack trace:)/
/** Go's stack frames are not indented. */
const PANIC = /^(?:panic|fatal error): /

/** The result for the records that the command has not answered by itself. */
export function exitResult({ code, signal, stderr }: Ending, recordCount: number): Result {
  if (code === 0) return { outcome: 'done' }
  const ending = signal === null ? `exit code ${code}` : `killed by ${signal}`
  const message = messageIn(stderr)
  const reason = shortened(message === '' ? ending : `${ending}: ${message}`)
  if (code === EXIT.tryAgain) return { outcome: 'released', reason }
  // An exit code does not tell which record of a batch is bad.
  return { outcome: code === EXIT_BAD_RECORD && recordCount === 1 ? 'parked' : 'failed', reason }
}

/** The results in the lines that a command writes to descriptor 3. */
export class Answers {
  /** By record. Only its first line counts. */
  readonly named = new Map<string, Result>()
  readonly #ids: ReadonlySet<string>
  #unnamed: Result | undefined
  #invalid: string | undefined

  constructor(ids: readonly string[]) {
    this.#ids = new Set(ids)
  }

  /** For the records without a line. */
  get rest(): Result | undefined {
    if (this.#invalid === undefined) return this.#unnamed
    // The line may have been about any record, so exit code 0 must not acknowledge them.
    const reason = shortened(`invalid line on descriptor 3 (see synod work --help): ${this.#invalid}`)
    return { outcome: 'failed', reason }
  }

  add(lines: string): void {
    for (const line of lines.split('\n').map((each) => each.trim())) {
      if (line === '') continue
      const [, id, verb, detail] = ANSWER.exec(line) ?? []
      const result = answerResult(verb, detail)
      if (result === undefined || (id !== undefined && !this.#ids.has(id))) this.#invalid ??= line
      else if (id === undefined) this.#unnamed = result
      else if (!this.named.has(id)) this.named.set(id, result)
    }
  }
}

function answerResult(verb: string | undefined, detail: string | undefined): Result | undefined {
  if (verb === undefined) return undefined
  if (verb === 'done') return { outcome: 'done' }
  if (verb !== 'release')
    return {
      outcome: verb === 'park' ? 'parked' : 'failed',
      reason: shortened(detail ?? 'the command gave no reason'),
    }
  if (detail === undefined) return { outcome: 'released' }
  const delayMs = parseDuration(detail)
  if (delayMs === undefined) return undefined
  return {
    outcome: 'released',
    reason: `postponed by ${durationText(Math.min(delayMs, DELAY_MS_MAX))}`,
    delayMs,
  }
}

/** The last line of standard error that says something. */
function messageIn(stderr: string): string {
  const lines = stripVTControlCharacters(stderr)
    .trimEnd()
    .split(/[\r\n]/)
  const line = lines.findLast((each) => PANIC.test(each)) ?? lines.findLast((each) => !TRAILER.test(each))
  return (line ?? lines.at(-1) ?? '').trim()
}

function shortened(text: string): string {
  return printable(text.slice(0, REASON_LENGTH_MAX))
}
