import assert from 'node:assert/strict'
import { upTo } from '../../../support/lists.ts'
import { test } from '../../../support/runner/tiers.ts'
import { all, groupScene, valuesOf } from './scene.ts'

test('a lease finds an urgent record of which the coordinator has not heard yet', async (t) => {
  const { produce, fetch } = await groupScene(t, {
    partitions: 4,
    replicationFactor: 1,
    topic: { priorities: 4 },
  })
  await produce('zzzzzz', 3)
  assert.equal(valuesOf(await fetch({ limit: 1 })), 'z')
  for (const priority of upTo(3)) {
    await produce('u', priority)
    assert.equal(valuesOf(await fetch({ limit: 1 })), 'u')
  }
})

for (const cause of ['hold', 'slow rate'])
  test(`a failover neither ends a ${cause} nor begins it again @long`, async (t) => {
    const group = { ratePerSecond: cause === 'hold' ? null : 1 / 40 }
    const { cluster, produce, fetch, settle, coordinator } = await groupScene(t, { group })
    await produce('ab')
    const done = all(await fetch({ limit: 1 }), 'done')
    await settle(
      cause === 'hold' ? { ...done, rest: { as: 'released', delayMs: 40_000 }, holdGroup: true } : done,
    )
    await cluster.pass(30_000)
    await cluster.kill(coordinator())
    await cluster.pass(5_000)
    assert.equal((await fetch()).why, 'limited')
    await cluster.pass(15_000)
    assert.match(valuesOf(await fetch()), /b/)
  })

test('an extension tells other workers of a hold', async (t) => {
  const { produce, fetch, settle } = await groupScene(t)
  await produce('ab')
  const [first, second] = [await fetch({ limit: 1 }), await fetch({ limit: 1 })]
  await settle({ delivery: first.delivery!, rest: { as: 'released', delayMs: 9_000 }, holdGroup: true })
  assert.equal((await settle({ delivery: second.delivery!, extend: true })).paused, true)
})
