// The writers and readers of the topic. Each of them describes a record by the same line, so that all can be compared.
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import kafkajs from 'kafkajs'
import { jsonRecords } from '../../../../bench/support/json-records.ts'
import { KafkaLink } from '../../../api/kafka/support/link.ts'
import { GZIPPED, recordBatch } from '../../../api/kafka/support/record-batches.ts'
import { within } from '../../../support/eventually.ts'
import { upTo } from '../../../support/lists.ts'
import { call, json } from '../../../system/api.ts'
import type { ChaosCluster } from '../../chaos/chaos-cluster.ts'

export const TOPIC = '/v1/topics/orders'
export const PARTITIONS = 2
/** How long the check waits for any one condition. */
export const PATIENCE_MS = 240_000
const BATCH_RECORDS = 100
const CUSTOMERS = 997
const COUNTRIES = ['BR', 'FR', 'JP', 'KE']

interface JsonRecord {
  readonly partition: number
  readonly offset: number
  readonly key: string
  readonly value: unknown
}

const lineOf = (partition: number, offset: number | string, key: unknown, value: string | Buffer): string =>
  `${partition},${offset},${String(key)},${hash('md5', value)}`

const lineOfJson = ({ partition, offset, key, value }: JsonRecord): string =>
  lineOf(partition, offset, key, JSON.stringify(value))

/** Fails with a few of the differences, because there may be a million lines. */
export function assertSameRecords(
  reader: string,
  found: readonly string[],
  expected: readonly string[],
): void {
  const missing = new Set(expected)
  const surplus = found.filter((line) => !missing.delete(line))
  assert.ok(
    missing.size + surplus.length === 0,
    `${reader} lacks ${missing.size} records (${[...missing].slice(0, 3).join(' ')}), ` +
      `and has ${surplus.length} too many (${surplus.slice(0, 3).join(' ')}).`,
  )
}

export class Orders {
  /** A line for each acknowledged record. */
  readonly receipts: string[] = []
  readonly countByCountry = new Map<string, number>()
  /** The size of their values, without the batches that are stored compressed. */
  plainBytes = 0
  readonly #cluster: ChaosCluster
  readonly #events = jsonRecords(5_000)
  readonly #link: KafkaLink
  readonly #sequences = upTo(PARTITIONS).map(() => 0)
  #producer: { readonly id: number; readonly epoch: number } | undefined
  #recordCount = 0
  #batchCount = 0
  #requestCount = 0

  constructor(cluster: ChaosCluster) {
    this.#cluster = cluster
    this.#link = new KafkaLink(cluster.kafkaAddresses, 0, { key: undefined, isTls: false })
  }

  close(): void {
    this.#link.close()
  }

  /** Repeats a request at one broker after the other, or only at `url`, until it succeeds. */
  call<Body>(path: string, init: RequestInit = {}, url?: string): Promise<Body> {
    const { urls } = this.#cluster
    return within(PATIENCE_MS, async () => {
      const { status, body } = await call(url ?? urls[this.#requestCount++ % urls.length]!, path, init)
      if (status >= 300) assert.fail(`${path}: ${JSON.stringify(body)}`)
      return body as Body
    })
  }

  /** Writes until `plainBytes` has reached this size. Of eleven batches, one is a transaction, and one a compressed batch of Kafka. */
  async fillTo(plainBytes: number): Promise<void> {
    const writeAny = async () => {
      while (this.plainBytes < plainBytes) await this.#writeOverHttp(++this.#batchCount)
    }
    const writeCompressed = async () => {
      for (; this.#sequences.reduce((a, b) => a + b) < (this.#batchCount / 10) * BATCH_RECORDS;)
        await this.#writeOverKafka()
    }
    await Promise.all([writeAny(), writeAny(), writeAny(), writeCompressed()])
  }

  /** Leaves records in each partition that no reader may see. */
  async abortTransaction(): Promise<void> {
    await within(PATIENCE_MS, async () => {
      const producer = this.#kafka().producer({
        transactionalId: 'aborted',
        createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
      })
      try {
        await producer.connect()
        const transaction = await producer.transaction()
        const messages = upTo(PARTITIONS).map((partition) => ({ partition, key: 'aborted', value: '{}' }))
        await transaction.send({ topic: 'orders', messages })
        await transaction.abort()
      } finally {
        await producer.disconnect()
      }
    })
  }

  async readPages(url: string): Promise<string[]> {
    const lines: string[] = []
    const read = async (partition: number) => {
      for (let from = 'earliest', isDone = false; !isDone;) {
        const path = `${TOPIC}/partitions/${partition}/records?limit=1000&consistency=linearizable&from=${from}`
        const page = await this.call<{ records: JsonRecord[]; nextOffset: number; upToDate: boolean }>(
          path,
          {},
          url,
        )
        lines.push(...page.records.map(lineOfJson))
        ;[from, isDone] = [`${partition}@${page.nextOffset}`, page.upToDate]
      }
    }
    await Promise.all(upTo(PARTITIONS).map(read))
    return lines
  }

  /** A group may deliver a record twice, so this returns each line once. */
  async readAsGroup(): Promise<string[]> {
    const lines = new Set<string>()
    let done = ''
    for (let endMs = performance.now() + PATIENCE_MS; lines.size < this.receipts.length;) {
      const path = `${TOPIC}/groups/billing/fetch?limit=1000&wait=2s&done=${done}`
      const { records, delivery = '' } = await this.call<{ records: JsonRecord[]; delivery?: string }>(path, {
        method: 'POST',
      })
      done = delivery
      for (const record of records) lines.add(lineOfJson(record))
      if (records.length > 0) endMs = performance.now() + PATIENCE_MS
      else if (performance.now() > endMs) break
    }
    return [...lines]
  }

  /** The same holds for Kafka's consumer, after a rebalance. */
  async readWithKafka(): Promise<string[]> {
    const lines = new Set<string>()
    const consumer = this.#kafka().consumer({ groupId: 'analytics', maxWaitTimeInMs: 500 })
    try {
      await consumer.subscribe({ topic: 'orders', fromBeginning: true })
      await consumer.run({
        eachBatch: async ({ batch: { partition, messages } }) => {
          for (const { offset, key, value } of messages) lines.add(lineOf(partition, offset, key, value!))
        },
      })
      for (let count = 0; count < this.receipts.length; count = lines.size)
        await within(PATIENCE_MS, () =>
          assert.ok(lines.size > count, `Kafka's consumer stops at ${count} records.`),
        )
    } finally {
      await consumer.disconnect()
    }
    return [...lines]
  }

  #kafka(): kafkajs.Kafka {
    const brokers = [...this.#cluster.kafkaAddresses]
    const patience = { connectionTimeout: 30_000, retry: { retries: 100, maxRetryTime: 1_000 } }
    return new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING, ...patience })
  }

  #draw(): { key: string; value: string }[] {
    return upTo(BATCH_RECORDS).map(() => {
      const number = this.#recordCount++
      const event = this.#events[number % this.#events.length]!
      const country = COUNTRIES[(number % 7) % COUNTRIES.length]!
      this.countByCountry.set(country, (this.countByCountry.get(country) ?? 0) + 1)
      // `slice` cuts an emoji in this way, and DuckDB's parser refuses the result.
      const note = number % 1_000 === 0 ? '"note":"\\ud83d",' : ''
      const value = `{"number":${number},${note}"country":"${country}",${event.slice(1)}`
      return { key: `customer-${number % CUSTOMERS}`, value }
    })
  }

  async #writeOverHttp(number: number): Promise<void> {
    const records = this.#draw()
    for (const { value } of records) this.plainBytes += Buffer.byteLength(value)
    const isTransaction = number % 10 === 0
    const topic = isTransaction ? '"topic":"orders",' : ''
    const texts = records.map(({ key, value }) => `{${topic}"key":"${key}","value":${value}}`)
    const { results } = await this.call<{ results: JsonRecord[] }>(
      isTransaction ? '/v1/transactions' : `${TOPIC}/batches`,
      {
        ...json('POST', {}, { 'idempotency-key': `batch-${number}` }),
        body: `{"records":[${texts.join()}]}`,
      },
    )
    for (const [index, { key, value }] of records.entries())
      this.receipts.push(lineOf(results[index]!.partition, results[index]!.offset, key, value))
  }

  async #writeOverKafka(): Promise<void> {
    if (this.#producer === undefined) {
      const response = await this.#link.repeat(['InitProducerId', 5], { transactionalId: null }, (all) => all)
      assert.equal(response?.errorCode, 0)
      this.#producer = { id: response.producerId, epoch: response.producerEpoch }
    }
    const records = this.#draw()
    const seq = Math.min(...this.#sequences)
    const index = this.#sequences.indexOf(seq)
    const batch = recordBatch(records, { ...GZIPPED, producer: { ...this.#producer, seq } })
    const request = { acks: -1, topicData: [{ name: 'orders', partitionData: [{ index, records: batch }] }] }
    const part = await this.#link.repeat(
      ['Produce', 11],
      request,
      (all) => all.responses[0]!.partitionResponses[0]!,
    )
    assert.equal(part?.errorCode, 0)
    this.#sequences[index] = seq + records.length
    for (const [at, { key, value }] of records.entries())
      this.receipts.push(lineOf(index, part.baseOffset + at, key, value))
  }
}
