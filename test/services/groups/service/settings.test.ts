// Each setting that can be changed takes effect on a group that is already at work.
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'

import { CLUSTER_OWNER } from '../../../support/operator.ts'
import type { GroupConfig } from '../../../../src/services/groups/port/settings.ts'
import { all, groupScene, valuesOf } from './scene.ts'
import { test } from '../../../support/runner/tiers.ts'

async function queueWith(t: TestContext, group: Partial<GroupConfig>) {
  const scene = await groupScene(t, { group })
  await scene.produce('ab')
  const change = (config: Partial<GroupConfig>) =>
    scene.cluster.finish(
      scene.groups().alter(scene.ref, { config, deadLetterOwner: CLUSTER_OWNER }, undefined),
    )
  return { ...scene, change }
}

test('a higher maxOpen serves a worker that already waits', async (t) => {
  const { cluster, fetch, startFetch, waiting, change } = await queueWith(t, { maxOpen: 1, leaseMs: 60_000 })
  assert.equal(valuesOf(await fetch()), 'a')
  const next = startFetch()
  await waiting(1)
  await change({ maxOpen: 2 })
  assert.equal(valuesOf(await cluster.finish(next, { withinMs: 1_000 })), 'b')
})

test('retryMs and maxAttempts apply to the next failure, and deadLetterTopic to records that are parked @long', async (t) => {
  const { cluster, fetch, settle, describe, change } = await queueWith(t, { retryMs: 300_000 })
  const first = await fetch()
  await change({ retryMs: 0 })
  await settle(all(first, 'failed'))
  await change({ maxAttempts: 2 })
  for (const value of 'ab') {
    const again = await fetch({ limit: 1, waitMs: 1_000 })
    assert.equal(valuesOf(again), value)
    await settle(all(again, 'failed'))
  }
  assert.equal((await describe()).parked, 2)
  const dead = await cluster.topic('dead')
  await change({ deadLetterTopic: 'dead' })
  await cluster.pass(1_000)
  assert.deepEqual(await cluster.finish(cluster.read(1, dead)), ['a', 'b'])
})

test('a shorter leaseMs applies to the next delivery @long', async (t) => {
  const { cluster, fetch, change } = await queueWith(t, { leaseMs: 600_000, retryMs: 0 })
  await change({ leaseMs: 5_000 })
  assert.equal(valuesOf(await fetch({ limit: 1 })), 'a')
  await cluster.pass(10_000)
  assert.equal(valuesOf(await fetch({ limit: 1 })), 'a')
})
