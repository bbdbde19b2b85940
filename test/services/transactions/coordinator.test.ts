import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HOLDER, transactionScene } from './scene.ts'

test('the topic of transactions is created by the first one, and not by a question', async (t) => {
  const { cluster, port, init } = await transactionScene(t)
  assert.deepEqual(await cluster.finish(port().list('all', HOLDER)), [])
  assert.equal(await cluster.finish(port().describe('a', HOLDER)), undefined)
  assert.equal(cluster.broker(1).node.metadata.topic('_synod.transactions'), undefined)
  const ids = ['a', 'b', 'c', 'd', 'e', 'f', 'g']
  for (const id of ids) await init(id)
  const listed = async (at: number, scope: 'all' | 'led') =>
    (await cluster.finish(port(at).list(scope, HOLDER))).map(({ id }) => id)
  assert.deepEqual((await listed(2, 'all')).sort(), ids)
  const led = [...(await listed(1, 'led')), ...(await listed(2, 'led')), ...(await listed(3, 'led'))]
  assert.deepEqual(led.sort(), ids)
})
