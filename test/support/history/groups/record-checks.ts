import type { GroupFindings } from './anomalies.ts'
import { heldUntilMs, wasDoneBy, type Attempt } from './attempts.ts'
import type { CheckedGroup } from './operation.ts'
import type { PartitionHistory } from './partition-history.ts'

/** A broker's clock may run fast, so a client relies on only this share of a lease or delay. */
export const CLOCK_MARGIN = 0.95

/** Checks the deliveries of each record of one partition. The caller passes the records in offset order. */
export class RecordChecks {
  readonly #group: CheckedGroup
  readonly #history: PartitionHistory
  readonly #findings: GroupFindings
  /** The previous offset, by source and key. */
  readonly #lastOfKey = new Map<string, number>()

  constructor(group: CheckedGroup, history: PartitionHistory, findings: GroupFindings) {
    this.#group = group
    this.#history = history
    this.#findings = findings
  }

  check(offset: number, all: readonly Attempt[]): void {
    const { mode, order } = this.#group
    if (mode === 'queue') this.#checkExclusive(offset, all)
    for (const source of new Set(all.map((attempt) => attempt.source))) {
      const attempts = all.filter((attempt) => attempt.source === source)
      this.#checkAcks(offset, attempts)
      this.#checkCount(offset, attempts)
      if (mode === 'ordered') this.#checkPredecessor(offset, attempts)
      // A replay resets the attempts, and takes the record out of the order of its key.
      if (this.#history.replays.has(offset)) continue
      this.#checkDelays(offset, attempts)
      if (order === 'key') this.#checkKey(offset, attempts[0]!)
    }
  }

  #checkExclusive(offset: number, attempts: readonly Attempt[]): void {
    let holder: Attempt | undefined
    for (const attempt of attempts) {
      // A response that arrives after its lease has ended gives the client nothing.
      if (attempt.leaseEndMs <= attempt.receivedMs) continue
      if (holder !== undefined && attempt.receivedMs < heldUntilMs(holder))
        this.#findings.add(
          'shared-record',
          `${this.#received(offset, attempt)}, but ${holder.client} held it until ${heldUntilMs(holder)}.`,
        )
      if (holder === undefined || heldUntilMs(attempt) > heldUntilMs(holder)) holder = attempt
    }
  }

  #checkAcks(offset: number, attempts: readonly Attempt[]): void {
    const history = this.#history
    for (const { result, confirmedMs, client, rank, source } of attempts) {
      if (result !== 'done' || confirmedMs === Infinity) continue
      const again = attempts.find(({ askedMs }) => askedMs > confirmedMs)
      const later = attempts.filter((attempt) => attempt.rank > rank)
      const report = (name: 'delivered-after-ack' | 'stale-ack', attempt: Attempt): void =>
        this.#findings.add(
          name,
          `${this.#received(offset, attempt)}, but the ack of ${client} was confirmed at ${confirmedMs}.`,
        )
      if (again !== undefined) return report('delivered-after-ack', again)
      // A broker keeps nothing about a finished record, so it confirms every ack of one.
      if (later.length === 0 || wasDoneBy(later, confirmedMs)) continue
      if (!history.isExcused(offset) && !history.mayHaveEnded(source, confirmedMs))
        report('stale-ack', later[0]!)
    }
  }

  #checkCount(offset: number, attempts: readonly Attempt[]): void {
    const { mode, maxAttempts } = this.#group
    if (maxAttempts === null) return
    // An ordered group cannot know which record a crashed client was working on.
    const counted = attempts.filter((attempt) =>
      mode === 'queue' ? attempt.result === 'done' || attempt.result === 'failed' : isCountedFailure(attempt),
    )
    const rounds = 1 + (this.#history.replays.get(offset) ?? 0)
    if (counted.length > maxAttempts * rounds || attempts.some(({ number }) => number > maxAttempts))
      this.#findings.add(
        'too-many-attempts',
        `${this.#history.show(offset)} had the attempts ${attempts.map(({ number }) => number).join(', ')}.`,
      )
  }

  #checkDelays(offset: number, attempts: readonly Attempt[]): void {
    for (const { rank, finishedMs, delayMs } of attempts.filter(isCountedFailure)) {
      const retry = attempts.find((attempt) => attempt.rank > rank)
      if (retry !== undefined && retry.receivedMs < finishedMs + delayMs * CLOCK_MARGIN)
        this.#findings.add(
          'early-retry',
          `${this.#received(offset, retry)}, but it failed at ${finishedMs} with a delay of ${delayMs} ms.`,
        )
    }
  }

  #checkPredecessor(offset: number, attempts: readonly Attempt[]): void {
    const history = this.#history
    let previous = offset - 1
    while (history.gaps.has(previous)) previous--
    const isTarget = history.seeks.some(({ nextOffset }) => nextOffset > previous && nextOffset <= offset)
    if (history.isExcused(previous) || isTarget) return
    const before = this.#attemptsOf(previous, attempts[0]!.source)
    const skipping = attempts.find(
      ({ rank, receivedMs }) =>
        !wasDoneBy(before, receivedMs) &&
        !before.some((other) => other.rank === rank && other.receivedMs <= receivedMs),
    )
    if (skipping !== undefined)
      this.#findings.add(
        'skipped-record',
        `${this.#received(offset, skipping)}, but no client had finished the previous record.`,
      )
  }

  #checkKey(offset: number, first: Attempt): void {
    if (first.key === '') return
    const lane = `${first.source} ${first.key}`
    const previous = this.#lastOfKey.get(lane)
    this.#lastOfKey.set(lane, offset)
    if (previous === undefined) return
    const before = this.#attemptsOf(previous, first.source)
    const isFinished = wasDoneBy(before, first.receivedMs) || this.#history.isExcused(previous)
    if (!isFinished || before.some((attempt) => heldUntilMs(attempt) > first.receivedMs))
      this.#findings.add(
        'key-overtaken',
        `${this.#received(offset, first)}, before ${this.#history.show(previous)} of the key ${first.key} was finished.`,
      )
  }

  #attemptsOf(offset: number, source: string): readonly Attempt[] {
    return this.#history.attempts.of(offset).filter((attempt) => attempt.source === source)
  }

  #received(offset: number, { client, receivedMs }: Attempt): string {
    return `${client} received ${this.#history.show(offset)} at ${receivedMs}`
  }
}

/** A failure that arrives after the lease has no effect. */
function isCountedFailure({ result, confirmedMs, leaseEndMs }: Attempt): boolean {
  return result === 'failed' && confirmedMs <= leaseEndMs
}
