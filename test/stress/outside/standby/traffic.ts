// The clients of one region. Producers write `jobs`, and `events`, which has an archive. A queue's worker moves each job to `middle` and
// `ledger` in a transaction, and Kafka's transactions write to those two as well. A Kafka consumer copies `middle` to `done`.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import kafkajs from 'kafkajs'
import { postBatch } from '../../../../src/cli/client/calls.ts'
import { dataOf, type ClusterClient } from '../../../../src/cli/client/cluster-client.ts'
import { isProblemWith } from '../../../../src/cli/client/errors.ts'
import { kafkaJs } from '../../../api/kafka/support/kafka-cluster.ts'
import { createQueue, take } from '../../../cli/backup/work-chain.ts'
import { clusterAt } from '../../../cli/run-command.ts'
import { within } from '../../../support/eventually.ts'
import { createTopic } from '../../../system/api.ts'
import type { ChaosCluster } from '../../chaos/chaos-cluster.ts'
import { PATIENCE_MS } from '../archive/orders.ts'

export const TOPICS = ['events', 'jobs', 'middle', 'ledger', 'done'] as const
export type Topic = (typeof TOPICS)[number]
const OUTPUTS = ['middle', 'ledger'] as const
const PAUSE_MS = 200
const RETRY = { forMs: PATIENCE_MS, note() {} }

export interface StoredRecord {
  readonly topic: string
  readonly partition: number
  readonly offset?: number
  readonly text: string
}

export interface Receipt extends StoredRecord {
  readonly atMs: number
}

export async function createTopics({ urls }: ChaosCluster): Promise<void> {
  const archived = { archive: true, archiveWithinMs: 3_000, localRetentionMs: 15_000 }
  for (const topic of TOPICS)
    await createTopic(urls[0]!, topic, { partitions: 2, config: topic === 'events' ? archived : {} })
  await createQueue(clusterAt(...urls).with({ retry: RETRY }), 'jobs')
}

/** Clients that start and stop together. They carry on after errors, because only their receipts count. */
export class Clients {
  readonly #receipts: Receipt[]
  readonly #kafka: kafkajs.Kafka
  readonly #cluster: ClusterClient
  readonly #abort = new AbortController()
  readonly #loops: Promise<void>[] = []
  readonly #closedTopics = new Set<string>()
  #isStopping = false
  #lastError: unknown

  constructor({ urls, kafkaAddresses }: ChaosCluster, receipts: Receipt[]) {
    this.#receipts = receipts
    this.#cluster = clusterAt(...urls).with({ retry: RETRY, signal: this.#abort.signal })
    this.#kafka = kafkaJs([...kafkaAddresses], {
      connectionTimeout: 30_000,
      retry: { retries: 3, maxRetryTime: 200 },
    })
  }

  produce(): this {
    for (const topic of ['events', 'jobs'])
      this.#repeat(() =>
        this.#put(topic, [`${topic}-${randomUUID()}`]).catch((error: unknown) => {
          if (!isProblemWith(error, 'topic-closed')) throw error
          this.#closedTopics.add(topic)
        }),
      )
    // Two producers overlap, so that a backup finds committed records behind an open transaction.
    for (const openMs of [300, 1_100]) this.#repeat(() => this.#transact(openMs))
    return this
  }

  consume(): this {
    this.#repeat(async () => {
      const { path, delivery, texts } = await take(this.#cluster, 'jobs', 100)
      if (texts.length === 0) return
      const records = texts.flatMap((text) => OUTPUTS.map((topic) => ({ topic, text })))
      const settle = [{ ...path, delivery, rest: 'done' as const }]
      const { results } = await dataOf(
        this.#cluster.api.POST('/v1/transactions', { body: { records, settle } }),
      )
      this.#note(records.map((record, index) => ({ ...results[index]!, ...record })))
    })
    this.#repeat(() => this.#copyWithKafka())
    return this
  }

  /** Waits for a condition that these clients bring about. */
  async until(check: () => unknown): Promise<void> {
    await within(PATIENCE_MS, check).catch((error: unknown) => {
      console.log('The last error of the clients:', this.#lastError)
      throw error
    })
  }

  untilRefused(): Promise<void> {
    return this.until(() => assert.equal(this.#closedTopics.size, 2, 'Producers get topic-closed.'))
  }

  /** Lets each client finish its step. */
  async stop(): Promise<void> {
    this.#isStopping = true
    await Promise.all(this.#loops)
  }

  /** Like `stop`, for a cluster that is gone. */
  abandon(): Promise<void> {
    this.#abort.abort()
    return this.stop()
  }

  #repeat(step: () => Promise<void>): void {
    const loop = async () => {
      for (; !this.#isStopping; await sleep(PAUSE_MS))
        await step().catch((error: unknown) => (this.#lastError = error))
    }
    this.#loops.push(loop())
  }

  #note(records: readonly StoredRecord[]): void {
    for (const record of records) this.#receipts.push({ ...record, atMs: Date.now() })
  }

  async #put(topic: string, texts: readonly string[]): Promise<void> {
    const records = texts.map((text) => JSON.stringify({ text }))
    const results = await postBatch(this.#cluster, topic, records, { 'idempotency-key': randomUUID() })
    this.#note(texts.map((text, index) => ({ ...results[index]!, topic, text })))
  }

  /** Aborts every fourth transaction. After an error, the next producer with this id aborts the open one. */
  async #transact(openMs: number): Promise<void> {
    const producer = this.#kafka.producer({
      transactionalId: `open-${openMs}`,
      createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
      retry: { retries: 3 },
    })
    try {
      await producer.connect()
      for (let count = 1; !this.#isStopping; count++) {
        const isAborted = count % 4 === 0
        const text = `${isAborted ? 'aborted' : 'kafka'}-${randomUUID()}`
        const transaction = await producer.transaction()
        const records: StoredRecord[] = []
        for (const topic of OUTPUTS) {
          const [sent] = await transaction.send({ topic, messages: [{ key: text, value: text }] })
          records.push({ topic, partition: sent!.partition, offset: Number(sent!.baseOffset), text })
          await sleep(openMs / OUTPUTS.length)
        }
        await (isAborted ? transaction.abort() : transaction.commit())
        if (!isAborted) this.#note(records)
      }
    } finally {
      await producer.disconnect()
    }
  }

  /** The consumer commits a batch after it has stored the copies. */
  async #copyWithKafka(): Promise<void> {
    const retry = { retries: 3, restartOnFailure: () => Promise.resolve(false) }
    const consumer = this.#kafka.consumer({ groupId: 'copiers', maxWaitTimeInMs: 500, retry })
    const crashes: Error[] = []
    consumer.on(consumer.events.CRASH, ({ payload }) => crashes.push(payload.error))
    try {
      await consumer.subscribe({ topic: 'middle', fromBeginning: true })
      await consumer.run({
        eachBatch: ({ batch }) =>
          this.#put(
            'done',
            batch.messages.map(({ value }) => String(value)),
          ),
      })
      // kafkajs spins forever if it is stopped while its brokers disappear, so a consumer of a lost cluster runs until it crashes.
      while ((!this.#isStopping || this.#abort.signal.aborted) && crashes.length === 0) await sleep(PAUSE_MS)
      if (crashes[0] !== undefined) throw crashes[0]
    } finally {
      await consumer.disconnect()
    }
  }
}
