import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { TORN_WAIT_MS } from '../../../src/replication/routing/vote-survey.ts'
import { raiseDoubt, type Doubt } from '../../../src/replication/storage/notes.ts'
import { hasReplicas, ids, metadataOf, topicOn } from '../../broker/recovery/scene.ts'
import { TestCluster } from '../../support/cluster.ts'
import { copyOf } from '../../support/test-broker.ts'
import { withTopic } from '../with-topic.ts'
import type { StoreId } from '../../../src/base/ids.ts'

const isSettled = (cluster: TestCluster) =>
  cluster.until(() => assert.ok(cluster.brokers.every(({ node }) => node.store.doubt === undefined)))

/** Only brokers 1 and 2 have the record 'confirmed', and the power has failed. With `isLost`, it was in the last write of broker 2. */
async function afterPowerCut(t: TestContext, doubts: Readonly<Record<number, Doubt>>, isLost: boolean) {
  const { cluster, topic } = await withTopic(t)
  await cluster.kill(3)
  await cluster.pass(3_000)
  const before = copyOf(cluster.disk(2))
  await cluster.finish(cluster.append(1, topic, 'confirmed'))
  for (const id of [1, 2]) await cluster.kill(id)
  if (isLost) cluster.putBack(2, before)
  await cluster.disk(1).notes.remove('seen')
  for (const [id, doubt] of Object.entries(doubts)) await raiseDoubt(cluster.disk(Number(id)).notes, doubt)
  const continues = async () => {
    await cluster.allReady()
    await cluster.finish(cluster.append(3, topic, 'later'))
    await cluster.pass(200)
    assert.deepEqual(await cluster.finish(cluster.read(3, topic)), ['confirmed', 'later'])
    await isSettled(cluster)
  }
  return { cluster, topic, continues }
}

test('a broker with a damaged last write abstains until the broker with the other copy is back', async (t) => {
  const { cluster, topic, continues } = await afterPowerCut(t, { 2: 'damaged' }, true)
  // A further power cut does not lessen the doubt.
  await raiseDoubt(cluster.disk(2).notes, 'torn')
  for (const id of [2, 3]) await cluster.open(id)
  await cluster.pass(2 * TORN_WAIT_MS)
  assert.throws(() => cluster.leaderOf(topic))
  const condition = cluster
    .broker(2)
    .node.conditions.current()
    .find(({ name }) => name === 'abstaining')
  assert.match(condition?.message ?? '', /waits for broker 1 /)
  await cluster.open(1)
  await continues()
})

test('a broker in doubt elects no leader that lacks what another voter has reported', async (t) => {
  const { cluster, topic, continues } = await afterPowerCut(t, { 2: 'torn' }, true)
  cluster.network.loses = (from, to, group) =>
    group === topic.partitions[0]!.group && (from === 1 || to === 1)
  for (const id of cluster.ids) await cluster.open(id)
  await cluster.pass(2 * TORN_WAIT_MS)
  assert.throws(() => cluster.leaderOf(topic))
  cluster.network.loses = () => false
  await continues()
})

test('brokers that are all in doubt settle it among themselves', async (t) => {
  const { cluster, continues } = await afterPowerCut(t, { 1: 'damaged', 2: 'damaged', 3: 'damaged' }, true)
  for (const id of cluster.ids) await cluster.open(id)
  await continues()
})

test('a torn write needs no operator, even if one broker never returns', async (t) => {
  const { cluster, continues } = await afterPowerCut(t, { 2: 'torn', 3: 'torn' }, false)
  for (const id of [2, 3]) await cluster.open(id)
  await continues()
})

test('a leader that has counted a forgotten vote sends its entry again', async (t) => {
  const { cluster, topic } = await withTopic(t)
  const leader = cluster.leaderOf(topic)
  const [forgetful, other] = cluster.others(leader) as [number, number]
  await cluster.pass(500)
  const before = copyOf(cluster.disk(forgetful))
  await cluster.finish(cluster.append(leader, topic, 'confirmed'))
  await cluster.kill(forgetful)
  await raiseDoubt(before.notes, 'damaged')
  cluster.putBack(forgetful, before)
  await cluster.open(forgetful)
  await isSettled(cluster)
  await cluster.kill(other)
  await cluster.finish(cluster.append(forgetful, topic, 'later'))
  await cluster.pass(200)
  assert.deepEqual(await cluster.finish(cluster.read(forgetful, topic)), ['confirmed', 'later'])
})

for (const [has, kept] of [
  ['lacks', []],
  ['has', ['confirmed']],
] as const)
  test(`a recovery gives up the broker that an abstaining one waits for, which ${has} the last record`, async (t) => {
    const { cluster, topic } = await afterPowerCut(t, { 2: 'damaged' }, has === 'lacks')
    for (const id of [2, 3]) await cluster.open(id)
    await cluster.pass(2_000)
    await cluster.finish(cluster.services(3).recovery.run({ isDryRun: false, lost: ids(1), by: 'test' }))
    await cluster.allReady()
    await isSettled(cluster)
    await hasReplicas(cluster, topic.name, 2)
    const recovered = metadataOf(cluster).topic(topic.name)!
    assert.deepEqual(recovered.terms?.at(-1)?.starts, [kept.length])
    await cluster.finish(cluster.append(3, recovered, 'later'))
    await cluster.pass(200)
    assert.deepEqual(await cluster.finish(cluster.read(2, recovered)), [...kept, 'later'])
  })

for (const [doubt, starts] of [
  ['damaged', [2]],
  ['torn', undefined],
] as const)
  test(`a partition with one replica gets ${starts ? 'a' : 'no'} new term after a ${doubt} last write`, async (t) => {
    const cluster = await TestCluster.start(t)
    const topic = await topicOn(cluster, 'alone', 2)
    await topicOn(cluster, 'replicated', 1, 2, 3)
    await cluster.finish(cluster.append(2, topic, 'last'))
    await cluster.kill(2)
    await raiseDoubt(cluster.disk(2).notes, doubt)
    await cluster.open(2)
    await cluster.until(() => cluster.leaderOf(topic))
    assert.deepEqual(metadataOf(cluster).topic('alone')!.terms?.at(-1)?.starts, starts)
    assert.equal(metadataOf(cluster).topic('replicated')!.terms, undefined)
    await cluster.finish(cluster.append(2, topic, 'later'))
    assert.deepEqual(await cluster.finish(cluster.read(2, topic)), ['before', 'last', 'later'])
  })

test('a silent voter of one partition does not end the doubt of another that is catching up', async (t) => {
  const cluster = await TestCluster.start(t, { size: 5 })
  await topicOn(cluster, 'other', 2, 4, 5)
  const topic = await topicOn(cluster, 'orders', 1, 2, 3)
  for (const id of [2, 5]) await cluster.kill(id)
  await cluster.pass(3_000)
  await cluster.finish(cluster.append(1, topic, 'missed'))
  await raiseDoubt(cluster.disk(2).notes, 'torn')
  cluster.network.loses = (_from, to, group) => to === 2 && group === topic.partitions[0]!.group
  await cluster.open(2)
  await cluster.pass(2 * TORN_WAIT_MS)
  assert.equal(cluster.broker(2).node.store.doubt, 'torn')
  cluster.network.loses = () => false
  await isSettled(cluster)
})

test('a store that has replaced the other copy cannot end the doubt', async (t) => {
  const { cluster, topic } = await afterPowerCut(t, { 2: 'damaged' }, true)
  for (const id of [2, 3]) await cluster.open(id)
  await cluster.pass(1_000)
  const paxosOf = (id: number) => cluster.broker(id).node.registry.replica(topic.partitions[0]!.group)!.paxos
  const { votes } = paxosOf(3)
  const answers = new Map(
    ids(1, 3).map((id) => [id, id === 1 ? { ...votes, store: 'new' as StoreId } : votes]),
  )
  const moment = { nowMs: cluster.clock.nowMs(), random: 0 }
  for (let survey = 0; survey < 2; survey++) paxosOf(2).step({ kind: 'surveyed', answers }, moment)
  assert.ok(!paxosOf(2).isDoubtSettled)
})
