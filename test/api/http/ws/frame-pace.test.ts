import assert from 'node:assert/strict'
import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import { UNKNOWN_CALLER } from '../../../../src/services/access/principal.ts'
import { headerLength, writeHeader } from '../../../../src/api/http/ws/socket/frame.ts'
import { Meter } from '../../../../src/services/access/limits/meter.ts'
import { UsageTable } from '../../../../src/services/access/limits/usage.ts'
import { eventually, within } from '../../../support/eventually.ts'
import { upTo } from '../../../support/lists.ts'
import { turns } from '../../../support/virtual-clock.ts'
import { VirtualTimers } from '../support/virtual-timers.ts'
import { openWithTopic } from '../support/open-gateway.ts'
import { startWithSession } from './session-client.ts'
import { startWithTopic } from './subscribe-server.ts'
import { test } from '../../../support/runner/tiers.ts'

/** Makes the frames that `send` writes arrive together. */
function inOneWrite(webSocket: WebSocket, send: () => void): void {
  const { _socket: socket } = webSocket as unknown as { _socket: Socket }
  socket.cork()
  send()
  socket.uncork()
}

test('a flood of frames from a caller without limits is spread over event loop iterations, in order @long', async (t) => {
  const { client } = await startWithSession(t)
  const pay = t.mock.method(Meter.prototype, 'pay')
  let [seenCount, mostPerIteration] = [0, 0]
  let watcher = setImmediate(function watch() {
    mostPerIteration = Math.max(mostPerIteration, pay.mock.callCount() - seenCount)
    seenCount = pay.mock.callCount()
    watcher = setImmediate(watch)
  })
  t.after(() => clearImmediate(watcher))
  const ids = upTo(3_000).map(String)
  inOneWrite(client.socket, () => {
    for (const id of ids) {
      client.socket.ping()
      client.send({ type: 'ping', id })
    }
  })
  await within(20_000, () => assert.equal(client.of('pong').length, ids.length))
  assert.deepEqual(
    client.of('pong').map(({ id }) => id),
    ids,
  )
  assert.ok(mostPerIteration > 0 && mostPerIteration < 1_200, String(mostPerIteration))
})

test('frames that wait for their turn still count when the client closes @long', async (t) => {
  const { client, log, topic } = await startWithSession(t)
  inOneWrite(client.socket, () => {
    for (let count = 0; count < 2_000; count++) client.send({ type: 'ping' })
    client.send({ type: 'produce', id: '1', topic: 't', records: [{ value: 1 }] })
    client.socket.close(1000)
  })
  await within(20_000, async () => assert.equal(await log.end(topic), 1))
})

test('frames are found wherever the reads of a socket end @long', async (t) => {
  const { client, log, topic } = await startWithSession(t)
  const { _socket: socket } = client.socket as unknown as { _socket: Socket }
  const frames = [10, 200, 70_000].map((size) => {
    const frame = { type: 'produce', id: '1', topic: 't', records: [{ text: 'x'.repeat(size) }] }
    const payload = Buffer.from(JSON.stringify(frame))
    // The mask is zero.
    const header = Buffer.alloc(headerLength(payload.length) + 4)
    writeHeader(header, 0, 'text', payload.length)
    header[1]! |= 0x80
    return { header, payload }
  })
  for (const { header, payload } of frames) {
    for (const byte of header) {
      socket.write(Buffer.of(byte))
      await turns(3)
    }
    socket.write(payload)
  }
  socket.write(Buffer.concat(frames.flatMap(({ header, payload }) => [header, payload])))
  await within(20_000, async () => assert.equal(await log.end(topic), 6))
})

test('a simple subscription is charged for pings, pongs and the messages that it ignores @long', async (t) => {
  const { server } = await startWithTopic(t)
  const { socket } = await server.subscribe('t/subscribe')
  const pay = t.mock.method(Meter.prototype, 'pay')
  socket.ping()
  socket.pong()
  socket.send('x'.repeat(5_000))
  await eventually(() =>
    assert.deepEqual(
      pay.mock.calls.map(({ arguments: [, amount] }) => amount),
      [0.1, 0.1, 0.2],
    ),
  )
})

test('reads and writes of many partitions count as several requests @long', async (t) => {
  const { api } = await openWithTopic(t, { partitions: 60 })
  const pay = t.mock.method(Meter.prototype, 'pay')
  await api
    .post('/v1/topics/t/batches')
    .send({ records: upTo(30).map((partition) => ({ partition })) })
    .expect(201)
  await api.get('/v1/topics/t/records').expect(200)
  const paid = pay.mock.calls.flatMap(({ arguments: [rate, amount] }) =>
    rate === 'requestsPerSecond' ? amount : [],
  )
  assert.deepEqual(paid, [1, 2, 1, 5])
})

test('a connection waits for the debt that it found, and not for what others add meanwhile', async () => {
  const timers = new VirtualTimers()
  const principal = { ...UNKNOWN_CALLER, limits: { requestsPerSecond: 10 } }
  const meter = new Meter(new UsageTable(timers), principal, '10.0.0.1')
  meter.pay('requestsPerSecond', 60)
  let hasWaited = false
  void meter.payOff('requestsPerSecond', () => true)?.then(() => (hasWaited = true))
  meter.pay('requestsPerSecond', 1_000)
  await timers.advance(900)
  assert.equal(hasWaited, false)
  await timers.advance(200)
  assert.equal(hasWaited, true)
})
