import assert from 'node:assert/strict'
import type { Principal } from '../../../src/services/access/principal.ts'
import { WebSocket } from 'ws'

import { Gateway } from '../../../src/api/http/gateway.ts'
import { eventually } from '../../support/eventually.ts'
import { openPorts, gate } from './support/test-ports.ts'
import { answerTo, openGateway, openWithTopic, rawConnection } from './support/open-gateway.ts'
import { SessionClient } from './ws/session-client.ts'
import { test } from '../../support/runner/tiers.ts'

/** Limits small enough to be reached within a test. */
const QUICK = {
  sweepMs: 10,
  headersTimeoutMs: 60_000,
  bodyTimeoutMs: 60_000,
  bodyGraceMs: 60_000,
  lingerMs: 100,
}

const POST = 'POST /v1/topics/t/records HTTP/1.1\r\nHost: x\r\n'
const LIVEZ = 'GET /livez HTTP/1.1\r\nHost: x\r\nConnection: close\r\n'

function problemOf(text: string): { code: string; status: number; hint: string; requestId: string } {
  const body = text.slice(text.indexOf('\r\n\r\n') + 4)
  return JSON.parse(body) as { code: string; status: number; hint: string; requestId: string }
}

test('invalid HTTP gets a problem, and the connection closes @long', async (t) => {
  const { port } = await openGateway(t, QUICK)
  for (const garbage of [
    '\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03',
    'hello\r\n\r\n',
    'GET / HTTP/1.1\r\nbad header\r\n\r\n',
  ]) {
    const text = await answerTo(t, port, garbage)
    assert.ok(text.startsWith('HTTP/1.1 400 Bad Request\r\n'), text)
    assert.equal(problemOf(text).code, 'malformed-request')
    assert.match(text, /\r\nSynod-Broker: 1\r\n/)
    assert.ok(text.includes(`Request-Id: ${problemOf(text).requestId}`))
  }
})

test('headers that are too large, too many or too slow are rejected @long', async (t) => {
  const { port, url } = await openGateway(t, QUICK)
  const large = await answerTo(t, port, `GET / HTTP/1.1\r\nHost: x\r\nA: ${'x'.repeat(40_000)}\r\n\r\n`)
  assert.deepEqual([problemOf(large).status, problemOf(large).code], [431, 'headers-too-large'])
  const lines = (count: number) => Array.from({ length: count }, (_, index) => `H${index}: x\r\n`).join('')
  const many = await answerTo(t, port, `${LIVEZ}${lines(63)}\r\n`)
  assert.equal(problemOf(many).code, 'headers-too-large')
  const handshake = 'GET /v1/ws HTTP/1.1\r\nHost: x\r\nConnection: upgrade, close\r\nUpgrade: websocket\r\n'
  const hiddenBody = await answerTo(t, port, `${handshake}${lines(70)}Content-Length: 1\r\n\r\nx`)
  assert.equal(problemOf(hiddenBody).code, 'headers-too-large')
  const enough = await answerTo(t, port, `${LIVEZ}${lines(62)}\r\n`)
  assert.ok(enough.startsWith('HTTP/1.1 200'))
  assert.equal((await fetch(`${url}/livez`)).status, 200)
  const impatient = await openGateway(t, { ...QUICK, headersTimeoutMs: 60 })
  const slow = await answerTo(t, impatient.port, 'GET /livez HTTP/1.1\r\nHost: x\r\n')
  assert.equal(problemOf(slow).code, 'request-timeout')
})

test('a body that times out is rejected and its memory is released @long', async (t) => {
  const { port, ports, gateway } = await openWithTopic(t, { ...QUICK, bodyTimeoutMs: 50 })
  const text = await answerTo(t, port, `${POST}Content-Length: 10\r\n\r\nabc`)
  assert.deepEqual([problemOf(text).status, problemOf(text).code], [408, 'request-timeout'])
  assert.match(text, /\r\nConnection: close\r\n/)
  assert.equal(gateway.inFlightBytes, 0)
  assert.equal(ports.log.appends.length, 0)
})

test('a very slow body is rejected long before the timeout @long', async (t) => {
  const { port, ports } = await openGateway(t, {
    ...QUICK,
    bodyGraceMs: 20,
    bodyBytesPerSecondMin: 1_000_000,
  })
  await ports.topics.add('t')
  const { socket, received, closed } = await rawConnection(t, port)
  socket.write(`${POST}Transfer-Encoding: chunked\r\n\r\n`)
  const drip = setInterval(() => socket.write('1\r\nx\r\n'), 5)
  t.after(() => clearInterval(drip))
  await closed
  clearInterval(drip)
  assert.equal(problemOf(received()).code, 'request-timeout')
})

test('a body declared too large is refused before it is read @long', async (t) => {
  const { port } = await openWithTopic(t, QUICK)
  const { socket, received, closed } = await rawConnection(t, port)
  socket.write(`${POST}Content-Length: 999999999\r\n\r\n`)
  await eventually(() => assert.equal(problemOf(received()).code, 'record-too-large'))
  socket.write('x'.repeat(100_000))
  await closed
  assert.match(received(), /^HTTP\/1\.1 413 /)
})

test('a body is rejected as soon as it grows too large, and the client gets the response', async (t) => {
  const { port, gateway } = await openWithTopic(t, { ...QUICK, maxRecordBytes: 50_000 })
  const { socket, received, closed } = await rawConnection(t, port)
  socket.write(`${POST}Transfer-Encoding: chunked\r\n\r\n`)
  for (let index = 0; index < 20; index++) socket.write(`2710\r\n${'x'.repeat(10_000)}\r\n`)
  await eventually(() => assert.equal(problemOf(received()).code, 'record-too-large'))
  await closed
  assert.equal(gateway.inFlightBytes, 0)
})

test('100 Continue is not sent for a body that would be rejected', async (t) => {
  const { port } = await openWithTopic(t, QUICK)
  const head = (length: number) =>
    `${POST}Expect: 100-continue\r\nContent-Length: ${length}\r\nConnection: close\r\n\r\n`
  const refused = await rawConnection(t, port)
  refused.socket.write(head(2_000_000))
  await eventually(() => assert.match(refused.received(), /^HTTP\/1\.1 413 /))
  const taken = await rawConnection(t, port)
  taken.socket.write(head(5))
  await eventually(() => assert.match(taken.received(), /^HTTP\/1\.1 100 Continue/))
  taken.socket.write('hello')
  await taken.closed
  assert.match(taken.received(), /HTTP\/1\.1 201 Created/)
})

test('a disconnect during the body stores nothing and leaks nothing @long', async (t) => {
  const { port, ports, gateway, logged } = await openWithTopic(t, QUICK)
  const { socket } = await rawConnection(t, port)
  socket.write(`${POST}Content-Length: 1000\r\n\r\n${'x'.repeat(500)}`)
  await eventually(() => assert.equal(gateway.inFlightBytes, 1_000))
  socket.destroy()
  await eventually(() => assert.equal(gateway.inFlightBytes, 0))
  assert.equal(ports.log.appends.length, 0)
  assert.deepEqual(logged, [])
})

test('a body that breaks its framing is answered with a problem', async (t) => {
  const { port, gateway } = await openWithTopic(t, QUICK)
  const text = await answerTo(t, port, `${POST}Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\nZZ\r\n`)
  assert.equal(problemOf(text).code, 'malformed-request')
  await eventually(() => assert.equal(gateway.inFlightBytes, 0))
})

test('a declared body is charged at once, and a caller above its share gets 503', async (t) => {
  const { port, refused, call, gateway } = await openWithTopic(t, { ...QUICK, inFlightBytesMax: 1_000 })
  const { socket } = await rawConnection(t, port)
  socket.write(`${POST}Content-Length: 650\r\n\r\n${'x'.repeat(600)}`)
  await eventually(() => assert.equal(gateway.inFlightBytes, 650))
  const problem = await refused('overloaded', 'POST', '/v1/topics/t/records', { body: 'y'.repeat(101) })
  assert.deepEqual([problem.retryable, problem['retryAfterMs']], [true, 1_000])
  assert.equal((await call('POST', '/v1/topics/t/records', { body: 'y'.repeat(100) })).status, 201)
  socket.destroy()
  await eventually(() => assert.equal(gateway.inFlightBytes, 0))
})

test('a 503 keeps the connection open, unless the body never ends @long', async (t) => {
  const limits = { inFlightBytesMax: 1_000, lingerMs: 100 }
  const { port, ports, gateway } = await openWithTopic(t, { ...QUICK, ...limits })
  const post = (length: number, rest = '') => `${POST}${rest}Content-Length: ${length}\r\n\r\n`
  const holding = await rawConnection(t, port)
  holding.socket.write(`${post(650)}${'x'.repeat(600)}`)
  await eventually(() => assert.equal(gateway.inFlightBytes, 650))
  const patient = await rawConnection(t, port)
  patient.socket.write(
    `${post(101)}${'y'.repeat(101)}${post(100, 'Connection: close\r\n')}${'z'.repeat(100)}`,
  )
  await patient.closed
  assert.deepEqual(patient.received().match(/HTTP\/1\.1 \d+/g), ['HTTP/1.1 503', 'HTTP/1.1 201'])
  assert.deepEqual(
    ports.log.appends.map(({ records }) => Buffer.from(records[0]?.value ?? []).toString()),
    ['z'.repeat(100)],
  )
  const endless = await rawConnection(t, port)
  endless.socket.write(`${post(200)}${'y'.repeat(150)}`)
  await endless.closed
  assert.deepEqual(endless.received().match(/HTTP\/1\.1 \d+/g), ['HTTP/1.1 503'])
})

test('pending writes are limited, and an oversized one is admitted alone', async (t) => {
  const { ports, call, refused } = await openWithTopic(t, { ...QUICK, storingBytesMax: 10 })
  const store: (() => void)[] = []
  ports.log.beforeAppend = () => new Promise((resolve) => store.push(resolve))
  const producing = call('POST', '/v1/topics/t/records', { body: 'y'.repeat(20) })
  await eventually(() => assert.equal(store.length, 1))
  const problem = await refused('overloaded', 'POST', '/v1/topics/t/records', { body: 'x' })
  assert.deepEqual([problem['sideEffects'], problem['retryAfterMs']], ['none', 1_000])
  store[0]?.()
  assert.equal((await producing).status, 201)
  ports.log.beforeAppend = () => undefined
  assert.equal((await call('POST', '/v1/topics/t/records', { body: 'x' })).status, 201)
  assert.equal(ports.log.appends.length, 2)
})

test('the budget holds a body until its record is stored @long', async (t) => {
  const { ports, call, gateway } = await openWithTopic(t)
  let store: (() => void) | undefined
  ports.log.beforeAppend = () => new Promise((resolve) => (store = resolve))
  const producing = call('POST', '/v1/topics/t/records', { body: 'hello' })
  await eventually(() => assert.ok(store !== undefined))
  assert.equal(gateway.inFlightBytes, 5)
  store?.()
  await producing
  await eventually(() => assert.equal(gateway.inFlightBytes, 0))
})

test('a stalled response is closed without affecting others @long', async (t) => {
  const ports = await openPorts(t)
  const { port, call } = await openGateway(t, { ...QUICK, responseStallMs: 500 }, ports)
  await ports.log.put(await ports.topics.add('t'), 0, [
    { value: Buffer.alloc(1_000_000, 120), form: 'bytes' },
  ])
  const { socket, closed } = await rawConnection(t, port)
  socket.pause()
  // One write, so that the broker keeps reading. Bytes from the client must not count as progress.
  socket.write('GET /v1/topics/t/partitions/0/records/0 HTTP/1.1\r\nHost: x\r\n\r\n'.repeat(40))
  assert.equal((await call('GET', '/v1/topics/t/partitions/0/records/0')).bytes.byteLength, 1_000_000)
  // A paused socket notices a reset only on its next write.
  const poke = setInterval(() => socket.write('\r\n'), 20)
  t.after(() => clearInterval(poke))
  await closed
})

test('a long poll does not count as stalled @long', async (t) => {
  const { port } = await openWithTopic(t, { ...QUICK, responseStallMs: 40 })
  const text = await answerTo(
    t,
    port,
    'GET /v1/topics/t/partitions/0/records?wait=200ms HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n',
  )
  assert.match(text, /^HTTP\/1\.1 200 /)
})

test('an idle connection times out @long', async (t) => {
  const { port } = await openGateway(t, { ...QUICK, keepAliveMs: 30 })
  const text = await answerTo(t, port, 'GET /livez HTTP/1.1\r\nHost: x\r\n\r\n')
  assert.match(text, /^HTTP\/1\.1 200 /)
})

test('above the connection limit, the oldest connection of a stranger gives way, and an identified one stays @long', async (t) => {
  const { port, ports } = await openGateway(t, { headersTimeoutMs: 600_000, connectionsMax: 16 })
  const { identify } = ports.access
  ports.access.identify = (caller) => ({ ...(identify(caller) as Principal), id: 'key:a' })
  const first = await rawConnection(t, port)
  first.socket.write('GET /v1/topics HTTP/1.1\r\nHost: localhost\r\n\r\n')
  await eventually(() => assert.match(first.received(), /\}$/))
  const silent = await rawConnection(t, port)
  for (let count = 0; count < 40; count++) await rawConnection(t, port)
  await silent.closed
  assert.equal(silent.received(), '')
  first.socket.write('GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n')
  await first.closed
  assert.equal(first.received().match(/HTTP\/1\.1 200 /g)?.length, 2)
})

test('an offer of HTTP/2 or a WebSocket behind a pending response is served as a plain request', async (t) => {
  const { port } = await openWithTopic(t)
  const first = await rawConnection(t, port)
  const get = (path: string, more = '') => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n${more}\r\n`
  const statuses = () =>
    first
      .received()
      .match(/(?<=HTTP\/1\.1 )\d+/g)
      ?.join()
  first.socket.write(get('/livez') + get('/livez', 'Connection: Upgrade\r\nUpgrade: h2c\r\n'))
  await eventually(() => assert.equal(statuses(), '200,200'))
  first.socket.write(get('/livez') + get('/v1/ws', 'Connection: Upgrade\r\nUpgrade: websocket\r\n'))
  await eventually(() => assert.equal(statuses(), '200,200,200,426'))
})

test('pipelined requests are answered in order', async (t) => {
  const { port } = await openWithTopic(t, QUICK)
  const post = (text: string, more = '') => `${POST}Content-Length: ${text.length}\r\n${more}\r\n${text}`
  const text = await answerTo(t, port, `${post('a')}${post('b')}${post('c', 'Connection: close\r\n')}`)
  assert.deepEqual(
    [...text.matchAll(/"offset":(\d)/g)].map((match) => match[1]),
    ['0', '1', '2'],
  )
})

test('an HTTP/2 upgrade offer is ignored @long', async (t) => {
  const { port, ports } = await openWithTopic(t, QUICK)
  const offer =
    'Host: x\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABkAAQAAP__\r\n'
  const { socket, received } = await rawConnection(t, port)
  socket.write(`POST /v1/topics/t/records HTTP/1.1\r\n${offer}Content-Length: 5\r\n\r\nhello`)
  await eventually(() => assert.match(received(), /^HTTP\/1\.1 201 Created/))
  socket.write(`GET /v1/topics/t/partitions/0/records/0 HTTP/1.1\r\n${offer}\r\n`)
  await eventually(() => assert.ok(received().endsWith('\r\n\r\nhello')))
  assert.equal(ports.log.appends.length, 1)
})

test('closing finishes running requests, fails readiness, and leaves nothing open @long', async (t) => {
  const { gateway, ports, url, call } = await openWithTopic(t)
  let store: (() => void) | undefined
  ports.log.beforeAppend = () => new Promise((resolve) => (store = resolve))
  const producing = call('POST', '/v1/topics/t/records', { body: 'x' })
  await eventually(() => assert.ok(store !== undefined))
  const closing = gateway.close({ drainMs: 5_000 })
  await assert.rejects(fetch(`${url}/livez`))
  store?.()
  assert.equal((await producing).status, 201)
  await closing
})

test('closing waits longer for writes than for other requests, and rejects new produce frames meanwhile @long', async (t) => {
  const { gateway, ports, port, call } = await openWithTopic(t)
  const { held, release } = gate()
  ports.log.beforeAppend = () => held
  const stalled = await rawConnection(t, port)
  stalled.socket.write('GET /livez HTTP/1.1\r\n')
  const session = new SessionClient(new WebSocket(`ws://127.0.0.1:${port}/v1/ws`))
  await session.next('welcome')
  const produce = (id: string) => session.send({ type: 'produce', id, topic: 't', records: [{ text: id }] })
  produce('accepted')
  const producing = call('POST', '/v1/topics/t/records', { body: 'x' })
  await eventually(() => assert.equal(ports.log.appends.length, 2))
  const closing = gateway.close({ drainMs: 0, writesMs: 600_000 })
  // The session would be closed a second after `goaway`.
  await eventually(() => {
    produce(`late ${Math.random()}`)
    assert.equal(session.of('error')[0]?.problem.code, 'draining')
  })
  release()
  assert.equal((await producing).status, 201)
  await session.next('produced', ({ id }) => id === 'accepted')
  assert.equal(await session.closed, 1001)
  await Promise.all([closing, stalled.closed])
})

test('closing aborts requests after the drain time', async (t) => {
  const { gateway, ports, url } = await openWithTopic(t)
  ports.log.beforeAppend = () => new Promise(() => undefined)
  const producing = fetch(`${url}/v1/topics/t/records`, { method: 'POST', body: 'x' })
  await eventually(() => assert.equal(ports.log.appends.length, 1))
  await gateway.close({ drainMs: 20 })
  await assert.rejects(producing)
})

test('listen fails if the port is in use @long', async (t) => {
  const { port } = await openGateway(t)
  const log = { info: () => undefined, warn: () => undefined, error: () => undefined }
  const second = new Gateway(await openPorts(t), { version: '0', metrics: () => Promise.resolve(''), log })
  await assert.rejects(second.listen({ host: '127.0.0.1', port }), { code: 'EADDRINUSE' })
  await second.close({ drainMs: 0 })
})
