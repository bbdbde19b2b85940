import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NO_BALLOT } from '../../../src/consensus/paxos/ballot.ts'
import type { Message } from '../../../src/consensus/paxos/messages.ts'
import { slot } from '../../../src/base/ids.ts'
import { pluck } from '../../support/lists.ts'
import { acceptAfter, chunkFrom, only, promiseOf, pullFrom, syncAfter, viewOf } from './fixtures.ts'
import { ballot, LoneReplica, logOf } from './lone-replica.ts'

const A = ballot(1, 1)
const B = ballot(2, 3)
const C = ballot(3, 1)

function prepare(at = B, log: { accepted?: typeof A; lastSlot?: number; commit?: number } = {}): Message {
  const { accepted = NO_BALLOT, lastSlot = 0, commit = 0 } = log
  return { kind: 'prepare', ballot: at, accepted, lastSlot: slot(lastSlot), commit: slot(commit) }
}

// Promise phase (Paxos Made Simple, phase 1; docs/explanation/protocol.md#prepare).

test('promise: a higher ballot is promised, and the promise leaves only when it is durable', () => {
  const replica = new LoneReplica({})
  const promise = only(replica.receive(3, prepare(B)), 'promise')
  assert.deepEqual(promise.ballot, B)
  assert.deepEqual(replica.paxos.promised, B)
  assert.equal(replica.gate, replica.persistId)
  assert.ok(replica.persistId > 0)
})

test('promise: a lower ballot than the promised one is rejected with the promise', () => {
  const replica = new LoneReplica({ state: { promised: B } })
  assert.deepEqual(only(replica.receive(1, prepare(A)), 'nack').promised, B)
  assert.deepEqual(replica.written, [])
})

test('promise: a repeated Prepare causes no write, and its response waits for the first write', () => {
  const replica = new LoneReplica({})
  replica.receive(3, prepare(B))
  const first = replica.persistId
  only(replica.receive(3, prepare(B)), 'promise')
  assert.deepEqual(replica.written, [])
  assert.equal(replica.gate, first)
})

test('promise: the owner of the previously promised ballot gets a Nack', () => {
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A } })
  replica.receive(3, prepare(B))
  assert.deepEqual(only(replica.sentTo(1), 'nack').promised, B)
  assert.equal(replica.gate, replica.persistId)
})

test('promise: a ballot that the sender does not own is ignored', () => {
  assert.deepEqual(new LoneReplica({}).receive(1, prepare(B)), [])
})

test('promise: a ballot of a newer configuration is not promised; its sender is asked for what is chosen', () => {
  const effects = new LoneReplica({}).receive(3, prepare({ ...B, config: 2 }))
  assert.equal(only(effects, 'syncRequest').fromSlot, 1)
  assert.equal(effects.length, 1)
})

test('P2c: a promise brings what was accepted at a higher ballot than the candidate knows, from its commit on', () => {
  const log = logOf(['a', A], ['b', A])
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A }, log })
  const promise = only(replica.receive(3, prepare(B, { lastSlot: 2, commit: 1 })), 'promise')
  assert.equal(promise.base, 1)
  assert.deepEqual(promise.suffix, log.slice(1))
})

test('P2c: between logs of one ballot only what the candidate lacks is sent', () => {
  const log = logOf(['a', A], ['b', A], ['c', A])
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A }, log })
  const promise = only(replica.receive(3, prepare(B, { accepted: A, lastSlot: 2 })), 'promise')
  assert.equal(promise.base, 2)
  assert.deepEqual(promise.suffix, log.slice(2))
})

test('P2c: a longer log of a lower ballot is not sent', () => {
  const log = logOf(['a', A], ['b', A], ['c', A])
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A }, log })
  const promise = only(replica.receive(1, prepare(C, { accepted: B, lastSlot: 1 })), 'promise')
  assert.deepEqual(promise.suffix, [])
})

test('promise: a suffix that begins below the memory tail is too far, and does not count', () => {
  const log = logOf(['a', A], ['b', A])
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A }, log, commit: 2 })
  const promise = only(replica.receive(3, prepare(B)), 'promise')
  assert.ok(promise.tooFar)
  assert.ok(promise.nonVoting)
  assert.deepEqual(promise.suffix, [])
})

test('P2c: the log of the highest accepted ballot is adopted, not the longest', () => {
  const own = logOf(['a', A], ['x', A], ['y', A])
  const other = logOf(['a', A], ['b', B])
  const replica = new LoneReplica({ self: 1, state: { promised: B, acceptedBallot: A }, log: own, commit: 1 })
  campaignByPreVote(replica)
  const promise = { ...promiseOf(replica.paxos.promised, B, 1), lastSlot: slot(2), suffix: other.slice(1) }
  replica.step({ kind: 'persisted', id: 1 })
  replica.receive(3, promise)
  assert.equal(replica.paxos.role, 'leader')
  assert.equal(replica.paxos.lastSlot, 2)
  // The accepted ballot and the whole adopted log become durable together.
  const [state, entry, ...rest] = replica.written
  assert.ok(state?.kind === 'state' && state.state.lastSlot === 1)
  assert.deepEqual(state.state.acceptedBallot, replica.paxos.ballot)
  assert.deepEqual(entry, { kind: 'entry', entry: other[1] })
  assert.deepEqual(rest, [])
})

test('promise: a candidate leads only when its own promise is durable too', () => {
  const replica = new LoneReplica({ self: 1, state: { promised: A } })
  campaignByPreVote(replica)
  const { promised } = replica.paxos
  const promise = promiseOf(promised, NO_BALLOT, 0)
  replica.receive(2, promise)
  assert.equal(replica.paxos.role, 'candidate')
  replica.step({ kind: 'persisted', id: 1 })
  assert.equal(replica.paxos.role, 'leader')
})

test('promise: a candidate that is too far behind pulls when the others have not answered by the time to ask again', () => {
  const replica = new LoneReplica({ self: 1, state: { promised: A } })
  campaignByPreVote(replica)
  replica.step({ kind: 'persisted', id: 1 })
  const promise = { ...promiseOf(replica.paxos.promised, A, 2), base: slot(0), nonVoting: true, tooFar: true }
  assert.deepEqual(replica.receive(3, promise), [], 'Broker 2 may still make the majority.')
  assert.equal(replica.paxos.role, 'candidate')
  replica.nowMs = replica.paxos.deadlineMs ?? Infinity
  replica.step({ kind: 'tick' })
  assert.equal(replica.paxos.role, 'follower')
  assert.equal(only(replica.sentTo(3), 'syncRequest').fromSlot, 1)
})

/** Makes the replica a candidate by granting its pre-vote. */
function campaignByPreVote(replica: LoneReplica): void {
  replica.step({ kind: 'links', links: viewOf([2, 3], [1, 2, 3]) })
  replica.nowMs = replica.paxos.deadlineMs ?? Infinity
  replica.step({ kind: 'tick' })
  replica.receive(3, { kind: 'preVoteGranted', configNumber: 1, attempt: 1, commit: slot(0) })
  assert.equal(replica.paxos.role, 'candidate')
  assert.equal(replica.gate, replica.persistId, 'A Prepare waits for the own promise.')
}

// Accept phase (phase 2; docs/explanation/protocol.md#accept).

test('P1a: an Accept below the promise is rejected', () => {
  const replica = new LoneReplica({ state: { promised: B, acceptedBallot: A } })
  const [first] = logOf(['a', A])
  assert.ok(first)
  const answers = replica.receive(1, acceptAfter(0, A, [first]))
  assert.deepEqual(only(answers, 'nack').promised, B)
  assert.equal(replica.paxos.lastSlot, 0)
})

test('accept: entries are stored, and Accepted waits for them', () => {
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A } })
  const entries = logOf(['a', A], ['b', A])
  const answers = replica.receive(1, acceptAfter(0, A, entries))
  assert.equal(only(answers, 'accepted').lastSlot, 2)
  assert.equal(replica.gate, replica.persistId)
  assert.deepEqual(
    replica.written,
    entries.map((entry) => ({ kind: 'entry', entry })),
  )
})

test('accept: a gap is answered with the end of the local log', () => {
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A }, log: logOf(['a', A]) })
  const entries = logOf(['a', A], ['b', A], ['c', A]).slice(2)
  const answers = replica.receive(1, acceptAfter(2, A, entries))
  assert.equal(only(answers, 'accepted').lastSlot, 1)
  assert.deepEqual(replica.written, [])
})

test('accept: Accepted never goes beyond the end of the message that it answers', () => {
  const log = logOf(['a', A], ['b', A], ['c', A])
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A }, log })
  const answers = replica.receive(1, acceptAfter(0, A, log.slice(0, 1)))
  assert.equal(only(answers, 'accepted').lastSlot, 1)
})

test('accept: a ballot that is promised but not adopted asks for a Prepare', () => {
  const replica = new LoneReplica({ state: { promised: B, acceptedBallot: A }, log: logOf(['a', A]) })
  const answers = replica.receive(3, acceptAfter(1, B, [], 1))
  only(answers, 'prepareRequest')
  assert.equal(replica.paxos.commit, 0, 'I6: commit is not taken from a ballot that is not adopted.')
})

test('accept: a ballot above the promise asks for a Prepare', () => {
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A } })
  only(replica.receive(3, { kind: 'learn', ballot: B, commit: slot(0) }), 'prepareRequest')
})

test('accept: an entry that does not link to what was learned is dropped', () => {
  const learned = logOf(['a', A], ['w', B])
  const stale = logOf(['a', A], ['v', A], ['u', A])
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A }, log: learned, commit: 2 })
  const answers = replica.receive(1, acceptAfter(2, A, stale.slice(2)))
  assert.deepEqual(answers, [])
  assert.equal(replica.paxos.lastSlot, 2)
})

// Synchronize phase (docs/explanation/protocol.md#synchronize).

test('synchronize: an AcceptSync replaces what is not chosen, as one write with its ballot', () => {
  const replica = new LoneReplica({
    state: { promised: B, acceptedBallot: A },
    log: logOf(['a', A], ['x', A], ['y', A]),
    commit: 1,
  })
  const log = logOf(['a', A], ['b', B])
  const answers = replica.receive(3, syncAfter(1, B, log, 1))
  assert.equal(only(answers, 'accepted').lastSlot, 2)
  assert.equal(replica.paxos.lastSlot, 2)
  assert.deepEqual(replica.paxos.acceptedBallot, B)
  assert.deepEqual(pluck(replica.written, 'kind'), ['state', 'entry'])
  assert.equal(replica.effects.filter((effect) => effect.kind === 'persist').length, 1)
})

test('synchronize: an AcceptSync that contradicts a chosen slot is dropped', () => {
  const replica = new LoneReplica({
    state: { promised: B, acceptedBallot: A },
    log: logOf(['a', A], ['w', A]),
    commit: 0,
  })
  replica.receive(1, chunkFrom(1, logOf(['a', A], ['w', A]), 2))
  assert.equal(replica.paxos.commit, 2)
  const log = logOf(['a', A], ['v', B], ['u', B])
  const answers = replica.receive(3, syncAfter(0, B, log, 0))
  assert.deepEqual(answers, [])
  assert.deepEqual(replica.paxos.acceptedBallot, A)
})

test('synchronize: an AcceptSync that does not fit above commit is answered by a non-voting promise', () => {
  const replica = new LoneReplica({ state: { promised: B, acceptedBallot: A }, log: logOf(['a', A]) })
  const log = logOf(['z', A], ['b', B])
  const message = syncAfter(1, B, log, 0)
  const promise = only(replica.receive(3, message), 'promise')
  assert.ok(promise.nonVoting)
  assert.equal(promise.commit, 0)
})

test('synchronize: a shorter AcceptSync keeps what is chosen here', () => {
  const log = logOf(['a', A], ['b', A], ['c', A])
  const replica = new LoneReplica({ state: { promised: B, acceptedBallot: A }, log, commit: 0 })
  replica.receive(1, chunkFrom(1, log.slice(0, 2), 2))
  const answers = replica.receive(3, syncAfter(0, B, log.slice(0, 1), 1))
  assert.equal(only(answers, 'accepted').lastSlot, 1)
  assert.equal(replica.paxos.lastSlot, 2)
  assert.equal(replica.paxos.commit, 2)
})

test('synchronize: a chunk is learned without raising the accepted ballot, and is not acknowledged', () => {
  const replica = new LoneReplica({})
  const entries = logOf(['a', A], ['b', B])
  assert.deepEqual(replica.receive(1, chunkFrom(1, entries, 2)), [])
  assert.deepEqual(replica.applied, entries)
  assert.deepEqual(replica.paxos.acceptedBallot, NO_BALLOT)
})

test('I5: a chunk keeps the tail above it while the chains agree', () => {
  const log = logOf(['a', A], ['b', A], ['c', A])
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A }, log })
  replica.receive(3, chunkFrom(1, log.slice(0, 2), 2))
  assert.equal(replica.paxos.commit, 2)
  assert.equal(replica.paxos.lastSlot, 3)
  assert.deepEqual(replica.written, [])
})

test('I5: a chunk that differs drops the tail above it', () => {
  const log = logOf(['a', A], ['b', A], ['c', A])
  const replica = new LoneReplica({ state: { promised: B, acceptedBallot: A }, log })
  const entries = logOf(['a', A], ['z', B])
  replica.receive(3, chunkFrom(1, entries, 2))
  assert.equal(replica.paxos.lastSlot, 2)
  assert.equal(replica.paxos.commit, 2)
})

test('synchronize: a chunk that leaves a gap is asked for again', () => {
  const replica = new LoneReplica({})
  const entries = logOf(['a', A], ['b', A]).slice(1)
  const answers = replica.receive(1, chunkFrom(2, entries, 2))
  assert.equal(only(answers, 'syncRequest').fromSlot, 1)
})

test('synchronize: only chosen entries are served, and an empty chunk reports the commit index', () => {
  const log = logOf(['a', A], ['b', A])
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A }, log, commit: 1 })
  replica.receive(3, pullFrom(1))
  assert.deepEqual(replica.effects, [{ kind: 'serve', to: 3, fromSlot: 1, commit: 1, after: 0 }])
  const chunk = only(replica.receive(3, pullFrom(2)), 'syncChunk')
  assert.deepEqual([chunk.entries, chunk.commit], [[], 1])
})

test('MaxLag: after SyncRequired a follower pulls, and requests a Prepare when it has caught up', () => {
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A }, tuning: { maxLagSlots: 2 } })
  const request = only(
    replica.receive(1, { kind: 'syncRequired', ballot: A, commit: slot(3) }),
    'syncRequest',
  )
  assert.equal(request.fromSlot, 1)
  assert.equal(replica.paxos.status, 'syncing')
  const entries = logOf(['a', A], ['b', A], ['c', A])
  const chunk = (from: number, to: number): Message => {
    return chunkFrom(from, entries.slice(from - 1, to), 3)
  }
  assert.equal(only(replica.receive(1, chunk(1, 2)), 'syncRequest').fromSlot, 3)
  assert.equal(replica.paxos.status, 'syncing')
  only(replica.receive(1, chunk(3, 3)), 'prepareRequest')
  assert.equal(replica.paxos.status, 'ok')
})

test('learn: the commit index advances at the accepted ballot, and a follower that lacks entries reports its last slot', () => {
  const log = logOf(['a', A])
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A }, log })
  const answers = replica.receive(1, { kind: 'learn', ballot: A, commit: slot(2) })
  assert.equal(only(answers, 'accepted').lastSlot, 1)
  assert.equal(replica.paxos.commit, 1)
})
