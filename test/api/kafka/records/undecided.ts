import type { Topic } from '../../../../src/base/topic.ts'
import { textRecord } from '../../../support/cluster.ts'
import { cluster } from '../support/topic-cluster.ts'

/** Appends to partition 0 in a transaction that stays open for up to 5 s. Its marker takes no offset. */
export async function appendUndecided(topic: Topic, values: readonly string[]) {
  const { transactions, log } = cluster.ports
  const holder = { group: 'test', caller: 'test', isAdmin: false }
  const open = await transactions.begin({
    idempotency: undefined,
    participants: [topic.partitions[0]!.group],
    holder,
  })
  if ('receipts' in open) throw new Error('A new transaction has no receipts.')
  const records = values.map((value) => textRecord(value))
  const { transaction } = open
  await log.append({
    topic,
    partition: 0,
    records,
    transaction,
    idempotency: undefined,
    expectedOffset: undefined,
    acks: 'majority',
  })
  return open
}
