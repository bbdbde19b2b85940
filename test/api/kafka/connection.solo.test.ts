import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { Gateway } from '../../../src/api/http/gateway.ts'
import { KafkaGateway, type KafkaSettings } from '../../../src/api/kafka/gateway.ts'
import { KAFKA_ERROR } from '../../../src/api/kafka/wire/errors.ts'
import { MessageCodec } from '../../../src/api/kafka/wire/messages.ts'
import { WireReader } from '../../../src/api/kafka/wire/cursors.ts'
import type { Ports } from '../../../src/api/service/ports.ts'
import { eventually } from '../../support/eventually.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import { openPorts } from '../http/support/test-ports.ts'
import { ConnectionClosed, frameOf, WireClient } from './support/wire-client.ts'
import type { Scope } from '../../support/runner/scope.ts'

const ports = await openPorts({ after })
await ports.topics.add('wide', 100)

/** A gateway of its own, whose pools and log the test can see. */
async function open(t: Scope, settings: Partial<KafkaSettings> = {}, own: Ports = ports) {
  const lines: string[] = []
  const note = (_facts: unknown, sentence: string) => void lines.push(sentence)
  const log = { info: note, warn: note, error: (_facts: unknown, sentence: string) => assert.fail(sentence) }
  const http = new Gateway(own, { version: '', metrics: async () => '', log, inFlightBytesMax: 1024 * 1024 })
  const address = () => ({ host: 'localhost', port })
  const gateway = new KafkaGateway(http.service, http.connections, { address, log, ...settings })
  const port: number = await gateway.listen({ host: '127.0.0.1', port: 0 })
  t.after(() => Promise.all([gateway.close(0), http.close({ drainMs: 0 })]))
  const held = () => http.pools.filter(({ used }) => used > 0).map(({ name }) => name)
  return { gateway, lines, held, pools: http.service.pools, connect: () => WireClient.connect(port) }
}

function withLength(bytes: Buffer, length = bytes.length): Buffer {
  const frame = Buffer.concat([Buffer.alloc(4), bytes])
  frame.writeUInt32BE(length)
  return frame
}

const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex')

test('a request that breaks the protocol closes its connection, and the log says why', async (t) => {
  const cases = [
    [withLength(hex('00'), 33 * 1024 * 1024), /has 34603008 bytes/],
    [withLength(hex('00'), 2 ** 32 - 1), /has 4294967295 bytes/],
    [hex('16 0301 0200'), /It uses TLS, but this port does not/],
    [withLength(hex('')), /ends after its frame/],
    [withLength(hex('7fff 0000 00000001 ffff')), /key 32767 is not supported/],
    [withLength(hex('0003 0063 00000001 ffff')), /Version 99 of Metadata/],
    [withLength(hex('0003 0001 00000001 ffff 7fffffff')), /more than 65536 elements/],
    [withLength(hex('0003 0001 00000001 ffff 00000002 0001 61')), /ends after its frame/],
    [withLength(hex('0003 0001 00000001 ffff 00000001 ffff')), /is null/],
    [withLength(hex('0003 0009 00000001 ffff ffffffffff01')), /varint is too long/],
    [withLength(hex('0003 0009 00000001 ffff ffffff7f')), /more than 65536 elements/],
    [
      withLength(Buffer.concat([hex('0003 0001 00000001 ffff 00000001 7000'), Buffer.alloc(0x7000, 255)])),
      /too long/,
    ],
  ] as const
  for (const [bytes, reason] of cases) {
    const { connect, lines, held } = await open(t)
    const client = await connect()
    client.socket.write(bytes)
    await client.closed
    assert.match(lines.join(), reason)
    await eventually(() => assert.deepEqual(held(), []))
  }
})

test('an HTTP client learns that it has the wrong port', async (t) => {
  const client = await (await open(t)).connect()
  const response = await fetch(`http://127.0.0.1:${client.socket.remotePort}/v1/topics`)
  assert.deepEqual(
    [response.status, (await response.text()).split('.')[0]],
    [400, 'This port is for Kafka clients'],
  )
})

test('a client without TLS gets no bytes that it could take for a response, and the log says why', async (t) => {
  const tls = { certificates: () => undefined, allowsPlaintext: false, onHandshake: () => {} }
  const { connect, lines, held } = await open(t, { tls })
  const client = await connect()
  await assert.rejects(client.call('ApiVersions', {}), ConnectionClosed)
  assert.equal(client.socket.bytesRead, 0)
  assert.match(lines.join(), /This port requires TLS/)
  await eventually(() => assert.deepEqual(held(), []))
})

test('ApiVersions of an unknown version gets the supported ones, in the layout of version 0', async (t) => {
  const client = await (await open(t)).connect()
  client.socket.write(withLength(hex('0012 0063 00000001 ffff 0102')))
  const reader = new WireReader((await client.nextFrame()).subarray(4), Infinity)
  const { errorCode, apiKeys } = MessageCodec.of('ApiVersions', 'response', 0).read(reader)
  assert.equal(errorCode, KAFKA_ERROR.UNSUPPORTED_VERSION)
  assert.deepEqual(apiKeys, (await client.call('ApiVersions', {})).apiKeys)
  assert.equal(
    (await client.call('ApiVersions', { clusterId: 'other' })).errorCode,
    KAFKA_ERROR.REBOOTSTRAP_REQUIRED,
  )
})

test('bytes after a request are ignored, and so is how the bytes are split', async (t) => {
  const client = await (await open(t)).connect()
  const frame = withLength(Buffer.concat([frameOf('Metadata', { topics: null }).subarray(4), hex('000000')]))
  const responses = [client.nextFrame(), client.nextFrame()]
  for (const byte of Buffer.concat([frame, frame]))
    await new Promise((resolve) => client.socket.write(Buffer.of(byte), resolve))
  for (const response of await Promise.all(responses)) assert.ok(response.includes('wide'))
})

test('a client that half-closes gets its responses in order', async (t) => {
  const client = await (await open(t)).connect()
  const calls = ['missing', 'wide', 'other'].map((name) => client.call('Metadata', { topics: [{ name }] }))
  client.socket.end()
  assert.deepEqual(
    (await Promise.all(calls)).map(({ topics }) => topics[0]!.name),
    ['missing', 'wide', 'other'],
  )
  await client.closed
})

test('a client that never reads makes the broker hold little, and delays no other', async (t) => {
  const { connect, pools, held } = await open(t)
  const [stuck, other] = [await connect(), await connect()]
  stuck.socket.pause()
  stuck.socket.write(Buffer.concat(Array(200_000).fill(frameOf('Metadata', { topics: null }))))
  await eventually(() => assert.ok(pools.backlogs.used > 0), { timeoutMs: 60_000 })
  assert.equal((await other.call('Metadata', { topics: null })).topics.length, 1)
  assert.ok(pools.backlogs.used + pools.bodies.used < 512 * 1024)
  for (const client of [stuck, other]) client.close()
  await eventually(() => assert.deepEqual(held(), []))
})

test('a request that never ends is charged as it arrives, and loses when its pool is full', async (t) => {
  const { connect, pools } = await open(t)
  const client = await connect()
  client.socket.write(withLength(Buffer.alloc(100_000), 30 * 1024 * 1024))
  await eventually(() => assert.equal(pools.bodies.used, 100_004))
  client.socket.write(Buffer.alloc(2 * 1024 * 1024))
  await client.closed
  assert.equal(pools.bodies.used, 0)
})

/** A Fetch that waits for a minute. Each further topic takes seven bytes. */
function longPoll(topicCount: number): Buffer {
  const topics = [{ topic: 'wide', partitions: [{}] }, ...Array(topicCount).fill({ topic: 'wide' })]
  return frameOf('Fetch', { maxWaitMs: 60_000, minBytes: 1, topics }, 12)
}

test('a request is charged for what its elements take in memory', async (t) => {
  const { connect, pools, held } = await open(t)
  const [first, second] = [await connect(), await connect()]
  first.socket.write(longPoll(2_000))
  await eventually(() => assert.ok(pools.bodies.used > 500_000))
  second.socket.write(longPoll(2_000))
  await second.closed
  first.close()
  await eventually(() => assert.deepEqual(held(), []))
})

test('a long poll loses its room to a caller that holds less', async (t) => {
  const { connect, pools } = await open(t)
  const client = await connect()
  client.socket.write(longPoll(3_000))
  await eventually(() => assert.ok(pools.readers.used > 0))
  assert.ok(pools.bodies.claim({ group: 'key', caller: 'other', isAdmin: false }).take(500_000))
  await client.closed
})

test('a caller builds four reports at once, and one whose client has left is never built', async (t) => {
  let startedCount = 0
  let release!: () => void
  const gate = new Promise<void>((resolve) => (release = resolve))
  const describe: Ports['topics']['describe'] = async (topic) => {
    startedCount++
    await gate
    return ports.topics.describe(topic)
  }
  const topics = new Proxy(ports.topics, {
    get: (real, name: keyof Ports['topics']) => (name === 'describe' ? describe : real[name].bind(real)),
  })
  const { connect, pools } = await open(t, {}, { ...ports, topics })
  const request = { topics: [{ name: 'wide' }] }
  const ask = async () => (await connect()).call('DescribeTopicPartitions', request)
  const answers = Array.from({ length: 4 }, ask)
  await eventually(() => assert.equal(startedCount, 4))
  const each = pools.bodies.used / 4
  const leaving = await connect()
  leaving.send('DescribeTopicPartitions', request)
  answers.push(ask())
  await eventually(() => assert.equal(pools.bodies.used, 6 * each))
  leaving.close()
  await eventually(() => assert.equal(pools.bodies.used, 5 * each))
  assert.equal(startedCount, 4)
  release()
  await Promise.all(answers)
  assert.equal(startedCount, 5)
})

test('a silent connection is closed', async (t) => {
  const { connect } = await open(t, { idleMs: 30, unauthenticatedIdleMs: 20 })
  const [silent, known] = [await connect(), await connect()]
  known.send('ApiVersions', {})
  await Promise.all([silent.closed, known.closed])
})

test('a broker that stops sends the response to a running request first', async (t) => {
  let resume: (() => void) | undefined
  const find = () => new Promise<undefined>((resolve) => (resume = () => resolve(undefined)))
  const { connect, gateway } = await open(t, {}, { ...ports, topics: { ...ports.topics, find } })
  const [idle, busy] = [await connect(), await connect()]
  const calling = busy.call('Metadata', { topics: [{ name: 'missing' }] })
  await eventually(() => assert.ok(resume))
  const closing = gateway.close(60_000)
  await idle.closed
  resume!()
  assert.equal((await calling).topics.length, 1)
  await closing
})

test('while the broker starts, the port closes each connection', async (t) => {
  const { connect } = await open(
    t,
    {},
    { ...ports, cluster: { ...ports.cluster, featureLevel: () => undefined } },
  )
  await assert.rejects((await connect()).call('ApiVersions', {}), ConnectionClosed)
})

test('once the cluster has a key, an anonymous client is disconnected, and then learns only why', async (t) => {
  const own = await openPorts(t)
  await own.topics.add('secret')
  const { connect, lines } = await open(t, {}, own)
  const before = await connect()
  await before.call('Metadata', { topics: null })
  await own.access.createApiKey({ name: 'ops', grants: ['admin'], limits: {} }, BY_OPERATOR)
  await before.closed

  const stranger = await connect()
  assert.deepEqual((await stranger.call('Metadata', { topics: null })).topics, [])
  const { topics, clusterId } = await stranger.call('Metadata', {
    topics: [{ name: 'secret' }, { name: 'missing' }],
  })
  assert.deepEqual([clusterId, ...topics.map(({ errorCode }) => errorCode)], [null, 29, 29])
  stranger.socket.write(withLength(hex('00'), 65 * 1024))
  await stranger.closed
  assert.match(lines.join(), /the limit is 65536/)

  await own.access.alterApiKey(
    'anonymous',
    { grants: ['read:secret'], limits: { requestsPerSecond: 5 } },
    undefined,
    BY_OPERATOR,
  )
  const limited = await connect()
  await eventually(
    async () => {
      const response = await limited.call('Metadata', { topics: [{ name: 'secret' }, { name: 'missing' }] })
      assert.deepEqual(
        response.topics.map(({ errorCode }) => errorCode),
        [0, 29],
      )
      assert.ok(response.throttleTimeMs > 0, 'A caller above its limit is slowed down, and gets no error.')
    },
    { timeoutMs: 30_000 },
  )
})
