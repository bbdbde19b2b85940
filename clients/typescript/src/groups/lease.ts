import type { Failure, RecordsFrame } from '../frames.ts'
import type { SynodRecord } from '../records.ts'
import { failureWithinBounds, delayWithinBounds, failureOf } from './failure.ts'

/** A record that a consumer group has leased to this process. Only the first of `done`, `fail` and `release` counts. */
export interface GroupRecord extends SynodRecord {
  /** Changes if the topic is deleted and created again, and its offsets begin at 0 again. */
  readonly topicId: string
  /** The id of a period of the topic's history. Term, partition and offset identify a record even across a recovery or a restore. */
  readonly term: string
  /** The number of this delivery attempt, from 1. */
  readonly attempt: number
  /** Identifies the group and the partition. A seek changes it. */
  readonly source: string
  /** In ordered mode, grows with each new owner of the partition. Another system can use it to reject a former owner. */
  readonly fence: number | undefined
  /** Aborts with LeaseLost when the work on this record should stop. From then on, the handler's return does not acknowledge it. */
  readonly signal: AbortSignal
  /** The value exactly as it is stored, or undefined for a tombstone. */
  rawValue(): Uint8Array | undefined
  /**
   * Acknowledges the record in the background. Throws if a produce `from` this record is still running. A record whose
   * transaction has not committed comes again instead.
   */
  done(): void
  /**
   * Counts the attempt. The record is delivered again, or parked after the group's `maxAttempts` or with `park`.
   * An error or a text is the reason, as if the handler had thrown it.
   */
  fail(failure?: Error | string | FailOptions): void
  /**
   * Gives the record back without counting the attempt. It is delivered again after `delayMs`: by default 1 s, at most 12 hours.
   * With `holdGroup`, no worker of the queue gets any record until then, which suits a 429 from an API. In an ordered group,
   * `holdGroup` throws a TypeError.
   */
  release(options?: { readonly delayMs?: number | undefined; readonly holdGroup?: boolean | undefined }): void
}

export interface FailOptions extends Omit<Failure, 'reason'> {
  /** A text, or whatever was thrown. Only 200 bytes are kept. */
  readonly reason?: unknown
}

/** The reason of `GroupRecord.signal`. */
export class LeaseLost extends Error {
  override readonly name = 'LeaseLost'
  /** `timeout`: the group's `timeoutMs` has passed. `stop`: the consumer is stopping. `lost`: any other cause. */
  readonly kind: 'lost' | 'timeout' | 'stop'

  constructor(message: string, kind: LeaseLost['kind']) {
    super(message)
    this.kind = kind
  }
}

export type Outcome =
  | { readonly type: 'done' }
  | { readonly type: 'failed'; readonly failure: Failure }
  | { readonly type: 'released'; readonly delayMs: number | undefined; readonly holdGroup?: true }

export const DONE: Outcome = { type: 'done' }
/** The outcome of records that the library releases by itself. They can be delivered again at once. */
export const GIVEN_BACK: Outcome = { type: 'released', delayMs: 0 }
/** Releases a record, to be delivered again after the broker's default delay. */
export const RELEASED: Outcome = { type: 'released', delayMs: undefined }

export function failed(failure: Failure): Outcome {
  return { type: 'failed', failure: failureWithinBounds(failure) }
}

/** In a queue: records that share one lease. */
export interface Delivery {
  readonly token: string
  readonly unsettled: Set<Lease>
  leaseMs: number
  extendedAtMs: number
  /** Finished records that are waiting to be acknowledged together in one frame. */
  readonly done: Lease[]
  /** Whether an ack for finished records of this delivery is still awaiting the broker's reply. */
  isAcking: boolean
}

/** Receives the outcome that the application gives to one record. */
export type Decide = (lease: Lease, outcome: Outcome) => void

/** The state of the latest transaction that tried to acknowledge a record, while it is running or after it has failed. */
export interface Uncommitted {
  /** The outcome (failed or released) that is reported for the record in place of an ack. */
  readonly outcome: Outcome
  /** Infinity while the transaction runs. */
  readonly endedAtMs: number
}

/** Links a `GroupRecord` to its lease. Its `signal` is created on first use, because an AbortSignal is expensive. */
class RecordHandle {
  readonly #lease: Lease

  static leaseOf(record: object): Lease {
    if (#lease in record) return record.#lease
    throw new TypeError('`from` and `done` take a record from `consume` or `work`, and not a copy of it.')
  }

  constructor(lease: Lease) {
    this.#lease = lease
  }

  get signal(): AbortSignal {
    return this.#lease.signal
  }
}

/** The client's state for one delivery attempt of one record. */
export class Lease {
  /** The record as `partition@offset`, such as `0@17`. */
  readonly id: string
  readonly partition: number
  readonly offset: number
  readonly attempt: number
  readonly source: string
  readonly sizeBytes: number
  readonly receivedAtMs: number
  /** The `produce` calls that named this record in their `from` option, by target topic. */
  outputs:
    | Map<string, { readonly request: string; readonly state: 'running' | 'stored' | 'failed' }>
    | undefined
  outcome: Outcome | undefined
  isAborted = false
  uncommitted: Uncommitted | undefined
  /** In ordered mode: the record before this one, until all earlier records of the partition are done. */
  previous: Lease | undefined
  delivery: Delivery | undefined
  /** In ordered mode: the partition's latest fencing token. A reconnect changes it. */
  fence: number | undefined
  /** The name of the group, once the application has the record. */
  group = ''
  readonly #frame: RecordsFrame
  readonly #index: number
  #hasBegun = false
  #abort: AbortController | undefined

  static of(record: GroupRecord): Lease {
    return RecordHandle.leaseOf(record)
  }

  static allOf(frame: RecordsFrame, nowMs: number): Lease[] {
    return frame.records.map((_, index) => new Lease(frame, index, nowMs))
  }

  private constructor(frame: RecordsFrame, index: number, nowMs: number) {
    const { partition, offset, attempt = 1 } = frame.records[index] as RecordsFrame['records'][number]
    this.id = `${partition}@${offset}`
    this.partition = partition
    this.offset = offset
    this.attempt = attempt
    this.source = frame.source ?? ''
    this.sizeBytes = frame.sizesBytes[index] ?? 0
    this.receivedAtMs = nowMs
    this.fence = frame.fence
    this.#frame = frame
    this.#index = index
  }

  /** The application has the record, and may still be working on it. */
  get isRunning(): boolean {
    return this.#hasBegun && this.outcome === undefined && !this.isAborted
  }

  get isBehind(): boolean {
    return this.previous !== undefined
  }

  /** In ordered mode: the nearest earlier record that is not done. */
  get unfinishedBefore(): Lease | undefined {
    let earlier = this.previous
    while (earlier?.outcome === DONE) earlier = earlier.previous
    return earlier
  }

  get signal(): AbortSignal {
    return (this.#abort ??= new AbortController()).signal
  }

  /** Marks the work as started, and creates the `GroupRecord` that is handed to the application. */
  begin(group: string, topicId: string, decide: Decide): GroupRecord {
    const settle = (outcome: Outcome): void => decide(this, outcome)
    this.#hasBegun = true
    this.group = group
    return Object.assign(new RecordHandle(this), this.#frame.records[this.#index] as SynodRecord, {
      topicId,
      term: this.#frame.records[this.#index]?.term ?? topicId,
      attempt: this.attempt,
      source: this.source,
      fence: this.#frame.fence,
      rawValue: () => this.#frame.values[this.#index],
      done: () => settle(DONE),
      fail: (failure) => settle(failed(failureOf(failure))),
      release: ({ delayMs, holdGroup } = {}) => {
        if (holdGroup && this.delivery === undefined)
          throw new TypeError(
            '`holdGroup` needs a queue. In an ordered group, a release already holds up its partition.',
          )
        settle({
          type: 'released',
          delayMs: delayWithinBounds(delayMs),
          ...(holdGroup && { holdGroup: true }),
        })
      },
    } satisfies Partial<GroupRecord>)
  }

  /** Sets the outcome once, and returns whether it did. After an abort, this worker may still finish the record, but not fail it. */
  settle(outcome: Outcome): boolean {
    if (this.outcome !== undefined || (this.isAborted && outcome !== DONE)) return false
    if (outcome === DONE) this.checkOutputs()
    this.outcome = outcome
    return true
  }

  /**
   * The outcome to report instead if the record's transaction has not committed, because only a commit may acknowledge it. A handler's
   * failure becomes a release, which costs no attempt, if the record did not cause the transaction to fail.
   */
  replacementOf({ type }: Outcome): Outcome | undefined {
    const outcome = this.uncommitted?.outcome
    return type === 'done' || (type === 'failed' && outcome?.type === 'released') ? outcome : undefined
  }

  /** Throws if a `produce` with this record as `from` is still running. It could yet fail, or be overtaken by the next record's. */
  checkOutputs(): void {
    if (this.outputs !== undefined && [...this.outputs.values()].some(({ state }) => state === 'running'))
      throw new Error(
        `The output of record ${this.id} is not stored yet. Await \`produce\` before the record is done.`,
      )
  }

  abort(why: string, kind: LeaseLost['kind'] = 'lost'): void {
    this.isAborted = true
    this.#abort ??= new AbortController()
    this.#abort.abort(
      new LeaseLost(
        `The lease of record ${this.id} has ended: ${why}. Another worker may get the record.`,
        kind,
      ),
    )
  }
}
