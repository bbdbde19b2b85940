import type { Attempt } from './attempts.ts'

/** Counts the work of a group, and explains the work that was repeated. */
export class WorkReport {
  /** Records on which a client began to work. */
  records = 0
  /** How often a client began to work on a record. Equals `records` plus all `repeats`. */
  attempts = 0
  /** How often a client completed a record that was already completed, without a seek in between. */
  doneTwice = 0
  /** The attempts after a record's first one, by the fate of the previous attempt. */
  readonly repeats = new Map<string, number>()

  /** Takes all attempts of one record. */
  add(attempts: readonly Attempt[]): void {
    let previous: Attempt | undefined
    let doneSource: string | undefined
    for (const attempt of attempts) {
      if (attempt.result === 'released') continue
      this.attempts++
      if (previous === undefined) this.records++
      else {
        const cause = previous.source === attempt.source ? causeOf(previous) : 'seek'
        this.repeats.set(cause, (this.repeats.get(cause) ?? 0) + 1)
      }
      previous = attempt
      if (attempt.result !== 'done') continue
      if (doneSource === attempt.source) this.doneTwice++
      doneSource = attempt.source
    }
  }
}

function causeOf({ cause, result, finishedMs, leaseEndMs, confirmedMs }: Attempt): string {
  if (cause !== '') return cause
  if (result !== 'done') return result
  if (finishedMs > leaseEndMs) return 'lease expired'
  return confirmedMs === Infinity ? 'ack lost' : 'ack late'
}
