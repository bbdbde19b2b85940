import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'

import { OwnWritesLog } from '../../../src/services/log/own-writes.ts'
import { highWatermark, withTopic } from '../../replication/with-topic.ts'

/** A cut-off follower that has record 0, and has acknowledged record 1 without learning of its commit. */
async function behindItsReceipt(t: TestContext) {
  const { cluster, topic, leader, follower } = await withTopic(t)
  await cluster.finish(cluster.append(leader, topic, 'a'))
  await cluster.until(() => assert.equal(highWatermark(cluster, follower, topic), 1))
  cluster.isolate(follower)
  const near = cluster.services(follower).log
  const log = new OwnWritesLog({
    append: async () => ({ recordCount: 1, appendedAtMs: 0, ...(await cluster.append(leader, topic, 'b')) }),
    trim: (...args) => cluster.services(leader).log.trim(...args),
    read: (call) => near.read(call),
    resolve: (...args) => near.resolve(...args),
  })
  const terms = { idempotency: undefined, expectedOffset: undefined, acks: 'majority' } as const
  await cluster.finish(log.append({ topic, partition: 0, records: [], ...terms }))
  const bounds = { recordsMax: 10, bytesMax: 1_000, waitMs: 0, signal: undefined }
  const read = async (fromOffset: number, isFollowing = false) => {
    const result = await log.read({ topic, partition: 0, fromOffset, isFollowing, ...bounds })
    return { offsets: result.batches.map(({ baseOffset }) => baseOffset), end: result.highWatermark }
  }
  return { cluster, topic, log, read, follower }
}

test('a follower asks the leader for what it acknowledged, except for a subscription', async (t) => {
  const { cluster, topic, log, read } = await behindItsReceipt(t)
  cluster.network.healAll()
  const asked = Promise.all([read(0), read(0, true), log.resolve(topic, 0, { kind: 'latest' })])
  assert.deepEqual(await cluster.finish(asked), [{ offsets: [0, 1], end: 2 }, { offsets: [0], end: 1 }, 2])
})

test('without a leader it serves what it has, and never claims that this is all', async (t) => {
  const { cluster, topic, log, read } = await behindItsReceipt(t)
  assert.deepEqual(await cluster.finish(read(0), { withinMs: 20_000 }), { offsets: [0], end: 2 })
  await cluster.refused(read(1), 'replica-behind')
  await cluster.refused(log.resolve(topic, 0, { kind: 'latest' }), 'replica-behind')
})

test('a trim that it acknowledged holds at once', async (t) => {
  const { cluster, topic, log, read } = await behindItsReceipt(t)
  await cluster.finish(log.trim(topic, 0, 1))
  assert.equal(await cluster.finish(log.resolve(topic, 0, { kind: 'earliest' })), 1)
  await cluster.refused(read(0), 'offset-trimmed')
})

test('a linearizable read still needs a majority, although the follower has its own writes', async (t) => {
  const { cluster, topic, log, follower } = await behindItsReceipt(t)
  cluster.network.healAll()
  await cluster.until(() => assert.equal(highWatermark(cluster, follower, topic), 2))
  cluster.isolate(follower)
  const reading = log.resolve(topic, 0, { kind: 'latest' }, { consistency: 'linearizable' })
  await assert.rejects(cluster.finish(reading, { withinMs: 60_000 }), { code: /^no-(?:leader|quorum)$/ })
})
