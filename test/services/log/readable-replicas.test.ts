import assert from 'node:assert/strict'
import { TestCluster } from '../../support/cluster.ts'
import { test } from '../../support/runner/tiers.ts'

test('a leader sends no reader to a replica that lags, and a follower none while it reaches no leader @long', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic('orders', { maxLagMs: 1_000 })
  const leader = cluster.leaderOf(topic)
  const [slow, other] = cluster.others(leader) as [number, number]
  const namedBy = (id: number) => new Set<number>(cluster.ports(id).log.readableReplicas(topic, 0))
  await cluster.until(() => assert.deepEqual(namedBy(leader), new Set(cluster.ids)))

  const { journal } = cluster.disk(slow)
  const write = journal.batch.bind(journal)
  const delay = t.mock.method(journal, 'batch', async (...asked: Parameters<typeof write>) => {
    await new Promise<void>((resolve) => void cluster.clock.later(resolve, 3_000))
    return write(...asked)
  })
  await cluster.finish(cluster.append(leader, topic, 'a'))
  await cluster.until(() => assert.deepEqual(namedBy(leader), new Set([leader, other])))
  delay.mock.restore()
  await cluster.until(() => assert.deepEqual(namedBy(leader), new Set(cluster.ids)))

  for (const id of [leader, slow]) await cluster.kill(id)
  await cluster.until(() => assert.equal(namedBy(other).size, 0))
})
