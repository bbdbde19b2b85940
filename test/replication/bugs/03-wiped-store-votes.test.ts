import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NO_BALLOT } from '../../../src/consensus/paxos/ballot.ts'
import { slot, storeId } from '../../../src/base/ids.ts'
import { ballot, LoneReplica } from '../../consensus/paxos/lone-replica.ts'
import { configurationOf } from '../../consensus/paxos/virtual-cluster.ts'
import { copyOf } from '../../support/test-broker.ts'
import { assertStored, cutPower, openFixture, paxosOf } from './fixture.ts'

/*
 * nats-server #2792 and dragonboat #256: a node with a wiped disk voted as if it still had its data. Together with a
 * lagging node it formed a majority without the acknowledged writes. In Synod a vote belongs to a store, so a wiped
 * broker votes again only in a new configuration. The mutant wiped-store-votes in test/sim/core has this bug.
 */
test('bug 3: a wiped broker and a lagging broker do not form a majority', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic, leader, followers } = fixture
  const [lagging, other] = followers
  cluster.isolate(lagging)
  await cluster.finish(cluster.append(leader, topic, 'only two have it'))
  await cluster.kill(other)
  cluster.wipe(other)
  await cluster.kill(leader)
  cluster.network.healAll()
  const wiped = await cluster.open(other)
  // Neither may lead, so no other value can replace the acknowledged one.
  await cluster.refused(cluster.append(lagging, topic, 'instead'), 'no-quorum', { withinMs: 15_000 })
  assert.notEqual(paxosOf(fixture, lagging).role, 'leader')
  assert.equal(wiped.partition(topic.partitions[0]!.group)?.replica.paxos.role ?? 'follower', 'follower')
  await cluster.open(leader)
  await cluster.finish(cluster.append(lagging, topic, 'after it'), { withinMs: 15_000 })
  await cluster.kill(other)
  await assertStored(fixture, ['only two have it', 'after it'])
})

test('bug 3: a replica on a store that is not in the configuration neither promises nor grants a pre-vote', () => {
  const { voters, ...rest } = configurationOf(3)
  const lost = storeId('f'.repeat(32))
  const configuration = {
    ...rest,
    voters: voters.map((voter) => (voter.broker === 2 ? { ...voter, store: lost } : voter)),
  }
  const replica = new LoneReplica({ self: 2, state: { configuration } })
  const log = { accepted: NO_BALLOT, lastSlot: slot(0), commit: slot(0) }
  assert.deepEqual(replica.receive(3, { kind: 'prepare', ballot: ballot(1, 3), ...log }), [])
  assert.deepEqual(replica.receive(3, { kind: 'preVote', configNumber: 1, ...log, attempt: 1 }), [])
  assert.deepEqual(replica.written, [])
})

test('bug 3: a broker restored from an old backup does not vote, and the others continue without it', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic, leader, followers } = fixture
  const [old, other] = followers
  await cluster.finish(cluster.append(leader, topic, 'before the copy'))
  const group = topic.partitions[0]!.group
  await cluster.until(() => assert.equal(cluster.broker(old).partition(group)?.highWatermark, 1))
  await cluster.kill(old)
  const copy = copyOf(cluster.disk(old))
  await cluster.open(old)
  await cluster.allReady()
  // The backup itself looks valid. Only the peers know that the journal was longer.
  await cluster.kill(other)
  await cluster.finish(cluster.append(leader, topic, 'only two have it'), { withinMs: 15_000 })
  await cluster.pass(200)
  await cluster.kill(old)
  cluster.putBack(old, copy)
  const forgetful = await cluster.open(old)
  await cluster.until(() =>
    assert.match(forgetful.node.voteEligibility.reason ?? '', /has lost writes that it had confirmed/),
  )
  await cluster.refused(cluster.append(leader, topic, 'without a majority'), 'no-quorum', {
    withinMs: 15_000,
  })
  assert.notEqual(forgetful.partition(group)?.replica.paxos.role, 'leader')
  await cluster.open(other)
  await cluster.finish(cluster.append(leader, topic, 'after it'), { withinMs: 15_000 })
  assert.deepEqual(await cluster.finish(cluster.read(leader, topic)), [
    'before the copy',
    'only two have it',
    'after it',
  ])
  assert.equal(forgetful.isReady && forgetful.node.voteEligibility.reason === undefined, false)
})

test('bug 3: a cluster restarts normally after all brokers are killed at once', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic, leader } = fixture
  await cluster.finish(cluster.append(leader, topic, 'a'))
  await cutPower(fixture)
  await cluster.finish(cluster.append(leader, topic, 'b'), { withinMs: 15_000 })
  await assertStored(fixture, ['a', 'b'])
  for (const { node } of cluster.brokers) assert.equal(node.voteEligibility.reason, undefined)
})

test('bug 3: a wiped broker catches up, and votes only in a configuration that names its new store', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic, leader, followers } = fixture
  const [wiped, other] = followers
  await cluster.finish(cluster.append(leader, topic, 'a'))
  await cluster.kill(wiped)
  cluster.wipe(wiped)
  await cluster.finish(cluster.append(leader, topic, 'b'), { withinMs: 15_000 })
  await cluster.kill(other)
  // Until two connections are refused, the leader would still propose a write.
  await cluster.pass(500)
  const fresh = await cluster.open(wiped)
  const { storeId } = fresh.store.identity
  const group = topic.partitions[0]!.group
  // These two brokers are not a majority: the new store has no vote, and they cannot give it one.
  await cluster.refused(cluster.append(leader, topic, 'c'), 'no-quorum', { withinMs: 15_000 })
  assert.equal(fresh.control.group.replica.paxos.isVoter, false)
  assert.match(
    fresh.node.voteEligibility.reason ?? '',
    /^$|takes part in no vote until its store is replaced/,
  )
  await cluster.open(other)
  await cluster.until(() => {
    const { configuration } = fresh.partition(group)!.replica.paxos
    assert.ok(configuration.number > 1)
    assert.ok(configuration.voters.some(({ broker, store }) => broker === fresh.id && store === storeId))
    assert.equal(fresh.partition(group)?.replica.paxos.isVoter, true)
    assert.equal(fresh.node.voteEligibility.reason, undefined)
  })
  assert.equal(fresh.partition(group)?.highWatermark, 2)
  await cluster.kill(other)
  await cluster.finish(cluster.append(leader, topic, 'd'), { withinMs: 15_000 })
  await cluster.until(() => assert.equal(fresh.partition(group)?.highWatermark, 3))
  assert.deepEqual(await cluster.finish(cluster.read(wiped, topic)), ['a', 'b', 'd'])
})
