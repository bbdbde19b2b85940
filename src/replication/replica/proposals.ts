import type { Slot } from '../../base/ids.ts'
import { overloaded, SynodError } from '../../base/errors.ts'
import { sameBallot, type Ballot } from '../../consensus/paxos/ballot.ts'
import type { RefusalReason } from '../../consensus/paxos/effects.ts'
import type { EntryKind } from '../../consensus/paxos/state.ts'

/** The limit of queued proposals per group. Further ones fail with 'overloaded'. */
export const QUEUE_COUNT_MAX = 10_000

/** The largest entry. It must fit into a transport frame and a lane's queue, or no follower could get it or any later entry. */
export const ENTRY_BYTES_MAX = 20 * 1024 * 1024

/** The size of the queued proposals of all groups on a broker. */
export interface QueuedBytes {
  bytes: number
  readonly bytesMax: number
}

/** A pending proposal. It is queued, offered to the core, appended at a slot, and finally applied. */
export interface Waiting<Result> {
  readonly kind: EntryKind
  readonly recordCount: number
  readonly body: Uint8Array
  /** When the proposal was queued, in monotonic milliseconds like the deadline. */
  readonly queuedAtMs: number
  readonly deadlineMs: number
  resolve(outcome: { result: Result; slot: Slot }): void
  reject(error: SynodError): void
}

interface Appended<Result> {
  readonly ballot: Ballot
  readonly waiting: Waiting<Result>
}

/** The errors for proposals that were definitely not appended. */
export const REFUSALS: Record<RefusalReason, () => SynodError> = {
  'not-leader': () => new SynodError('no-leader', 'This broker does not lead the partition.'),
  'not-enough-in-sync': () =>
    new SynodError('not-enough-in-sync', 'Fewer replicas are in sync than the topic demands.', {
      retryAfterMs: 1_000,
    }),
  full: () =>
    new SynodError('overloaded', 'The partition has as much undecided work as it may.', {
      retryAfterMs: 200,
    }),
  transferring: () =>
    new SynodError('no-leader', 'The partition is about to be led by another broker.', { retryAfterMs: 200 }),
  reconfiguring: () =>
    new SynodError('no-leader', 'The replicas of the partition are about to change.', { retryAfterMs: 200 }),
  stopping: () => new SynodError('draining', 'The broker is about to stop.', { retryAfterMs: 500 }),
}

/**
 * Tracks proposals until they are applied. A proposal fails definitely only if it can no longer be chosen: it was never
 * appended, or another value was applied at its slot. Otherwise the error is 'outcome-unknown'.
 */
export class Proposals<Result> {
  readonly #queued: QueuedBytes
  #queue: Waiting<Result>[] = []
  readonly #offered = new Map<number, Waiting<Result>>()
  /** The proposals that are in the log but not applied yet. Bounded by the core's limit of undecided slots. */
  readonly #appended = new Map<Slot, Appended<Result>>()

  constructor(queued: QueuedBytes) {
    this.#queued = queued
  }

  get queuedCount(): number {
    return this.#queue.length
  }

  /** Roughly when `expire` is due. Undefined if no proposal is pending. */
  get deadlineMs(): number | undefined {
    let first = this.#queue[0]?.deadlineMs
    for (const { waiting } of this.#appended.values()) {
      first = Math.min(first ?? Infinity, waiting.deadlineMs)
      break
    }
    return first
  }

  add(waiting: Waiting<Result>): void {
    const queued = this.#queued
    const { length } = waiting.body
    if (this.#queue.length >= QUEUE_COUNT_MAX || queued.bytes + length > queued.bytesMax)
      return waiting.reject(REFUSALS.full())
    this.#queue.push(waiting)
    queued.bytes += length
  }

  takeQueue(): readonly Waiting<Result>[] {
    const taken = this.#queue
    this.#queue = []
    for (const { body } of taken) this.#queued.bytes -= body.length
    return taken
  }

  refuseQueued(error: () => SynodError): void {
    for (const waiting of this.takeQueue()) waiting.reject(error())
  }

  /** Tracks a proposal that is being passed to the core, which responds to its token with `appended` or `refused` in the same step. */
  offer(token: number, waiting: Waiting<Result>): void {
    this.#offered.set(token, waiting)
  }

  refused(token: number, reason: RefusalReason): void {
    this.#offered.get(token)?.reject(REFUSALS[reason]())
    this.#offered.delete(token)
  }

  /** Records a proposal's slot. One that got this slot under an earlier ballot fails as 'outcome-unknown': a peer may still hold it. */
  appended(token: number, slot: Slot, ballot: Ballot): void {
    const waiting = this.#offered.get(token)
    this.#offered.delete(token)
    if (waiting === undefined) return
    this.#appended
      .get(slot)
      ?.waiting.reject(outcomeUnknown('The leader changed before the write was decided.'))
    this.#appended.delete(slot)
    this.#appended.set(slot, { ballot, waiting })
  }

  /** Resolves or rejects the proposal at an applied slot. `origin` is the ballot that proposed the chosen entry. */
  applied(slot: Slot, origin: Ballot, result: Result): void {
    const appended = this.#appended.get(slot)
    if (appended === undefined) return
    this.#appended.delete(slot)
    if (sameBallot(appended.ballot, origin)) appended.waiting.resolve({ result, slot })
    // Another value was chosen at this slot, so ours can never be.
    else appended.waiting.reject(REFUSALS['not-leader']())
  }

  /** Fails the proposals up to this slot with 'outcome-unknown': a checkpoint replaced the slots, so their values cannot be learned. */
  passedOver(upTo: Slot): void {
    for (const [slot, { waiting }] of this.#appended) {
      if (slot > upTo) continue
      this.#appended.delete(slot)
      waiting.reject(outcomeUnknown('The replica fell too far behind to learn what became of the write.'))
    }
  }

  /** Rejects the proposals that have timed out. Timeouts are about equal, so only the oldest need to be checked. */
  expire(nowMs: number): void {
    while (this.#queue.length > 0 && this.#queue[0]!.deadlineMs <= nowMs) {
      const waiting = this.#queue.shift()!
      this.#queued.bytes -= waiting.body.length
      waiting.reject(overloaded('The write waited too long for the disk; nothing was stored.'))
    }
    for (const [slot, { waiting }] of this.#appended) {
      if (waiting.deadlineMs > nowMs) return
      this.#appended.delete(slot)
      waiting.reject(outcomeUnknown('The write was not decided in time; it may still be stored.'))
    }
  }

  stop(error: SynodError): void {
    this.refuseQueued(() => error)
    for (const { waiting } of this.#appended.values())
      waiting.reject(outcomeUnknown('The replica stopped before the write was decided.'))
    this.#appended.clear()
  }
}

export function entryTooLarge(byteLength: number): SynodError {
  return new SynodError(
    'batch-too-large',
    `The request needs a log entry of ${byteLength} bytes, but an entry has at most ${ENTRY_BYTES_MAX}. Nothing was stored.`,
    { hint: 'Split it into smaller requests.' },
  )
}

export function outcomeUnknown(detail: string): SynodError {
  return new SynodError('outcome-unknown', detail, {
    hint: 'If it had an Idempotency-Key, send it again with that key. Without one, a retry may be stored twice.',
  })
}
