import { invalidField, hasCode, isChangeableRefusal, SynodError } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import { survivingEnd, termAt } from '../../base/terms.ts'
import type { GroupRef, TransactionAck } from '../../services/groups/port/groups.ts'
import { requireWritableTopic } from '../../services/log/port/log.ts'
import type { TransactionRef } from '../../services/log/port/transaction.ts'
import {
  TRANSACTION_LIMITS,
  type BeginRequest,
  type SingleTransaction,
} from '../../services/transactions/port/transactions.ts'
import type { Caller } from './caller.ts'
import { checkDistinct } from './groups/deliveries.ts'
import { consumeNeed, findGroupRef, type GroupAddress } from './groups/lookup.ts'
import { idempotencyScope } from './produce/key-producers.ts'
import { checkRecord, planAppend, type AppendPlan, type PlacedDraft } from './produce/plan.ts'
import { appendParts, type GrowingWrite, type RecordReceipt } from './produce/write.ts'
import { withLatestTerms } from './read/history.ts'
import { findOrCreateTopic } from './topics.ts'

const { singleParticipants: PARTICIPANTS_MAX } = TRANSACTION_LIMITS
const PLAIN = { idempotency: undefined, expectedOffset: undefined, acks: 'majority' } as const

export interface TopicDraft extends PlacedDraft {
  readonly topic: string
}

export interface GroupAck extends GroupAddress {
  readonly ack: TransactionAck
}

interface TransactionRequest {
  readonly records: readonly TopicDraft[]
  readonly settle: readonly GroupAck[]
  /** The idempotency key, if any, with a hash of the request that the protocol handler computes. */
  readonly idempotency: BeginRequest['idempotency']
}

interface Committed {
  readonly records: readonly TopicDraft[]
  /** One for each record, in order. */
  readonly receipts: readonly RecordReceipt[]
  /** An earlier request with the same key had committed. */
  readonly isReplay: boolean
}

/** The planned append to one topic. `indexes` maps each record's index in the plan to its index in the whole request. */
interface TopicPlan {
  readonly plan: AppendPlan
  readonly indexes: readonly number[]
}

interface Prepared {
  readonly plans: readonly TopicPlan[]
  readonly acks: readonly { readonly ref: GroupRef; readonly ack: TransactionAck }[]
  readonly participants: readonly GroupId[]
  /** A validation error to throw, unless the request turns out to be a retry of a transaction that has already committed. */
  readonly refusal?: SynodError
}

/** A compact form of the receipts, which the coordinator stores to answer a retry. A thousand full receipts would not fit. */
interface StoredReceipts {
  readonly parts: (readonly [partition: number, baseOffset: number, appendedAtMs: number, term: string])[]
  /** For each record, the index in `parts` of the batch that stored it. */
  readonly partOf: number[]
}

/**
 * Stores records and applies consumer group acks, all or nothing. `parse` runs once the write queue has admitted the request's `byteCount`.
 * Any error but 'outcome-unknown' means that nothing committed, such as 'overloaded', 'batch-too-large' or 'invalid-field'.
 */
export async function transact(
  caller: Caller,
  byteCount: number,
  parse: (admitted: GrowingWrite) => TransactionRequest,
): Promise<Committed> {
  caller.authorize({ rule: 'writer' })
  const { service, meter } = caller
  const leaves = [service.admission.enter(meter.writer, byteCount)]
  const grow = (more: number): void => {
    meter.pay('produceBytesPerSecond', more)
    leaves.push(service.admission.raise(meter.writer, byteCount, byteCount + more))
  }
  try {
    const request = parse({ grow })
    const { records } = request
    const { stored, isReplay } = await run(caller, request)
    if (isReplay) await requireSurvivors(caller, records, stored)
    return { records, receipts: receiptsOf(records, stored, isReplay), isReplay }
  } finally {
    for (const leave of leaves) leave()
  }
}

async function run(caller: Caller, request: TransactionRequest) {
  const { idempotency } = request
  const prepared = await prepare(caller, request).catch((error: unknown): Prepared => {
    if (idempotency === undefined || !isChangeableRefusal(error)) return throwAborted(error)
    // Defer the validation error: this may be a retry of a transaction that committed while it was still valid. The coordinator knows.
    return { plans: [], acks: [], participants: [], refusal: error }
  })
  const begun = await caller.ports.transactions
    .begin({
      idempotency: idempotency && {
        ...idempotency,
        key: JSON.stringify([...idempotencyScope(caller.principal), idempotency.key]),
      },
      participants: prepared.participants,
      owner: caller.ports.access.ownerOf(caller.principal),
      holder: caller.meter.holder,
    })
    .catch(throwAborted)
  if ('receipts' in begun) return { stored: JSON.parse(begun.receipts) as StoredReceipts, isReplay: true }
  const stored = await write(caller, begun.transaction, prepared).catch(async (error: unknown) => {
    await begun.abort()
    return throwAborted(error)
  })
  await commit(begun, stored)
  return { stored, isReplay: false }
}

/** Checks all that it can before the transaction begins, because an aborted append leaves a gap. */
async function prepare(caller: Caller, { records, settle }: TransactionRequest): Promise<Prepared> {
  if (records.length + settle.length === 0)
    throw invalidField(
      'The transaction has neither records nor settlements.',
      'Send {"records":[{"topic":"greetings","text":"hello"}]}.',
    )
  const indexesByTopic = new Map(records.map(({ topic }) => [topic, [] as number[]]))
  for (const [index, { topic }] of records.entries()) indexesByTopic.get(topic)!.push(index)
  const groups = new Map(settle.map((each) => [addressText(each), each]))
  checkParticipants(indexesByTopic.size + groups.size)
  for (const topic of indexesByTopic.keys()) caller.authorize({ rule: 'produce-keys', topic })
  for (const group of groups.values()) caller.authorize(consumeNeed(group))
  checkAcks(settle)
  caller.meter.payPartitions(indexesByTopic.size + settle.length)

  const participants = new Set<GroupId>()
  const refs = new Map<string, GroupRef>()
  for (const [address, group] of groups) {
    const ref = await findGroupRef(caller, group)
    refs.set(address, ref)
    participants.add(await caller.ports.groups.participantOf(ref))
  }
  const plans: TopicPlan[] = []
  for (const [name, indexes] of indexesByTopic) {
    const placed = indexes.map((index) => records[index]!)
    const topic = await findOrCreateTopic(caller, name, placed)
    requireWritableTopic(topic, true)
    // Check here, because the plan's error would give the record's index within its topic, not within the request.
    for (const index of indexes) checkRecord(caller, topic, records[index]!.draft, index)
    const plan = await planAppend(caller, topic, placed, PLAIN, (at) => ({ index: indexes[at]! }))
    plans.push({ plan, indexes })
    for (const { partition } of plan.parts) participants.add(topic.partitions[partition]!.group)
  }
  checkParticipants(participants.size)
  caller.meter.payPartitions(participants.size - plans.length)
  const acks = settle.map((each) => ({ ref: refs.get(addressText(each))!, ack: each.ack }))
  return { plans, acks, participants: [...participants] }
}

/** Stages the acks, then appends the records. In this order, a worker that has lost its lease appends nothing. */
async function write(
  caller: Caller,
  transaction: TransactionRef,
  { acks, plans, refusal }: Prepared,
): Promise<StoredReceipts> {
  if (refusal !== undefined) throw refusal
  await allOrFirstError(
    acks.map(async ({ ref, ack }) => {
      caller.authorize(consumeNeed({ topic: ref.topic.name, group: ref.name }))
      await caller.ports.groups.stage(ref, transaction, ack)
    }),
  )
  const outcomes = await allOrFirstError(
    plans.map(({ plan }) => appendParts(caller, { ...plan, options: { ...plan.options, transaction } })),
  )
  const stored: StoredReceipts = { parts: [], partOf: [] }
  for (const [at, { plan, indexes }] of plans.entries())
    for (const outcome of outcomes[at]!) {
      if (outcome.receipt === undefined) throw outcome.error
      const { part, receipt } = outcome
      for (const position of part.positions) stored.partOf[indexes[position]!] = stored.parts.length
      const term = termAt(withLatestTerms(caller, plan.topic), part.partition, receipt.baseOffset!)
      stored.parts.push([part.partition, receipt.baseOffset!, receipt.appendedAtMs, term])
    }
  return stored
}

async function commit(begun: SingleTransaction, stored: StoredReceipts): Promise<void> {
  try {
    await begun.commit(JSON.stringify(stored))
  } catch (cause) {
    if (!(cause instanceof SynodError) || cause.code === 'transaction-ended') throw cause
    const detail = 'The commit was not confirmed in time. All of the transaction takes effect, or none of it.'
    throw new SynodError('outcome-unknown', detail, { cause })
  }
}

/** Rethrows an error from before the commit. The transaction has certainly not committed, so 'outcome-unknown' becomes 'no-quorum'. */
function throwAborted(cause: unknown): never {
  if (!hasCode(cause, 'outcome-unknown')) throw cause
  throw new SynodError(
    'no-quorum',
    'A partition or a coordinator did not respond in time, so the transaction was aborted.',
    {
      hint: 'Send the whole transaction again.',
      cause,
    },
  )
}

/**
 * Refuses to repeat receipts whose offsets now belong to other records, because a topic was created again, restored or recovered. The
 * transaction cannot simply run again, as its other topics may still have their records. Errors: 'idempotency-key-reused', 'replica-behind'.
 */
async function requireSurvivors(
  caller: Caller,
  records: readonly TopicDraft[],
  stored: StoredReceipts,
): Promise<void> {
  const { topics } = caller.ports
  const receipts = receiptsOf(records, stored, true)
  const isLost = ({ topic: name }: TopicDraft, index: number): boolean => {
    const topic = topics.known(name)
    const [partition, , , term] = stored.parts[stored.partOf[index]!]!
    return topic !== undefined && receipts[index]!.offset! >= (survivingEnd(topic, term, partition) ?? 0)
  }
  // The first attempt may have run at a broker with newer metadata.
  if (records.some(isLost)) await topics.catchUp()
  const name = records.find(isLost)?.topic
  if (name === undefined) return
  const facts = { sideEffects: 'possible' }
  if (topics.known(name)!.config.origin !== null)
    throw new SynodError('replica-behind', `Topic '${name}' is still being restored.`, {
      hint: 'Send the transaction again when the restore has ended.',
      retryAfterMs: 1_000,
      facts,
    })
  throw new SynodError(
    'idempotency-key-reused',
    `A transaction with this key was committed, but topic '${name}' has since lost its records in a deletion, a restore or a recovery.`,
    { hint: 'Send the lost records with a new Idempotency-Key. Other topics may still have theirs.', facts },
  )
}

function receiptsOf(
  records: readonly TopicDraft[],
  { parts, partOf }: StoredReceipts,
  duplicate: boolean,
): RecordReceipt[] {
  const nextOffsets = parts.map(([, baseOffset]) => baseOffset)
  return records.map(({ draft }, index) => {
    const part = partOf[index]!
    const [partition, , appendedAtMs] = parts[part]!
    return {
      partition,
      offset: nextOffsets[part]!++,
      timestampMs: draft.timestampMs ?? appendedAtMs,
      duplicate,
    }
  })
}

/** Rejects two acks for the same delivery or assigned partition. The second could deadlock, waiting for the first one to commit. */
function checkAcks(settle: readonly GroupAck[]): void {
  const seen = new Set<string>()
  for (const each of settle) {
    const { ack } = each
    const holder = `${addressText(each)} ${'fence' in ack ? ack.fence : ack.delivery}`
    if (seen.has(holder))
      throw invalidField(
        `Two settlements of group '${each.group.slice(0, 260)}' have the same delivery or fence.`,
        'Put all their records into one `done`.',
      )
    seen.add(holder)
    checkDistinct(ack.done ?? [])
  }
}

function checkParticipants(count: number): void {
  if (count <= PARTICIPANTS_MAX) return
  throw new SynodError(
    'batch-too-large',
    `The transaction involves ${count} or more partitions and groups.`,
    {
      hint: `A transaction involves at most ${PARTICIPANTS_MAX}. Split it.`,
    },
  )
}

function addressText({ topic, group }: GroupAddress): string {
  return JSON.stringify([topic, group])
}

/** Like `Promise.all`, but rejects only after all have settled, because the request's memory is charged only until it ends. */
async function allOrFirstError<Value>(promises: readonly Promise<Value>[]): Promise<Value[]> {
  await Promise.allSettled(promises)
  return Promise.all(promises)
}
