import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { Coordinators } from '../../../src/replication/shards/coordinators.ts'
import { withTopic } from '../with-topic.ts'
import { test } from '../../support/runner/tiers.ts'

/** Coordinates a topic that the broker already leads. Each coordinator is just its signal. */
async function open(t: TestContext, needsBarrier = false) {
  const { cluster, topic, leader } = await withTopic(t)
  const { node } = cluster.broker(leader)
  const coordinators = new Coordinators(node, {
    topic: topic.name,
    needsBarrier,
    start: (_, signal) => signal,
  })
  return { cluster, node, coordinators, shard: topic.partitions[0]!.group }
}

const ENDS: Record<string, (scene: Awaited<ReturnType<typeof open>>) => void> = {
  'its replica resigns': ({ node, shard }) => node.registry.leader(shard).resign(),
  'its replica is removed': ({ node, shard }) => node.hosting.deleted('orders', [shard]),
  'its service stops': ({ coordinators }) => coordinators.stop(),
}

for (const [reason, end] of Object.entries(ENDS))
  test(`a coordinator ends when ${reason}`, async (t) => {
    const scene = await open(t)
    const signal = scene.coordinators.of(scene.shard)
    assert.deepEqual([signal.aborted, scene.coordinators.all().length], [false, 1])
    end(scene)
    await scene.cluster.until(() => assert.throws(() => signal.throwIfAborted(), { code: 'no-leader' }))
    assert.ok(!scene.coordinators.all().includes(signal))
  })

test('a coordinator that needs a barrier starts after it, unless it was stopped meanwhile', async (t) => {
  for (const isStopped of [false, true]) {
    const { cluster, node, coordinators, shard } = await open(t, true)
    assert.throws(() => coordinators.of(shard), { code: 'no-leader' })
    if (isStopped) coordinators.stop()
    await cluster.finish(node.registry.leader(shard).readBarrier())
    assert.equal(coordinators.all().length, isStopped ? 0 : 1)
  }
})
