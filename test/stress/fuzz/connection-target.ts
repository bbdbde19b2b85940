import assert from 'node:assert/strict'
import { connect as connectPlain } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import fc from 'fast-check'
import { ManagementServer } from '../../../src/api/http/management.ts'
import { loadCertificates } from '../../../src/base/listener/certificates.ts'
import { openWithTopic } from '../../api/http/support/open-gateway.ts'
import { eventually } from '../../support/eventually.ts'
import { startBroker } from '../../support/http-cluster.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { TestCertificates } from '../../support/tls/certificates.ts'
import { asTestContext, type FuzzTarget } from './target.ts'

const WEBSOCKET =
  'Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ=='

const line = fc.constantFrom(
  'GET /livez',
  'HEAD /metrics',
  'GET /openapi.yaml',
  'GET /v1/ws',
  'GET /v1/topics/t/subscribe',
  'GET /v1/topics/t/stream',
  'GET /v1/topics/t/records?from=latest&wait=20ms',
  'POST /v1/topics/t/records',
  'POST /v1/topics/t/ingest',
  'POST /v1/logout',
  'POST /internal/v1/form',
  'OPTIONS *',
  'CONNECT localhost:80',
  'PRI *',
)
const header = fc.constantFrom(
  WEBSOCKET,
  'Connection: Upgrade\r\nUpgrade: h2c',
  'Upgrade: websocket',
  'Connection: close',
  'Connection: keep-alive',
  'Expect: 100-continue',
  'Expect: something',
  'Host: twice',
)
/** The headers that frame a body, and the body. Some of them disagree. */
const body = fc.constantFrom(
  '\r\n',
  '\r\n',
  'Content-Length: 0\r\n\r\n',
  'Content-Length: 2\r\n\r\n{}',
  'Content-Length: 50\r\n\r\n{}',
  'Content-Length: 99999999\r\n\r\n{}',
  'Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\nTrailer: x\r\n\r\n',
  'Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\nzz\r\n',
)
const request = fc
  .tuple(
    line,
    fc.constantFrom('1.1', '1.1', '1.1', '1.0', '2.0'),
    fc.uniqueArray(header, { maxLength: 2 }),
    body,
  )
  .map(([first, version, headers, rest]) =>
    [`${first} HTTP/${version}`, 'Host: localhost', ...headers, rest].join('\r\n'),
  )
/** Text is sent, and a number lets that many iterations of the event loop pass. */
const step = fc.oneof(
  { arbitrary: request, weight: 6 },
  { arbitrary: fc.nat(12), weight: 4 },
  fc.tuple(request, fc.nat(80)).map(([text, length]) => text.slice(0, length)),
  fc.constantFrom('\r\n', '\x16\x03\x01', '\x81\x80\0\0\0\0', '\x88\x80\0\0\0\0'),
)
/** A stream leaves a body unread, and would notice only at its next heartbeat that the client has gone. */
const readLine = line.filter((first) => !first.endsWith('/stream'))
const chunked = fc
  .tuple(readLine, fc.constantFrom(100, 9_000, 30_000), fc.constantFrom('', '0\r\n\r\n'))
  .map(
    ([first, count, end]) =>
      `${first} HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n${'1\r\nx\r\n'.repeat(count)}${end}`,
  )
/** Large enough to reach the limits that pause or end a connection in the middle of a read. */
const floodStep = fc.oneof(
  step,
  chunked,
  fc
    .tuple(line, fc.constantFrom(40, 600, 1_100))
    .map(([first, count]) => `${first} HTTP/1.1\r\nHost: localhost\r\n\r\n`.repeat(count)),
  fc.constant(`GET / HTTP/1.1\r\n${'a:\r\n'.repeat(20_000)}`),
)

function conversationOf(each: fc.Arbitrary<string | number>) {
  return fc.record({
    steps: fc.array(each, { minLength: 2, maxLength: 8 }),
    isReading: fc.boolean(),
    ending: fc.constantFrom('end', 'destroy', 'resetAndDestroy'),
  })
}
type Conversation = ReturnType<typeof conversationOf> extends fc.Arbitrary<infer Value> ? Value : never

export const connectionTarget = targetOf(
  'sequences of odd requests on one connection',
  1_500,
  fc.tuple(conversationOf(step)),
)
export const floodTarget = targetOf(
  'floods of odd requests on several connections',
  100,
  fc.array(conversationOf(floodStep), { minLength: 1, maxLength: 5 }),
)

/** `ca` is set for TLS. */
async function converse(port: number, ca: string | undefined, { steps, isReading, ending }: Conversation) {
  const host = '127.0.0.1'
  const raw = connectPlain({ host, port, noDelay: true }).on('error', () => {})
  const socket = ca === undefined ? raw : connectTls({ socket: raw, host, ca }).on('error', () => {})
  await new Promise((resolve) =>
    socket.once(ca === undefined ? 'connect' : 'secureConnect', resolve).once('close', resolve),
  )
  if (isReading) socket.resume()
  for (const each of [...steps, 4])
    if (typeof each === 'string') socket.write(each, 'latin1')
    else for (let turn = 0; turn < each; turn++) await nextTurn()
  if (ending === 'end') socket.end()
  else if (!raw.destroyed) raw[ending]()
  for (let turn = 0; turn < 4; turn++) await nextTurn()
  socket.destroy()
}

/** An exception in Node's HTTP server would end the process of this test, as it would end a broker. */
function targetOf(
  name: string,
  boundedCases: number,
  conversations: fc.Arbitrary<Conversation[]>,
): FuzzTarget {
  const run: FuzzTarget['run'] = async ({ cases, seed, scope }) => {
    const t = asTestContext(scope)
    const { certFile, keyFile, ca } = await TestCertificates.create(tempDir(t))
    const certificates = loadCertificates('public', { certFile, keyFile, clientCaFile: undefined })
    const tls = { certificates: () => certificates, allowsPlaintext: false, onHandshake() {} }
    const limits = { lingerMs: 50, connectionsMax: 5 }
    const [plain, secure] = [await openWithTopic(t, limits), await openWithTopic(t, { ...limits, tls })]
    const { transport } = await startBroker(t, 1)
    const management = new ManagementServer({
      health: () => plain.ports.cluster.health(),
      metrics: async () => 'synod_up 1\n',
      log: { info() {}, warn() {}, error: (fields) => void plain.logged.push(fields) },
    })
    t.after(() => management.close())
    const ports = {
      plain: plain.port,
      tls: secure.port,
      refused: secure.port,
      internal: transport.port,
      management: await management.listen('127.0.0.1', 0),
    }
    const pools = [
      ...plain.gateway.pools,
      ...secure.gateway.pools,
      ...transport.pools,
      management.connections,
    ]
    const held = () => pools.filter(({ used }) => used > 0).map((pool) => pool.name)
    const anyPort = fc.constantFrom('plain', 'plain', 'tls', 'tls', 'refused', 'internal', 'management')
    const property = fc.asyncProperty(anyPort, conversations, async (port, all) => {
      await Promise.all(all.map((each) => converse(ports[port], port === 'tls' ? ca : undefined, each)))
      await eventually(() => assert.deepEqual(held(), []), { timeoutMs: 60_000 })
      assert.deepEqual([...plain.logged, ...secure.logged], [])
    })
    await fc.assert(property, { numRuns: cases, seed, endOnFailure: true })
    await plain.api.get('/livez').expect(200)
  }
  return { name, boundedCases, run }
}
