import assert from 'node:assert/strict'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { IncomingMessage } from 'node:http'
import { Agent } from 'node:https'
import type { TestContext } from 'node:test'

import type { GatewayOptions } from '../../../src/api/http/options.ts'
import { loadCertificates } from '../../../src/base/listener/certificates.ts'
import { Traffic } from '../../../src/base/observability/traffic.ts'
import { eventually } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { TestCertificates } from '../../support/tls/certificates.ts'
import { tlsCall } from '../../support/tls/tls-call.ts'
import { openWithTopic, rawConnection } from './support/open-gateway.ts'
import { gate } from './support/test-ports.ts'
import { test } from '../../support/runner/tiers.ts'

const headOf = (length: number, path = 'records'): string =>
  `POST /v1/topics/t/${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${length}\r\n\r\n`
const produce = (body: string, path?: string): string => headOf(body.length, path) + body
const LIVEZ = 'GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n'

/** A gateway, and the methods of the requests that Node's server has parsed for it. */
async function open(t: TestContext, options: Partial<GatewayOptions> = {}) {
  const opened = await openWithTopic(t, { fastPath: true, ...options })
  const parsedByNode: unknown[] = []
  const note = (message: unknown): void => {
    const { socket, method } = (message as { request: IncomingMessage }).request
    if (socket.localPort === opened.port) parsedByNode.push(method)
  }
  subscribe('http.server.request.start', note)
  t.after(() => unsubscribe('http.server.request.start', note))
  const connect = async () => {
    const connection = await rawConnection(t, opened.port)
    const statuses = () =>
      Array.from(connection.received().matchAll(/HTTP\/1\.1 (\d+)/g), ([, status]) => Number(status))
    const send = async (text: string, ...expected: number[]) => {
      const before = statuses().length
      connection.socket.write(text)
      await eventually(() => assert.deepEqual(statuses().slice(before), expected))
    }
    return { ...connection, statuses, send }
  }
  return { ...opened, parsedByNode, connect, pools: opened.gateway.service.pools }
}

test('a connection that only produces bypasses Node’s server, until it sends another request', async (t) => {
  const traffic = new Traffic()
  const { connect, parsedByNode } = await open(t, { traffic })
  const { send } = await connect()
  await send(produce('a'), 201)
  await send(produce('longer', 'records?key=k'), 201)
  await send(produce('a', 'records?partition=5'), 404)
  await send(produce('{"records":[{}]}', 'batches'), 201)
  assert.deepEqual(parsedByNode, [])
  await send(LIVEZ, 200)
  await send(produce('a'), 201)
  assert.deepEqual(parsedByNode, ['GET', 'POST'])
  assert.equal(traffic.fastPathCount, 4)
})

test('with the fast path off, Node’s server gets every request', async (t) => {
  const { connect, parsedByNode } = await open(t, { fastPath: false })
  await (await connect()).send(produce('a'), 201)
  assert.deepEqual(parsedByNode, ['POST'])
})

test('the fast path serves TLS, keys and Idempotency-Key, and notices a revocation', async (t) => {
  const { certFile, keyFile, ca } = await TestCertificates.create(tempDir(t))
  const certificates = loadCertificates('public', { certFile, keyFile, clientCaFile: undefined })
  const tls = { certificates: () => certificates, allowsPlaintext: false, onHandshake() {} }
  const { port, parsedByNode } = await open(t, { tls })
  const agent = new Agent({ keepAlive: true })
  t.after(() => agent.destroy())
  const url = `https://127.0.0.1:${port}/v1`
  const bearer = (key: string) => ({ authorization: `Bearer ${key}` })
  const createApiKey = async (grants: string[], headers = {}) => {
    const body = JSON.stringify({ name: 'k', grants })
    return JSON.parse((await tlsCall(`${url}/api-keys`, { ca, method: 'POST', headers, body })).text) as {
      id: string
      secret: string
    }
  }
  const admin = bearer((await createApiKey(['admin'])).secret)
  const { id, secret: key } = await createApiKey(['produce:t'], admin)
  const send = async (idempotencyKey: string) => {
    const headers = { ...bearer(key), 'idempotency-key': idempotencyKey }
    return (await tlsCall(`${url}/topics/t/records`, { ca, agent, method: 'POST', headers, body: 'a' }))
      .status
  }
  assert.deepEqual([await send('a'), await send('b'), await send('a')], [201, 201, 200])
  await tlsCall(`${url}/api-keys/${id}`, { ca, method: 'DELETE', headers: admin })
  assert.equal(await send('a'), 401)
  assert.deepEqual(parsedByNode, ['POST', 'POST', 'DELETE'])
})

test('requests that arrive behind a pending produce are charged, and get their responses in order @long', async (t) => {
  const { connect, ports, pools } = await open(t)
  const { held, release } = gate()
  ports.log.beforeAppend = () => held
  const { socket, statuses, closed } = await connect()
  socket.write(produce('first'))
  await eventually(() => assert.equal(pools.bodies.used, 5))
  socket.end(LIVEZ + produce('second'))
  await eventually(() => assert.ok(pools.pipelines.used > 0))
  release()
  await closed
  assert.deepEqual(statuses(), [201, 200, 201])
  assert.deepEqual([pools.bodies.used, pools.pipelines.used], [0, 0])
})

test('a slow body goes to Node’s server, which charges its caller and times it out @long', async (t) => {
  const { connect, pools } = await open(t, { bodyTimeoutMs: 1_000, sweepMs: 20 })
  const { socket, statuses } = await connect()
  socket.write(`${headOf(100_000)}some`)
  await eventually(() => assert.deepEqual([pools.bodies.used, pools.pipelines.used], [100_000, 0]))
  await eventually(() => assert.deepEqual(statuses(), [408]))
})

test('a request for which the pool `pipelines` has no room is served by Node’s server @long', async (t) => {
  const { connect, parsedByNode } = await open(t, { waitingRequestBytesMax: 100_000 })
  await (await connect()).send(produce('x'.repeat(200_000)), 201)
  assert.deepEqual(parsedByNode, ['POST'])
})

test('an idle connection ends after keepAliveMs', async (t) => {
  const { send, closed } = await (await open(t, { keepAliveMs: 50, sweepMs: 10 })).connect()
  await send(produce('a'), 201)
  await closed
})

test('a shutdown closes idle connections, and waits for the response to a pending produce', async (t) => {
  const { connect, ports, gateway, pools } = await open(t)
  const idle = await connect()
  await idle.send(produce('a'), 201)
  const { held, release } = gate()
  ports.log.beforeAppend = () => held
  const busy = await connect()
  busy.socket.write(produce('b'))
  await eventually(() => assert.equal(pools.bodies.used, 1))
  const closed = gateway.close({ drainMs: 0, writesMs: 60_000 })
  await idle.closed
  release()
  await Promise.all([closed, busy.closed])
  assert.deepEqual(busy.statuses(), [201])
})
