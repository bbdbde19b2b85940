import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DamagedStoreError } from '../../../src/replication/storage/storage-errors.ts'
import { flipText, putFlipped, recordsOf } from '../../support/flip.ts'
import { assertStored, cutPower, electedAmong, openFixture, paxosOf } from './fixture.ts'

/*
 * nats-server #7549 and #7556: bit flips on a minority destroyed the majority's data. A damaged node could become the
 * leader, and it deleted data that it considered orphaned.
 */
test('bug 2: a bit flip in an entry on the leader loses no data and is repaired from the followers', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic, leader } = fixture
  const values = ['first', 'second', 'third']
  for (const value of values) await cluster.finish(cluster.append(leader, topic, value))
  // Act before the entry is indexed, so that recovery reads the damaged entry and must not vote with it.
  await cluster.kill(leader)
  await flipText(cluster.disk(leader).journal, 'second')
  await cluster.open(leader)
  await cluster.allReady()
  await cluster.until(() => assert.equal(paxosOf(fixture, leader).damagedCount, 0))
  await cluster.until(() => assert.equal(paxosOf(fixture, leader).commit, 3))
  await assertStored(fixture, values)
  await cutPower(fixture)
  await assertStored(fixture, values)
})

test('bug 2: bit flips in a different entry on every broker lose no data', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic, leader } = fixture
  const values = ['first', 'second', 'third']
  for (const value of values) await cluster.finish(cluster.append(leader, topic, value))
  await cluster.pass(1_000)
  for (const [place, id] of cluster.ids.entries()) {
    await cluster.kill(id)
    await flipText(cluster.disk(id).journal, values[place]!)
  }
  for (const id of cluster.ids) await cluster.open(id)
  await cluster.allReady()
  for (const id of cluster.ids) {
    const { damagedCount } = await cluster.finish(cluster.broker(id).store.scrub(Infinity))
    assert.equal(damagedCount, 1)
    await cluster.until(() => assert.equal(cluster.broker(id).node.registry.repairedCount, 1))
  }
  await assertStored(fixture, values)
})

test('bug 2: a broker that may have lost promises does not start, keeps its data, and does not affect the others', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic, leader } = fixture
  for (const value of ['a', 'b', 'c']) await cluster.finish(cluster.append(leader, topic, value))
  await cluster.kill(leader)
  const { journal, index } = cluster.disk(leader)
  // Damage the header of the newest record. Without an index, its contents cannot be reconstructed.
  await putFlipped(journal, (await recordsOf(journal)).at(-1)!, 12)
  const rows = await index.scan({ from: Buffer.from([0]), below: Buffer.from([255]), countMax: 100_000 })
  await index.batch(
    rows.map((row) => ({ type: 'del', key: row.key })),
    { sync: true },
  )
  const { length } = await recordsOf(journal)
  await assert.rejects(async () => {
    const broker = await cluster.open(leader)
    await cluster.until(() => assert.fail(`Broker ${broker.id} runs.`), { withinMs: 500 })
  }, DamagedStoreError)
  assert.equal((await recordsOf(journal)).length, length, 'Its data is still there.')
  await cluster.kill(leader)
  await electedAmong(fixture, fixture.followers, 5_000)
  await assertStored(fixture, ['a', 'b', 'c'])
  await cluster.finish(cluster.append(fixture.followers[0], topic, 'd'))
  await assertStored(fixture, ['a', 'b', 'c', 'd'])
})
