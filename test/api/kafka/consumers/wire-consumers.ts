import assert from 'node:assert/strict'
import type { Request, Sparse } from '../../../../src/api/kafka/wire/messages.ts'
import { recordsIn } from '../support/record-batches.ts'
import type { WireClient } from '../support/wire-client.ts'

type Heartbeat = Sparse<Request<'ConsumerGroupHeartbeat'>>

export interface WireTopic {
  readonly name: string
  readonly kafkaId: string
}

/** A member of KIP-848. Each heartbeat reports that it has followed the previous response. */
export class WireConsumer {
  client: WireClient
  memberEpoch = 0
  owned: readonly { readonly topicId: string; readonly partitions: readonly number[] }[] = []
  readonly id: { readonly groupId: string; readonly memberId: string }
  readonly #subscription: Heartbeat

  constructor(client: WireClient, groupId: string, memberId: string, subscription: Heartbeat) {
    this.client = client
    this.id = { groupId, memberId }
    this.#subscription = { rebalanceTimeoutMs: 60_000, ...subscription }
  }

  /** Returns the error code. */
  async beat(more: Heartbeat = {}): Promise<number> {
    const { id, memberEpoch, owned } = this
    const request = {
      ...id,
      memberEpoch,
      topicPartitions: owned,
      ...(memberEpoch === 0 && this.#subscription),
      ...more,
    }
    const response = await this.client.call('ConsumerGroupHeartbeat', request)
    if (response.errorCode !== 0) return response.errorCode
    this.memberEpoch = Math.max(0, response.memberEpoch)
    this.owned = response.assignment?.topicPartitions ?? []
    return 0
  }

  async partitionsIn({ kafkaId }: WireTopic): Promise<readonly number[]> {
    assert.equal(await this.beat(), 0)
    return this.owned.find(({ topicId }) => topicId === kafkaId)?.partitions ?? []
  }

  /** Returns the error code. */
  async commit(
    { kafkaId: topicId }: WireTopic,
    partitionIndex: number,
    committedOffset: number,
    epoch = this.memberEpoch,
  ) {
    const topics = [{ topicId, partitions: [{ partitionIndex, committedOffset }] }]
    const response = await this.client.call('OffsetCommit', {
      ...this.id,
      generationIdOrMemberEpoch: epoch,
      topics,
    })
    return response.topics[0]!.partitions[0]!.errorCode
  }
}

export const ACK = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 }

/** A member of a share group with one session. */
export class WireSharer {
  readonly client: WireClient
  readonly id: { readonly groupId: string; readonly memberId: string }
  epoch = 0

  constructor(client: WireClient, groupId: string, memberId: string) {
    this.client = client
    this.id = { groupId, memberId }
  }

  join(...topics: WireTopic[]) {
    return this.client.call('ShareGroupHeartbeat', {
      ...this.id,
      subscribedTopicNames: topics.map(({ name }) => name),
    })
  }

  /** Adds partitions to the session. Each record is written as `value#deliveryCount`. */
  async fetch(
    added: readonly (readonly [WireTopic, ...number[]])[] = [],
    more: Sparse<Request<'ShareFetch'>> = {},
  ) {
    const topics = added.map(([{ kafkaId }, ...indexes]) => ({
      topicId: kafkaId,
      partitions: indexes.map((partitionIndex) => ({ partitionIndex })),
    }))
    const response = await this.client.call('ShareFetch', {
      ...this.id,
      shareSessionEpoch: this.epoch++,
      maxRecords: 100,
      topics,
      ...more,
    })
    const partitions = response.responses.flatMap((each) => each.partitions)
    const records = partitions.flatMap(({ records: bytes, acquiredRecords }) => {
      const counts = acquiredRecords.flatMap(({ firstOffset, lastOffset, deliveryCount }) =>
        Array.from({ length: lastOffset - firstOffset + 1 }, (_, step) => [
          firstOffset + step,
          deliveryCount,
        ]),
      )
      const sent = recordsIn(bytes)
      assert.deepEqual(
        sent.map(({ offset }) => offset),
        counts.map(([offset]) => offset),
      )
      return sent.map(({ value }, index) => `${String(value)}#${counts[index]![1]}`)
    })
    return { ...response, partitions, records: records.join(' ') }
  }

  /** For partition 0. Returns the error code. */
  async acknowledge(topic: WireTopic, firstOffset: number, acknowledgeTypes: number[], lastOffset?: number) {
    const topics = acksOf(topic, firstOffset, acknowledgeTypes, lastOffset)
    const response = await this.client.call('ShareAcknowledge', {
      ...this.id,
      shareSessionEpoch: this.epoch++,
      topics,
    })
    return response.errorCode || response.responses[0]!.partitions[0]!.errorCode
  }
}

export function acksOf(
  { kafkaId }: WireTopic,
  firstOffset: number,
  acknowledgeTypes: number[],
  lastOffset = firstOffset + acknowledgeTypes.length - 1,
) {
  return [
    {
      topicId: kafkaId,
      partitions: [{ acknowledgementBatches: [{ firstOffset, lastOffset, acknowledgeTypes }] }],
    },
  ]
}
