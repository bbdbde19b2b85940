import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'

import { SynodError } from '../../../../../src/base/errors.ts'
import { eventually } from '../../../../support/eventually.ts'
import { openWithTopic, rawConnection } from '../../support/open-gateway.ts'
import { test } from '../../../../support/runner/tiers.ts'

const HEAD = 'POST /v1/topics/t/ingest HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n'
const RECORD = 'd\r\n{"text":"a"}\n\r\n'

test('100 Continue is sent alone, and the headers with the first receipt @long', async (t) => {
  const { port, call } = await openWithTopic(t, { ingestSilenceMs: 600_000 })
  const { socket, received } = await rawConnection(t, port)
  socket.write(`${HEAD}Expect: 100-continue\r\n\r\n`)
  await eventually(() => assert.notEqual(received(), ''))
  await call('GET', '/livez')
  assert.equal(received(), 'HTTP/1.1 100 Continue\r\n\r\n')
  socket.write(RECORD)
  await eventually(() => assert.match(received(), /200 OK[^]*"offset":0/))
})

test('a client that waits for the head gets it after a silence', async (t) => {
  const { port } = await openWithTopic(t)
  for (const expect of ['', 'Expect: 100-continue\r\n']) {
    const { socket, received } = await rawConnection(t, port)
    socket.write(`${HEAD}${expect}\r\n`)
    await eventually(() => assert.match(received(), /200 OK/))
  }
})

test('a slow append is not silence: its failure decides the status @long', async (t) => {
  const ingestSilenceMs = 50
  const { port, ports } = await openWithTopic(t, { ingestSilenceMs })
  ports.log.beforeAppend = async () => {
    await delay(2 * ingestSilenceMs)
    throw new SynodError('disk-full', 'Full.')
  }
  const { socket, received } = await rawConnection(t, port)
  socket.write(`${HEAD}\r\n${RECORD}`)
  await eventually(() => assert.match(received(), /^HTTP\/1.1 507 [^]*"accepted":0/))
})

const PROXIED = `${HEAD}X-Forwarded-Host: log.example\r\n`

test('behind a half-duplex proxy, receipts wait for the end of the upload', async (t) => {
  const { port, ports, gateway, call } = await openWithTopic(t)
  const { socket, received } = await rawConnection(t, port)
  socket.write(`${PROXIED}\r\n${RECORD}`)
  await eventually(() => assert.equal(ports.log.appends.length, 1))
  await call('GET', '/livez')
  assert.equal(received(), '')
  socket.write(`${RECORD}0\r\n\r\n`)
  await eventually(() => assert.match(received(), /"offset":0[^]*"offset":1[^]*"accepted":2/))
  assert.equal(gateway.inFlightBytes, 0)
  const configured = await rawConnection(t, port)
  configured.socket.write(`${PROXIED}Synod-Full-Duplex: true\r\n\r\n${RECORD}`)
  await eventually(() => assert.match(configured.received(), /"offset":2/))
})

test('held receipts are bounded, and the problem says what was stored @long', async (t) => {
  const { port, ports, gateway } = await openWithTopic(t, { ingestBytesMax: 1_000 })
  const { socket, received } = await rawConnection(t, port)
  socket.write(`${PROXIED}\r\n${RECORD.repeat(10)}`)
  await eventually(() => assert.match(received(), /^HTTP\/1.1 413 [^]*receipts=false[^]*"accepted":\d+\}/))
  const storedCount = ports.log.appends.flatMap(({ records }) => records).length
  assert.ok(received().endsWith(`"accepted":${storedCount}}`))
  assert.equal(gateway.inFlightBytes, 0)
})
