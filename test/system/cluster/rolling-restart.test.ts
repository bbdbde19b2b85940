import { test } from 'node:test'
import { startDev } from '../../support/dev-cluster.ts'
import { call, json } from '../api.ts'
import { assertStored } from '../assert-stored.ts'
import { acknowledgedBeyond, acknowledgedMore, startProducers } from '../producers.ts'
import { restartGently } from '../rolling.ts'

const PARTITIONS = 6

test('A rolling restart loses no record and fails no request permanently', async (t) => {
  const cluster = await startDev(t)
  await call(cluster.brokers()[0]!.url, '/v1/topics/orders', json('PUT', { partitions: PARTITIONS }))
  const producers = startProducers(t, cluster, ['key', 'key', 'sequence', 'sequence'])
  await acknowledgedBeyond(producers, 50)
  for (const { id } of cluster.brokers()) await restartGently(cluster, id, 'orders')
  await acknowledgedMore(producers, 50)
  await Promise.all(producers.map((producer) => producer.stop()))
  await assertStored(cluster, 'orders', PARTITIONS, producers)
})
