import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertStored, cutPower, openFixture } from './fixture.ts'

/*
 * nats-server #7564: writes were acknowledged before they were synced, and a power cut on all nodes lost 14 % of them.
 * The mutants M2 and M10 of test/sim are this bug; here it is whole brokers.
 */
test('bug 1: nothing is acknowledged while the disks of a majority have not synced it', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic, leader, followers } = fixture
  for (const id of [leader, followers[0]]) cluster.disk(id).journal.pause()
  let isAcknowledged = false
  const append = cluster.append(leader, topic, 'waits').then(() => (isAcknowledged = true))
  await cluster.pass(1_500)
  assert.equal(isAcknowledged, false)
  cluster.disk(followers[0]).journal.resume()
  await cluster.finish(append)
  cluster.disk(leader).journal.resume()
})

test('bug 1: what was acknowledged survives a power cut on all brokers at once', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic, leader } = fixture
  const values = Array.from({ length: 20 }, (_, place) => `value ${place}`)
  for (const value of values) await cluster.finish(cluster.append(leader, topic, value))
  await cutPower(fixture)
  await assertStored(fixture, values)
})

test('bug 1: at every power cut in the middle of a load each acknowledged record is there afterwards', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic } = fixture
  const acknowledged: string[] = []
  for (let round = 0; round < 5; round++) {
    const id = cluster.ids[round % 3]!
    const appends = Array.from({ length: 10 }, (_, place) => `round ${round} value ${place}`).map((value) =>
      cluster.append(id, topic, value).then(
        () => acknowledged.push(value),
        () => undefined,
      ),
    )
    void Promise.all(appends)
    // Each round is cut a little later: before, among and after the acknowledgements.
    await cluster.pass(5 * round)
    await cutPower(fixture)
    // A read behind a later append sees all that was stored before; one at once may see a prefix only.
    const { leader } = await cluster.finish(cluster.append(1, topic, `mark ${round}`))
    const stored = await cluster.finish(cluster.read(leader, topic))
    assert.deepEqual(
      acknowledged.filter((value) => !stored.includes(value)),
      [],
    )
    assert.equal(new Set(stored).size, stored.length, 'Nothing is stored twice.')
  }
  assert.ok(acknowledged.length > 0, 'Some cut came after an acknowledgement.')
})
