import { groupBy } from '../../../base/collections.ts'
import { compileNameRegex, RegexSyntaxError } from '../../../base/filter/name-regex.ts'
import { FilterSteps, TooManySteps } from '../../../base/filter/steps.ts'
import type {
  TransactionStatus,
  TransactionSummary,
} from '../../../services/transactions/port/transactions.ts'
import { describeTransaction, maySeeTransaction } from '../../service/transactions/transactional-ids.ts'
import { KafkaNodes } from '../brokers.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { KAFKA_ERROR, KafkaError } from '../wire/errors.ts'
import type { Request } from '../wire/messages.ts'

const STATE_NAMES: Record<TransactionSummary['state'], string> = {
  empty: 'Empty',
  open: 'Ongoing',
  committing: 'PrepareCommit',
  aborting: 'PrepareAbort',
  committed: 'CompleteCommit',
  aborted: 'CompleteAbort',
}
/** The transaction states that a ListTransactions filter may name, including two of Kafka's that Synod never reports. */
const KNOWN_STATES = new Set([...Object.values(STATE_NAMES), 'Dead', 'PrepareEpochFence'])
/** The estimated memory of a listed transaction, without its id. */
const LISTED_BYTES = 80
/** The most regex steps for matching one page of transactional ids, which has about 2,000 of them. */
const PATTERN_STEPS_MAX = 2 ** 22

export const describeTransactions = kafkaApi('DescribeTransactions', {
  scope: 'transaction',
  async handle({ transactionalIds }, call) {
    const { caller } = call
    const transactionStates = []
    caller.meter.payPartitions(transactionalIds.length)
    for (const transactionalId of new Set(transactionalIds)) {
      await caller.takeTurn(caller.service.requestTurns, 1)
      const fields = await describeTransaction(caller, transactionalId).then(statusFields, call.failure)
      transactionStates.push({ transactionalId, ...fields })
    }
    return { transactionStates }
  },
  reject: ({ transactionalIds }, failure) => ({
    transactionStates: transactionalIds.map((transactionalId) => ({ transactionalId, ...failure })),
  }),
})

function statusFields(status: TransactionStatus | undefined) {
  if (status === undefined) return { errorCode: KAFKA_ERROR.TRANSACTIONAL_ID_NOT_FOUND }
  const topics = groupBy(status.partitions, ({ topic }) => topic)
  return {
    transactionState: STATE_NAMES[status.state],
    transactionTimeoutMs: status.timeoutMs,
    transactionStartTimeMs: status.startedAtMs ?? -1,
    producerId: status.producerId,
    producerEpoch: status.epoch,
    topics: Array.from(topics, ([topic, own]) => ({ topic, partitions: own.map((each) => each.partition) })),
  }
}

/** Clients merge the responses of all brokers, so each broker lists only the transactions of the shards that it coordinates. */
export const listTransactions = kafkaApi('ListTransactions', {
  scope: 'transaction',
  async handle(request, call) {
    const { caller } = call
    const nodes = new KafkaNodes(call)
    const select = selectorOf(request, call)
    const transactionStates = []
    const parts = caller.ports.transactions.list(
      ({ leader, replicas }) => nodes.for(leader, replicas) === nodes.self,
      caller.meter.holder,
    )
    // The protocol has no pages, so only the pool bounds the list.
    const claim = caller.account.claim('responses')
    try {
      for await (const part of parts) {
        await caller.spend({ items: part.length })
        const selected = select(part)
        if (!claim.take(selected.reduce((bytes, { id }) => bytes + LISTED_BYTES + id.length, 0)))
          throw claim.pool.overloaded()
        for (const { id, producerId, state } of selected)
          transactionStates.push({ transactionalId: id, producerId, transactionState: STATE_NAMES[state] })
      }
    } finally {
      claim.release()
    }
    const unknownStateFilters = request.stateFilters.filter((name) => !KNOWN_STATES.has(name))
    return { unknownStateFilters, transactionStates }
  },
  reject: (_request, failure) => failure,
})

function selectorOf(request: Request<'ListTransactions'>, { caller }: KafkaCall) {
  const { durationFilter, transactionalIdPattern: pattern } = request
  const [states, producerIds] = [new Set(request.stateFilters), new Set(request.producerIdFilters)]
  const startedBeforeMs = caller.wallMs() - durationFilter
  const matches = pattern ? withRegexErrors(() => compileNameRegex(pattern)) : () => true
  return (part: readonly TransactionSummary[]) => {
    const steps = new FilterSteps(PATTERN_STEPS_MAX)
    const isSelected = ({ id, state, producerId, startedAtMs = Infinity }: TransactionSummary) =>
      (states.size === 0 || states.has(STATE_NAMES[state])) &&
      (producerIds.size === 0 || producerIds.has(producerId)) &&
      (durationFilter < 0 || startedAtMs < startedBeforeMs) &&
      matches(id, steps)
    return withRegexErrors(() => part.filter((each) => maySeeTransaction(caller, each) && isSelected(each)))
  }
}

function withRegexErrors<Result>(run: () => Result): Result {
  try {
    return run()
  } catch (error) {
    if (!(error instanceof RegexSyntaxError || error instanceof TooManySteps)) throw error
    throw new KafkaError(
      'INVALID_REGULAR_EXPRESSION',
      'The pattern is not valid, or takes too long to match.',
    )
  }
}
