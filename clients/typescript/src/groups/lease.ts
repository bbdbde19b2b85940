import type { Failure, RecordsFrame } from '../frames.ts'
import type { SynodRecord } from '../records.ts'

/** A record that a consumer group has leased to this process. Only the first of `done`, `fail` and `release` counts. */
export interface GroupRecord extends SynodRecord {
  /** Starts at 1. */
  readonly attempt: number
  /** Identifies the group and the partition. A seek changes it. */
  readonly source: string
  /** In ordered mode, grows with each new owner of the partition. Another system can use it to reject a former owner. */
  readonly fence: number | undefined
  /** Aborts with LeaseLost when another worker may get the record. From then on, only an explicit `done` acknowledges it. */
  readonly signal: AbortSignal
  /** The value exactly as it is stored, or undefined for a tombstone. */
  rawValue(): Uint8Array | undefined
  /** Acknowledges the record in the background. Throws if a produce `from` this record is still running. */
  done(): void
  /** Counts the attempt. The record is delivered again, or parked after the group's `attemptsMax`. */
  fail(failure?: Failure): void
  /** Gives the record back without counting the attempt. It is delivered again at once. */
  release(): void
}

/** The reason of `GroupRecord.signal`. */
export class LeaseLost extends Error {
  override readonly name = 'LeaseLost'
}

export type Outcome = 'done' | 'released' | Failure

/** A record that has arrived, before it is handed to the application. */
export interface Received {
  readonly fields: SynodRecord & Pick<GroupRecord, 'attempt' | 'source' | 'fence'>
  readonly value: Uint8Array | undefined
  readonly sizeBytes: number
}

export function receivedOf({ records, values, sizesBytes, source = '', fence }: RecordsFrame): Received[] {
  return records.map((record, index) => ({
    fields: { ...record, attempt: record.attempt ?? 1, source, fence },
    value: values[index],
    sizeBytes: sizesBytes[index] ?? 0,
  }))
}

const DELAY_MS_MAX = 12 * 60 * 60 * 1_000
const REASON_BYTES_MAX = 200

const leases = new WeakMap<GroupRecord, Lease>()

/** One attempt at one record. */
export class Lease {
  readonly record: GroupRecord
  /** Such as `0@17`. */
  readonly id: string
  /** The produces `from` this record, by topic. */
  readonly outputs = new Map<string, { readonly request: string; readonly state: 'running' | 'stored' | 'failed' }>()
  isSettled = false
  isLost = false
  /** Runs after the outcome has been reported. */
  afterSettle: (() => void) | undefined
  readonly #report: (outcome: Outcome) => void
  readonly #abort = new AbortController()

  static of(record: GroupRecord): Lease {
    const lease = leases.get(record)
    if (lease === undefined) throw new TypeError('`from` must be a record from `consume` or `work`, and not a copy of it.')
    return lease
  }

  constructor({ fields, value }: Received, report: (outcome: Outcome) => void) {
    this.id = `${fields.partition}@${fields.offset}`
    this.#report = report
    this.record = {
      ...fields,
      signal: this.#abort.signal,
      rawValue: () => value,
      done: () => this.#settle('done'),
      fail: (failure = {}) => this.#settle(withinBounds(failure)),
      release: () => this.#settle('released'),
    }
    leases.set(this.record, this)
  }

  /** The automatic ack. A handler that has lost its lease may have returned early, so its return proves nothing. */
  complete(): void {
    if (!this.isLost) this.#settle('done')
  }

  lose(why: string): void {
    if (this.isSettled || this.isLost) return
    this.isLost = true
    this.#abort.abort(new LeaseLost(`The lease of record ${this.id} is lost: ${why}. Another worker may get the record.`))
  }

  #settle(outcome: Outcome): void {
    if (this.isSettled) return
    // The output could still fail, or be overtaken by that of the next record.
    if (outcome === 'done' && [...this.outputs.values()].some(({ state }) => state === 'running'))
      throw new Error(`The output of record ${this.id} is not stored yet. Await \`produce\` before the record is done.`)
    this.isSettled = true
    if (outcome === 'done' || !this.isLost) this.#report(outcome)
    this.afterSettle?.()
  }
}

/** An ack that the broker rejects would end the subscription. */
function withinBounds({ delayMs, reason }: Failure): Failure {
  return {
    delayMs: delayMs === undefined ? undefined : Math.min(Math.max(Math.ceil(delayMs) || 0, 0), DELAY_MS_MAX),
    reason: reason?.slice(0, new TextEncoder().encodeInto(reason, new Uint8Array(REASON_BYTES_MAX)).read),
  }
}
