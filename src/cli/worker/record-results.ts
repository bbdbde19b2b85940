import { stripVTControlCharacters } from 'node:util'
import type { GroupBatch, GroupRecord, LeaseLost } from 'synod-client'
import { jsonLine } from '../../base/json.ts'
import { durationText, parseDuration } from '../../base/time/duration.ts'
import { EXIT } from '../process/errors.ts'
import { printable } from '../process/text.ts'
import { recordId } from './command-input.ts'
import type { CommandExit } from './command-process.ts'

export interface Result {
  readonly outcome: 'done' | 'failed' | 'parked' | 'released' | 'lost'
  readonly reason?: string | undefined
  /** The delay before redelivery, if the outcome is `released`. */
  readonly delayMs?: number | undefined
}

/** The exit code with which a command parks its record at once: EX_DATAERR of sysexits(3). */
const EXIT_BAD_RECORD = 65
const REASON_LENGTH_MAX = 200
/** The longest delay for a released record. The client library shortens longer ones to this. */
const DELAY_MS_MAX = 12 * 3_600_000
const ANSWER = /^(?:(\d+@\d+)\s+)?(done|fail|park|release)(?:\s+(.*))?$/
/** The lines that runtimes and tools print after their message: stack frames, versions and advice. */
const TRAILER =
  /^(?:\s+(?!\s|\[cause\])|[\]})]*$|Node\.js v\d|note: run with|Try .*--help|exit status \d+$|#\d+ |Stack trace:)/
/** Matches the message of a Go panic. It needs its own pattern, because Go's stack frames are not indented like those of others. */
const PANIC = /^(?:panic|fatal error): /

/** Turns a command's exit status into the result for all records that it has not reported on descriptor 3. */
export function exitResult({ code, signal, stderr }: CommandExit, recordCount: number): Result {
  if (code === 0) return { outcome: 'done' }
  const ending = signal === null ? `exit code ${code}` : `killed by ${signal}`
  const message = messageIn(stderr)
  const reason = shortened(message === '' ? ending : `${ending}: ${message}`)
  if (code === EXIT.tryAgain) return { outcome: 'released', reason }
  // Park only a single record, because an exit code does not tell which record of a batch is bad.
  return { outcome: code === EXIT_BAD_RECORD && recordCount === 1 ? 'parked' : 'failed', reason }
}

/** The results in the lines that a command writes to descriptor 3. */
export class Answers {
  /** The results by record. Only the first line about a record counts. */
  readonly named = new Map<string, Result>()
  readonly #ids: ReadonlySet<string>
  #unnamed: Result | undefined
  #invalid: string | undefined

  constructor(ids: readonly string[]) {
    this.#ids = new Set(ids)
  }

  /** The result for the records that the command has not reported individually. */
  get rest(): Result | undefined {
    if (this.#invalid === undefined) return this.#unnamed
    // An invalid result line may have been about any record, so fail all unreported records, even if the command exits with 0.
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

/** The last meaningful line of standard error. */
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

export const STOPPING = givenBack('the worker is stopping')
const BEHIND = givenBack('an earlier record of its partition is not done')

export type Report = (results: readonly (readonly [GroupRecord, Result])[]) => void

/** Settles and reports each record of one run of a command, once. */
export class BatchResults {
  readonly records: GroupBatch
  readonly answers: Answers
  readonly #open: Set<GroupRecord>
  readonly #stop: AbortSignal
  readonly #report: Report
  /** Set once a record of an ordered group has not succeeded. The later records of the batch are then released for redelivery. */
  #isBehind = false

  constructor(records: GroupBatch, stop: AbortSignal, report: Report) {
    this.records = records
    this.answers = new Answers(records.map(recordId))
    this.#open = new Set(records)
    this.#stop = stop
    this.#report = report
  }

  get open(): GroupRecord[] {
    return [...this.#open]
  }

  /** Settles the records named in the command's result lines at once, so that a later timeout or crash cannot undo their work. */
  answer(lines: string): void {
    this.answers.add(lines)
    const results: [GroupRecord, Result][] = []
    for (const record of this.#open) {
      const named = this.answers.named.get(recordId(record))
      if (named === undefined || record.signal.aborted || this.#isBehind) {
        if (record.fence === undefined) continue
        break
      }
      if (named.outcome === 'done') record.done()
      results.push(this.#settle(record, named))
    }
    if (results.length > 0) this.#report(results)
  }

  /** Settles the remaining records when the command has ended. `others` is the result for those that it has not reported. */
  end(others: Result): void {
    this.#report(
      this.open.map((record) => {
        const result = this.answers.named.get(recordId(record)) ?? others
        const aborted = abortResult(record)
        // A timeout or lost lease overrides the command's result, except that a success is still acknowledged after a lost lease.
        const isKept = aborted === undefined || (aborted.outcome === 'lost' && result.outcome === 'done')
        return this.#settle(record, this.#isBehind ? BEHIND : isKept ? result : aborted)
      }),
    )
  }

  #settle(record: GroupRecord, wanted: Result): [GroupRecord, Result] {
    // While the worker is stopping, release a failed record instead, because the stop may have caused the failure.
    const result =
      wanted.outcome === 'failed' && this.#stop.aborted && !record.signal.aborted ? STOPPING : wanted
    const { outcome, reason, delayMs } = result
    this.#open.delete(record)
    this.#isBehind ||= record.fence !== undefined && outcome !== 'done'
    if (outcome === 'released') record.release({ delayMs })
    else if (outcome === 'failed' || outcome === 'parked') record.fail({ reason, park: outcome === 'parked' })
    // Acknowledge explicitly only if the record's abort signal has fired. The client library acks all others when the handler returns.
    else if (outcome === 'done' && record.signal.aborted) record.done()
    return [record, result]
  }
}

export function givenBack(reason: string): Result {
  return { outcome: 'released', reason, delayMs: 0 }
}

/** The result for a record that timed out or lost its lease. The client library has already settled it, and printed a warning. */
function abortResult({ signal }: GroupRecord): Result | undefined {
  if (!signal.aborted) return undefined
  return (signal.reason as LeaseLost).kind === 'timeout'
    ? { outcome: 'failed', reason: "stopped at the group's time limit" }
    : { outcome: 'lost', reason: 'its lease has ended' }
}

export function resultLine(record: GroupRecord, { outcome, reason }: Result, isJson: boolean): string {
  const { partition, offset, attempt } = record
  if (isJson) return jsonLine({ partition, offset, attempt, outcome, reason })
  return `${recordId(record)} ${outcome}${attempt > 1 ? ` on attempt ${attempt}` : ''}${reason === undefined ? '' : `: ${reason}`}\n`
}
