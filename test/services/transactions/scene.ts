import { CLUSTER_OWNER } from '../../support/operator.ts'
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { TransactionRef } from '../../../src/services/log/port/transaction.ts'
import type { TransactionalProducer } from '../../../src/services/transactions/port/transactions.ts'
import { TestCluster, type ClusterOptions } from '../../support/cluster.ts'

export const HOLDER = { group: 'key', caller: 'tester', isAdmin: false }

/** A cluster in virtual time with the topic `orders`, and the steps of a producer at broker 1. */
export async function transactionScene(t: TestContext, options: ClusterOptions = {}) {
  const cluster = await TestCluster.start(t, options)
  const topic = await cluster.topic('orders', {}, 2)
  const port = (at = 1) => cluster.ports(at).transactions
  return {
    cluster,
    topic,
    port,
    participants: topic.partitions.map(({ group }) => group),
    async init(id: string, timeoutMs = 60_000): Promise<TransactionalProducer> {
      const epoch = await cluster.finish(
        port().init({
          id,
          timeoutMs,
          expiryMs: 604_800_000,
          previous: undefined,
          owner: CLUSTER_OWNER,
          holder: HOLDER,
        }),
      )
      return { id, ...epoch, owner: CLUSTER_OWNER, holder: HOLDER }
    },
    write: (transaction: TransactionRef, value: string, partition = 0, at = 1) =>
      cluster.finish(cluster.append(at, topic, value, { transaction, partition })),
    read: (partition = 0, at = 1) =>
      cluster.finish(cluster.read(at, topic, { partition, freshness: { consistency: 'leader' } })),
    coordinatorOf({ producerId }: { readonly producerId: number }): number {
      const shards = cluster.brokers[0]!.node.metadata.topic('_synod.transactions')
      assert.ok(shards)
      return cluster.brokers.find(({ node }) => {
        return node.registry.replica(shards.partitions[producerId % shards.partitions.length]!.group)
          ?.isLeader
      })!.id
    },
  }
}
