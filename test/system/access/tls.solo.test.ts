import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { connect } from 'node:tls'
import { promisify } from 'node:util'
import { WebSocket } from 'ws'
import supertest from 'supertest'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { FORM_PATH, HELLO_PATH } from '../../../src/replication/transport/bootstrap-endpoints.ts'
import { LANE_PATH } from '../../../src/replication/transport/lanes/lane-handshake.ts'
import { wholeDocument } from '../../api/http/support/document-check.ts'
import { within } from '../../support/eventually.ts'
import { bothPorts, launchTlsCluster, type TlsBroker } from '../../support/tls/tls-cluster.ts'
import { tlsCall } from '../../support/tls/tls-call.ts'

const folder = mkdtempSync(join(tmpdir(), 'synod-test-'))
let broker: TlsBroker
let ca: string
let management: string

before(async () => {
  const [port] = await freePorts(1, '127.0.0.1', new Set())
  const more = ['--auto-create-topics', '--management-port', String(port)]
  const cluster = await launchTlsCluster({
    folder,
    brokers: 1,
    flags: (files) => [...bothPorts(files), ...more],
  })
  broker = cluster.brokers[0]!
  ca = broker.certificates.ca
  management = `http://127.0.0.1:${port}`
})

after(async () => {
  await broker.stop()
  rmSync(folder, { recursive: true, force: true })
})

const produce = (topic: string, body: string) =>
  tlsCall(`${broker.url}/v1/topics/${topic}/records`, { ca, method: 'POST', body })

/** Collects what arrives on a stream or a WebSocket. */
function collect(source: NodeJS.EventEmitter, event = 'data') {
  let received = ''
  source.on(event, (chunk: Buffer) => (received += chunk.toString())).on('error', () => {})
  return (pattern: RegExp) => within(20_000, () => assert.match(received, pattern))
}

async function openWebSocket(path: string) {
  const socket = new WebSocket(`wss://127.0.0.1:${broker.publicPort}${path}`, { ca })
  const receives = collect(socket, 'message')
  await once(socket, 'open')
  return { socket, receives }
}

function send(bytes: string) {
  const socket = connect({ host: '127.0.0.1', port: broker.publicPort, ca })
  socket.write(bytes)
  return { socket, receives: collect(socket) }
}

test('curl produces and reads with the CA file, and the broker announces an https URL', async () => {
  const curl = async (...args: string[]) =>
    (await promisify(execFile)('curl', ['-sS', '--cacert', broker.certificates.caFile, ...args])).stdout
  assert.equal(broker.url, `https://127.0.0.1:${broker.publicPort}`)
  assert.match(await curl('-d', 'hello', `${broker.url}/v1/topics/curl/records`), /"offset":0/)
  assert.match(await curl(`${broker.url}/v1/topics/curl/partitions/0/records?from=0`), /hello/)
  assert.ok((await curl(`${broker.url}/v1/brokers`)).includes(broker.url))
})

test('the commands in hints and on the start page use https and wss', async () => {
  for (const path of ['/', '/v1/ws', '/v1/topics/missing', '/v1/topics/curl/subscribe']) {
    const { text } = await tlsCall(broker.url + path, { ca, headers: { accept: 'text/markdown' } })
    assert.match(text, /(https|wss):\/\/127/, path)
    assert.doesNotMatch(text, /(http|ws):\/\//, path)
  }
})

test('plain HTTP gets a problem with the right URL, and has no effect', async () => {
  const address = `127.0.0.1:${broker.publicPort}/v1/topics/plain`
  const response = await fetch(`http://${address}?a=b`, { method: 'PUT' })
  assert.equal(response.headers.get('content-type'), 'application/problem+json')
  const { status, sideEffects, hint } = (await response.json()) as Record<string, unknown>
  assert.deepEqual([status, sideEffects, hint], [400, 'none', `Use https://${address} instead.`])
  assert.equal((await tlsCall(`https://${address}`, { ca })).status, 404)
  const forged = await supertest(`http://127.0.0.1:${broker.publicPort}`).get('/a;id').set('Host', '$(id)')
  assert.match(forged.text, /Use https:\/\/localhost\/ instead/)
  const [error] = (await once(new WebSocket(`ws://127.0.0.1:${broker.publicPort}/v1/ws`), 'error')) as [Error]
  assert.match(error.message, /400/)
})

test('an ingest is acknowledged while it is open, and events, a subscription and a session receive it', async () => {
  await produce('live', 'first')
  const events = send('GET /v1/topics/live/events?from=earliest HTTP/1.1\r\nHost: localhost\r\n\r\n')
  const subscription = await openWebSocket('/v1/topics/live/subscribe?from=earliest')
  const session = await openWebSocket('/v1/ws')
  session.socket.send(
    JSON.stringify({
      type: 'subscribe',
      id: '1',
      sid: 's',
      credit: { records: 2, bytes: 65536 },
      topic: 'live',
      from: 'earliest',
    }),
  )

  const headers = { 'content-type': 'application/x-ndjson' }
  const ingest = request(`${broker.url}/v1/topics/live/ingest`, { ca, method: 'POST', headers, agent: false })
  ingest.write('{"text":"second"}\n')
  const [response] = (await once(ingest, 'response')) as [IncomingMessage]
  await collect(response)(/"offset":1/)
  await Promise.all([events, subscription, session].map(({ receives }) => receives(/second/)))
  await once(ingest.end(), 'close')
  events.socket.destroy()
  for (const { socket } of [subscription, session]) socket.close()
})

test('a request that offers an upgrade to HTTP/2 is served as HTTP/1.1', async () => {
  const offer = 'Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk'
  const { socket, receives } = send(
    `POST /v1/topics/h2c/records HTTP/1.1\r\nHost: localhost\r\n${offer}\r\nContent-Length: 2\r\n\r\nhi`,
  )
  await receives(/^HTTP\/1.1 201/)
  socket.destroy()
})

test('a stream that fails for an HTTP/1.0 client ends with a reset, and the broker survives', async () => {
  await produce('deleted', 'only')
  const { socket, receives } = send('GET /v1/topics/deleted/stream?from=earliest HTTP/1.0\r\n\r\n')
  const reset = once(socket, 'error')
  await receives(/only/)
  await tlsCall(`${broker.url}/v1/topics/deleted`, { ca, method: 'DELETE' })
  assert.match(String(await reset), /ECONNRESET/)
  assert.equal((await produce('live', 'third')).status, 201)
})

test('a client that pipelines and reads late gets every response', async () => {
  await produce('pipelined', 'x'.repeat(30_000))
  const get = `GET /v1/topics/pipelined/records?from=earliest HTTP/1.1\r\nHost: localhost\r\nX: ${'x'.repeat(500)}\r\n\r\n`
  const socket = connect({ host: '127.0.0.1', port: broker.publicPort, ca })
  socket.end(get.repeat(400))
  assert.equal((await text(socket)).split('HTTP/1.1 200').length - 1, 400)
})

test('a pipeline that is too long ends its connection in the middle of a read, and the broker survives', async () => {
  const { socket } = send('GET /openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(1_100))
  await new Promise((resolve) => socket.once('close', resolve))
  assert.equal((await produce('live', 'fourth')).status, 201)
})

test('no public operation exists on the internal or the management port, and no internal one on the public port', async () => {
  const { paths } = wholeDocument() as { paths: Record<string, object> }
  const monitoring = ['/livez', '/readyz', '/writez', '/startupz', '/metrics']
  for (const [template, operations] of Object.entries(paths)) {
    const path = template.replaceAll(/\{\w+\}/g, '1')
    for (const method of Object.keys(operations).map((name) => name.toUpperCase())) {
      const internal = await tlsCall(`https://127.0.0.1:${broker.internalPort}${path}`, { ca, method })
      assert.equal(internal.status, 404, `${method} ${path}`)
      const response = await fetch(management + path, { method })
      await response.arrayBuffer()
      assert.equal(response.status, monitoring.includes(path) ? 200 : 404, `${method} ${path}`)
    }
  }
  const typed = ['prepare', 'accept', 'learn', 'sync'].map((kind) => `/internal/v1/paxos/${kind}`)
  for (const path of [LANE_PATH, HELLO_PATH, FORM_PATH, ...typed])
    assert.equal((await tlsCall(broker.url + path, { ca, method: 'POST' })).status, 404, path)
})

test('the management port rejects a host name that was rebound to the loopback address', async () => {
  const { status } = await supertest(management).get('/metrics').set('Host', 'attacker.example')
  assert.equal(status, 403)
})

test('the metrics count handshakes, and show when the certificates expire', async () => {
  const metrics = await (await fetch(`${management}/metrics`)).text()
  assert.match(metrics, /^synod_tls_handshakes_total\{listener="public",outcome="completed"\} [1-9]/m)
  assert.match(metrics, /^synod_tls_handshakes_total\{listener="public",outcome="plaintext"\} 3$/m)
  assert.match(metrics, /^synod_certificate_expires_seconds\{listener="internal"\} 31\d{6}$/m)
})

test('half a header times out', async () => {
  await send('GET /livez HTTP/1.1\r\nHost: loc').receives(/^HTTP\/1.1 408 .*request-timeout/s)
})

test('a stop closes idle connections, streams and WebSockets', async () => {
  const idle = send('GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n')
  const events = send('GET /v1/topics/live/events HTTP/1.1\r\nHost: localhost\r\n\r\n')
  await Promise.all([idle.receives(/ 200 /), events.receives(/ 200 /)])
  const closed = once((await openWebSocket('/v1/ws')).socket, 'close')
  const { code, stderr } = await broker.process.stop()
  assert.equal(code, 0, stderr)
  assert.equal((await closed)[0], 1001)
})
