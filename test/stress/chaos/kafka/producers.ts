import { recordBatch } from '../../../api/kafka/support/record-batches.ts'
import type { ProducedRecord } from '../../../support/history/operation.ts'
import { Producer, type ProducerOptions, type Sent } from '../load/producers.ts'
import { textOf, valueOf } from '../load/sending.ts'
import { KafkaLink } from '../../../api/kafka/support/link.ts'
import { kafkaLogin } from '../credentials.ts'

interface Session {
  readonly id: number
  readonly epoch: number
  /** By partition. */
  readonly seqs: number[]
}

/** Sends batches with sequence numbers, and repeats each until it is stored. */
export class KafkaProducer extends Producer {
  private readonly link: KafkaLink
  private session: Session | undefined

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

  private draw(name: string, partition: number) {
    const { random } = this.options
    const texts = Array.from({ length: 1 + random.integer(4) }, (_, index) =>
      textOf(`${this.name}-${name}-${index}`, random),
    )
    return { partition, texts, records: texts.map((text) => ({ value: valueOf(text), partition })) }
  }

  private async init(): Promise<boolean> {
    if (this.session !== undefined) return true
    const request = { transactionalId: null }
    const response = await this.link.repeat(['InitProducerId', 5], request, (each) => each)
    if (!this.succeeded('InitProducerId', response)) return false
    this.session = { id: response.producerId, epoch: response.producerEpoch, seqs: [] }
    return true
  }

  /** Returns the records with their offsets, if they were stored. */
  private async write({
    partition,
    texts,
    records,
  }: ReturnType<KafkaProducer['draw']>): Promise<ProducedRecord[] | undefined> {
    const { session } = this
    const seq = session!.seqs[partition] ?? 0
    const batch = recordBatch(texts, {
      producer: { ...session!, seq },
    })
    const topicData = [{ name: this.options.topic, partitionData: [{ index: partition, records: batch }] }]
    const part = await this.link.repeat(
      ['Produce', 11],
      { acks: -1, topicData },
      ({ responses }) => responses[0]!.partitionResponses[0]!,
    )
    if (!this.succeeded('Produce', part)) return undefined
    session!.seqs[partition] = seq + texts.length
    return records.map((record, index) => ({ ...record, offset: part.baseOffset + index }))
  }

  private succeeded<Part extends { readonly errorCode: number }>(
    api: string,
    part: Part | undefined,
  ): part is Part {
    if (part === undefined || part.errorCode === 0) return part !== undefined
    this.options.unexpected(`${this.name}: ${api} got ${JSON.stringify(part)}.`)
    return false
  }
}
