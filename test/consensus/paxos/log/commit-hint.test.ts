import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DEFAULT_TUNING } from '../../../../src/consensus/paxos/options.ts'
import { brokerId, slot } from '../../../../src/base/ids.ts'
import { chunkFrom, viewOf } from '../fixtures.ts'
import { ballot, LoneReplica, logOf } from '../lone-replica.ts'
import { VirtualCluster } from '../virtual-cluster.ts'

const A = ballot(1, 1)
const LOG = logOf(['a', A], ['b', A])

function hint(replica: LoneReplica, from: number, commit: number) {
  replica.step({ kind: 'commitHint', from: brokerId(from), commit: slot(commit) })
  return replica.sentTo(from)
}

function openFollower(): LoneReplica {
  return new LoneReplica({ state: { promised: A, acceptedBallot: A }, log: LOG, commit: 1 })
}

test('an idle replica pulls after a commit hint', () => {
  const replica = openFollower()
  assert.deepEqual(hint(replica, 3, 2), [{ kind: 'syncRequest', fromSlot: 2, resetSlot: 0, part: 0 }])
  // Only one request is in flight, and known entries are not requested.
  assert.deepEqual(hint(replica, 1, 2), [])
  replica.receive(3, chunkFrom(2, LOG.slice(1), 2))
  assert.equal(replica.paxos.commit, 2)
  assert.deepEqual(hint(replica, 3, 2), [])
})

test('an active replica ignores commit hints', () => {
  const replica = openFollower()
  replica.receive(1, { kind: 'learn', ballot: A, commit: slot(2) })
  assert.equal(replica.paxos.commit, 2)
  assert.deepEqual(hint(replica, 3, 3), [])
  replica.nowMs += DEFAULT_TUNING.retransmitMs
  assert.deepEqual(hint(replica, 3, 3), [{ kind: 'syncRequest', fromSlot: 3, resetSlot: 0, part: 0 }])
})

test('if the replica that is ahead stays silent, all voters are asked in turn', () => {
  const replica = new LoneReplica({ size: 5, log: LOG, commit: 1 })
  replica.step({ kind: 'links', links: viewOf([1, 3, 4, 5], [1, 2, 3, 4, 5]) })
  // Broker 5's replica is deleted right after the hint.
  const asked = hint(replica, 5, 3).map(() => 5)
  while (asked.length < 6) {
    replica.nowMs += DEFAULT_TUNING.retransmitMs
    replica.step({ kind: 'tick' })
    asked.push(...[1, 3, 4, 5].filter((id) => replica.sentTo(id).some(({ kind }) => kind === 'syncRequest')))
  }
  assert.deepEqual(asked, [5, 1, 3, 4, 5, 1])
})

test('a replica whose known voters are all gone pulls from the sender of a hint', () => {
  const replica = openFollower()
  assert.equal(hint(replica, 1, 2).length, 1)
  // The source changes only after a request to a known voter has timed out.
  assert.deepEqual(hint(replica, 4, 2), [])
  replica.nowMs += DEFAULT_TUNING.retransmitMs
  replica.step({ kind: 'tick' })
  assert.deepEqual(hint(replica, 4, 2), [{ kind: 'syncRequest', fromSlot: 2, resetSlot: 0, part: 0 }])
  replica.receive(4, chunkFrom(2, LOG.slice(1), 2))
  assert.equal(replica.paxos.commit, 2)
})

test('a leader ignores commit hints', () => {
  const cluster = new VirtualCluster({ size: 3 })
  cluster.link()
  cluster.run(2_000)
  const leader = cluster.leader!
  const other = leader.id === 1 ? 2 : 1
  const effects = cluster.step(leader.id, { kind: 'commitHint', from: brokerId(other), commit: slot(9) })
  assert.deepEqual(effects, [])
  assert.equal(leader.paxos?.role, 'leader')
})

test('a follower that lost both final Learns stays behind until it gets a commit hint', () => {
  const cluster = new VirtualCluster({ size: 3 })
  cluster.link()
  cluster.run(2_000)
  const leader = cluster.leader!.id
  const [follower] = [1, 2, 3].filter((id) => id !== leader)
  cluster.propose(leader, 'last')
  let lost = 0
  for (let passed = 0; passed < 1_000; passed += 5) {
    cluster.pass(5)
    const before = cluster.wire.length
    cluster.wire = cluster.wire.filter(({ to, message }) => to !== follower || message.kind !== 'learn')
    lost += before - cluster.wire.length
    cluster.stabilize()
  }
  assert.equal(lost, 2, 'The Learn after the slot was chosen, and the one of the group going idle.')
  cluster.run(60_000)
  assert.deepEqual([cluster.paxos(leader).commit, cluster.paxos(follower!).commit], [1, 0])
  cluster.step(follower!, { kind: 'commitHint', from: brokerId(leader), commit: slot(1) })
  cluster.run(100)
  assert.equal(cluster.paxos(follower!).commit, 1)
  cluster.run(2_000)
  assert.equal(cluster.paxos(follower!).deadlineMs, undefined, 'It sleeps again.')
})
