import { hasCode, isTransient } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import type {
  Assignment,
  Failure,
  LeasedRecord,
  MemberListener,
  PartitionClaim,
} from '../../../services/groups/port/groups.ts'
import type { LeaseSettings } from '../../../services/groups/port/settings.ts'
import type { GroupPosition, RecordId } from '../../../services/groups/port/status.ts'
import type { Caller } from '../caller.ts'
import { retryFor, UNREADABLE_MS_MAX } from '../log-reads.ts'
import { creditBytesOf, granted, type Credit } from '../read/credit.ts'
import type { ReadProgress } from '../read/subscription.ts'

/** With automatic acks, sending pauses when this many sent records have no durable ack yet. */
const UNACKED_RECORDS_MAX = 1_000
/** While this many acks wait for the coordinator, the client gets no new records. */
const PENDING_ACKS_MAX = 2_000

/** A record as a group subscription sends it. */
export type GroupRecord = Pick<LeasedRecord, 'partition' | 'record' | 'attempt' | 'term'>

/** The client's proof that it holds records: a fencing token in ordered mode, or a delivery token and lease time in queue mode. */
export interface RecordLease {
  readonly source: string
  readonly fence?: number
  readonly delivery?: string
  readonly leaseMs?: number
}

/** The events that a member of an ordered group receives besides its records. */
export type MemberEvent =
  | { readonly type: 'assigned'; readonly partitions: Omit<Assignment, 'isolateBelow'>[] }
  | { readonly type: 'revoking'; readonly partitions: PartitionClaim[]; readonly inMs: number }
  | { readonly type: 'revoked'; readonly partitions: PartitionClaim[]; readonly reason: RevokeReason }
  | { readonly type: 'reset'; readonly lost: number; readonly resumeFrom: GroupPosition[] }

type RevokeReason = Parameters<MemberListener['revoked']>[1]

/** The interface that a protocol provides for one subscription to a group. */
export interface WorkerLink {
  readonly isOpen: boolean
  /** The time since the client last sent anything. */
  readonly silentMs: number
  /** Backpressure: returns undefined if records can be sent now. Otherwise wait for the promise, and call it again. */
  ready(): Promise<void> | undefined
  /** Sends records of one partition. `onReceived` is called, in order, with those that have reached the client. */
  send(
    records: readonly GroupRecord[],
    lease: RecordLease,
    onReceived: ((records: readonly RecordId[]) => void) | undefined,
  ): void
  report(event: MemberEvent): void
  /** From now on, asks the client for a sign of life and calls `tick` at least every sixth of the lease. */
  keepAlive(leaseMs: number, tick: () => void): void
  /** Charges the caller for an ack that completes no records, such as a lease extension. A client could repeat those endlessly. */
  payWrite(): void
  /** The subscription has failed. The protocol reports that to the client, and then calls `GroupSubscription.end`. */
  fail(error: unknown): void
  /** Stops the keep-alive timer, and drops the callbacks that wait for sent records to reach the client. */
  release(): void
}

export interface FencedPartition {
  readonly partition: number
  /** The fencing token of the partition's assignment. Default: that of the current assignment. */
  readonly fence?: number | undefined
}

/** A worker's acknowledgement: `positions` and `release` in ordered mode, `delivery`, `done` and `released` in a queue. */
export interface WorkerAck {
  readonly failed?:
    | readonly (RecordId & Failure & FencedPartition & { readonly isReleased?: boolean })[]
    | undefined
  readonly positions?: readonly (FencedPartition & { readonly nextOffset: number })[] | undefined
  readonly release?: readonly FencedPartition[] | undefined
  readonly delivery?: string | undefined
  readonly done?: readonly RecordId[] | undefined
  readonly released?: readonly RecordId[] | undefined
  /** How long the `released` records wait before they are delivered again. */
  readonly delayMs?: number | undefined
  readonly holdGroup?: boolean | undefined
  readonly extend?: boolean | undefined
}

export interface Acked {
  readonly lost: readonly RecordId[]
  readonly leaseMs?: number | undefined
  /** Set in the reply to a lease extension if the group is paused or held. Queue mode only. */
  readonly paused?: true | undefined
}

/**
 * What happens to unacknowledged work when a subscription ends. `detach`: the client may still be working, so its leases run on.
 * `leave`: it has stopped. `release`: it has stopped, and that work does not count as an attempt.
 */
export type WorkerEnding = 'detach' | 'leave' | 'release'

/** The part of a subscription that depends on the group's mode. */
export interface ModeConsumer {
  readonly member: string | undefined
  progress(): ReadProgress
  join?(): Promise<void>
  /** Sends records until the worker stops. */
  start(): void
  /** Called when the client announces that it is stopping. Sending of records has already stopped by then. */
  drain?(): void
  /** Sets the partitions whose records are not sent for now. Each call replaces the previous list. */
  pause?(partitions: readonly number[]): void
  /** Runs periodic checks, such as for a silent client. Called at least six times per lease period. */
  tick(): void
  /** Resolves when the ack is durable. */
  ack(ack: WorkerAck): Promise<Acked>
  /** Called once, after `join` and all acks have finished. */
  end(how: WorkerEnding): Promise<void>
}

export interface WorkerSettings {
  readonly credit: Credit
  /** A record is acknowledged when the client has received it. */
  readonly isAutoAck: boolean
}

/** The broker's state for one client of a group subscription: its flow-control credit, pending acks and lease settings. */
export class ConnectedWorker {
  readonly caller: Caller
  readonly link: WorkerLink
  readonly isAutoAck: boolean
  readonly pendingAcks = new Set<Promise<Acked>>()
  consumer: ModeConsumer | undefined
  terms: LeaseSettings = { leaseMs: Infinity, timeoutMs: null }
  /** The subscription is ending, so nothing more is reported to the client. */
  isEnding = false
  readonly #stopping = new AbortController()
  #credit: Credit
  #unackedCount = 0
  #wake: (() => void) | undefined

  constructor(caller: Caller, link: WorkerLink, { credit, isAutoAck }: WorkerSettings) {
    this.caller = caller
    this.link = link
    this.isAutoAck = isAutoAck
    this.#credit = credit
  }

  get credit(): Credit {
    return this.#credit
  }

  /** Aborts when no more records may be sent. */
  get signal(): AbortSignal {
    return this.#stopping.signal
  }

  get isOpen(): boolean {
    return !this.signal.aborted && this.link.isOpen
  }

  grant(grant: Credit): void {
    this.#credit = granted(this.#credit, grant)
    this.wake()
  }

  /**
   * Waits until records may be sent and `isReady` holds. Returns how much may be sent, or undefined after `stop`.
   * Calls must not overlap. Call `wake` when `isReady` changes.
   */
  async allowance(isReady: () => boolean): Promise<Credit | undefined> {
    while (this.isOpen) {
      const records = Math.min(this.#credit.records, UNACKED_RECORDS_MAX - this.#unackedCount)
      const { bytes } = this.#credit
      const ready = this.link.ready()
      if (ready !== undefined) await ready
      else if (records > 0 && bytes > 0 && this.pendingAcks.size < PENDING_ACKS_MAX && isReady())
        return { records, bytes }
      else await new Promise<void>((resolve) => (this.#wake = resolve))
    }
    return undefined
  }

  /** Sends records and deducts them from the client's credit. They must be of one partition, and within the last `allowance`. */
  send(records: readonly GroupRecord[], lease: RecordLease): void {
    const bytes = records.reduce((sum, { record }) => sum + creditBytesOf(record), 0)
    this.#credit = { records: this.#credit.records - records.length, bytes: this.#credit.bytes - bytes }
    if (this.isAutoAck) this.#unackedCount += records.length
    this.link.send(records, lease, this.isAutoAck ? (ids) => void this.#autoAck(ids, lease) : undefined)
  }

  async ack(ack: WorkerAck): Promise<Acked> {
    invariant(this.consumer !== undefined, 'Acks follow the start of a subscription.')
    const pending = this.consumer.ack(ack)
    this.pendingAcks.add(pending)
    try {
      return await pending
    } finally {
      this.pendingAcks.delete(pending)
      this.wake()
    }
  }

  setTerms({ leaseMs, timeoutMs }: LeaseSettings): void {
    if (this.isEnding || (leaseMs === this.terms.leaseMs && timeoutMs === this.terms.timeoutMs)) return
    this.terms = { leaseMs, timeoutMs }
    this.link.keepAlive(leaseMs, () => this.consumer?.tick())
  }

  report(event: MemberEvent): void {
    if (!this.isEnding) this.link.report(event)
  }

  /** Ends the subscription. */
  readonly fail = (error: unknown): void => {
    if (!this.isEnding) this.link.fail(error)
  }

  /** Repeats a call while the group has no coordinator. All calls about groups are safe to repeat. */
  retry<T>(call: () => Promise<T>, signal = this.caller.service.closing): Promise<T> {
    const mayRetry = (error: unknown): boolean =>
      !signal.aborted &&
      (hasCode(error, 'outcome-unknown') || isTransient(error, 'read') || isTransient(error, 'append'))
    return retryFor(UNREADABLE_MS_MAX, this.caller.options.timers, call, mayRetry)
  }

  wake(): void {
    this.#wake?.()
    this.#wake = undefined
  }

  stop(): void {
    this.#stopping.abort()
    this.wake()
  }

  async #autoAck(records: readonly RecordId[], { delivery, fence }: RecordLease): Promise<void> {
    const { partition, offset } = records.at(-1)!
    const positions = [{ partition, fence, nextOffset: offset + 1 }]
    // Report a failed ack even while the subscription is ending, because a clean end would imply that all acks are stored.
    await this.ack(delivery === undefined ? { positions } : { delivery, done: records }).catch(
      (error: unknown) => this.link.fail(error),
    )
    this.#unackedCount -= records.length
    this.wake()
  }
}

export function idOf({ partition, record }: GroupRecord): RecordId {
  return { partition, offset: record.offset }
}
