import assert from 'node:assert/strict'
import { EXCHANGE_MS, FULL_EXCHANGE_EVERY } from '../../src/replication/hosting/consistency-checks.ts'
import { RECHECKS_MAX, RECHECK_MS } from '../../src/replication/hosting/disputes.ts'
import type { TestCluster } from '../support/cluster.ts'
import { MemoryNotes } from '../support/memory/log-store.ts'
import { copyOf } from '../support/test-broker.ts'
import { withTopic } from './with-topic.ts'
import { test } from '../support/runner/tiers.ts'

/** Waits until all checks of an idle group are complete, or a difference is resolved. */
const PERIOD_MS = EXCHANGE_MS * FULL_EXCHANGE_EVERY + RECHECK_MS * (RECHECKS_MAX + 2)

async function withRecord(t: Parameters<typeof TestCluster.start>[0]) {
  const { cluster, topic } = await withTopic(t)
  const { group } = topic.partitions[0]!
  const leader = cluster.leaderOf(topic)
  const [follower, other] = cluster.others(leader) as [number, number]
  const replica = (id: number) => cluster.broker(id).partition(group)!.replica
  return { cluster, topic, group, leader, follower, other, replica }
}

test('a follower that lost both final Learns of an idle group has caught up within a period, without new traffic @long', async (t) => {
  const { cluster, topic, group, leader, follower, other, replica } = await withRecord(t)
  let lost = 0
  cluster.network.loses = (_from, to, of, message) => {
    const isLost = to === follower && of === group && message.kind === 'learn'
    if (isLost) lost++
    return isLost
  }
  await cluster.finish(cluster.append(leader, topic, 'last'))
  await cluster.pass(1_000)
  cluster.network.loses = () => false
  assert.equal(lost, 2)
  const { commit } = replica(leader).paxos
  assert.equal(replica(other).paxos.commit, commit)
  assert.equal(replica(follower).paxos.commit, commit - 1)
  await cluster.pass(1_000)
  assert.equal(replica(follower).paxos.commit, commit - 1, 'Nothing but the exchange brings it there.')
  await cluster.until(() => assert.equal(replica(follower).appliedSlot, commit), { withinMs: PERIOD_MS })
  assert.deepEqual(await cluster.finish(cluster.read(follower, topic)), ['last'])
})

test('without the exchange such a follower stays behind @long', async (t) => {
  const { cluster, topic, group, leader, follower, replica } = await withRecord(t)
  for (const broker of cluster.brokers) broker.node.consistencyChecks.stop()
  cluster.network.loses = (_from, to, of, message) =>
    to === follower && of === group && message.kind === 'learn'
  await cluster.finish(cluster.append(leader, topic, 'last'))
  await cluster.pass(1_000)
  cluster.network.loses = () => false
  await cluster.pass(PERIOD_MS * 2)
  assert.equal(replica(follower).paxos.commit, replica(leader).paxos.commit - 1)
})

test('a replica whose state machine has diverged stops, and the two that agree continue @long', async (t) => {
  const { cluster, topic, group, leader, follower, replica } = await withRecord(t)
  await cluster.finish(cluster.append(leader, topic, ['a', 'b']))
  const { machine } = replica(follower)
  const { nextOffset = 0 } = machine
  Object.defineProperty(machine, 'nextOffset', { get: () => nextOffset + 1 })
  await cluster.until(() => assert.equal(cluster.broker(follower).partition(group), undefined), {
    withinMs: PERIOD_MS,
  })
  assert.match(
    cluster.broker(follower).warnings.join('\n'),
    /I7: group \d+ at slot \d+ is chain .* No majority/,
  )
  await cluster.kill(follower)
  await cluster.pass(PERIOD_MS)
  for (const { failures, warnings, node } of cluster.brokers) {
    assert.deepEqual(failures, [])
    assert.ok(node.consistencyChecks.differenceCount > 0)
    assert.equal(warnings.filter((sentence) => sentence.startsWith('I7: group')).length, 1)
  }
  await cluster.until(() => assert.ok(cluster.others(follower).includes(cluster.leaderOf(topic))))
  await cluster.finish(cluster.append(cluster.leaderOf(topic), topic, 'c'))
})

test('brokers in agreement fall silent @long', async (t) => {
  const { cluster, topic, leader } = await withRecord(t)
  await cluster.finish(cluster.append(leader, topic, 'a'))
  await cluster.pass(PERIOD_MS)
  const before = cluster.brokers.map(({ node }) => node.consistencyChecks.sentCount)
  assert.ok(before.every((count) => count > 0))
  await cluster.pass(PERIOD_MS * 2)
  assert.deepEqual(
    cluster.brokers.map(({ node }) => node.consistencyChecks.sentCount),
    before,
  )
})

/** Brokers 1 and 2 store `countAtOne` records. Broker 2 forgets them without a trace, and stores `countAtOthers` with broker 3. */
async function split(
  t: Parameters<typeof withRecord>[0],
  countAtOne: number,
  countAtOthers: number,
  alsoForgotten?: (cluster: TestCluster) => Promise<unknown>,
) {
  const { cluster, topic, group } = await withRecord(t)
  const append = async (value: string, count: number) => {
    await cluster.allReady()
    for (let done = 0; done < count; done++) await cluster.finish(cluster.append(2, topic, value))
    await cluster.pass(2_000)
  }
  await cluster.kill(3)
  await cluster.pass(3_000)
  const before = copyOf(cluster.disk(2))
  await alsoForgotten?.(cluster)
  await append('lost', countAtOne)
  for (const id of [1, 2]) await cluster.kill(id)
  cluster.putBack(1, { ...cluster.disk(1), notes: new MemoryNotes() })
  cluster.putBack(2, before)
  for (const id of [2, 3]) await cluster.open(id)
  await append('kept', countAtOthers)
  return { cluster, topic, group }
}

for (const [where, countAtOne, countAtOthers] of [
  ['ahead of', 6, 1],
  ['behind', 1, 6],
] as const)
  test(`a replica that has diverged ${where} the majority stops at first contact, and serves nothing after a restart either`, async (t) => {
    const { cluster, topic, group } = await split(t, countAtOne, countAtOthers)
    await cluster.open(1)
    await cluster.until(
      () => assert.ok(cluster.broker(1).node.registry.hasStopped(group, cluster.broker(1).node.self.broker)),
      { withinMs: EXCHANGE_MS / 4 },
    )
    await cluster.pass(2_000)
    for (const id of [2, 3]) assert.notEqual(cluster.broker(id).partition(group), undefined)
    for (const id of cluster.ids)
      assert.deepEqual(await cluster.finish(cluster.read(id, topic)), Array(countAtOthers).fill('kept'))

    for (const id of cluster.ids) await cluster.kill(id)
    await cluster.open(1)
    await cluster.pass(1_000)
    assert.match(cluster.broker(1).warnings.join('\n'), /orders\/0.*differs from that of a majority/)
    assert.equal(cluster.broker(1).partition(group), undefined)

    await cluster.kill(1)
    const { notes } = cluster.disk(1)
    const read = notes.read.bind(notes)
    notes.read = async (name) => (name === 'diverged' ? undefined : read(name))
    await cluster.open(1)
    await assert.rejects(cluster.pass(1_000), /list of diverged replicas is damaged/)
    await cluster.kill(1)
  })

test('a broker whose metadata has diverged stops, and its store is fenced @long', async (t) => {
  const { cluster } = await split(t, 0, 0, (each) => createTopic(each, 'forgotten'))
  await createTopic(cluster, 'kept')
  await cluster.open(1)
  await assert.rejects(cluster.pass(EXCHANGE_MS / 4), /DamagedStoreError: I4: group 0 /)
  assert.ok(await cluster.disk(1).notes.has('fenced'))
  await cluster.kill(1)
  await createTopic(cluster, 'later')
})

/** Unlike `cluster.topic`, this does not wait for a replica that is down. */
function createTopic(cluster: TestCluster, name: string): Promise<unknown> {
  const spec = { partitions: 1, replicationFactor: undefined, config: {} }
  return cluster.finish(cluster.services(2).directory.create(name, spec))
}
