import assert from 'node:assert/strict'
import { test } from 'node:test'
import { slot } from '../../../src/base/ids.ts'
import { ballot, logOf, LoneReplica } from '../../consensus/paxos/lone-replica.ts'
import { VirtualCluster } from '../../consensus/paxos/virtual-cluster.ts'
import { pluck } from '../../support/lists.ts'
import { seeded } from '../../support/random.ts'

const OLD = ballot(1, 1)
const NEW = ballot(2, 3)

/** A follower whose slots 2 and 3 were never chosen, and which has promised the next leader's ballot. */
function divergedFollower(): LoneReplica {
  const log = logOf(['a', OLD], ['lost', OLD], ['lost too', OLD])
  return new LoneReplica({ state: { promised: NEW, acceptedBallot: OLD }, log, commit: 1 })
}

function texts(replica: LoneReplica): string[] {
  return replica.applied.map(({ body }) => Buffer.from(body).toString())
}

/*
 * KAFKA-14704 (PR #13230), KIP-101, KAFKA-6361: a follower adopted the new leader's high watermark before it had
 * truncated the old leader's entries. Uncommitted records became readable, and the logs diverged permanently.
 */
test('bug 10: a follower ignores the commit index of a leader whose log it does not have yet', () => {
  const replica = divergedFollower()
  const answers = replica.receive(3, { kind: 'learn', ballot: NEW, commit: slot(3) })
  assert.deepEqual([replica.paxos.commit, texts(replica)], [1, []])
  assert.deepEqual(pluck(answers, 'kind'), ['prepareRequest'])
  const [, , next] = logOf(['a', OLD], ['b', NEW], ['c', NEW])
  replica.receive(3, { kind: 'accept', ballot: NEW, previous: slot(2), entries: [next!], commit: slot(3) })
  assert.deepEqual([replica.paxos.commit, texts(replica)], [1, []])
})

test('bug 10: a commit index sent with a new log applies to that log', () => {
  const replica = divergedFollower()
  const [first, ...entries] = logOf(['a', OLD], ['b', NEW])
  const chainAtBase = first!.chain
  replica.receive(3, {
    kind: 'acceptSync',
    ballot: NEW,
    base: slot(1),
    chainAtBase,
    entries,
    commit: slot(3),
  })
  // The leader's commit index is beyond the entries in this message. Only these entries may be committed.
  assert.deepEqual([replica.paxos.commit, replica.paxos.lastSlot, texts(replica)], [2, 2, ['b']])
})

test('bug 10: after each of many elections under load all replicas hold the same log', () => {
  const random = seeded(10)
  const cluster = new VirtualCluster({ size: 3, random })
  let valueCount = 0
  cluster.link()
  cluster.run(500)
  for (let election = 0; election < 25; election++) {
    const leader = cluster.leader?.id ?? 1
    for (let count = 0; count < 4; count++) cluster.propose(leader, `v${++valueCount}`)
    // Some messages arrive. The rest are lost with the leader.
    for (const { id } of cluster.replicas) if (random() < 0.7) cluster.makeDurable(id)
    for (const letter of cluster.wire.slice()) if (random() < 0.5) cluster.deliver(letter)
    cluster.crash(leader)
    cluster.link()
    cluster.run(2_500)
    assert.notEqual(cluster.leader?.id, leader)
    cluster.start(leader)
    cluster.link()
    cluster.run(2_000)
    const logs = cluster.replicas.map(({ applied }) => applied.join(' '))
    assert.equal(new Set(logs).size, 1, logs.join('\n'))
  }
  assert.equal(new Set(cluster.replica(1).applied).size, cluster.replica(1).applied.length)
  assert.ok(cluster.replica(1).applied.length >= 25)
})
