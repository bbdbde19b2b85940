import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, IncomingMessage, type RequestListener } from 'node:http'
import { connect, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { connect as connectTls } from 'node:tls'
import { loadCertificates } from '../../../src/base/listener/certificates.ts'
import { requestClass } from '../../../src/base/listener/http-server.ts'
import { Listener } from '../../../src/base/listener/listener.ts'
import { suspendInput } from '../../../src/base/listener/node-internals.ts'
import { disconnect } from '../../../src/base/listener/raw-socket.ts'
import { asPaced, type PacedSocket } from '../../../src/base/listener/paced-socket.ts'
import { ReadPace } from '../../../src/base/listener/read-pace.ts'
import { eventually } from '../../support/eventually.ts'
import { upTo } from '../../support/lists.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { TestCertificates } from '../../support/tls/certificates.ts'
import { test } from '../../support/runner/tiers.ts'

const CLIENTS = 12
const CHUNKS = 10_000
const TINY_CHUNKS = `POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n${'1\r\nx\r\n'.repeat(CHUNKS)}0\r\n\r\n`

const sendLength: RequestListener = (request, response) =>
  void text(request).then(
    (body) => response.end(`length ${body.length}`),
    () => {},
  )

/** Counts the chunks that the parser delivers, and the most in one iteration of the event loop. */
async function open(t: TestContext, { handle = sendLength, isEncrypted = false } = {}) {
  const chunks = { count: 0, inIteration: 0, inIterationMax: 0 }
  class CountingRequest extends IncomingMessage {
    override push(chunk: Buffer | null): boolean {
      if (chunks.inIteration++ === 0) setImmediate(() => (chunks.inIteration = 0))
      chunks.inIterationMax = Math.max(chunks.inIterationMax, chunks.inIteration)
      chunks.count += chunk?.length ?? 0
      return super.push(chunk)
    }
  }
  const files = await TestCertificates.create(tempDir(t))
  const certificates = loadCertificates('public', { certFile: files.certFile, keyFile: files.keyFile })
  const tls = { certificates: () => certificates, allowsPlaintext: false, onHandshake: () => {} }
  const options = { IncomingMessage: requestClass(() => true, CountingRequest), maxHeaderSize: 32 * 1024 }
  const http = createServer(options, handle)
  const served: PacedSocket[] = []
  /** The connections whose input has reached the parser, its bytes, and the most in one iteration. */
  const parsed = { sockets: new Set<PacedSocket>(), bytes: 0, inIteration: 0, inIterationMax: 0 }
  http.on('connection', (socket) => {
    served.push(asPaced(socket))
    socket.on('data', ({ length }: Buffer) => {
      if (parsed.inIteration === 0) setImmediate(() => (parsed.inIteration = 0))
      parsed.sockets.add(asPaced(socket))
      parsed.bytes += length
      parsed.inIteration += length
      parsed.inIterationMax = Math.max(parsed.inIterationMax, parsed.inIteration)
    })
  })
  const listener = new Listener({
    name: 'public',
    http,
    front: isEncrypted ? { tls, refusePlaintext: () => {} } : undefined,
    connectionsMax: 1_000,
    onError: (error) => assert.fail(error),
  })
  await listener.listen({ host: '127.0.0.1', port: 0 })
  const clients: Socket[] = []
  t.after(() => {
    const closed = listener.close()
    http.closeAllConnections()
    for (const client of clients) client.destroy()
    return closed
  })
  const dial = (): Socket => {
    const address = { host: '127.0.0.1', port: listener.port }
    clients.push(isEncrypted ? connectTls({ ...address, ca: files.ca }) : connect(address))
    return clients.at(-1)!.on('error', () => {})
  }
  const hasStarted = () => parsed.bytes > 0
  /** All clients send at once, when the server has their connections. Resolves when it has read the first. */
  const flood = async (bytes = TINY_CHUNKS): Promise<Socket[]> => {
    const sockets = upTo(CLIENTS).map(dial)
    await eventually(() => assert.equal(served.length, CLIENTS))
    for (const socket of sockets) socket.write(bytes)
    while (!hasStarted()) await new Promise(setImmediate)
    return sockets
  }
  return { listener, http, chunks, parsed, served, dial, flood }
}

const answerOf = async (socket: Socket): Promise<string> => String((await once(socket, 'data'))[0])

for (const isEncrypted of [false, true])
  test(`tiny chunks are spread over iterations, and none is lost${isEncrypted ? ', with TLS' : ''} @long`, async (t) => {
    const { chunks, flood } = await open(t, { isEncrypted })
    for (const answer of await Promise.all((await flood()).map(answerOf)))
      assert.match(answer, /length 10000$/)
    assert.ok(chunks.inIterationMax < 3 * CHUNKS, `${chunks.inIterationMax} in one iteration`)
  })

test('a body that is discarded after its response is paced too @long', async (t) => {
  const { parsed, flood } = await open(t, { handle: (_request, response) => void response.end() })
  await flood()
  await eventually(() => assert.equal(parsed.bytes, CLIENTS * TINY_CHUNKS.length))
  assert.ok(parsed.inIterationMax < 3 * TINY_CHUNKS.length, `${parsed.inIterationMax} in one iteration`)
})

test("a debtor's new connections wait, but a usual request from its address passes them @long", async (t) => {
  const { listener, chunks, dial, flood } = await open(t)
  await flood()
  const [costly, usual] = [dial(), dial()]
  costly.write(TINY_CHUNKS)
  usual.write('POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nab')
  const late = answerOf(costly)
  assert.match(await answerOf(usual), /length 2$/)
  assert.ok(chunks.count < (CLIENTS / 2) * CHUNKS, `after ${chunks.count} chunks`)
  assert.ok(listener.connections.used > CLIENTS + 2, 'The bytes that wait are charged.')
  assert.match(await late, /length 10000$/)
  assert.ok(chunks.count > (CLIENTS / 2) * CHUNKS, `after ${chunks.count} chunks`)
  assert.ok(listener.connections.used <= CLIENTS + 2, 'The bytes are no longer charged.')
})

test('a timeout is judged only after the connection has had its turn @long', async (t) => {
  const { served, parsed, flood } = await open(t)
  await flood()
  const waiting = served.findLast((socket) => !parsed.sockets.has(socket))!
  await new Promise<void>((resolve) => waiting.afterReading(resolve))
  assert.ok(parsed.sockets.has(waiting))
})

test('a timeout is not judged while a TLS connection is suspended @long', async (t) => {
  const { served, parsed, dial } = await open(t, { isEncrypted: true })
  const client = dial()
  await eventually(() => assert.equal(served.length, 1))
  const resume = suspendInput(served[0]!.socket)
  client.write('GET')
  const judged = new Promise((resolve) => served[0]!.afterReading(() => resolve(parsed.bytes)))
  setImmediate(resume)
  assert.equal(await judged, 3)
})

test('a request that names another caller does not free the connections that have not been read @long', async (t) => {
  const { listener, chunks, flood } = await open(t, {
    handle(request, response) {
      listener.claimOf(request.socket).moveTo({ group: 'key:a', caller: '', isAdmin: false })
      sendLength(request, response)
    },
  })
  await Promise.all((await flood()).map(answerOf))
  assert.ok(chunks.inIterationMax < 3 * CHUNKS, `${chunks.inIterationMax} in one iteration`)
})

test('headers that never end are paced, unless Node rejects them early @long', async (t) => {
  const { served, parsed, dial } = await open(t)
  const clients = upTo(40).map(dial)
  await eventually(() => assert.equal(served.length, clients.length))
  for (const client of clients) client.write(`GET / HTTP/1.1\r\n${'a:\r\n'.repeat(15_000)}`)
  const readCount = () => parsed.sockets.size
  while (readCount() === 0) await new Promise(setImmediate)
  const parsedCount = [...parsed.sockets].filter(({ writable }) => writable).length
  assert.ok(parsedCount < clients.length / 2, `${parsedCount} in one iteration`)
  await eventually(() => assert.equal(readCount(), clients.length))
})

test('a connection that is upgraded while it waits is read afterwards', async (t) => {
  const { http, dial } = await open(t, { handle: (_request, response) => void response.end() })
  http.on('upgrade', (_request, paced) => {
    const socket = asPaced(paced).release().resume()
    socket.once('data', (data) => socket.end(data)).write('upgraded')
  })
  const client = dial()
  const [head, body] = TINY_CHUNKS.split(/(?<=chunked\r\n\r\n)/)
  client.write(head!)
  await answerOf(client)
  client.write(`${body}GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n`)
  assert.equal(await answerOf(client), 'upgraded')
  client.write('again')
  assert.equal(await answerOf(client), 'again')
})

for (const isEncrypted of [false, true])
  test(`a client that has stopped reading is reset${isEncrypted ? ', with TLS' : ''} @long`, async (t) => {
    const { served, dial } = await open(t, {
      isEncrypted,
      handle: (_request, response) => void response.end(Buffer.alloc(32 * 2 ** 20)),
    })
    const client = dial().pause()
    client.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n')
    await eventually(() => assert.ok(served[0]!.writableLength > 0))
    disconnect(served[0]!)
    await once(served[0]!, 'close')
    // After a normal close, the first write would succeed.
    assert.ok(await new Promise((resolve) => client.write('x', resolve)))
  })

test('no encrypted request is lost while Node has paused its parser', async (t) => {
  let count = 0
  const handle: RequestListener = (_request, response) =>
    void response.end(Buffer.alloc(128 * 1024), () => count++)
  const { dial } = await open(t, { isEncrypted: true, handle })
  dial()
    .resume()
    .write(`GET / HTTP/1.1\r\nHost: a\r\nPadding: ${'x'.repeat(2_000)}\r\n\r\n`.repeat(30))
  await eventually(() => assert.equal(count, 30))
})

test('of a body that no handler reads, one read is held and charged, and the rest stays in the kernel', async (t) => {
  const { listener, http, served, parsed, dial } = await open(t, { handle() {} })
  const body = upTo(200_000).join()
  dial().write(`POST / HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`)
  const [request] = (await once(http, 'request')) as [IncomingMessage]
  const { socket } = served[0]!
  await eventually(() => assert.ok(socket.bytesRead > parsed.bytes))
  for (let turn = 0; turn < 5; turn++) await new Promise(setImmediate)
  const heldBytes = socket.bytesRead - parsed.bytes
  assert.ok(heldBytes <= 64 * 1024 && heldBytes < listener.connections.used * 11 * 1024, `${heldBytes} bytes`)
  assert.ok((await text(request)) === body)
  assert.equal(listener.connections.used, 1)
})

test('an ordinary request is not charged, and neither are the lines of a large body', async (t) => {
  const charge = t.mock.method(ReadPace.prototype, 'charge')
  const { http, dial } = await open(t)
  const client = dial()
  client.write('POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n')
  await once(http, 'request')
  client.write(`${`600\r\n${'a\r\n'.repeat(0x200)}\r\n`.repeat(5)}0\r\n\r\n`)
  assert.match(await answerOf(client), /length 7680$/)
  assert.equal(charge.mock.callCount(), 0)
})
