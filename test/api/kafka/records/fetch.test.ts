import assert from 'node:assert/strict'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { eventually, within } from '../../../support/eventually.ts'
import { pluck } from '../../../support/lists.ts'
import { fetchFrom, produceTo, recordBatch } from '../support/record-batches.ts'
import { client, cluster } from '../support/topic-cluster.ts'
import { appendUndecided } from './undecided.ts'
import { test } from '../../../support/runner/tiers.ts'

/** Longer than any test may take, so a Fetch that returns has not waited it out. */
const LONG = { maxWaitMs: 60_000 }
const SOON = { timeout: 30_000 }

test('a Fetch at any broker waits for the next record of any partition @long', SOON, async () => {
  const topic = await cluster.topic('waiting', 3)
  const readers = await Promise.all([0, 1, 2].map((broker) => cluster.connect(broker)))
  const offsets = [0, 0, 0]
  for (const partition of [2, 0, 2]) {
    const fetches = readers.map((reader) => fetchFrom(reader, topic, offsets, LONG))
    await produceTo(client, topic, recordBatch(['a']), partition)
    for (const partitions of await Promise.all(fetches))
      assert.deepEqual(pluck(partitions, 'values'), [[], [], []].with(partition, ['a'] as never))
    offsets[partition]!++
  }
})

test('a Fetch collects minBytes, or else returns what it has after maxWaitMs @long', SOON, async () => {
  const topic = await cluster.topic('min-bytes')
  const reader = await cluster.connect()
  const values = ['a', 'b', 'c'].map((letter) => letter.repeat(400))
  const fetching = fetchFrom(reader, topic, [0], { ...LONG, minBytes: 1_200 })
  for (const value of values) await produceTo(client, topic, recordBatch([value]))
  assert.deepEqual((await fetching)[0]!.values, values)
  assert.deepEqual(
    (await fetchFrom(reader, topic, [0], { maxWaitMs: 20, minBytes: 9_999 }))[0]!.values,
    values,
  )
})

test(
  'the first batch is sent whatever its size, and a Fetch that has reached a limit does not wait @long',
  SOON,
  async () => {
    const topic = await cluster.topic('limits', 2)
    for (const partition of [0, 0, 0, 1])
      await produceTo(client, topic, recordBatch(['x'.repeat(1_000)]), partition)
    const counts = async (offsets: number[], more: Parameters<typeof fetchFrom>[3]) => {
      const partitions = await fetchFrom(client, topic, offsets, { ...LONG, minBytes: 1_000_000, ...more })
      assert.deepEqual(pluck(partitions, 'highWatermark'), [3, 1])
      return partitions.map(({ values }) => values.length)
    }
    assert.deepEqual(await counts([0, 0], { maxBytes: 1 }), [1, 0])
    assert.deepEqual(await counts([0, 0], { partitionMaxBytes: 1 }), [1, 0])
    assert.deepEqual(await counts([3, 0], { partitionMaxBytes: 1, minBytes: 1 }), [0, 1])
    assert.deepEqual(await counts([0, 0], { partitionMaxBytes: 2_500 }), [2, 1])
    assert.deepEqual(await counts([0, 0], { maxBytes: 3_500 }), [2, 1])
  },
)

test('an error ends a Fetch at once, and concerns only its partition @long', SOON, async () => {
  const topic = await cluster.topic('errors', 2)
  await produceTo(client, topic, recordBatch(['a']))
  const { OFFSET_OUT_OF_RANGE, UNKNOWN_TOPIC_OR_PARTITION } = KAFKA_ERROR
  const outcomes = async (...offsets: number[]) =>
    (await fetchFrom(client, topic, offsets, LONG)).map(({ errorCode, highWatermark }) => [
      errorCode,
      highWatermark,
    ])
  for (const offset of [1, -1, 2 ** 62])
    assert.deepEqual(await outcomes(1, offset), [
      [0, 1],
      [OFFSET_OUT_OF_RANGE, -1],
    ])
  assert.deepEqual(await outcomes(1, 0, 0), [
    [0, 1],
    [0, 0],
    [UNKNOWN_TOPIC_OR_PARTITION, -1],
  ])
  assert.equal(
    (await client.call('Fetch', { sessionId: 7, sessionEpoch: 1 })).errorCode,
    KAFKA_ERROR.FETCH_SESSION_ID_NOT_FOUND,
  )
})

test('a broker that has not learned of a record yet does not call its offset out of range', async () => {
  const topic = await cluster.topic('lagging')
  const readers = await Promise.all([0, 1, 2].map((broker) => cluster.connect(broker)))
  for (let end = 1; end <= 20; end++) {
    await produceTo(readers[end % 3]!, topic, recordBatch(['a']))
    for (const [partition] of await Promise.all(readers.map((reader) => fetchFrom(reader, topic, [end]))))
      assert.deepEqual([partition!.errorCode, partition!.highWatermark], [0, end])
  }
})

test('a consumer gets past the gaps of compaction, also from inside one', async () => {
  const topic = await cluster.topic('compacted', 1, { cleanup: 'compact', compactWithinMs: 1_000 })
  await produceTo(
    client,
    topic,
    recordBatch(['a', 'b', 'a', 'c', 'c', 'a'].map((key) => ({ key, value: key }))),
  )
  const offsets = async (from: number) =>
    pluck((await fetchFrom(client, topic, [from]))[0]!.records, 'offset')
  await within(30_000, async () => assert.deepEqual(await offsets(0), [1, 4, 5]))
  assert.deepEqual(await offsets(2), [4, 5])
})

test(
  'read_committed ends at an open transaction, and a filler takes it past an aborted one',
  SOON,
  async () => {
    const topic = await cluster.topic('isolated')
    await produceTo(client, topic, recordBatch(['before']))
    const open = await appendUndecided(topic, ['x', 'y'])
    const view = async (offset: number, more: Parameters<typeof fetchFrom>[3], reader = client) => {
      const { values, records, lastStableOffset, highWatermark, abortedTransactions } = (
        await fetchFrom(reader, topic, [offset], more)
      )[0]!
      return [values, records.at(-1)?.offset, lastStableOffset, highWatermark, abortedTransactions]
    }
    assert.deepEqual(await view(0, { isolationLevel: 1 }), [['before'], 0, 1, 3, []])
    assert.deepEqual(await view(2, { isolationLevel: 1 }), [[], undefined, 1, 3, []])
    assert.deepEqual(await view(0, { isolationLevel: 0 }), [['before', 'x', 'y'], 2, 1, 3, null])
    const waiting = view(1, { ...LONG, isolationLevel: 1 }, await cluster.connect(1))
    await open.abort()
    assert.deepEqual(await waiting, [[], 2, 3, 3, []])
    assert.deepEqual(await view(0, { isolationLevel: 0 }), [['before', 'x', 'y'], 2, 3, 3, null])
  },
)

test('kafkajs reaches the end of a log that ends in a gap @long', SOON, async () => {
  const topic = await cluster.topic('ends-in-gap')
  await produceTo(client, topic, recordBatch(['a']))
  await (await appendUndecided(topic, ['x'])).abort()
  await produceTo(client, topic, recordBatch(['b']))
  await (await appendUndecided(topic, ['y', 'z'])).abort()
  const consumer = cluster.kafka().consumer({ groupId: 'gaps', maxWaitTimeInMs: 50 })
  const seen: string[] = []
  const reached: string[] = []
  consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload }) => void reached.push(payload.lastOffset))
  try {
    await consumer.subscribe({ topic: topic.name, fromBeginning: true })
    await consumer.run({
      eachMessage: async ({ message }) => void seen.push(`${message.offset} ${String(message.value)}`),
    })
    await eventually(() => assert.equal(reached.at(-1), '4'), { timeoutMs: 20_000 })
  } finally {
    await consumer.disconnect()
  }
  assert.deepEqual(seen, ['0 a', '2 b'])
})
