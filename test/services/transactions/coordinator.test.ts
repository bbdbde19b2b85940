import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createMetrics } from '../../../src/base/observability/metrics.ts'
import { CONTROLLER_GROUP } from '../../../src/base/ids.ts'
import { notLeader } from '../../../src/replication/errors.ts'
import type { TestBroker } from '../../support/test-broker.ts'
import { BY_OPERATOR, CLUSTER_OWNER } from '../../support/operator.ts'
import { HOLDER, transactionScene } from './scene.ts'

test('the topic of transactions is created by the first one, and not by a question', async (t) => {
  const { cluster, port, init } = await transactionScene(t)
  const collect = async () => {
    const ids: string[] = []
    for await (const part of port(2).list(() => true, HOLDER)) ids.push(...part.map(({ id }) => id))
    return ids
  }
  const list = () => cluster.finish(collect())
  assert.deepEqual(await list(), [])
  assert.equal(await cluster.finish(port().describe('a', HOLDER)), undefined)
  assert.equal(cluster.broker(1).node.metadata.topic('_synod.transactions'), undefined)
  const ids = ['a', 'b', 'c', 'd', 'e', 'f', 'g']
  for (const id of ids) await init(id)
  assert.deepEqual((await list()).sort(), ids)
})

test('a new coordinator finishes a commit whose markers were stuck, and its producer waits meanwhile', async (t) => {
  const { cluster, topic, port, participants, init, write, read, coordinatorOf } = await transactionScene(t)
  const producer = await init('a')
  const transaction = await cluster.finish(port().enlist(producer, participants))
  for (const partition of [0, 1]) await write(transaction, 'a', partition)
  const stuck = cluster.brokers.map((broker) =>
    t.mock.method(broker.partition(topic.partitions[1]!.group)!, 'applyMarker', () =>
      Promise.reject(notLeader(undefined)),
    ),
  )
  const next = {
    ...producer,
    ...(await cluster.finish(port().end(producer, { isCommit: true, serial: undefined }))),
  }
  assert.deepEqual([await read(0), await read(1)], [['a'], []])
  await cluster.refused(port().enlist(next, participants), 'transaction-busy')

  const former = coordinatorOf(producer)
  await cluster.kill(former)
  for (const { mock } of stuck) mock.restore()
  const [at] = cluster.others(former)
  await cluster.finish(port(at).enlist(next, participants))
  assert.deepEqual(await read(1, at), ['a'])
})

test('a timeout goes on at the next coordinator, and the metrics count it', async (t) => {
  const { cluster, topic, port, participants, init, write, read, coordinatorOf } = await transactionScene(t)
  const producer = await init('a', 12_000)
  await write(await cluster.finish(port().enlist(producer, participants)), 'lost')
  await cluster.finish(cluster.append(1, topic, 'behind'))
  await cluster.pass(11_000)
  assert.deepEqual(await read(), [], 'inquiries leave it alone')
  const former = coordinatorOf(producer)
  assert.equal((await metricsOf(cluster.broker(former))).get('synod_transactions_open'), 1)
  await cluster.kill(former)
  await cluster.pass(5_000)
  assert.deepEqual(await read(0, cluster.others(former)[0]), ['behind'])
  const metrics = await metricsOf(cluster.broker(coordinatorOf(producer)))
  assert.equal(metrics.get('synod_transactions_total{outcome="timed-out"}'), 1)
  assert.equal(metrics.get('synod_transactions_open'), 0)
})

test('an inquiry aborts a write that no coordinator knows, also after a restart', async (t) => {
  const { cluster, topic, init, write, read } = await transactionScene(t, { size: 1 })
  await write({ producerId: (await init('a')).producerId, serial: 9 }, 'stray')
  await cluster.finish(cluster.append(1, topic, 'behind'))
  await cluster.kill(1)
  await cluster.open(1)
  await cluster.allReady()
  assert.deepEqual(await read(), [])
  await cluster.pass(10_500)
  assert.deepEqual(await read(), ['behind'])
  assert.equal((await metricsOf(cluster.broker(1))).get('synod_transaction_strays_total'), 1)
})

test('a transaction ends although one of its topics was deleted', async (t) => {
  const { cluster, port, participants, init, write, read } = await transactionScene(t, { size: 1 })
  const doomed = await cluster.topic('doomed')
  const producer = await init('a')
  await write(
    await cluster.finish(port().enlist(producer, [...participants, doomed.partitions[0]!.group])),
    'a',
  )
  await cluster.finish(cluster.services(1).directory.delete('doomed', undefined))
  await cluster.finish(port().end(producer, { isCommit: true, serial: undefined }))
  assert.deepEqual(await read(), ['a'])
  assert.equal((await cluster.finish(port().describe('a', HOLDER)))?.state, 'committed')
})

test('a new producer waits until the transaction of its predecessor is aborted everywhere', async (t) => {
  const { cluster, port, participants, init } = await transactionScene(t, { size: 1 })
  await cluster.finish(port().enlist(await init('a'), participants))
  t.mock.method(cluster.broker(1).partition(participants[0]!)!, 'applyMarker', () =>
    Promise.reject(notLeader(undefined)),
  )
  await assert.rejects(init('a'), { code: 'transaction-busy' })
})

test('a coordinator with stale metadata still commits in a partition that is new to it', async (t) => {
  const { cluster, port, init, coordinatorOf } = await transactionScene(t)
  const producers = [await init('a'), await init('b'), await init('c'), await init('d')]
  const controller = cluster.brokers.find(({ node }) => node.registry.replica(CONTROLLER_GROUP)!.isLeader)!.id
  const producer = producers.find((each) => coordinatorOf(each) !== controller)!
  const coordinator = coordinatorOf(producer)
  cluster.network.loses = (_, to, group) => to === coordinator && group === CONTROLLER_GROUP
  const spec = { partitions: 1, replicationFactor: 1, replicas: [[controller]], config: {} }
  const { topic } = await cluster.finish(cluster.ports(controller).topics.create('new', spec, BY_OPERATOR))
  const transaction = await cluster.finish(port(controller).enlist(producer, [topic.partitions[0]!.group]))
  await cluster.finish(cluster.append(controller, topic, 'a', { transaction }))
  await cluster.finish(port(controller).end(producer, { isCommit: true, serial: undefined }))
  cluster.network.loses = () => false
  await cluster.pass(5_000)
  assert.deepEqual(await cluster.finish(cluster.read(controller, topic)), ['a'])
})

test('the repeated commit of a transaction without a key does not claim that it was aborted', async (t) => {
  const { cluster, port, participants } = await transactionScene(t, { size: 1 })
  const request = { idempotency: undefined, participants, owner: CLUSTER_OWNER, holder: HOLDER }
  const begun = await cluster.finish(port().begin(request))
  assert.ok('commit' in begun)
  await cluster.finish(begun.commit(''))
  await cluster.pass(5_000)
  await cluster.refused(begun.commit(''), 'outcome-unknown')
})

async function metricsOf({ composition }: TestBroker): Promise<Map<string, number>> {
  const metrics = createMetrics({ withProcess: false })
  for (const service of composition.services.running) service.describeMetrics?.(metrics)
  const lines = (await metrics.render()).split('\n').map((line) => line.split(' '))
  return new Map(lines.map(([name, value]) => [name!, Number(value)]))
}
