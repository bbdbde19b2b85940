import assert from 'node:assert/strict'
import { connect } from 'node:net'
import { upTo } from '../../../support/lists.ts'
import { eventually } from '../../../support/eventually.ts'
import { callerOf, contextOf } from '../support/context.ts'
import { openPorts } from '../support/test-ports.ts'
import { openGateway } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

test('the long requests of a broken connection are forgotten, and a pipelined one never starts @long', async (t) => {
  const ports = await openPorts(t)
  const listeners: (() => void)[] = []
  t.mock.method(ports.access, 'onChange', (listener: () => void) => (listeners.push(listener), () => {}))
  const resolve = t.mock.method(ports.access, 'resolve')
  const watchedCount = (): number => {
    resolve.mock.resetCalls()
    for (const listener of listeners) listener()
    return resolve.mock.callCount()
  }
  const { port } = await openGateway(t, {}, ports)
  await ports.topics.add('t')
  const socket = connect(port, '127.0.0.1').resume()
  socket.write('GET /v1/topics/t/stream HTTP/1.1\r\nHost: localhost\r\n\r\n')
  socket.write('POST /v1/topics/t/ingest HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n')
  await eventually(() => assert.equal(watchedCount(), 1))
  socket.resetAndDestroy()
  await eventually(() => assert.equal(watchedCount(), 0))
})

test('ending many requests lets the event loop run, and the change waits for the last one', async (t) => {
  const ports = await openPorts(t)
  const onChange = t.mock.method(ports.access, 'onChange')
  const gateway = contextOf(ports)
  const events: string[] = []
  const end = (): void => {
    events.push('ended')
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10)
  }
  for (const _ of upTo(10)) callerOf(gateway).watch({ rule: 'anyone' }, { end })
  t.mock.method(ports.access, 'resolve', () => assert.fail('revoked'))
  setImmediate(() => events.push('other work'))
  await onChange.mock.calls[0]!.arguments[0]()
  assert.equal(events.length, 11)
  assert.equal(events.at(-1), 'ended')
})
