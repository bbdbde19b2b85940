import { hasCode } from '../../../base/errors.ts'
import type { GroupId } from '../../../base/ids.ts'
import type { TransactionRef } from '../../../services/log/port/transaction.ts'
import { ProducerSession } from '../../service/transactions/producer-session.ts'
import { partitionParticipant } from '../../service/transactions/transactional-ids.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { askPartitions, findPartitions, type NamedPartition } from '../records/named-partitions.ts'
import { KAFKA_ERROR, KafkaError, type KafkaFailure } from '../wire/errors.ts'
import type { Request } from '../wire/messages.ts'
import { abortableError, coordinatorFailure, producerOf } from './producers.ts'

/** From this version on, Produce adds its partitions to the transaction implicitly (transaction protocol 2, KIP-890). */
const PRODUCE_ENLISTS_FROM = 12
const PRODUCE_KNOWS_ABORTABLE_FROM = 11
/** From this version on, AddPartitionsToTxn has a list of transactions. */
const BATCHED_FROM = 4
/** The most producers in one DescribeProducers response. A single partition can have up to 10,000. */
const DESCRIBED_PRODUCERS_MAX = 50_000

interface BatchAuthor {
  readonly id: number
  readonly epoch: number
}

/** The transaction of one Produce request. It asks the coordinator once for all partitions, when the first batch needs it. */
export class ProduceTransaction {
  readonly #call: KafkaCall
  readonly #id: string
  readonly #partitions: readonly NamedPartition<unknown>[]
  #asked:
    | { readonly producer: BatchAuthor; readonly answer: Promise<TransactionRef | KafkaFailure> }
    | undefined

  constructor(call: KafkaCall, transactionalId: string, partitions: readonly NamedPartition<unknown>[]) {
    this.#call = call
    this.#id = transactionalId
    this.#partitions = partitions
  }

  /** The transaction reference that a transactional batch of this producer must carry. */
  of(producer: BatchAuthor): Promise<TransactionRef | KafkaFailure> {
    const asked = (this.#asked ??= {
      producer,
      answer: this.#ask(producer).catch((error) => this.#refusal(error)),
    })
    if (asked.producer.id !== producer.id || asked.producer.epoch !== producer.epoch)
      throw new KafkaError('INVALID_RECORD', 'The batches of the request have different producers.')
    return asked.answer
  }

  /** Converts an append's error for Kafka. 'transaction-ended' becomes retriable, and the retry asks the coordinator again. */
  readonly appendFailure = (error: unknown): KafkaFailure => {
    const failure = this.#call.failure(error)
    if (!hasCode(error, 'transaction-ended')) return failure
    this.#call.connection.state(ProducerSession).forgetEnlisted()
    return retriable(failure)
  }

  async #ask({ id: producerId, epoch: producerEpoch }: BatchAuthor): Promise<TransactionRef> {
    const call = this.#call
    const { caller, connection, version } = call
    const producer = producerOf(call, { transactionalId: this.#id, producerId, producerEpoch })
    // Leave out topics that have transactions disabled. The log rejects their batches later.
    const participants = this.#partitions.flatMap(({ topic, partition }) =>
      topic?.config.transactions === true ? partitionParticipant(caller, topic, partition) : [],
    )
    const protocol = version >= PRODUCE_ENLISTS_FROM ? 2 : 1
    return connection
      .state(ProducerSession)
      .forWrite(caller.ports.transactions, producer, participants, protocol)
  }

  /** Converts a coordinator's error for a Produce response. Producers do not expect its transient codes there, so those are replaced. */
  #refusal(error: unknown): KafkaFailure {
    const knowsAbortable = this.#call.version >= PRODUCE_KNOWS_ABORTABLE_FROM
    const failure = coordinatorFailure(this.#call, abortableError(error, knowsAbortable), Infinity)
    return WORTH_A_RETRY.has(failure.errorCode) ? retriable(failure) : failure
  }
}

const WORTH_A_RETRY = new Set<number>([
  KAFKA_ERROR.CONCURRENT_TRANSACTIONS,
  KAFKA_ERROR.COORDINATOR_NOT_AVAILABLE,
  KAFKA_ERROR.COORDINATOR_LOAD_IN_PROGRESS,
])

/** Changes the error code to NOT_ENOUGH_REPLICAS. Kafka does the same, because every client retries that code. */
function retriable(failure: KafkaFailure): KafkaFailure {
  return { ...failure, errorCode: KAFKA_ERROR.NOT_ENOUGH_REPLICAS }
}

type Addition = Request<'AddPartitionsToTxn'>['transactions'][number]

export const addPartitionsToTxn = kafkaApi('AddPartitionsToTxn', {
  scope: 'transaction',
  async handle(request, call) {
    const { caller } = call
    const resultsByTransaction = []
    for (const addition of additionsOf(request, call)) {
      if (resultsByTransaction.length > 0) await caller.spend({ requests: 1 })
      const codeOf = await addAll(call, addition).catch((error: unknown) => {
        const { errorCode } = coordinatorFailure(call, error)
        return () => errorCode
      })
      resultsByTransaction.push(resultOf(addition, codeOf))
    }
    return { resultsByTransaction, resultsByTopicV3AndBelow: resultsByTransaction[0]?.topicResults ?? [] }
  },
  reject(request, { errorCode }) {
    const { topicResults } = resultOf(
      { transactionalId: '', topics: request.v3AndBelowTopics },
      () => errorCode,
    )
    return { errorCode, resultsByTopicV3AndBelow: topicResults }
  },
})

function additionsOf(request: Request<'AddPartitionsToTxn'>, { version }: KafkaCall): readonly Addition[] {
  if (version >= BATCHED_FROM) return request.transactions
  return [
    {
      transactionalId: request.v3AndBelowTransactionalId,
      producerId: request.v3AndBelowProducerId,
      producerEpoch: request.v3AndBelowProducerEpoch,
      topics: request.v3AndBelowTopics,
      verifyOnly: false,
    },
  ]
}

type CodeOf = (topicIndex: number, partitionIndex: number) => number

/** Adds the partitions to a transaction, either all or none. Returns a function that gives each partition's error code. */
async function addAll(call: KafkaCall, addition: Addition): Promise<CodeOf> {
  const { caller, connection } = call
  const { transactions } = caller.ports
  const producer = producerOf(call, addition)
  const named = addition.topics.map(({ name, partitions }) => ({ name, entries: partitions }))
  const found = await findPartitions(call, 'produce', named, (partition) => partition)
  const participants: GroupId[] = []
  const codes = found.map((partitions) =>
    partitions.map(({ topic, partition, failure }) => {
      if (failure !== undefined) return failure.errorCode
      if (!topic.config.transactions) return KAFKA_ERROR.POLICY_VIOLATION
      participants.push(partitionParticipant(caller, topic, partition))
      return 0
    }),
  )
  if (codes.flat().some((code) => code !== 0))
    return (topic, partition) => codes[topic]![partition] || KAFKA_ERROR.OPERATION_NOT_ATTEMPTED
  caller.meter.payPartitions(participants.length)
  if (addition.verifyOnly) await transactions.verify(producer, participants)
  else await connection.state(ProducerSession).add(transactions, producer, participants)
  return () => 0
}

function resultOf({ transactionalId, topics }: Pick<Addition, 'transactionalId' | 'topics'>, codeOf: CodeOf) {
  const topicResults = topics.map(({ name, partitions }, topic) => ({
    name,
    resultsByPartition: partitions.map((partitionIndex, at) => ({
      partitionIndex,
      partitionErrorCode: codeOf(topic, at),
    })),
  }))
  return { transactionalId, topicResults }
}

export const describeProducers = kafkaApi('DescribeProducers', {
  scope: 'partition',
  async handle({ topics }, call) {
    const { ports, meter } = call.caller
    const named = topics.map(({ name, partitionIndexes }) => ({ name, entries: partitionIndexes }))
    const found = await findPartitions(call, 'read', named, (partition) => partition)
    let describedCount = 0
    const answerOf = await askPartitions(call, found, async (topic, partition) => {
      const producers =
        describedCount > DESCRIBED_PRODUCERS_MAX
          ? []
          : await ports.log.producers(topic, partition, meter.holder)
      meter.payScan(producers.length)
      if ((describedCount += producers.length) > DESCRIBED_PRODUCERS_MAX)
        throw new KafkaError(
          'POLICY_VIOLATION',
          'The response has too many producers. Ask for fewer partitions.',
        )
      const activeProducers = producers.map(
        ({ producerId, epoch, lastSeq, appendedAtMs, openFrom = -1 }) => ({
          producerId,
          producerEpoch: epoch,
          lastSequence: lastSeq,
          lastTimestamp: appendedAtMs,
          currentTxnStartOffset: openFrom,
        }),
      )
      return { activeProducers }
    })
    return {
      topics: topics.map(({ name }, at) => ({
        name,
        partitions: found[at]!.map((each) => ({ partitionIndex: each.partition, ...answerOf(each) })),
      })),
    }
  },
  reject: ({ topics }, failure) => ({
    topics: topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, ...failure })),
    })),
  }),
})
