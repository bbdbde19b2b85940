import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'

import { all, groupScene, valuesOf } from '../../services/groups/service/scene.ts'
import { TestCluster } from '../../support/cluster.ts'

const DELAY_MS = 5_000

/** Three brokers that support levels up to these. Those above 1 are invented, and add no data. */
async function mixedCluster(t: TestContext, maxima: readonly number[], hold = false) {
  const config = { upgrade: { hold, delayMs: DELAY_MS }, overrides: {} }
  const cluster = new TestCluster(t, { config })
  const start = async (id: number, max: number, min = 1) => {
    if (cluster.others().includes(id)) await cluster.stop(id)
    config.overrides = { levels: { min, max }, checkpointEntries: 1 }
    return cluster.open(id)
  }
  const upgrade = async (id: number) => {
    await start(id, 2)
    await cluster.allReady()
  }
  for (const [index, max] of maxima.entries()) await start(index + 1, max)
  await cluster.allReady()
  const level = () => Math.max(...cluster.brokers.map(({ control }) => control.group.metadata.level))
  return { cluster, start, upgrade, level }
}

test('a new cluster starts at the highest level that all founders support', async (t) => {
  assert.equal((await mixedCluster(t, [3, 2, 3])).level(), 2)
})

test('the level rises once all brokers have been up and supported it for the delay', async (t) => {
  const { cluster, upgrade, level } = await mixedCluster(t, [2, 2, 1])
  await cluster.pass(2 * DELAY_MS)
  await upgrade(3)
  await cluster.pass(DELAY_MS / 2)
  await cluster.stop(3)
  await cluster.pass(2 * DELAY_MS)
  await upgrade(3)
  await cluster.pass(DELAY_MS / 2)
  assert.equal(level(), 1)
  await cluster.until(() => assert.equal(level(), 2))
})

test('with upgrade.hold only an operator raises the level, and may repeat the request', async (t) => {
  const { cluster, upgrade, level } = await mixedCluster(t, [2, 2, 1], true)
  await upgrade(3)
  await cluster.pass(2 * DELAY_MS)
  assert.equal(level(), 1)
  for (const id of cluster.ids) await cluster.finish(cluster.services(id).operations.finishUpgrade())
  assert.equal(level(), 2)
})

for (const [only, message] of [
  [1, /upgrade this broker/],
  [3, /previous version first/],
] as const)
  test(`a broker that supports only level ${only} cannot join a cluster at level 2`, async (t) => {
    const { cluster, start } = await mixedCluster(t, [2, 2, 2])
    await start(4, only, only)
    await assert.rejects(cluster.allReady(), { name: 'IncompatibleVersionError', message })
    for (const id of cluster.ids) assert.equal(cluster.broker(id).control.group.metadata.brokers().length, 3)
  })

test('a shard of consumer groups follows the level of the cluster, on all replicas', async (t) => {
  const overrides = { levels: { min: 1, max: 1 } }
  const scene = await groupScene(t, { config: { overrides } })
  const { cluster } = scene
  const levels = () => cluster.ids.map((id) => scene.shard(id).machine.level)
  await scene.produce('ab')
  overrides.levels = { min: 1, max: 2 }
  for (const id of cluster.ids) {
    await cluster.stop(id)
    await cluster.open(id)
    await cluster.allReady()
  }
  const first = await scene.fetch({ limit: 1 })
  assert.deepEqual(levels(), [1, 1, 1])
  await cluster.finish(cluster.services(scene.coordinator()).operations.finishUpgrade())
  assert.equal((await scene.settle(all(first, 'done'))).settled, 1)
  await cluster.until(() => assert.deepEqual(levels(), [2, 2, 2]))
  assert.equal(valuesOf(await scene.fetch()), 'b')
})
