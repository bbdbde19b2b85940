import assert from 'node:assert/strict'
import { test } from 'node:test'

import type { HistogramQuery, RatesQuery } from '../../../src/services/insight/port/statistics.ts'
import type { Topic } from '../../../src/base/topic.ts'
import { TestCluster } from '../../support/cluster.ts'

const WHOLE: HistogramQuery = { partition: undefined, fromMs: undefined, toMs: undefined, bucketsMax: 100 }
const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0)

function reader(cluster: TestCluster, topic: Topic) {
  const rates = (at: number, by: RatesQuery['by']) =>
    cluster.finish(cluster.ports(at).statistics.rates([topic], { by, minutes: 1 }))
  return {
    rates,
    /** The number of records in each step that has any, by series. */
    async steps(at: number, by: RatesQuery['by']) {
      const series = [...(await rates(at, by)).series]
      return Object.fromEntries(
        series.map(([name, { values }]) => [name, values.filter(Boolean).map((rate) => rate * 5)]),
      )
    },
    stats: async (at: number) => (await cluster.finish(cluster.ports(at).statistics.topics([topic])))[0]!,
    histogram: (at: number, query: Partial<HistogramQuery> = {}) =>
      cluster.finish(cluster.ports(at).statistics.histogram(topic, { ...WHOLE, ...query })),
    append: (at: number, length: number, partition = 0) =>
      cluster.finish(cluster.append(at, topic, Array.from({ length }, String), { partition })),
  }
}

test('the history survives the death of the leader, and its catch-up is no spike', async (t) => {
  const cluster = await TestCluster.start(t, { size: 4 })
  const topic = await cluster.topic()
  const { rates, steps, stats, histogram, append } = reader(cluster, topic)
  const replicas = topic.partitions[0]!.replicas.map(Number)
  const bystander = cluster.others(...replicas)[0]!
  const first = cluster.leaderOf(topic)

  await append(bystander, 10)
  const { current } = (await rates(bystander, 'topic')).series.get('orders')!
  assert.ok(current >= 1 && current <= 2, 'A record counts at once, over 5 to 10 seconds.')
  await cluster.pass(5_000)
  await cluster.kill(first)
  await cluster.pass(2_000)
  const second = cluster.leaderOf(topic)
  await append(bystander, 20)
  await cluster.pass(5_000)
  await append(bystander, 30)
  await cluster.pass(5_000)
  const expected = { [first]: [10], [second]: [20, 30] }
  assert.deepEqual(await steps(bystander, 'broker'), expected)

  await cluster.open(first)
  await cluster.until(() =>
    assert.equal(cluster.broker(first).partition(topic.partitions[0]!.group)?.highWatermark, 60),
  )
  await cluster.allReady()
  for (const at of cluster.ids) {
    assert.deepEqual(await steps(at, 'broker'), expected)
    assert.deepEqual(await steps(at, 'topic'), { orders: [10, 20, 30] })
    const { records, recentRecords, leaders } = await stats(at)
    assert.deepEqual([records, recentRecords, leaders], [60, 60, [cluster.leaderOf(topic)]])
    assert.deepEqual((await histogram(at)).counts.filter(Boolean), [10, 20, 30])
  }

  // The restarted replica is now the only one. It has counted the records that it caught up on at their own time.
  for (const id of replicas) if (id !== first) await cluster.kill(id)
  await cluster.pass(1_000)
  assert.deepEqual((await steps(bystander, 'broker'))[second], [20, 30])
  const { completeFromMs, fromMs } = await rates(bystander, 'topic')
  assert.ok(completeFromMs > fromMs, 'The first records are reported as missing.')
  assert.deepEqual((await stats(bystander)).leaders, [undefined])
  assert.equal(sum((await histogram(bystander)).counts), 60)

  await cluster.kill(first)
  await cluster.pass(100)
  assert.equal((await stats(bystander)).missingCount, 1)
  assert.equal((await rates(bystander, 'topic')).missingCount, 1)
  assert.deepEqual((await histogram(bystander)).missingPartitions, [0])
  assert.deepEqual(
    [...(await cluster.finish(cluster.ports(bystander).statistics.brokers())).keys()],
    [bystander],
  )
})

test('figures add up over partitions and brokers, and exclude trimmed records', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic('orders', {}, 3)
  const { stats, histogram, append } = reader(cluster, topic)
  assert.deepEqual((await histogram(1)).counts, [])
  for (const partition of [0, 1, 2]) await append(1, 10 ** partition, partition)
  await cluster.pass(1_000)
  const laterMs = cluster.broker(1).node.time.nowMs()
  await append(1, 5)

  const brokers = await cluster.finish(cluster.ports(2).statistics.brokers())
  assert.deepEqual(
    [...brokers.values()].map(({ diskFreeBytes }) => diskFreeBytes),
    [2 ** 40, 2 ** 40, 2 ** 40],
  )
  const busiest = [...brokers].sort(([, a], [, b]) => b.recordsPerSecond - a.recordsPerSecond)
  assert.deepEqual(
    busiest.map(([id]) => id),
    [2, 1, 0].map((partition) => cluster.leaderOf(topic, partition)),
  )

  assert.deepEqual((await histogram(2, { toMs: laterMs, bucketsMax: 1 })).counts, [111])
  assert.deepEqual((await histogram(2, { fromMs: laterMs, bucketsMax: 1 })).counts, [5])
  assert.deepEqual((await histogram(2, { partition: 0 })).counts.filter(Boolean), [1, 5])
  await cluster.finish(cluster.services(1).log.trim(topic, 2, 100))
  await cluster.pass(200)
  assert.equal((await stats(3)).records, 16)
  assert.equal(sum((await histogram(3)).counts), 16)
})
