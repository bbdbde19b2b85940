import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NO_BALLOT } from '../../../../src/consensus/paxos/ballot.ts'
import type { PeerView } from '../../../../src/consensus/paxos/link-view.ts'
import type { Message } from '../../../../src/consensus/paxos/messages.ts'
import { mayVote } from '../../../../src/consensus/paxos/may-vote.ts'
import { brokerId, slot, storeId, type StoreId } from '../../../../src/base/ids.ts'
import { chunkFrom, pullFrom, viewOf } from '../fixtures.ts'
import { ballot, logOf, LoneReplica } from '../lone-replica.ts'
import { configurationOf } from '../virtual-cluster.ts'

const LOG = { accepted: NO_BALLOT, lastSlot: slot(0), commit: slot(0) }

function storesOf(size: number, ids: readonly number[]): ReadonlySet<StoreId> {
  const { voters } = configurationOf(size)
  return new Set(voters.filter(({ broker }) => ids.includes(broker)).map(({ store }) => store))
}

function storeStatus(size: number, answered: readonly number[], isFenced = false) {
  return { isFenced, answers: storesOf(size, answered) }
}

function setStatus(replica: LoneReplica, answered: readonly number[], isFenced = false): void {
  replica.step({ kind: 'storeStatus', storeStatus: storeStatus(3, answered, isFenced) })
}

/** Messages that ask a replica to vote or to write. */
const REQUESTS: readonly Message[] = [
  { kind: 'preVote', configNumber: 1, ...LOG, attempt: 1 },
  { kind: 'prepare', ballot: ballot(9, 1), ...LOG },
  { kind: 'acceptSync', ballot: ballot(9, 1), base: slot(0), chainAtBase: 0, entries: [], commit: slot(0) },
  { kind: 'accept', ballot: ballot(9, 1), previous: slot(0), entries: [], commit: slot(0) },
  { kind: 'learn', ballot: ballot(9, 1), commit: slot(0) },
  { kind: 'readProbe', ballot: ballot(9, 1), readId: 1 },
  { kind: 'transferNow', ballot: ballot(9, 1), lastSlot: slot(0), transferId: 1 },
  chunkFrom(1, logOf(['a', ballot(1, 1)]), 1),
]

test('a replica votes once half of the other voters have confirmed its store, so one dead broker does not block it', () => {
  const self = brokerId(1)
  const least = (size: number): number => {
    for (let count = 0; count < size; count++) {
      const answered = Array.from({ length: count }, (_, place) => place + 2)
      if (mayVote(self, configurationOf(size), storeStatus(size, answered))) return count
    }
    return Infinity
  }
  assert.deepEqual([1, 2, 3, 4, 5, 6, 7].map(least), [0, 1, 1, 2, 2, 3, 3])
})

test('confirmations from the replica itself or from a non-voting store do not count', () => {
  const configuration = configurationOf(3)
  const answers = new Set([...storesOf(3, [1]), storeId('e'.repeat(32))])
  assert.equal(mayVote(brokerId(1), configuration, { isFenced: false, answers }), false)
})

test('an unconfirmed replica does not vote, write or campaign', () => {
  const replica = new LoneReplica({ self: 2 })
  setStatus(replica, [])
  for (const message of REQUESTS) {
    assert.deepEqual(replica.receive(1, message), [], message.kind)
    assert.deepEqual(replica.written, [], message.kind)
  }
  see(replica, {})
  assert.equal(replica.paxos.deadlineMs, undefined)
})

test('an unconfirmed replica still serves chosen entries', () => {
  const replica = new LoneReplica({ self: 2, log: logOf(['a', ballot(1, 1)]), commit: 1 })
  setStatus(replica, [])
  replica.receive(1, pullFrom(1))
  assert.equal(replica.effects[0]?.kind, 'serve')
})

test('once confirmed, a replica requests a Prepare from the owner of its promise, and votes', () => {
  const replica = new LoneReplica({ self: 2, state: { promised: ballot(3, 1) } })
  setStatus(replica, [])
  setStatus(replica, [3])
  assert.deepEqual(replica.sentTo(1), [{ kind: 'prepareRequest', ballot: ballot(3, 1) }])
  const [promise] = replica.receive(1, { kind: 'prepare', ballot: ballot(9, 1), ...LOG })
  assert.equal(promise?.kind, 'promise')
})

test('a sole voter needs no confirmation, and campaigns after the first store status', () => {
  const replica = new LoneReplica({ self: 1, size: 1 })
  replica.step({ kind: 'storeStatus', storeStatus: { isFenced: false, answers: new Set() } })
  replica.step({ kind: 'tick' })
  assert.equal(replica.paxos.role, 'candidate')
})

test('a leader whose store is fenced steps down and stops responding', () => {
  const replica = new LoneReplica({ self: 1, size: 1 })
  replica.step({ kind: 'tick' })
  replica.step({ kind: 'persisted', id: 1 })
  assert.equal(replica.paxos.role, 'leader')
  replica.step({ kind: 'storeStatus', storeStatus: { isFenced: true, answers: new Set() } })
  assert.deepEqual([replica.paxos.role, replica.paxos.leader], ['follower', undefined])
  assert.equal(replica.paxos.deadlineMs === undefined || replica.paxos.deadlineMs > replica.nowMs, true)
  replica.step({ kind: 'tick' })
  assert.equal(replica.paxos.role, 'follower')
})

test('links to a replaced or fenced store do not count towards a quorum', () => {
  const { voters } = configurationOf(3)
  const stores = [
    { store: { storeId: storeId('e'.repeat(32)), isFenced: false }, leads: false },
    { store: { storeId: voters[2]!.store, isFenced: true }, leads: false },
    { store: { storeId: voters[2]!.store, isFenced: false }, leads: true },
  ]
  for (const { store, leads } of stores) {
    const replica = new LoneReplica({ self: 2 })
    see(replica, { store })
    assert.equal(replica.paxos.deadlineMs !== undefined, leads)
  }
})

/** Broker 1 is dead and broker 3 is alive. */
function see(replica: LoneReplica, more: Partial<PeerView>): void {
  replica.step({ kind: 'links', links: viewOf([3], [2, 3], () => more) })
}
