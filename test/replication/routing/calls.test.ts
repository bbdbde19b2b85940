import assert from 'node:assert/strict'
import { encodeBody, jsonCodec } from '../../../src/replication/routing/call.ts'
import { brokerId, topicId } from '../../../src/base/ids.ts'
import { TestCluster } from '../../support/cluster.ts'
import { batch } from '../entries.ts'
import { highWatermark, withTopic } from '../with-topic.ts'
import { test } from '../../support/runner/tiers.ts'

const GROUP = 1
const ACKS = ['majority', 1_000]

test('a broker without a replica appends, reads, resolves and trims through the leader', async (t) => {
  const { cluster, topic } = await withTopic(t, { size: 4 })
  const remote = cluster.ids.find((id) => !topic.partitions[0]!.replicas.map(Number).includes(id))!
  assert.deepEqual(await cluster.finish(cluster.read(remote, topic)), [])
  await cluster.finish(cluster.append(remote, topic, ['a', 'b'], { acks: 'all' }))
  const { baseOffset, duplicate, leader } = await cluster.finish(cluster.append(remote, topic, 'c'))
  assert.deepEqual([baseOffset, duplicate, leader], [2, false, cluster.leaderOf(topic)])
  assert.deepEqual(await cluster.finish(cluster.read(remote, topic)), ['a', 'b', 'c'])
  const { log } = cluster.services(remote)
  assert.equal(await cluster.finish(log.resolve(topic, 0, { kind: 'latest' })), 3)
  assert.equal(await cluster.finish(log.trim(topic, 0, 2)), 2)
})

test('the leader rejects a call if the sender maps the group to another topic', async (t) => {
  const { cluster, topic, leader, follower } = await withTopic(t)
  for (const difference of [{ id: topicId('t99') }, { name: 'invoices' }]) {
    const other = { topic: { ...topic, ...difference }, placement: topic.partitions[0]! }
    t.mock.method(cluster.broker(follower).node.metadata, 'partition', () => other)
    const error = await cluster.refused(cluster.append(follower, other.topic, 'a'), 'internal')
    assert.match(error.message, /group 1 belongs to topic 'orders' \([\da-f]{16}\) there/)
    await cluster.refused(
      cluster.read(follower, other.topic, { freshness: { consistency: 'leader' } }),
      'internal',
    )
  }
  assert.equal(highWatermark(cluster, leader, topic), 0)
})

test('a follower rejects a call for the leader, and names the leader', async (t) => {
  const { cluster, leader, follower } = await withTopic(t)
  const read = { fromOffset: 0, recordsMax: 10, bytesMax: 1_000, waitMs: 0 }
  for (const [kind, value] of Object.entries({ append: ACKS, read, trim: 0, transfer: follower })) {
    const error = await cluster.refused(
      cluster.broker(follower).serve(kind, GROUP, value, batch()),
      'no-leader',
    )
    assert.deepEqual(error.facts, { leader })
  }
})

test('unknown and malformed calls are rejected', async (t) => {
  const { cluster, leader, topic } = await withTopic(t)
  const broker = cluster.broker(leader)
  for (const [kind, value] of Object.entries({
    dance: {},
    append: ACKS,
    trim: -1,
    transfer: 0,
    reconfigure: {},
  }))
    await cluster.refused(broker.serve(kind, GROUP, value, Buffer.from('nonsense')), 'malformed-request')
  const short = { kind: 'append', group: topic.partitions[0]!.group, body: Buffer.of(0) }
  await cluster.refused(broker.node.router.calls.serve(short, 1_000), 'malformed-request')
})

test('an unreadable reply to an append means that the outcome is unknown', async (t) => {
  const { cluster, topic, follower } = await withTopic(t)
  t.mock.method(cluster.broker(follower).transport, 'request', async () => Buffer.of(1, 2, 3))
  await cluster.refused(cluster.append(follower, topic, 'a'), 'outcome-unknown')
})

test("the leader does not write its time into the transport's buffer", async (t) => {
  const { cluster, leader, topic } = await withTopic(t)
  const sent = Buffer.concat([encodeBody(jsonCodec(), ACKS), batch()])
  const request = { kind: 'append', group: topic.partitions[0]!.group, body: Buffer.from(sent) }
  await cluster.finish(cluster.broker(leader).node.router.calls.serve(request, 1_000))
  assert.deepEqual(request.body, sent)
})

test('a batch with unreadable records adds none on any replica', async (t) => {
  const { cluster, leader, topic } = await withTopic(t)
  const broken = batch({ values: ['abc'] })
  // This byte holds the format of the first record.
  broken[16] = 255
  await cluster.refused(cluster.broker(leader).serve('append', GROUP, ACKS, broken), 'internal')
  assert.equal((await cluster.finish(cluster.append(leader, topic, 'a'))).baseOffset, 0)
  for (const id of cluster.ids) await cluster.until(() => assert.equal(highWatermark(cluster, id, topic), 1))
})

test('calls follow a partition that moves away from all of its replicas while they wait', async (t) => {
  const cluster = await TestCluster.start(t)
  const spec = { partitions: 1, replicationFactor: 1, config: {} }
  const { topic } = await cluster.finish(cluster.services(1).directory.create('orders', spec))
  const { group, replicas } = topic.partitions[0]!
  const from = replicas[0]!
  const source = cluster.broker(from)
  await cluster.finish(source.services.operations.moveReplicas(topic, 0, cluster.others(from).map(brokerId)))
  await cluster.until(() => assert.equal(source.partition(group)?.replica.paxos.configuration.number, 2))
  assert.deepEqual(source.node.metadata.partition(group)?.placement.replicas, [from])

  const read = cluster.read(from, topic, { freshness: { consistency: 'local', afterOffset: 17 } })
  const append = cluster.append(from, topic, 'a')
  await cluster.finish(Promise.allSettled([read, append]))
  await cluster.refused(read, 'offset-out-of-range')
  assert.equal((await append).baseOffset, 0)
})

test("a forwarded append does not use the transport's abort signal, which is costly to create", async (t) => {
  const { cluster, leader, follower, topic } = await withTopic(t)
  const body = Buffer.concat([encodeBody(jsonCodec(), ACKS), batch()])
  const request = { kind: 'append', group: topic.partitions[0]!.group, body }
  const running = {
    deadlineMs: 1_000,
    get signal(): AbortSignal {
      return assert.fail('The signal was created.')
    },
  }
  await cluster.finish(
    cluster.broker(leader).transport.handlers.onRequest(brokerId(follower), request, running),
  )
})

test('asking all brokers leaves out those that are down or reject the call, but hides no bug', async (t) => {
  const cluster = await TestCluster.start(t, { size: 4 })
  const define = (id: number, run: () => number) =>
    cluster.broker(id).node.router.calls.define({
      name: 'id',
      request: jsonCodec(),
      reply: jsonCodec(),
      effect: () => 'read-only',
      run,
    })
  // Broker 3 does not know the call.
  for (const id of [2, 4]) define(id, () => id)
  const own = t.mock.fn(() => 1)
  const call = define(1, own)
  await cluster.kill(4)
  const { calls } = cluster.broker(1).node.router
  const ask = () => cluster.finish(calls.askAll(cluster.ids.map(brokerId), call, null, { timeoutMs: 500 }))
  assert.deepEqual([...(await ask()).values()], [1, 2])
  own.mock.mockImplementation(() => assert.fail('A broken invariant.'))
  await assert.rejects(ask(), /broken invariant/)
})
