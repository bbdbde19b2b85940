import { setTimeout as sleep } from 'node:timers/promises'
import type { DevCluster } from '../../test/support/dev-cluster.ts'
import { call } from '../../test/system/api.ts'
import { ledBy } from '../support/metrics.ts'

const CREATING_AT_ONCE = 16
/** Each look at the metrics costs a broker a pass over its partitions. */
const POLL_MS = 250

export async function createIdleTopics(cluster: DevCluster, topics: number): Promise<void> {
  let next = 0
  const worker = async (index: number) => {
    const { url } = cluster.brokers()[index % cluster.brokers().length]!
    while (next < topics) {
      const answer = await call(url, `/v1/topics/idle-${next++}`, { method: 'PUT' })
      if (answer.status !== 201) throw new Error(JSON.stringify(answer.body))
    }
  }
  await Promise.all(Array.from({ length: CREATING_AT_ONCE }, (_, index) => worker(index)))
}

export async function untilAllAreLed(cluster: DevCluster, topics: number): Promise<void> {
  while ((await ledBy(cluster.brokers())) < topics) await sleep(POLL_MS)
}
