import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runCommand } from '../../cli/run-command.ts'
import { within } from '../../support/eventually.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { call } from '../api.ts'

test('a cluster has one name, which all brokers know and keep', async (t) => {
  const cluster = await startDev(t)
  const about = async (broker: string) => (await call(cluster.broker(broker).url, '/v1/cluster')).body
  const { id, name } = await about('1')
  assert.equal(name, `dev-${String(id).slice(0, 4)}`)

  const { url } = cluster.broker('2')
  const body = Buffer.from(JSON.stringify({ name: '<b>prod' }))
  assert.equal((await call(url, '/v1/cluster', { method: 'PATCH', body })).status, 400)
  const { lines } = await runCommand('cluster', 'rename', 'prod-eu', '--url', url)
  assert.deepEqual(lines, ['The cluster is now called prod-eu.'])
  assert.equal((await about('2'))['name'], 'prod-eu')

  await cluster.killAll()
  const again = await startDev(t, { folder: cluster.folder })
  for (const broker of again.brokers())
    await within(20_000, async () =>
      assert.equal((await call(broker.url, '/v1/cluster')).body['name'], 'prod-eu'),
    )
})
