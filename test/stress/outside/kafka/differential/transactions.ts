// A transactional producer and its successors, in the protocol before KIP-890 (1) or after it (2).
import { BATCH_ATTRIBUTE } from '../../../../../src/base/codec/kafka/batch-format.ts'
import {
  fetchOffsets,
  GROUP_PARTITIONS,
  NO_MEMBER,
  someCommitter,
  someOffset,
  type Committer,
} from './offsets.ts'
import { batchOf, describeProducers, fetchRecords, listOffsets, someRecords } from './records.ts'
import { TIMEOUT_MS as timeoutMs, type Session, type SessionTopic } from './session.ts'

/** The first and the last version of each request that a client of each protocol sends. */
const VERSIONS = {
  1: { Produce: [3, 11], TxnOffsetCommit: [0, 4], EndTxn: [0, 4] },
  2: { Produce: [12, 13], TxnOffsetCommit: [5, 6], EndTxn: [5, 5] },
} as const
const transactionTimeoutMs = 600_000

interface Identity {
  readonly transactionalId: string
  readonly producerId: number
  readonly producerEpoch: number
}

export async function transact(session: Session): Promise<void> {
  const topic = await session.topic('log', GROUP_PARTITIONS)
  const producer = new Producer(session, topic, session.random.pick([1, 2]))
  await producer.start()
  const findOffset = () => {
    session.mark('among transactions')
    return listOffsets(session, topic)
  }
  const readers = [fetchRecords, fetchRecords, findOffset, fetchOffsets, describeProducers]
  await session.mix(40, [
    () => producer.produce(),
    () => producer.produce(),
    () => producer.produce(),
    () => producer.commitOffset(),
    () => producer.end(),
    () => producer.end(),
    () => session.mix(1, [() => producer.start(), () => producer.startOddly()]),
    () => producer.describe(),
    ...readers.map((step) => () => step(session, topic)),
  ])
}

/** A member of a group commits an offset in a transaction of its own. */
export async function commitInTransaction(session: Session, topic: SessionTopic, committer: Committer) {
  const producer = new Producer(session, topic, 2)
  await producer.start()
  await producer.commitOffset(committer)
  await producer.end()
  await producer.start()
}

class Producer {
  readonly #session: Session
  readonly #topic: SessionTopic
  readonly #protocol: 1 | 2
  /** The next sequence number, by epoch and partition. */
  readonly #sequences = new Map<string, number>()
  #current: Identity
  #former: Identity | undefined

  constructor(session: Session, topic: SessionTopic, protocol: 1 | 2) {
    this.#session = session
    this.#topic = topic
    this.#protocol = protocol
    this.#current = { transactionalId: session.name('id'), producerId: -1, producerEpoch: -1 }
  }

  /** A new producer takes the id over. Kafka makes it ask again while it aborts an open transaction, so only the effects are compared. */
  async start(): Promise<void> {
    const request = { transactionalId: this.#current.transactionalId, transactionTimeoutMs }
    await this.#become(
      await this.#session.until('InitProducerId', request, ({ errorCode }) => errorCode === 0),
    )
    await this.#session.ask('DescribeTransactions', { transactionalIds: [request.transactionalId] })
  }

  async startOddly(): Promise<void> {
    const session = this.#session
    if (session.random.chance(0.7)) await this.end()
    const usual = { ...this.#identity(), transactionTimeoutMs }
    const request = session.vary(usual, {
      'no timeout': { transactionTimeoutMs: 0 },
      'timeout of a month': { transactionTimeoutMs: 2 ** 31 - 1 },
      'producer id without an epoch': { producerEpoch: -1 },
    })
    const response = await session.ask('InitProducerId', request, session.version('InitProducerId', 3, 5))
    const isOwn = response?.errorCode === 0 && request.transactionalId === this.#current.transactionalId
    await this.#become(isOwn ? response : this.#current)
  }

  async produce(): Promise<void> {
    const session = this.#session
    const index = session.random.integer(2)
    if (this.#protocol === 1 && session.random.chance(0.8)) await this.#addPartition(index)
    const { transactionalId, producerId: id, producerEpoch: epoch } = this.#identity({ isProduce: true })
    const key = `${id} ${epoch} ${index}`
    const next = this.#sequences.get(key) ?? 0
    const { seq, attributes, ...named } = session.vary<{
      seq: number
      attributes: number
      transactionalId: string | null
    }>(
      { seq: next, attributes: BATCH_ATTRIBUTE.transactional, transactionalId },
      {
        'gap in the sequence': next > 0 && { seq: next + 5 },
        'no transactional id': { transactionalId: null },
        'batch outside the transaction': next > 0 && { attributes: 0, transactionalId: null },
      },
    )
    const some = someRecords(session)
    const records = batchOf(some, { producer: { id, epoch, seq }, attributes })
    const request = {
      ...named,
      acks: -1,
      timeoutMs,
      topicData: [{ ...this.#topic, partitionData: [{ index, records }] }],
    }
    const response = await session.ask('Produce', request, this.#version('Produce'))
    if (response?.responses[0]!.partitionResponses[0]!.errorCode === 0)
      this.#sequences.set(key, seq + some.length)
  }

  async commitOffset(committer = NO_MEMBER): Promise<void> {
    const session = this.#session
    if (this.#protocol === 1 && session.random.chance(0.8))
      await session.ask('AddOffsetsToTxn', { ...this.#identity(), groupId: session.name('group') })
    const request = {
      groupId: session.name('group'),
      ...this.#identity(),
      ...someCommitter(session, committer),
      topics: someOffset(session, this.#topic),
    }
    await session.ask('TxnOffsetCommit', request, this.#version('TxnOffsetCommit'))
  }

  async end(): Promise<void> {
    const request = { ...this.#identity(), committed: this.#session.random.chance(0.6) }
    const response = await this.#session.ask('EndTxn', request, this.#version('EndTxn'))
    await this.#become(response?.errorCode === 0 && this.#protocol === 2 ? response : this.#current)
  }

  async describe(): Promise<void> {
    const session = this.#session
    const list = () =>
      session.ask(
        'ListTransactions',
        session.vary<{
          stateFilters?: string[]
          producerIdFilters?: number[]
          transactionalIdPattern?: string
        }>(
          {},
          {
            'filter of states': { stateFilters: [session.random.pick(['Ongoing', 'Empty', 'nonsense'])] },
            'filter of producers': { producerIdFilters: [this.#current.producerId] },
            pattern: { transactionalIdPattern: session.random.pick(['.*-id', 'id']) },
            'invalid pattern': { transactionalIdPattern: '(' },
          },
        ),
      )
    await session.mix(1, [
      list,
      () => session.ask('DescribeTransactions', { transactionalIds: [this.#identity().transactionalId] }),
    ])
  }

  async #addPartition(index: number): Promise<void> {
    const session = this.#session
    const { transactionalId, producerId, producerEpoch } = this.#identity()
    const { name } = this.#topic
    const { topics } = session.vary(
      { topics: [{ name, partitions: [index] }] },
      {
        'unknown partition': { topics: [{ name, partitions: [index, 9] }] },
        'unknown topic': { topics: [{ name: session.name('unknown'), partitions: [0] }] },
      },
    )
    const request = {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: topics,
    }
    await session.ask('AddPartitionsToTxn', request, session.version('AddPartitionsToTxn', 0, 3))
  }

  /** Adopts an epoch, and waits for the markers of an ended transaction, which Kafka writes after its response. */
  async #become({ producerId, producerEpoch }: Omit<Identity, 'transactionalId'>): Promise<void> {
    const { transactionalId } = this.#current
    if (this.#current.producerId >= 0 && producerEpoch !== this.#current.producerEpoch)
      this.#former = this.#current
    this.#current = { transactionalId, producerId, producerEpoch }
    await this.#session.until(
      'DescribeTransactions',
      { transactionalIds: [transactionalId] },
      ({ transactionStates }) => !transactionStates[0]!.transactionState.startsWith('Prepare'),
    )
  }

  /** Usually the current one. After a batch with a future epoch, Kafka would reject valid ones. */
  #identity({ isProduce = false } = {}): Identity {
    const session = this.#session
    if (session.random.chance(0.4)) return this.#current
    return session.vary(this.#current, {
      'former epoch': this.#former ?? false,
      'future epoch': !isProduce && { producerEpoch: 1_000 },
      'unknown producer id': { producerId: 987_654_321 },
      'unknown transactional id': { transactionalId: session.name(`unknown-${session.exchanges.length}`) },
      'empty transactional id': { transactionalId: '' },
    })
  }

  #version(api: keyof (typeof VERSIONS)[1]): number {
    const [first, last] = VERSIONS[this.#protocol][api]
    return this.#session.version(api, first, last)
  }
}
