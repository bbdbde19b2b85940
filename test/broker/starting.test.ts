import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestCluster } from '../support/cluster.ts'

test('a broker outside a cluster does not list topics, brokers or operations', async (t) => {
  const cluster = new TestCluster(t)
  // The others are missing, so that no cluster is made.
  const { composition } = await cluster.open(1)
  const { ports } = composition
  const view = ports.cluster
  const isStarting = { code: 'no-leader', message: /is starting/ }
  assert.throws(() => ports.topics.list({ limit: 1, after: '', prefix: '' }), isStarting)
  assert.throws(() => ports.operations.list(), isStarting)
  await assert.rejects(view.describe(), isStarting)
  // It can always report its own identity.
  assert.deepEqual(view.brokers(), [])
})

test('a member of a cluster that is starting says that it reads its data folder', async (t) => {
  const cluster = await TestCluster.start(t)
  await cluster.kill(1)
  const { ports } = (await cluster.open(1)).composition
  const view = ports.cluster
  assert.equal(view.health().reason, 'The broker still reads its data folder.')
  assert.throws(() => ports.topics.list({ limit: 1, after: '', prefix: '' }), {
    message: /reads its data folder/,
  })
  await cluster.allReady()
  assert.equal(view.health().reason, undefined)
})
