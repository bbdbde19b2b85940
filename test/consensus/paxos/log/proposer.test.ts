import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Effect } from '../../../../src/consensus/paxos/effects.ts'
import type { VoterProgress } from '../../../../src/base/status.ts'
import { electedCluster } from '../fixtures.ts'
import { VirtualCluster, type Letter } from '../virtual-cluster.ts'

function refusals(effects: readonly Effect[]): string[] {
  return effects.flatMap((effect) => (effect.kind === 'refused' ? [effect.reason] : []))
}

function appendedSlots(effects: readonly Effect[]): number[] {
  return effects.flatMap((effect) => (effect.kind === 'appended' ? [effect.slot] : []))
}

function acceptsTo(cluster: VirtualCluster, id: number): number {
  return cluster.wire.filter(({ to, message }) => to === id && message.kind === 'accept').length
}

test('a replica that does not lead rejects proposals', () => {
  assert.deepEqual(refusals(electedCluster().propose(2, 'a')), ['not-leader'])
})

test('all proposals of one event are one persist and one Accept for each follower', () => {
  const cluster = electedCluster()
  const effects = cluster.propose(1, 'a', 'b', 'c')
  assert.deepEqual(appendedSlots(effects), [1, 2, 3])
  assert.equal(effects.filter((effect) => effect.kind === 'persist').length, 1)
  assert.equal(acceptsTo(cluster, 2), 1)
  assert.equal(acceptsTo(cluster, 3), 1)
})

test('a lone voter chooses what is on its disk, and not before', () => {
  const cluster = new VirtualCluster({ size: 1 })
  cluster.run(10)
  cluster.propose(1, 'a')
  assert.deepEqual(cluster.replica(1).applied, [])
  cluster.makeDurable(1)
  assert.deepEqual(cluster.replica(1).applied, ['a'])
})

test('proposals are appended up to uncommittedSlotsMax, and the rest is rejected', () => {
  const cluster = electedCluster({ tuning: { uncommittedSlotsMax: 2 } })
  const effects = cluster.propose(1, 'a', 'b', 'c')
  assert.deepEqual(appendedSlots(effects), [1, 2])
  assert.deepEqual(refusals(effects), ['full'])
  cluster.stabilize()
  assert.deepEqual(appendedSlots(cluster.propose(1, 'd')), [3])
})

test('proposals beyond uncommittedBytesMax are rejected, but a single one always fits', () => {
  const cluster = electedCluster({ tuning: { uncommittedBytesMax: 10 } })
  assert.deepEqual(appendedSlots(cluster.propose(1, 'longer than ten bytes')), [1])
  assert.deepEqual(refusals(cluster.propose(1, 'b')), ['full'])
})

test('with a full window new entries wait, and go as one Accept when there is room', () => {
  const cluster = electedCluster({ tuning: { windowMessagesMax: 2 } })
  for (const text of ['a', 'b', 'c', 'd']) cluster.propose(1, text)
  assert.equal(acceptsTo(cluster, 2), 2)
  cluster.stabilize()
  cluster.run(100)
  assert.deepEqual(cluster.replica(2).applied, ['a', 'b', 'c', 'd'])
})

test('a window is also bounded by bytes', () => {
  const cluster = electedCluster({ tuning: { windowBytesMax: 100 } })
  for (const text of ['a', 'b', 'c']) cluster.propose(1, text)
  assert.equal(acceptsTo(cluster, 2), 1)
})

test('the responses to a needless resend cause no further one, though the stream never pauses', () => {
  const cluster = electedCluster()
  const sentSlots: number[] = []
  const deliverAll = (isDue: (letter: Letter) => boolean): void => {
    for (const letter of cluster.wire.filter(isDue)) {
      const { to, message } = letter
      if (to === 3 && message.kind === 'accept') sentSlots.push(...message.entries.map(({ slot }) => slot))
      cluster.deliver(letter)
    }
  }
  for (let slot = 1; slot <= 20; slot++) {
    // The next Accept always leaves before the responses to the previous one arrive.
    cluster.propose(1, `value ${slot}`)
    if (slot === 3) cluster.wire.push({ ...cluster.wire.find(({ from }) => from === 3)! })
    deliverAll(({ to }) => to === 1)
    deliverAll(({ from }) => from === 1)
    for (const { id } of cluster.replicas) cluster.makeDurable(id)
  }
  const resent = sentSlots.filter((slot, index) => sentSlots.indexOf(slot) < index)
  assert.deepEqual(resent, [3])
})

test('a proposal is rejected when fewer voters are in sync than a majority', () => {
  const cluster = electedCluster()
  cluster.crash(2)
  cluster.crash(3)
  cluster.link()
  assert.deepEqual(refusals(cluster.propose(1, 'a')), ['not-enough-in-sync'])
})

test('minInSync asks for more than a majority', () => {
  const cluster = electedCluster({ tuning: { minInSync: 3 } })
  assert.deepEqual(refusals(cluster.propose(1, 'a')), [])
  cluster.stabilize()
  cluster.crash(3)
  cluster.link()
  assert.deepEqual(refusals(cluster.propose(1, 'b')), ['not-enough-in-sync'])
})

test('MaxLag: a follower leaves the in-sync set beyond it, and rejoins only at half of it', () => {
  const cluster = electedCluster({ tuning: { maxLagSlots: 4, windowMessagesMax: 1 } })
  const isThirdInSync = (): boolean | undefined =>
    cluster.paxos(1).progress({ nowMs: cluster.nowMs, random: 0 })[2]?.inSync
  assert.equal(isThirdInSync(), true)
  for (const text of ['a', 'b', 'c', 'd', 'e']) {
    cluster.propose(1, text)
    for (const { id } of cluster.replicas) cluster.makeDurable(id)
    for (const letter of cluster.wire.slice())
      if (letter.to !== 3 && letter.from !== 3) cluster.deliver(letter)
    cluster.makeDurable(2)
    for (const letter of cluster.wire.slice())
      if (letter.to !== 3 && letter.from !== 3) cluster.deliver(letter)
  }
  assert.equal(cluster.paxos(1).commit, 5)
  assert.equal(isThirdInSync(), false)
  assert.equal(cluster.paxos(1).inSyncCount, 2)
  cluster.stabilize()
  assert.equal(isThirdInSync(), true)
})

test('MaxLag: a follower that lacks a slot for longer than maxLagMs is out of sync', () => {
  const cluster = electedCluster({ tuning: { maxLagMs: 200, retransmitMs: 100_000 } })
  cluster.propose(1, 'a')
  cluster.wire = cluster.wire.filter(({ to }) => to !== 3)
  cluster.stabilize()
  const third = (): VoterProgress | undefined =>
    cluster.paxos(1).progress({ nowMs: cluster.nowMs, random: 0 })[2]
  cluster.pass(150)
  assert.equal(third()?.inSync, true)
  cluster.pass(100)
  assert.deepEqual(third(), {
    broker: 3,
    acceptedSlot: 0,
    lagSlots: 1,
    lagMs: 250,
    inSync: false,
    state: 'synced',
  })
  assert.equal(cluster.paxos(1).inSyncCount, 2)
})

test('the memory tail stays under its bound while a follower is behind, and is empty when the group is idle', () => {
  const cluster = electedCluster({ tuning: { tailBytesMax: 1000 } })
  cluster.crash(3)
  cluster.link()
  for (let count = 0; count < 20; count++) {
    cluster.propose(1, `value ${count}`)
    cluster.stabilize()
    assert.ok(cluster.paxos(1).memoryBytes <= 1000)
  }
  assert.ok(cluster.paxos(1).memoryBytes > 0)
  cluster.run(1000)
  assert.equal(cluster.paxos(1).memoryBytes, 0)
  assert.equal(cluster.paxos(2).memoryBytes, 0)
})

test('a leader frees its memory tail if it learns of the death of a follower only after it went idle', () => {
  const cluster = electedCluster()
  cluster.crash(3)
  cluster.propose(1, 'a')
  cluster.run(100)
  assert.ok(cluster.paxos(1).memoryBytes > 0)
  cluster.link()
  cluster.run(1000)
  assert.equal(cluster.paxos(1).memoryBytes, 0)
})

test('a follower frees its memory tail if the last commit came while the release was already scheduled', () => {
  const cluster = electedCluster()
  cluster.propose(1, 'a')
  cluster.run(100)
  cluster.propose(1, 'b')
  cluster.run(2000)
  assert.equal(cluster.paxos(2).memoryBytes, 0)
})

test('an idle group wants no ticks', () => {
  const cluster = electedCluster()
  cluster.propose(1, 'a')
  cluster.run(2000)
  assert.deepEqual(
    cluster.replicas.map(({ paxos }) => paxos?.deadlineMs),
    [undefined, undefined, undefined],
  )
})

test('a leader whose proposal stays undecided resigns', () => {
  const cluster = electedCluster()
  cluster.propose(1, 'a')
  for (let second = 0; second < 6; second++) {
    cluster.pass(1000)
    cluster.wire = []
  }
  assert.notEqual(cluster.paxos(1).role, 'leader')
})

test('a leader with a stalled disk resigns at once, and another one takes over', () => {
  const cluster = electedCluster()
  const links = { selfStalled: true, selfDraining: false, selfFull: false, peers: new Map() }
  const effects = cluster.step(1, { kind: 'links', links })
  assert.equal(cluster.paxos(1).role, 'follower')
  assert.ok(effects.some((effect) => effect.kind === 'send' && effect.message.kind === 'resign'))
  cluster.run(2000)
  assert.equal(cluster.leader?.id, 2)
})

test('after a leader is asked to resign, another replica leads', () => {
  const cluster = electedCluster()
  cluster.step(1, { kind: 'resign' })
  cluster.run(2000)
  assert.equal(cluster.leader?.id, 2)
})
