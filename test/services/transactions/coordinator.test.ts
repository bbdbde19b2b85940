import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HOLDER, transactionScene } from './scene.ts'

test('the topic of transactions is created by the first one, and not by a question', async (t) => {
  const { cluster, port, init } = await transactionScene(t)
  const collect = async () => {
    const ids: string[] = []
    for await (const part of port(2).list(() => true, HOLDER)) ids.push(...part.map(({ id }) => id))
    return ids
  }
  const list = () => cluster.finish(collect())
  assert.deepEqual(await list(), [])
  assert.equal(await cluster.finish(port().describe('a', HOLDER)), undefined)
  assert.equal(cluster.broker(1).node.metadata.topic('_synod.transactions'), undefined)
  const ids = ['a', 'b', 'c', 'd', 'e', 'f', 'g']
  for (const id of ids) await init(id)
  assert.deepEqual((await list()).sort(), ids)
})
