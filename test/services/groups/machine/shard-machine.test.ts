import assert from 'node:assert/strict'
import fc from 'fast-check'
import { CLUSTER_OWNER } from '../../../support/operator.ts'
import type { ShardCommand } from '../../../../src/services/groups/machine/commands.ts'
import { decodeEntry, encodeCommands } from '../../../../src/services/groups/machine/entry-codec.ts'
import { joinEntries, stampEntry } from '../../../../src/replication/shards/command-entries.ts'
import { recordsInRuns, toRuns } from '../../../../src/services/groups/machine/runs.ts'
import { ShardMachine } from '../../../../src/services/groups/machine/shard-machine.ts'
import { ENTRY_KIND } from '../../../../src/replication/replica/state-machine.ts'
import { IncompatibleVersionError } from '../../../../src/base/feature-level.ts'
import { pluck } from '../../../support/lists.ts'
import {
  accepted,
  ALL_FAILED,
  createCommand,
  entryOf,
  EPOCH_MS,
  errorOf,
  LEASE_MS,
  rowTexts,
  TestGroup,
  TestShard,
  text,
} from './test-shard.ts'
import { test } from '../../../support/runner/tiers.ts'

test('a create returns an existing group unchanged, and its late repetition does not undo a delete', () => {
  const shard = new TestShard()
  const create = createCommand('g', { partitions: 2, starts: [{ partition: 1, nextOffset: 7 }] })
  const { group } = accepted(shard.send(create))
  assert.deepEqual(pluck(group.positions, 'nextOffset'), [0, 7])
  assert.deepEqual(shard.send(create), { group, created: true })
  assert.deepEqual(shard.send(createCommand('g', { request: 'b', mode: 'queue' })), { group, created: false })
  shard.send({ kind: 'delete', group: group.id })
  assert.equal(errorOf(shard.send(create)), 'group-not-found')
  assert.ok(accepted(shard.send({ ...create, request: 'c' })).created)
  assert.equal(errorOf(shard.send({ kind: 'delete', group: group.id })), 'group-not-found')
})

test('a change applies once, and never over a later one', () => {
  const group = new TestGroup('queue', [1])
  const pause = { request: 'p', ifRevision: 1, paused: true }
  group.alter(pause)
  assert.deepEqual(group.tryLease(), { why: 'paused' })
  group.alter({ paused: false })
  assert.equal(group.alter(pause).group.revision, 3)
  assert.equal(errorOf(group.send({ ...pause, kind: 'alter', request: 'q' })), 'etag-mismatch')
  assert.equal(text(group.lease()), '0@0')
})

test('a refused command changes nothing', () => {
  const group = new TestGroup('queue', [1])
  const alter = { kind: 'alter', request: 'a', paused: true } as const
  const before = rowTexts(group.shard.machine.allRows())
  assert.equal(errorOf(group.send({ ...alter, config: { order: 'key' } })), 'invalid-config')
  assert.equal(errorOf(group.send({ ...alter, seek: [{ partition: 1, nextOffset: 0 }] })), 'invalid-field')
  assert.equal(errorOf(group.send({ kind: 'delete', ifRevision: 2 })), 'etag-mismatch')
  assert.equal(errorOf(group.send({ kind: 'join', member: 'a', instance: 'a' })), 'group-config-differs')
  assert.equal(errorOf(group.shard.send(createCommand('h', { config: { leaseMs: 1 } }))), 'invalid-config')
  assert.deepEqual(rowTexts(group.shard.machine.allRows()), before)
})

test('added partitions start at 0, and members get them at once', () => {
  const queue = new TestGroup('queue', [0])
  queue.logs.push({ partition: 1, start: 0, end: 1 })
  assert.equal(text(queue.lease()), '1@0')
  const ordered = new TestGroup('ordered', [0])
  ordered.join('a')
  for (const partitions of [3, 2]) ordered.send({ kind: 'grow', partitions })
  assert.deepEqual(ordered.owners, { a: [0, 1, 2] })
})

test('deleting a topic removes every row and deadline of its groups', () => {
  const queue = new TestGroup('queue', [99])
  const { shard } = queue
  const ordered = new TestGroup('ordered', [9, 9], {}, shard)
  const { id } = accepted(shard.send(createCommand('g0', { topicId: 'other' }))).group
  queue.lease(99)
  for (const member of ['a', 'b']) ordered.join(member)
  shard.send({ kind: 'deleteTopic', topicId: 't' })
  assert.deepEqual(pluck([...shard.last.changed], 'isDeleted'), [true, true])
  assert.equal(shard.machine.nextDeadline, undefined)
  shard.advance(LEASE_MS)
  assert.deepEqual(shard.machine.topicIds(), ['other'])
  assert.deepEqual(pluck([...shard.machine.allRows()], 'key').map(String), ['s', `g${id}`, `p${id}/0`])
})

test('a recovery keeps the retries below the end of the log, and moves members back to it', () => {
  const queue = new TestGroup('queue', [9])
  const ordered = new TestGroup('ordered', [9], {}, queue.shard)
  for (const limit of [1, 4]) queue.lease(limit)
  const { fence } = ordered.join('a')[0]!
  const commit = () => ordered.commit('a', { positions: [{ partition: 0, fence, nextOffset: 7 }] })
  commit()
  ordered.trim(0, 5)
  queue.shard.send({ kind: 'recover', topics: [{ topicId: 't', ends: [{ partition: 0, nextOffset: 2 }] }] })
  assert.deepEqual(queue.lease(4).attempts, [2, 2, 1, 1])
  assert.deepEqual(commit(), [0])
  assert.equal(ordered.owned('a')[0]!.nextOffset, 2)
})

test('after a recovery of its shard, a group does not repeat a lost revision', () => {
  const group = new TestGroup('queue', [1])
  group.shard.send({ kind: 'recover', topics: [{ topicId: 't', term: 'new' }] })
  assert.equal(group.state.revision, 1)
  group.shard.send({ kind: 'recover', topics: [] })
  assert.equal(group.alter({ paused: true }).group.revision, 100_002)
})

test('a term ends the leases of a group once, however many brokers announce it', () => {
  const queue = new TestGroup('queue', [1])
  const announce = () => queue.shard.send({ kind: 'recover', topics: [{ topicId: 't', term: 'new' }] })
  queue.lease()
  announce()
  const { attempts, seekFences } = queue.lease()
  announce()
  assert.deepEqual(
    [attempts, queue.state.running, seekFences],
    [[2], 1, [queue.state.partitions[0]!.seekFence]],
  )
})

test('shard time never moves back, and only consumers update usedAtMs', () => {
  const group = new TestGroup('queue', [1])
  group.shard.advance(9_000)
  group.alter({ paused: false })
  assert.equal(group.state.usedAtMs, EPOCH_MS)
  group.shard.at = 2_000
  assert.equal(group.lease().expiresAt, 9_000 + LEASE_MS)
  assert.equal(group.state.usedAtMs, EPOCH_MS + 2_000)
})

test('joined commands run in order, and each has its own result', () => {
  const remove = { kind: 'delete', group: 1 } as const
  const { results } = new ShardMachine().apply(entryOf([remove, createCommand('g'), remove]))
  assert.deepEqual(results.map(errorOf), ['group-not-found', undefined, undefined])
})

test('entries survive joining, stamping and decoding', () => {
  const topicId = fc.string({ unit: fc.constantFrom('a', '\n', '\0', '"', '€', '\ud800') })
  const lists = fc.array(
    fc.array(topicId.map((id): ShardCommand => ({ kind: 'deleteTopic', topicId: id }))),
    {
      minLength: 1,
    },
  )
  fc.assert(
    fc.property(lists, fc.maxSafeNat(), fc.maxSafeNat(), (parts, at, wallMs) => {
      const body = joinEntries(parts.map(encodeCommands))
      stampEntry(body, at, wallMs)
      assert.deepEqual(decodeEntry(new Uint8Array(body)), { at, wallMs, commands: parts.flat() })
    }),
  )
})

test('runs keep records and their order', () => {
  const records = fc.array(fc.record({ partition: fc.nat(1), offset: fc.nat(3) }))
  fc.assert(fc.property(records, (ids) => text(recordsInRuns(toRuns(ids))) === text(ids)))
})

test('an entry of a newer version stops the broker before it changes anything', () => {
  const machine = new ShardMachine()
  const { kind, body } = entryOf([createCommand('g')], 5)
  for (const tail of ['{"kind":"merge"}\n', '{"kind":"toString"}\n', 'null\n', '{\n', '{"kind":"tick"}'])
    assert.throws(
      () => machine.apply({ kind, body: Buffer.concat([body, Buffer.from(tail)]) }),
      IncompatibleVersionError,
    )
  assert.throws(() => machine.apply({ kind, body: Buffer.alloc(3) }), IncompatibleVersionError)
  assert.deepEqual(machine.apply({ kind: ENTRY_KIND.TRIM, body }).results, [])
  assert.deepEqual(machine.takeRows(), [])
})

const ODD_VALUES = [
  undefined,
  null,
  -1,
  0,
  1,
  0.5,
  1_001,
  2 ** 53 - 1,
  1e308,
  '',
  '\ud800',
  'x'.repeat(400),
  true,
  [],
  [null],
  { toString: 1 },
]

/** Copies of the value in which one part is replaced. */
function* corruptions(value: unknown): Generator {
  if (typeof value !== 'object' || value === null) return
  for (const [key, part] of Object.entries(value)) {
    if (key === 'kind') continue
    for (const odd of [...ODD_VALUES, ...corruptions(part)])
      yield Array.isArray(value) ? value.with(Number(key), odd) : { ...value, [key]: odd }
  }
}

for (const mode of ['queue', 'ordered'] as const)
  test(`no value in any field makes the machine throw or corrupts its rows (${mode}) @long`, () => {
    const subject = new TestGroup(mode, [9, 9], { maxAttempts: 1 })
    subject.settle(subject.lease(1), ALL_FAILED)
    const { delivery, runs } = subject.lease(3)
    const member = { member: 'a', instance: 'a' }
    subject.send({ kind: 'join', ...member })
    const to = { group: subject.state.id, request: 'x' }
    const claim = { partition: 0, fence: subject.state.partitions[0]!.fence }
    const failure = { offset: 1, delayMs: 1, reason: 'r' }
    const seek = [{ partition: 1, nextOffset: 1 }]
    const profile = {
      clientId: '',
      clientHost: '',
      sessionMs: 9_000,
      rebalanceMs: 1,
      protocolType: 'consumer',
    }
    const joins = { protocols: [['range', '']], topicIds: ['t'], isNew: true, mayCreate: true } as const
    const kafka = { name: 'k', ...member, generation: 1 }
    subject.shard.send({ kind: 'classicJoin', ...kafka, ...profile, ...joins })
    subject.shard.advance(1_000)
    const offsets = [{ partition: 1, offset: 1, metadata: 'm', leaderEpoch: 0 }]
    const topics = [{ topicId: 't', partitions: 2, offsets }]
    const commands: ShardCommand[] = [
      { kind: 'classicJoin', ...kafka, member: 'b', ...profile, ...joins },
      { kind: 'classicSync', ...kafka, assignments: [['a', '']] },
      { kind: 'classicLeave', name: 'k', members: [member] },
      { kind: 'store', name: 'new', member: '', generation: -1, topics, mayCreate: true },
      { kind: 'unstore', name: 'g0', topics: [{ topicId: 't', partitions: [1] }] },
      { kind: 'deleteKafkaGroup', name: 'k', groups: [1] },
      createCommand('h', {
        mode,
        config: { order: 'none', deadLetterTopic: 'd' },
        deadLetterOwner: CLUSTER_OWNER,
        partitions: 2,
        starts: seek,
      }),
      { ...to, kind: 'alter', ifRevision: 1, config: { leaseMs: 5_000, order: 'none' }, paused: true, seek },
      { ...to, kind: 'delete', ifRevision: 1 },
      { ...to, kind: 'grow', partitions: 3 },
      { ...to, kind: 'trim', logs: [{ partition: 1, start: 1 }] },
      {
        ...to,
        kind: 'lease',
        limit: 2,
        logs: [{ partition: 0, start: 0, end: 9, keys: { from: 1, hashes: [1] } }],
      },
      {
        ...to,
        kind: 'settle',
        delivery,
        runs,
        ack: [[1, 0, 1]],
        nack: [{ partition: 1, ...failure }],
        extend: true,
      },
      { ...to, kind: 'settle', delivery, runs, release: [[1, 2, 1]], ...ALL_FAILED },
      { ...to, kind: 'act', action: 'park', runs: [[0, 0, 1]] },
      { ...to, kind: 'stage', transaction: { producerId: 1, serial: 1 }, holder: 2, done: [[0, 0, 1]] },
      { kind: 'marker', transaction: { producerId: 1, serial: 1 }, isCommit: true },
      { ...to, kind: 'join', ...member },
      { ...to, kind: 'leave', members: [member], why: 'removed', silentMs: 1 },
      {
        ...to,
        kind: 'commit',
        member: 'a',
        positions: [{ ...claim, nextOffset: 1, logStart: 0 }],
        failed: [{ ...claim, ...failure }],
        release: [claim],
      },
    ]
    const rows = [...subject.shard.machine.allRows()]
    const machine = new ShardMachine()
    for (const command of commands.flatMap((each) => [...corruptions(each)] as ShardCommand[])) {
      machine.restore(rows)
      const { results, changed } = machine.apply(entryOf([command]))
      if (errorOf(results[0]!) !== undefined) {
        assert.equal(changed.size, 0)
        continue
      }
      const after = [...machine.allRows()]
      machine.restore(after)
      assert.deepEqual(rowTexts(machine.allRows()), rowTexts(after))
      machine.apply(entryOf([command], LEASE_MS))
    }
  })
