import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { ChangeLog } from '../../../src/services/insight/changes.ts'
import { PartitionStates } from '../../../src/services/insight/cluster-events.ts'
import { ClusterView, type ReplicaRow } from '../../../src/services/insight/cluster-view.ts'
import { CLUSTER_FEED } from '../../../src/api/http/feeds/cluster-feed.ts'
import { pumpFeed, type FeedSink } from '../../../src/api/http/feeds/feed.ts'
import { encodeBody, jsonCodec } from '../../../src/replication/routing/call.ts'
import type { ClusterEvent } from '../../../src/services/insight/port/cluster-events.ts'
import { brokerId, groupId } from '../../../src/base/ids.ts'
import type { Topic } from '../../../src/base/topic.ts'
import { callerOf, contextOf } from '../../api/http/support/context.ts'
import { openPorts } from '../../api/http/support/test-ports.ts'
import { TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'

function watch(t: TestContext, cluster: TestCluster, at: number) {
  const stop = new AbortController()
  t.after(() => stop.abort())
  const events: ClusterEvent[] = []
  const options = { after: undefined, signal: stop.signal, seesTopic: () => true, seesOperations: () => true }
  const read = async () => {
    for await (const batch of cluster.ports(at).cluster.watch(options)) events.push(...batch.events)
  }
  void read()
  const of = <Type extends ClusterEvent['type']>(type: Type) =>
    events.filter((event): event is Extract<ClusterEvent, { type: Type }> => event.type === type)
  return { of, snapshot: () => of('snapshot').at(-1)!, elections: () => pluck(of('leader'), 'leadership') }
}

test('each election has its reason, and the history outlives the brokers that won', async (t) => {
  const cluster = await TestCluster.start(t, { config: { leaderBalance: 'off' } })
  const topic = await cluster.topic()
  const first = cluster.leaderOf(topic)
  const [second, third] = cluster.others(first) as [number, number]
  const moveTo = async (to: number) => {
    await cluster.pass(1_000)
    await cluster.finish(cluster.services(third).admin.moveLeader(topic, 0, brokerId(to)))
    await cluster.until(() => assert.equal(cluster.leaderOf(topic), to))
    await cluster.pass(500)
  }
  await moveTo(second)
  await cluster.stop(second)
  await cluster.open(second)
  await cluster.allReady()
  await moveTo(second)
  cluster.isolate(second)
  await cluster.pass(5_000)

  const feed = watch(t, cluster, third)
  await cluster.until(() => assert.equal(feed.elections().length, 5))
  assert.deepEqual(pluck(feed.elections(), 'reason'), [
    'created',
    'transfer',
    'shutdown',
    'transfer',
    'failure',
  ])
  const { previous, leaderlessMs, sinceMs } = feed.elections().at(-1)!
  const death = feed.of('broker').at(-1)!
  assert.deepEqual([previous, death.broker, death.cause], [second, second, 'silent'])
  assert.ok(leaderlessMs! >= 1_000, 'The time until the others suspected the leader counts.')
  assert.ok(Math.abs(sinceMs - leaderlessMs! - death.timeMs) <= 200)

  const alone = watch(t, cluster, second)
  await cluster.until(() => assert.equal(alone.snapshot().hasMajority, false))
  assert.deepEqual(alone.snapshot().copies, [
    { replicaCount: 3, inSyncCount: 0, inSyncNeeded: 2, partitionCount: 1 },
  ])
  assert.equal(feed.snapshot().hasMajority, true)
})

test('a replica that lags is reported at any broker, and so is an operation', async (t) => {
  const cluster = await TestCluster.start(t, { size: 4 })
  const topic = await cluster.topic('orders', { maxLagMs: 1_000 })
  const leader = cluster.leaderOf(topic)
  const { group, replicas } = topic.partitions[0]!
  const slow = replicas.find((id) => id !== leader)!
  const outside = cluster.others(...replicas)[0]!
  const feed = watch(t, cluster, outside)
  const laggingCount = () => feed.snapshot().brokers.find(({ id }) => id === slow)!.laggingCount
  cluster.network.loses = (_from, to, lost) => to === slow && lost === group
  await cluster.finish(cluster.append(leader, topic, 'a'))
  await cluster.until(() => assert.equal(laggingCount(), 1))
  assert.deepEqual(feed.snapshot().topics?.[0]?.partitions, [{ leader, replicaCount: 3, inSyncCount: 2 }])
  cluster.network.loses = () => false
  await cluster.until(() => assert.equal(laggingCount(), 0))
  assert.deepEqual(pluck(feed.of('replica'), 'isLagging'), [true, false])

  await cluster.finish(cluster.services(leader).operations.drain(slow))
  await cluster.until(() =>
    assert.deepEqual(pluck(pluck(feed.of('operation'), 'operation'), 'state'), ['running', 'done']),
  )
})

test('a peer with a malformed report counts as one that does not report', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic()
  const leader = cluster.leaderOf(topic)
  const { calls } = cluster.broker(leader).node.router
  const serve = calls.serve.bind(calls)
  const position = { bootId: 'b', sequence: 1, version: 1 }
  const reports = [
    null,
    {},
    { position, changes: [null], leaders: [] },
    { position, changes: [{ key: 'k', change: { type: 'topic' } }], leaders: [] },
    { position, changes: [], leaders: [7] },
  ]
  const odd: typeof serve = async (request, ...more) =>
    request.kind === 'cluster-changes' && reports.length > 0
      ? encodeBody(jsonCodec(), reports.shift())
      : serve(request, ...more)
  t.mock.method(calls, 'serve', odd)
  const feed = watch(t, cluster, cluster.others(leader)[0]!)
  await cluster.until(() => assert.equal(feed.snapshot().topics?.[0]?.partitions[0]?.inSyncCount, 3))
  assert.deepEqual([reports, pluck(feed.of('topic'), 'topic')], [[], ['orders']])
})

test('a snapshot of 20,000 partitions is small, and trusts the higher ballot', () => {
  const replicas = [1, 2, 3].map(brokerId)
  const topics = Array.from({ length: 20 }, (_topic, number) => ({
    name: `t${number}`,
    config: { minInSync: null },
    partitions: Array.from({ length: 1_000 }, (_, at) => ({ group: 1 + number * 1_000 + at, replicas })),
  })) as unknown as Topic[]
  const led = (length: number, round: number, inSync: number) =>
    Array.from({ length }, (_, at): ReplicaRow => [
      groupId(1 + at),
      replicas,
      replicas.slice(0, inSync),
      [],
      1,
      round,
    ])
  const reports = new Map([
    [brokerId(1), led(500, 2, 2)],
    [brokerId(2), led(19_998, 1, 3)],
    [brokerId(3), undefined],
  ])
  const view = new ClusterView(reports, (group) => brokerId(group === 20_000 ? 3 : 2))
  const states = new PartitionStates(topics, view)
  const { copies, topics: listed } = states.visible(() => true)
  assert.equal(listed, undefined)
  assert.deepEqual(pluck(copies, 'partitionCount'), [1, 500, 19_498])
  assert.equal(states.leaderCounts.get(brokerId(3)), 1, 'A broker that cannot report keeps its partitions.')
})

test('a burst of changes to partitions is bounded, and leaves its cause in the log', () => {
  const log = new ChangeLog()
  const broker = brokerId(2)
  log.add(
    { key: 'cause', change: { type: 'broker', timeMs: 0, broker, state: 'dead', cause: 'silent' } },
    true,
  )
  const lag = (timeMs: number) =>
    ({
      key: `${timeMs}`,
      change: { type: 'replica', timeMs, topic: 't', partition: 0, broker, isLagging: true },
    }) as const
  for (let timeMs = 1; timeMs <= 20_000; timeMs++) log.add(lag(timeMs), true)
  assert.equal(log.after(0).length, 1_001)
  assert.equal(log.after(0)[0]?.key, 'cause')
  assert.deepEqual([log.isComplete(5), log.isComplete(19_990)], [false, true])
  assert.equal(log.add(lag(5), false), false, 'A peer cannot bring a dropped change back.')
})

test('a client without room gets one piece of a long history, and its feed stops even then', async (t) => {
  const counts = { made: 0, ended: 0 }
  const change = { type: 'broker', timeMs: 0, broker: brokerId(1), state: 'dead', cause: 'silent' } as const
  async function* history() {
    try {
      for (;;) yield { events: Array.from({ length: 300 }, () => change), cursor: `${++counts.made}` }
    } finally {
      counts.ended++
    }
  }
  const context = callerOf(contextOf(await openPorts(t)))
  context.ports.cluster.watch = history
  const stop = new AbortController()
  const written: [number, string | undefined][] = []
  const waits: (() => void)[] = []
  let isWritable = false
  const sink: FeedSink = {
    ready: () => (isWritable ? undefined : new Promise((resolve) => waits.push(resolve))),
    write(events, cursor) {
      written.push([events.length, cursor])
      isWritable = false
    },
  }
  const pumped = pumpFeed(CLUSTER_FEED.open(context, {}, stop.signal), sink, stop.signal)
  await eventually(() => assert.equal(waits.length, 1))
  assert.deepEqual(written, [[250, undefined]])
  isWritable = true
  waits[0]!()
  await eventually(() => assert.equal(waits.length, 2))
  stop.abort()
  await pumped
  assert.deepEqual(written.slice(1), [[50, '1']])
  assert.deepEqual(counts, { made: 1, ended: 1 })
})
