import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as cluster from '../../../src/cli/commands/cluster.ts'
import { sendJson, startFakeCluster } from '../fake-cluster.ts'
import { runCommand } from '../run-command.ts'

const BROKERS = [
  { id: '1', url: 'http://127.0.0.1:8080', state: 'alive', version: '0.1.0', leaderCount: 3 },
  { id: '2', url: 'http://127.0.0.1:8081', state: 'dead', version: '0.1.0', leaderCount: 0 },
]

test('synod cluster shows brokers and controller', async (t) => {
  const { url } = await startFakeCluster(t, (request, response) =>
    sendJson(
      response,
      200,
      request.url === '/v1/cluster' ? { id: 'c1', controller: '1' } : { items: BROKERS },
    ),
  )
  const text = (await runCommand(cluster, 'cluster', '--url', url)).lines.join('\n')
  assert.match(text, /cluster c1/)
  assert.match(text, /1 +http:\/\/127\.0\.0\.1:8080 +alive +\? +3 +controller +0\.1\.0/)
  assert.match(text, /2 +http:\/\/127\.0\.0\.1:8081 +dead +\? +0/)
  const address = url.replace('http://', '')
  const json = (await runCommand(cluster, 'cluster', '--json', '--url', address)).lines
  assert.deepEqual(JSON.parse(json[0] ?? ''), { id: 'c1', controller: '1', brokers: BROKERS })
})

test('synod cluster rebalance --dry-run lists the moves', async (t) => {
  const moves = [{ topic: 'orders', partition: 2, from: ['1', '2'], to: ['4', '2'] }]
  const { url } = await startFakeCluster(t, (request, response) =>
    sendJson(response, request.method === 'GET' ? 200 : 500, { moves }),
  )
  const { lines } = await runCommand(cluster, 'cluster', 'rebalance', '--dry-run', '--url', url)
  assert.match(lines[0] ?? '', /orders\/2 +1 2 +4 2\nReplicas to copy: 1\. New preferred leaders: 1\./)
})

test('synod cluster recover loses no data unless the lost brokers are named', async () => {
  await assert.rejects(runCommand(cluster, 'cluster', 'recover', '--yes-lose-data'), /--lost/)
})
