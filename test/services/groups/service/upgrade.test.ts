import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'

import { encodeStateCopy } from '../../../../src/services/groups/machine/rows.ts'
import { formerShardIndex, shardIndex } from '../../../../src/services/groups/placement.ts'
import { createCommand, entryOf, rowTexts, TestGroup, TestShard } from '../machine/test-shard.ts'
import { all, groupScene, PLAIN_SPEC, valuesOf } from './scene.ts'

/** A group in a cluster at level 2. `upgrade` restarts a broker as one that supports level 3. */
async function sceneAtLevel2(t: TestContext, group = {}) {
  const overrides = { levels: { min: 1, max: 2 } }
  const scene = await groupScene(t, { group, config: { overrides } })
  const { cluster, shard } = scene
  return {
    ...scene,
    async upgrade(id: number) {
      await cluster.stop(id)
      overrides.levels = { min: 1, max: 3 }
      await cluster.open(id)
      await cluster.allReady()
    },
    /** Changes one replica alone, as other rules would. */
    drift: (id: number) => shard(id).machine.apply(entryOf([createCommand(`only at ${id}`)])),
    agree: () =>
      cluster.until(() => {
        const [first, ...others] = cluster.ids.map((id) => rowTexts(shard(id).machine.allRows()))
        for (const rows of others) assert.deepEqual(rows, first)
      }),
  }
}

test('each upgrade of a broker, and the new level, give all replicas of a shard the state of its leader', async (t) => {
  const scene = await sceneAtLevel2(t)
  const { cluster, shard, gateway, third, drift, agree } = scene
  await scene.produce('ab')
  const first = await scene.fetch({ limit: 1 })
  drift(gateway)
  await scene.upgrade(third)
  await agree()
  for (const id of cluster.others(third)) await scene.upgrade(id)
  await agree()
  const follower = cluster.others(scene.coordinator())[0]!
  drift(follower)
  await cluster.finish(cluster.services(gateway).operations.finishUpgrade())
  await cluster.until(() => assert.equal(shard(follower).machine.level, 3))
  await agree()
  assert.equal((await scene.settle(all(first, 'done'))).settled, 1)
  assert.equal(valuesOf(await scene.fetch()), 'b')
})

test('groups of level 2 stay in their shards, and Kafka’s consumers can use them once they are created again', async (t) => {
  const { cluster, groups, topic, upgrade } = await sceneAtLevel2(t)
  const isStray = (name: string) => shardIndex(name, 2) !== formerShardIndex(topic.id, name, 2)
  const ref = { topic, name: ['a', 'bb', 'ccc', 'dddd', 'eeeee', 'ffffff'].find(isStray)! }
  const { group } = await cluster.finish(groups().create(ref, PLAIN_SPEC))
  for (const id of cluster.ids) await upgrade(id)
  await cluster.finish(cluster.services(1).operations.finishUpgrade())
  await cluster.pass(1_000)
  for (const id of cluster.ids) assert.deepEqual(await cluster.finish(groups(id).find(ref)), group)
  const offsets = () => cluster.ports(1).kafkaGroups.offsets(ref, [topic])
  await cluster.refused(offsets(), 'group-config-differs')

  await cluster.finish(groups(2).delete(ref, undefined))
  await cluster.finish(groups(3).create(ref, PLAIN_SPEC))
  assert.match(JSON.stringify(await cluster.finish(offsets())), /"partition":0,"offset":0/)
})

test('at level 2, groups reject what an older broker would ignore or could not read', async (t) => {
  const { cluster, groups, ref } = await sceneAtLevel2(t)
  const refused = (call: Promise<unknown>) => cluster.refused(call, 'upgrade-unfinished')
  await refused(groups().act(ref, 'dismiss', [{ partition: 0, offset: 0 }]))
  await refused(groups().create({ ...ref, name: 'a b' }, PLAIN_SPEC))
  for (const config of [{ timeoutMs: 1_000 }, { retryMs: 300_001 }, { retryMaxMs: 1 }]) {
    await refused(groups().alter(ref, { config }, undefined))
    await refused(groups().create({ ...ref, name: 'new' }, { mode: 'queue', config, starts: [] }))
  }
})

test('at level 2, a dead letter is dismissed with the command that older brokers know', async (t) => {
  const scene = await sceneAtLevel2(t, { attemptsMax: 1, deadLetterTopic: 'dead' })
  const { cluster, shard } = scene
  await cluster.finish(
    cluster.services(1).directory.create('dead', { partitions: 1, replicationFactor: undefined, config: {} }),
  )
  const apply = t.mock.method(shard().machine, 'apply')
  await scene.produce('a')
  await scene.settle(all(await scene.fetch(), 'failed'))
  await cluster.until(() => assert.equal(shard().machine.groups()[0]!.parked, 0))
  const kinds = apply.mock.calls.flatMap(({ result }) => result!.commands.map(({ kind }) => kind))
  assert.deepEqual([kinds.includes('unpark'), kinds.includes('act')], [true, false])
})

test('a copy of the state replaces all stored rows', () => {
  const source = new TestGroup('queue', [5])
  source.lease(2)
  const { shard } = new TestGroup('ordered', [1, 1, 1])
  shard.send({ kind: 'tick', state: encodeStateCopy(source.shard.machine.allRows()) })
  // The next entry also compares the stored rows with the state.
  shard.advance(0)
  assert.deepEqual(rowTexts(shard.machine.allRows()), rowTexts(source.shard.machine.allRows()))
})

test('below level 3, a busy key gets no backlog', () => {
  for (const level of [2, 3]) {
    const group = new TestGroup('queue', [100], { order: 'key' }, new TestShard(undefined, level))
    group.logs[0]!.keys = { from: 0, hashes: Array.from({ length: 100 }, () => 7) }
    group.lease()
    assert.equal(group.state.backlogCount, level - 2)
  }
})

test('the reports that an older coordinator has accepted count, even if the ids and fences differ here', () => {
  for (const [level, isShared, count] of [
    [2, undefined, 1],
    [2, true, 0],
    [3, undefined, 0],
  ] as const) {
    const queue = new TestGroup('queue', [1], {}, new TestShard(undefined, level))
    const { delivery, runs } = queue.lease()
    queue.settle({ delivery: delivery + 1, runs }, { ack: runs, isShared })
    assert.equal(queue.state.open, 1 - count)

    const ordered = new TestGroup('ordered', [5], { attemptsMax: 1 }, queue.shard)
    const fence = ordered.join('a')[0]!.fence + 1
    ordered.send({ kind: 'commit', member: 'a', failed: [{ partition: 0, offset: 2, fence }], isShared })
    assert.equal(ordered.parked.length, count)
  }
})
