import assert from 'node:assert/strict'
import { GROUP_MODES } from '../../../src/services/groups/port/settings.ts'
import { all, groupScene, valuesOf } from '../../services/groups/service/scene.ts'
import { continueAlone } from './continue-alone.ts'
import { test } from '../../support/runner/tiers.ts'

for (const mode of GROUP_MODES) {
  test(`${mode}: after an unsafe recovery, a group gets the records that reuse lost offsets @long`, async (t) => {
    const scene = await groupScene(t, { mode, group: { maxAttempts: 1 } })
    const { cluster, topic, ref, produce, fetch, settle } = scene
    const survivor = cluster.others(cluster.leaderOf(topic), scene.gateway)[0]!
    await produce('ab')
    await settle(all(await fetch({ limit: 1 }), 'failed'))
    cluster.network.loses = (_from, to, group) => to === survivor && group === topic.partitions[0]!.group
    await produce('cde')
    await settle(all(await fetch({ limit: 2 }), 'done'))
    await settle(all(await fetch({ limit: 1 }), 'failed'))
    const held = await fetch()
    assert.equal(valuesOf(held), 'e')

    await continueAlone(cluster, survivor)
    await cluster.finish(cluster.append(survivor, topic, ['w', 'x', 'y', 'z']))
    assert.equal((await settle(all(held, 'done'), survivor)).settled, 0)
    const fetched = await fetch({}, survivor)
    assert.equal(valuesOf(fetched), 'wxyz')
    assert.notEqual(fetched.records[0]!.source, held.records[0]!.source)
    assert.equal((await cluster.finish(scene.groups(survivor).describe(ref))).parked, 1)
  })

  test(`${mode}: after an unsafe recovery, the token of a lost delivery matches no new one @long`, async (t) => {
    const { cluster, third, shard, produce, fetch, settle } = await groupScene(t, { mode })
    await produce('a')
    const shardId = shard().replica.group
    cluster.network.loses = (_from, to, group) => to === third && group === shardId
    const lost = [await fetch()]
    while (lost.length < 3) lost.push(await fetch({ settle: [all(lost.at(-1)!, 'failed', { delayMs: 0 })] }))

    await continueAlone(cluster, third)
    assert.equal(valuesOf(await fetch({}, third)), 'a')
    for (const old of lost) assert.equal((await settle(all(old, 'done'), third)).settled, 0)
  })
}
