import { hasCode, SynodError } from '../../../base/errors.ts'
import type { Topic } from '../../../base/topic.ts'
import type { AppendReceipt } from '../../../services/log/port/log.ts'
import type { Caller, Need } from '../caller.ts'
import { findOrCreateTopic } from '../topics.ts'
import { authorizeKeys, isKeyProducer } from './key-producers.ts'
import type { AppendPlan, PlacedDraft, PlanPart } from './plan.ts'

/** How long the service waits beyond the log's own timeout. */
export const DEADLINE_GRACE_MS = 1_000

/** The result of appending to one partition. Without a receipt, the error says whether the records may be stored anyway. */
export type PartOutcome =
  | { readonly part: PlanPart; readonly receipt: AppendReceipt }
  | { readonly part: PlanPart; readonly receipt: undefined; readonly error: unknown }

/** Where one record is stored. */
export interface RecordReceipt {
  readonly partition: number
  /** Undefined for a duplicate whose offset is no longer known. */
  readonly offset: number | undefined
  readonly timestampMs: number
  readonly duplicate: boolean
}

/** Lets a protocol reject a write before it reads the bytes. `ProduceRequest` checks again. Errors: 'overloaded'. */
export function checkWriteCapacity({ service, meter }: Caller, byteCount: number): void {
  service.admission.check(meter.writer, byteCount)
}

/** Lets an admitted write be charged for bytes beyond its request body. Call `grow` at most once; it may throw 'overloaded'. */
export interface GrowingWrite {
  grow(byteCount: number): void
}

/** Runs a write other than a produce, and counts it against the write queue's limit. Throws 'overloaded' if the queue is full. */
export async function whileWriting<Result>(
  { service, meter }: Caller,
  byteCount: number,
  write: () => Promise<Result>,
): Promise<Result> {
  const leave = service.admission.enter(meter.writer, byteCount)
  return write().finally(leave)
}

/**
 * One request to store records. Create it before the records are parsed, because under overload rejecting must be much cheaper
 * than storing. Then find its topic, `planAppend`, and `append`. Always call `end`.
 */
export class ProduceRequest implements GrowingWrite {
  readonly #caller: Caller
  readonly #need: Need & { readonly topic: string }
  readonly #byteCount: number
  readonly #leave: () => void
  #leaveMore: (() => void) | undefined

  /** Authorizes the request, and reserves its size, `byteCount`, in the write queue. Throws 'overloaded' if that is full. */
  constructor(caller: Caller, topicName: string, byteCount: number) {
    this.#caller = caller
    this.#need = { rule: 'produce-keys', topic: topicName }
    caller.authorize(this.#need)
    this.#byteCount = byteCount
    this.#leave = caller.service.admission.enter(caller.meter.writer, byteCount)
  }

  grow(byteCount: number): void {
    this.#caller.meter.pay('produceBytesPerSecond', byteCount)
    this.reserve(this.#byteCount + byteCount)
  }

  /** Raises the request's size in the write queue, without charging the caller's rate limit again. Errors: 'overloaded'. */
  reserve(totalBytes: number): void {
    const { service, meter } = this.#caller
    this.#leaveMore = service.admission.raise(meter.writer, this.#byteCount, totalBytes)
  }

  /** Finds the request's topic, or creates it if automatic creation is on and the caller may do so. */
  findTopic(records: readonly Pick<PlacedDraft, 'partition' | 'priority'>[]): Topic | Promise<Topic> {
    return findOrCreateTopic(this.#caller, this.#need.topic, records)
  }

  /** Appends the planned records. Resolves with one outcome per partition, in the order of `plan.parts`. */
  append(plan: AppendPlan): Promise<readonly PartOutcome[]> {
    const caller = this.#caller
    caller.meter.payPartitions(plan.parts[0]!.conditions?.length ?? plan.parts.length)
    if (plan.options.idempotency?.kind !== 'key') return appendParts(caller, plan)
    // A topic that has grown or was created again does not recognize a late copy by its key. So check once after each change of the topics.
    const changeCount = caller.ports.topics.changeCount()
    if (caller.account.openAtChange === changeCount) return appendParts(caller, plan)
    return caller.rejectIfAbandoned().then(() => {
      caller.account.openAtChange = changeCount
      return appendParts(caller, plan)
    })
  }

  end(): void {
    this.#leave()
    this.#leaveMore?.()
  }
}

/**
 * Appends to all partitions concurrently, without checking the write queue. A partition's outcome is 'outcome-unknown' if the log misses
 * its own timeout. Authorizes the caller again first, because finding the topic may have taken a while.
 */
export function appendParts(
  caller: Caller,
  { topic, options, parts, refusal }: Omit<AppendPlan, 'isPinned'>,
): Promise<readonly PartOutcome[]> {
  return new Promise((resolve) => {
    caller.authorize({ rule: 'produce-keys', topic: topic.name })
    if (isKeyProducer(caller, topic)) for (const { drafts } of parts) authorizeKeys(caller, topic, drafts)
    const { service, ports, options: limits, meter } = caller
    const outcomes: PartOutcome[] = []
    let pendingCount = parts.length
    const timeoutMs = limits.produceTimeoutMs + DEADLINE_GRACE_MS
    const startedAtMs = performance.now()
    const pending = service.appends.add(startedAtMs + timeoutMs, () =>
      resolve(
        parts.map((part, index) => outcomes[index] ?? failed(part, lateAppend(part.partition, timeoutMs))),
      ),
    )
    const settle = (index: number, outcome: PartOutcome): void => {
      limits.stages.append(performance.now() - startedAtMs)
      outcomes[index] = outcome
      if (--pendingCount > 0) return
      service.appends.remove(pending)
      resolve(outcomes)
    }
    const { idempotency, expectedOffset, acks, transaction } = options
    const { holder } = meter
    for (let index = 0; index < parts.length; index++) {
      const part = parts[index]!
      const { partition, conditions } = part
      const fail = (error: unknown): void => settle(index, failed(part, error))
      try {
        ports.log
          .append({
            topic,
            partition,
            records: part.drafts,
            idempotency,
            expectedOffset,
            conditions,
            acks,
            transaction,
            refusal,
            holder,
          })
          .then((receipt) => settle(index, { part, receipt }), fail)
      } catch (error) {
        fail(error)
      }
    }
  })
}

/** Derives the receipt of the record at `index` from the receipt of its partition's whole batch. */
export function receiptOf(
  { partition, drafts }: PlanPart,
  { baseOffset, appendedAtMs, duplicate }: AppendReceipt,
  index: number,
): RecordReceipt {
  const offset = baseOffset === undefined ? undefined : baseOffset + index
  return { partition, offset, timestampMs: drafts[index]!.timestampMs ?? appendedAtMs, duplicate }
}

export function lateAppend(partition: number, timeoutMs: number): SynodError {
  return new SynodError('outcome-unknown', `Partition ${partition} did not respond within ${timeoutMs} ms.`)
}

function failed(part: PlanPart, error: unknown): PartOutcome {
  if (!hasCode(error, 'idempotency-key-reused')) return { part, receipt: undefined, error }
  // Add the partition to 'idempotency-key-reused'. A worker that repeats a job may get this error because its first run already stored a
  // different result. It then needs the partition to build the receipt of that result.
  const more = { hint: error.hint, facts: { ...error.facts, partition: part.partition } }
  return { part, receipt: undefined, error: new SynodError(error.code, error.message, more) }
}
