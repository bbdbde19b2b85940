import assert from 'node:assert/strict'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { fetchFrom, produceTo, recordBatch } from '../support/record-batches.ts'
import { client, cluster } from '../support/topic-cluster.ts'
import { appendUndecided } from './undecided.ts'
import { test } from '../../../support/runner/tiers.ts'

const timed = (...timestamps: number[]) => recordBatch(timestamps.map((timestamp) => ({ timestamp })))

/** The offset and the timestamp, or the error. */
async function listed(
  name: string,
  timestamp: number,
  { isolationLevel = 0, at = client, version = 11 } = {},
) {
  const { topics } = await at.call(
    'ListOffsets',
    { isolationLevel, topics: [{ name, partitions: [{ timestamp }] }] },
    version,
  )
  const found = topics[0]!.partitions[0]!
  if (found.errorCode === 0) return [found.offset, found.timestamp]
  assert.equal(found.offset, -1)
  return found.errorCode
}

test('ListOffsets finds a record inside its batch by its own timestamp, and no match is -1 @long', async () => {
  const topic = await cluster.topic('timed')
  assert.deepEqual(await listed('timed', -3), [-1, -1])
  await produceTo(client, topic, timed(100, 300, 200))
  await produceTo(client, topic, timed(50, 900, 900, 400))
  const expected = new Map([
    [0, [0, 100]],
    [150, [1, 300]],
    [200, [1, 300]],
    [301, [4, 900]],
    [901, [-1, -1]],
    [2 ** 62, [-1, -1]],
    [-1, [7, -1]],
    [-2, [0, -1]],
    [-3, [4, 900]],
    [-4, [0, -1]],
    [-5, [-1, -1]],
    [-6, [-1, -1]],
  ])
  for (const broker of [0, 1, 2]) {
    const at = await cluster.connect(broker)
    for (const [timestamp, found] of expected)
      assert.deepEqual(await listed('timed', timestamp, { at }), found)
  }
  for (let version = 1; version <= 11; version++)
    assert.deepEqual(await listed('timed', 150, { version }), [1, 300])
  assert.equal(await listed('timed', -7), KAFKA_ERROR.UNSUPPORTED_VERSION)
  assert.equal(await listed('missing', -1), KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION)
})

test('with read_committed, ListOffsets never goes beyond the stable offset', async () => {
  const topic = await cluster.topic('unstable', 1, {
    kafkaSettings: `message.timestamp.after.max.ms=${2 ** 50}`,
  })
  await produceTo(client, topic, timed(100))
  const open = await appendUndecided(topic, ['x'])
  await produceTo(client, topic, timed(2 ** 50))
  const both = (timestamp: number) =>
    Promise.all([1, 0].map((isolationLevel) => listed('unstable', timestamp, { isolationLevel })))
  assert.deepEqual(await both(-1), [
    [1, -1],
    [3, -1],
  ])
  assert.deepEqual(await both(2 ** 49), [
    [-1, -1],
    [2, 2 ** 50],
  ])
  assert.deepEqual(await both(-3), [
    [0, 100],
    [2, 2 ** 50],
  ])
  const { topics } = await client.call('OffsetForLeaderEpoch', {
    topics: [{ topic: 'unstable', partitions: [{ leaderEpoch: 0 }] }],
  })
  assert.deepEqual(
    { ...topics[0]!.partitions[0] },
    { errorCode: 0, partition: 0, leaderEpoch: 0, endOffset: 3 },
  )
  await open.abort()
})

test('DeleteRecords cuts inside a batch, and no Fetch returns what it has removed', async () => {
  const topic = await cluster.topic('cut')
  await cluster.topic('uncut', 1, { cleanup: 'compact' })
  await produceTo(client, topic, recordBatch(['a', 'b', 'c', 'd']))
  const cut = async (offset: number, name = 'cut') => {
    const { topics } = await client.call('DeleteRecords', { topics: [{ name, partitions: [{ offset }] }] })
    const { errorCode, lowWatermark } = topics[0]!.partitions[0]!
    return [errorCode, lowWatermark]
  }
  assert.deepEqual(await cut(2), [0, 2])
  assert.deepEqual(await cut(1), [0, 2])
  assert.deepEqual(await listed('cut', -2), [2, -1])
  const { values, logStartOffset } = (await fetchFrom(client, topic, [2]))[0]!
  assert.deepEqual([values, logStartOffset], [['c', 'd'], 2])
  assert.equal((await fetchFrom(client, topic, [1]))[0]!.errorCode, KAFKA_ERROR.OFFSET_OUT_OF_RANGE)
  for (const offset of [5, -2]) assert.deepEqual(await cut(offset), [KAFKA_ERROR.OFFSET_OUT_OF_RANGE, -1])
  assert.deepEqual(await cut(-1), [0, 4])
  assert.deepEqual(await cut(0, 'uncut'), [KAFKA_ERROR.POLICY_VIOLATION, -1])
})
