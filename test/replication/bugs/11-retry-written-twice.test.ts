import assert from 'node:assert/strict'
import { test } from 'node:test'
import { producer } from '../entries.ts'
import { assertStored, cutPower, openFixture, paxosOf } from './fixture.ts'

/*
 * redpanda #3039, #3038, #5355: an idempotent producer retried after a timeout, and its records were stored twice. This
 * test kills the leader at each step between storing and responding.
 */
test('bug 11: a retry with the same sequence number is stored once, whenever the leader dies during the first attempt', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic } = fixture
  const values: string[] = []
  for (const delayMs of [0, 5, 10, 20]) {
    const value = `after ${delayMs} ms`
    const idempotency = producer('till', 1, values.length)
    values.push(value)
    const leader = cluster.leaderOf(topic)
    const [client] = cluster.others(leader)
    const before = paxosOf(fixture, leader).lastSlot
    const first = cluster.append(client!, topic, value, { idempotency }).then(
      () => undefined,
      () => undefined,
    )
    await cluster.until(() => assert.ok(paxosOf(fixture, leader).lastSlot > before))
    await cluster.pass(delayMs)
    await cluster.kill(leader)
    const retry = await cluster.finish(cluster.append(client!, topic, value, { idempotency }))
    assert.equal(retry.baseOffset, values.length - 1)
    await cluster.finish(first)
    await cluster.open(leader)
    await cluster.allReady()
    await assertStored(fixture, values)
  }
})

test('bug 11: deduplication state survives a power cut on all brokers', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic, leader } = fixture
  const send = (value: string, seq: number) =>
    cluster.finish(cluster.append(leader, topic, value, { idempotency: producer('till', 1, seq) }))
  await send('a', 0)
  await send('b', 1)
  await cutPower(fixture)
  const again = await send('b', 1)
  assert.deepEqual([again.baseOffset, again.duplicate], [1, true])
  await send('c', 2)
  await assertStored(fixture, ['a', 'b', 'c'])
})
