import type { GroupId } from '../../../base/ids.ts'
import { SerialQueue } from '../../../base/time/serial-queue.ts'
import { KAFKA_ERROR, type KafkaFailure } from '../wire/errors.ts'

export type PartitionOutcome =
  | KafkaFailure
  | { readonly baseOffset: number; readonly logAppendTimeMs: number }

export interface StartedBatch {
  /** The Paxos group of the batch's partition. Undefined if the partition was not found. */
  readonly group: GroupId | undefined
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

/**
 * Awaits a connection's produce results in order. After a batch fails, those pipelined behind it may reach a new leader and get an
 * out-of-order sequence error. This class reports a retriable error instead. Otherwise librdkafka would bump its producer epoch, which
 * defeats deduplication, and resend batches that may already have been stored.
 */
export class BatchOutcomes {
  readonly #requests = new SerialQueue()
  /** For each partition whose last batch failed, how many later batches may still be in flight behind it. */
  readonly #followers = new Map<GroupId, number>()

  /** Waits for the results of one Produce request's batches. Must be called in request order. */
  collect(started: readonly StartedBatch[]): Promise<PartitionOutcome[]> {
    return this.#requests.run(async () => {
      const outcomes: PartitionOutcome[] = []
      for (const { group, outcome } of started)
        outcomes.push(group === undefined ? await outcome : this.#reported(group, await outcome))
      return outcomes
    })
  }

  #reported(group: GroupId, outcome: PartitionOutcome): PartitionOutcome {
    const errorCode = 'errorCode' in outcome ? outcome.errorCode : 0
    const followerCount = this.#followers.get(group) ?? 0
    if (GAPS.has(errorCode) && followerCount > 0) {
      this.#followers.set(group, followerCount - 1)
      return BEHIND_FAILURE
    }
    if (RETRIED.has(errorCode)) this.#followers.set(group, FOLLOWERS_MAX)
    else this.#followers.delete(group)
    return outcome
  }
}
