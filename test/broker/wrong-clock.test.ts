import assert from 'node:assert/strict'
import type { Topic } from '../../src/base/topic.ts'
import { withTopic } from '../replication/with-topic.ts'
import { readAll, type TestCluster } from '../support/cluster.ts'
import { test } from '../support/runner/tiers.ts'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS

test('a leader whose clock is hours ahead deletes nothing that is new', async (t) => {
  const { cluster, topic } = await withTopic(t, {}, { retentionMs: HOUR_MS })
  for (const value of ['a', 'b', 'c']) await cluster.finish(cluster.append(1, topic, value))
  const leader = cluster.leaderOf(topic)
  const { group } = topic.partitions[0]!
  cluster.wallOffsetMs.set(leader, 2 * HOUR_MS)
  // Retention is looked at again when something is appended.
  await cluster.finish(cluster.append(1, topic, 'd'))
  await cluster.pass(5_000)
  cluster.wallOffsetMs.clear()
  await cluster.pass(5_000)
  for (const broker of cluster.brokers) assert.equal(broker.partition(group)?.logStart, 0)
  assert.deepEqual(await cluster.finish(cluster.read(2, topic)), ['a', 'b', 'c', 'd'])
})

test('a leader whose clock is ahead still deduplicates retries', async (t) => {
  const { cluster, topic } = await withTopic(t, {}, { dedupWindowMs: 10 * MINUTE_MS })
  const idempotency = { kind: 'key', key: 'order-7', fingerprint: new Uint8Array(32).fill(3) } as const
  const first = await cluster.finish(cluster.append(1, topic, 'paid', { idempotency }))
  cluster.wallOffsetMs.set(cluster.leaderOf(topic), 11 * MINUTE_MS)
  const retry = await cluster.finish(cluster.append(2, topic, 'paid', { idempotency }))
  assert.deepEqual([retry.baseOffset, retry.duplicate], [first.baseOffset, true])
})

test('heartbeats that a network failure has delayed do not look like a wrong clock', async (t) => {
  const { cluster } = await withTopic(t)
  const { transport, node, changes } = cluster.broker(1)
  const { handlers } = transport
  const deliver = handlers.onHeartbeat
  const buffered: Parameters<typeof deliver>[] = []
  handlers.onHeartbeat = (...heartbeat) => void buffered.push(heartbeat)
  await cluster.pass(4_000)
  // The oldest arrive, and then the connections are reset.
  for (const heartbeat of buffered.slice(0, 4)) deliver(...heartbeat)
  assert.equal(node.time.correctionMs, 0)
  await cluster.pass(2_500)
  assert.doesNotMatch(changes.join(), /clock/)
})

test('a broker that starts with a wrong clock is corrected, and logs the beginning and the end', async (t) => {
  const { cluster } = await withTopic(t)
  await cluster.stop(1)
  cluster.wallOffsetMs.set(1, HOUR_MS)
  const { changes, node } = await cluster.open(1)
  await cluster.allReady()
  assert.ok(Math.abs(node.time.correctionMs + HOUR_MS) < 2_000)
  cluster.wallOffsetMs.clear()
  await cluster.until(() =>
    assert.deepEqual(
      changes.filter((line) => line.includes('skew')),
      ['clock-skew began', 'clock-skew ended'],
    ),
  )
})

for (const errorMs of [HOUR_MS, -HOUR_MS])
  test(`a broker that starts with a clock error of ${errorMs} ms is corrected while another one is down`, async (t) => {
    const { cluster } = await withTopic(t)
    await cluster.pass(500)
    for (const id of [1, 3]) await cluster.kill(id)
    cluster.wallOffsetMs.set(1, errorMs)
    const { node } = await cluster.open(1)
    await cluster.allReady()
    await cluster.pass(500)
    assert.ok(Math.abs(node.time.correctionMs + errorMs) < 2_000)
    assert.equal(cluster.broker(2).node.time.correctionMs, 0)
  })

const YEAR_MS = 365 * 24 * HOUR_MS
const KEYED = { idempotency: { kind: 'key', key: 'k', fingerprint: new Uint8Array(32) } } as const

function setClocks(cluster: TestCluster, offsetMs: number): void {
  for (const id of cluster.ids) cluster.wallOffsetMs.set(id, offsetMs)
}

async function restartAll(cluster: TestCluster, offsetMs: number): Promise<void> {
  for (const id of cluster.ids) await cluster.stop(id)
  setClocks(cluster, offsetMs)
  for (const id of cluster.ids) await cluster.open(id)
  await cluster.allReady()
}

function leading(cluster: TestCluster, topic: Topic) {
  return cluster.broker(cluster.leaderOf(topic)).partition(topic.partitions[0]!.group)!
}

for (const offsetMs of [YEAR_MS, -YEAR_MS]) {
  const side = offsetMs > 0 ? 'ahead' : 'behind'

  test(`all clocks a year ${side} for seconds: records and idempotency keys are kept, and the jump is logged @long`, async (t) => {
    const { cluster, topic } = await withTopic(t, {}, { retentionMs: HOUR_MS })
    await cluster.finish(cluster.append(1, topic, 'a', KEYED))
    for (const each of [offsetMs, 0]) {
      setClocks(cluster, each)
      await cluster.pass(2_500)
      assert.ok((await cluster.finish(cluster.append(1, topic, 'a', KEYED))).duplicate)
    }
    assert.deepEqual(await cluster.finish(cluster.read(1, topic)), ['a'])
    assert.match(cluster.broker(1).warnings.join(), /jumped ahead by 365 days/)
  })

  test(`a restart with all clocks a year ${side} deletes nothing early, and dates, search and retention recover @long`, async (t) => {
    const { cluster, topic } = await withTopic(t, {}, { retentionMs: 30_000 })
    await cluster.finish(cluster.append(1, topic, 'before'))
    await restartAll(cluster, offsetMs)
    await cluster.finish(cluster.append(1, topic, 'during'))
    setClocks(cluster, 0)
    for (const value of ['after', 'last']) {
      await cluster.pass(1_000)
      await cluster.finish(cluster.append(1, topic, value))
    }
    await restartAll(cluster, 0)
    const partition = await cluster.until(() => leading(cluster, topic))
    await cluster.until(() => assert.equal(partition.highWatermark, 4))
    const { batches } = await cluster.finish(partition.read(readAll(topic)))
    const lastMs = batches[3]!.appendedAtMs
    assert.ok(Math.abs(lastMs - batches[0]!.appendedAtMs) < MINUTE_MS)
    assert.equal(await cluster.finish(partition.offsetAt(batches[0]!.appendedAtMs)), 0)
    assert.equal(await cluster.finish(partition.offsetAt(lastMs)), 3)
    await cluster.until(() => assert.equal(partition.logStart, 4), { withinMs: 2 * MINUTE_MS })
  })
}

test('records that expired while the broker was down are deleted once the clock has settled', async (t) => {
  const { cluster, topic } = await withTopic(t, { size: 1 }, { retentionMs: HOUR_MS })
  await cluster.finish(cluster.append(1, topic, 'a'))
  await restartAll(cluster, 2 * HOUR_MS)
  await cluster.pass(2_000)
  assert.equal(leading(cluster, topic).logStart, 0)
  cluster.clock.advance(5 * MINUTE_MS)
  await cluster.until(() => assert.equal(leading(cluster, topic).logStart, 1))
})

for (const offsetMs of [0, YEAR_MS]) {
  const clock = offsetMs === 0 ? 'right' : 'a year ahead'

  test(`after repeated restarts with the clock ${clock}, retention waits one period and then catches up @long`, async (t) => {
    const retentionMs = 6_000
    const { cluster, topic } = await withTopic(t, { size: 1 }, { retentionMs })
    for (let round = 0; round < 6; round++) {
      await cluster.finish(cluster.append(1, topic, 'a'))
      await cluster.pass(retentionMs / 2)
      await restartAll(cluster, round === 5 ? offsetMs : 0)
    }
    await cluster.pass(retentionMs / 2)
    await cluster.finish(cluster.append(1, topic, 'new'))
    // Whatever the clock shows, only a whole period since the start proves that the six records have expired.
    await cluster.pass(retentionMs / 2 - 1_000)
    assert.equal(leading(cluster, topic).logStart, 0)
    await cluster.pass(retentionMs / 2 + 500)
    assert.equal(leading(cluster, topic).logStart, 6, 'The new record has half a second left.')
  })
}
