import assert from 'node:assert/strict'
import { connect, type Socket } from 'node:net'
import { test, type TestContext } from 'node:test'
import { LANES } from '../../src/transport/limits.ts'
import { eventually } from '../support/eventually.ts'
import { startBroker } from '../support/http-cluster.ts'

/** Opens idle connections. */
function connectMany(t: TestContext, port: number, count: number): Socket[] {
  const sockets = Array.from({ length: count }, () => connect(port, '127.0.0.1'))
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

test('the listener takes no more connections than its limit, and says so once', async (t) => {
  const one = await startBroker(t, 1, { connectionsMax: 20 })
  let closed = 0
  for (const socket of connectMany(t, one.transport.port, 25)) socket.on('close', () => closed++)
  await eventually(() => assert.equal(closed, 5))
  assert.equal(one.warnings.filter((line) => line.includes('connection limit')).length, 1)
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
