import assert from 'node:assert/strict'

import { eventually, within } from '../../../support/eventually.ts'
import { openWithTopic, problem, rawConnection } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

const PAGE = '/v1/topics/t/partitions/0/records'
const MIB = 1024 * 1024

test('responses above the budget are rejected, and sent responses release it @long', async (t) => {
  const { api, call, ports, topic } = await openWithTopic(t, { responseBytesMax: 10_000 })
  await ports.log.put(topic, 0, [{ value: 'x'.repeat(8_000) }])
  await ports.log.put(topic, 0, [{ value: 'x'.repeat(12_000) }])
  for (let time = 0; time < 5; time++) {
    await api.get(`${PAGE}?limit=1`).expect(200)
    assert.equal((await call('GET', `${PAGE}/0`)).text.length, 8_000)
  }
  for (const path of [`${PAGE}?from=1`, `${PAGE}/1`])
    await api.get(path).expect(problem('overloaded', { retryable: true }))
})

test('clients that do not read hold the budget until they disconnect @long', async (t) => {
  const { call, ports, port, topic } = await openWithTopic(t, { responseBytesMax: 8 * MIB })
  await ports.log.put(topic, 0, [{ value: 'x'.repeat(3 * MIB) }])
  const request = `GET ${PAGE}?maxBytes=${4 * MIB} HTTP/1.1\r\nHost: x\r\n\r\n`
  const idle = await Promise.all(Array.from({ length: 4 }, () => rawConnection(t, port)))
  for (const { socket } of idle) {
    socket.pause()
    socket.write(request.repeat(10))
  }
  await within(10_000, async () => assert.equal((await call('GET', PAGE)).status, 503))
  for (const { socket } of idle) socket.destroy()
  await eventually(async () => assert.equal((await call('GET', PAGE)).status, 200))
})
