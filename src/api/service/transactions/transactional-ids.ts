import { invalidParameter, rejectInternalTopic } from '../../../base/errors.ts'
import type { GroupId } from '../../../base/ids.ts'
import type { Topic } from '../../../base/topic.ts'
import { ownerKey } from '../../../services/access/owner.ts'
import { mayUseTransactionalId, permits } from '../../../services/access/requirements.ts'
import {
  TRANSACTION_LIMITS,
  type InitRequest,
  type ProducerEpoch,
  type TransactionalProducer,
  type TransactionStatus,
  type TransactionSummary,
} from '../../../services/transactions/port/transactions.ts'
import type { Caller } from '../caller.ts'
import { withVisibleTopics } from './open-transactions.ts'

// The rules for producers that keep a transaction open across requests. The coordinator checks who owns an id.

/** Checks that the transactional id is valid ('invalid-parameter'), and that the caller may use it unless another caller owns it. */
export function authorizeTransactionalId(caller: Caller, id: string): void {
  caller.authorize({ rule: 'known' })
  if (!mayUseTransactionalId(caller.principal.grants, id)) caller.authorize({ rule: 'transact', group: id })
  checkTransactionalId(id)
}

/** Gives a transactional producer its id and epoch. The caller must already have passed `authorizeTransactionalId`. */
export async function initProducer(
  { ports, principal, meter }: Caller,
  request: Pick<InitRequest, 'id' | 'timeoutMs' | 'expiryMs' | 'previous'>,
): Promise<ProducerEpoch> {
  const mayTakeOver = permits(principal.grants, 'transact', { group: request.id })
  const owner = ports.access.ownerOf(principal)
  return ports.transactions.init({ ...request, owner, mayTakeOver, holder: meter.holder })
}

export function transactionalProducer(
  caller: Caller,
  id: string,
  { producerId, epoch }: ProducerEpoch,
): TransactionalProducer {
  authorizeTransactionalId(caller, id)
  const owner = caller.ports.access.ownerOf(caller.principal)
  return { id, producerId, epoch, owner, holder: caller.meter.holder }
}

/** Authorizes adding a partition to a transaction. That needs `produce`, as the commit marker takes an offset even without records. */
export function partitionParticipant(caller: Caller, topic: Topic, partition: number): GroupId {
  caller.authorize({ rule: 'produce', topic: topic.name })
  rejectInternalTopic(topic.name)
  return topic.partitions[partition]!.group
}

export async function groupParticipant(caller: Caller, name: string): Promise<GroupId> {
  caller.authorize({ rule: 'join', group: name })
  return (await caller.ports.kafkaGroups.locate(name)).shard
}

export function maySeeTransaction({ principal, ports }: Caller, { id, owner }: TransactionSummary): boolean {
  if (permits(principal.grants, 'see-transaction', { group: id })) return true
  const isOwn = owner.id === principal.id && ownerKey(owner) === ownerKey(ports.access.ownerOf(principal))
  return isOwn && mayUseTransactionalId(principal.grants, id)
}

/** The description leaves out the topics that the caller may not see. */
export async function describeTransaction(
  caller: Caller,
  id: string,
): Promise<TransactionStatus | undefined> {
  const need = { rule: 'see-transaction', group: id } as const
  caller.authorize(mayUseTransactionalId(caller.principal.grants, id) ? { rule: 'known' } : need)
  checkTransactionalId(id)
  const status = await caller.ports.transactions.describe(id, caller.meter.holder)
  if (status !== undefined && !maySeeTransaction(caller, status)) caller.authorize(need)
  return status && withVisibleTopics(caller, status)
}

function checkTransactionalId(id: string): void {
  const { idBytes } = TRANSACTION_LIMITS
  if (id !== '' && Buffer.byteLength(id) <= idBytes && !/\p{Cc}/u.test(id)) return
  throw invalidParameter(
    'The transactional id is not valid.',
    `It has 1 to ${idBytes} bytes, and no control characters.`,
  )
}
