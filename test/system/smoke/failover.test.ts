import assert from 'node:assert/strict'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { busiestLeader, call, createTopic, json, topicOf } from '../api.ts'
import { assertStored } from '../assert-stored.ts'
import { acknowledgedBeyond, startProducers } from '../producers.ts'
import { test } from '../../support/runner/tiers.ts'

const PARTITIONS = 3

test('Loses, repeats and reorders nothing when the leader is killed in the middle of a load', async (t) => {
  const cluster = await startDev(t)
  const url = cluster.brokers()[0]!.url
  await createTopic(url, 'orders', { partitions: PARTITIONS })
  const producers = startProducers(t, cluster, ['key', 'key', 'key', 'sequence', 'sequence'], 0)
  await acknowledgedBeyond(producers, 100)
  const leader = await busiestLeader(url, 'orders')
  cluster.kill(leader)
  await acknowledgedBeyond(producers, 400)
  const survivor = cluster.brokers().find((broker) => broker.id !== leader)!
  await within(30_000, async () => {
    assert.equal(cluster.brokers().length, 3, 'the killed broker is said to be back')
    const { partitions } = await topicOf(survivor.url, 'orders')
    for (const { inSync } of partitions)
      assert.equal(inSync?.length, 3, 'the killed broker comes back and is in sync')
  })
  await Promise.all(producers.map((producer) => producer.stop()))
  await assertStored(cluster, 'orders', PARTITIONS, producers)
})

test('Keeps everything that was acknowledged when all brokers are killed at once and started again @long', async (t) => {
  const first = await startDev(t, { args: ['--no-restart'] })
  const url = first.brokers()[0]!.url
  await call(url, '/v1/topics/orders', json('PUT', { partitions: PARTITIONS }))
  const producers = startProducers(t, first, ['key', 'key', 'key', 'sequence', 'sequence'], 0)
  await acknowledgedBeyond(producers, 200)
  await first.killAll()
  const receipts = producers.flatMap((producer) => [...producer.acknowledged])
  const second = await startDev(t, { folder: first.folder })
  for (const producer of producers) producer.redirect(() => second.brokers().map((broker) => broker.url))
  await acknowledgedBeyond(producers, 300)
  await Promise.all(producers.map((producer) => producer.stop()))
  assert.ok(receipts.length >= 200)
  await assertStored(second, 'orders', PARTITIONS, producers)
})
