import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TestCluster } from '../../support/cluster.ts'
import { assertStored, electedAmong, openFixture } from './fixture.ts'

/*
 * LevelDB 1.20 (db_impl.cc): after one failed write, such as ENOSPC, later synced writes were acknowledged but lost at
 * the next start. In Synod, a process stops writing after the first write error.
 */
test('bug 4: after a write error a broker acknowledges nothing, and a restart recovers all acknowledged records', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic, leader, followers } = fixture
  await cluster.finish(cluster.append(leader, topic, 'before'))
  const failed = cluster.broker(leader)
  const { journal } = cluster.disk(leader)
  journal.breakWith(Object.assign(new Error('No space left on device'), { code: 'ENOSPC' }))
  const tried = (value: string) => void cluster.append(leader, topic, value).catch(() => undefined)
  tried('into the full disk')
  await spin(cluster, () => failed.failures.length > 0)
  assert.match(String(failed.failures[0]), /No space left/)
  // The disk has space again, as in the LevelDB bug. This process must not use it.
  journal.breakWith(undefined)
  const { durableLsn } = failed.store
  const { batchCount } = journal
  tried('after the error')
  await spin(cluster, () => false)
  assert.equal(failed.store.durableLsn, durableLsn, 'Nothing becomes durable after the error.')
  assert.equal(journal.batchCount, batchCount, 'Nothing is written after the error.')
  await cluster.kill(leader)
  await electedAmong(fixture, followers, 5_000)
  await cluster.finish(cluster.append(followers[0], topic, 'after'))
  await cluster.open(leader)
  await cluster.allReady()
  const stored = await cluster.finish(cluster.read(followers[0], topic))
  assert.equal(stored[0], 'before')
  assert.equal(stored.at(-1), 'after')
  await assertStored(fixture, stored)
})

/** Advances time briefly, or until the condition holds. `until` would throw the broker's expected failure. */
async function spin({ clock }: TestCluster, hasHappened: () => boolean): Promise<void> {
  for (let turn = 0; turn < 200 && !hasHappened(); turn++) {
    clock.advance(1)
    await new Promise((resolve) => setImmediate(resolve))
  }
}
