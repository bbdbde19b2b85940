import assert from 'node:assert/strict'
import { test } from 'node:test'
import { partitionView } from '../../../../src/services/groups/machine/queries.ts'
import { upTo } from '../../../support/lists.ts'
import { ALL_DONE, ALL_FAILED, LEASE_MS, TestGroup, text } from './test-shard.ts'

const NONE = { why: 'no-records' }

test('a delivery holds its partition until all its records are settled', () => {
  const group = new TestGroup('ordered', [3, 1])
  assert.deepEqual(group.availability, { records: 4, deliveries: 2, why: undefined, retryAt: undefined })
  const lease = group.lease(2, 'a')
  assert.equal(text(group.lease()), '1@0')
  group.settle(lease, { ack: [[0, 0, 1]] })
  assert.deepEqual(group.tryLease(), NONE)
  assert.equal(text(group.lease(2, 'a')), '0@1')
  assert.equal(partitionView(group.state, 0, undefined, 0).running, 1)
  assert.equal(group.settle(lease, ALL_DONE).settled, 1)
  assert.equal(text(group.lease()), '0@2')
  assert.deepEqual(group.settle(lease, ALL_DONE).lost, [])
})

test('acks count up to the first gap', () => {
  const group = new TestGroup('ordered', [3])
  const { lost } = group.settle(group.lease(), {
    ack: [
      [0, 0, 1],
      [0, 2, 1],
    ],
  })
  assert.equal(text(lost), '0@2')
  assert.equal(group.state.partitions[0]!.next, 1)
})

test('a nack commits the records before it, returns those after it, and counts once', () => {
  const group = new TestGroup('ordered', [3])
  const lease = group.lease()
  for (const _ of upTo(2))
    assert.deepEqual(group.settle(lease, { nack: [{ partition: 0, offset: 1 }] }).lost, [])
  assert.equal(text(group.settle(lease, ALL_DONE).lost), '0@2')
  const retry = group.lease()
  assert.deepEqual([text(retry), retry.attempts], ['0@1 0@2', [2, 1]])
})

test('a released tail is never acknowledged, while the head can be extended and acknowledged late', () => {
  const group = new TestGroup('ordered', [3])
  const lease = group.lease()
  group.shard.advance(5)
  assert.deepEqual(group.settle(lease, { release: [[0, 1, 2]], extend: true }), {
    settled: 2,
    lost: [],
    expiresAt: LEASE_MS + 5,
  })
  group.shard.advance(LEASE_MS)
  assert.equal(group.settle(lease, ALL_DONE).settled, 1)
  assert.equal(text(group.lease()), '0@1 0@2')
})

test('the first retry is immediate, and later ones back off', () => {
  const group = new TestGroup('ordered', [1])
  const fail = () => group.settle(group.lease(), { rest: { as: 'failed', reason: 'no mail server' } })
  fail()
  for (const delayMs of [1_000, 2_000]) {
    fail()
    group.shard.advance(delayMs - 1)
    assert.deepEqual(group.tryLease(), NONE)
    group.shard.advance(1 + delayMs / 4)
    assert.ok(group.shard.last.changed.has(group.state))
  }
  assert.deepEqual(partitionView(group.state, 0, undefined, 0).stuck, {
    attempts: 3,
    reason: 'no mail server',
  })
})

test('a record that kills its workers is isolated and then parked', () => {
  const group = new TestGroup('ordered', [2], { maxAttempts: 3, retryMs: 0 })
  for (const expected of ['0@0 0@1', '0@0 0@1', '0@0', '0@1']) {
    assert.equal(text(group.lease()), expected)
    group.shard.advance(LEASE_MS)
  }
  assert.equal(text(group.parked), '0@0')
})

test('isolation covers the whole delivery that kept expiring, and ends behind it', () => {
  const group = new TestGroup('ordered', [5], { retryMs: 0 })
  for (const _ of upTo(2)) {
    group.lease(3)
    group.shard.advance(LEASE_MS)
  }
  for (const expected of ['0@0', '0@1', '0@2', '0@3 0@4']) {
    const lease = group.lease(3)
    assert.equal(text(lease), expected)
    group.settle(lease, ALL_DONE)
  }
})

test('without room to park it, a record stays at the position', () => {
  const group = new TestGroup('ordered', [3], { maxAttempts: 1, maxOpen: 1 })
  for (const _ of upTo(2)) group.settle(group.lease(), ALL_FAILED)
  assert.equal(group.shard.machine.blockedBy(group.state), 'parked')
  assert.equal(text(group.lease(1)), '0@1')
})

test('after a seek, a delivery commits nothing but blocks its partition until it has finished', () => {
  const group = new TestGroup('ordered', [3])
  const lease = group.lease(2)
  group.seek(0, 0)
  group.settle(lease, { ack: [[0, 0, 1]] })
  assert.deepEqual(group.tryLease(), NONE)
  assert.equal(text(group.settle(lease, ALL_DONE).lost), '0@0 0@1')
  assert.equal(text(group.lease(1)), '0@0')
})

test('trimmed records that a delivery acknowledges are not lost', () => {
  const group = new TestGroup('ordered', [9])
  const lease = group.lease(2)
  group.trim(0, 5)
  group.settle(lease, ALL_DONE)
  assert.equal(group.state.lost, 3)
})

test('a member gets the partition when the delivery ends, which can no longer be extended', () => {
  const group = new TestGroup('ordered', [3])
  const lease = group.lease(1)
  assert.deepEqual(group.join('a'), [])
  assert.equal(text(group.settle(lease, { extend: true }).lost), '0@0')
  group.settle(lease, ALL_DONE)
  assert.equal(group.owned('a')[0]!.nextOffset, 1)
  assert.deepEqual(group.tryLease(), { why: 'owned-by-members' })
})
