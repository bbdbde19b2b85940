import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { brokerId, CONTROLLER_GROUP } from '../../../../src/base/ids.ts'
import type { TopicConfig } from '../../../../src/base/topic-settings.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import { BALANCE_TUNING } from '../../../../src/services/metadata/placement/topic-loads.ts'
import { readAll, TestCluster } from '../../../support/cluster.ts'

const PERIOD_MS = 200

/** Writes to a topic of three partitions until it is gathered. The limits of the load are the real ones. */
async function gathered(t: TestContext, config: Partial<TopicConfig> = {}) {
  const overrides = { balance: { ...BALANCE_TUNING, periodMs: PERIOD_MS } }
  const cluster = await TestCluster.start(t, {
    domains: ['a', 'b', 'c'],
    config: { leaderBalance: 'on', overrides },
  })
  const topic = await cluster.topic('orders', config, 3)
  const spread = topic.partitions.map(({ replicas }) => Number(replicas[0]))
  const leaders = () => spread.map((_, partition) => cluster.leaderOf(topic, partition))
  const writeTo = (to: Topic, values: readonly string[]) => {
    const at = cluster.others()[0]!
    return cluster.finish(
      Promise.all([cluster.append(at, to, values), cluster.append(at, to, 'v', { partition: 1 })]),
    )
  }
  /** Appends a batch twice in each period. A failed append fails the test. */
  const write = async (periods: number, { records = 3, bytes = 1 } = {}) => {
    const values = Array.from({ length: records }, () => 'v'.repeat(bytes))
    for (let done = 0; done < 2 * periods; done++) {
      await writeTo(topic, values)
      await cluster.pass(PERIOD_MS / 2)
    }
  }
  const metadataSlot = () => cluster.broker(1).node.registry.replica(CONTROLLER_GROUP)!.appliedSlot
  await write(4)
  assert.deepEqual(leaders(), spread)
  const slot = metadataSlot()
  await write(6)
  const leader = leaders()[0]!
  const together = [leader, leader, leader]
  assert.deepEqual([leaders(), metadataSlot()], [together, slot])
  return { cluster, topic, spread, leader, together, leaders, write, writeTo }
}

for (const [figure, batch] of Object.entries({ records: { records: 300 }, bytes: { bytes: 100_000 } }))
  test(`a light topic gets one leader, and spreads out under many ${figure}`, async (t) => {
    const { cluster, topic, spread, together, leaders, write } = await gathered(t)
    const preferredAt = (id: number) =>
      topic.partitions.map((each) => cluster.ports(id).namedLeaders.preferred(topic, each))
    for (const id of cluster.ids) assert.deepEqual(preferredAt(id), together)
    assert.equal(cluster.ports(1).namedLeaders.commonLeader(topic), together[0])
    await write(3, batch)
    await write(9)
    assert.deepEqual([leaders(), preferredAt(1)], [spread, spread])
    assert.equal(cluster.ports(1).namedLeaders.commonLeader(topic), undefined)
  })

test('a gathered topic spreads out under heavy reads', async (t) => {
  const { cluster, topic, spread, leader, together, leaders, write } = await gathered(t)
  await write(2, { records: 67, bytes: 1_024 })
  await write(2)
  assert.deepEqual(leaders(), together)
  await cluster.finish(
    Promise.all(Array.from({ length: 60 }, () => cluster.ports(leader).log.read(readAll(topic)))),
  )
  await write(3)
  assert.deepEqual(leaders(), spread)
})

test('a gathered topic returns to its broker after a rolling restart', async (t) => {
  const { cluster, together, leaders, write } = await gathered(t)
  for (const id of cluster.ids) {
    await cluster.stop(id)
    await cluster.open(id)
    await cluster.allReady()
    await write(3)
  }
  // Without traffic, only the remembered plan can bring the leaders back.
  await cluster.pass(10 * PERIOD_MS)
  assert.deepEqual(leaders(), together)
})

test('gathering does not undo the choice of an operator', async (t) => {
  for (const kind of ['leader', 'replicas']) {
    const { cluster, topic, spread, leader, leaders, write } = await gathered(t)
    const partition = spread.findIndex((id) => id !== leader)
    const [first, ...others] = topic.partitions[partition]!.replicas
    const at = cluster.others(cluster.ports(1).cluster.controller()!)[0]!
    if (kind === 'leader') await cluster.finish(cluster.ports(at).topics.moveLeader(topic, partition, first!))
    else
      await cluster.finish(
        cluster.services(at).operations.moveReplicas(topic, partition, [first!, ...others]),
      )
    await write(4)
    assert.deepEqual(leaders(), spread, kind)
  }
})

test('a topic is not gathered after an operator has chosen the leader that it prefers anyway', async (t) => {
  const { cluster, write, writeTo } = await gathered(t)
  const second = await cluster.topic('second', {}, 2)
  await cluster.finish(cluster.ports(1).topics.moveLeader(second, 0, second.partitions[0]!.replicas[0]!))
  for (let done = 0; done < 10; done++) {
    await writeTo(second, ['a', 'b', 'c', 'd'])
    await write(1)
  }
  assert.equal(cluster.ports(1).namedLeaders.commonLeader(second), undefined)
})

test("Kafka's preferred election leaves a topic gathered", async (t) => {
  const { cluster, topic, leader, together, leaders, write } = await gathered(t)
  await cluster.finish(cluster.ports(1).topics.moveLeader(topic, 1, brokerId(leader)))
  await write(3)
  assert.deepEqual(leaders(), together)
})

test('topics are gathered only in their leader domain', async (t) => {
  const config = { leaderDomains: 'c' }
  const { cluster, write, writeTo } = await gathered(t, config)
  // Broker 3 has a topic already, so the balance alone would choose another one.
  const second = await cluster.topic('second', config, 2)
  for (let done = 0; done < 10; done++) {
    await writeTo(second, ['a', 'b', 'c', 'd'])
    await write(1)
  }
  assert.equal(cluster.ports(1).namedLeaders.preferred(second, second.partitions[0]!), 3)
})
