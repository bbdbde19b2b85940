import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withTopic } from '../../replication/with-topic.ts'

test('a watcher at any broker hears of added partitions and changed settings, until it stops watching', async (t) => {
  const { cluster, topic, leader, follower } = await withTopic(t)
  const seen: string[] = []
  const unwatch = cluster
    .services(follower)
    .directory.watch(topic.name, ({ partitions, config }) =>
      seen.push(`${partitions.length} ${config.closed}`),
    )
  const alter = (at: number, partitions: number, closed: boolean) =>
    cluster.finish(
      cluster.services(at).directory.alter(topic.name, { config: { closed }, partitions }, undefined),
    )
  await alter(leader, 2, false)
  await alter(follower, 2, true)
  unwatch()
  await alter(follower, 3, true)
  assert.deepEqual(seen, ['1 false', '2 false', '2 true'])
})
