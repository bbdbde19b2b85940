import assert from 'node:assert/strict'
import { SynodError } from '../../../src/base/errors.ts'
import { brokerId, CONTROLLER_GROUP } from '../../../src/base/ids.ts'
import type { Topic } from '../../../src/base/topic.ts'
import { TestCluster } from '../../support/cluster.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import { hasReplicas, ids, metadataOf, topicOn } from './scene.ts'
import { test } from '../../support/runner/tiers.ts'

function recover(cluster: TestCluster, at: number, lost: number[], isDryRun = false) {
  return cluster.services(at).recovery.run({ isDryRun, lost: ids(...lost), by: 'test' })
}

/** Appends 'after' through broker `at`, and returns all values. */
async function valuesAfter(cluster: TestCluster, at: number, { name }: Topic): Promise<readonly string[]> {
  await cluster.pass(1_000)
  const topic = metadataOf(cluster).topic(name)!
  await cluster.finish(cluster.append(at, topic, 'after'))
  await cluster.pass(200)
  return cluster.finish(cluster.read(at, topic))
}

test('two of five are lost: only the partitions without a majority are recovered @long', async (t) => {
  const cluster = await TestCluster.start(t, { size: 5 })
  const hit = await topicOn(cluster, 'hit', 2, 4, 5)
  const healthy = await topicOn(cluster, 'healthy', 1, 3, 4)
  const gone = await topicOn(cluster, 'gone', 5)
  for (const id of [4, 5]) await cluster.kill(id)

  const plan = await cluster.finish(recover(cluster, 1, [4, 5], true))
  const rows = plan.partitions.filter(({ topic }) => !topic.startsWith('_'))
  assert.deepEqual(
    rows.map(({ topic, copy, nextOffset }) => [topic, copy, nextOffset]),
    [
      ['gone', 'none', 0],
      ['hit', 'kept', 1],
    ],
  )
  assert.deepEqual([plan.metadata, rows[1]!.broker], [undefined, 2])
  await cluster.refused(cluster.append(2, hit, 'too early'), 'no-quorum')
  const unnamed = cluster.services(1).recovery.run({ isDryRun: false, lost: undefined, by: 'test' })
  assert.match((await cluster.refused(unnamed, 'would-lose-quorum')).message, /would start empty/)

  await cluster.finish(recover(cluster, 1, [4, 5]))
  assert.deepEqual(await valuesAfter(cluster, 1, hit), ['before', 'after'])
  assert.deepEqual(await valuesAfter(cluster, 1, healthy), ['before', 'after'])
  assert.deepEqual(await valuesAfter(cluster, 1, gone), ['after'])
  await hasReplicas(cluster, 'hit', 3)
  await hasReplicas(cluster, 'healthy', 3)
  assert.ok(metadataOf(cluster).topic('healthy')!.partitions[0]!.configuration < 1_000)
  assert.deepEqual(cluster.broker(1).control.group.voters, ids(1, 2, 3))
})

test('three of five are lost: each group continues with its best copy, also after restarts @long', async (t) => {
  const cluster = await TestCluster.start(t, { size: 5 })
  const first = await topicOn(cluster, 'first', 3, 1, 2, 4, 5)
  const second = await topicOn(cluster, 'second', 3, 1, 2, 4, 5)
  const missedBy = new Map([first, second].map(({ partitions }, at) => [partitions[0]!.group, at + 1]))
  for (const topic of [first, second])
    await cluster.finish(cluster.services(3).admin.moveLeader(topic, 0, brokerId(3)))
  await cluster.pass(500)
  cluster.network.loses = (_from, to, group) => missedBy.get(group) === to
  for (const topic of [first, second]) await cluster.finish(cluster.append(3, topic, 'newest'))
  await cluster.pass(200)
  for (const id of cluster.ids) await cluster.kill(id)
  cluster.network.loses = () => false
  for (const id of [1, 2]) await cluster.open(id)
  await cluster.until(() => cluster.services(2))

  const { metadata, partitions } = await cluster.finish(recover(cluster, 2, [3, 4, 5]))
  assert.equal(metadata?.copy, 'kept')
  assert.deepEqual(
    partitions.flatMap(({ topic, broker }) => (topic.startsWith('_') ? [] : broker)),
    [2, 1],
  )
  await cluster.allReady()
  for (const topic of [first, second])
    assert.deepEqual(await valuesAfter(cluster, 1, topic), ['before', 'newest', 'after'])
})

test('a partition takes records again if the recovered metadata has lost the closing of its topic', async (t) => {
  const cluster = await TestCluster.start(t, { size: 3 })
  const topic = await topicOn(cluster, 'answer', 2, 3, 1)
  cluster.network.loses = (from, to, group) => group === CONTROLLER_GROUP && [from, to].includes(brokerId(1))
  const { topics, log } = cluster.ports(2)
  const change = { partitions: undefined, config: { closed: true } }
  // Another broker becomes the controller, and broker 1 then hears only of the seal.
  await cluster.kill(1)
  await cluster.pass(5_000)
  await cluster.open(1)
  const closed = await cluster.finish(topics.alter('answer', change, undefined, BY_OPERATOR))
  assert.equal(await cluster.finish(log.finalEnd(closed, 0)), 1)
  await cluster.pass(2_000)
  assert.equal(cluster.broker(1).control.group.metadata.topic('answer')!.config.closed, false)
  for (const id of [2, 3]) await cluster.kill(id)
  cluster.network.loses = () => false
  await cluster.pass(5_000)

  await cluster.finish(recover(cluster, 1, [2, 3]))
  await cluster.allReady()
  assert.deepEqual(await valuesAfter(cluster, 1, topic), ['before', 'after'])
  assert.equal(cluster.broker(1).node.consistencyChecks.differenceCount, 0, 'The lost logs are not compared.')
})

test('a recovery is rejected unless exactly the named brokers are lost, and a majority with them', async (t) => {
  const cluster = await TestCluster.start(t)
  await cluster.topic()
  const refusal = async (at: number, ...lost: number[]) =>
    (await cluster.refused(recover(cluster, at, lost), 'would-lose-quorum')).message
  await cluster.kill(3)
  assert.match(await refusal(1, 3), /nothing is lost/)
  assert.match(await refusal(1, 2, 3), /Broker 2 is not lost/)
  await cluster.kill(2)
  assert.match(await refusal(1, 3), /Broker 2 is missing too/)
})

test('a broker that another survivor still hears is not lost @long', async (t) => {
  const cluster = await TestCluster.start(t)
  cluster.network.cut(brokerId(1), brokerId(3))
  const { message } = await cluster.refused(recover(cluster, 1, [3]), 'no-quorum', { withinMs: 30_000 })
  assert.match(message, /broker 2 still hears it/)
})

test('brokers that were only cut off stop when they hear of the recovery, and harm nothing', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await topicOn(cluster, 'orders', 1, 2, 3)
  cluster.isolate(1)
  await cluster.pass(3_000)
  await cluster.finish(cluster.append(2, topic, ['other', 'side']))
  await cluster.finish(recover(cluster, 1, [2, 3]))
  const stopped = new Map<number, unknown>()
  for (const id of [2, 3]) cluster.broker(id).failures.push = (error) => stopped.set(id, error).size
  cluster.network.healAll()
  await cluster.until(() => assert.equal(stopped.size, 2))
  for (const error of stopped.values()) assert.match(String(error), /recovered without this broker's store/)
  assert.deepEqual(await valuesAfter(cluster, 1, topic), ['before', 'after'])
})

test('no topic is created on stores that are lost, while their brokers wait for new ones @long', async (t) => {
  const cluster = await TestCluster.start(t)
  const orders = await topicOn(cluster, 'orders', 1, 2, 3)
  for (const id of [2, 3]) {
    await cluster.kill(id)
    cluster.wipe(id)
    await cluster.open(id)
  }
  await cluster.pass(1_000)
  // The new stores get no further than this, so their replacement cannot end.
  cluster.network.loses = (_from, to) => to !== 1
  await cluster.finish(recover(cluster, 1, [2, 3]))
  const spec = { partitions: 1, replicationFactor: undefined, config: {} }
  await cluster.refused(cluster.services(1).directory.create('early', spec), 'no-quorum')
  cluster.network.loses = () => false
  await hasReplicas(cluster, 'orders', 3)
  assert.deepEqual(await valuesAfter(cluster, 2, orders), ['before', 'after'])
  assert.deepEqual(await valuesAfter(cluster, 2, await cluster.topic('late')), ['after'])
})

test('a recovery continues if its broker is slow to get the recovered metadata', async (t) => {
  const cluster = await TestCluster.start(t)
  for (const id of [2, 3]) await cluster.kill(id)
  const { mock } = t.mock.method(cluster.services(1).controller, 'catchUp')
  mock.mockImplementationOnce(() => Promise.reject(new SynodError('replica-behind', 'It is slow.')))
  await cluster.finish(recover(cluster, 1, [2, 3]))
  assert.ok(mock.callCount() > 1)
})

test('an interrupted recovery is completed by the next one @long', async (t) => {
  const cluster = await TestCluster.start(t, { size: 5 })
  const hit = await topicOn(cluster, 'hit', 2, 4, 5)
  for (const id of [4, 5]) await cluster.kill(id)
  const { controller: calls } = cluster.services(1)
  const change = calls.change.bind(calls)
  calls.change = async (request) => {
    const isHit =
      request.kind === 'recoverUnsafely' &&
      request.groups.some(({ group }) => group === hit.partitions[0]!.group)
    if (isHit) throw new Error('interrupted')
    return change(request)
  }
  await assert.rejects(cluster.finish(recover(cluster, 1, [4, 5])), /interrupted/)
  await cluster.finish(recover(cluster, 3, [4, 5]))
  assert.deepEqual(await valuesAfter(cluster, 1, hit), ['before', 'after'])
  await hasReplicas(cluster, 'hit', 3)
})

for (const unremoved of [4, 5]) {
  test(`a recovery that is interrupted before it removes broker ${unremoved} is completed by the next one @long`, async (t) => {
    const cluster = await TestCluster.start(t, { size: 5 })
    const hit = await topicOn(cluster, 'hit', 2, 4, 5)
    for (const id of [4, 5]) await cluster.kill(id)
    const { controller: calls } = cluster.services(1)
    const change = calls.change.bind(calls)
    calls.change = async (request) => {
      const spec = request.kind === 'startOperation' ? request.spec : undefined
      if (spec?.kind === 'remove-broker' && spec.broker === unremoved) throw new Error('interrupted')
      return change(request)
    }
    await assert.rejects(cluster.finish(recover(cluster, 1, [4, 5])), /interrupted/)
    await cluster.kill(1)
    await cluster.open(1)
    await cluster.allReady()
    await hasReplicas(cluster, 'hit', 3)
    const members = () =>
      metadataOf(cluster)
        .brokers()
        .map(({ id }) => id)
    assert.deepEqual(members(), unremoved === 4 ? ids(1, 2, 3, 4, 5) : ids(1, 2, 3, 5))

    await cluster.finish(recover(cluster, 1, [4, 5]))
    await cluster.until(() => assert.deepEqual(members(), ids(1, 2, 3)))
    assert.deepEqual(await valuesAfter(cluster, 1, hit), ['before', 'after'])
    // The finished recovery does not excuse another.
    await cluster.kill(3)
    assert.match(
      (await cluster.refused(recover(cluster, 1, [3]), 'would-lose-quorum')).message,
      /nothing is lost/,
    )
  })
}
