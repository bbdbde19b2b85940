import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import type { TestContext } from 'node:test'
import { connect as connectTls } from 'node:tls'
import { loadCertificates } from '../../../src/base/listener/certificates.ts'
import { Listener } from '../../../src/base/listener/listener.ts'
import { divertInput, suspendedSockets } from '../../../src/base/listener/node-internals.ts'
import { ReadPace } from '../../../src/base/listener/read-pace.ts'
import { Pool, type Claim } from '../../../src/base/pools/pool.ts'
import { eventually, within } from '../../support/eventually.ts'
import { upTo } from '../../support/lists.ts'
import { test } from '../../support/runner/tiers.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { TestCertificates } from '../../support/tls/certificates.ts'

const CLIENTS = 16
const RECORDS = 3_000

/** Starts a TLS port. Returns a function that connects, and encrypts one-byte records without sending them. */
async function open(t: TestContext, serve: (socket: Socket, claim: Claim) => void) {
  const { certFile, keyFile, ca } = await TestCertificates.create(tempDir(t))
  const certificates = loadCertificates('public', { certFile, keyFile })
  const listener: Listener = new Listener({
    serve: (socket) => {
      serve(
        socket.on('error', () => {}).on('end', () => socket.destroy()),
        listener.claimOf(socket),
      )
      socket.write('ready')
    },
    front: { tls: { certificates: () => certificates, allowsPlaintext: false, onHandshake: () => {} } },
    connections: new Pool({
      name: 'public-connections',
      unit: 'connections',
      capacity: 100,
      loser: 'oldest',
    }),
    onError: (error) => assert.fail(error),
  })
  await listener.listen({ host: '127.0.0.1', port: 0 })
  const clients: Socket[] = []
  t.after(() => {
    for (const client of clients) client.destroy()
    return listener.close()
  })
  return async (count: number) => {
    const tcp = connect(listener.port, '127.0.0.1')
    clients.push(tcp)
    let send = (bytes: Buffer): unknown => tcp.write(bytes)
    const socket = new Duplex({ read() {}, write: (bytes: Buffer, _, done) => done(void send(bytes)) })
    tcp.on('data', (bytes) => socket.push(bytes))
    const client = connectTls({ socket, ca, host: '127.0.0.1' })
    await once(client, 'data')
    const records: Buffer[] = []
    send = (bytes) => records.push(bytes)
    while (records.length < count) await new Promise((resolve) => client.write('x', resolve))
    return { tcp, records }
  }
}

const READERS: Record<string, (socket: Socket, receive: (chunk: Buffer) => boolean, claim: Claim) => void> = {
  'a diversion, like HTTP': divertInput,
  'a listener after a diversion, like a WebSocket': (socket, receive) => {
    divertInput(socket, receive)()
    socket.on('data', receive)
  },
  'a listener that resumes the socket, like Kafka': (socket, receive) =>
    socket.on('data', receive).on('data', () => socket.pause().resume()),
  'a listener that identifies the caller by the first one': (socket, receive, claim) =>
    socket
      .on('data', receive)
      .once('data', () => claim.moveTo({ ...claim.holder, group: 'key', caller: 'key' })),
}

for (const [name, read] of Object.entries(READERS))
  test(`tiny TLS records are spread over iterations, and all reach ${name} @long`, async (t) => {
    const bytes = { count: 0, inIteration: 0, inIterationMax: 0 }
    const prepare = await open(t, (socket, claim) =>
      read(
        socket,
        ({ length }) => {
          if (bytes.inIteration === 0) setImmediate(() => (bytes.inIteration = 0))
          bytes.count += length
          bytes.inIterationMax = Math.max(bytes.inIterationMax, (bytes.inIteration += length))
          return true
        },
        claim,
      ),
    )
    const clients = await Promise.all(upTo(CLIENTS).map(() => prepare(RECORDS)))
    for (const { tcp, records } of clients) tcp.write(Buffer.concat(records))
    await within(60_000, () => assert.equal(bytes.count, CLIENTS * RECORDS))
    assert.ok(bytes.inIterationMax < 2 * RECORDS, `${bytes.inIterationMax} in one iteration`)
  })

test('an idle connection that was identified after its last read does not wait with an anonymous flood @long', async (t) => {
  const served: { socket: Socket; claim: Claim }[] = []
  const suspended = new Set<Socket>()
  let count = 0
  const prepare = await open(t, (socket, claim) => {
    served.push({ socket, claim })
    socket.on('data', () => {
      count++
      for (const each of served) if (suspendedSockets.has(each.socket)) suspended.add(each.socket)
    })
  })
  await prepare(0)
  const idle = served[0]!
  idle.claim.moveTo({ ...idle.claim.holder, group: 'key', caller: 'key' })
  const { tcp, records } = await prepare(RECORDS)
  tcp.write(Buffer.concat(records))
  await eventually(() => assert.equal(count, RECORDS))
  assert.deepEqual(
    served.map(({ socket }) => suspended.has(socket)),
    [false, true],
  )
})

test('small TLS records are charged only if many arrive together', async (t) => {
  const charge = t.mock.method(ReadPace.prototype, 'charge')
  const prepare = await open(t, (socket) => socket.pipe(socket))
  const { tcp, records } = await prepare(80)
  for (const record of records.splice(0, 40)) {
    tcp.write(record)
    await once(tcp, 'data')
  }
  assert.equal(charge.mock.callCount(), 0)
  tcp.write(Buffer.concat(records))
  await eventually(() => assert.ok(charge.mock.callCount() > 0))
})
