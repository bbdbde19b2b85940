import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'

import { SynodError } from '../../../../src/errors.ts'
import { eventually } from '../../../support/eventually.ts'
import { openGateway, rawConnection } from '../../support/open-gateway.ts'

const HEAD = 'POST /v1/topics/t/ingest HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n'
const RECORD = 'd\r\n{"text":"a"}\n\r\n'

test('100 Continue leaves alone, and the head with the first receipt', async (t) => {
  const { port, ports, call } = await openGateway(t, { ingestSilenceMs: 600_000 })
  ports.topics.add('t')
  const { socket, received } = await rawConnection(t, port)
  socket.write(`${HEAD}Expect: 100-continue\r\n\r\n`)
  await eventually(() => assert.notEqual(received(), ''))
  await call('GET', '/livez')
  assert.equal(received(), 'HTTP/1.1 100 Continue\r\n\r\n')
  socket.write(RECORD)
  await eventually(() => assert.match(received(), /200 OK[^]*"offset":0/))
})

test('a client that waits for the head gets it after a silence', async (t) => {
  const { port, ports } = await openGateway(t)
  ports.topics.add('t')
  for (const expect of ['', 'Expect: 100-continue\r\n']) {
    const { socket, received } = await rawConnection(t, port)
    socket.write(`${HEAD}${expect}\r\n`)
    await eventually(() => assert.match(received(), /200 OK/))
  }
})

test('a slow append is not silence: its failure decides the status', async (t) => {
  const ingestSilenceMs = 50
  const { port, ports } = await openGateway(t, { ingestSilenceMs })
  ports.topics.add('t')
  ports.log.beforeAppend = async () => {
    await delay(2 * ingestSilenceMs)
    throw new SynodError('disk-full', 'Full.')
  }
  const { socket, received } = await rawConnection(t, port)
  socket.write(`${HEAD}\r\n${RECORD}`)
  await eventually(() => assert.match(received(), /^HTTP\/1.1 507 [^]*"accepted":0/))
})
