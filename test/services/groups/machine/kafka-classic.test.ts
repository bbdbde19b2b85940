import assert from 'node:assert/strict'
import type { StoreCommand } from '../../../../src/services/groups/machine/kafka/commands.ts'
import { kafkaOffsetsOf } from '../../../../src/services/groups/machine/kafka/views.ts'
import {
  KAFKA_GROUP_LIMITS,
  type ClassicJoin,
  type KafkaOffset,
} from '../../../../src/services/groups/port/kafka.ts'
import { accepted, ALL_DONE, errorOf, LEASE_MS, rowTexts, TestGroup, TestShard } from './test-shard.ts'
import { test } from '../../../support/runner/tiers.ts'

const GATHER_MS = 300
const REBALANCE_MS = 60_000
const TOOL = { member: '', generation: -1 }

/** The Kafka group 'g0' on the topic 't'. Each command returns the name of its rejection, if any. */
class TestKafkaGroup {
  readonly shard: TestShard
  readonly name: string

  constructor(shard = new TestShard(), name = 'g0') {
    this.shard = shard
    this.name = name
  }

  get state() {
    return this.shard.machine.kafka.groups.get(this.name)!
  }

  /** Such as 'syncing 2: a b', with the leader first. */
  get summary(): string {
    const { phase, generation, leader, members } = this.state
    const names = [...members.keys()].sort((a, b) => Number(b === leader) - Number(a === leader))
    return `${phase} ${generation}: ${names.join(' ')}`
  }

  get offsets(): string {
    const offsets = kafkaOffsetsOf(this.shard.machine.find('t', this.name)!)
    return offsets
      .map(({ partition, offset, metadata = '' }) => `${partition}@${offset}${metadata}`)
      .join(' ')
  }

  join(member: string, more: Partial<ClassicJoin> = {}) {
    return rejectionOf(
      this.shard.send({
        kind: 'classicJoin',
        name: this.name,
        member,
        isNew: this.state?.members.has(member) !== true,
        clientId: 'test',
        clientHost: '/',
        sessionMs: 10_000,
        rebalanceMs: REBALANCE_MS,
        protocolType: 'consumer',
        protocols: [['range', '']],
        topicIds: ['t'],
        mayCreate: true,
        ...more,
      }),
    )
  }

  sync(member = this.state.leader, assignment = 'AA==') {
    const { name, generation, members } = this.state
    const assignments = Array.from(members.keys(), (each) => [each, assignment] as const)
    return rejectionOf(this.shard.send({ kind: 'classicSync', name, member, generation, assignments }))
  }

  start(members: Record<string, Partial<ClassicJoin>>): this {
    for (const [member, more] of Object.entries(members)) assert.equal(this.join(member, more), undefined)
    this.shard.advance(GATHER_MS)
    assert.equal(this.sync(), undefined)
    return this
  }

  leave(member: string): void {
    this.shard.send({ kind: 'classicLeave', name: this.name, members: [{ member }] })
  }

  store(offsets: readonly KafkaOffset[], more: Partial<StoreCommand> = {}) {
    const topics = [{ topicId: 't', partitions: 2, offsets }]
    return rejectionOf(
      this.shard.send({ kind: 'store', name: this.name, ...TOOL, topics, mayCreate: true, ...more }),
    )
  }
}

function rejectionOf(result: object): unknown {
  return 'rejected' in result ? result.rejected : errorOf(result)
}

const protocols = (...names: string[]) => ({ protocols: names.map((name) => [name, ''] as const) })

test('members that start together share the first generation, and a repeated join changes nothing', () => {
  const group = new TestKafkaGroup()
  group.join('a')
  group.shard.advance(GATHER_MS - 1)
  group.join('b')
  group.shard.advance(GATHER_MS - 1)
  assert.equal(group.summary, 'joining 0: a b')
  group.shard.advance(1)
  group.sync('b')
  assert.equal(group.summary, 'syncing 1: a b')
  group.sync('a')
  group.join('a', { isNew: true })
  group.join('b')
  assert.equal(group.summary, 'stable 1: a b')
})

test('the leader, or a member with other metadata, begins a round that ends when all have joined', () => {
  const group = new TestKafkaGroup().start({ a: {}, b: {} })
  group.join('a')
  assert.equal(group.summary, 'joining 1: a b')
  group.join('b')
  group.sync()
  group.join('b', { protocols: [['range', 'AQ==']] })
  assert.equal(group.summary, 'joining 2: a b')
})

test('the rebalance timeout removes absent members, but no static one, and a leader that does not assign', () => {
  const group = new TestKafkaGroup().start({ a: {}, b: { instance: 'pod' } })
  group.join('c')
  group.shard.advance(REBALANCE_MS - 1)
  assert.equal(group.summary, 'joining 1: a b c')
  group.shard.advance(1)
  assert.equal(group.summary, 'syncing 2: c b')
  assert.equal(group.join('a', { isNew: false }), 'UNKNOWN_MEMBER_ID')
  group.shard.advance(REBALANCE_MS)
  group.shard.advance(REBALANCE_MS)
  assert.equal(group.summary, 'joining 2: b')
  group.join('b', { instance: 'pod' })
  assert.equal(group.summary, 'syncing 3: b')
})

test('a static member takes its place without a round, unless its topics differ or the leader is assigning', () => {
  const instance = 'pod'
  const group = new TestKafkaGroup().start({ a: { instance }, b: {} })
  group.join('a2', { instance, protocols: [['range', 'AQ==']] })
  assert.deepEqual([group.summary, group.state.members.get('a2')!.assignment], ['stable 1: a2 b', 'AA=='])
  assert.equal(group.join('a', { instance, isNew: false }), 'FENCED_INSTANCE_ID')
  group.join('a3', { instance, topicIds: ['t', 'u'] })
  group.join('b')
  assert.equal(group.summary, 'syncing 2: a3 b')
  group.join('a4', { instance, topicIds: ['t', 'u'] })
  assert.equal(group.summary, 'joining 2: a4 b')
})

test('the members vote among the protocols that all support', () => {
  const group = new TestKafkaGroup().start({
    a: protocols('own', 'range', 'sticky'),
    b: protocols('sticky', 'range'),
    c: protocols('sticky', 'range'),
  })
  assert.equal(group.state.classicProtocol, 'sticky')
  assert.equal(group.join('d', protocols('own')), 'INCONSISTENT_GROUP_PROTOCOL')
  assert.equal(group.join('d', { protocolType: 'connect' }), 'INCONSISTENT_GROUP_PROTOCOL')
  assert.equal(group.summary, 'stable 1: a b c')
})

test('an empty group goes away, unless it has offsets, and then with the last of them', () => {
  const shard = new TestShard()
  const [idle, used] = ['idle', 'used'].map((name) => new TestKafkaGroup(shard, name).start({ a: {} }))
  used!.store([{ partition: 0, offset: 1 }], { member: 'a', generation: 1 })
  for (const group of [idle!, used!]) group.leave('a')
  assert.equal(idle!.summary, 'stable 2: ')
  shard.advance(60_000)
  assert.deepEqual(
    [[...shard.machine.kafka.groups.keys()], shard.machine.nextDeadline],
    [['used'], undefined],
  )
  shard.send({ kind: 'unstore', name: 'used', topics: [{ topicId: 't', partitions: [0] }] })
  assert.equal(rowTexts(shard.machine.allRows()).length, 1)
})

test('without the right to create groups, neither a join nor a commit begins one', () => {
  const group = new TestKafkaGroup()
  assert.equal(group.join('a', { mayCreate: false }), 'GROUP_ID_NOT_FOUND')
  assert.equal(group.store([{ partition: 0, offset: 1 }], { mayCreate: false }), 'group-not-found')
  assert.deepEqual(group.shard.machine.groups(), [])
})

test('a trim keeps a stored offset and its metadata, and gives none to a partition without one', () => {
  const group = new TestKafkaGroup()
  group.store([{ partition: 0, offset: 2, metadata: 'x' }])
  const own = group.shard.machine.find('t', 'g0')!
  const logs = [0, 1].map((partition) => ({ partition, start: 5 }))
  group.shard.send({ kind: 'trim', group: own.id, logs })
  assert.deepEqual([group.offsets, own.lost], ['0@2x', 3])
  group.store([{ partition: 1, offset: 1 }])
  group.store([{ partition: 0, offset: -1 }])
  assert.equal(group.offsets, '1@1')
})

test('Kafka’s members wait until other workers have let go, and hold the topic until the last one leaves', () => {
  const other = new TestGroup('ordered', [9, 9])
  const kafka = new TestKafkaGroup(other.shard)
  const lease = other.lease(2)
  const [owned] = other.join('worker')
  assert.equal(kafka.store([{ partition: 1, offset: 1 }]), 'UNKNOWN_MEMBER_ID')
  kafka.join('a')
  assert.equal(other.owned('worker')[0]!.releaseInMs, LEASE_MS)
  other.commit('worker', { release: [{ partition: 1, fence: owned!.fence }] })
  other.shard.advance(GATHER_MS)
  assert.equal(kafka.summary, 'joining 0: a')
  other.settle(lease, ALL_DONE)
  other.shard.advance(GATHER_MS)
  kafka.sync()
  assert.deepEqual([kafka.summary, kafka.offsets, other.owners], ['stable 1: a', '0@2 1@0', { worker: [] }])

  kafka.store([{ partition: 1, offset: 7 }], { member: 'a', generation: 1 })
  kafka.leave('a')
  assert.deepEqual(
    other.owned('worker').map(({ nextOffset }) => nextOffset),
    [2, 7],
  )
  other.leave('worker')
  kafka.join('b')
  assert.deepEqual(other.tryLease(), { why: 'owned-by-members' })
})

test('a seek takes the members’ places, so that they ask for the new offsets', () => {
  const other = new TestGroup('ordered', [9, 9])
  const kafka = new TestKafkaGroup(other.shard).start({ a: {}, b: { topicIds: ['u'] } })
  other.seek(0, 4)
  assert.equal(
    kafka.store([{ partition: 0, offset: 8 }], { member: 'a', generation: 1 }),
    'UNKNOWN_MEMBER_ID',
  )
  assert.deepEqual([kafka.summary, kafka.offsets], ['joining 1: b', '0@4 1@0'])
})

const RECOVERED = [{ topicId: 't', ends: [0, 1].map((partition) => ({ partition, nextOffset: 4 })) }]

test('a recovery takes the members’ places, so that they store no offset of a lost record', () => {
  const { shard } = new TestGroup('ordered', [9, 9])
  const kafka = new TestKafkaGroup(shard).start({ a: {} })
  shard.send({ kind: 'recover', topics: RECOVERED })
  assert.equal(
    kafka.store([{ partition: 0, offset: 8 }], { member: 'a', generation: 1 }),
    'UNKNOWN_MEMBER_ID',
  )
})

test('a recovery keeps the metadata of a surviving offset, and stores none where a consumer had none', () => {
  const { shard, state } = new TestGroup('ordered', [9, 9])
  new TestKafkaGroup(shard).store([
    { partition: 0, offset: 4, metadata: 'note' },
    { partition: 1, offset: -1 },
  ])
  shard.send({ kind: 'recover', topics: RECOVERED })
  assert.deepEqual([state.partitions[0]!.metadata, state.partitions[1]!.isUnset], ['note', true])
})

test('a commit that moves back, or that meets a delivery, is a seek for other workers', () => {
  const other = new TestGroup('ordered', [9, 0])
  const kafka = new TestKafkaGroup(other.shard)
  const lease = other.lease(5)
  kafka.store([{ partition: 0, offset: 1 }])
  assert.equal(other.settle(lease, ALL_DONE).settled, 0)
  const { seekFence } = other.state.partitions[0]!
  kafka.store([{ partition: 0, offset: 3 }])
  assert.equal(other.state.partitions[0]!.seekFence, seekFence)
  kafka.store([{ partition: 0, offset: 2 }])
  assert.ok(other.state.partitions[0]!.seekFence > seekFence)
})

test('large groups fill neither their own limit nor the shard’s reserve, and free their bytes when they go @long', () => {
  const shard = new TestShard(() => undefined)
  const large = { protocols: [['range', 'A'.repeat(KAFKA_GROUP_LIMITS.memberBytes - 1_000)]] } as const
  const groups = Array.from({ length: 9 }, (_, index) => new TestKafkaGroup(shard, `large-${index}`))
  const sizes = groups.map((group) => {
    let size = 0
    while (group.join(`m${size}`, large) === undefined) size++
    return size
  })
  assert.deepEqual(sizes, [6, 6, 6, 6, 6, 6, 6, 6, 0])
  const small = new TestKafkaGroup(shard, 'small').start({ a: {} })
  const commit = (metadata: string, partitions = 1_000) => {
    const offsets = Array.from({ length: partitions }, (_, partition) => ({ partition, offset: 1, metadata }))
    return small.store([], { member: 'a', generation: 1, topics: [{ topicId: 't', partitions, offsets }] })
  }
  assert.deepEqual([commit('x'.repeat(200)), commit('x')], ['INVALID_COMMIT_OFFSET_SIZE', undefined])
  assert.equal(groups[0]!.sync(undefined, 'A'.repeat(10_000)), 'GROUP_MAX_SIZE_REACHED')
  groups[0]!.leave('m0')
  assert.equal(commit('x'.repeat(200)), undefined)
  accepted(shard.send({ kind: 'deleteTopic', topicId: 't' }))
  assert.equal(groups[8]!.join('m0', large), undefined)
})

test('an expiry spares a group that was used, joined or written by a transaction since the coordinator chose it', () => {
  const offsets = [{ partition: 0, offset: 1 }]
  const uses: Record<string, (group: TestKafkaGroup) => unknown> = {
    nothing: () => {},
    commit: (group) => group.store(offsets),
    join: (group) => group.join('a'),
    transaction: (group) => group.store(offsets, { transaction: { producerId: 1, serial: 1 } }),
  }
  for (const [name, use] of Object.entries(uses)) {
    const group = new TestKafkaGroup()
    const { shard } = group
    group.store(offsets)
    const groups = shard.machine.groups().map(({ id, usedAtMs }) => ({ id, usedAtMs }))
    shard.advance(10_000)
    use(group)
    shard.send({ kind: 'expire', groups })
    assert.equal(shard.machine.groups().length, name === 'nothing' ? 0 : 1, name)
  }
})
