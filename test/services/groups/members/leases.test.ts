import assert from 'node:assert/strict'
import { Client, LEASE_MS, withMembers } from './with-members.ts'
import { test } from '../../../support/runner/tiers.ts'

const FIRST = ['assigned 0@0']
const BOTH = [...FIRST, 'assigned 1@0']

test('a silent client loses its partition before another gets it, and rejoins when it wakes up', async (t) => {
  const { cluster, join, expect, far, describe } = await withMembers(t)
  const a = await join('a', FIRST)
  const b = await join('b', [], far)
  a.silentMs = () => LEASE_MS / 2
  await expect(a, ['revoked 0 lease'], LEASE_MS)
  assert.deepEqual(
    (await describe()).members.map(({ heardMs }) => heardMs > LEASE_MS / 2),
    [true, false],
  )
  await expect(b, FIRST, 500)
  await cluster.finish(b.end('leave'))
  assert.deepEqual((await describe()).members, [])
  a.silentMs = () => 0
  await expect(a, FIRST, LEASE_MS / 3)
})

test('a coordinator that is cut off renews nothing, and its successor keeps the live members @long', async (t) => {
  const { cluster, join, expect, leader } = await withMembers(t)
  const a = await join('a', FIRST, leader)
  const b = await join('b', [])
  cluster.isolate(leader)
  await cluster.refused(a.commit({ positions: [{ ...a.claim(), nextOffset: 1 }] }), 'outcome-unknown')
  await expect(a, ['revoked 0 unconfirmed', 'ended outcome-unknown'])
  await expect(b, FIRST, 2 * LEASE_MS)
})

for (const isRebalanced of [false, true])
  test(`a client that misses \`${isRebalanced ? 'revoking' : 'revoked'}\` from a cut-off broker stops before the next owner starts @long`, async (t) => {
    const { cluster, join, expect, near, far } = await withMembers(t, { partitions: 2 })
    const a = await join('a', BOTH)
    await cluster.pass(100)
    cluster.isolate(near)
    const b = isRebalanced ? await join('b', [], far) : undefined
    await expect(a, ['revoked 0 unconfirmed', 'revoked 1 unconfirmed'], LEASE_MS)
    const next = b ?? (await join('b', [], far))
    // The client's last frame may have come just before `revoked`.
    await cluster.pass(LEASE_MS / 2)
    assert.deepEqual(next.events, [])
    await expect(next, BOTH, LEASE_MS / 4)
  })

test('a broker that reaches the coordinator again releases nothing while its client may have missed `revoked` @long', async (t) => {
  const { cluster, join, expect } = await withMembers(t)
  const a = await join('a', FIRST)
  cluster.clock.standStill(LEASE_MS)
  await expect(a, ['revoked 0 unconfirmed'])
  await cluster.pass(LEASE_MS / 2 - 100)
  assert.deepEqual(a.events, [])
  await expect(a, FIRST, LEASE_MS / 2)
})

test('the partitions of a client whose connection has ended move after one lease @long', async (t) => {
  const { cluster, join, expect, far } = await withMembers(t)
  const b = await join('b', FIRST)
  const a = await join('a', [], far)
  await cluster.finish(b.end('detach'))
  await cluster.pass(LEASE_MS / 2)
  assert.deepEqual(a.events, [])
  await expect(a, FIRST, LEASE_MS / 2 + 200)
})

test('the shortest lease and a commit survive a coordinator that falls silent just before its reply @long', async (t) => {
  const { cluster, join, leader, describe } = await withMembers(t)
  const a = await join('a', FIRST)
  await cluster.pass(3_300)
  cluster.isolate(leader)
  assert.deepEqual(await cluster.finish(a.commit({ positions: [{ ...a.claim(), nextOffset: 2 }] })), [])
  await cluster.pass(LEASE_MS + 500)
  assert.deepEqual(a.events, [])
  assert.equal((await describe()).partitions[0]?.nextOffset, 2)
})

test('a pause of all brokers removes no member, and the owner continues under a new fence @long', async (t) => {
  const { cluster, join, expect, coordinator } = await withMembers(t)
  const a = await join('a', FIRST)
  await join('b', [])
  const memberIds = () =>
    [...coordinator.leadership.machine.groups()[0]!.members.values()].map(({ id }) => id)
  const before = memberIds()
  cluster.clock.standStill(3 * LEASE_MS)
  await expect(a, ['revoked 0 unconfirmed', 'assigned 0@0'], LEASE_MS)
  assert.deepEqual(memberIds(), before)
})

test('a lease that is shortened below the age of the last heartbeat disturbs no live member @long', async (t) => {
  const { cluster, join, alter } = await withMembers(t, { leaseMs: 30_000 })
  const a = await join('a', FIRST)
  await cluster.pass(6_000)
  await alter({ config: { leaseMs: LEASE_MS } })
  await cluster.pass(6_000)
  assert.deepEqual([a.events, a.config], [[], { paused: false, leaseMs: LEASE_MS, timeoutMs: null }])
})

test('a replaced instance outlives the late join of a dead client, but not that of a live one @long', async (t) => {
  const { cluster, join, expect, far } = await withMembers(t, { leaseMs: 18_000 })
  const first = await join('a', FIRST)
  const diedAtMs = cluster.clock.nowMs()
  const dead = await join('a', FIRST, far)
  dead.silentMs = () => cluster.clock.nowMs() - diedAtMs
  await expect(first, ['revoked 0 fenced'])
  // This join makes the broker renew for the dead client long after any request could be late.
  await cluster.pass(8_000)
  await cluster.finish((await join('b', [], far)).end('leave'))
  await expect(first, FIRST, 19_000)
  await join('a', FIRST, far)
  await expect(first, ['revoked 0 fenced', 'ended member-fenced'], 7_000)
})

test('a heartbeat gets no reply while an earlier entry, which may start a deadline, is undecided @long', async (t) => {
  const { cluster, coordinator } = await withMembers(t)
  cluster.network.loses = (_from, _to, _group, { kind }) => kind === 'accepted'
  t.mock.method(coordinator.leadership, 'confirm', () => Promise.resolve())
  const order: string[] = []
  const entry = coordinator.leadership.submit({ kind: 'tick' }).then(() => order.push('entry'))
  await cluster.pass(20)
  const reply = coordinator.members
    .heartbeat({ broker: 1, coordinator: undefined, waitMs: 0, members: [] })
    .then(() => order.push('reply'))
  await cluster.pass(20)
  cluster.network.loses = () => false
  await cluster.finish(Promise.all([entry, reply]))
  assert.deepEqual(order, ['entry', 'reply'])
})

test('joining members share heartbeats, and idle ones cost one request per broker every 10 s and no entry @long', async (t) => {
  const { cluster, ref, coordinator, describe } = await withMembers(t, { leaseMs: 30_000 })
  const { mock } = t.mock.method(coordinator.members, 'heartbeat')
  const count = 300
  for (let index = 0; index < count; index++) {
    void cluster
      .services(1 + (index % 3))
      .groups.join(ref, `m${index}`, new Client())
      .then((member) => member.start())
    await cluster.pass(5)
  }
  await cluster.pass(1_000)
  const listed = mock.calls.reduce((sum, call) => sum + call.arguments[0].members.length, 0)
  assert.ok(
    mock.callCount() < count && listed < 20 * count,
    `${mock.callCount()} heartbeats listed ${listed} members.`,
  )
  mock.resetCalls()
  const { appliedSlot } = coordinator.leadership
  await cluster.pass(30_000)
  assert.deepEqual([mock.callCount(), coordinator.leadership.appliedSlot], [9, appliedSlot])
  assert.equal((await describe()).members.length, count)
})
