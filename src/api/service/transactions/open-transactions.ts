// The rules for listing and aborting the transactions that block readers.
import { SynodError } from '../../../base/errors.ts'
import { ownerKey } from '../../../services/access/owner.ts'
import { permits, Refusal } from '../../../services/access/requirements.ts'
import { transactionName, type TransactionRef } from '../../../services/log/port/transaction.ts'
import type {
  UnfinishedQuery,
  UnfinishedTransaction,
} from '../../../services/transactions/port/transactions.ts'
import type { Caller } from '../caller.ts'

/** Up to `limit` unfinished transactions that the caller may see, without the topics and groups that it may not see. */
export async function listUnfinished(
  caller: Caller,
  query: UnfinishedQuery,
  limit: number,
): Promise<UnfinishedTransaction[]> {
  const { ports, meter } = caller
  // Filtering by topic requires the right to see it. Otherwise the list would reveal the writers of a hidden topic.
  if (query.topic !== undefined) caller.authorize({ rule: 'see-topic', topic: query.topic })
  const found: UnfinishedTransaction[] = []
  for await (const part of ports.transactions.unfinished(query, meter.holder)) {
    meter.payScan(
      part.reduce((sum, { partitions, groups }) => sum + 1 + partitions.length + groups.length, 0),
    )
    found.push(...part.filter((each) => isResponsible(caller, each, 'observe')))
    if (found.length >= limit) break
  }
  return found.slice(0, limit).map((each) => visiblePart(caller, each))
}

/** Aborts an open transaction. Errors include 'not-found', 'forbidden', and 'transaction-ended' if it is already committing. */
export async function abortTransaction(caller: Caller, ref: TransactionRef): Promise<UnfinishedTransaction> {
  const { ports, meter } = caller
  const found = await ports.transactions.find(ref, meter.holder)
  if (found === undefined || !isResponsible(caller, found, 'observe'))
    throw new SynodError('not-found', `There is no open transaction ${transactionName(ref)}.`, {
      hint: 'It may have ended by now. List the open ones with GET /v1/transactions.',
    })
  if (!isResponsible(caller, found, 'operate')) throw new Refusal(caller.principal, ['operate'])
  if (await ports.transactions.abort(ref, meter.holder))
    return visiblePart(caller, { ...found, state: 'aborting' })
  throw new SynodError('transaction-ended', `Transaction ${transactionName(ref)} has already been decided.`, {
    hint: 'Nothing was changed. If it is still listed, one of its partitions has no leader: run synod doctor.',
  })
}

/** Whether the caller may see or abort the transaction. `manage` on one of its topics suffices: that right can already stop its writes. */
function isResponsible(
  { principal, ports }: Caller,
  { id, owner, partitions, groups }: UnfinishedTransaction,
  clusterRight: 'observe' | 'operate',
): boolean {
  const { grants } = principal
  return (
    permits(grants, clusterRight) ||
    (id !== undefined && permits(grants, 'transact', { group: id })) ||
    [...partitions, ...groups].some(({ topic }) => permits(grants, 'manage', { topic })) ||
    (owner !== undefined && ownerKey(owner) === ownerKey(ports.access.ownerOf(principal)))
  )
}

function visiblePart(caller: Caller, transaction: UnfinishedTransaction): UnfinishedTransaction {
  const groups = transaction.groups.filter((each) => permits(caller.principal.grants, 'see-group', each))
  return { ...withVisibleTopics(caller, transaction), groups }
}

export function withVisibleTopics<Status extends Pick<UnfinishedTransaction, 'partitions'>>(
  { principal }: Caller,
  status: Status,
): Status {
  const partitions = status.partitions.filter(({ topic }) =>
    permits(principal.grants, 'see-topic', { topic }),
  )
  return { ...status, partitions }
}

/** Which transactions are committed at this moment, for a backup. */
export async function readTransactionCut({ ports, meter }: Caller) {
  const shards = await ports.transactions.cut(meter.holder)
  meter.payScan(shards.reduce((sum, { uncommitted }) => sum + uncommitted.length, 0))
  return shards
}
