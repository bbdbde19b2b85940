import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchSlowStart } from '../../../src/cli/dev/slow-start.ts'
import { eventually } from '../../support/eventually.ts'
import { sendJson, startFakeCluster } from '../fake-cluster.ts'

test('tells why a broker is not ready, each reason once, and goes on waiting', async (t) => {
  let reason = 'Nobody is heard.'
  const { url, requests } = await startFakeCluster(t, (_request, response) => {
    response.setHeader('synod-broker', '2')
    sendJson(response, reason === '' ? 200 : 503, { reason })
  })
  const told: string[] = []
  const urls = new Map([
    ['1', 'http://127.0.0.1:2'],
    ['2', url],
  ])
  const watch = watchSlowStart({
    urls,
    afterMs: 0,
    everyMs: 5,
    report: (sentence) => void told.push(sentence),
  })
  t.after(() => watch.stop())
  await eventually(() => assert.ok(requests.length >= 3))
  const first = [
    'Broker 1 is not ready yet: It does not respond.',
    'Broker 2 is not ready yet: Nobody is heard.',
  ]
  assert.deepEqual(told, first)
  reason = 'One is heard.'
  await eventually(() => assert.deepEqual(told, [...first, 'Broker 2 is not ready yet: One is heard.']))
  reason = ''
  const seen = requests.length
  await eventually(() => assert.ok(requests.length >= seen + 3))
  assert.equal(told.length, 3)
})
