import type { TestContext } from 'node:test'
import type { ReadRequest, ReadResult } from '../../../../src/services/log/port/log.ts'
import { withTopic } from '../../../replication/with-topic.ts'
import { readAll, textRecord } from '../../../support/cluster.ts'

/** Four brokers, of which `outside` has no replica of the topic. */
export async function withFourBrokers(t: TestContext) {
  const scene = await withTopic(t, { size: 4 })
  const { cluster, topic, leader, followers } = scene
  const outside = cluster.others(leader, ...followers)[0]!
  /** Stores one batch, with a record for each key. */
  const put = (keys: readonly (string | undefined)[], value = 'x', at = outside) => {
    const records = keys.map((key) => ({ ...textRecord(value), key }))
    const how = { idempotency: undefined, expectedOffset: undefined, acks: 'all' } as const
    return cluster.finish(cluster.services(at).log.append({ topic, partition: 0, records, ...how }))
  }
  const read = (at: number, more: Partial<ReadRequest>) =>
    cluster.ports(at).log.read({ ...readAll(topic), ...more })
  return { ...scene, outside, put, read }
}

export function offsetsIn({ batches }: ReadResult): number[] {
  return batches.flatMap(({ records }) => records.map(({ offset }) => offset))
}
