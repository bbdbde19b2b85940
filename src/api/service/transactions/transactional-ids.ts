import { rejectInternalTopic, SynodError } from '../../../base/errors.ts'
import type { GroupId } from '../../../base/ids.ts'
import type { Topic } from '../../../base/topic.ts'
import { permits } from '../../../services/access/requirements.ts'
import {
  TRANSACTION_LIMITS,
  type ProducerEpoch,
  type TransactionalProducer,
  type TransactionStatus,
} from '../../../services/transactions/port/transactions.ts'
import type { Caller } from '../caller.ts'

// The rules for producers that keep a transaction open across requests. Their ids share the grant `join` with groups.

/** A caller that may use an id can fence its producer. Errors: 'invalid-parameter', and those of `Caller.authorize`. */
export function authorizeTransactionalId(caller: Caller, id: string): void {
  caller.authorize({ rule: 'join', group: id })
  checkTransactionalId(id)
}

/** Errors: those of `authorizeTransactionalId`. */
export function transactionalProducer(
  caller: Caller,
  id: string,
  { producerId, epoch }: ProducerEpoch,
): TransactionalProducer {
  authorizeTransactionalId(caller, id)
  return { id, producerId, epoch, holder: caller.meter.holder }
}

/**
 * A marker takes an offset even in a partition that got no records, so a caller may enlist only what it may write.
 * Errors: those of `Caller.authorize`.
 */
export function partitionParticipant(caller: Caller, topic: Topic, partition: number): GroupId {
  caller.authorize({ rule: 'produce', topic: topic.name })
  rejectInternalTopic(topic.name)
  return topic.partitions[partition]!.group
}

/** Errors: those of `Caller.authorize` and `KafkaGroups.locate`. */
export async function groupParticipant(caller: Caller, name: string): Promise<GroupId> {
  caller.authorize({ rule: 'join', group: name })
  return (await caller.ports.kafkaGroups.locate(name)).shard
}

export function maySeeTransaction({ principal }: Caller, id: string): boolean {
  return permits(principal.grants, 'see-transaction', { group: id })
}

/** It leaves out the topics that the caller may not see. Errors: those of `authorizeTransactionalId`. */
export async function describeTransaction(
  caller: Caller,
  id: string,
): Promise<TransactionStatus | undefined> {
  caller.authorize({ rule: 'see-transaction', group: id })
  checkTransactionalId(id)
  const status = await caller.ports.transactions.describe(id, caller.meter.holder)
  const isVisible = ({ topic }: { topic: string }) => permits(caller.principal.grants, 'see-topic', { topic })
  return status && { ...status, partitions: status.partitions.filter(isVisible) }
}

function checkTransactionalId(id: string): void {
  const { idBytes } = TRANSACTION_LIMITS
  if (id !== '' && Buffer.byteLength(id) <= idBytes && !/\p{Cc}/u.test(id)) return
  throw new SynodError('invalid-parameter', 'The transactional id is not valid.', {
    hint: `It has 1 to ${idBytes} bytes, and no control characters.`,
  })
}
