import assert from 'node:assert/strict'
import { connect, type Socket } from 'node:net'
import type { TestContext } from 'node:test'
import { LANES } from '../../../src/replication/transport/limits.ts'
import { eventually } from '../../support/eventually.ts'
import { startBroker } from '../../support/http-cluster.ts'
import { test } from '../../support/runner/tiers.ts'

/** Opens idle connections. */
function connectMany(t: TestContext, port: number, count: number): Socket[] {
  const sockets = Array.from({ length: count }, () =>
    connect({ port, host: '127.0.0.1', allowHalfOpen: true }),
  )
  for (const socket of sockets) socket.on('error', () => undefined)
  t.after(() => sockets.forEach((socket) => socket.destroy()))
  return sockets
}

/** Sends invalid HTTP and returns the response, which is empty if the connection was dropped. */
function nonsense(port: number): Promise<string> {
  return new Promise((resolve) => {
    let text = ''
    const socket = connect(port, '127.0.0.1', () => socket.write('hello?\r\n\r\n'))
    socket.on('data', (chunk) => (text += chunk.toString()))
    socket.on('error', () => undefined)
    socket.on('close', () => resolve(text))
  })
}

test('silent connections give way to new ones, and are freed even if the client never closes @long', async (t) => {
  const one = await startBroker(t, 1, { connectionsMax: 20 })
  const [connections] = one.transport.pools
  connectMany(t, one.transport.port, 25)
  await eventually(() => assert.equal(connections!.losses.evicted, 10))
  assert.match(await nonsense(one.transport.port), /^HTTP\/1.1 400/)
  await eventually(() => assert.equal(connections!.used, 0), { timeoutMs: 30_000 })
})

test('the lanes of 80 other brokers find room', async (t) => {
  const one = await startBroker(t, 1)
  const lanes = connectMany(t, one.transport.port, 80 * LANES.length)
  await eventually(() => assert.ok(lanes.every((socket) => !socket.connecting)))
  assert.match(await nonsense(one.transport.port), /^HTTP\/1.1 400/)
})

test('invalid HTTP gets a 400 and the connection is closed', async (t) => {
  const one = await startBroker(t, 1)
  assert.match(await nonsense(one.transport.port), /^HTTP\/1.1 400/)
})
