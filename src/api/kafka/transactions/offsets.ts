import { hasCode } from '../../../base/errors.ts'
import type { KafkaCommit } from '../../../services/groups/port/kafka.ts'
import { commitKafkaOffsets } from '../../service/groups/kafka-offsets.ts'
import { ProducerSession } from '../../service/transactions/producer-session.ts'
import { groupParticipant } from '../../service/transactions/transactional-ids.ts'
import { kafkaMemberOf } from '../groups/classic.ts'
import { checkGroupId, unlessRejected } from '../groups/group-calls.ts'
import { answerCommit, commitResults } from '../groups/offset-commit.ts'
import { kafkaApi } from '../handler.ts'
import { KafkaError } from '../wire/errors.ts'
import { abortableError, coordinatorError, coordinatorFailure, producerOf } from './producers.ts'

/** From this version on, TxnOffsetCommit adds its group to the transaction implicitly (transaction protocol 2, KIP-890). */
const COMMIT_ENLISTS_FROM = 5
/** The first version of TxnOffsetCommit whose clients know TRANSACTION_ABORTABLE, and STALE_MEMBER_EPOCH. */
const KNOWN_FROM = { abortable: 4, staleEpoch: 6 }

export const addOffsetsToTxn = kafkaApi('AddOffsetsToTxn', {
  scope: 'transaction',
  async handle(request, call) {
    const { caller, connection } = call
    const producer = producerOf(call, request)
    const shard = await groupParticipant(caller, checkGroupId(request.groupId)).catch((error: unknown) =>
      call.failure(error, { scope: 'group' }),
    )
    if (typeof shard !== 'number') return shard
    try {
      await connection.state(ProducerSession).add(caller.ports.transactions, producer, [shard])
      return {}
    } catch (error) {
      return coordinatorFailure(call, error)
    }
  },
  reject: (_request, failure) => failure,
})

export const txnOffsetCommit = kafkaApi('TxnOffsetCommit', {
  scope: 'group',
  async handle(request, call) {
    const { caller, connection, version } = call
    const { groupId, generationIdOrMemberEpoch: generation } = request
    let producer
    try {
      producer = producerOf(call, request)
    } catch (error) {
      const { errorCode } = coordinatorFailure(call, error)
      return { topics: commitResults(request.topics, () => errorCode) }
    }
    const session = connection.state(ProducerSession)
    const store = async (topics: KafkaCommit['topics']) => {
      try {
        const shard = await groupParticipant(caller, groupId)
        const protocol = version >= COMMIT_ENLISTS_FROM ? 2 : 1
        const groups = topics.map(({ topic }) => ({ topic, group: groupId }))
        const transaction = await session.forWrite(
          caller.ports.transactions,
          producer,
          [shard],
          protocol,
          groups,
        )
        const commit = { ...kafkaMemberOf(request), generation, topics, transaction }
        unlessRejected(await commitKafkaOffsets(caller, groupId, commit).catch(askAgain))
      } catch (error) {
        if (hasCode(error, 'forbidden') && error.facts['hasOtherOwner'] === true)
          throw new KafkaError('TRANSACTIONAL_ID_AUTHORIZATION_FAILED', error.message)
        if (
          error instanceof KafkaError &&
          error.code === 'STALE_MEMBER_EPOCH' &&
          version < KNOWN_FROM.staleEpoch
        )
          throw new KafkaError('ILLEGAL_GENERATION', error.message)
        throw coordinatorError(abortableError(error, version >= KNOWN_FROM.abortable))
      }
    }
    const askAgain = (error: unknown): never => {
      if (!hasCode(error, 'transaction-ended')) throw error
      session.forgetEnlisted()
      throw new KafkaError('COORDINATOR_LOAD_IN_PROGRESS', error.message)
    }
    return { topics: await answerCommit(call, request, store) }
  },
  reject: ({ topics }, { errorCode }) => ({ topics: commitResults(topics, () => errorCode) }),
})
