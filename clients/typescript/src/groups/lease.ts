import type { Failure, RecordsFrame } from '../frames.ts'
import type { SynodRecord } from '../records.ts'
import { failureWithinBounds, delayWithinBounds, failureOf } from './failure.ts'

/** A record that a consumer group has leased to this process. Only the first of `done`, `fail` and `release` counts. */
export interface GroupRecord extends SynodRecord {
  /** Changes if the topic is deleted and created again, and its offsets begin at 0 again. */
  readonly topicId: string
  /** With the partition and the offset, it names this record and no other, also after a recovery or a restore. */
  readonly term: string
  /** Starts at 1. */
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
   * Counts the attempt. The record is delivered again, or parked after the group's `attemptsMax` or with `park`.
   * An error or a text is the reason, as if the handler had thrown it.
   */
  fail(failure?: Error | string | FailOptions): void
  /** Gives the record back without counting the attempt. It is delivered again after `delayMs`: by default 1 s, at most 12 hours. */
  release(options?: { readonly delayMs?: number | undefined }): void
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
  | { readonly type: 'released'; readonly delayMs: number | undefined }

export const DONE: Outcome = { type: 'done' }
/** For records that the library gives back by itself. */
export const GIVEN_BACK: Outcome = { type: 'released', delayMs: 0 }
/** The same, after the broker's default delay. */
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
  /** The records that are done, and wait to share an ack. */
  readonly done: Lease[]
  /** An ack of such records has no reply yet. */
  isAcking: boolean
}

/** Receives the outcome that the application gives to one record. */
export type Decide = (lease: Lease, outcome: Outcome) => void

/** The latest transaction of a record, as long as none has committed. */
export interface Uncommitted {
  /** What the record gets instead of an ack. */
  readonly outcome: Outcome
  /** Infinity while the transaction runs. */
  readonly endedAtMs: number
}

/** The part of a `GroupRecord` that is not data. A signal costs more than all the rest, so it is created on first use. */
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

/** One attempt at one record, from its arrival on. */
export class Lease {
  /** Such as `0@17`. */
  readonly id: string
  readonly partition: number
  readonly offset: number
  readonly attempt: number
  readonly source: string
  readonly sizeBytes: number
  readonly receivedAtMs: number
  /** The produces `from` this record, by topic. */
  outputs:
    | Map<string, { readonly request: string; readonly state: 'running' | 'stored' | 'failed' }>
    | undefined
  outcome: Outcome | undefined
  isAborted = false
  uncommitted: Uncommitted | undefined
  /** In ordered mode: the record before this one, until all earlier records of the partition are done. */
  previous: Lease | undefined
  delivery: Delivery | undefined
  /** In ordered mode: the latest fence of the partition. A reconnect changes it. */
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

  /** Creates what the application sees. */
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
      release: ({ delayMs } = {}) => settle({ type: 'released', delayMs: delayWithinBounds(delayMs) }),
    } satisfies Partial<GroupRecord>)
  }

  /** Returns whether the outcome counts. After an abort only `done` does, because the record is no longer ours to fail. */
  settle(outcome: Outcome): boolean {
    if (this.outcome !== undefined || (this.isAborted && outcome !== DONE)) return false
    if (outcome === DONE) this.checkOutputs()
    this.outcome = outcome
    return true
  }

  /**
   * The outcome that must replace this one, if any. Only a commit acknowledges the input of a transaction. If the record is
   * not the reason why the transaction failed, the handler's error costs it no attempt either.
   */
  replacementOf({ type }: Outcome): Outcome | undefined {
    const outcome = this.uncommitted?.outcome
    return type === 'done' || (type === 'failed' && outcome?.type === 'released') ? outcome : undefined
  }

  /** A running output could still fail, or be overtaken by that of the next record. */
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
