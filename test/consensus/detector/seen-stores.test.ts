import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  FENCED,
  SeenStores,
  SIGHTINGS_MAX,
  STORES_MAX,
  GOSSIP_MAX,
} from '../../../src/consensus/detector/seen-stores.ts'
import { storeId, type StoreId } from '../../../src/base/ids.ts'

function store(number: number): StoreId {
  return storeId(number.toString(16).padStart(32, '0'))
}

const [A, B] = [store(1), store(2)]

test('reports the highest sighted LSN that a later start did not recover', () => {
  const seen = new SeenStores()
  const starts = [
    { bootId: 'first', recovered: 10 },
    { bootId: 'second', recovered: 50 },
    { bootId: 'third', recovered: 80 },
  ]
  assert.equal(seen.lost(A, starts), 0)
  seen.note({ storeId: A, bootId: 'third', lsn: 1_000 })
  seen.note({ storeId: A, bootId: 'first', lsn: 50 })
  seen.note({ storeId: A, bootId: 'second', lsn: 80 })
  assert.equal(seen.lost(A, starts), 0, 'Every sighted LSN was recovered.')
  seen.note({ storeId: A, bootId: 'first', lsn: 51 })
  assert.equal(seen.lost(A, starts), 51)
  seen.note({ storeId: A, bootId: 'second', lsn: 90 })
  seen.note({ storeId: A, bootId: 'second', lsn: 70 })
  assert.equal(seen.lost(A, starts), 90)
  assert.equal(seen.lost(B, starts), 0)
  seen.note({ storeId: B, bootId: 'first', lsn: 40 })
  assert.equal(seen.lost(B, starts), 0)
  assert.equal(
    seen.lost(B, [...starts, { bootId: 'fourth', recovered: 39 }]),
    40,
    'Lost after the next start.',
  )
})

test('a sighting from an unlisted start is compared with all listed starts', () => {
  const seen = new SeenStores()
  const starts = [
    { bootId: 'first', recovered: 10 },
    { bootId: 'second', recovered: 50 },
  ]
  seen.note({ storeId: A, bootId: 'older', lsn: 10 })
  assert.equal(seen.lost(A, starts), 0)
  seen.note({ storeId: A, bootId: 'unknown', lsn: 11 })
  assert.equal(seen.lost(A, starts), 11)
})

test(`keeps the ${SIGHTINGS_MAX} highest sightings of a store`, () => {
  const seen = new SeenStores()
  for (let number = 1; number <= SIGHTINGS_MAX + 1; number++)
    seen.note({ storeId: A, bootId: `${number}`, lsn: number })
  seen.note({ storeId: A, bootId: 'none', lsn: 1 })
  assert.deepEqual(
    seen.takeNews()?.map(({ lsn }) => lsn),
    Array.from({ length: SIGHTINGS_MAX }, (_, place) => SIGHTINGS_MAX + 1 - place),
  )
})

test('a fenced store stays fenced, however far its journal grows', () => {
  const seen = new SeenStores()
  seen.note({ storeId: A, bootId: 'first', lsn: 5 })
  seen.takeNews()
  seen.fence(A)
  assert.ok(seen.hasUrgentNews)
  assert.deepEqual(seen.takeNews(), [{ storeId: A, bootId: '', lsn: FENCED }])
  seen.note({ storeId: A, bootId: 'second', lsn: 1_000 })
  assert.equal(seen.lost(A, [{ bootId: 'second', recovered: 1_000 }]), FENCED)
  seen.takeNews()
  seen.fence(A)
  assert.equal(seen.hasUrgentNews, false, 'Nothing has changed.')
})

test('unchanged sightings are not saved again', () => {
  const seen = new SeenStores()
  assert.equal(seen.takeNews(), undefined)
  seen.note({ storeId: A, bootId: 'first', lsn: 5 })
  assert.equal(seen.takeNews()?.length, 1)
  seen.note({ storeId: A, bootId: 'first', lsn: 5 })
  assert.equal(seen.takeNews(), undefined)
})

test(`beyond ${STORES_MAX} stores the one first heard of is forgotten`, () => {
  const seen = new SeenStores()
  for (let number = 1; number <= STORES_MAX + 1; number++)
    seen.note({ storeId: store(number), bootId: 'first', lsn: number })
  const nothing = [{ bootId: 'next', recovered: 0 }]
  assert.equal(seen.lost(A, nothing), 0)
  assert.equal(seen.lost(B, nothing), 2)
  assert.equal(seen.takeNews()?.length, STORES_MAX)
})

test('heartbeats gossip the sightings in rotation, except those of the local store', () => {
  const seen = new SeenStores()
  for (let number = 1; number <= 2 * GOSSIP_MAX + 1; number++)
    seen.note({ storeId: store(number), bootId: 'first', lsn: number })
  const gossiped = new Set<StoreId>()
  for (let turn = 0; turn < 2; turn++) {
    const some = seen.some(A)
    assert.equal(some.length, GOSSIP_MAX)
    for (const each of some) gossiped.add(each.storeId)
  }
  assert.equal(gossiped.size, 2 * GOSSIP_MAX)
  assert.ok(!gossiped.has(A))
})
