import type { BrokerId, GroupId } from '../../../base/ids.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Owner, OwnerRights } from '../../access/owner.ts'
import { mayUseTransactionalId, permits } from '../../access/requirements.ts'
import type { TransactionRef } from '../../log/port/transaction.ts'

/** The number of shards. It can never change, as it decides where ids are stored: a producer id modulo this number is its shard. */
export const TRANSACTION_SHARDS = 6

export const TRANSACTION_LIMITS = {
  /** The longest transactional id. It is generous because Flink's ids can contain the names of all chained operators. */
  idBytes: 2_048,
  /** The default of `kafka.maxTransactionTimeoutMs`. Flink asks for this much. */
  timeoutMs: 3_600_000,
  participants: 5_000,
  /** The total size of the group names that a transaction sends offsets for. A name counts once for each topic. */
  groupsBytes: 64 * 1024,
  /** The timeout of a single-call transaction. */
  singleTimeoutMs: 5_000,
  singleParticipants: 100,
  receiptsBytes: 16 * 1024,
  receiptsMs: 10 * 60_000,
} as const

/**
 * The coordinator of transactions. Each call works at any broker. Participants are Paxos groups: a partition
 * (`topic.partitions[n].group`), or a shard of consumer groups. The caller checks rights, and that it may write to them.
 *
 * Errors of all calls: 'upgrade-unfinished', 'no-leader', 'no-quorum', 'overloaded', and 'outcome-unknown', after which the
 * same call is safe to repeat. A call that names a `TransactionalProducer` can also fail with 'producer-fenced' (with the fact
 * `isUnknown` if the id does not have this producer id), with 'forbidden' if the id has another owner,
 * and with 'transaction-busy' while markers are on their way.
 */
export interface Transactions {
  /** Returns an id for a producer without transactions. Nothing is stored. */
  newProducerId(): number
  /** Finds the shard that coordinates this transactional id. Creates the shards on first use. */
  coordinatorOf(id: string): Promise<ShardInfo>
  /**
   * Fences all earlier producers of the id, and resolves when their last transaction has ended.
   * Errors: 'too-many-transactions', and 'forbidden' if the id has another owner that can still use it.
   */
  init(request: InitRequest): Promise<ProducerEpoch>
  /**
   * Adds participants to the open transaction, or begins one. Each write must carry the result.
   * `groups` are those that the caller is about to stage offsets for.
   * Errors: 'too-many-transactions', and 'invalid-parameter' beyond `TRANSACTION_LIMITS`.
   */
  enlist(
    producer: TransactionalProducer,
    participants: readonly GroupId[],
    groups?: readonly OffsetsTarget[],
  ): Promise<TransactionRef>
  /** Like `enlist`, but adds no participant. Errors: 'transaction-ended' unless all take part in an open transaction. */
  verify(
    producer: TransactionalProducer,
    participants: readonly GroupId[],
    groups?: readonly OffsetsTarget[],
  ): Promise<TransactionRef>
  /**
   * Commits or aborts, and waits up to 2 s for all participants to apply the marker. A retry gets the same result. Errors:
   * 'transaction-ended' if no transaction is open or it had the opposite outcome, with `isStale` if one newer than `serial` has begun.
   */
  end(producer: TransactionalProducer, request: EndRequest): Promise<ProducerEpoch>
  describe(id: string, holder: Holder): Promise<TransactionStatus | undefined>
  /** Lists the transactional ids of the shards that `isWanted` accepts, in batches of about 2,000. */
  list(isWanted: (shard: ShardInfo) => boolean, holder: Holder): AsyncIterable<readonly TransactionSummary[]>
  /** A linearizable snapshot of which transactions each shard has decided. Empty if there are no shards yet. */
  cut(holder: Holder): Promise<ShardCut[]>
  /**
   * Begins a single-call transaction, with all its participants, in one entry. It aborts an unfinished attempt with the same idempotency
   * key. Errors: 'idempotency-key-reused', 'too-many-transactions', 'transaction-busy'.
   */
  begin(request: BeginRequest): Promise<SingleTransaction | { readonly receipts: string }>
  /** The transactions that are open or whose markers are on their way, in parts. Their order is stable. */
  unfinished(query: UnfinishedQuery, holder: Holder): AsyncIterable<readonly UnfinishedTransaction[]>
  find(transaction: TransactionRef, holder: Holder): Promise<UnfinishedTransaction | undefined>
  /** Aborts a transaction as its timeout would. Resolves with false if it is committing or already finished. */
  abort(transaction: TransactionRef, holder: Holder): Promise<boolean>
  /** Aborts all open single-call transactions of this caller. Never rejects: the timeout aborts any that it misses. */
  abortAll(holder: Holder): Promise<void>
}

/** Where a shard is, as far as this broker knows. It is only a hint. */
export interface ShardInfo {
  readonly leader: BrokerId | undefined
  readonly replicas: readonly BrokerId[]
}

/** Every transaction up to `lastSerial` was decided, except those in `uncommitted`. Those are open, or are being aborted. */
export interface ShardCut {
  readonly lastSerial: number
  readonly uncommitted: readonly number[]
}

export interface ProducerEpoch {
  readonly producerId: number
  readonly epoch: number
}

export interface TransactionalProducer extends ProducerEpoch {
  /** The transactional id. */
  readonly id: string
  readonly owner: Owner
  readonly holder: Holder
}

export interface InitRequest {
  readonly id: string
  readonly timeoutMs: number
  /** The id is forgotten after it has been idle for this long. */
  readonly expiryMs: number
  /** The id and epoch of a producer that is recovering from an error. They keep it from fencing its own successor (KIP-360). */
  readonly previous: ProducerEpoch | undefined
  readonly owner: Owner
  /** The caller may take the id from another owner. */
  readonly mayTakeOver?: boolean
  readonly holder: Holder
}

export interface EndRequest {
  readonly isCommit: boolean
  /**
   * The serial number of the transaction to end, under Kafka's original transaction protocol. Undefined under KIP-890, where the epoch
   * identifies the transaction, and ending it raises the epoch.
   */
  readonly serial: number | undefined
}

export interface BeginRequest {
  /**
   * `key` must include who the caller is, and may have any length. If a transaction with this key has committed within
   * `receiptsMs`, `begin` returns its receipts.
   */
  readonly idempotency: { readonly key: string; readonly fingerprint: Uint8Array } | undefined
  readonly participants: readonly GroupId[]
  /** Undefined for the broker's own work. */
  readonly owner?: Owner | undefined
  readonly holder: Holder
}

/** A transaction that runs within one request and `singleTimeoutMs`. Its markers occupy no offsets, and appends need no idempotency. */
export interface SingleTransaction {
  readonly transaction: TransactionRef
  /**
   * Call it only after all writes have succeeded. `receipts` is any text of at most `receiptsBytes`.
   * Errors: 'transaction-ended' if it was aborted, by its timeout or by a retry. After any other error it may be committed.
   */
  commit(receipts: string): Promise<void>
  /** Never rejects: if the coordinator cannot be reached, the timeout aborts the transaction. */
  abort(): Promise<void>
}

export interface TransactionSummary extends ProducerEpoch {
  readonly id: string
  readonly owner: Pick<Owner, 'id' | 'subject'>
  /** `empty`: the producer has not begun a transaction yet. */
  readonly state: 'empty' | 'open' | 'committing' | 'aborting' | 'committed' | 'aborted'
  /** In epoch milliseconds. Undefined unless a transaction is open or ending. */
  readonly startedAtMs: number | undefined
}

export interface TransactionStatus extends TransactionSummary {
  readonly timeoutMs: number
  /** The serial of the latest transaction, or 0. */
  readonly serial: number
  /** The producer has already ended a transaction with its present epoch. */
  readonly hasEndedInEpoch: boolean
  /** The participants that are partitions of existing topics. */
  readonly partitions: readonly TopicPartition[]
}

export interface TopicPartition {
  readonly topic: string
  readonly partition: number
}

/** A consumer group of one topic. */
export interface OffsetsTarget {
  readonly topic: Topic
  readonly group: string
}

export interface TopicGroup {
  readonly topic: string
  readonly group: string
}

/** Whether an owner with these rights could not make the writes of a transaction. `id` is its transactional id, if it has one. */
export function isForbiddenTransaction(
  rights: OwnerRights | string,
  { id, partitions, groups }: Pick<UnfinishedTransaction, 'id' | 'partitions' | 'groups'>,
): boolean {
  if (typeof rights === 'string' || (id !== undefined && !mayUseTransactionalId(rights.grants, id)))
    return true
  const mayCommit = (target: TopicGroup) =>
    permits(rights.grants, 'join', target) && permits(rights.grants, 'create-group', target)
  if (!groups.every(mayCommit)) return true
  const topics = new Set(partitions.map(({ topic }) => topic))
  return [...topics].some(
    (topic) => !permits(rights.grants, id === undefined ? 'produce-keys' : 'produce', { topic }),
  )
}

export interface UnfinishedQuery {
  /** Only the transactions that write to this topic, or have sent offsets for one of its groups. */
  readonly topic?: string | undefined
  /** The last transaction of the previous page. */
  readonly after?: TransactionRef | undefined
}

export interface UnfinishedTransaction
  extends TransactionRef, Pick<TransactionStatus, 'timeoutMs' | 'partitions'> {
  /** The transactional id. A single-call transaction has none. */
  readonly id?: string | undefined
  readonly owner?: Owner | undefined
  /** The groups that the transaction has sent offsets for, omitting those of deleted topics. */
  readonly groups: readonly TopicGroup[]
  readonly state: 'open' | 'committing' | 'aborting'
  /** In epoch milliseconds. */
  readonly startedAtMs: number
}
