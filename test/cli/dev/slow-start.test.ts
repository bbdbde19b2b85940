import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchSlowStart } from '../../../src/cli/dev/slow-start.ts'
import { eventually } from '../../support/eventually.ts'
import { sendJson, startFakeCluster } from '../fake-cluster.ts'

test('reports each reason for a slow start once and keeps waiting', async (t) => {
  let reason = 'No peer is heard.'
  const { url, requests } = await startFakeCluster(t, (_request, response) => {
    response.setHeader('synod-broker', '2')
    sendJson(response, reason === '' ? 200 : 503, { reason })
  })
  const reported: string[] = []
  const urls = new Map([
    ['1', 'http://127.0.0.1:2'],
    ['2', url],
  ])
  const watch = watchSlowStart({
    urls,
    afterMs: 0,
    everyMs: 5,
    report: (sentence) => void reported.push(sentence),
  })
  t.after(() => watch.stop())
  await eventually(() => assert.ok(requests.length >= 3))
  const first = [
    'Broker 1 is not ready yet: It does not respond.',
    'Broker 2 is not ready yet: No peer is heard.',
  ]
  assert.deepEqual(reported, first)
  reason = 'One is heard.'
  await eventually(() => assert.deepEqual(reported, [...first, 'Broker 2 is not ready yet: One is heard.']))
  reason = ''
  const seen = requests.length
  await eventually(() => assert.ok(requests.length >= seen + 3))
  assert.equal(reported.length, 3)
})
