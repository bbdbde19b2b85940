import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect as connectTcp, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls'
import { Authority } from '../../../src/cli/tls/authority.ts'
import { DrainMonitor } from '../../../src/api/http/server/drain-monitor.ts'
import { loadCertificates } from '../../../src/base/listener/certificates.ts'
import { Listener } from '../../../src/base/listener/listener.ts'
import { respondAfterHalfClose } from '../../../src/base/listener/node-internals.ts'
import { socketOf } from '../../../src/base/listener/paced-socket.ts'
import {
  ANSWER_BYTES_MIN,
  type HandshakeOutcome,
  type ListenerTls,
} from '../../../src/base/listener/tls-front.ts'
import { eventually } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { TestCertificates } from '../../support/tls/certificates.ts'
import { tlsCall } from '../../support/tls/tls-call.ts'
import { test } from '../../support/runner/tiers.ts'

/** Responds with how it sees the connection. */
async function openListener(
  t: TestContext,
  more: Partial<ListenerTls> & { connectionsMax?: number; hasClientCa?: boolean } = {},
) {
  const files = await TestCertificates.create(tempDir(t))
  const { certFile, keyFile, caFile, ca } = files
  const certificates = loadCertificates('public', {
    certFile,
    keyFile,
    clientCaFile: more.hasClientCa === true ? caFile : undefined,
  })
  const outcomes: HandshakeOutcome[] = []
  const http = createServer((request, response) => {
    const { encrypted, authorized } = socketOf(request.socket) as Partial<TLSSocket>
    response.end(JSON.stringify({ encrypted, authorized }))
  })
  const listener = new Listener({
    name: 'public',
    http,
    front: {
      refusePlaintext: (_request, response) => response.writeHead(400).end('refused'),
      tls: {
        certificates: () => certificates,
        allowsPlaintext: false,
        onHandshake: (outcome) => void outcomes.push(outcome),
        ...more,
      },
    },
    connectionsMax: more.connectionsMax ?? 1_000,
    onError: (error) => assert.fail(error),
  })
  await listener.listen({ host: '127.0.0.1', port: 0 })
  const { port } = listener
  const sockets: Socket[] = []
  t.after(() => {
    for (const socket of sockets) socket.destroy()
    return listener.close()
  })
  const secure = async (options: ConnectionOptions = {}) => {
    const socket = connect({ host: '127.0.0.1', port, ca, ...options })
    sockets.push(socket)
    await once(
      socket.on('error', () => {}),
      'secureConnect',
    )
    return socket
  }
  /** Sends the bytes, and never anything else. */
  const stall = (bytes: Uint8Array) => {
    const socket = connectTcp(port, '127.0.0.1').on('error', () => {})
    sockets.push(socket)
    socket.resume().write(bytes)
    return { socket, closed: new Promise((resolve) => socket.once('close', resolve)) }
  }
  return { listener, http, files, ca, port, url: `https://127.0.0.1:${port}`, outcomes, secure, stall }
}

const HELLO_BEGUN = Buffer.from([0x16, 3, 1, 2, 0, 1])

test('asks for a client certificate, but also serves clients without a trusted one @long', async (t) => {
  const { url, ca, files } = await openListener(t, { hasClientCa: true })
  const seen = async (client: object) => JSON.parse((await tlsCall(url, { ca, ...client })).text) as unknown
  const subject = { commonName: 'billing', uri: ['spiffe://example.org/billing'] }
  assert.deepEqual(await seen(await files.authority.issue(subject)), { encrypted: true, authorized: true })
  assert.deepEqual(await seen({}), { encrypted: true, authorized: false })
  assert.deepEqual(await seen(await (await Authority.create()).issue(subject)), {
    encrypted: true,
    authorized: false,
  })
  const expired = await files.authority.issue({ ...subject, expiresAtMs: Date.now() - 60_000 })
  assert.deepEqual(await seen(expired), { encrypted: true, authorized: false })
})

test('negotiates HTTP/1.1 over TLS 1.2 or 1.3, with no weak cipher, costly curve or renegotiation', async (t) => {
  const { secure } = await openListener(t)
  const modern = await secure({ ALPNProtocols: ['h2', 'http/1.1'] })
  assert.deepEqual([modern.getProtocol(), modern.alpnProtocol], ['TLSv1.3', 'http/1.1'])
  const refused: ConnectionOptions[] = [
    { minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' },
    { maxVersion: 'TLSv1.2', ciphers: 'ECDHE-ECDSA-AES128-SHA256' },
    { ecdhCurve: 'P-384' },
  ]
  for (const options of refused) await assert.rejects(secure(options), /alert/, JSON.stringify(options))
  const older = await secure({ maxVersion: 'TLSv1.2' })
  older.resume().renegotiate({}, () => {})
  assert.match(String(await once(older, 'error')), /no renegotiation/)
})

test('plain HTTP reaches the handlers only where it is allowed @long', async (t) => {
  const strict = await openListener(t)
  assert.equal(await (await fetch(`http://127.0.0.1:${strict.port}`)).text(), 'refused')
  const { port, url, ca, outcomes } = await openListener(t, { allowsPlaintext: true })
  const body = randomBytes(300_000)
  assert.equal(await (await fetch(`http://127.0.0.1:${port}`, { method: 'POST', body })).text(), '{}')
  assert.equal((await tlsCall(url, { ca })).status, 200)
  assert.deepEqual(outcomes, ['plaintext', 'completed'])
})

test('closes connections that begin with garbage, and goes on serving @long', async (t) => {
  const { url, ca, stall } = await openListener(t)
  const garbage = Array.from({ length: 60 }, (_, index) => {
    const prefix = [[], [0x16], [...HELLO_BEGUN]][index % 3]!
    const { socket, closed } = stall(Buffer.concat([Buffer.from(prefix), randomBytes(1 + index * 20)]))
    if (index % 4 === 0) socket.once('connect', () => socket.resetAndDestroy())
    else socket.end()
    return closed
  })
  await Promise.all(garbage)
  assert.equal((await tlsCall(url, { ca })).status, 200)
})

test('closes a connection that stays silent, or stops within its handshake or its plain request', async (t) => {
  const { stall, outcomes } = await openListener(t, { limits: { timeoutMs: 200 } })
  await Promise.all(
    [Buffer.alloc(0), HELLO_BEGUN, Buffer.from('GET / HT')].map((bytes) => stall(bytes).closed),
  )
  assert.ok(outcomes.includes('dropped'))
})

test('stalled handshakes give way to a new client', async (t) => {
  const limits = { runningMax: 3, graceMs: 300, timeoutMs: 600_000 }
  const { stall, url, ca, outcomes } = await openListener(t, { limits })
  const stalled = Array.from({ length: 4 }, () => stall(HELLO_BEGUN))
  await Promise.race(stalled.map(({ closed }) => closed))
  assert.equal((await tlsCall(url, { ca })).status, 200)
  assert.deepEqual(outcomes, ['dropped', 'dropped', 'completed'])
})

test('a slow client that has received the certificate gives way, but may still finish @long', async (t) => {
  const limits = { runningMax: 1, graceMs: 0, timeoutMs: 600_000 }
  const { stall, secure, url, ca, outcomes } = await openListener(t, { limits })
  const { socket: tcp } = stall(Buffer.alloc(0))
  const delayed = new Duplex({
    read: () => {},
    write: (chunk: Buffer, _encoding, done) => tcp.write(chunk, done),
  })
  tcp.pause()
  const slow = secure({ socket: delayed, ecdhCurve: 'X25519' })
  await eventually(() => assert.ok(tcp.readableLength >= ANSWER_BYTES_MIN))
  await tlsCall(url, { ca })
  tcp
    .on('data', (chunk) => delayed.push(chunk))
    .on('close', () => delayed.destroy(new Error('It was dropped.')))
    .resume()
  await slow
  await eventually(() => assert.deepEqual(outcomes, ['completed', 'completed']))
})

test('connections in their handshake count towards the limit, give way to new ones, and do not delay a stop @long', async (t) => {
  const { stall, secure, listener } = await openListener(t, {
    connectionsMax: 2,
    limits: { timeoutMs: 600_000 },
  })
  const stalled = [stall(HELLO_BEGUN), stall(Buffer.alloc(0))]
  await Promise.all(stalled.map(({ socket }) => once(socket, 'connect')))
  const newcomer = await secure()
  await stalled[0]!.closed
  newcomer.destroy()
  await Promise.all([listener.close(), ...stalled.map(({ closed }) => closed)])
})

test('a client that half-closes after its request gets the response', async (t) => {
  const { http, secure } = await openListener(t)
  respondAfterHalfClose(http)
  http.removeAllListeners('request').on('request', (request, response) => {
    request.socket.once('end', () => setImmediate(() => response.end('late')))
  })
  const socket = await secure()
  socket.end('GET / HTTP/1.1\r\nHost: a\r\n\r\n')
  assert.match(await text(socket), /late$/)
})

test('a slow reader is seen to make progress within one large write @long', async (t) => {
  const { http, secure } = await openListener(t)
  const accepted = once(http, 'connection') as Promise<[Socket]>
  const client = await secure()
  const [socket] = await accepted
  const monitor = new DrainMonitor(socketOf(socket))
  socket.write(Buffer.alloc(48 << 20))
  await eventually(() => assert.ok(!monitor.moved()))
  await eventually(
    () => {
      for (let count = 0; count < 20; count++) client.read()
      assert.ok(monitor.moved())
    },
    { timeoutMs: 30_000 },
  )
  assert.ok(monitor.waitingBytes > 0, 'The write is not complete yet.')
})
