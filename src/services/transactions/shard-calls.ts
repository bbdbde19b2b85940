import type { Node } from '../../replication/node.ts'
import { withStartDeadline } from '../../replication/routing/call.ts'
import type { Shards } from '../../replication/shards/shards.ts'
import type { TransactionRef } from '../log/port/transaction.ts'
import type { TransactionCoordinator } from './coordinator.ts'
import type { EnlistCommand, ProducerCommand } from './machine/commands.ts'
import { isOpen, isSingle, type IdState } from './machine/id-table.ts'
import { accountName, type Account } from './machine/quota.ts'
import { groupsAmong, partitionsAmong } from './ownership.ts'
import type { ShardCut, TransactionSummary, UnfinishedTransaction } from './port/transactions.ts'

const LISTED_PER_CALL = 2_000
/** Caps a reply that lists transactions at `perCall` size units. Each counts `own` units, plus one per participant and consumer group. */
const UNFINISHED_WEIGHT = { perCall: 5_000, own: 20 }

/** A list comes in parts, so that no reply is large. The first reply says how many there are. */
interface ListPart {
  readonly part: number
  readonly parts: number | undefined
}

export type ShardCalls = ReturnType<typeof defineShardCalls>

/**
 * Defines the calls that run at a shard's coordinator. They return refusals instead of throwing them. When the router retries after a lost
 * reply, it turns most thrown errors into 'outcome-unknown', which would hide the coordinator's definite answer.
 */
export function defineShardCalls(shards: Shards<TransactionCoordinator>, { metadata }: Node) {
  const define: typeof shards.define = (name, effect, run) =>
    shards.define(`transactions.${name}`, effect, run)
  return {
    run: withStartDeadline(
      define('run', 'idempotent', (coordinator, command: ProducerCommand) => coordinator.run(command)),
      ({ kind }) => kind === 'init',
    ),
    verify: define('verify', 'read-only', (coordinator, command: Omit<EnlistCommand, 'kind'>) =>
      coordinator.verify(command),
    ),
    holds: define('holds', 'read-only', (coordinator, transactions: readonly TransactionRef[]) =>
      coordinator.holds(transactions),
    ),
    abortAll: define('abortAll', 'idempotent', async (coordinator, account: Account) => {
      await coordinator.confirm()
      const own = [...coordinator.machine.unfinished.values()].filter(
        (state) => isSingle(state) && isOpen(state) && accountName(state.account) === accountName(account),
      )
      const abort = ({ id, producerId, epoch, serial }: IdState) =>
        coordinator.run({ kind: 'end', id, producerId, epoch, serial, freshId: producerId, isCommit: false })
      return (await Promise.all(own.map(abort))).length
    }),
    abort: define('abort', 'idempotent', (coordinator, transaction: TransactionRef) =>
      coordinator.abort(transaction),
    ),
    find: define('find', 'read-only', async (coordinator, transaction: TransactionRef) => {
      await coordinator.confirm()
      const { machine } = coordinator
      return machine.holds(transaction)
        ? unfinishedOf(metadata, machine.unfinished.get(transaction.serial)!)
        : undefined
    }),
    unfinished: define('unfinished', 'read-only', async (coordinator, afterSerial: number) => {
      await coordinator.confirm()
      return unfinishedAfter(metadata, coordinator.machine.unfinished.values(), afterSerial)
    }),
    cut: define<null, ShardCut>('cut', 'read-only', async (coordinator) => {
      await coordinator.confirm()
      return coordinator.machine.cut()
    }),
    describe: define('describe', 'read-only', async (coordinator, id: string) => {
      await coordinator.confirm()
      const state = coordinator.machine.get(id)
      if (state === undefined) return undefined
      const { timeoutMs, serial, unfinished, last, epoch } = state
      const hasEndedInEpoch = last?.by?.epoch === epoch
      return {
        ...summaryOf(state),
        timeoutMs,
        serial,
        hasEndedInEpoch,
        participants: unfinished?.participants ?? [],
      }
    }),
    list: define('list', 'read-only', async (coordinator, request: ListPart) => {
      await coordinator.confirm()
      return listPart(coordinator, request)
    }),
  }
}

function listPart({ machine }: TransactionCoordinator, request: ListPart) {
  const parts = request.parts ?? Math.ceil(machine.idCount / LISTED_PER_CALL)
  const summaries: TransactionSummary[] = []
  for (const state of machine.states())
    if (!isSingle(state) && (state.producerId >>> 8) % parts === request.part)
      summaries.push(summaryOf(state))
  return { parts, summaries }
}

function unfinishedAfter(metadata: Node['metadata'], all: Iterable<IdState>, afterSerial: number) {
  const later = [...all].filter(({ serial }) => serial > afterSerial).sort((a, b) => a.serial - b.serial)
  const transactions: UnfinishedTransaction[] = []
  let weight = 0
  for (const state of later) {
    if (weight >= UNFINISHED_WEIGHT.perCall) break
    const { participants, groups = [] } = state.unfinished!
    weight += UNFINISHED_WEIGHT.own + participants.length + groups.length
    transactions.push(unfinishedOf(metadata, state))
  }
  return { transactions, hasMore: transactions.length < later.length }
}

function unfinishedOf(metadata: Node['metadata'], state: IdState): UnfinishedTransaction {
  const { id, owner, serial, timeoutMs } = state
  const { producerId, participants, groups, startedAtMs, isCommit } = state.unfinished!
  return {
    producerId,
    serial,
    id: isSingle(state) ? undefined : id.slice(1),
    owner,
    state: stateDuring(isCommit),
    startedAtMs,
    timeoutMs,
    partitions: partitionsAmong(metadata, participants),
    groups: groupsAmong(metadata, groups),
  }
}

function summaryOf({ id, owner, producerId, epoch, unfinished, last }: IdState): TransactionSummary {
  const state = unfinished === undefined ? stateAfter(last?.isCommit) : stateDuring(unfinished.isCommit)
  const shownOwner = { id: owner!.id, subject: owner!.subject }
  return {
    id: id.slice(1),
    owner: shownOwner,
    producerId,
    epoch,
    state,
    startedAtMs: unfinished?.startedAtMs,
  }
}

function stateDuring(isCommit: boolean | undefined): UnfinishedTransaction['state'] {
  if (isCommit === undefined) return 'open'
  return isCommit ? 'committing' : 'aborting'
}

function stateAfter(isCommit: boolean | undefined): TransactionSummary['state'] {
  if (isCommit === undefined) return 'empty'
  return isCommit ? 'committed' : 'aborted'
}
