import { hasCode } from '../../../base/errors.ts'
import { sleep } from '../../../base/time/clock.ts'
import type {
  ProducerEpoch,
  TransactionalProducer,
} from '../../../services/transactions/port/transactions.ts'
import { ProducerSession } from '../../service/transactions/producer-session.ts'
import {
  authorizeTransactionalId,
  initProducer,
  transactionalProducer,
} from '../../service/transactions/transactional-ids.ts'
import { KafkaNodes, type KafkaNode } from '../brokers.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { KafkaError, type KafkaFailure } from '../wire/errors.ts'

/** The first version of each API whose clients know PRODUCER_FENCED. */
const FENCED_FROM = { init: 4, others: 2 }
/** From this version on, EndTxn bumps the producer's epoch (transaction protocol 2, KIP-890). */
const END_RAISES_EPOCH_FROM = 5
/** From this version on, all clients repeat an EndTxn after CONCURRENT_TRANSACTIONS. kafkajs, which sends version 1, never does. */
const END_IS_REPEATED_FROM = 2
/** How long a doubtful EndTxn of an older version waits for the end of its connection. It allows for a retransmission by TCP. */
const DOUBTFUL_END_WAIT_MS = 500

interface ProducerFields {
  readonly transactionalId: string
  readonly producerId: number
  readonly producerEpoch: number
}

export function producerOf({ caller }: KafkaCall, fields: ProducerFields): TransactionalProducer {
  const { transactionalId, producerId, producerEpoch: epoch } = fields
  return transactionalProducer(caller, transactionalId, { producerId, epoch })
}

/** Picks the Kafka error for a fenced or unknown producer. `knowsFenced`: the client's version understands PRODUCER_FENCED. */
export function coordinatorError(error: unknown, knowsFenced = false): unknown {
  if (!hasCode(error, 'producer-fenced')) return error
  if (error.facts['isUnknown'] === true) return new KafkaError('INVALID_PRODUCER_ID_MAPPING', error.message)
  return knowsFenced ? new KafkaError('PRODUCER_FENCED', error.message) : error
}

/** A write outside its transaction lets the producer abort and go on, if its version knows that error. The usual one is fatal. */
export function abortableError(error: unknown, isKnown: boolean): unknown {
  return isKnown && hasCode(error, 'transaction-ended')
    ? new KafkaError('TRANSACTION_ABORTABLE', error.message)
    : error
}

export function coordinatorFailure(
  call: KafkaCall,
  error: unknown,
  fencedFrom = FENCED_FROM.others,
): KafkaFailure {
  return call.failure(coordinatorError(error, call.version >= fencedFrom), { scope: 'transaction' })
}

/** The broker that FindCoordinator returns for a transactional id. */
export async function transactionCoordinator(call: KafkaCall, id: string): Promise<KafkaNode> {
  authorizeTransactionalId(call.caller, id)
  const { elsewhere } = new KafkaNodes(call)
  if (elsewhere !== undefined) return elsewhere
  const { leader, replicas } = await call.caller.ports.transactions.coordinatorOf(id)
  return new KafkaNodes(call).for(leader, replicas)
}

const NO_PRODUCER = { producerId: -1, producerEpoch: -1 }

function responseWith({ producerId, epoch }: ProducerEpoch) {
  return { producerId, producerEpoch: epoch }
}

export const initProducerId = kafkaApi('InitProducerId', {
  scope: 'transaction',
  async handle(
    { transactionalId: id, transactionTimeoutMs: timeoutMs, producerId, producerEpoch: epoch },
    call,
  ) {
    const { caller } = call
    const { transactions } = caller.ports
    if (id === null) return responseWith({ producerId: transactions.newProducerId(), epoch: 0 })
    authorizeTransactionalId(caller, id)
    const { maxTransactionTimeoutMs, transactionalIdExpiryMs: expiryMs } = call.options
    if (timeoutMs <= 0 || timeoutMs > maxTransactionTimeoutMs)
      throw new KafkaError(
        'INVALID_TRANSACTION_TIMEOUT',
        `The broker's kafka.maxTransactionTimeoutMs is ${maxTransactionTimeoutMs}.`,
      )
    if (producerId < 0 !== epoch < 0)
      throw new KafkaError('INVALID_REQUEST', 'The request has only one of producer id and epoch.')
    const previous = producerId < 0 ? undefined : { producerId, epoch }
    return initProducer(caller, { id, timeoutMs, expiryMs, previous }).then(responseWith, (error) => ({
      ...NO_PRODUCER,
      ...coordinatorFailure(call, error, FENCED_FROM.init),
    }))
  },
  reject: (_request, failure) => ({ ...NO_PRODUCER, ...failure }),
})

export const endTxn = kafkaApi('EndTxn', {
  scope: 'transaction',
  async handle(request, call) {
    const { caller, connection, version } = call
    const producer = producerOf(call, request)
    const session = connection.state(ProducerSession)
    const protocol = version >= END_RAISES_EPOCH_FROM ? 2 : 1
    try {
      return responseWith(
        await session.end(caller.ports.transactions, producer, request.committed, protocol, () =>
          ruleOutLateEnd(call),
        ),
      )
    } catch (error) {
      if (!hasCode(error, 'transaction-ended') || error.facts['isStale'] !== true)
        return coordinatorFailure(call, error)
      // This EndTxn may be a delayed request for an earlier transaction, and must not end the current one. Disconnect without a response:
      // if the client really is waiting for it, it sends the request again on a new connection.
      connection.close()
      return undefined
    }
  },
  reject: (_request, failure) => failure,
})

/** Throws unless the client still waits for this EndTxn. One that has given it up does not repeat it, and has closed the connection. */
async function ruleOutLateEnd({ version, caller }: KafkaCall): Promise<void> {
  if (version >= END_IS_REPEATED_FROM)
    throw new KafkaError(
      'CONCURRENT_TRANSACTIONS',
      'The transaction began on another connection. Send the request again.',
    )
  await sleep(caller.options.timers, DOUBTFUL_END_WAIT_MS)
  await caller.rejectIfAbandoned()
}
