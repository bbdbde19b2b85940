import assert from 'node:assert/strict'
import { connect } from 'node:net'
import { test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { fakePorts } from '../fakes.ts'
import { openGateway } from '../support/open-gateway.ts'

test('the long requests of a broken connection are forgotten, also a pipelined one', async (t) => {
  const ports = fakePorts()
  const listeners: (() => void)[] = []
  t.mock.method(ports.access, 'onChange', (listener: () => void) => (listeners.push(listener), () => {}))
  const resolve = t.mock.method(ports.access, 'resolve')
  const watchedCount = (): number => {
    resolve.mock.resetCalls()
    for (const listener of listeners) listener()
    return resolve.mock.callCount()
  }
  const { port } = await openGateway(t, {}, ports)
  ports.topics.add('t')
  const socket = connect(port, '127.0.0.1').resume()
  socket.write('GET /v1/topics/t/stream HTTP/1.1\r\nHost: localhost\r\n\r\n')
  socket.write('POST /v1/topics/t/ingest HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n')
  await eventually(() => assert.equal(watchedCount(), 2))
  socket.resetAndDestroy()
  await eventually(() => assert.equal(watchedCount(), 0))
})
