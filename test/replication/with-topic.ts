import type { TestContext } from 'node:test'
import type { Partition } from '../../src/services/log/replica/partition.ts'
import type { TopicConfig } from '../../src/base/topic-settings.ts'
import type { Topic } from '../../src/base/topic.ts'
import { TestCluster, type ClusterOptions } from '../support/cluster.ts'

/** A cluster with a topic, its leader and its followers. */
export async function withTopic(
  t: TestContext,
  options: ClusterOptions = {},
  config: Partial<TopicConfig> = {},
) {
  const cluster = await TestCluster.start(t, options)
  const topic = await cluster.topic('orders', config)
  const leader = cluster.leaderOf(topic)
  const followers = topic.partitions[0]!.replicas.map(Number).filter((id) => id !== leader)
  return { cluster, topic, leader, followers, follower: followers[0]! }
}

export function partitionOn(cluster: TestCluster, id: number, topic: Topic): Partition {
  return cluster.broker(id).partition(topic.partitions[0]!.group)!
}

export function highWatermark(cluster: TestCluster, id: number, topic: Topic): number | undefined {
  return cluster.broker(id).partition(topic.partitions[0]!.group)?.highWatermark
}

/** Slots in the log of a broker's replica, decided or not. */
export function slotCount(cluster: TestCluster, id: number, topic: Topic): number {
  return partitionOn(cluster, id, topic).replica.paxos.lastSlot
}

export function isLeader(cluster: TestCluster, id: number, topic: Topic): boolean {
  const { group } = topic.partitions[0]!
  return cluster.brokers.some((broker) => broker.id === id && broker.partition(group)?.replica.isLeader)
}

export function leadersAmong(cluster: TestCluster, topic: Topic, ids: readonly number[]): number {
  return ids.filter((id) => isLeader(cluster, id, topic)).length
}
