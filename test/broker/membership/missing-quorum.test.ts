import assert from 'node:assert/strict'
import { test } from 'node:test'
import { missingQuorumReason, type MetadataReplica } from '../../../src/broker/membership/missing-quorum.ts'
import type { PeerView } from '../../../src/consensus/paxos/link-view.ts'
import { brokerId, storeId, type BrokerId } from '../../../src/base/ids.ts'

const [ONE, TWO, THREE] = [brokerId(1), brokerId(2), brokerId(3)] as const

function storeOf(broker: number): ReturnType<typeof storeId> {
  return storeId(String(broker).padStart(32, '0'))
}

function peer(broker: BrokerId, changes: Partial<PeerView> = {}): PeerView {
  return {
    alive: true,
    bootId: 'first',
    stalled: false,
    draining: false,
    full: false,
    links: new Set([ONE, TWO, THREE]),
    store: { storeId: storeOf(broker), isFenced: false },
    ...changes,
  }
}

function reasonOf(
  peers: readonly (readonly [BrokerId, PeerView])[],
  changes: Partial<MetadataReplica> = {},
): string {
  const voters = [ONE, TWO, THREE].map((broker) => ({ broker, store: storeOf(broker) }))
  const own = { selfStalled: false, selfDraining: false, selfFull: false }
  return missingQuorumReason({
    self: ONE,
    configuration: {
      number: 1,
      fromSlot: 0,
      voters,
      learners: [],
    } as unknown as MetadataReplica['configuration'],
    leader: undefined,
    isVoter: true,
    view: { ...own, peers: new Map(peers) },
    ...changes,
  })
}

const KNOWN = 'The broker has not reached a controller yet. Metadata voters (1, 2, 3)'

test('the reason names the unreachable voters and the size of a majority', () => {
  assert.equal(
    reasonOf([]),
    `${KNOWN}: 2 is unreachable, 3 is unreachable; a majority is 2. No controller is elected.`,
  )
  assert.equal(reasonOf([[TWO, peer(TWO)]]), `${KNOWN}: 3 is unreachable. No controller is elected.`)
})

test('the reason explains why a reachable voter does not count', () => {
  const forgot = peer(TWO, { store: { storeId: storeOf(2), isFenced: true } })
  const deaf = peer(THREE, { links: new Set([THREE]) })
  assert.equal(
    reasonOf([
      [TWO, forgot],
      [THREE, deaf],
    ]),
    `${KNOWN}: 2 is fenced, 3 misses the heartbeats of this broker; a majority is 2. No controller is elected.`,
  )
  const other = peer(TWO, { store: { storeId: storeOf(9), isFenced: false } })
  assert.match(reasonOf([[TWO, other]]), /: 2 has another store, 3 is unreachable/)
})

test('if all voters are reachable, the reason gives the state of the election', () => {
  const all = [
    [TWO, peer(TWO)],
    [THREE, peer(THREE)],
  ] as const
  assert.equal(reasonOf(all), `${KNOWN}: all are reachable. No controller is elected.`)
  assert.match(reasonOf(all, { isVoter: false }), /too few peers have confirmed the store of this broker\.$/)
  assert.match(reasonOf(all, { leader: TWO }), /Broker 2 was elected last and has not responded\.$/)
  assert.match(reasonOf(all, { leader: ONE }), /This broker was elected last, and is not confirmed\.$/)
})
