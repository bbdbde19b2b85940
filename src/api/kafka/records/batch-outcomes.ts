import type { GroupId } from '../../../base/ids.ts'
import { SerialQueue } from '../../../base/time/serial-queue.ts'
import { KAFKA_ERROR, type KafkaFailure } from '../wire/errors.ts'
import type { SentBatch } from './batch-reader.ts'

export type PartitionOutcome =
  | KafkaFailure
  | { readonly baseOffset: number; readonly logAppendTimeMs: number }

export interface StartedBatch {
  /** The Paxos group of the batch's partition. Undefined if the partition was not found. */
  readonly group: GroupId | undefined
  readonly producer?: SentBatch['producer']
  readonly outcome: PartitionOutcome | Promise<PartitionOutcome>
}

/** The most batches that can be in flight behind a failed one, since an idempotent producer allows five per partition. */
const FOLLOWERS_MAX = 4
const RETRIED = new Set<number>([
  KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER,
  KAFKA_ERROR.REQUEST_TIMED_OUT,
  KAFKA_ERROR.NOT_ENOUGH_REPLICAS,
  KAFKA_ERROR.KAFKA_STORAGE_ERROR,
])
const GAPS = new Set<number>([KAFKA_ERROR.OUT_OF_ORDER_SEQUENCE_NUMBER, KAFKA_ERROR.UNKNOWN_PRODUCER_ID])
const BEHIND_FAILURE = {
  errorCode: KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER,
  errorMessage: 'An earlier batch for this partition has failed. Send both again.',
}
/** Replaces UNKNOWN_PRODUCER_ID, which librdkafka can take as fatal. The repeated batch is accepted. */
const SEND_AGAIN = {
  errorCode: KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER,
  errorMessage: 'The partition does not know this producer. Send its oldest unacknowledged batch again.',
}

/** The first batch of a partition that the client must send again. */
interface Failure {
  producer: SentBatch['producer']
  /** How many later batches may still be in flight behind it. */
  followerCount: number
}

/**
 * Awaits a connection's produce results in order. After a batch fails, those pipelined behind it may reach a new leader and get an
 * out-of-order sequence error. This class reports a retriable error instead. Otherwise librdkafka would bump its producer epoch, which
 * defeats deduplication, and resend batches that may already have been stored.
 */
export class BatchOutcomes {
  readonly #requests = new SerialQueue()
  /** By partition, if its last batch has failed. */
  readonly #failures = new Map<GroupId, Failure>()

  /**
   * Notes that a batch begins, and returns whether it repeats the first one that failed. A client repeats its oldest batch first, so
   * such a batch cannot overtake another one.
   */
  begin(group: GroupId, producer: SentBatch['producer']): boolean {
    const failure = this.#failures.get(group)
    const distance = distanceFrom(failure, producer)
    if (distance < 0) failure!.producer = producer
    return distance === 0
  }

  /** Waits for the results of one Produce request's batches. Must be called in request order. */
  collect(started: readonly StartedBatch[]): Promise<PartitionOutcome[]> {
    return this.#requests.run(async () => {
      const outcomes: PartitionOutcome[] = []
      for (const { group, producer, outcome } of started)
        outcomes.push(group === undefined ? await outcome : this.#reported(group, producer, await outcome))
      return outcomes
    })
  }

  #reported(group: GroupId, producer: SentBatch['producer'], outcome: PartitionOutcome): PartitionOutcome {
    const errorCode = 'errorCode' in outcome ? outcome.errorCode : 0
    const failure = this.#failures.get(group)
    const isBehind =
      failure !== undefined && failure.followerCount > 0 && !(distanceFrom(failure, producer) <= 0)
    if (isBehind && GAPS.has(errorCode)) {
      failure.followerCount--
      return BEHIND_FAILURE
    }
    const reported = errorCode === KAFKA_ERROR.UNKNOWN_PRODUCER_ID ? SEND_AGAIN : outcome
    if (RETRIED.has(errorCode) || reported === SEND_AGAIN)
      this.#failures.set(group, {
        producer: isBehind ? failure.producer : producer,
        followerCount: FOLLOWERS_MAX,
      })
    else this.#failures.delete(group)
    return reported
  }
}

/** How far a batch's sequence number is ahead of the failed batch's. NaN unless both are from the same epoch of one producer. */
function distanceFrom(failure: Failure | undefined, producer: SentBatch['producer']): number {
  const failed = failure?.producer
  if (failed === undefined || producer?.id !== failed.id || producer.epoch !== failed.epoch) return NaN
  // Sequence numbers wrap at 2^31, so take the difference as a signed number of 31 bits.
  return ((producer.seq - failed.seq) << 1) >> 1
}
