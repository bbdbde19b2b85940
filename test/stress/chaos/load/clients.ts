import type { Operation } from '../../../support/history/operation.ts'
import type { Random } from '../../../support/random.ts'
import { KafkaProducer } from '../kafka/producers.ts'
import { KafkaReader } from '../kafka/reader.ts'
import {
  BatchProducer,
  KeyProducer,
  PlainProducer,
  SequenceProducer,
  type ProducerOptions,
  type RunningProducer,
} from './producers.ts'
import { ClientReader, PageReader, SocketReader, type Reader } from './readers.ts'

export interface ClientsOptions {
  readonly urls: readonly string[]
  /** In the order of `urls`. They add Kafka's clients. */
  readonly kafkaAddresses?: readonly string[] | undefined
  readonly topic: string
  readonly partitions: number
  readonly random: Random
  /** Each producer's pause between two operations. */
  readonly pauseMs: number
  record(operation: Operation): void
  /** A reader learned that the records below this offset were trimmed. */
  trimmed(partition: number, logStart: number): void
  /** Reports a response that no fault explains. */
  unexpected(sentence: string): void
}

const PRODUCER_KINDS = {
  key: { Producer: KeyProducer, count: 2 },
  sequence: { Producer: SequenceProducer, count: 3 },
  plain: { Producer: PlainProducer, count: 2 },
  batch: { Producer: BatchProducer, count: 1 },
}
const KAFKA_PRODUCERS = { kafka: { Producer: KafkaProducer, count: 2 } }

type ProducerKinds = Record<
  string,
  { Producer: new (options: ProducerOptions) => RunningProducer; count: number }
>

/** Starts several producers of each kind. */
export function startProducers(
  options: ClientsOptions,
  kinds: ProducerKinds = { ...PRODUCER_KINDS, ...(options.kafkaAddresses && KAFKA_PRODUCERS) },
): readonly RunningProducer[] {
  return Object.entries(kinds).flatMap(([kind, { Producer, count }]) =>
    Array.from({ length: count }, (_, index) => {
      const name = `${kind}${index + 1}`
      return new Producer({ ...options, name, random: options.random.fork(name) })
    }),
  )
}

const READER_KINDS = { client: ClientReader, socket: SocketReader, pages: PageReader } as const

/** Starts one reader of each kind per broker. */
export function startReaders(options: ClientsOptions): readonly Reader[] {
  const { urls, kafkaAddresses } = options
  return urls.flatMap((url, index) =>
    Object.entries({ ...READER_KINDS, ...(kafkaAddresses && { fetches: KafkaReader }) }).map(
      ([kind, Kind]) =>
        new Kind({
          ...options,
          name: `${kind}${index + 1}`,
          url,
          kafkaAddress: kafkaAddresses?.[index],
          otherUrls: urls.filter((other) => other !== url),
        }),
    ),
  )
}
