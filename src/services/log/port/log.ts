import type { Holder } from '../../../base/pools/holder.ts'
import { SynodError } from '../../../base/errors.ts'
import type { BrokerId } from '../../../base/ids.ts'
import type { CommittedBatch, Idempotency, RecordDraft, TextOrBytes } from './record.ts'
import type { RecordSpans } from './record-spans.ts'
import type { Selection } from './selection.ts'
import type { TransactionRef } from './transaction.ts'
import type { Topic } from '../../../base/topic.ts'
import { isStandbyCopy } from '../../../base/standby.ts'

/** Produce and read for every partition of the cluster. Each call works at any broker, and rejects with a SynodError. */
export interface Log {
  /**
   * Stores all records atomically, and resolves when a majority has them on disk.
   * Errors after which nothing is stored: 'no-leader', 'no-quorum', 'not-enough-in-sync', 'overloaded', 'draining',
   * 'producer-fenced', 'sequence-gap' {expectedSeq}, 'idempotency-key-reused', 'offset-mismatch' {highWatermark},
   * 'topic-closed', 'topic-read-only', 'topic-deleted'. A Kafka producer that is unknown gets 'sequence-gap' without `expectedSeq`.
   * After 'outcome-unknown' the records may be stored.
   */
  append(request: AppendRequest): Promise<AppendReceipt>
  /**
   * Returns committed batches, starting with the one that has the first record at or after `fromOffset`.
   * Errors: 'offset-trimmed' {logStart}, 'offset-out-of-range' {highWatermark}, 'topic-deleted', 'replica-behind',
   * 'replica-damaged', 'archive-unavailable', 'archive-damaged', 'no-leader'.
   */
  read(request: ReadRequest): Promise<ReadResult>
  /** Converts a start position to an offset. Errors: 'no-leader', 'no-quorum', 'offset-out-of-range', 'replica-behind', 'overloaded'. */
  resolve(
    topic: Topic,
    partition: number,
    position: LogPosition,
    freshness?: Freshness,
    holder?: Holder,
  ): Promise<number>
  /**
   * Seals a partition of a closed topic, and returns an offset that no record reaches until the topic is reopened. It lies beyond the
   * high watermark while a transaction is open. Errors: those of an append, and 'replica-behind' if the topic has been reopened.
   */
  finalEnd(topic: Topic, partition: number): Promise<number>
  /** The Kafka producers that the partition's leader remembers. Errors: 'no-leader', 'no-quorum'. */
  producers(topic: Topic, partition: number, holder?: Holder): Promise<readonly KafkaProducer[]>
  /** The partition's leader as far as this broker knows. It is only a hint. */
  leaderOf(topic: Topic, partition: number): BrokerId | undefined
  /**
   * The replicas to which a reader may be sent. The leader names those that are in sync. Another broker cannot tell, and names all while
   * it reaches a leader. It is only a hint: a replica that lags forwards its reads.
   */
  readableReplicas(topic: Topic, partition: number): readonly BrokerId[]
}

export interface KafkaProducer {
  readonly producerId: number
  readonly epoch: number
  readonly lastSeq: number
  /** The append time of the producer's last batch, in epoch milliseconds. */
  readonly appendedAtMs: number
  /** The first offset of its open transaction. */
  readonly openFrom?: number | undefined
}

/** How recent a read must be. The default is the local replica's committed records, plus all that this broker acknowledged. */
export interface Freshness {
  /** `leader` reads at the leader. `linearizable` also has a majority confirm that it still leads. */
  readonly consistency: 'local' | 'leader' | 'linearizable'
  /** The replica that serves the read must have the record at this offset. */
  readonly afterOffset?: number | undefined
}

export interface AppendRequest {
  readonly topic: Topic
  readonly partition: number
  readonly records: readonly RecordDraft[] | RecordSpans
  readonly idempotency: Idempotency | undefined
  /** The offset that the first record must get. */
  readonly expectedOffset: number | undefined
  /** Conditions on the latest records of keys. Needs a key index. Can fail with 'key-changed' {keyOffset}, or as a key lookup can. */
  readonly conditions?: readonly KeyCondition[] | undefined
  /** Hides the records until this transaction commits. Errors: 'transaction-ended', 'too-many-transactions', 'transactions-disabled'. */
  readonly transaction?: TransactionRef | undefined
  readonly acks: 'majority' | 'all'
  /** Set for a refused request that may be a retry. Nothing is stored: it gets its first attempt's receipt if any, or else this error. */
  readonly refusal?: SynodError | undefined
  /** The caller whose quota is used if the call is forwarded to another broker. Undefined for the broker's own work. */
  readonly holder?: Holder | undefined
}

/** An append with conditions is stored only if all of them hold just before its first record. */
export interface KeyCondition {
  readonly key: TextOrBytes
  /** The offset that the key's latest record must have, or `UNWRITTEN`. `NO_VALUE` requires that the key has no value, and 'any' that it has one. */
  readonly expected: number | 'any'
  /** The topic's term when the expected record was read. The condition fails if that record has been lost since. */
  readonly term?: string | undefined
}

export interface AppendReceipt {
  /** Undefined for a duplicate that was stored so long ago that its offset is no longer known. */
  readonly baseOffset: number | undefined
  readonly recordCount: number
  readonly appendedAtMs: number
  readonly duplicate: boolean
  /** The slot that holds the records. It is missing for a duplicate. */
  readonly slot?: number
  readonly leader: BrokerId
  /** An open transaction keeps the records from readers for now. */
  readonly isHeldBack?: true
}

export interface ReadBounds {
  readonly fromOffset: number
  /** A read ends after the batch that reaches either limit, so it returns at least one batch if there is one. */
  readonly recordsMax: number
  readonly bytesMax: number
  /** How long to wait for the first record. */
  readonly waitMs: number
  /** Reads up to `logEnd`, with the records of open and aborted transactions. Not for scans. */
  readonly isUncommitted?: boolean | undefined
  /** Makes an `isUncommitted` read leave out the records of aborted transactions. Only for reads that do not wait. */
  readonly skipsAborted?: boolean | undefined
  /**
   * The reader passes batches on to a Kafka consumer, which knows the codecs up to this number. It gets a Kafka producer's batch packed,
   * unless the read begins inside of it. Not for scans.
   */
  readonly kafkaCodecMax?: number | undefined
  /** If the records must come from the archive, this only starts to load them, and returns none. A later read finds them in the cache. */
  readonly skipsArchiveWait?: boolean | undefined
  readonly signal: AbortSignal | undefined
  /** The caller whose quota is used for disk reads and forwarding. Undefined for the broker's own work. */
  readonly holder?: Holder | undefined
}

/** The options of a scan: a read with `selection` or `isBackward`. The batches that it returns can have gaps between their offsets. */
export interface ScanOptions {
  /**
   * Returns only the records that match. A waiting read ends at the first match, at its timeout, or when it has scanned as much as it may.
   * Pass the same object to each read, so that it is compiled once.
   */
  readonly selection?: Selection | undefined
  /** Returns the newest records below `fromOffset`, and never waits. The result covers `nextOffset` up to `fromOffset`. */
  readonly isBackward?: boolean | undefined
  /** The scan does not go beyond this position. */
  readonly untilOffset?: number | undefined
  /** The scan ends after it has looked at this many bytes, or earlier. */
  readonly scanBytesMax?: number | undefined
}

export function isScan({ selection, isBackward }: ScanOptions): boolean {
  return selection !== undefined || isBackward === true
}

export interface Scanned {
  readonly records: number
  readonly bytes: number
}

export interface ReadRequest extends ReadBounds, ScanOptions {
  readonly topic: Topic
  readonly partition: number
  readonly freshness?: Freshness | undefined
  /** Set by subscriptions. They keep reading, so this read need not include the records that this broker has just acknowledged. */
  readonly isFollowing?: boolean
  readonly holder?: Holder | undefined
}

export interface ReadResult {
  /** The first batch may begin before `fromOffset`; the caller skips those records. */
  readonly batches: readonly CommittedBatch[]
  /**
   * Where the next read begins. `batches` has all records from `fromOffset` up to here, and other offsets in that range are
   * gaps. So it can lie beyond the last batch, and a result without batches can still make progress.
   */
  readonly nextOffset: number
  readonly logStart: number
  /** The stable offset: the first offset of the oldest open transaction, or else the end of the log. */
  readonly highWatermark: number
  /** The offset that the next record gets. It may be missing if it equals `highWatermark`. */
  readonly logEnd?: number | undefined
  /** The replica has not caught up with a leader, and no other could be asked. The log may go on far beyond `highWatermark`. */
  readonly isPartial?: boolean
  /** The replica reaches no leader, so other replicas may be receiving records that it does not get. */
  readonly isLeaderless?: boolean
  /** What a scan has looked at. */
  readonly scanned?: Scanned | undefined
  /** What another broker has downloaded from the archive for this read. */
  readonly downloadedBytes?: number | undefined
}

/** The offset at which a reader must stop: the high watermark, or the log's end for an uncommitted read. `log` can be a replica. */
export function readableEnd(
  log: Pick<ReadResult, 'highWatermark' | 'logEnd'>,
  isUncommitted: boolean | undefined,
): number {
  return isUncommitted === true ? (log.logEnd ?? log.highWatermark) : log.highWatermark
}

export type StartPosition =
  | { readonly kind: 'earliest' }
  | { readonly kind: 'latest' }
  | { readonly kind: 'offset'; readonly offset: number }
  /** The last `count` records. */
  | { readonly kind: 'last'; readonly count: number }
  /** The first record appended at or after the time. */
  | { readonly kind: 'time'; readonly timeMs: number }

export type LogPosition =
  | StartPosition
  /** The offset that the next record gets. It lies beyond the high watermark while a transaction is open. */
  | { readonly kind: 'end' }
  /** The first record whose own timestamp is at or after the time, or is the highest. `NO_RECORD` if there is none. */
  | {
      readonly kind: 'timestamp'
      readonly timestampMs: number | 'highest'
      readonly isUncommitted?: boolean | undefined
    }

export const NO_RECORD = -1

/** Throws 'topic-read-only', 'topic-closed' or 'transactions-disabled' if the topic's settings forbid the append. */
export function requireWritableTopic(topic: Topic, isTransactional: boolean): void {
  if (topic.config.origin !== null) {
    if (isStandbyCopy(topic)) throw standbyRefusal(topic.name)
    throw new SynodError(
      'topic-read-only',
      `Topic '${topic.name}' is being restored from ${topic.config.origin}, and accepts no other records.`,
      {
        hint: `Wait for the restore, or resume it. To keep the topic as it is: PATCH /v1/topics/${topic.name} {"config":{"origin":null}}.`,
      },
    )
  }
  if (topic.isClosedForSwitch === true) throw switchRefusal(topic.name)
  if (topic.config.closed) {
    throw new SynodError('topic-closed', `Topic '${topic.name}' is closed and accepts no records.`, {
      hint: `Open it with PATCH /v1/topics/${topic.name} {"config":{"closed":false}}.`,
    })
  }
  if (isTransactional && !topic.config.transactions)
    throw new SynodError('transactions-disabled', `Topic '${topic.name}' takes no part in transactions.`)
}

export function standbyRefusal(topic: string): SynodError {
  return new SynodError(
    'topic-read-only',
    `This cluster is a standby, so topic '${topic}' accepts no records.`,
    {
      hint: 'Send them to the source. To replace the source, an operator promotes this cluster. See /docs/second-region.',
    },
  )
}

export function switchRefusal(topic: string): SynodError {
  return new SynodError(
    'topic-closed',
    `Topic '${topic}' is closed, because another cluster is taking over.`,
    {
      hint: 'Send the records there. To call off the switch, an operator runs: synod backup create TARGET --reopen',
    },
  )
}
