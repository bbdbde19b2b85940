import assert from 'node:assert/strict'
import { once } from 'node:events'
import { WebSocket } from 'ws'
import type { PresentedCredentials } from '../../../src/services/access/authenticator.ts'
import { UNKNOWN_CALLER, type Principal } from '../../../src/services/access/principal.ts'
import { SynodError } from '../../../src/base/errors.ts'
import { eventually } from '../../support/eventually.ts'
import { callerOf, contextOf } from './support/context.ts'
import { failWith, openPorts } from './support/test-ports.ts'
import { openGateway, rawConnection } from './support/open-gateway.ts'
import { SessionClient, subscribe } from './ws/session-client.ts'
import { chargeFailure, paceUnauthenticated } from '../../../src/api/service/gate.ts'
import { test } from '../../support/runner/tiers.ts'

const FLOOD_SIZE = 60
const WRONG_KEY = 'Authorization: Bearer wrong\r\n'
const UPGRADE =
  'Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n'
const head = (line: string, headers = ''): string => `${line} HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n`

/** Rejects all credentials, and gives anonymous callers no grant. */
function identifyUnauthenticated({ authorization }: PresentedCredentials): Principal {
  if (authorization === undefined) return UNKNOWN_CALLER
  throw new SynodError('unauthenticated', 'The key is wrong.')
}

for (const [kind, status, request] of [
  ['a wrong key', 401, head('GET /v1/topics', WRONG_KEY)],
  ['a probe', 200, head('GET /livez')],
  ['a preflight', 204, head('OPTIONS /v1/topics')],
  ['a handshake with a wrong key', 401, head('GET /v1/ws', UPGRADE + WRONG_KEY)],
  ['a subscription without credentials', 401, head('GET /v1/topics/t/subscribe', UPGRADE)],
  ['a session without credentials', 101, head('GET /v1/ws', UPGRADE)],
  ['invalid HTTP', 400, 'nonsense\r\n\r\n'],
] as const)
  test(`a flood gets only a few responses per event loop iteration: ${kind} @long`, async (t) => {
    const { port, api, ports } = await openGateway(t)
    ports.access.identify = identifyUnauthenticated
    const flood = await Promise.all(Array.from({ length: FLOOD_SIZE }, () => rawConnection(t, port)))
    // After this response, the gateway has accepted all earlier connections.
    await api.get('/livez').expect(200)
    for (const { socket } of flood) socket.write(request)
    const answered = () => flood.filter(({ received }) => received().startsWith(`HTTP/1.1 ${status}`)).length
    const counts = [0]
    while (flood.some(({ received }) => received() === '')) {
      await new Promise(setImmediate)
      counts.push(answered())
    }
    for (const { socket } of flood) socket.destroy()
    assert.equal(answered(), FLOOD_SIZE)
    const largestStep = Math.max(...counts.slice(1).map((count, index) => count - counts[index]!))
    assert.ok(largestStep <= FLOOD_SIZE / 3, `Responses after each iteration: ${counts.join(', ')}`)
  })

test('requests of a known caller take turns too, and one whose key is revoked meanwhile is rejected @long', async (t) => {
  const { port, api, ports } = await openGateway(t)
  const flood = await Promise.all(Array.from({ length: FLOOD_SIZE }, () => rawConnection(t, port)))
  await api.get('/livez').expect(200)
  const principal = ports.access.resolve({ kind: 'anonymous', isRemote: false })
  ports.access.identify = () => principal
  ports.access.resolve = () => identifyUnauthenticated({ authorization: 'revoked' } as PresentedCredentials)
  for (const { socket } of flood) socket.write(head('GET /v1/topics'))
  await eventually(() => assert.ok(flood.every(({ received }) => received() !== '')))
  const counts = [200, 401].map(
    (status) => flood.filter(({ received }) => received().startsWith(`HTTP/1.1 ${status}`)).length,
  )
  assert.ok(counts[0]! > 0 && counts[1]! > 0 && counts[0]! + counts[1]! === FLOOD_SIZE, counts.join())
})

test('a client that resets its connection right after its request leaves nothing behind @long', async (t) => {
  const { port, gateway } = await openGateway(t)
  const requests = [head('GET /livez').repeat(3), head('GET /v1/ws', UPGRADE)]
  const clients = await Promise.all(Array.from({ length: 40 }, () => rawConnection(t, port)))
  for (const [index, { socket }] of clients.entries())
    socket.write(requests[index % 2]!, () => socket.resetAndDestroy())
  await Promise.all(clients.map(({ closed }) => closed))
  await eventually(() =>
    assert.deepEqual(
      gateway.pools.filter(({ used }) => used > 0).map(({ name }) => name),
      [],
    ),
  )
})

test('addresses and probes take turns, and callers with credentials or grants do not wait for them', async (t) => {
  const gateway = contextOf(await openPorts(t))
  const served: string[] = []
  const pace = async (address: string, isProbe = false) => {
    await paceUnauthenticated(gateway.service, { address, isProbe })
    served.push(`${address} ${isProbe}`)
  }
  const flood = Array.from({ length: 100 }, () => pace('127.0.0.1'))
  const known: Principal[] = [
    { ...UNKNOWN_CALLER, id: 'key:a' },
    { ...UNKNOWN_CALLER, grants: ['read:news'] },
  ]
  await Promise.all([
    pace('10.0.0.2'),
    pace('127.0.0.1', true),
    ...known.map((principal) => chargeFailure(callerOf(gateway, principal), new Error('Any.'))),
  ])
  assert.ok(served.length <= 12, served.join('\n'))
  await Promise.all(flood)
})

test('a bug in reporting an error ends only the connection @long', { timeout: 30_000 }, async (t) => {
  const { ports, port, url, api, logged } = await openGateway(t)
  await ports.topics.add('t')
  const connect = (path: string) => new SessionClient(new WebSocket(`ws://127.0.0.1:${port}${path}`))
  const assertLogged = () => {
    const messages = logged.splice(0).map(({ error }) => (error as Error).message)
    assert.ok(messages.length > 0 && messages.every((message) => message === 'A bug.'), messages.join())
  }
  const bug = (): never => {
    throw new Error('A bug.')
  }
  const facts = Object.defineProperty({}, 'broken', { get: bug, enumerable: true })
  const failUnreportably = failWith('topic-not-found', 'The topic is gone.', { facts })

  await t.test('of a simple subscription', async () => {
    const client = connect('/v1/topics/t/subscribe?from=earliest')
    await once(client.socket, 'open')
    ports.log.beforeRead = failUnreportably
    await api.post('/v1/topics/t/records').send('x').expect(201)
    assert.equal(await client.closed, 1006)
    assertLogged()
  })

  ports.topics.find = failUnreportably
  await t.test('of a request', async () => {
    await assert.rejects(fetch(`${url}/v1/topics/t`))
    assertLogged()
  })

  await t.test('of a handshake', async () => {
    assert.equal(await connect('/v1/topics/t/subscribe').closed, 1006)
    assertLogged()
  })

  const endsSession = async (frame: Record<string, unknown>) => {
    const client = connect('/v1/ws')
    await once(client.socket, 'open')
    client.send(frame)
    assert.equal(await client.closed, 1006)
    assertLogged()
  }
  await t.test('of a session', () => endsSession(subscribe('s')))
  ports.audit.recordRefusal = bug
  ports.access.identify = identifyUnauthenticated
  await t.test('of a session whose refusal is audited', () =>
    endsSession({ type: 'auth', id: '1', token: 'wrong' }),
  )
  await api.get('/livez').expect(200)
})
