import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { recordBatch } from '../../../api/kafka/support/record-batches.ts'
import type { ProducedRecord } from '../../../support/history/operation.ts'
import { Producer, type ProducerOptions, type Sent } from '../load/producers.ts'
import { textOf, valueOf } from '../load/sending.ts'
import { KafkaLink } from '../../../api/kafka/support/link.ts'
import { kafkaLogin } from '../credentials.ts'

const TRANSACTIONAL = 16
/** Long enough for most faults, and short enough that an abandoned transaction ends during the run. */
const TRANSACTION_MS = 5_000
/** What a producer may hear after its transaction has timed out. */
const AFTER_TIMEOUT: readonly number[] = [
  KAFKA_ERROR.INVALID_PRODUCER_EPOCH,
  KAFKA_ERROR.PRODUCER_FENCED,
  KAFKA_ERROR.INVALID_TXN_STATE,
  KAFKA_ERROR.TRANSACTION_ABORTABLE,
]

interface Session {
  readonly id: number
  readonly epoch: number
  /** By partition. */
  readonly seqs: number[]
}

/** Sends batches with sequence numbers, and repeats each until it is stored. */
export class KafkaProducer extends Producer {
  protected readonly link: KafkaLink
  protected transactionalId: string | null = null
  protected session: Session | undefined
  protected produceVersion = 11

  constructor(options: ProducerOptions) {
    super(options, 'sequence')
    this.link = new KafkaLink(
      options.kafkaAddresses!,
      options.random.integer(options.urls.length),
      kafkaLogin(),
    )
  }

  override async stop(): Promise<void> {
    await super.stop()
    this.link.close()
  }

  protected async send(count: number): Promise<Sent> {
    const batch = this.draw(`${count}`, this.options.random.integer(this.options.partitions))
    if (!(await this.init())) return { outcome: 'failed', records: batch.records }
    const stored = await this.write(batch)
    // A later batch of a new producer id could overtake this one, so this producer could no longer be checked.
    if (stored === undefined) this.isStopping = true
    return stored === undefined
      ? { outcome: 'unknown', records: batch.records }
      : { outcome: 'ok', records: stored }
  }

  protected draw(name: string, partition: number) {
    const { random } = this.options
    const texts = Array.from({ length: 1 + random.integer(4) }, (_, index) =>
      textOf(`${this.name}-${name}-${index}`, random),
    )
    return { partition, texts, records: texts.map((text) => ({ value: valueOf(text), partition })) }
  }

  protected async init(): Promise<boolean> {
    if (this.session !== undefined) return true
    const request = { transactionalId: this.transactionalId, transactionTimeoutMs: TRANSACTION_MS }
    const response = await this.link.repeat(['InitProducerId', 5], request, (each) => each)
    if (!this.succeeded('InitProducerId', response)) return false
    this.session = { id: response.producerId, epoch: response.producerEpoch, seqs: [] }
    return true
  }

  /** Returns the records with their offsets, if they were stored. */
  protected async write({
    partition,
    texts,
    records,
  }: ReturnType<KafkaProducer['draw']>): Promise<ProducedRecord[] | undefined> {
    const { transactionalId, session } = this
    const seq = session!.seqs[partition] ?? 0
    const batch = recordBatch(texts, {
      producer: { ...session!, seq },
      attributes: transactionalId === null ? 0 : TRANSACTIONAL,
    })
    const topicData = [{ name: this.options.topic, partitionData: [{ index: partition, records: batch }] }]
    const part = await this.link.repeat(
      ['Produce', this.produceVersion],
      { transactionalId, acks: -1, topicData },
      ({ responses }) => responses[0]!.partitionResponses[0]!,
    )
    if (!this.succeeded('Produce', part)) return undefined
    session!.seqs[partition] = seq + texts.length
    return records.map((record, index) => ({ ...record, offset: part.baseOffset + index }))
  }

  protected succeeded<Part extends { readonly errorCode: number }>(
    api: string,
    part: Part | undefined,
  ): part is Part {
    if (part === undefined || part.errorCode === 0) return part !== undefined
    if (this.transactionalId === null || !AFTER_TIMEOUT.includes(part.errorCode))
      this.options.unexpected(`${this.name}: ${api} got ${JSON.stringify(part)}.`)
    return false
  }
}

/** Writes to several partitions in each transaction. It aborts some, and abandons a few. */
export class KafkaTransactions extends KafkaProducer {
  /** Protocol 2 of KIP-890. */
  protected readonly isNewProtocol: boolean = true

  protected override async send(count: number): Promise<Sent> {
    const { random, partitions } = this.options
    const chosen = new Set(Array.from({ length: 3 }, () => random.integer(partitions)))
    const batches = [...chosen].map((partition) => this.draw(`${count}-${partition}`, partition))
    const unsent = { records: batches.flatMap(({ records }) => records), isTransaction: true }
    this.transactionalId ??= `${this.name}-${count}`
    this.produceVersion = this.isNewProtocol ? 12 : 11
    const isOpen = (await this.init()) && (this.isNewProtocol || (await this.#add([...chosen])))
    const { lostCount } = this.link
    const records: ProducedRecord[] = []
    for (const batch of isOpen ? batches : []) {
      const stored = await this.write(batch)
      if (stored === undefined) break
      records.push(...stored)
    }
    const isAbandoned = random.chance(0.005)
    if (isAbandoned) this.transactionalId = null
    if (isAbandoned || records.length < unsent.records.length) {
      this.session = undefined
      return { ...unsent, outcome: 'failed' }
    }
    const isCommit = random.chance(0.8)
    const isEnded = await this.#end(isCommit, lostCount)
    if (!isCommit) return { ...unsent, outcome: 'failed' }
    return isEnded ? { ...unsent, records, outcome: 'ok' } : { ...unsent, outcome: 'unknown' }
  }

  async #add(partitions: number[]): Promise<boolean> {
    const request = {
      v3AndBelowTransactionalId: this.transactionalId!,
      v3AndBelowProducerId: this.session!.id,
      v3AndBelowProducerEpoch: this.session!.epoch,
      v3AndBelowTopics: [{ name: this.options.topic, partitions }],
    }
    const part = await this.link.repeat(
      ['AddPartitionsToTxn', 3],
      request,
      ({ resultsByTopicV3AndBelow: [topic] }) => ({
        errorCode: topic!.resultsByPartition[0]!.partitionErrorCode,
      }),
    )
    return this.succeeded('AddPartitionsToTxn', part)
  }

  /** `lostAtStart` is the link's count when the transaction began. */
  async #end(committed: boolean, lostAtStart: number): Promise<boolean> {
    const { id: producerId, epoch: producerEpoch } = this.session!
    const request = { transactionalId: this.transactionalId!, producerId, producerEpoch, committed }
    const isSameConnection = this.link.lostCount === lostAtStart
    const response = await this.link.repeat(['EndTxn', this.isNewProtocol ? 5 : 4], request, (each) => each)
    const isEnded = this.succeeded('EndTxn', response)
    // Under protocol 1, a late EndTxn that is the first request of its connection can end the next transaction, as in Kafka.
    const mayBeLate = this.link.lostCount > lostAtStart + (isSameConnection ? 1 : 0)
    if (isEnded && this.isNewProtocol)
      this.session = { id: response.producerId, epoch: response.producerEpoch, seqs: [] }
    else if (!isEnded || mayBeLate) this.session = undefined
    return isEnded
  }
}

export class OldKafkaTransactions extends KafkaTransactions {
  protected override readonly isNewProtocol = false
}
