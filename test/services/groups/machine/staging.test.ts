import assert from 'node:assert/strict'
import type { Lease, RecordRun } from '../../../../src/services/groups/machine/commands.ts'
import type { StoreCommand } from '../../../../src/services/groups/machine/kafka/commands.ts'
import { KAFKA_GROUP_LIMITS } from '../../../../src/services/groups/port/kafka.ts'
import { recordsInRuns } from '../../../../src/services/groups/machine/runs.ts'
import { GROUP_MODES } from '../../../../src/services/groups/port/settings.ts'
import type { TransactionRef } from '../../../../src/services/log/port/transaction.ts'
import { pluck, upTo } from '../../../support/lists.ts'
import { Random } from '../../../support/random.ts'
import {
  ALL_DONE,
  ALL_FAILED,
  createCommand,
  errorOf,
  LEASE_MS,
  TestGroup,
  TestShard,
  text,
} from './test-shard.ts'
import { test } from '../../../support/runner/tiers.ts'

const [A, B] = [
  { producerId: 1, serial: 1 },
  { producerId: 2, serial: 2 },
]

/** Returns the error, if there is one. */
function stage(
  group: TestGroup,
  transaction: TransactionRef,
  from: Lease | number,
  done?: readonly RecordRun[],
) {
  const holder = typeof from === 'number' ? { holder: from } : { holder: from.delivery, runs: from.runs }
  return errorOf(group.send({ kind: 'stage', transaction, ...holder, done }))
}

function mark({ shard }: TestGroup, transaction: TransactionRef, isCommit: boolean): void {
  shard.send({ kind: 'marker', transaction, isCommit })
}

const openSerials = ({ shard }: TestGroup) => pluck([...shard.machine.openTransactions()], 'serial')

for (const mode of GROUP_MODES) {
  test(`${mode}: staged records reach no other worker, and the marker decides about them`, () => {
    for (const isCommit of [true, false]) {
      const group = new TestGroup(mode, [2])
      const lease = group.lease()
      assert.deepEqual([stage(group, A, lease), stage(group, A, lease)], [undefined, undefined])
      assert.equal(stage(group, B, lease, [[0, 0, 1]]), 'transaction-busy')
      group.settle(lease, { ...ALL_FAILED, extend: true })
      group.shard.advance(3 * LEASE_MS)
      assert.deepEqual([group.tryLease(), openSerials(group)], [{ why: 'no-records' }, [1]])
      mark(group, A, isCommit)
      group.logs[0]!.end = 3
      assert.deepEqual([text(group.lease()), openSerials(group)], [isCommit ? '0@2' : '0@0 0@1 0@2', []])
    }
  })

  test(`${mode}: a transaction cannot acknowledge records that are finished or expired`, () => {
    const group = new TestGroup(mode, [4])
    const lease = group.lease()
    group.settle(lease, { ack: [[0, 0, 1]] })
    assert.equal(stage(group, A, lease, [[0, 0, 2]]), 'delivery-lost')
    assert.equal(stage(group, A, lease, [[0, 1, 1]]), undefined)
    mark(group, A, true)
    assert.equal(stage(group, B, lease, [[0, 1, 1]]), 'delivery-lost')
    assert.equal(stage(group, B, lease), undefined)
    mark(group, B, false)
    group.shard.advance(LEASE_MS)
    assert.equal(stage(group, { ...B, serial: 3 }, lease), 'delivery-lost')
    assert.equal(text(group.lease()), '0@2 0@3')
  })

  test(`${mode}: a marker applies while the group is paused, loses to a seek, and ends without its group`, () => {
    const group = new TestGroup(mode, [3])
    stage(group, A, group.lease(1))
    group.alter({ paused: true })
    mark(group, A, true)
    group.alter({ paused: false })
    const second = group.lease(1)
    assert.equal(text(second), '0@1')
    stage(group, B, second)
    group.seek(0, 0)
    group.shard.advance(LEASE_MS)
    mark(group, B, true)
    const third = group.lease()
    assert.equal(text(third), '0@0 0@1 0@2')
    stage(group, { ...A, serial: 3 }, third)
    group.shard.send({ kind: 'deleteTopic', topicId: 't' })
    mark(group, { ...A, serial: 3 }, true)
    assert.deepEqual(openSerials(group), [])
  })
}

test('a late stage is refused, and a late marker leaves the next transaction open', () => {
  const group = new TestGroup('queue', [1])
  const lease = group.lease()
  mark(group, A, false)
  assert.equal(stage(group, A, lease), 'transaction-ended')
  stage(group, { ...A, serial: 2 }, lease)
  mark(group, A, true)
  assert.deepEqual([openSerials(group), group.state.running], [[2], 1])
})

test('the rest of a delivery is lost if an operator has taken one of its records', () => {
  const group = new TestGroup('queue', [2])
  const lease = group.lease()
  group.send({ kind: 'act', request: 'p', action: 'park', runs: [[0, 0, 1]] })
  assert.equal(stage(group, A, lease), 'delivery-lost')
})

test('an ordered delivery is acknowledged in order, and across its gaps', () => {
  const group = new TestGroup('ordered', [9])
  group.logs[0]!.sparse = { from: 0, offsets: [0, 4, 8] }
  const lease = group.lease()
  assert.equal(stage(group, A, lease, [[0, 4, 1]]), 'invalid-field')
  stage(group, A, lease, [[0, 0, 1]])
  mark(group, A, true)
  assert.equal(group.state.partitions[0]!.next, 4)
  assert.deepEqual(group.settle(lease, ALL_DONE).lost, [])
})

test('the partition of a member that has left gets its next owner only after the marker', () => {
  for (const isCommit of [true, false]) {
    const group = new TestGroup('ordered', [5])
    const { fence } = group.join('a')[0]!
    assert.equal(stage(group, A, fence + 1, [[0, 0, 2]]), 'delivery-lost')
    assert.equal(stage(group, A, fence, [[0, 0, 2]]), undefined)
    group.leave('a')
    assert.deepEqual(group.join('b'), [])
    mark(group, A, isCommit)
    assert.deepEqual(pluck(group.owned('b'), 'nextOffset'), [isCommit ? 2 : 0])
  }
})

test('a member that gave up on its transaction neither parks its input nor acknowledges it again in a longer batch', () => {
  const group = new TestGroup('ordered', [5], { maxAttempts: 1 })
  const { fence } = group.join('a')[0]!
  stage(group, A, fence, [[0, 0, 1]])
  group.commit('a', { failed: [{ partition: 0, offset: 0, fence }] })
  const again = group.owned('a')[0]!.fence
  assert.equal(stage(group, B, again, [[0, 0, 3]]), 'transaction-busy')
  mark(group, A, true)
  assert.equal(stage(group, B, again, [[0, 0, 3]]), 'delivery-lost')
  assert.deepEqual([group.parked, stage(group, B, again, [[0, 1, 2]])], [[], undefined])
})

function store(
  group: TestGroup,
  transaction: TransactionRef,
  offset: number,
  more: Partial<StoreCommand> = {},
  metadata?: string,
) {
  const topics = [{ topicId: 't', partitions: 1, offsets: [{ partition: 0, offset, metadata }] }]
  const { name } = group.state
  return group.shard.send({
    kind: 'store',
    name,
    member: '',
    generation: -1,
    topics,
    mayCreate: true,
    transaction,
    ...more,
  })
}

function joinClassic({ shard, state: { name } }: TestGroup, member: string): void {
  const profile = { clientId: '', clientHost: '', sessionMs: 10_000, rebalanceMs: 10_000, topicIds: ['t'] }
  const protocols = [['range', '']] as const
  shard.send({
    kind: 'classicJoin',
    name,
    member,
    ...profile,
    protocolType: 'consumer',
    protocols,
    isNew: true,
    mayCreate: true,
  })
}

const offsetOf = ({ state }: Pick<TestGroup, 'state'>) => [
  state.partitions[0]!.next,
  state.partitions[0]!.stagedCount,
]

test('Kafka: a member of the generation stages offsets, and the marker resolves them during a rebalance', () => {
  for (const isCommit of [true, false]) {
    const group = new TestGroup('ordered', [9])
    joinClassic(group, 'a')
    group.shard.advance(10_000)
    assert.deepEqual(store(group, A, 3, { member: 'a', generation: 0 }), { rejected: 'ILLEGAL_GENERATION' })
    for (const offset of [3, 5]) store(group, A, offset, { member: 'a', generation: 1 })
    joinClassic(group, 'b')
    assert.deepEqual(offsetOf(group), [0, 1])
    mark(group, A, isCommit)
    assert.deepEqual(offsetOf(group), [isCommit ? 5 : 0, 0])
    assert.equal(errorOf(store(group, A, 7)), 'transaction-ended')
  }
})

test('Kafka: the last marker wins, but not over a seek or in a new group with the same name', () => {
  const group = new TestGroup('ordered', [9])
  group.seek(0, 4)
  store(group, A, 2)
  store(group, B, 6)
  mark(group, A, true)
  assert.deepEqual([offsetOf(group), group.tryLease()], [[2, 1], { why: 'held-back' }])
  mark(group, B, true)
  const [third, fourth] = [
    { ...A, serial: 3 },
    { ...A, serial: 4 },
  ]
  store(group, third, 8)
  assert.deepEqual(offsetOf(group), [6, 1])
  group.seek(0, 1)
  mark(group, third, true)
  assert.deepEqual(offsetOf(group), [1, 0])
  store(group, fourth, 8)
  group.send({ kind: 'delete' })
  group.shard.send(createCommand(group.state.name, { request: 'again' }))
  mark(group, fourth, true)
  assert.deepEqual(offsetOf({ state: group.shard.machine.find('t', group.state.name)! }), [0, 0])
})

test('Kafka: the offsets of a transaction are bounded', () => {
  const group = new TestGroup('ordered', [9])
  const { transactionBytes, offsetMetadataChars } = KAFKA_GROUP_LIMITS
  const metadata = 'x'.repeat(offsetMetadataChars)
  const offsets = Array.from({ length: transactionBytes / offsetMetadataChars }, (_, partition) => ({
    partition,
    offset: 1,
    metadata,
  }))
  const topics = [{ topicId: group.state.topicId, partitions: offsets.length, offsets }]
  assert.deepEqual(store(group, A, 1, { topics }), { rejected: 'INVALID_COMMIT_OFFSET_SIZE' })
  assert.deepEqual(openSerials(group), [])
})

/** Workers and members stall, give up, leave and repeat themselves. Returns the inputs of the committed transactions. */
function copyAtRandom(random: Random, group: TestGroup): string[] {
  const inputs: { from: Lease | number; runs: readonly RecordRun[] }[] = []
  const open: { transaction: TransactionRef; runs: readonly RecordRun[] }[] = []
  const copied: string[] = []
  const hasMembers = group.state.mode === 'ordered' && random.chance(0.5)
  const take = (): void => {
    if (!hasMembers) {
      const lease = group.tryLease(1 + random.integer(3))
      if (!('why' in lease)) inputs.push({ from: lease, runs: lease.runs })
      return
    }
    const name = random.pick(['a', 'b'])
    if (random.chance(0.2)) group.leave(name)
    for (const { partition, nextOffset, fence } of group.join(name)) {
      const count = Math.min(1 + random.integer(3), group.logs[partition]!.end - nextOffset)
      if (count > 0) inputs.push({ from: fence, runs: [[partition, nextOffset, count]] })
    }
  }
  for (let serial = 1; serial <= 2_000 && copied.length < 12; serial++) {
    take()
    const { from, runs } = random.pick(inputs.slice(-4))
    const transaction = { producerId: 1 + (serial % 100), serial }
    if (stage(group, transaction, from, runs) === undefined) open.push({ transaction, runs })
    if (random.chance(0.3) && typeof from !== 'number') group.settle(from, ALL_FAILED)
    if (random.chance(0.2)) group.shard.advance(LEASE_MS)
    for (const ending of random.chance(0.4) || serial % 50 === 0 ? open.splice(0) : []) {
      const isCommit = random.chance(0.6)
      mark(group, ending.transaction, isCommit)
      if (isCommit) copied.push(...recordsInRuns(ending.runs).map((id) => text([id])))
    }
  }
  return copied
}

test('each input is acknowledged by exactly one committed transaction, whatever its workers do @long', () => {
  const all = upTo(12).map((index) => `${index % 2}@${index >> 1}`)
  for (let seed = 1; seed <= 40; seed++) {
    const random = new Random(seed)
    const shard = new TestShard(() =>
      random.chance(0.1) ? random.pick(['index', 'checkpoint'] as const) : undefined,
    )
    const group = new TestGroup(random.pick(GROUP_MODES), [6, 6], { maxAttempts: null }, shard)
    assert.deepEqual(copyAtRandom(random, group).sort(), all.toSorted(), `seed ${seed}`)
  }
})

for (const mode of GROUP_MODES) {
  test(`${mode}: records that a worker gives back while they are staged come again right after an abort`, () => {
    for (const isCommit of [true, false]) {
      const group = new TestGroup(mode, [2])
      const lease = group.lease()
      stage(group, A, lease)
      group.settle(lease, { release: lease.runs })
      mark(group, A, isCommit)
      group.logs[0]!.end = 3
      const again = group.lease()
      assert.equal(text(again), isCommit ? '0@2' : '0@0 0@1 0@2')
      assert.deepEqual(new Set(again.attempts), new Set([1]))
    }
  })
}

/** An ordered group with three records, and a member that owns them. */
function withMember() {
  const group = new TestGroup('ordered', [3])
  group.send({ kind: 'join', member: 'm', instance: 'i' })
  return { group, partition: group.state.partitions[0]! }
}

test('a member acknowledges a batch once, although its first record has vanished', () => {
  const { group, partition } = withMember()
  group.send({ kind: 'skip', gaps: [[0, 0, 1]] })
  assert.equal(stage(group, A, partition.fence, [[0, 0, 3]]), undefined)
  mark(group, A, true)
  assert.equal(partition.next, 3)
  assert.equal(stage(group, B, partition.fence, [[0, 0, 3]]), 'delivery-lost')
})

test('a member that gives back a record which its transaction has finished gets a new fence, and loses no attempt', () => {
  const { group, partition } = withMember()
  const { fence } = partition
  stage(group, A, fence, [[0, 0, 2]])
  mark(group, A, true)
  group.send({ kind: 'commit', member: 'm', failed: [{ partition: 0, offset: 0, fence }] })
  assert.deepEqual([partition.fence > fence, partition.next, partition.attempts], [true, 2, 0])
})

function recover({ shard }: TestGroup, nextOffset: number): void {
  shard.send({ kind: 'recover', topics: [{ topicId: 't', ends: [{ partition: 0, nextOffset }] }] })
}

for (const mode of GROUP_MODES)
  test(`${mode}: after a recovery, the marker still decides about the staged records that have survived`, () => {
    for (const [end, isCommit, expected] of [
      [3, true, '0@2'],
      [1, true, '0@1 0@2'],
      [1, false, '0@0 0@1 0@2'],
    ] as const) {
      const group = new TestGroup(mode, [3])
      stage(group, A, group.lease(2))
      recover(group, end)
      group.shard.advance(LEASE_MS)
      group.logs[0]!.end = 1
      assert.ok('why' in group.tryLease())
      mark(group, A, isCommit)
      group.logs[0]!.end = 3
      assert.equal(text(group.lease()), expected)
    }
  })

test('a recovery does not revive a staged ack that has lost to a seek', () => {
  const group = new TestGroup('ordered', [3])
  stage(group, A, group.lease(2))
  group.seek(0, 0)
  recover(group, 3)
  mark(group, A, true)
  assert.equal(group.state.partitions[0]!.next, 0)
})

test('an offset that was staged before a recovery skips no new records', () => {
  const group = new TestGroup('ordered', [9])
  store(group, A, 7)
  recover(group, 2)
  mark(group, A, true)
  assert.equal(group.state.partitions[0]!.next, 2)
})

for (const mode of GROUP_MODES)
  test(`${mode}: an operator cannot park a staged record, which would become a dead letter although it is done`, () => {
    const group = new TestGroup(mode, [1])
    stage(group, A, group.lease())
    const result = group.send({ kind: 'act', request: 'p', action: 'park', runs: [[0, 0, 1]] })
    assert.deepEqual([result, group.parked], [{ changed: 0 }, []])
  })
