import assert from 'node:assert/strict'
import { once } from 'node:events'
import { ClientRequest } from 'node:http'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import type { TestContext } from 'node:test'
import { SYSTEM_CLOCK } from '../../../src/base/time/clock.ts'
import { Destinations, type DestinationOptions } from '../../../src/services/webhooks/destinations.ts'
import { WebhookSender } from '../../../src/services/webhooks/sender.ts'
import { within } from '../../support/eventually.ts'
import { startReceiver } from './receiver.ts'
import { test } from '../../support/runner/tiers.ts'

const NOW_MS = Date.parse('2030-01-01T00:00:00Z')
const BEARER = 'Bearer 0123456/89abcdef'

function openSender(t: TestContext, options: Partial<DestinationOptions> = {}) {
  const destinations = new Destinations({
    clock: SYSTEM_CLOCK,
    allow: ['127.0.0.1'],
    ownPorts: [],
    brokers: () => [],
    ...options,
  })
  const sender = new WebhookSender(destinations, { clock: SYSTEM_CLOCK, wallMs: () => NOW_MS })
  t.after(() => sender.stop())
  return (url: string, timeoutMs = 60_000, body = Buffer.from('{}')) => {
    const to = { url, headers: { Authorization: BEARER }, owner: { id: 'a', group: 'a' } }
    return sender.send(to, { headers: {}, body }, timeoutMs)
  }
}

/** A receiver that writes whatever it likes once a request begins. `closed` resolves when the broker has hung up. */
async function rawReceiver(t: TestContext, misbehave: (socket: Socket) => void) {
  const server = createServer((socket) => socket.on('error', () => {}).once('data', () => misbehave(socket)))
  const closed = once(server, 'connection').then(
    ([socket]: Socket[]) => new Promise((resolve) => socket!.on('close', resolve)),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, closed }
}

function drip(head: string, drop: string) {
  return (socket: Socket) => {
    socket.write(head)
    const timer = setInterval(() => socket.write(drop), 10)
    socket.on('close', () => clearInterval(timer))
  }
}

test('a receiver that misbehaves gets a clear outcome, and loses its connection @long', async (t) => {
  const send = openSender(t)
  const chunked = (status: number) => `HTTP/1.1 ${status} X\r\nTransfer-Encoding: chunked\r\n\r\n`
  const cases: [string, (socket: Socket) => void, RegExp | undefined, timeoutMs?: number][] = [
    ['hangs', () => {}, /^No response within 1000 ms/, 1_000],
    ['drips its head', drip('HTTP/1.1 200 OK\r\nX: ', 'x'), /^No response within 1000 ms/, 1_000],
    ['drips the body of a success', drip(chunked(200), '1\r\nx\r\n'), undefined],
    ['floods', drip(chunked(500), `1000\r\n${'x'.repeat(4_096)}\r\n`), /^Status 500: x{1024}$/],
    ['sends interim responses', drip('', 'HTTP/1.1 102 Processing\r\n\r\n'), /only interim/],
    ['sends only blank lines', drip('', '\r\n'.repeat(10_000)), /sends too much/],
    [
      'has a large head and body',
      drip(`HTTP/1.1 200 OK\r\nX: ${'x'.repeat(16_000)}\r\n\r\n${'x'.repeat(99_000)}`, ''),
      undefined,
    ],
    ['talks on after its response', drip('HTTP/1.1 204 OK\r\n\r\n', '\r\n'), undefined],
    ['closes at once', (socket) => socket.destroy(), /closed the connection/],
    ['closes in its head', (socket) => socket.end('HTTP/1.1 200 OK\r\nX'), /closed the connection/],
    ['closes in its body', (socket) => socket.end(`${chunked(502)}9\r\nbad`), /^Status 502: bad$/],
    [
      'switches protocols',
      (socket) => socket.write('HTTP/1.1 101 X\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n'),
      /./,
    ],
    ['speaks no HTTP', (socket) => socket.write('SSH-2.0\r\n'), /^The request failed: Parse Error/],
  ]
  const run = async ([name, misbehave, expected, timeoutMs]: (typeof cases)[number]) => {
    const { url, closed } = await rawReceiver(t, misbehave)
    const { failure } = await send(url, timeoutMs)
    if (expected === undefined) assert.equal(failure, undefined, name)
    else assert.match(failure ?? '', expected, name)
    await closed
  }
  await Promise.all(cases.map(run))
})

test('few of a flood of interim responses are parsed', async (t) => {
  const emit = t.mock.method(ClientRequest.prototype, 'emit')
  const { url } = await rawReceiver(t, (socket) => socket.write('HTTP/1.1 100 X\r\n\r\n'.repeat(10_000)))
  assert.match((await openSender(t)(url)).failure!, /only interim/)
  assert.ok(emit.mock.calls.filter(({ arguments: [name] }) => name === 'information').length < 100)
})

test('a redirect is a failure, and is not followed', async (t) => {
  const send = openSender(t)
  const other = await startReceiver(t)
  for (const location of ['http://169.254.169.254/latest/meta-data', other.url]) {
    const { url } = await startReceiver(t, (_, response) => void response.writeHead(307, { location }).end())
    assert.match((await send(url)).failure!, /^Status 307. Webhooks follow no redirects/)
  }
  assert.equal(other.requests.length, 0)
})

test('each connection goes to the address that was checked, even if the name resolves differently next time', async (t) => {
  const receiver = await startReceiver(
    t,
    (_, response) => void response.writeHead(204, { connection: 'close' }).end(),
  )
  const answers = [['127.0.0.1'], ['169.254.169.254']]
  const send = openSender(t, { resolve: () => Promise.resolve(answers.shift()!) })
  const url = `http://rebind.example:${receiver.port}`
  assert.deepEqual(await send(url), { status: 204 })
  assert.equal(receiver.requests[0]!.headers.host, `rebind.example:${receiver.port}`)
  assert.match((await send(url)).failure!, /not a public address/)
  assert.match((await openSender(t, { allow: [] })(receiver.url)).failure!, /not a public address/)
  assert.equal(receiver.requests.length, 1)
})

test('Retry-After counts for 429 and 503, as seconds or as a date, and within bounds', async (t) => {
  const [send, receiver] = [openSender(t), await startReceiver(t)]
  const cases = [
    [429, '120', 120_000],
    [503, 'Tue, 01 Jan 2030 00:00:30 GMT', 30_000],
    [503, '0', 1_000],
    [429, '9'.repeat(400), 3_600_000],
    [429, 'soon', undefined],
    [500, '120', undefined],
  ] as const
  for (const [status, after, expected] of cases) {
    receiver.respond = (_, response) => void response.writeHead(status, { 'retry-after': after }).end()
    assert.equal((await send(receiver.url)).retryAfterMs, expected, after)
  }
})

test('a failure shows neither control characters nor the credentials that the receiver repeats', async (t) => {
  const { url } = await startReceiver(
    t,
    (_, response) => void response.writeHead(401).end(`\x1b[2Jbad\r\n${BEARER.slice(7)}`),
  )
  assert.equal((await openSender(t)(url)).failure, 'Status 401: [2Jbad (hidden)')
  const echo = await startReceiver(
    t,
    (_, response) =>
      void response.writeHead(404).end(`No /hooks/s3cr3t for "${BEARER.replace('/', '\\/').slice(0, -3)}`),
  )
  assert.equal(
    (await openSender(t)(`${echo.url}/hooks/s3cr3t`)).failure,
    'Status 404: No (hidden) for "(hidden)',
  )
})

test('connections are reused, but few stay idle @long', async (t) => {
  const sockets = new Set<Socket>()
  const receiver = await startReceiver(t, (_, { socket }) => (sockets.add(socket!), 204))
  const resolve = () => Promise.resolve(['127.0.0.1'])
  const send = openSender(t, { resolve })
  for (let count = 0; count < 20; count++) await send(receiver.url)
  assert.ok(sockets.size < 20)
  await Promise.all(
    Array.from({ length: 50 }, (_, index) => send(`http://h${index}.example:${receiver.port}`)),
  )
  await within(30_000, () => assert.ok([...sockets].every(({ destroyed }) => destroyed)))
})
