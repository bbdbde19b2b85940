import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'

import { PENDING_RESPONSES_MAX } from '../../../../src/api/http/server/http-connection.ts'
import { eventually } from '../../../support/eventually.ts'
import { answerTo, openGateway, openWithTopic, rawConnection } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

const WAIT = 'GET /v1/topics/t/partitions/0/records?from=latest&wait=60s HTTP/1.1\r\nHost: x\r\n\r\n'
const PRODUCE = 'POST /v1/topics/t/records HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nhello'

/** As SIGSTOP does, or a machine that is paused. */
function standStill(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}

test('a produce gets its real result even if invalid HTTP follows it @long', async (t) => {
  const { ports, port } = await openWithTopic(t)
  let store: () => void = () => undefined
  ports.log.beforeAppend = () => new Promise((resolve) => (store = resolve))
  const { socket, received, closed } = await rawConnection(t, port)
  socket.write(`${PRODUCE}\0garbage\r\n\r\n`)
  await eventually(() => assert.equal(ports.log.appends.length, 1))
  socket.write('and more garbage')
  store()
  await closed
  const [first = '', second = ''] = received().split(/(?<=})(?=HTTP\/1\.1)/)
  assert.match(first, /^HTTP\/1\.1 201 Created\r\n/)
  assert.match(second, /^HTTP\/1\.1 400 Bad Request\r\n[^]*"code":"malformed-request"/)
})

test('a produce gets its result even if a rejected request and invalid HTTP follow it', async (t) => {
  const { port } = await openWithTopic(t, { fastPath: false })
  const { socket, received, closed } = await rawConnection(t, port)
  socket.end(`${PRODUCE}${PRODUCE.replace('/t/', '/../')}\0`)
  await closed
  assert.match(received(), /^HTTP\/1\.1 201 Created\r\n[^]*is ambiguous/)
})

test('a change whose client has closed the connection is not started @long', async (t) => {
  const { api, port } = await openWithTopic(t)
  for (const start of [
    'DELETE /v1/topics/t',
    'DELETE /v1/topics/t/schedules/reminder',
    'POST /v1/topics/t/schedules/reminder/run',
    'POST /v1/topics/t/groups/deleted/fetch',
    'POST /v1/topics/t/records',
  ]) {
    const late = await rawConnection(t, port)
    late.socket.end(`${start} HTTP/1.1\r\nHost: x\r\nIdempotency-Key: k\r\nContent-Length: 0\r\n\r\n`)
    await late.closed
    assert.match(late.received(), /^HTTP\/1\.1 400 .*dropped the change/s, start)
  }
  await api.get('/v1/topics/t').expect(200)
})

test('a half-closed client gets its response, but long polls end @long', async (t) => {
  const { ports, port, url, topic } = await openWithTopic(t)
  let store: () => void = () => undefined
  ports.log.beforeAppend = () => new Promise((resolve) => (store = resolve))
  const producer = await rawConnection(t, port)
  producer.socket.end(PRODUCE)
  await eventually(() => assert.equal(ports.log.appends.length, 1))
  // Once this request returns, the earlier bytes have arrived.
  await fetch(`${url}/livez`)
  store()
  await producer.closed
  assert.match(producer.received(), /^HTTP\/1\.1 201 Created\r\n/)
  for (const path of [
    'partitions/0/records?from=latest&wait=60s',
    'records?from=latest&wait=60s',
    'stream',
    'events',
  ]) {
    const ask = `GET /v1/topics/t/${path} HTTP/1.1\r\nHost: x\r\n\r\n`
    const hasty = await rawConnection(t, port)
    hasty.socket.end(ask)
    await hasty.closed
    const reader = await rawConnection(t, port)
    reader.socket.write(ask)
    await eventually(() => assert.equal(ports.log.waitingCount, 1))
    reader.socket.end()
    await reader.closed
    assert.match(reader.received(), /^HTTP\/1\.1 200 OK\r\n/, path)
    assert.equal(ports.log.waitingCount, 0)
  }
  ports.log.beforeAppend = () => undefined
  await ports.log.put(topic, 0, [{ value: 'last' }])
  const reader = await rawConnection(t, port)
  reader.socket.end('GET /v1/topics/t/stream?until=latest HTTP/1.1\r\nHost: x\r\n\r\n')
  await reader.closed
  assert.match(reader.received(), /"text":"last"/)
})

test('a request that arrives during a process pause does not time out @long', async (t) => {
  const { ports, port, url } = await openWithTopic(t, { headersTimeoutMs: 2_000, sweepMs: 10 })
  const { socket, received } = await rawConnection(t, port)
  // Once this request returns, the earlier connection has been accepted.
  await fetch(`${url}/livez`)
  socket.write(PRODUCE)
  standStill(2_100)
  await eventually(() => assert.match(received(), /^HTTP\/1\.1 201 /))
  assert.equal(ports.log.appends.length, 1)
})

test('a request never runs after its header timeout @long', async (t) => {
  const { ports, port } = await openWithTopic(t, { headersTimeoutMs: 50, sweepMs: 10 })
  const { socket, received, closed } = await rawConnection(t, port)
  // It goes on sending after the other side has ended.
  socket.allowHalfOpen = true
  socket.write(PRODUCE.slice(0, 50))
  await eventually(() => assert.match(received(), /^HTTP\/1\.1 408 [^]*"sideEffects":"none"/))
  socket.end(PRODUCE.slice(50))
  await closed
  assert.equal(ports.log.appends.length, 0)
})

test('a running request with a broken body is never reported as having no effect @long', async (t) => {
  const { ports, port } = await openWithTopic(t)
  const broken = '\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nZZ\r\n'
  const remover = await answerTo(t, port, `DELETE /v1/topics/t HTTP/1.1${broken}`)
  assert.doesNotMatch(remover, /"sideEffects":"none"/)
  // A request whose body is still being buffered has had no effect, so it gets a problem.
  await ports.topics.add('u')
  const producer = await answerTo(t, port, `POST /v1/topics/u/records HTTP/1.1${broken}`)
  assert.match(producer, /^HTTP\/1\.1 400 [^]*"sideEffects":"none"/)
  assert.equal(ports.log.appends.length, 0)
})

test('pipelined requests are served in turn, but produce requests share an fsync @long', async (t) => {
  const { ports, port } = await openWithTopic(t)
  let reading = 0
  let readingMost = 0
  ports.log.beforeRead = async () => {
    readingMost = Math.max(readingMost, ++reading)
    await new Promise((resolve) => setImmediate(resolve))
    reading--
  }
  let store: () => void = () => undefined
  const stored = new Promise<void>((resolve) => (store = resolve))
  ports.log.beforeAppend = () => stored
  const { socket, received } = await rawConnection(t, port)
  const page = 'GET /v1/topics/t/partitions/0/records HTTP/1.1\r\nHost: x\r\n\r\n'
  socket.write(PRODUCE + PRODUCE + page.repeat(20))
  await eventually(() => assert.equal(ports.log.appends.length, 2, 'both are under way at once'))
  assert.equal(ports.log.reads.length, 0)
  store()
  await eventually(() => assert.equal(received().split('HTTP/1.1 200 OK').length, 21))
  assert.equal(readingMost, 1)
})

test('a connection with too many pipelined requests is closed @long', async (t) => {
  const { port, url } = await openWithTopic(t)
  const patient = await rawConnection(t, port)
  patient.socket.write(WAIT.repeat(PENDING_RESPONSES_MAX))
  const greedy = await rawConnection(t, port)
  greedy.socket.write(WAIT.repeat(PENDING_RESPONSES_MAX + 1))
  await greedy.closed
  assert.equal(patient.socket.destroyed, false)
  assert.equal((await fetch(`${url}/livez`)).status, 200)
})

test('a request line without a version is rejected, and so is a body that is cut off @long', async (t) => {
  const { ports, port } = await openWithTopic(t)
  for (const request of [PRODUCE.replace(' HTTP/1.1\r', ''), PRODUCE.slice(0, -1)]) {
    const { socket, received, closed } = await rawConnection(t, port)
    socket.end(request)
    await closed
    assert.match(received(), /^HTTP\/1\.1 400 Bad Request\r\n/)
  }
  assert.deepEqual(ports.log.appends, [])
})

test('a Host header is required, except in HTTP/1.0', async (t) => {
  const { port } = await openGateway(t)
  const without = await answerTo(t, port, 'GET /livez HTTP/1.1\r\nConnection: close\r\n\r\n')
  assert.match(without, /^HTTP\/1\.1 400 [^]*"code":"malformed-request"/)
  const old = await answerTo(t, port, 'GET /livez HTTP/1.0\r\n\r\n')
  assert.match(old, /^HTTP\/1\.1 200 /)
})

test('expectations other than 100-continue are ignored @long', async (t) => {
  const { port } = await openWithTopic(t)
  const { socket, received, closed } = await rawConnection(t, port)
  socket.write(PRODUCE.replace('\r\n\r\n', '\r\nExpect: pizza\r\nConnection: close\r\n\r\n'))
  await closed
  assert.match(received(), /^HTTP\/1\.1 201 /)
})

test('a long poll ends at shutdown and leaks no listeners @long', async (t) => {
  const { api, gateway, ports } = await openWithTopic(t)
  // The source signals of `AbortSignal.any` would retain its result forever.
  t.mock.method(AbortSignal, 'any', () => assert.fail('It would leave something behind.'))
  const poll = (wait: string) => api.get(`/v1/topics/t/partitions/0/records?wait=${wait}`).expect(200)
  for (let count = 0; count < 5; count++) await poll('1ms')
  assert.equal(getEventListeners(gateway.service.closing, 'abort').length, 0)
  const waiting = poll('60s').then(() => {})
  await eventually(() => assert.equal(ports.log.waitingCount, 1))
  gateway.service.drain()
  await waiting
  await poll('60s')
})
