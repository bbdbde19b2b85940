import assert from 'node:assert/strict'
import fc from 'fast-check'
import { memberView } from '../../../../src/services/groups/machine/queries.ts'
import { pluck, upTo } from '../../../support/lists.ts'
import { errorOf, LEASE_MS, TestGroup, TestShard, text } from './test-shard.ts'
import { test } from '../../../support/runner/tiers.ts'

test('a new member gets a partition when its owner has released it', () => {
  const group = new TestGroup('ordered', [9, 9])
  const [kept, moved] = group.join('a')
  group.join('b')
  group.shard.at += 1_000
  assert.deepEqual(pluck(group.owned('a'), 'releaseInMs'), [undefined, 29_000])
  group.commit('a', { positions: [{ ...moved!, nextOffset: 4 }], release: [moved!] })
  assert.deepEqual(group.owned('a'), [kept])
  assert.equal(group.owned('b')[0]!.nextOffset, 4)
  assert.deepEqual(group.commit('a', { positions: [kept!, { ...moved!, nextOffset: 5 }] }), [1])
})

test('a request to release is withdrawn when the other member leaves', () => {
  const group = new TestGroup('ordered', [9, 9])
  const owned = group.join('a')
  group.join('b')
  group.leave('b')
  assert.deepEqual(group.owned('a'), owned)
  assert.equal(group.shard.machine.nextDeadline, undefined)
})

for (const isExpired of [false, true])
  test(`a lowered leaseMs does not hurry the handover from ${isExpired ? 'an expired' : 'a silent'} member`, () => {
    const group = new TestGroup('ordered', [9, 9])
    group.join('a')
    group.alter({ config: { leaseMs: 5_000 } })
    group.join('b')
    if (isExpired) group.leave('a', 'expired')
    group.shard.advance(LEASE_MS - 1)
    assert.deepEqual(group.owners.b, [])
    group.shard.advance(1)
    assert.deepEqual(group.owners.b, isExpired ? [0, 1] : [1])
  })

test('a removed member commits nothing, and blocks its partitions until its lease ends or it leaves', () => {
  const group = new TestGroup('ordered', [9])
  const positions = group.join('a')
  group.join('b')
  group.send({ kind: 'leave', members: [{ member: 'a', instance: 'a' }], why: 'removed', silentMs: 10_000 })
  assert.deepEqual(group.commit('a', { positions }), [0])
  group.shard.advance(19_999)
  assert.deepEqual(group.owners, { b: [] })
  group.shard.advance(1)
  assert.deepEqual(group.owners, { b: [0] })

  group.leave('b', 'removed')
  assert.deepEqual(group.join('c'), [])
  group.leave('b')
  assert.deepEqual(group.owners, { c: [0] })
})

test('a new instance takes over, and late commands of the former one have no effect', () => {
  const group = new TestGroup('ordered', [9])
  const old = group.join('a', 'old')
  const owned = group.join('a', 'new')
  assert.deepEqual(group.commit('a', { release: old }), [0])
  assert.equal(errorOf(group.send({ kind: 'join', member: 'a', instance: 'old' })), 'member-fenced')
  group.leave('a', 'left', 'old')
  assert.deepEqual(group.join('a', 'new'), owned)
  assert.equal(memberView(group.state, { member: 'a', instance: 'old' }, 0), 'fenced')
  group.leave('a', 'expired', 'new')
  assert.equal(memberView(group.state, { member: 'a', instance: 'old' }, 0), 'gone')
})

test('only a seek moves a position back, and it fences earlier reads', () => {
  const group = new TestGroup('ordered', [9])
  const claim = group.join('a')[0]!
  for (const nextOffset of [5, 3]) group.commit('a', { positions: [{ ...claim, nextOffset, logStart: 2 }] })
  assert.deepEqual([group.owned('a')[0]!.nextOffset, group.state.lost], [5, 2])
  group.seek(0, 2)
  assert.deepEqual(group.commit('a', { positions: [{ ...claim, nextOffset: 6 }] }), [0])
  const { nextOffset, cause, seekFence, fence } = group.owned('a')[0]!
  assert.deepEqual([nextOffset, cause, seekFence], [2, 'seek', fence])
})

test('a failure counts once, backs off from the second attempt on, and parks at the last', () => {
  const group = new TestGroup('ordered', [9], { maxAttempts: 3 })
  group.join('a')
  const fail = () => {
    const failed = [{ ...group.owned('a')[0]!, offset: 4 }]
    assert.deepEqual([group.commit('a', { failed }), group.commit('a', { failed })], [[], [0]])
    const { nextOffset, attempt, isBackingOff } = group.owned('a')[0]!
    return { nextOffset, attempt, isBackingOff }
  }
  assert.deepEqual(fail(), { nextOffset: 4, attempt: 2, isBackingOff: false })
  assert.deepEqual(fail(), { nextOffset: 4, attempt: 3, isBackingOff: true })
  group.shard.advance(1_250)
  assert.equal(group.owned('a')[0]!.isBackingOff, false)
  assert.deepEqual(fail(), { nextOffset: 5, attempt: 1, isBackingOff: false })
  assert.equal(
    errorOf(group.send({ kind: 'act', request: 'u', action: 'replay', runs: [[0, 4, 1]] })),
    'invalid-field',
  )
  assert.equal(text(group.parked), '0@4')
})

test('a failure neither postpones a handover nor cancels a release in the same commit', () => {
  const group = new TestGroup('ordered', [9, 9])
  const first = group.join('a')[1]!
  group.join('b')
  group.shard.advance(1_000)
  group.commit('a', { failed: [{ ...first, offset: 0 }] })
  const second = group.owned('a')[1]!
  assert.equal(second.releaseInMs, 29_000)
  group.commit('a', { failed: [{ ...second, offset: 0 }], release: [second] })
  assert.deepEqual(group.owners, { a: [0], b: [1] })
})

test('a rebalance ends even and moves as few partitions as possible, in any order of releases @long', () => {
  const toggles = fc.array(fc.constantFrom('a', 'b', 'c', 'd', 'e'), { minLength: 4 })
  fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 17 }),
      toggles,
      fc.infiniteStream(fc.nat()),
      (count, names, choices) => {
        const group = new TestGroup('ordered', upTo(count), {}, new TestShard(() => undefined))
        for (const name of names) {
          const movesBefore = group.state.counters.moves
          const left = group.owners[name]
          if (left === undefined) group.join(name)
          else group.leave(name)
          // Each member releases what it was asked for at first, because a withdrawal may not reach it in time.
          const requested = group.state.partitions.filter(({ releaseBy }) => releaseBy !== undefined)
          while (requested.length > 0) {
            const { owner, index, fence } = requested.splice(choices.next().value % requested.length, 1)[0]!
            group.commit(owner!, { release: [{ partition: index, fence }] })
            assert.deepEqual(
              pluck(
                group.state.partitions.filter(({ releaseBy }) => releaseBy !== undefined),
                'index',
              ),
              pluck(requested, 'index'),
            )
          }
          const loads = pluck(Object.values(group.owners), 'length')
          if (loads.length === 0) continue
          assert.equal(
            loads.reduce((a, b) => a + b),
            count,
          )
          assert.ok(Math.max(...loads) - Math.min(...loads) <= 1)
          assert.equal(
            group.state.counters.moves - movesBefore,
            left?.length ?? Math.floor(count / loads.length),
          )
        }
      },
    ),
  )
})
