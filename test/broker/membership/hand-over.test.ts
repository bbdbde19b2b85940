import assert from 'node:assert/strict'
import { TestCluster } from '../../support/cluster.ts'
import { test } from '../../support/runner/tiers.ts'

function led(cluster: TestCluster, id: number): number {
  return cluster.broker(id).node.registry.led().length
}

test('a stopping broker transfers its leaderships evenly, without elections @long', async (t) => {
  const cluster = await TestCluster.start(t)
  await cluster.topic('orders', {}, 12)
  const busiest = [1, 2, 3].sort((a, b) => led(cluster, b) - led(cluster, a))[0]!
  const total = led(cluster, busiest)
  assert.ok(total >= 4)
  const others = cluster.others(busiest)
  const before = others.map((id) => led(cluster, id))
  const startMs = cluster.clock.nowMs()
  await cluster.stop(busiest)
  assert.ok(cluster.clock.nowMs() - startMs < 300, `It took ${cluster.clock.nowMs() - startMs} ms.`)
  const gained = others.map((id, place) => led(cluster, id) - before[place]!)
  assert.equal(gained[0]! + gained[1]!, total)
  assert.ok(Math.abs(gained[0]! - gained[1]!) <= 1, `They got ${gained.join(' and ')}.`)
})

test('no request fails while the brokers stop and start one after the other @long', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic('orders', {}, 3)
  const stored: string[] = []
  let longestMs = 0
  let isOver = false
  const produce = async (name: string, partition: number) => {
    for (let count = 0; !isOver; count++) {
      const at = cluster.others(...stopping)[count % (3 - stopping.length)]!
      const startMs = cluster.clock.nowMs()
      await cluster.append(at, topic, `${name}${count}`, {
        partition,
        acks: count % 2 === 0 ? 'all' : 'majority',
      })
      longestMs = Math.max(longestMs, cluster.clock.nowMs() - startMs)
      stored.push(`${name}${count}`)
    }
  }
  const stopping: number[] = []
  const producers = Promise.all([produce('a', 0), produce('b', 1), produce('c', 2)])
  producers.catch(() => {})
  for (const id of [1, 2, 3]) {
    await cluster.pass(100)
    stopping.push(id)
    await cluster.stop(id)
    await cluster.open(id)
    await cluster.until(() => cluster.services(id))
    stopping.pop()
    await cluster.allReady()
    await cluster.until(() => {
      for (const [partition, { group, replicas }] of topic.partitions.entries()) {
        const leader = cluster.broker(cluster.leaderOf(topic, partition)).partition(group)!
        assert.equal(leader.replica.paxos.inSyncCount, replicas.length)
      }
    })
  }
  isOver = true
  await cluster.finish(producers)
  await cluster.pass(100)
  const read: string[] = []
  for (const partition of [0, 1, 2]) read.push(...(await cluster.read(1, topic, { partition })))
  assert.deepEqual(
    stored.filter((value) => !read.includes(value)),
    [],
  )
  assert.equal(read.length, new Set(read).size)
  assert.equal(read.length, stored.length)
  assert.ok(longestMs <= 250, `The longest request took ${longestMs} ms.`)
})

/** Pauses the disks at these positions, of which 0 is the leader, and starts an append at the last broker. */
async function appendOnSlowDisks(
  cluster: TestCluster,
  positions: readonly number[],
  acks: 'majority' | 'all',
) {
  const topic = await cluster.topic()
  const leader = cluster.leaderOf(topic)
  const brokers = [leader, ...cluster.others(leader)]
  const journals = positions.map((position) => cluster.disk(brokers[position]!).journal)
  for (const journal of journals) journal.pause()
  const appended = cluster.append(brokers.at(-1)!, topic, 'slow', { acks })
  appended.catch(() => {})
  await cluster.pass(10)
  return { leader, appended, resume: () => journals.forEach((journal) => journal.resume()) }
}

for (const { name, size, slow, acks, slowMs } of [
  { name: 'a majority of the disks is slow', size: 3, slow: [0, 1], acks: 'majority', slowMs: 1_500 },
  { name: 'acks=all waits for its own disk', size: 3, slow: [0], acks: 'all', slowMs: 500 },
  { name: 'acks=all waits for a follower', size: 3, slow: [1], acks: 'all', slowMs: 500 },
  { name: 'it is alone, and its disk is slow', size: 1, slow: [0], acks: 'majority', slowMs: 500 },
] as const)
  test(`a stopping leader finishes an accepted append if ${name} @long`, async (t) => {
    const cluster = await TestCluster.start(t, { size })
    const { leader, appended, resume } = await appendOnSlowDisks(cluster, slow, acks)
    cluster.clock.later(resume, slowMs)
    await cluster.stop(leader)
    assert.equal((await cluster.finish(appended)).baseOffset, 0)
  })

test('a stopping leader waits only for a limited time for an append that cannot finish @long', async (t) => {
  const cluster = await TestCluster.start(t)
  const { leader, appended } = await appendOnSlowDisks(cluster, [1, 2], 'majority')
  const startMs = cluster.clock.nowMs()
  await cluster.stop(leader)
  assert.ok(cluster.clock.nowMs() - startMs < 5_500, `It took ${cluster.clock.nowMs() - startMs} ms.`)
  await cluster.refused(appended, 'outcome-unknown')
})

test('a shutdown of the whole cluster does not wait for leader transfers @long', async (t) => {
  const cluster = await TestCluster.start(t)
  await cluster.topic('orders', {}, 6)
  const startMs = cluster.clock.nowMs()
  await cluster.finish(Promise.all(cluster.brokers.map((broker) => broker.stop())))
  assert.ok(cluster.clock.nowMs() - startMs < 300, `It took ${cluster.clock.nowMs() - startMs} ms.`)
})

test('a broker alone stops at once', async (t) => {
  const cluster = await TestCluster.start(t, { size: 1 })
  await cluster.topic()
  const startMs = cluster.clock.nowMs()
  await cluster.stop(1)
  assert.ok(cluster.clock.nowMs() - startMs < 150)
})

test('a broker with many leaderships stops in time even if the transfer targets do not respond @long', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic('orders', {}, 600)
  const groups = new Set<number>(topic.partitions.map(({ group }) => group))
  cluster.network.loses = (_from, _to, group) => groups.has(group)
  const startMs = cluster.clock.nowMs()
  await cluster.stop(cluster.leaderOf(topic))
  // `serve` ends a process that takes 8 s, and its clients may need one of them.
  assert.ok(cluster.clock.nowMs() - startMs < 7_000, `It took ${cluster.clock.nowMs() - startMs} ms.`)
})
