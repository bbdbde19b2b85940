// listener.test.ts covers `respondAfterHalfClose` and `queuedBytesOf`. read-pace.test.ts covers `resetSocket` and `emitInput`.
// tls-record-pace.test.ts covers `observeInput` and `suspendInput`.
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import {
  createServer,
  IncomingMessage,
  type Server,
  type ServerOptions,
  type ServerResponse,
} from 'node:http'
import { connect, createServer as createTcpServer, type AddressInfo, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { test, type TestContext } from 'node:test'
import { connect as connectTls, createServer as createTlsServer, type TLSSocket } from 'node:tls'
import { WebSocketServer } from 'ws'
import * as internals from '../../../src/base/listener/node-internals.ts'
import { eventually } from '../../support/eventually.ts'
import { Authority } from '../../../src/cli/tls/authority.ts'

const get = (headers = ''): string => `GET / HTTP/1.1\r\nHost: a\r\n${headers}\r\n`

async function tcpPair(t: TestContext) {
  const server = createTcpServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [socket] = (await once(server, 'connection')) as [Socket]
  server.close()
  t.after(() => [client, socket].forEach((each) => each.destroy()))
  return { client, socket }
}

/** The server trusts only the client's own certificate, which is not a root. */
async function tlsPair(t: TestContext, prepare?: typeof internals.allowPartialTrustChain) {
  const tcp = await tcpPair(t)
  const pair = await (await Authority.create()).issue({ commonName: 'a' })
  const options = { ...pair, rejectUnauthorized: false }
  const server = createTlsServer({
    ...options,
    ca: new X509Certificate(pair.cert).toString(),
    requestCert: true,
  })
  prepare?.(server)
  server.emit('connection', tcp.socket)
  const client = connectTls({ ...options, socket: tcp.client })
  const [socket] = (await once(server, 'secureConnection')) as [TLSSocket]
  return { client, socket, tcp }
}

/** An HTTP server with this one connection. It collects the responses, and sends none. */
function serve(t: TestContext, socket: Socket, options: ServerOptions = {}) {
  const responses: ServerResponse[] = []
  const http = createServer(options, (_request, response) => responses.push(response))
  t.after(() => http.close())
  internals.trackConnections(http)
  http.emit('connection', socket)
  const received = (count: number) => eventually(() => assert.equal(responses.length, count))
  return { http, responses, received }
}

test('a missing member is an error that names the version of Node', () => {
  assert.throws(
    () => internals.respondAfterHalfClose({} as Server),
    new RegExp(`httpAllowHalfOpen.*${process.version}`),
  )
})

test('rawSocketOf finds the TCP socket below TLS', async (t) => {
  const { socket, tcp } = await tlsPair(t)
  for (const each of [socket, tcp.socket]) assert.equal(internals.rawSocketOf(each), tcp.socket)
})

test('allowPartialTrustChain makes a certificate below the root a trust anchor', async (t) => {
  assert.equal((await tlsPair(t)).socket.authorized, false)
  assert.equal((await tlsPair(t, internals.allowPartialTrustChain)).socket.authorized, true)
})

test('divertInput keeps bytes from the stream, which reads again after continueInput', async (t) => {
  for (const open of [tcpPair, tlsPair]) {
    const { client, socket } = await open(t)
    const input: Buffer[] = []
    const endDiversion = internals.divertInput(socket, (chunk) => input.push(chunk) === 0)
    client.write('abc')
    await eventually(() => assert.equal(input.join(''), 'abc'))
    client.end('def')
    endDiversion()
    internals.continueInput(socket)
    assert.equal(await text(socket), 'def')
  }
})

test('takeDataListener returns the only way in which `ws` gets input', async (t) => {
  const { client, socket } = await tcpPair(t)
  const webSockets = new WebSocketServer({ server: serve(t, socket).http })
  const key = `Sec-WebSocket-Key: ${'A'.repeat(22)}==\r\n`
  client.write(get(`Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n${key}`))
  let messageCount = 0
  webSockets.on('connection', (webSocket) => webSocket.on('message', () => messageCount++))
  await once(client, 'data')
  const parse = internals.takeDataListener(socket)
  client.write(Buffer.from([0x81, 0x80, 0, 0, 0, 0]))
  const [frame] = (await once(socket, 'data')) as [Buffer]
  assert.equal(messageCount, 0)
  parse(frame)
  assert.equal(messageCount, 1)
})

test('trackConnections makes headers time out', async (t) => {
  const { client, socket } = await tcpPair(t)
  serve(t, socket, { headersTimeout: 10, connectionsCheckingInterval: 10 })
  assert.match(await text(client), /^HTTP\/1.1 408/)
})

test('closeQueuedResponse closes a pipelined response', async (t) => {
  const { client, socket } = await tcpPair(t)
  const { responses, received } = serve(t, socket)
  client.write(get().repeat(2))
  await received(2)
  socket.destroy().once('close', () => responses.forEach(internals.closeQueuedResponse))
  await Promise.all(responses.map((response) => once(response, 'close')))
})

test('isChunked tells a stream in HTTP/1.1 from one in HTTP/1.0', async (t) => {
  const { client, socket } = await tcpPair(t)
  const { responses, received } = serve(t, socket)
  client.write(`${get()}GET / HTTP/1.0\r\n\r\n`)
  await received(2)
  assert.deepEqual(
    responses.map((response) => internals.isChunked(response.writeHead(200))),
    [true, false],
  )
})

test('withUpgradeChoice can decline an upgrade, and stop the parser of a destroyed socket', async (t) => {
  const { client, socket } = await tcpPair(t)
  const Hooked = internals.withUpgradeChoice(IncomingMessage, () => socket.destroyed)
  const { http, responses, received } = serve(t, socket, { IncomingMessage: Hooked })
  http.on('upgrade', () => {})
  client.write(get('Connection: Upgrade\r\nUpgrade: h2c\r\n'))
  await received(1)
  http.on('request', () => socket.destroy())
  client.write(get().repeat(10))
  await once(socket, 'close')
  assert.equal(responses.length, 2)
})
