import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { gzipSync } from 'node:zlib'
import { Gateway } from '../../../../src/api/http/gateway.ts'
import type { GatewayOptions } from '../../../../src/api/http/options.ts'
import { KafkaGateway } from '../../../../src/api/kafka/gateway.ts'
import { kafkaTopicId } from '../../../../src/api/kafka/topic-ids.ts'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { SynodError } from '../../../../src/base/errors.ts'
import { eventually } from '../../../support/eventually.ts'
import { pluck } from '../../../support/lists.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { openPorts } from '../../http/support/test-ports.ts'
import { fetchFrom, produceRequest, produceTo, recordBatch } from '../support/record-batches.ts'
import { WireClient } from '../support/wire-client.ts'
import { test } from '../../../support/runner/tiers.ts'
// A module that starts a cluster must load before the first test of this folder's process is defined.
import '../support/topic-cluster.ts'

const LONG = { maxWaitMs: 60_000 }
const SOON = { timeout: 30_000 }
const DENIED = KAFKA_ERROR.TOPIC_AUTHORIZATION_FAILED

/** A broker with one topic, and a gateway whose pools and calls to the log the test can see. */
async function open(t: TestContext, partitions = 1, options: Partial<GatewayOptions> = {}) {
  const ports = await openPorts(t)
  const log = { info() {}, warn() {}, error: (_facts: unknown, sentence: string) => assert.fail(sentence) }
  const http = new Gateway(ports, { version: '', metrics: async () => '', log, ...options })
  const gateway = new KafkaGateway(http.service, http.connections, {
    address: () => ({ host: 'localhost', port }),
    log,
  })
  const port: number = await gateway.listen({ host: '127.0.0.1', port: 0 })
  t.after(() => Promise.all([gateway.close(0), http.close({ drainMs: 0 })]))
  const created = await ports.topics.add('orders', partitions)
  let secured: Promise<unknown> | undefined
  return {
    ports,
    log: ports.log,
    pools: http.service.pools,
    admission: http.service.admission,
    topic: { ...created, kafkaId: kafkaTopicId(created) },
    connect: () => WireClient.connect(port),
    /** Sets what anonymous callers may do. */
    async allow(change: Parameters<typeof ports.access.alterApiKey>[1]) {
      await (secured ??= ports.access.createApiKey(
        { name: 'ops', grants: ['admin'], limits: {} },
        BY_OPERATOR,
      ))
      await ports.access.alterApiKey('anonymous', change, undefined, BY_OPERATOR)
    },
  }
}

test('each API needs its right on the whole topic, and a denial does not tell its name', async (t) => {
  const { topic, connect, allow } = await open(t)
  await allow({ grants: ['read:other'] })
  const client = await connect()
  const codes = async () => {
    const topics = (timestamp: number) => [{ name: 'orders', partitions: [{ timestamp, offset: 0 }] }]
    const listed = async (timestamp: number) =>
      (await client.call('ListOffsets', { topics: topics(timestamp) })).topics[0]!.partitions[0]!
    const outcomes = [
      await produceTo(client, topic, recordBatch([{ key: 'ada' }])),
      (await fetchFrom(client, topic, [0]))[0]!,
      await listed(0),
      await listed(-1),
      (await client.call('DeleteRecords', { topics: topics(0) })).topics[0]!.partitions[0]!,
    ]
    assert.doesNotMatch(JSON.stringify(outcomes), /orders/)
    return pluck(outcomes, 'errorCode')
  }
  assert.deepEqual(await codes(), [DENIED, DENIED, DENIED, DENIED, DENIED])
  await allow({ grants: ['produce:orders/ada', 'read:orders/ada'] })
  assert.deepEqual(await codes(), [DENIED, DENIED, DENIED, DENIED, DENIED])
  await allow({ grants: ['produce:orders'] })
  assert.deepEqual(await codes(), [0, DENIED, DENIED, 0, DENIED])
  await allow({ grants: ['read:orders'] })
  assert.deepEqual(await codes(), [DENIED, 0, 0, 0, DENIED])
  const missing = { name: 'missing', kafkaId: '' }
  assert.equal((await fetchFrom(client, missing, [0], { version: 12 }))[0]!.errorCode, DENIED)
})

test(
  'a waiting Fetch ends when its caller loses the right, and returns none of the records that it held @long',
  SOON,
  async (t) => {
    const { log, topic, connect, allow } = await open(t)
    await log.put(topic, 0, [{ value: 'secret' }])
    await allow({ grants: ['read:orders', 'read:other'] })
    const fetching = fetchFrom(await connect(), topic, [0], { ...LONG, minBytes: 1_000 })
    await eventually(() => assert.equal(log.waitingCount, 1))
    await allow({ grants: ['read:other'] })
    const { errorCode, values } = (await fetching)[0]!
    assert.deepEqual([errorCode, values], [DENIED, []])
  },
)

test('a caller pays for the bytes that its batch decompresses to, and for those that it fetches @long', async (t) => {
  const { topic, connect, allow } = await open(t)
  const limits = { produceBytesPerSecond: 10_000, readBytesPerSecond: 10_000 }
  await allow({ grants: ['produce:orders', 'read:orders'], limits })
  const client = await connect()
  const batch = recordBatch(['a', 'x'.repeat(500_000)], {
    attributes: 1,
    transform: (bytes) => gzipSync(bytes),
  })
  assert.ok((await client.call('Produce', produceRequest(topic, batch))).throttleTimeMs > 0)
  const throttleAt = async (fetchOffset: number) =>
    (await client.call('Fetch', { topics: [{ topicId: topic.kafkaId, partitions: [{ fetchOffset }] }] }))
      .throttleTimeMs
  // The whole batch is sent compressed, and a part of it is not.
  assert.equal(await throttleAt(0), 0)
  assert.ok((await throttleAt(1)) > 0)
})

test(
  'a Fetch reads only the partitions that have news, and its connection leaves nothing behind @long',
  SOON,
  async (t) => {
    const { log, pools, topic, connect } = await open(t, 20)
    const client = await connect()
    const offsets = topic.partitions.map(() => 0)
    await fetchFrom(client, topic, offsets, { maxWaitMs: 1 })
    assert.deepEqual([log.waitingCount, pools.readers.used], [20, 20])
    log.reads.length = 0
    for (; offsets[7]! < 3; offsets[7]!++) {
      const fetching = fetchFrom(client, topic, offsets, LONG)
      await log.put(topic, 7, [{ value: 'a' }])
      assert.deepEqual((await fetching)[7]!.values, ['a'])
    }
    assert.deepEqual(new Set(pluck(log.reads, 'partition')), new Set([7]))
    fetchFrom(client, topic, offsets, LONG).catch(() => {})
    await eventually(() => assert.equal(log.waitingCount, 20))
    client.close()
    await eventually(() =>
      assert.deepEqual([log.waitingCount, pools.readers.used, pools.responses.used], [0, 0, 0]),
    )
  },
)

test('a response takes only what its pool has room for @long', async (t) => {
  const { log, topic, connect } = await open(t, 3, { responseBytesMax: 250_000 })
  for (const partition of [0, 1, 2]) await log.put(topic, partition, [{ value: 'x'.repeat(100_000) }])
  const partitions = await fetchFrom(await connect(), topic, [0, 0, 0])
  for (const { errorCode, highWatermark } of partitions) assert.deepEqual([errorCode, highWatermark], [0, 1])
  // The reads take their room in the order in which they finish.
  assert.ok([1, 2].includes(partitions.flatMap(({ records }) => records).length))
})

test(
  'a broker that reaches no leader sends the consumer elsewhere, after the records that it has @long',
  SOON,
  async (t) => {
    const { log, topic, connect } = await open(t)
    await log.put(topic, 0, [{ value: 'a' }])
    log.afterRead = (read) => ({ ...read, isLeaderless: true })
    const client = await connect()
    assert.deepEqual((await fetchFrom(client, topic, [0], LONG))[0]!.values, ['a'])
    assert.equal(
      (await fetchFrom(client, topic, [1], LONG))[0]!.errorCode,
      KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER,
    )
  },
)

test(
  'a full write queue slows a producer down and keeps its order, and an unknown outcome is a timeout @long',
  SOON,
  async (t) => {
    const { log, topic, connect } = await open(t, 1, { storingBytesMax: 1_000 })
    const client = await connect()
    const batches = [900, 900, 1, 1].map((length) => recordBatch(['x'.repeat(length)]))
    assert.deepEqual(
      pluck(await Promise.all(batches.map((batch) => produceTo(client, topic, batch))), 'baseOffset'),
      [0, 1, 2, 3],
    )
    log.beforeAppend = () => Promise.reject(new SynodError('outcome-unknown', 'The reply was lost.'))
    const { errorCode, baseOffset } = await produceTo(client, topic, batches[0]!)
    assert.deepEqual([errorCode, baseOffset], [KAFKA_ERROR.REQUEST_TIMED_OUT, -1])
  },
)

test('a caller pays for a batch that its Fetch reads but has no room for @long', async (t) => {
  const { log, topic, connect, allow } = await open(t, 2)
  await log.put(topic, 0, [{ value: 'a' }])
  await log.put(topic, 1, [{ value: 'x'.repeat(500_000) }])
  await allow({ grants: ['read:orders'], limits: { readBytesPerSecond: 10_000 } })
  const topics = [{ topicId: topic.kafkaId, partitions: [{ partition: 0 }, { partition: 1 }] }]
  const { throttleTimeMs, responses } = await (await connect()).call('Fetch', { topics })
  assert.equal(responses[0]!.partitions[1]!.records!.length, 0)
  assert.ok(throttleTimeMs > 0)
})

test('headers count in the write queue with their memory, and a batch that waits for room is not unpacked again @long', async (t) => {
  const { log, topic, connect, admission } = await open(t, 1, { storingBytesMax: 20_000 })
  const [check, enter] = [t.mock.method(admission, 'check'), t.mock.method(admission, 'enter')]
  let release!: () => void
  const stored = new Promise<void>((resolve) => (release = resolve))
  log.beforeAppend = () => stored
  const client = await connect()
  const batches = [recordBatch(['a']), recordBatch([{ headers: Array(1_000).fill(['', null]) }])]
  const outcomes = Promise.all(batches.map((batch) => produceTo(client, topic, batch)))
  await eventually(() => assert.ok(check.mock.calls.filter(({ error }) => error !== undefined).length >= 3))
  assert.equal(enter.mock.callCount(), 2)
  release()
  assert.deepEqual(pluck(await outcomes, 'baseOffset'), [0, 1])
})

test('the batches in flight behind a failed one are to be sent again, and only a later gap is reported @long', async (t) => {
  const { log, topic, connect } = await open(t)
  const client = await connect()
  const send = (seq: number) =>
    produceTo(client, topic, recordBatch(['a'], { producer: { id: 7, epoch: 0, seq } }))
  await send(0)
  log.beforeAppend = () => Promise.reject(new SynodError('outcome-unknown', 'The reply was lost.'))
  assert.equal((await send(1)).errorCode, KAFKA_ERROR.REQUEST_TIMED_OUT)
  log.beforeAppend = () => Promise.resolve()
  assert.deepEqual(pluck(await Promise.all([2, 3, 4, 5, 6].map(send)), 'errorCode'), [
    ...Array(4).fill(KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER),
    KAFKA_ERROR.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ])
  assert.deepEqual(pluck(await Promise.all([1, 2].map(send)), 'baseOffset'), [1, 2])
})

test('a producer that a partition does not know goes on when it repeats its oldest batch, and no batch overtakes another @long', async (t) => {
  const { log, topic, connect } = await open(t)
  const client = await connect()
  const send = async (id: number, ...seqs: number[]) => {
    const sent = seqs.map((seq) =>
      produceTo(client, topic, recordBatch(['a'], { producer: { id, epoch: 0, seq } })),
    )
    return (await Promise.all(sent)).map(({ errorCode, baseOffset }) =>
      errorCode === 0 ? baseOffset : -errorCode,
    )
  }
  const again = -KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER
  assert.deepEqual(await send(1, 40, 41, 42), [again, again, again])
  assert.deepEqual(await send(1, 40, 41, 42), [0, 1, 2])

  // The first batch of a new producer went to another broker, and then keeps failing here.
  assert.deepEqual(await send(2, 1), [again])
  for (let attempt = 0; attempt < 2; attempt++) {
    let isFirst = true
    log.beforeAppend = async () => {
      if (!isFirst) return
      isFirst = false
      throw new SynodError('no-leader', 'An election is under way.')
    }
    assert.deepEqual(await send(2, 0, 1), [again, again])
  }
  assert.deepEqual(await send(2, 0, 1), [3, 4])
})

test('only the pool of responses bounds the list of transactional ids @long', async (t) => {
  const { ports, pools, connect } = await open(t, 1, { responseBytesMax: 4 * 1024 * 1024 })
  const client = await connect()
  const listed = { id: 'sink', owner: { id: 'anonymous' }, producerId: 1, epoch: 0, state: 'empty' }
  const list = async (thousands: number) => {
    ports.transactions.list = async function* () {
      for (let part = 0; part < thousands; part++) yield Array(1_000).fill(listed)
    }
    const { errorCode, transactionStates } = await client.call('ListTransactions', {})
    return [errorCode === 0, transactionStates.length, pools.responses.used]
  }
  assert.deepEqual(await list(25), [true, 25_000, 0])
  assert.deepEqual(await list(100), [false, 0, 0])
})

test('timestamps are judged by the time of the cluster, not by that of the machine @long', async (t) => {
  const { ports, topic, connect } = await open(t)
  const client = await connect()
  const tomorrowMs = Date.now() + 86_400_000
  const produce = async () =>
    (await produceTo(client, topic, recordBatch([{ value: 'a', timestamp: tomorrowMs }]))).errorCode
  assert.equal(await produce(), KAFKA_ERROR.INVALID_TIMESTAMP)
  const outvoted = t.mock.method(ports.cluster, 'wallMs', () => tomorrowMs)
  assert.equal(await produce(), 0)
  outvoted.mock.restore()
  ports.cluster.timeBounds = () => ({ earliestMs: Date.now(), latestMs: tomorrowMs })
  assert.equal(await produce(), 0, 'one of two clocks agrees with the producer')
})
