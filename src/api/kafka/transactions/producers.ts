import { hasCode } from '../../../base/errors.ts'
import type { GroupId } from '../../../base/ids.ts'
import {
  TRANSACTION_LIMITS,
  type ProducerEpoch,
  type TransactionalProducer,
} from '../../../services/transactions/port/transactions.ts'
import {
  authorizeTransactionalId,
  groupParticipant,
  transactionalProducer,
} from '../../service/transactional-ids.ts'
import { KafkaNodes, type KafkaNode } from '../brokers.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { KAFKA_ERROR, KafkaError, type KafkaFailure } from '../wire/errors.ts'

/** The first version of each API whose clients know PRODUCER_FENCED. Older ones expect INVALID_PRODUCER_EPOCH. */
const FENCED_FROM = { init: 4, others: 2 }
/** From this version on, EndTxn belongs to protocol 2 (KIP-890). */
const END_RAISES_EPOCH_FROM = 5
/** A connection usually serves one producer. */
const SERIALS_MAX = 16

/**
 * The latest transaction that a connection has seen of each id. Under protocol 1 nothing in an EndTxn names its transaction, so
 * a late one would end the next. A client that gives up on a request also leaves its connection, which keeps the old serial.
 */
class SeenSerials {
  readonly #serials = new Map<string, number>()

  note(id: string, serial: number): void {
    this.#serials.delete(id)
    if (this.#serials.size === SERIALS_MAX) this.#serials.delete(this.#serials.keys().next().value!)
    this.#serials.set(id, serial)
  }

  /** A connection that has seen none means the current one. */
  async of({ caller }: KafkaCall, { id, holder }: TransactionalProducer): Promise<number> {
    const serial =
      this.#serials.get(id) ?? (await caller.ports.transactions.describe(id, holder))?.serial ?? 0
    this.note(id, serial)
    return serial
  }
}

interface ProducerFields {
  readonly transactionalId: string
  readonly producerId: number
  readonly producerEpoch: number
}

export function producerOf({ caller }: KafkaCall, fields: ProducerFields): TransactionalProducer {
  const { transactionalId, producerId, producerEpoch: epoch } = fields
  return transactionalProducer(caller, transactionalId, { producerId, epoch })
}

/** For the requests with which a client of protocol 1 adds participants. */
export async function enlistOnConnection(
  { caller, connection }: KafkaCall,
  producer: TransactionalProducer,
  participants: readonly GroupId[],
): Promise<void> {
  const { serial } = await caller.ports.transactions.enlist(producer, participants)
  connection.state(SeenSerials).note(producer.id, serial)
}

/** Like `call.failure`, with the errors that Kafka has for a producer that is no longer current. */
export function coordinatorFailure(
  call: KafkaCall,
  error: unknown,
  fencedFrom = FENCED_FROM.others,
): KafkaFailure {
  const failure = call.failure(error, { scope: 'transaction' })
  if (!hasCode(error, 'producer-fenced')) return failure
  if (error.facts['isUnknown'] === true)
    return { ...failure, errorCode: KAFKA_ERROR.INVALID_PRODUCER_ID_MAPPING }
  return call.version >= fencedFrom ? { ...failure, errorCode: KAFKA_ERROR.PRODUCER_FENCED } : failure
}

/** For FindCoordinator. Errors: those of `authorizeTransactionalId` and `Transactions.coordinatorOf`. */
export async function transactionCoordinator(call: KafkaCall, id: string): Promise<KafkaNode> {
  authorizeTransactionalId(call.caller, id)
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
    if (timeoutMs <= 0 || timeoutMs > TRANSACTION_LIMITS.timeoutMs)
      throw new KafkaError('INVALID_TRANSACTION_TIMEOUT', `The limit is ${TRANSACTION_LIMITS.timeoutMs} ms.`)
    if (producerId < 0 !== epoch < 0)
      throw new KafkaError('INVALID_REQUEST', 'The request has only one of producer id and epoch.')
    const previous = producerId < 0 ? undefined : { producerId, epoch }
    return transactions
      .init({ id, timeoutMs, previous, holder: caller.meter.holder })
      .then(responseWith, (error) => ({
        ...NO_PRODUCER,
        ...coordinatorFailure(call, error, FENCED_FROM.init),
      }))
  },
  reject: (_request, failure) => ({ ...NO_PRODUCER, ...failure }),
})

export const addOffsetsToTxn = kafkaApi('AddOffsetsToTxn', {
  scope: 'transaction',
  async handle(request, call) {
    const producer = producerOf(call, request)
    const shard = await groupParticipant(call.caller, request.groupId).catch((error: unknown) =>
      call.failure(error, { scope: 'group' }),
    )
    if (typeof shard !== 'number') return shard
    return enlistOnConnection(call, producer, [shard]).then(
      () => ({}),
      (error) => coordinatorFailure(call, error),
    )
  },
  reject: (_request, failure) => failure,
})

export const endTxn = kafkaApi('EndTxn', {
  scope: 'transaction',
  async handle(request, call) {
    const { caller, connection, version } = call
    const producer = producerOf(call, request)
    const serial =
      version >= END_RAISES_EPOCH_FROM ? undefined : await connection.state(SeenSerials).of(call, producer)
    try {
      return responseWith(
        await caller.ports.transactions.end(producer, { isCommit: request.committed, serial }),
      )
    } catch (error) {
      if (!hasCode(error, 'transaction-ended') || error.facts['isStale'] !== true)
        return coordinatorFailure(call, error)
      // A live client repeats its request on a new connection. A late request dies here.
      connection.close()
      return undefined
    }
  },
  reject: (_request, failure) => failure,
})
