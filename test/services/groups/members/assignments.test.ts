import assert from 'node:assert/strict'
import { Client, LEASE_MS, withMembers } from './with-members.ts'
import { test } from '../../../support/runner/tiers.ts'

const BOTH = ['assigned 0@0', 'assigned 1@0']

test('a partition moves when it is released, stays if the newcomer leaves, and is taken after a lease @long', async (t) => {
  const { cluster, join, expect, far } = await withMembers(t, { partitions: 2 })
  const a = await join('a', BOTH)
  const b = await join('b', [], far)
  await expect(a, ['revoking 1'])
  await cluster.finish(b.end('leave'))
  await expect(a, ['assigned 1@0'])

  const c = await join('c', [], far)
  await expect(a, ['revoking 1'])
  await cluster.finish(a.commit({ release: [a.claim(1)] }))
  await expect(a, ['revoked 1 released'])
  await expect(c, ['assigned 1@0'])
  await cluster.finish(c.end('leave'))
  await expect(a, ['assigned 1@0'])

  const d = await join('d', [], far)
  await cluster.pass(0.9 * LEASE_MS)
  await expect(a, ['revoking 1'], 0)
  await expect(a, ['revoked 1 lease'], 0.07 * LEASE_MS)
  await expect(d, ['assigned 1@0'], 1_000)
})

test('a failed record comes again at once, and then after a backoff @long', async (t) => {
  const { cluster, join, expect } = await withMembers(t)
  const a = await join('a', ['assigned 0@0'])
  const fail = (offset: number) => cluster.finish(a.commit({ failed: [{ ...a.claim(), offset }] }))
  await fail(2)
  await expect(a, ['revoked 0 failed', 'assigned 0@2'])
  await fail(2)
  await cluster.pass(900)
  await expect(a, ['revoked 0 failed'], 0)
  await expect(a, ['assigned 0@2'], 400)
  assert.equal(a.held.get(0)?.attempt, 3)
  // The failure of a committed record must not leave the client waiting.
  await fail(0)
  await expect(a, ['revoked 0 failed', 'assigned 0@2'])
})

test('a member follows a pause, a seek and added partitions @long', async (t) => {
  const { cluster, join, expect, alter } = await withMembers(t)
  const a = await join('a', ['assigned 0@0'])
  const { source, fence } = a.held.get(0)!
  await alter({ paused: true, seek: [{ partition: 0, nextOffset: 3 }] })
  await expect(a, ['revoked 0 seek', 'assigned 0@3'])
  assert.deepEqual(a.config, { paused: true, leaseMs: LEASE_MS, timeoutMs: null })
  assert.notEqual(a.held.get(0)?.source, source)
  assert.deepEqual(
    await cluster.finish(a.commit({ positions: [{ partition: 0, fence, nextOffset: 5 }] })),
    [0],
  )
  await cluster.finish(
    cluster.services(1).directory.alter('orders', { config: {}, partitions: 2 }, undefined),
  )
  await expect(a, ['assigned 1@0'], 500)
})

test('no commit passes the end of the log, and leaving finishes pending commits @long', async (t) => {
  const { cluster, join } = await withMembers(t)
  const a = await join('a', ['assigned 0@0'])
  const claim = a.claim()
  for (const commit of [
    { positions: [{ ...claim, nextOffset: 6 }] },
    { positions: [{ ...claim, nextOffset: 1, logStart: 6 }] },
    { failed: [{ ...claim, offset: 5 }] },
  ])
    await cluster.refused(a.commit(commit), 'offset-out-of-range')
  for (const nextOffset of [1, 5]) void a.commit({ positions: [{ ...claim, nextOffset }] })
  await cluster.finish(a.end('leave'))
  await join('b', ['assigned 0@5'])
})

test('removing a member frees its partitions long before the lease ends, and a live member rejoins @long', async (t) => {
  const { cluster, ref, groups, join, expect } = await withMembers(t, { leaseMs: 600_000 })
  const a = await join('a', ['assigned 0@0'])
  const b = await join('b', [])
  await cluster.refused(groups.removeMember(ref, 'c'), 'not-found')
  await cluster.finish(groups.removeMember(ref, 'a'))
  await expect(a, ['revoked 0 lease'])
  await expect(b, ['assigned 0@0'], 2_500)
  await cluster.finish(b.end('leave'))
  await expect(a, ['assigned 0@0'])
})

test('a member ends with its group, its topic or its broker, and cannot join a queue @long', async (t) => {
  const { cluster, ref, groups, join, expect, near, far } = await withMembers(t)
  const recreate = async (mode: 'queue' | 'ordered') => {
    await cluster.finish(groups.delete(ref, undefined))
    await cluster.finish(groups.create(ref, { mode, config: {}, starts: [] }))
  }
  const a = await join('a', ['assigned 0@0'])
  await recreate('queue')
  await expect(a, ['ended group-not-found'])
  await cluster.refused(groups.join(ref, 'a', new Client()), 'group-config-differs')
  await recreate('ordered')
  const b = await join('b', ['assigned 0@0'], far)
  const c = await join('c', [])
  await cluster.stop(near)
  await expect(c, ['ended draining'])
  await cluster.finish(cluster.services(far).directory.delete('orders', undefined))
  await expect(b, ['ended topic-deleted'], 500)
})
