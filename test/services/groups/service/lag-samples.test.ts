import assert from 'node:assert/strict'
import { LAG_HISTORY } from '../../../../src/services/groups/port/status.ts'
import { all, groupScene, PLAIN_SPEC } from './scene.ts'
import { test } from '../../../support/runner/tiers.ts'

const { intervalMs, groupsPerShard } = LAG_HISTORY

test('the lag is sampled before a client asks, and a seek does not distort the rates @long', async (t) => {
  const scene = await groupScene(t, { partitions: 3, replicationFactor: 1 })
  const { cluster, ref, groups, produce, fetch, settle, describe } = scene
  assert.equal((await describe()).rates, undefined)
  await cluster.pass(intervalMs)
  for (const partition of [0, 1, 2]) {
    await produce('abcdefghij', partition)
    await settle(all(await fetch({ limit: 5 }), 'done'))
    await cluster.pass(intervalMs)
  }
  const lags = async () => (await cluster.finish(groups().lagSamples(ref))).map(({ lag }) => lag)
  assert.deepEqual(await lags(), [0, 5, 10, 15])
  assert.deepEqual((await describe()).rates, { appended: 2, done: 1 })

  const seek = [0, 1, 2].map((partition) => ({ partition, nextOffset: 0 }))
  await cluster.finish(groups().alter(ref, { seek }, undefined))
  await cluster.pass(intervalMs)
  assert.equal((await lags()).at(-1), 30)
  assert.deepEqual((await describe()).rates, { appended: 1.5, done: 0.75 })

  // The dead broker takes a partition with it. A sample without that partition would be too low.
  await cluster.kill(scene.coordinator())
  await cluster.pass(3 * intervalMs)
  assert.deepEqual(await lags(), [])
  await cluster.pass(3 * intervalMs)
  assert.deepEqual(await lags(), [])
  assert.equal((await describe()).unknownPartitions, 1)
})

test('a shard samples a limited number of groups, and prefers those that callers ask about @long', async (t) => {
  const { cluster, topic, ref, groups } = await groupScene(t, { config: { groupShards: 1 } })
  const others = Array.from({ length: groupsPerShard + 10 }, (_, index) => ({ topic, name: `g${index}` }))
  await cluster.finish(groups().lagSamples(ref))
  await cluster.finish(Promise.all(others.map((other) => groups().create(other, PLAIN_SPEC))))
  const unsampled = async () => {
    await cluster.pass(2 * intervalMs)
    const statuses = await cluster.finish(
      Promise.all([ref, ...others].map((each) => groups().describe(each))),
    )
    return statuses.filter(({ rates }) => rates === undefined).map(({ name }) => name)
  }
  const before = await unsampled()
  assert.equal(before.length, 11)
  for (const name of [ref.name, before[0]!]) await cluster.finish(groups().lagSamples({ topic, name }))
  const after = await unsampled()
  assert.equal(after.length, 11)
  assert.ok(!after.includes(before[0]!) && !after.includes(ref.name))
})

test('a partition of which no replica has caught up has an unknown lag, but its records are delivered', async (t) => {
  const { cluster, topic, produce, fetch, describe } = await groupScene(t)
  await produce('abc')
  assert.equal((await describe()).lag, 3)
  for (const broker of cluster.brokers) {
    const { paxos } = broker.partition(topic.partitions[0]!.group)!.replica
    t.mock.getter(paxos, 'backlogEnd', () => paxos.commit + 1)
  }
  assert.equal((await describe()).unknownPartitions, 1)
  assert.equal((await fetch()).records.length, 3)
})
