import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertStored, cutPower, openFixture } from './fixture.ts'

/*
 * nats-server #7564: writes were acknowledged before they were synced, and a power cut on all nodes lost 14 % of them.
 * The mutants early-accepted and early-own-vote in test/sim/core have this bug. These tests use whole brokers.
 */
test('bug 1: a write is not acknowledged until a majority has synced it', async (t) => {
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

test('bug 1: acknowledged records survive a simultaneous power cut on all brokers', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic, leader } = fixture
  const values = Array.from({ length: 20 }, (_, place) => `value ${place}`)
  for (const value of values) await cluster.finish(cluster.append(leader, topic, value))
  await cutPower(fixture)
  await assertStored(fixture, values)
})

test('bug 1: acknowledged records survive a power cut at any moment under load', async (t) => {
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
    // Each round cuts the power a little later: before, between and after the acknowledgements.
    await cluster.pass(5 * round)
    await cutPower(fixture)
    // An immediate read may see only a prefix. A read after another append sees all earlier records.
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
