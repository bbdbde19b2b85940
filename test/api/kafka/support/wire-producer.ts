import assert from 'node:assert/strict'
import { eventually } from '../../../support/eventually.ts'
import type { KafkaCluster } from './kafka-cluster.ts'
import { fetchFrom, produceRequest, recordBatch } from './record-batches.ts'
import type { WireClient } from './wire-client.ts'

export type TestTopic = Awaited<ReturnType<KafkaCluster['topic']>>

/** The newest versions of each protocol. */
const VERSIONS = { 1: { produce: 11, offsets: 4, end: 4 }, 2: { produce: 13, offsets: 6, end: 5 } }

/** A transactional producer that sends exactly the requests that a test asks for. Each returns its error code. */
export class WireProducer {
  client: WireClient
  fields: { readonly transactionalId: string; readonly producerId: number; readonly producerEpoch: number }
  readonly #versions: (typeof VERSIONS)[1]
  readonly #seqs = new Map<string, number>()

  constructor(client: WireClient, fields: WireProducer['fields'], protocol: 1 | 2) {
    this.client = client
    this.fields = fields
    this.#versions = VERSIONS[protocol]
  }

  static async start(
    client: WireClient,
    transactionalId: string,
    protocol: 1 | 2,
    transactionTimeoutMs = 60_000,
  ) {
    const { producerId, producerEpoch } = await eventually(async () => {
      const response = await client.call('InitProducerId', { transactionalId, transactionTimeoutMs })
      assert.equal(response.errorCode, 0)
      return response
    })
    return new WireProducer(client, { transactionalId, producerId, producerEpoch }, protocol)
  }

  async add(...topics: readonly (readonly [name: string, ...partitions: number[]])[]): Promise<number[]> {
    const { transactionalId, producerId, producerEpoch } = this.fields
    const request = {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: topics.map(([name, ...partitions]) => ({ name, partitions })),
    }
    const { resultsByTopicV3AndBelow: results } = await this.client.call('AddPartitionsToTxn', request, 3)
    return results.flatMap(({ resultsByPartition }) =>
      resultsByPartition.map((each) => each.partitionErrorCode),
    )
  }

  async send(topic: TestTopic, value: string, partition = 0): Promise<number> {
    const { transactionalId, producerId: id, producerEpoch: epoch } = this.fields
    const key = `${epoch} ${topic.name} ${partition}`
    const seq = this.#seqs.get(key) ?? 0
    this.#seqs.set(key, seq + 1)
    const batch = recordBatch([value], { producer: { id, epoch, seq }, attributes: 16 })
    const request = { ...produceRequest(topic, batch, partition), transactionalId }
    const { responses } = await this.client.call('Produce', request, this.#versions.produce)
    const { errorCode } = responses[0]!.partitionResponses[0]!
    if (errorCode !== 0) this.#seqs.set(key, seq)
    return errorCode
  }

  async commitOffset(
    groupId: string,
    topic: TestTopic,
    committedOffset: number,
    claim = {},
  ): Promise<number> {
    const topics = [{ name: topic.name, topicId: topic.kafkaId, partitions: [{ committedOffset }] }]
    const request = { ...this.fields, groupId, topics, ...claim }
    const response = await this.client.call('TxnOffsetCommit', request, this.#versions.offsets)
    return response.topics[0]!.partitions[0]!.errorCode
  }

  async end(committed: boolean): Promise<number> {
    const request = { ...this.fields, committed }
    const { errorCode, producerId, producerEpoch } = await this.client.call(
      'EndTxn',
      request,
      this.#versions.end,
    )
    if (producerId > 0) this.fields = { ...this.fields, producerId, producerEpoch }
    return errorCode
  }
}

/** Waits until a reader with `read_committed` gets exactly these values from partition 0. */
export async function expectCommitted(
  client: WireClient,
  topic: TestTopic,
  values: readonly string[],
): Promise<void> {
  await eventually(async () => {
    const [partition] = await fetchFrom(client, topic, [0], { isolationLevel: 1 })
    assert.deepEqual(partition!.values, values)
  })
}
