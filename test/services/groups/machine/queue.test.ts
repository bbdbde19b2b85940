import assert from 'node:assert/strict'
import { alsoSkipped } from '../../../../src/base/display/group-progress.ts'
import { groupInfo, parkedRecords, partitionView } from '../../../../src/services/groups/machine/queries.ts'
import { upTo } from '../../../support/lists.ts'
import { ALL_DONE, ALL_FAILED, EPOCH_MS, errorOf, LEASE_MS, TestGroup, text } from './test-shard.ts'
import { test } from '../../../support/runner/tiers.ts'

const NONE = { why: 'no-records' }

function keyed(hashes: (number | null)[], config = {}): TestGroup {
  const group = new TestGroup('queue', [hashes.length], { order: 'key', ...config })
  group.logs[0]!.keys = { from: 0, hashes }
  return group
}

test('partitions take turns, and retries come before new records', () => {
  const group = new TestGroup('queue', [4, 3])
  const first = group.lease(2)
  assert.equal(text(first), '0@0 0@1')
  assert.equal(text(group.lease(2)), '1@0 1@1')
  group.settle(first, { ack: [[0, 0, 1]], ...ALL_FAILED })
  assert.equal(group.availability.records, 4)
  const last = group.lease()
  assert.equal(text(last), '0@1 0@2 0@3 1@2')
  assert.deepEqual(last.attempts, [2, 1, 1, 1])
  assert.deepEqual(group.tryLease(), NONE)
})

test('a repeated lease returns the same delivery, and a repeated settle the same result', () => {
  const group = new TestGroup('queue', [9])
  const lease = group.lease(2, 'a')
  assert.deepEqual(group.lease(2, 'a'), { ...lease, isRepeat: true })
  const how = { nack: [{ partition: 0, offset: 0 }], ...ALL_DONE }
  for (const _ of upTo(2))
    assert.deepEqual(group.settle(lease, how), { settled: 2, lost: [], expiresAt: undefined })
  assert.deepEqual(group.state.counters, { done: 1, failed: 1, silent: 0, released: 0, skipped: 0, moves: 0 })
})

test('a lease that is repeated after its delivery ended is out of reach of the old token', () => {
  const group = new TestGroup('queue', [1])
  const old = group.lease(1, 'a')
  group.settle(old, ALL_FAILED)
  assert.equal(text(group.lease(1, 'a')), '0@0')
  assert.equal(text(group.settle(old, ALL_FAILED).lost), '0@0')
  assert.deepEqual(group.tryLease(), NONE)
})

test('a late ack counts until another worker gets the record', () => {
  const group = new TestGroup('queue', [2])
  const late = group.lease()
  group.shard.advance(LEASE_MS - 1)
  assert.deepEqual(group.tryLease(), NONE)
  group.shard.advance(1)
  group.lease(1)
  assert.equal(text(group.settle(late, ALL_DONE).lost), '0@0')
  assert.equal(group.state.open, 1)
})

for (const waitMs of [0, LEASE_MS])
  test(`\`rest\` never acknowledges a record that was given back ${waitMs} ms into the lease`, () => {
    const group = new TestGroup('queue', [3], { retryMs: 0 })
    const lease = group.lease()
    group.shard.advance(waitMs)
    group.settle(lease, { nack: [{ partition: 0, offset: 0 }], release: [[0, 1, 1]] })
    assert.equal(group.settle(lease, ALL_DONE).settled, 1)
    assert.equal(text(group.lease()), '0@0 0@1')
  })

test('the backoff doubles up to maxRetryMs, and needs no tick', () => {
  const group = new TestGroup('queue', [1], { retryMs: 100_000, maxRetryMs: 300_000 })
  for (const delayMs of [100_000, 200_000, 300_000, 300_000]) {
    group.settle(group.lease(), { rest: { as: 'failed' } })
    const retryAt = group.availability.retryAt!
    assert.ok(retryAt >= group.shard.at + delayMs && retryAt <= group.shard.at + 1.25 * delayMs)
    assert.equal(group.shard.machine.nextDeadline, undefined)
    group.shard.at = retryAt - 1
    assert.deepEqual(group.tryLease(), NONE)
    group.shard.at++
  }
})

test('by default, retries span eight to ten hours, and records that failed together return apart', () => {
  const group = new TestGroup('queue', [1])
  while (group.state.parked === 0) {
    group.settle(group.lease(), { rest: { as: 'failed' } })
    group.shard.at = group.availability.retryAt ?? group.shard.at
  }
  assert.ok(group.shard.at > 8 * 3_600_000 && group.shard.at < 10 * 3_600_000)
  const many = new TestGroup('queue', [100])
  many.settle(many.lease(100), { rest: { as: 'failed' } })
  many.shard.advance(1_125)
  assert.ok(Math.abs(many.availability.records - 50) < 10)
})

test('retries and new records take turns', () => {
  const group = new TestGroup('queue', [3])
  for (const expected of ['0@0', '0@0', '0@1', '0@0', '0@2']) {
    const lease = group.lease(1)
    assert.equal(text(lease), expected)
    group.settle(lease, expected === '0@0' ? { rest: { as: 'released' } } : ALL_DONE)
  }
})

for (const ratePerSecond of [1, 7, 300])
  test(`greedy workers begin ${ratePerSecond} attempts per second, also after a long rest @long`, () => {
    const group = new TestGroup('queue', [10_000], { ratePerSecond })
    group.shard.advance(60_000)
    let count = 0
    while (group.shard.at < 62_000) {
      count += group.lease(1_000).attempts.length
      assert.deepEqual(group.tryLease(), { why: 'limited' })
      group.shard.at = Math.max(group.availability.retryAt!, group.shard.at + 20)
    }
    assert.ok(count >= 2 * ratePerSecond && count <= 2.1 * ratePerSecond, `${count} attempts`)
  })

test('the time limit ends the extensions, and fails the attempt with a reason', () => {
  const group = new TestGroup('queue', [1], { timeoutMs: 40_000, maxAttempts: 1 })
  const lease = group.lease()
  group.shard.advance(20_000)
  assert.equal(group.settle(lease, { extend: true }).expiresAt, 41_000)
  group.shard.advance(21_000)
  assert.equal(text(group.settle(lease, { extend: true }).lost), '0@0')
  assert.match(group.parked[0]!.reason!, /timeoutMs: 40000/)
})

test('a release is not an attempt', () => {
  const group = new TestGroup('queue', [1], { maxAttempts: 1 })
  group.settle(group.lease(), { rest: { as: 'released' } })
  assert.deepEqual(group.lease().attempts, [1])
})

test('an extension restarts the lease, and a lower leaseMs does not shorten it', () => {
  const group = new TestGroup('queue', [1])
  const lease = group.lease()
  group.shard.advance(1_000)
  assert.equal(group.settle(lease, { extend: true }).expiresAt, 31_000)
  group.alter({ config: { leaseMs: 5_000 } })
  assert.equal(group.settle(lease, { extend: true }).expiresAt, 31_000)
})

test('a late extension revives the records that no other worker has got', () => {
  const group = new TestGroup('queue', [2])
  const late = group.lease()
  group.shard.advance(LEASE_MS)
  group.lease(1)
  const { lost, expiresAt } = group.settle(late, { extend: true })
  assert.deepEqual([text(lost), expiresAt], ['0@0', 2 * LEASE_MS])
  assert.deepEqual(group.tryLease(), NONE)
})

test('a revived delivery keeps reporting the records that an operator or another worker has taken', () => {
  const group = new TestGroup('queue', [4])
  const late = group.lease()
  group.settle(late, { nack: [{ partition: 0, offset: 3, park: true }] })
  group.send({ kind: 'act', request: group.newRequest(), action: 'park', runs: [[0, 0, 1]] })
  group.shard.advance(LEASE_MS)
  assert.equal(text(group.lease(1)), '0@1')
  for (const how of [{ extend: true }, { extend: true }, { rest: { as: 'done' } }] as const)
    assert.equal(text(group.settle(late, how).lost), '0@0 0@1')
})

test('a record is leased alone after two expiries', () => {
  const group = new TestGroup('queue', [2], { retryMs: 0 })
  for (const _ of upTo(2)) {
    assert.equal(text(group.lease(2)), '0@0 0@1')
    group.shard.advance(LEASE_MS)
  }
  assert.equal(text(group.lease()), '0@0')
  assert.ok(group.lease().isIsolated)
})

test('a record is leased alone for its last attempt only after an expiry', () => {
  const failed = new TestGroup('queue', [2], { maxAttempts: 2 })
  failed.settle(failed.lease(), ALL_FAILED)
  assert.equal(text(failed.lease()), '0@0 0@1')
  const expired = new TestGroup('queue', [2], { maxAttempts: 2 })
  expired.lease()
  expired.shard.advance(LEASE_MS)
  assert.equal(text(expired.lease()), '0@0')
})

test('parked records keep a short reason, and can be listed, replayed and dismissed', () => {
  const group = new TestGroup('queue', [2, 2], { maxAttempts: 1 })
  group.shard.advance(7)
  group.settle(group.lease(), { rest: { as: 'failed', reason: '€'.repeat(100) } })
  const first = { partition: 0, offset: 0 }
  assert.deepEqual(group.parked[0], {
    ...first,
    attempts: 1,
    reason: '€'.repeat(66),
    parkedAtMs: EPOCH_MS + 7,
  })
  assert.equal(text(parkedRecords(group.state, 3)), '0@0 0@1 1@0')

  const replay = { kind: 'act', request: 'r', action: 'replay', runs: [[0, 0, 1]] } as const
  const dismiss = {
    kind: 'act',
    request: 'd',
    action: 'dismiss',
    runs: [
      [0, 0, 2],
      [1, 0, 2],
    ],
  } as const
  assert.deepEqual([group.send(replay), group.send(dismiss)], [{ changed: 1 }, { changed: 3 }])
  group.settle(group.lease(), ALL_FAILED)
  assert.deepEqual([group.send(replay), group.send(dismiss)], [{ changed: 1 }, { changed: 3 }])
  assert.equal(text(group.parked), '0@0', 'the repetition spares a record that was parked since')
})

test('at maxOpen only retries are leased, until a trim makes room', () => {
  const group = new TestGroup('queue', [9], { maxOpen: 1, maxAttempts: 2 })
  for (const _ of upTo(2)) group.settle(group.lease(), ALL_FAILED)
  assert.deepEqual(group.tryLease(), { why: 'open-full' })
  assert.equal(group.shard.machine.blockedBy(group.state), 'parked')
  group.logs[0]!.start = 1
  assert.equal(group.availability.records, 1)
  assert.equal(text(group.lease()), '0@1')
})

test('a partition whose records all fail leaves a tenth of maxOpen to the others', () => {
  const group = new TestGroup('queue', [200, 0], { maxOpen: 100 })
  group.settle(group.lease(200), { rest: { as: 'failed' } })
  assert.deepEqual([group.state.open, group.tryLease()], [90, { why: 'open-full' }])
  group.logs[1]!.end = 200
  assert.deepEqual(group.lease(200).runs, [[1, 0, 10]])
})

test('a delivery has at most 10 runs and 1,000 records', () => {
  const scattered = new TestGroup('queue', upTo(12).fill(1))
  assert.equal(scattered.lease(100).runs.length, 10)
  assert.equal(text(scattered.lease()), '10@0 11@0')
  assert.deepEqual(new TestGroup('queue', [5_000]).lease(5_000).runs, [[0, 0, 1_000]])
})

test('records of one key are leased one at a time, and records without a key are independent', () => {
  const group = keyed([7, 7, 8, null, null, 7])
  for (const expected of ['0@0 0@2 0@3 0@4', '0@1', '0@5']) {
    const lease = group.lease()
    assert.equal(text(lease), expected)
    assert.deepEqual(group.tryLease(), NONE)
    group.settle(lease, ALL_DONE)
  }
})

test('a parked record frees its key, and waits for it again when it is replayed', () => {
  const group = keyed([7, 7, 7], { maxAttempts: 1 })
  group.settle(group.lease(), ALL_FAILED)
  const second = group.lease()
  group.send({ kind: 'act', request: 'u', action: 'replay', runs: [[0, 0, 1]] })
  assert.deepEqual(group.tryLease(), NONE)
  group.settle(second, ALL_DONE)
  assert.equal(text(group.lease()), '0@0')
})

test('a late extension does not revive a record while a replayed one of its key is leased', () => {
  const group = keyed([7, 7])
  group.settle(group.lease(), { rest: { as: 'failed', park: true } })
  const late = group.lease()
  group.shard.advance(LEASE_MS)
  group.send({ kind: 'act', request: 'u', action: 'replay', runs: [[0, 0, 1]] })
  assert.equal(text(group.lease()), '0@0')
  assert.equal(text(group.settle(late, { extend: true }).lost), '0@1')
})

test('a busy key leaves room for other keys, and its backlog counts as lag', () => {
  const group = keyed([...upTo(500).fill(7), 8], { maxOpen: 4 })
  assert.equal(text(group.lease()), '0@0 0@500')
  assert.equal(group.state.open, 2)
  assert.equal(partitionView(group.state, 0, group.logs[0], 0).lag, 501)
})

test('a seek to the end skips the records that wait for their key', () => {
  const group = keyed(upTo(500).fill(7))
  const running = group.lease()
  group.seek(0, 500)
  group.settle(running, ALL_DONE)
  assert.equal(partitionView(group.state, 0, group.logs[0], 0).lag, 0)
})

test('the report of a seek counts each skipped record once', () => {
  const group = keyed([...upTo(300).fill(7), 8, 8, 9, 9])
  group.settle(group.lease(), ALL_FAILED)
  const status = partitionView(group.state, 0, group.logs[0], 0)
  const { nextOffset: before, heldByKey = 0 } = groupInfo(group.state).positions[0]!
  const move = { before, after: 304, records: 304 - before + heldByKey }
  assert.ok(move.records + status.delayed > 304, 'Some delayed records are held by their key.')
  assert.equal(move.records + alsoSkipped(move, status), 304)
})

test('a forged token revives nothing, and holds nothing but its own records', () => {
  const group = new TestGroup('queue', [2])
  const { delivery } = group.lease(1)
  group.shard.advance(LEASE_MS)
  const runs = [
    [0, 0, 2],
    [0, 0, 1],
    [7, 0, 1],
  ] as const
  assert.equal(errorOf(group.send({ kind: 'settle', delivery: 0, runs, extend: true })), 'invalid-field')
  group.settle({ delivery, runs }, { extend: true })
  assert.deepEqual([...group.state.deliveries.values()][0]!.runs, [[0, 0, 1]])
})

test('a record with an unknown key is not leased', () => {
  const unknown = keyed([7, 8])
  unknown.logs[0]!.keys = { from: 1, hashes: [8] }
  assert.deepEqual(unknown.tryLease(), NONE)
})

test('trimmed records count as lost, but a worker can finish the ones that it holds', () => {
  const group = new TestGroup('queue', [9])
  const lease = group.lease(3)
  group.settle(lease, { release: [[0, 2, 1]] })
  const { lag, oldestOffset, running, delayed } = partitionView(group.state, 0, { start: 1, end: 9 }, 0)
  assert.deepEqual(
    { lag, oldestOffset, running, delayed },
    { lag: 8, oldestOffset: 1, running: 2, delayed: 1 },
  )
  group.trim(0, 5)
  assert.equal(group.state.lost, 3)
  group.settle(lease, { ack: [[0, 0, 1]], ...ALL_FAILED })
  assert.equal(group.state.lost, 4)
  assert.equal(text(group.lease(1)), '0@5')
})

test('a seek waits for running leases, which cannot be extended meanwhile', () => {
  const group = new TestGroup('queue', [9])
  const before = group.lease(1)
  group.shard.advance(10_000)
  assert.equal(group.seek(0, 0).withinMs, 20_000)
  assert.deepEqual(group.tryLease(), NONE)
  assert.equal(group.settle(before, { extend: true }).expiresAt, undefined)
  group.shard.advance(20_000)
  assert.equal(text(group.settle(before, ALL_DONE).lost), '0@0')
  const after = group.lease(1)
  assert.deepEqual([text(after), after.attempts], ['0@0', [1]])
  assert.notDeepEqual(after.seekFences, before.seekFences)
})

test('a seek ends only the leases that it concerns, even within one delivery', () => {
  const group = new TestGroup('queue', [2])
  const lease = group.lease()
  group.seek(0, 1)
  group.shard.advance(20_000)
  const { lost, expiresAt } = group.settle(lease, { extend: true })
  assert.deepEqual([text(lost), expiresAt], ['0@1', 50_000])
  group.shard.advance(10_000)
  assert.equal(text(group.lease()), '0@1')
  assert.equal(text(group.settle(lease, { ack: [[0, 0, 1]] }).lost), '')
})

for (const [direction, target, parked, leased] of [
  ['backward', 2, '0@0', '0@1 0@2 0@3 0@4 0@5'],
  ['in place', 4, '0@0 0@2', '0@1 0@3 0@4 0@5'],
  ['forward', 5, '0@0 0@2', '0@5'],
] as const)
  test(`a seek ${direction} leaves ${parked} parked, and delivers ${leased}`, () => {
    const group = new TestGroup('queue', [6], { maxAttempts: 1 })
    const lease = group.lease(4)
    const nack = [0, 2].map((offset) => ({ partition: 0, offset }))
    group.settle(lease, { nack, rest: { as: 'released' } })
    group.seek(0, target)
    assert.equal(text(parkedRecords(group.state, 9)), parked)
    assert.equal(text(group.lease()), leased)
  })

test('a failure that may dismiss parks its record only while that leaves half of maxOpen', () => {
  const group = new TestGroup('queue', [4], { maxOpen: 4 })
  for (const mayDismiss of [true, true, true, false])
    group.settle(group.lease(1), { rest: { as: 'failed', park: true, mayDismiss } })
  assert.equal(text(group.parked), '0@0 0@1 0@3')
})
