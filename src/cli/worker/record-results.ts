import type { GroupBatch, GroupRecord, LeaseLost } from '../../../clients/typescript/src/client.ts'
import { jsonLine } from '../../base/json-line.ts'
import { idOf } from './command-input.ts'
import { Answers, type Result } from './command-outcome.ts'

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
  /** In an ordered group, whose records have a fence, the records after one that is not done come again. */
  #isBehind = false

  constructor(records: GroupBatch, stop: AbortSignal, report: Report) {
    this.records = records
    this.answers = new Answers(records.map(idOf))
    this.#open = new Set(records)
    this.#stop = stop
    this.#report = report
  }

  get open(): GroupRecord[] {
    return [...this.#open]
  }

  /** Settles the records that have a line, so that the time limit or a crash cannot undo their work. */
  answer(lines: string): void {
    this.answers.add(lines)
    const results: [GroupRecord, Result][] = []
    for (const record of this.#open) {
      const named = this.answers.named.get(idOf(record))
      if (named === undefined || record.signal.aborted || this.#isBehind) {
        if (record.fence === undefined) continue
        break
      }
      if (named.outcome === 'done') record.done()
      results.push(this.#settle(record, named))
    }
    if (results.length > 0) this.#report(results)
  }

  /** `others` is for the records without a line. */
  end(others: Result): void {
    this.#report(
      this.open.map((record) => {
        const result = this.answers.named.get(idOf(record)) ?? others
        const aborted = abortResult(record)
        // Finished work is worth an ack even after its lease was lost.
        const isKept = aborted === undefined || (aborted.outcome === 'lost' && result.outcome === 'done')
        return this.#settle(record, this.#isBehind ? BEHIND : isKept ? result : aborted)
      }),
    )
  }

  #settle(record: GroupRecord, wanted: Result): [GroupRecord, Result] {
    // The stop may be what made the job fail.
    const result =
      wanted.outcome === 'failed' && this.#stop.aborted && !record.signal.aborted ? STOPPING : wanted
    const { outcome, reason, delayMs } = result
    this.#open.delete(record)
    this.#isBehind ||= record.fence !== undefined && outcome !== 'done'
    if (outcome === 'released') record.release({ delayMs })
    else if (outcome === 'failed' || outcome === 'parked') record.fail({ reason, park: outcome === 'parked' })
    // The library acknowledges the others together when the handler returns.
    else if (outcome === 'done' && record.signal.aborted) record.done()
    return [record, result]
  }
}

export function givenBack(reason: string): Result {
  return { outcome: 'released', reason, delayMs: 0 }
}

/** The library has already settled a record whose signal is aborted, and has warned about it. */
function abortResult({ signal }: GroupRecord): Result | undefined {
  if (!signal.aborted) return undefined
  return (signal.reason as LeaseLost).kind === 'timeout'
    ? { outcome: 'failed', reason: "stopped at the group's time limit" }
    : { outcome: 'lost', reason: 'its lease has ended' }
}

export function resultLine(record: GroupRecord, { outcome, reason }: Result, isJson: boolean): string {
  const { partition, offset, attempt } = record
  if (isJson) return jsonLine({ partition, offset, attempt, outcome, reason })
  return `${idOf(record)} ${outcome}${attempt > 1 ? ` on attempt ${attempt}` : ''}${reason === undefined ? '' : `: ${reason}`}\n`
}
