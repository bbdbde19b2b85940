import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Message } from '../../../../src/consensus/paxos/messages.ts'
import { DEFAULT_TUNING } from '../../../../src/consensus/paxos/options.ts'
import { brokerId, slot } from '../../../../src/base/ids.ts'
import { kinds, viewOf } from '../fixtures.ts'
import { ballot, LoneReplica, logOf } from '../lone-replica.ts'
import { VirtualCluster } from '../virtual-cluster.ts'

const A = ballot(1, 1)
const ALL = [1, 2, 3]

interface Seen {
  readonly dead?: readonly number[]
  readonly boots?: Readonly<Record<number, string>>
  /** Links of each peer; all that are not dead by default. */
  readonly links?: Readonly<Record<number, readonly number[]>>
  readonly draining?: boolean
  readonly full?: boolean
  readonly fullPeers?: readonly number[]
}

/** Gives replica 2 a view of brokers 1 and 3. */
function see(
  replica: LoneReplica,
  { dead = [], boots = {}, links = {}, draining = false, full = false, fullPeers = [] }: Seen = {},
): void {
  const view = viewOf([1, 3], ALL, (id) => ({
    alive: !dead.includes(id),
    bootId: boots[id] ?? 'first',
    full: fullPeers.includes(id),
    links: new Set((links[id] ?? ALL.filter((other) => !dead.includes(other))).map(brokerId)),
  }))
  replica.step({ kind: 'links', links: { ...view, selfDraining: draining, selfFull: full } })
}

/** Replica 2 of three, led by 1 at ballot 1.1.1. */
function follower(commit = 0): LoneReplica {
  const log = logOf(...Array.from({ length: commit }, (_, place) => [`${place}`, A] as const))
  const replica = new LoneReplica({
    state: { promised: A, acceptedBallot: A },
    log,
    commit,
    tuning: { maxLagSlots: 2 },
  })
  see(replica)
  replica.receive(1, { kind: 'learn', ballot: A, commit: slot(commit) })
  assert.equal(replica.paxos.leader, 1)
  return replica
}

function preVote(attempt = 1, commit = 0): Message {
  return {
    kind: 'preVote',
    configNumber: 1,
    commit: slot(commit),
    accepted: A,
    lastSlot: slot(commit),
    attempt,
  }
}

/** Advances to the replica's deadline and returns what it sends to broker 3. */
function wake(replica: LoneReplica): string[] {
  replica.nowMs = replica.paxos.deadlineMs ?? Infinity
  replica.step({ kind: 'tick' })
  return kinds(replica.sentTo(3))
}

test('a follower with a working leader needs no ticks and rejects pre-votes', () => {
  const replica = follower()
  assert.equal(replica.paxos.deadlineMs, undefined)
  assert.deepEqual(kinds(replica.receive(3, preVote())), ['preVoteRejected'])
})

test('a follower starts a pre-vote when its leader is dead', () => {
  const replica = follower()
  see(replica, { dead: [1] })
  assert.deepEqual(wake(replica), ['preVote'])
  assert.equal(replica.paxos.role, 'follower', 'A pre-vote raises no ballot.')
  assert.deepEqual(replica.paxos.promised, A)
})

test('a follower starts a pre-vote when its leader lost its quorum', () => {
  const replica = follower()
  see(replica, { links: { 1: [1] } })
  assert.deepEqual(wake(replica), ['preVote'])
})

test('a follower starts a pre-vote when its leader has restarted', () => {
  const replica = follower()
  see(replica, { boots: { 1: 'second' } })
  assert.deepEqual(wake(replica), ['preVote'])
})

test('a restarted leader whose first message preceded its first heartbeat is followed again after its next message', () => {
  const replica = follower()
  see(replica, { boots: { 1: 'second' } })
  replica.receive(1, { kind: 'learn', ballot: A, commit: slot(0) })
  assert.deepEqual([replica.paxos.leader, replica.paxos.deadlineMs], [brokerId(1), undefined])
  assert.deepEqual(kinds(replica.receive(3, preVote())), ['preVoteRejected'])
  // A delayed message that arrives while the leader is unreachable does not change its boot id.
  see(replica, { dead: [1] })
  replica.receive(1, { kind: 'learn', ballot: A, commit: slot(0) })
  see(replica, { boots: { 1: 'third' } })
  assert.deepEqual(wake(replica), ['preVote'])
})

test('a leader responds to a pre-vote with Learn only, never with a rejection', () => {
  const cluster = new VirtualCluster({ size: 3 })
  cluster.link()
  cluster.run(2_000)
  const leader = cluster.leader!.id
  const other = leader === 1 ? 2 : 1
  const effects = cluster.step(leader, { kind: 'message', from: brokerId(other), message: preVote() })
  const sent = effects.flatMap((effect) => (effect.kind === 'send' ? [effect.message.kind] : []))
  assert.deepEqual(sent, ['learn'])
})

test('the first heartbeat of a known leader is not mistaken for a restart', () => {
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A } })
  see(replica, { boots: { 1: '' } })
  replica.receive(1, { kind: 'learn', ballot: A, commit: slot(0) })
  see(replica)
  assert.equal(replica.paxos.deadlineMs, undefined)
  see(replica, { boots: { 1: 'second' } })
  assert.notEqual(replica.paxos.deadlineMs, undefined)
})

test('a follower keeps an unreachable leader that is quorum-connected according to other voters', () => {
  const replica = follower()
  see(replica, { dead: [1], links: { 3: [1, 2, 3] } })
  assert.deepEqual(kinds(replica.receive(3, preVote())), ['preVoteRejected'])
  assert.deepEqual(wake(replica), ['syncRequest'], 'It pulls from the voter that it can reach.')
})

test('a replica that reaches no quorum does not start a pre-vote', () => {
  const replica = follower()
  see(replica, { dead: [1, 3] })
  assert.equal(replica.paxos.deadlineMs, undefined)
})

test('a draining broker grants pre-votes but starts none', () => {
  const replica = follower()
  see(replica, { dead: [1], draining: true })
  assert.equal(replica.paxos.deadlineMs, undefined)
  assert.deepEqual(kinds(replica.receive(3, preVote())), ['preVoteGranted'])
})

test('a broker with a nearly full disk starts a pre-vote, but after the others', () => {
  const waitOf = (seen: Seen): number => {
    const replica = follower()
    see(replica, { dead: [1], ...seen })
    assert.ok(replica.paxos.deadlineMs !== undefined)
    return replica.paxos.deadlineMs
  }
  const rankMs = DEFAULT_TUNING.preVoteRankMs
  assert.equal(waitOf({ full: true }), waitOf({}) + 2 * rankMs)
  assert.equal(waitOf({ full: true, fullPeers: [3] }), waitOf({}) + rankMs)
})

test('followers do not depose a leader with a nearly full disk', () => {
  const replica = follower()
  see(replica, { fullPeers: [1] })
  assert.equal(replica.paxos.deadlineMs, undefined)
})

test('the first voter of a new group does not campaign first if its disk is nearly full', () => {
  const waitOf = (selfFull: boolean): number => {
    const replica = new LoneReplica({ self: 1 })
    replica.step({ kind: 'links', links: { ...viewOf([2, 3], ALL), selfFull } })
    return (replica.paxos.deadlineMs ?? Infinity) - replica.nowMs
  }
  assert.equal(waitOf(false), 0)
  assert.ok(waitOf(true) >= 3 * DEFAULT_TUNING.preVoteRankMs)
})

test('a scheduled pre-vote is cancelled when the leader returns', () => {
  const replica = follower()
  see(replica, { dead: [1] })
  assert.notEqual(replica.paxos.deadlineMs, undefined)
  see(replica)
  assert.equal(replica.paxos.deadlineMs, undefined)
})

test('a voter forgets a leader that resigns, or that starts, grants or rejects a pre-vote', () => {
  const signs: Message[] = [
    preVote(),
    { kind: 'resign', ballot: A },
    { kind: 'preVoteGranted', configNumber: 1, attempt: 1, commit: slot(0) },
    { kind: 'preVoteRejected', configNumber: 1, attempt: 1, commit: slot(0), promised: A },
  ]
  for (const sign of signs) {
    const replica = follower()
    replica.receive(1, sign)
    assert.equal(replica.paxos.leader, undefined, sign.kind)
    assert.notEqual(replica.paxos.deadlineMs, undefined)
  }
})

test('MaxLag: the pre-vote of a lagging replica is rejected twice, and granted the third time', () => {
  const replica = follower(5)
  see(replica, { dead: [1] })
  assert.deepEqual(kinds(replica.receive(3, preVote(1, 3))), ['preVoteGranted'])
  assert.deepEqual(kinds(replica.receive(3, preVote(1, 2))), ['preVoteRejected'])
  assert.deepEqual(kinds(replica.receive(3, preVote(2, 2))), ['preVoteRejected'])
  assert.deepEqual(kinds(replica.receive(3, preVote(3, 2))), ['preVoteGranted'])
})

test('only granting a first attempt delays the local pre-vote, so a failing replica blocks no other', () => {
  const replica = follower()
  see(replica, { dead: [1] })
  const { deadlineMs } = replica.paxos
  replica.receive(3, preVote(2))
  assert.equal(replica.paxos.deadlineMs, deadlineMs)
  replica.receive(3, preVote(1))
  assert.ok((replica.paxos.deadlineMs ?? 0) > (deadlineMs ?? 0))
})

test('a rejected pre-vote is retried with backoff', () => {
  const replica = follower()
  see(replica, { dead: [1] })
  wake(replica)
  const { deadlineMs } = replica.paxos
  replica.receive(1, { kind: 'preVoteRejected', configNumber: 1, attempt: 1, commit: slot(0), promised: A })
  assert.equal(replica.paxos.deadlineMs, deadlineMs)
  replica.receive(3, { kind: 'preVoteRejected', configNumber: 1, attempt: 1, commit: slot(0), promised: A })
  assert.ok((replica.paxos.deadlineMs ?? Infinity) < (deadlineMs ?? 0))
  assert.deepEqual(wake(replica), ['preVote'])
})

test('responses to an earlier pre-vote attempt are ignored', () => {
  const replica = follower()
  see(replica, { dead: [1] })
  wake(replica)
  assert.deepEqual(wake(replica), ['preVote'], 'No answer came, so it asks again.')
  replica.receive(3, { kind: 'preVoteGranted', configNumber: 1, attempt: 1, commit: slot(0) })
  assert.equal(replica.paxos.role, 'follower')
  replica.receive(3, { kind: 'preVoteGranted', configNumber: 1, attempt: 2, commit: slot(0) })
  assert.equal(replica.paxos.role, 'candidate')
})

test('a campaign uses a round above all rounds seen', () => {
  const replica = follower()
  see(replica, { dead: [1] })
  wake(replica)
  replica.receive(1, {
    kind: 'preVoteRejected',
    configNumber: 1,
    attempt: 1,
    commit: slot(0),
    promised: ballot(7, 1),
  })
  replica.receive(3, { kind: 'preVoteGranted', configNumber: 1, attempt: 1, commit: slot(0) })
  assert.deepEqual(replica.paxos.promised, ballot(8, 2))
})

test('only the first voter of a new group campaigns without a pre-vote', () => {
  const second = new LoneReplica({ self: 2 })
  see(second)
  assert.deepEqual(wake(second), ['preVote'])
})

test('the other voters of a new group give the first one time, unless it is dead', () => {
  const [waiting, going] = [new LoneReplica({ self: 2 }), new LoneReplica({ self: 2 })]
  see(waiting)
  see(going, { dead: [1] })
  const laterMs = (waiting.paxos.deadlineMs ?? 0) - (going.paxos.deadlineMs ?? 0)
  assert.ok(laterMs >= DEFAULT_TUNING.electionTimeoutMs / 2, `It waits ${laterMs} ms longer.`)
})
