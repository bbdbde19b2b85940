import assert from 'node:assert/strict'
import { crc32 } from 'node:zlib'
import { NO_BALLOT } from '../../../src/consensus/paxos/ballot.ts'
import { DAMAGED_CHOSEN_MAX } from '../../../src/consensus/paxos/repair/damage.ts'
import type { Effect } from '../../../src/consensus/paxos/effects.ts'
import type { Message } from '../../../src/consensus/paxos/messages.ts'
import type { DamagedEntry, Entry } from '../../../src/consensus/paxos/state.ts'
import { brokerId, slot } from '../../../src/base/ids.ts'
import { pluck } from '../../support/lists.ts'
import { acceptAfter, chunkFrom, kinds, only, promiseOf, pullFrom, syncAfter, viewOf } from './fixtures.ts'
import { ballot, damagedIn, LoneReplica, logOf } from './lone-replica.ts'
import { configurationOf } from './virtual-cluster.ts'
import { test } from '../../support/runner/tiers.ts'

const A = ballot(1, 1)
const B = ballot(2, 3)
const LOG = logOf(['a', A], ['b', A], ['c', A], ['d', A])
const AT_A = { promised: A, acceptedBallot: A }
const RETRANSMIT_MS = 500

/** Reports all brokers as alive, except those in `dead`. */
function seeAll(replica: LoneReplica, size = 3, dead: readonly number[] = []): void {
  const ids = Array.from({ length: size }, (_, place) => brokerId(place + 1))
  const live = ids.filter((id) => !dead.includes(id))
  replica.step({ kind: 'links', links: viewOf(ids, live, (id) => ({ alive: !dead.includes(id) })) })
}

function tick(replica: LoneReplica, afterMs = 0): readonly Effect[] {
  replica.nowMs += afterMs
  return replica.step({ kind: 'tick' })
}

function damaged(replica: LoneReplica, ...entries: readonly DamagedEntry[]): readonly Effect[] {
  return replica.step({ kind: 'damaged', entries, isStateLost: false })
}

const prepare: Message = {
  kind: 'prepare',
  ballot: B,
  accepted: NO_BALLOT,
  lastSlot: slot(0),
  commit: slot(0),
}

/** A replica with four slots. Two are chosen, and the third is damaged. */
function abstainer(): LoneReplica {
  return new LoneReplica({ state: AT_A, log: LOG, commit: 1, damaged: [3] })
}

/** A replica with four chosen slots, none of them in memory. */
function repairer(size = 3, self = 2): LoneReplica {
  return new LoneReplica({ self, size, state: AT_A, log: LOG, commit: 4 })
}

test('a replica with a damaged uncommitted slot promises durably, but as non-voting (mutant promise-omits-damaged)', () => {
  const replica = abstainer()
  assert.equal(replica.paxos.status, 'abstaining')
  const promise = only(replica.receive(3, prepare), 'promise')
  assert.ok(promise.nonVoting && !promise.tooFar)
  assert.deepEqual([promise.commit, promise.lastSlot, promise.suffix], [1, 4, []])
  assert.deepEqual(replica.paxos.promised, B)
  assert.equal(replica.written[0]?.kind, 'state')
  assert.equal(replica.gate, replica.persistId)
})

test('after the repair, a repeated Prepare gets a voting promise with the whole suffix', () => {
  const replica = abstainer()
  replica.receive(3, prepare)
  replica.receive(1, { kind: 'repairResponse', entry: LOG[2] as Entry })
  assert.deepEqual(replica.written, [{ kind: 'repair', entry: LOG[2] }])
  const repairId = replica.persistId
  const promise = only(replica.receive(3, { ...prepare, commit: slot(1) }), 'promise')
  assert.ok(!promise.nonVoting)
  assert.deepEqual(promise.suffix, LOG.slice(1))
  assert.equal(replica.gate, repairId, 'The promise waits until the repair is durable.')
})

test('a damaged uncommitted slot is never acknowledged: the leader is asked to resend from the commit index', () => {
  const replica = abstainer()
  const accept: Message = acceptAfter(4, A, [], 1)
  const promise = only(replica.receive(1, accept), 'promise')
  assert.ok(promise.nonVoting)
  assert.equal(promise.commit, 1)
})

test('an AcceptSync of the accepted ballot repairs the entries it covers, and Accepted waits for the repair', () => {
  const replica = abstainer()
  const message = syncAfter(1, A, LOG, 4)
  const accepted = only(replica.receive(1, message), 'accepted')
  assert.deepEqual(replica.written, [{ kind: 'repair', entry: LOG[2] }])
  assert.equal(accepted.lastSlot, 4)
  assert.equal(replica.gate, replica.persistId)
  assert.equal(replica.paxos.commit, 4)
  assert.equal(replica.paxos.status, 'ok')
})

test('AcceptSync of a higher ballot replaces what is damaged', () => {
  const replica = abstainer()
  replica.receive(3, prepare)
  const message = syncAfter(1, B, logOf(['a', A], ['b', A], ['x', B]), 1)
  assert.equal(only(replica.receive(3, message), 'accepted').lastSlot, 3)
  assert.equal(replica.paxos.damagedCount, 0)
})

test('AcceptSync of a higher ballot that begins above the damage is adopted and not acknowledged', () => {
  const replica = abstainer()
  replica.receive(3, prepare)
  const message = syncAfter(3, B, logOf(['a', A], ['b', A], ['c', A], ['x', B]), 1)
  assert.ok(only(replica.receive(3, message), 'promise').nonVoting)
  assert.deepEqual(replica.paxos.acceptedBallot, B)
  assert.equal(replica.paxos.damagedCount, 1)
})

test('the commit index stops below a damaged slot and continues after the repair', () => {
  const replica = abstainer()
  replica.receive(1, { kind: 'learn', ballot: A, commit: slot(4) })
  assert.deepEqual(pluck(replica.applied, 'slot'), [2])
  assert.equal(replica.paxos.commit, 2)
  replica.receive(3, { kind: 'repairResponse', entry: LOG[2] as Entry })
  assert.deepEqual(pluck(replica.applied, 'slot'), [3, 4])
})

test('a chunk repairs the entries it covers without rewriting intact ones', () => {
  const replica = abstainer()
  replica.receive(3, chunkFrom(2, LOG.slice(1, 3), 4))
  assert.deepEqual(replica.written, [{ kind: 'repair', entry: LOG[2] }])
  assert.equal(replica.paxos.commit, 3)
  assert.equal(replica.paxos.lastSlot, 4)
})

test('a chunk that differs from what is damaged replaces it', () => {
  const replica = abstainer()
  const entries = logOf(['a', A], ['b', A], ['x', B]).slice(1)
  replica.receive(3, chunkFrom(2, entries, 3))
  assert.deepEqual([replica.paxos.commit, replica.paxos.lastSlot, replica.paxos.damagedCount], [3, 3, 0])
  assert.equal(
    replica.written.some((write) => write.kind === 'repair'),
    false,
  )
})

test('damaged entries are requested from the live voters in turn, repeatedly', () => {
  const replica = abstainer()
  tick(replica)
  assert.deepEqual(replica.sentTo(1), [], 'No peer is known to be alive.')
  seeAll(replica)
  tick(replica, RETRANSMIT_MS)
  const request: Message = { kind: 'repairRequest', slot: slot(3), origin: A, chain: LOG[2]?.chain ?? 0 }
  assert.deepEqual(replica.sentTo(1), [request])
  tick(replica, RETRANSMIT_MS)
  assert.deepEqual(replica.sentTo(3), [request])
  tick(replica, RETRANSMIT_MS)
  assert.deepEqual(replica.sentTo(1), [request])
  seeAll(replica, 3, [3])
  tick(replica, RETRANSMIT_MS)
  assert.deepEqual(replica.sentTo(1), [request])
})

test('after each round of live voters one broker is asked that does not vote, dead or alive', () => {
  const replica = abstainer()
  seeAll(replica, 5, [5])
  const asked = Array.from({ length: 7 }, () => {
    tick(replica, RETRANSMIT_MS)
    return [1, 3, 4, 5].filter((id) => replica.sentTo(id).some(({ kind }) => kind === 'repairRequest'))
  })
  assert.deepEqual(asked, [[1], [3], [4], [1], [3], [5], [1]])
  replica.receive(5, { kind: 'repairResponse', entry: LOG[2] as Entry })
  assert.equal(replica.paxos.damagedCount, 0)
})

test('only an exact copy repairs an entry', () => {
  const entry = LOG[2] as Entry
  const body = new TextEncoder().encode('other')
  const wrong: readonly Entry[] = [
    { ...entry, body },
    { ...entry, body, crc: crc32(body) },
    { ...entry, recordCount: 2 },
    { ...entry, origin: B },
    { ...entry, chain: entry.chain ^ 1 },
    { ...entry, slot: slot(2) },
  ]
  const replica = abstainer()
  for (const each of wrong) {
    replica.receive(3, { kind: 'repairResponse', entry: each })
    assert.deepEqual(replica.written, [])
  }
  assert.equal(replica.paxos.damagedCount, 1)
})

test('a requested copy is served from memory or from the store, chosen or not', () => {
  const replica = new LoneReplica({ state: AT_A, log: LOG, commit: 2 })
  const ask = (place: number, chain = LOG[place - 1]?.chain ?? 0): readonly Message[] =>
    replica.receive(3, { kind: 'repairRequest', slot: slot(place), origin: A, chain })
  assert.deepEqual(ask(4), [{ kind: 'repairResponse', entry: LOG[3] }])
  assert.deepEqual(ask(4, 1), [], 'This slot holds a different value.')
  assert.deepEqual(ask(5), [])
  assert.deepEqual(ask(1), [])
  const { origin, chain } = LOG[0] as Entry
  assert.deepEqual(replica.effects, [{ kind: 'serveRepair', to: 3, slot: 1, origin, chain }])
})

test('a replica does not serve its own damaged copy', () => {
  const replica = abstainer()
  const { slot: place, origin, chain } = damagedIn(LOG, 3)
  assert.deepEqual(replica.receive(3, { kind: 'repairRequest', slot: place, origin, chain }), [])
})

test('a chosen entry that the store cannot read is asked for at once; promises still count', () => {
  const replica = repairer()
  seeAll(replica)
  damaged(replica, damagedIn(LOG, 2))
  assert.equal(replica.paxos.status, 'repairing')
  only(replica.sentTo(1), 'repairRequest')
  damaged(replica, damagedIn(LOG, 2))
  assert.deepEqual(replica.effects, [], 'It is known by now.')
  const promise = only(
    replica.receive(3, { ...prepare, accepted: A, lastSlot: slot(4), commit: slot(4) }),
    'promise',
  )
  assert.ok(!promise.nonVoting)
  replica.receive(1, { kind: 'repairResponse', entry: LOG[1] as Entry })
  assert.deepEqual(replica.written, [{ kind: 'repair', entry: LOG[1] }])
  assert.equal(replica.paxos.status, 'ok')
})

test('a damaged entry whose repair is on its way to the disk is not asked for again', () => {
  const replica = repairer()
  seeAll(replica)
  damaged(replica, damagedIn(LOG, 2))
  replica.receive(1, { kind: 'repairResponse', entry: LOG[1] as Entry })
  const id = replica.persistId
  damaged(replica, damagedIn(LOG, 2))
  assert.equal(replica.paxos.damagedCount, 0)
  replica.step({ kind: 'persisted', id })
  damaged(replica, damagedIn(LOG, 2))
  assert.equal(replica.paxos.damagedCount, 1, 'The new copy is damaged, too.')
})

test('a damaged entry that is in memory is written again from there', () => {
  const replica = new LoneReplica({ state: AT_A, log: LOG, commit: 2 })
  damaged(replica, damagedIn(LOG, 4))
  assert.deepEqual(replica.written, [{ kind: 'repair', entry: LOG[3] }])
  assert.equal(replica.paxos.damagedCount, 0)
  damaged(replica, { ...damagedIn(LOG, 3), chain: 1 })
  assert.deepEqual(replica.written, [], 'The damaged entry has been replaced meanwhile.')
})

test('a state record that the journal has lost is written again', () => {
  const replica = repairer()
  replica.step({ kind: 'damaged', entries: [], isStateLost: true })
  const [write] = replica.written
  assert.ok(write?.kind === 'state' && write.state.lastSlot === 4)
  assert.deepEqual(write.state.promised, A)
})

test('a pull that starts at a damaged slot gets no response', () => {
  const replica = repairer()
  damaged(replica, damagedIn(LOG, 2))
  replica.receive(3, pullFrom(2))
  assert.deepEqual(replica.effects, [])
})

/** A candidate among three voters, with four chosen slots that are no longer in memory. */
function candidate(): LoneReplica {
  const replica = repairer(3, 1)
  seeAll(replica)
  tick(replica, 2_000)
  replica.receive(2, { kind: 'preVoteGranted', configNumber: 1, attempt: 1, commit: slot(4) })
  replica.step({ kind: 'persisted', id: replica.persistId })
  return replica
}

function leader(): LoneReplica {
  const replica = candidate()
  replica.receive(2, promiseOf(replica.paxos.promised, A, 4))
  assert.equal(replica.paxos.role, 'leader')
  return replica
}

test('a damaged leader steps down when its first repair request times out, and does not campaign', () => {
  const replica = leader()
  damaged(replica, damagedIn(LOG, 2))
  assert.equal(replica.paxos.role, 'leader')
  tick(replica, RETRANSMIT_MS)
  assert.equal(replica.paxos.role, 'follower')
  assert.ok(kinds(replica.sentTo(2)).includes('resign'))
  tick(replica, 10_000)
  assert.ok(!kinds(replica.sentTo(2)).includes('preVote'), 'It does not try while it is damaged.')
  replica.receive(3, { kind: 'repairResponse', entry: LOG[1] as Entry })
  tick(replica, 10_000)
  assert.ok(kinds(replica.sentTo(2)).includes('preVote'))
})

test('a leader that is repaired promptly keeps leading', () => {
  const replica = leader()
  damaged(replica, damagedIn(LOG, 2))
  replica.receive(2, { kind: 'repairResponse', entry: LOG[1] as Entry })
  tick(replica, 10_000)
  assert.equal(replica.paxos.role, 'leader')
})

test('a sole voter leads with a damaged chosen entry, but not with a damaged uncommitted one', () => {
  const chosen = new LoneReplica({ self: 1, size: 1, state: AT_A, log: LOG, commit: 4, damaged: [2] })
  seeAll(chosen, 1)
  tick(chosen, 5_000)
  assert.equal(chosen.paxos.role, 'candidate')
  const open = new LoneReplica({ self: 1, size: 1, state: AT_A, log: LOG, commit: 1, damaged: [3] })
  seeAll(open, 1)
  tick(open, 5_000)
  assert.equal(open.paxos.role, 'follower')
})

test('a candidate repeats its Prepare after a non-voting promise', () => {
  const replica = candidate()
  replica.receive(2, { ...promiseOf(replica.paxos.promised, A, 4), nonVoting: true })
  assert.equal(replica.paxos.role, 'candidate')
  tick(replica, RETRANSMIT_MS)
  assert.ok(kinds(replica.sentTo(2)).includes('prepare'))
})

test(`at most ${DAMAGED_CHOSEN_MAX} damaged committed entries are tracked @long`, () => {
  const values = Array.from({ length: DAMAGED_CHOSEN_MAX + 1 }, (_, place) => [`${place}`, A] as const)
  const log = logOf(...values)
  const replica = new LoneReplica({ state: AT_A, log, commit: log.length })
  seeAll(replica)
  damaged(replica, ...log.map((entry) => damagedIn(log, entry.slot)))
  assert.equal(replica.paxos.damagedCount, DAMAGED_CHOSEN_MAX)
  assert.equal(replica.sentTo(1).length, 16, 'Only a few are requested at a time.')
  for (let place = 0; place < DAMAGED_CHOSEN_MAX; place++)
    replica.receive(1, { kind: 'repairResponse', entry: log[place] as Entry })
  assert.equal(replica.paxos.damagedCount, 0)
})

/** A complete checkpoint that covers the log up to `last`. */
function resetAfter(log: readonly Entry[], last: number): Message {
  const configuration = configurationOf(3)
  const facts = { offset: 0, lastAppendedAtMs: 0, logBytes: 0, partCount: 0 }
  const checkpoint = { ...facts, slot: slot(last + 1), chain: log[last - 1]?.chain ?? 0, configuration }
  return { kind: 'syncReset', checkpoint, part: 0, rows: new Uint8Array(0), crc: crc32('') }
}

test('a checkpoint above a damaged slot clears the damage, and the commit index catches up', () => {
  const replica = abstainer()
  replica.receive(1, { kind: 'learn', ballot: A, commit: slot(4) })
  assert.equal(replica.paxos.commit, 2)
  replica.receive(3, resetAfter(LOG, 3))
  assert.equal(replica.paxos.damagedCount, 0)
  assert.equal(replica.paxos.commit, 4)
  assert.deepEqual(pluck(replica.applied, 'slot'), [4])
})

test('a tail that stays above a checkpoint keeps its damaged slot, which is not written again', () => {
  const replica = new LoneReplica({ state: AT_A, log: LOG, commit: 1, damaged: [4] })
  replica.receive(3, resetAfter(LOG, 2))
  assert.deepEqual([replica.paxos.commit, replica.paxos.lastSlot, replica.paxos.damagedCount], [2, 4, 1])
  assert.equal(replica.paxos.status, 'abstaining')
  assert.ok(replica.written.every((write) => write.kind === 'state'))
  replica.receive(1, { kind: 'repairResponse', entry: LOG[3] as Entry })
  assert.equal(replica.paxos.status, 'ok')
})

test('damage at a slot with a pending write is ignored until that write is durable', () => {
  const old = logOf(['a', A], ['old', A])
  const chosen = logOf(['a', A], ['chosen', ballot(2, 3)])
  const state = { promised: A, acceptedBallot: A }
  const replica = new LoneReplica({ state, log: old, commit: 1, tuning: { tailBytesMax: 0 } })
  replica.receive(3, { kind: 'syncRequired', ballot: ballot(2, 3), commit: slot(2) })
  replica.receive(3, chunkFrom(2, chosen.slice(1), 2))
  const { persistId } = replica
  assert.equal(replica.paxos.commit, 2)
  replica.step({ kind: 'damaged', entries: [damagedIn(old, 2)], isStateLost: false })
  assert.equal(replica.paxos.damagedCount, 0)
  replica.step({ kind: 'persisted', id: persistId })
  replica.step({ kind: 'damaged', entries: [damagedIn(chosen, 2)], isStateLost: false })
  assert.equal(replica.paxos.damagedCount, 1)
})
