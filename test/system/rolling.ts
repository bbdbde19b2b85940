import assert from 'node:assert/strict'
import type { DevBroker, DevCluster } from '../support/dev-cluster.ts'
import { within } from '../support/eventually.ts'
import { topicOf } from './api.ts'

/** Stops a broker as an operator does, and waits until it is back and all of the topic's replicas are in sync. */
export async function restartGently(cluster: DevCluster, id: string, topic: string): Promise<void> {
  const before = cluster.broker(id)
  cluster.signal(id, 'SIGTERM')
  await backInSync(cluster, before, topic)
}

/** Waits until this broker runs in a new process, and all of the topic's replicas are in sync. */
export function backInSync(cluster: DevCluster, { id, pid }: DevBroker, topic: string): Promise<DevBroker> {
  return within(60_000, async () => {
    assert.notEqual(cluster.broker(id).pid, pid, 'the broker runs again')
    const { partitions } = await topicOf(cluster.broker(id).url, topic)
    for (const { inSync } of partitions) assert.equal(inSync?.length, cluster.brokers().length)
    return cluster.broker(id)
  })
}
