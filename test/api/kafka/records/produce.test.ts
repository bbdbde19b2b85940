import assert from 'node:assert/strict'
import kafkajs from 'kafkajs'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { eventually } from '../../../support/eventually.ts'
import { fetchFrom, GZIPPED, produceRequest, produceTo, recordBatch } from '../support/record-batches.ts'
import { client, cluster } from '../support/topic-cluster.ts'
import { JAVA_BATCHES, zstdBomb } from './samples.ts'
import { test } from '../../../support/runner/tiers.ts'

async function overHttp(path: string, init?: RequestInit) {
  const response = await fetch(`${cluster.url}/v1/topics/${path}`, init)
  if (!response.ok) assert.fail(await response.text())
  return (await response.json()) as { records: Record<string, unknown>[] }
}

test('each version of Produce stores a batch, and each version of Fetch returns it @long', async () => {
  const topic = await cluster.topic('versions')
  const values: string[] = []
  for (let version = 3; version <= 13; version++) {
    const request = { ...produceRequest(topic, recordBatch([`v${version}`])), acks: version % 2 ? 1 : -1 }
    const { errorCode, baseOffset } = (await client.call('Produce', request, version)).responses[0]!
      .partitionResponses[0]!
    assert.deepEqual([errorCode, baseOffset], [0, values.push(`v${version}`) - 1])
  }
  for (let version = 4; version <= 18; version++)
    assert.deepEqual((await fetchFrom(client, topic, [0], { version }))[0]!.values, values)
})

test('HTTP reads what kafkajs has produced, with every field @long', async () => {
  await cluster.topic('to-http')
  const producer = cluster.kafka().producer()
  await producer.connect()
  const messages = [
    { key: Buffer.from([0xff, 0]), value: '{"a":1}', timestamp: '1000', headers: { Trace: ['a', 'b'] } },
    { key: '', value: '', timestamp: '2000' },
    { key: null, value: null, timestamp: '3000' },
  ]
  await producer.send({ topic: 'to-http', messages, compression: kafkajs.CompressionTypes.GZIP })
  await producer.disconnect()
  const same = (offset: number) => ({
    topic: 'to-http',
    partition: 0,
    offset,
    timestamp: `1970-01-01T00:00:0${offset + 1}.000Z`,
  })
  assert.deepEqual((await overHttp('to-http/records?from=earliest&wait=10s')).records, [
    { ...same(0), keyBase64: '/wA=', value: { a: 1 }, headers: { Trace: 'a, b' } },
    { ...same(1), key: '', text: '' },
    { ...same(2) },
  ])
})

test('Kafka reads what HTTP has produced, and a record without a timestamp has the time of its append', async () => {
  const topic = await cluster.topic('from-http')
  const records = [
    { keyBase64: '/wA=', value: { a: 1 }, headers: { Trace: 'a' }, timestamp: '1970-01-01T00:00:01Z' },
    { key: '', text: '' },
    { key: 'k' },
  ]
  await overHttp('from-http/batches', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ records }),
  })
  const appendedAtMs = Date.parse(
    (await overHttp('from-http/records?from=earliest')).records[1]!['timestamp'] as string,
  )
  const appended = { timestamp: appendedAtMs, hasAppendTime: true, headers: [], isControl: false }
  assert.deepEqual((await fetchFrom(client, topic, [0]))[0]!.records, [
    {
      offset: 0,
      key: Buffer.from([0xff, 0]),
      value: Buffer.from('{"a":1}'),
      headers: [['Trace', Buffer.from('a')]],
      timestamp: 1_000,
      hasAppendTime: false,
      isControl: false,
    },
    { ...appended, offset: 1, key: Buffer.alloc(0), value: Buffer.alloc(0) },
    { ...appended, offset: 2, key: Buffer.from('k'), value: null },
  ])
})

test('a batch of 10,000 records gets consecutive offsets @long', async () => {
  const topic = await cluster.topic('long')
  const values = Array.from({ length: 10_000 }, (_, n) => String(n))
  assert.equal((await produceTo(client, topic, recordBatch(values))).baseOffset, 0)
  assert.deepEqual((await fetchFrom(client, topic, [1_500]))[0]!.values, values.slice(1_500))
})

test('pipelined requests keep their order at every broker, whatever each has to wait for', async () => {
  const topic = await cluster.topic('pipelined', 3)
  const zstd = Buffer.from(JAVA_BATCHES.zstd, 'base64')
  for (const partition of [0, 1, 2]) {
    const connection = await cluster.connect(partition)
    const send = async (batch: Buffer) => (await produceTo(connection, topic, batch)).baseOffset
    // The unknown topic makes the broker ask the controller first.
    const request = produceRequest(topic, recordBatch(['a']))
    request.topicData.unshift(...produceRequest({ name: 'missing', kafkaId: '' }, null).topicData)
    const offsets = await Promise.all([
      connection
        .call('Produce', request, 12)
        .then(({ responses }) => responses[1]!.partitionResponses[0]!.baseOffset),
      send(zstd),
      send(recordBatch(['b'])),
      send(recordBatch(['c'], GZIPPED)),
      send(recordBatch(['d'])),
    ])
    assert.deepEqual(
      offsets.map((offset) => offset - 7 * partition),
      [0, 1, 4, 5, 6],
    )
  }
})

test('a retried batch gets its original offset, and a wrong sequence or epoch stores nothing', async () => {
  const topic = await cluster.topic('idempotent')
  const send = async (epoch: number, seq: number) => {
    const { errorCode, baseOffset } = await produceTo(
      client,
      topic,
      recordBatch(['a', 'b'], { producer: { id: 2 ** 52, epoch, seq } }),
    )
    return [errorCode, baseOffset]
  }
  const outOfOrder = [KAFKA_ERROR.OUT_OF_ORDER_SEQUENCE_NUMBER, -1]
  // Its first batch may still be on its way.
  assert.deepEqual(await send(0, 2), [KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER, -1])
  for (let seq = 0; seq < 12; seq += 2) assert.deepEqual(await send(0, seq), [0, seq])
  assert.deepEqual(await send(0, 2), [0, 2])
  assert.deepEqual(await send(0, 0), outOfOrder)
  assert.deepEqual(await send(0, 14), outOfOrder)
  assert.deepEqual(await send(1, 0), [0, 12])
  assert.deepEqual(await send(0, 12), [KAFKA_ERROR.INVALID_PRODUCER_EPOCH, -1])
  assert.equal((await fetchFrom(client, topic, [0]))[0]!.highWatermark, 14)
})

test('timestamps beyond the bounds of a topic are refused, and so are records that decompress to too much @long', async () => {
  const HOUR_MS = 3_600_000
  let count = 0
  const codesWith = async (kafkaSettings: string | null, batches: Buffer[]) => {
    const topic = await cluster.topic(`guarded-${count++}`, 1, { kafkaSettings })
    const outcomes = await Promise.all(batches.map((batch) => produceTo(client, topic, batch)))
    return outcomes.map(({ errorCode }) => errorCode)
  }
  const timed = [-3, 0, 3].map((hours) =>
    recordBatch([{ timestamp: Date.now() }, { timestamp: Date.now() + hours * HOUR_MS }]),
  )
  const bad = KAFKA_ERROR.INVALID_TIMESTAMP
  assert.deepEqual(await codesWith(null, timed), [0, 0, bad])
  assert.deepEqual(await codesWith('message.timestamp.type=LogAppendTime', timed), [0, 0, 0])
  const bounds = `message.timestamp.difference.max.ms=${HOUR_MS} message.timestamp.after.max.ms=${4 * HOUR_MS}`
  assert.deepEqual(await codesWith(bounds, timed), [bad, 0, 0])
  const large = [recordBatch(['x'.repeat(101)], GZIPPED), recordBatch(['x'.repeat(100), 'y'], GZIPPED)]
  assert.deepEqual(await codesWith('max.decompressed.message.bytes=100', large), [
    KAFKA_ERROR.INVALID_RECORD,
    0,
  ])
})

test('each partition of a request has its own outcome, and an error has the offset -1', async () => {
  await cluster.topic('mixed', 2)
  const records = recordBatch(['a'])
  const partitionData = [
    { index: 0, records: Buffer.from(records).fill(0, 17, 21) },
    ...[1, 1, 2, -1].map((index) => ({ index, records })),
  ]
  const topicData = [
    { name: 'mixed', partitionData },
    ...['missing', '_synod.groups'].map((name) => ({ name, partitionData: [{ records }] })),
  ]
  const { responses } = await client.call('Produce', { acks: 1, topicData }, 12)
  assert.deepEqual(
    responses.flatMap(({ partitionResponses }) =>
      partitionResponses.map(({ errorCode, baseOffset }) => [errorCode, baseOffset]),
    ),
    [
      [KAFKA_ERROR.CORRUPT_MESSAGE, -1],
      [0, 0],
      [KAFKA_ERROR.INVALID_REQUEST, -1],
      ...Array.from({ length: 4 }, () => [KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION, -1]),
    ],
  )
  assert.equal(
    (await produceTo(client, { name: '', kafkaId: 'f'.repeat(32) }, records)).errorCode,
    KAFKA_ERROR.UNKNOWN_TOPIC_ID,
  )
  const wrongAcks = await client.call('Produce', { acks: 2, topicData }, 12)
  assert.equal(wrongAcks.responses[0]!.partitionResponses[1]!.errorCode, KAFKA_ERROR.INVALID_REQUIRED_ACKS)
})

test('with acks=0 there is no response, a client may leave at once, and an error closes the connection @long', async () => {
  const topic = await cluster.topic('unacked')
  const [leaving, failing] = [await cluster.connect(), await cluster.connect()]
  for (const value of 'abc')
    leaving.send('Produce', { ...produceRequest(topic, recordBatch([value])), acks: 0 })
  leaving.socket.end()
  await leaving.closed
  assert.equal(leaving.socket.bytesRead, 0)
  await eventually(async () =>
    assert.deepEqual((await fetchFrom(client, topic, [0]))[0]!.values, ['a', 'b', 'c']),
  )
  failing.send('Produce', { ...produceRequest(topic, null), acks: 0 })
  await failing.closed
})

test('max.message.bytes applies to a batch as it was sent @long', async () => {
  const topic = await cluster.topic('sizes')
  const large = ['a'.repeat(600_000), 'b'.repeat(600_000)]
  assert.equal((await produceTo(client, topic, recordBatch(large))).errorCode, KAFKA_ERROR.MESSAGE_TOO_LARGE)
  assert.equal((await produceTo(client, topic, recordBatch(large, GZIPPED))).errorCode, 0)
})

test('the retry of a stored batch gets its offset, although the topic now refuses new ones @long', async () => {
  const changes = [
    ['smaller-records', { maxRecordBytes: 10 }, 1, KAFKA_ERROR.MESSAGE_TOO_LARGE],
    ['smaller-batches', { maxRecordBytes: 2 ** 20 }, 2, KAFKA_ERROR.MESSAGE_TOO_LARGE],
    ['too-old', { kafkaSettings: 'message.timestamp.before.max.ms=1' }, 1, KAFKA_ERROR.INVALID_TIMESTAMP],
    ['now-compacted', { cleanup: 'compact' }, 1, KAFKA_ERROR.INVALID_RECORD],
  ] as const
  for (const [name, config, count, refusal] of changes) {
    const topic = await cluster.topic(name, 1, { maxRecordBytes: 2 ** 21 })
    const values = Array.from({ length: count }, () => 'x'.repeat(600_000))
    const send = (seq: number) =>
      produceTo(client, topic, recordBatch(values, { producer: { id: 7, epoch: 0, seq } }))
    assert.equal((await send(0)).errorCode, 0)
    const headers = { 'content-type': 'application/json' }
    await overHttp(name, { method: 'PATCH', headers, body: JSON.stringify({ config }) })
    assert.equal((await send(count)).errorCode, refusal, name)
    const { errorCode, baseOffset } = await send(0)
    assert.deepEqual([errorCode, baseOffset], [0, 0], name)
  }
})

test('a compacted topic needs keys, and with keyPlacement free it takes any key in any partition @long', async () => {
  const free = await cluster.topic('changelog', 2, { cleanup: 'compact', keyPlacement: 'free' })
  const checked = await cluster.topic('table', 2, { cleanup: 'compact' })
  const keyless = await produceTo(client, free, recordBatch(['no key', { key: 'k' }, 'no key']))
  assert.deepEqual(
    [keyless.errorCode, keyless.recordErrors.map(({ batchIndex }) => batchIndex)],
    [KAFKA_ERROR.INVALID_RECORD, [0, 2]],
  )
  const codes = async (topic: typeof free) => {
    const outcomes = await Promise.all(
      [0, 1].map((partition) => produceTo(client, topic, recordBatch([{ key: 'k' }]), partition)),
    )
    return new Set(outcomes.map(({ errorCode }) => errorCode))
  }
  assert.deepEqual(await codes(free), new Set([0]))
  assert.deepEqual(await codes(checked), new Set([0, KAFKA_ERROR.INVALID_RECORD]))
})

test('a request full of bombs is given up after a few, and its plain batches are stored @long', async () => {
  const topic = await cluster.topic('bombs', 7)
  const bomb = recordBatch(['a'], { attributes: 4, transform: () => zstdBomb(1_000) })
  const partitionData = [...Array<Buffer>(6).fill(bomb), recordBatch(['a'])].map((records, index) => ({
    index,
    records,
  }))
  const { responses } = await client.call('Produce', {
    acks: 1,
    topicData: [{ topicId: topic.kafkaId, partitionData }],
  })
  assert.deepEqual(
    responses[0]!.partitionResponses.map(({ errorCode }) => errorCode),
    [
      ...Array<number>(4).fill(KAFKA_ERROR.MESSAGE_TOO_LARGE),
      ...Array<number>(2).fill(KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER),
      0,
    ],
  )
})

test('with LogAppendTime, the time of the append replaces the timestamps', async () => {
  const topic = await cluster.topic('append-time', 1, {
    kafkaSettings: 'message.timestamp.type=LogAppendTime',
  })
  const { logAppendTimeMs } = await produceTo(
    client,
    topic,
    recordBatch([{ timestamp: 1 }, { timestamp: 2 }]),
  )
  assert.ok(logAppendTimeMs >= topic.createdAtMs)
  assert.deepEqual(
    (await fetchFrom(client, topic, [0]))[0]!.records.map(({ timestamp, hasAppendTime }) => [
      timestamp,
      hasAppendTime,
    ]),
    [
      [logAppendTimeMs, true],
      [logAppendTimeMs, true],
    ],
  )
})

test('a topic that is being restored rejects a produce', async () => {
  const topic = await cluster.topic('restoring', 1, { origin: 'a backup' })
  const { responses } = await client.call('Produce', produceRequest(topic, recordBatch(['early'])), 9)
  assert.equal(responses[0]!.partitionResponses[0]!.errorCode, KAFKA_ERROR.POLICY_VIOLATION)
})
