import assert from 'node:assert/strict'
import type { Topic } from '../../../src/base/topic.ts'
import { partitionOn } from '../../replication/with-topic.ts'
import type { TestCluster } from '../../support/cluster.ts'

/** Each record is `key=value`, or only the key for a tombstone. */
export function write(cluster: TestCluster, topic: Topic, ...texts: string[]) {
  const records = texts.map((text) => {
    const [key, value] = text.split('=')
    const form = value === undefined ? ('tombstone' as const) : ('text' as const)
    return {
      form,
      key: key || undefined,
      value: Buffer.from(value ?? ''),
      contentType: undefined,
      timestampMs: undefined,
      headers: [],
    }
  })
  const request = {
    topic,
    partition: 0,
    records,
    idempotency: undefined,
    expectedOffset: undefined,
    acks: 'majority',
  } as const
  return cluster.finish(cluster.services(cluster.leaderOf(topic)).log.append(request))
}

/** One read of a replica, as `offset:key`. */
export async function keysAt(cluster: TestCluster, id: number, topic: Topic, from?: number): Promise<string> {
  const partition = partitionOn(cluster, id, topic)
  const fromOffset = from ?? partition.logStart
  const read = await cluster.finish(
    partition.read({ fromOffset, recordsMax: 1_000, bytesMax: 2 ** 24, waitMs: 0, signal: undefined }),
  )
  assert.equal(read.nextOffset, read.highWatermark)
  const records = read.batches.flatMap((batch) => batch.records).filter(({ offset }) => offset >= fromOffset)
  return records.map(({ offset, key }) => `${offset}:${String(key ?? '')}`).join(' ')
}
