import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { eventually } from '../../../support/eventually.ts'
import { HistoryChecker, type Verdict } from '../../../support/history/check-history.ts'
import { checkFileWith, HistoryFile } from '../../../support/history/history-file.ts'
import type { Operation } from '../../../support/history/operation.ts'
import { call, json } from '../../api.ts'
import { startProducers, startReaders, type ClientsOptions } from '../load/clients.ts'
import {
  KeyProducer,
  Producer,
  type ProducerOptions,
  type RunningProducer,
  type Sent,
} from '../load/producers.ts'
import type { Reader } from '../load/readers.ts'
import { isUnexpected, textOf, valueOf } from '../load/sending.ts'
import { createTopic } from '../load/topic.ts'
import { KafkaTransactions, OldKafkaTransactions } from './producers.ts'

const TOPIC = 'chaos-transactions'
const PARTITIONS = 4
const TRY_MS = 3_000
const RETRY_MS = 200

/** One call for each transaction. It repeats most of them with their key, at the next broker. */
class HttpTransactions extends Producer {
  constructor(options: ProducerOptions) {
    super(options, 'key')
  }

  protected async send(count: number): Promise<Sent> {
    const { random, topic } = this.options
    const drafts = Array.from({ length: 2 + random.integer(5) }, (_, index) => ({
      topic,
      partition: random.integer(PARTITIONS),
      text: textOf(`${this.name}-${count}-${index}`, random),
    }))
    const records = drafts.map(({ text, partition }) => ({ value: valueOf(text), partition }))
    const request = json('POST', { records: drafts }, { 'idempotency-key': `${this.name}-${count}` })
    let isUnclear = false
    for (let triesLeft = random.pick([1, 2, 20, 20]); triesLeft > 0; triesLeft--, this.next()) {
      const { status, body } = await call(new URL(this.path).origin, '/v1/transactions', {
        ...request,
        signal: AbortSignal.timeout(TRY_MS),
      }).catch(() => ({ status: 503, body: {} as Record<string, unknown> }))
      const results = body['results'] as { offset: number }[] | undefined
      if (status === 200)
        return {
          outcome: 'ok',
          isTransaction: true,
          records: records.map((record, index) => ({ ...record, offset: results![index]!.offset })),
        }
      if (isUnexpected(status) && body['retryable'] !== true)
        this.options.unexpected(`${this.name}: ${JSON.stringify(body)}`)
      isUnclear ||= body['sideEffects'] !== 'none'
      await pause(RETRY_MS)
    }
    return { outcome: isUnclear ? 'unknown' : 'failed', isTransaction: true, records }
  }
}

const PRODUCER_KINDS = {
  'kafka-transactions': { Producer: KafkaTransactions, count: 1 },
  'old-kafka-transactions': { Producer: OldKafkaTransactions, count: 1 },
  'http-transactions': { Producer: HttpTransactions, count: 1 },
  bystander: { Producer: KeyProducer, count: 1 },
}

type Options = Pick<ClientsOptions, 'urls' | 'kafkaAddresses' | 'random' | 'pauseMs' | 'unexpected'> & {
  readonly folder: string
  readonly replicas: number
  count(operation: Operation): void
}

/** Transactions of both protocols of Kafka and over HTTP, in a topic with a history of its own, because they leave gaps. */
export class TransactionLoad {
  readonly #clients: ClientsOptions
  readonly #history: HistoryFile
  readonly #producers: readonly RunningProducer[]
  readonly #readers: readonly Reader[]

  static async start(options: Options): Promise<TransactionLoad> {
    await createTopic(options.urls, TOPIC, {
      partitions: PARTITIONS,
      replicationFactor: options.replicas,
      config: { retentionMs: null },
    })
    return new TransactionLoad(options)
  }

  private constructor(options: Options) {
    this.#history = new HistoryFile(join(options.folder, 'transactions.jsonl'))
    const record = (operation: Operation): void => {
      this.#history.add(operation)
      options.count(operation)
    }
    this.#clients = { ...options, topic: TOPIC, partitions: PARTITIONS, record, trimmed: () => {} }
    this.#producers = startProducers(this.#clients, PRODUCER_KINDS)
    this.#readers = startReaders(this.#clients)
  }

  async stopProducers(): Promise<void> {
    await Promise.all(this.#producers.map((producer) => producer.stop()))
  }

  /** Waits until all readers have a last record of each partition. A transaction that hangs would hide it. */
  async drain(timeoutMs: number): Promise<void> {
    const ends = new Map<number, number>()
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const [text, startMs] = [`last-${partition}`, performance.now()]
      const request = {
        method: 'POST',
        body: text,
        headers: { 'content-type': 'text/plain', 'idempotency-key': text },
      }
      const offset = await eventually(
        async () => {
          const { status, body } = await call(
            this.#clients.urls[0]!,
            `/v1/topics/${TOPIC}/records?partition=${partition}`,
            request,
          )
          if (status >= 300) throw new Error(JSON.stringify(body))
          return Number(body['offset'])
        },
        { timeoutMs },
      )
      const records = [{ value: valueOf(text), partition, offset }]
      this.#history.add({
        type: 'produce',
        producer: 'last',
        identity: 'key',
        startMs,
        endMs: performance.now(),
        outcome: 'ok',
        records,
      })
      ends.set(partition, offset + 1)
    }
    await eventually(
      () => {
        const behind = this.#readers.filter((reader) => !reader.hasReached(ends))
        if (behind.length > 0)
          throw new Error(`In ${TOPIC}, ${behind.map(({ name }) => name).join(', ')} stay behind.`)
      },
      { timeoutMs },
    )
  }

  async finish(): Promise<Verdict> {
    await Promise.all([...this.#producers, ...this.#readers].map((each) => each.stop()))
    await this.#history.close()
    return checkFileWith(new HistoryChecker({ hasGaps: true }), this.#history.path)
  }
}
