import assert from 'node:assert/strict'
import { brokerId } from '../../../src/base/ids.ts'
import type { Operation } from '../../../src/services/metadata/port/operation.ts'
import type { Topic } from '../../../src/base/topic.ts'
import type { TestCluster } from '../../support/cluster.ts'

export const ids = (...numbers: number[]) => numbers.map(brokerId)

export function metadataOf(cluster: TestCluster) {
  return cluster.brokers[0]!.control.group.metadata
}

export async function ended(cluster: TestCluster, started: Promise<Operation>): Promise<Operation> {
  const { id } = await cluster.finish(started)
  return cluster.until(() => {
    const operation = metadataOf(cluster).operation(id)
    assert.equal(operation?.state, 'done')
    return operation
  })
}

/** A topic with one partition on these brokers, which holds the record 'before'. */
export async function topicOn(cluster: TestCluster, name: string, ...brokers: number[]): Promise<Topic> {
  const created = await cluster.topic(name)
  await ended(cluster, cluster.brokers[0]!.services.operations.moveReplicas(created, 0, ids(...brokers)))
  const topic = metadataOf(cluster).topic(name)!
  await cluster.finish(cluster.append(brokers[0]!, topic, 'before'))
  await cluster.pass(200)
  return topic
}

/** Waits until no operation runs, and all partitions of the topic have this many replicas. */
export function hasReplicas(cluster: TestCluster, name: string, count: number): Promise<void> {
  return cluster.until(() => {
    const metadata = metadataOf(cluster)
    assert.deepEqual(metadata.runningOperations(), [])
    for (const { replicas } of metadata.topic(name)!.partitions) assert.equal(replicas.length, count)
  })
}
