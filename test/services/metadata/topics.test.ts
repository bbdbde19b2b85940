import assert from 'node:assert/strict'
import { PeerLost } from '../../../src/replication/transport/transport.ts'
import { CONTROLLER_GROUP } from '../../../src/base/ids.ts'
import { TestCluster } from '../../support/cluster.ts'
import { pluck } from '../../support/lists.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import { turns } from '../../support/virtual-clock.ts'
import { test } from '../../support/runner/tiers.ts'

const PLAIN = { partitions: undefined, replicationFactor: undefined, config: {} }

/** The broker that leads the metadata, and the others. */
async function withController(t: Parameters<typeof TestCluster.start>[0], size = 3) {
  const cluster = await TestCluster.start(t, { size })
  const controller = () => cluster.brokers.find((broker) => broker.control.group.isController)!.id
  return { cluster, controller, directory: (id: number) => cluster.services(id).directory }
}

test('a topic that is created on one broker is found on every other at once @long', async (t) => {
  const { cluster, directory } = await withController(t)
  for (const at of cluster.ids) {
    const { topic, created } = await cluster.finish(directory(at).create(`made-on-${at}`, PLAIN))
    assert.equal(created, true)
    for (const id of cluster.ids)
      assert.deepEqual(await cluster.finish(directory(id).find(topic.name)), topic)
  }
  for (const id of cluster.ids) {
    const listed = directory(id).list({ prefix: 'made-', after: '', limit: 10 })
    assert.deepEqual(pluck(listed, 'name'), ['made-on-1', 'made-on-2', 'made-on-3'])
  }
})

test('a linearizable lookup does not find a topic that was deleted through another broker', async (t) => {
  const { cluster, controller, directory } = await withController(t)
  await cluster.finish(directory(1).create('orders', PLAIN))
  const [behind, other] = cluster.others(controller()) as [number, number]
  for (const id of cluster.ids)
    await cluster.until(() => cluster.broker(id).control.group.metadata.topic('orders')!.id)
  cluster.isolate(behind)
  await cluster.finish(directory(other).delete('orders', undefined))
  assert.equal((await cluster.finish(directory(behind).find('orders')))?.name, 'orders', 'it knows no better')
  const asked = directory(behind).find('orders', { linearizable: true })
  await cluster.refused(asked, 'no-quorum')
  cluster.network.healAll()
  const find = () => directory(behind).find('orders', { linearizable: true })
  assert.equal(await cluster.finish(find()), undefined)
})

test('a delayed response to a create never returns a newer topic of the same name', async (t) => {
  const { cluster, controller, directory } = await withController(t)
  const asker = cluster.others(controller())[0]!
  const { transport } = cluster.broker(asker)
  const request = transport.request.bind(transport)
  let recreated: string | undefined
  transport.request = async (...call) => {
    const answer = await request(...call)
    transport.request = request
    await directory(controller()).delete('orders', undefined)
    const { topic } = await directory(controller()).create('orders', PLAIN)
    recreated = topic.id
    while (cluster.broker(asker).control.group.metadata.topic('orders')?.id !== topic.id) await turns(1)
    return answer
  }
  await cluster.refused(directory(asker).create('orders', PLAIN), 'outcome-unknown')
  assert.equal((await cluster.finish(directory(asker).find('orders')))?.id, recreated)
})

/** Answers of the controller to `asker` get lost once `meanwhile` has happened; the request is sent again. */
function losesOneAnswer(cluster: TestCluster, asker: number, meanwhile: () => Promise<unknown>): void {
  const { transport } = cluster.broker(asker)
  const request = transport.request.bind(transport)
  transport.request = async (...call) => {
    await request(...call)
    transport.request = request
    await meanwhile()
    throw new PeerLost('The lane broke.')
  }
}

test('a retried create does not recreate a topic that was deleted meanwhile', async (t) => {
  const { cluster, controller, directory } = await withController(t)
  const asker = cluster.others(controller())[0]!
  const other = directory(controller())
  losesOneAnswer(cluster, asker, () => other.delete('orders', undefined))
  await cluster.refused(directory(asker).create('orders', PLAIN), 'outcome-unknown')
  assert.equal(await cluster.finish(other.find('orders')), undefined)
})

test('a retried alter succeeds without undoing a later change', async (t) => {
  const { cluster, controller, directory } = await withController(t)
  const asker = cluster.others(controller())[0]!
  const other = directory(controller())
  await cluster.finish(other.create('orders', PLAIN))
  const more = { config: {}, partitions: 4 }
  losesOneAnswer(cluster, asker, () => other.alter('orders', more, undefined))
  const fewer = { config: { maxLagMs: 5_000 }, partitions: 2 }
  const topic = await cluster.finish(directory(asker).alter('orders', fewer, undefined))
  assert.deepEqual([topic.config.maxLagMs, topic.partitions.length, topic.revision], [5_000, 4, 3])
})

test('an unknown topic is not found, and a similar name is suggested', async (t) => {
  const { cluster, directory } = await withController(t)
  await cluster.finish(directory(1).create('orders', PLAIN))
  for (const id of cluster.ids) {
    assert.equal(await cluster.finish(directory(id).find('ordres')), undefined)
    assert.equal(
      directory(id).suggest('ordres', () => true),
      'orders',
    )
  }
})

test('concurrent lookups share requests to the controller, but never one that started before them', async (t) => {
  const { cluster, controller, directory } = await withController(t)
  const asker = cluster.others(controller())[0]!
  const { transport } = cluster.broker(asker)
  let questionCount = 0
  const request = transport.request.bind(transport)
  transport.request = (...call) => {
    questionCount++
    return request(...call)
  }
  const early = Array.from({ length: 50 }, () => directory(asker).find('orders'))
  await cluster.finish(directory(controller()).create('orders', PLAIN))
  const late = Array.from({ length: 50 }, () => directory(asker).find('orders'))
  await cluster.finish(Promise.all(early))
  for (const topic of await cluster.finish(Promise.all(late))) assert.equal(topic?.name, 'orders')
  assert.ok(questionCount <= 4, `${questionCount} questions`)
})

test('creating an existing topic reports that it exists or how it differs', async (t) => {
  const { cluster, directory } = await withController(t)
  await cluster.finish(directory(1).create('orders', { ...PLAIN, partitions: 2 }))
  const again = await cluster.finish(directory(2).create('orders', { ...PLAIN, partitions: 2 }))
  assert.equal(again.created, false)
  const differs = directory(3).create('orders', { ...PLAIN, partitions: 3 })
  const { facts, message } = await cluster.refused(differs, 'topic-config-differs')
  assert.ok('differences' in facts)
  assert.match(message, /\(partitions: 2, not 3\)/)
})

test('concurrent creates of one name create one topic', async (t) => {
  const { cluster, directory } = await withController(t)
  const creating = Array.from({ length: 30 }, (_, index) =>
    directory(cluster.ids[index % 3]!).create('orders', PLAIN),
  )
  const outcomes = await cluster.finish(Promise.all(creating))
  assert.equal(outcomes.filter(({ created }) => created).length, 1)
  assert.equal(new Set(outcomes.map(({ topic }) => topic.id)).size, 1)
})

test('any broker can alter and delete a topic, conditional on its revision', async (t) => {
  const { cluster, directory } = await withController(t)
  const { topic } = await cluster.finish(directory(1).create('orders', PLAIN))
  const change = { config: { maxLagMs: 5_000 }, partitions: 3 }
  const altered = await cluster.finish(
    directory(2).alter('orders', change, { topicId: topic.id, ifRevision: topic.revision }),
  )
  assert.deepEqual([altered.config.maxLagMs, altered.partitions.length], [5_000, 3])
  await cluster.refused(
    directory(3).alter('orders', change, { topicId: topic.id, ifRevision: topic.revision }),
    'etag-mismatch',
  )
  await cluster.refused(
    directory(3).alter('orders', { ...change, partitions: 1 }, undefined),
    'invalid-config',
  )
  await cluster.refused(
    directory(3).delete('orders', { topicId: topic.id, ifRevision: topic.revision }),
    'etag-mismatch',
  )
  await cluster.finish(directory(3).delete('orders', { topicId: topic.id, ifRevision: altered.revision }))
  assert.equal(await cluster.finish(directory(3).find('orders')), undefined)
  await cluster.refused(directory(1).delete('orders', undefined), 'topic-not-found')
  const again = await cluster.finish(directory(1).create('orders', PLAIN))
  assert.notEqual(again.topic.id, topic.id)
})

test('partitions that were added take records as soon as the answer is there', async (t) => {
  const { cluster, directory } = await withController(t)
  await cluster.finish(directory(1).create('orders', PLAIN))
  const topic = await cluster.finish(directory(2).alter('orders', { config: {}, partitions: 4 }, undefined))
  for (let partition = 0; partition < 4; partition++)
    assert.equal((await cluster.finish(cluster.append(2, topic, 'x', { partition }))).baseOffset, 0)
})

test('another broker becomes the controller when the first one dies, and knows all topics', async (t) => {
  const { cluster, controller, directory } = await withController(t)
  const { topic } = await cluster.finish(directory(1).create('orders', PLAIN))
  await cluster.kill(controller())
  const [one, other] = cluster.others() as [number, number]
  const created = await cluster.finish(directory(one).create('payments', PLAIN))
  assert.deepEqual(await cluster.finish(directory(other).find('payments')), created.topic)
  assert.deepEqual(await cluster.finish(directory(other).find('orders')), topic)
})

test('without a majority, creates and lookups of unknown topics fail, but known topics are found', async (t) => {
  const { cluster, directory } = await withController(t)
  const { topic } = await cluster.finish(directory(1).create('orders', PLAIN))
  await cluster.until(() =>
    assert.ok(cluster.services(1).directory.list({ prefix: '', after: '', limit: 9 }).length),
  )
  await cluster.kill(2)
  await cluster.kill(3)
  await cluster.pass(3_000)
  await cluster.refused(directory(1).create('payments', PLAIN), 'no-quorum')
  await cluster.refused(directory(1).find('payments'), 'no-quorum')
  assert.deepEqual(await cluster.finish(directory(1).find('orders')), topic)
})

test('a create whose controller dies on the way is done once', async (t) => {
  const { cluster, controller, directory } = await withController(t)
  const first = controller()
  const asker = cluster.others(first)[0]!
  const { paxos } = cluster.broker(first).control.group.replica
  const before = paxos.lastSlot
  const creating = directory(asker).create('orders', PLAIN)
  await cluster.until(() => assert.ok(paxos.lastSlot > before))
  await cluster.kill(first)
  const { topic } = await cluster.finish(creating)
  assert.deepEqual(directory(asker).list({ prefix: '', after: '', limit: 10 }), [topic])
})

test('a delete whose controller dies on the way may be done', async (t) => {
  const { cluster, controller, directory } = await withController(t)
  await cluster.finish(directory(1).create('orders', PLAIN))
  const first = controller()
  const asker = cluster.others(first)[0]!
  const { paxos } = cluster.broker(first).control.group.replica
  const before = paxos.lastSlot
  const deleting = directory(asker).delete('orders', undefined)
  await cluster.until(() => assert.ok(paxos.lastSlot > before))
  await cluster.kill(first)
  await cluster.refused(deleting, 'outcome-unknown')
})

test('a broker that was away knows what the others decided when it is back', async (t) => {
  const { cluster, controller, directory } = await withController(t)
  const away = cluster.others(controller())[0]!
  await cluster.kill(away)
  const { topic } = await cluster.finish(directory(controller()).create('orders', PLAIN))
  await cluster.open(away)
  await cluster.allReady()
  assert.deepEqual(await cluster.finish(directory(away).find('orders')), topic)
  assert.ok(cluster.broker(away).node.registry.replica(CONTROLLER_GROUP) !== undefined)
})

test('a change that this broker has not learned in time has an unknown outcome', async (t) => {
  const cluster = await TestCluster.start(t)
  const controller = Number(cluster.ports(1).cluster.controller())
  const asker = cluster.others(controller)[0]!
  const { registry } = cluster.broker(asker).node
  // The broker still receives responses, but no Paxos messages.
  const receive = registry.receive.bind(registry)
  registry.receive = () => {}
  const creating = cluster.services(asker).directory.create('orders', PLAIN)
  await cluster.refused(creating, 'outcome-unknown')
  registry.receive = receive
  const found = await cluster.finish(cluster.services(controller).directory.find('orders'))
  assert.equal(found?.name, 'orders')
})

test('a change for a deleted topic spares a new one with the same name and revision', async (t) => {
  const cluster = await TestCluster.start(t, { size: 1 })
  const { directory } = cluster.services(1)
  const condition = { topicId: (await cluster.topic()).id, ifRevision: 1 }
  await cluster.finish(directory.delete('orders', condition))
  await cluster.topic()
  await cluster.refused(
    directory.alter('orders', { partitions: 2, config: {} }, condition),
    'topic-not-found',
  )
  await cluster.refused(directory.delete('orders', condition), 'topic-not-found')
})

test('a forwarded deletion cannot start after its broker has given it up', async (t) => {
  const cluster = await TestCluster.start(t)
  await cluster.topic()
  const [follower] = cluster.others(cluster.ports(1).cluster.controller()!)
  const { transport, services } = cluster.broker(follower!)
  const send = transport.request.bind(transport)
  let arrive!: () => Promise<unknown>
  transport.request = (to, request, options) => {
    if (!Buffer.from(request.body).includes('deleteTopic')) return send(to, request, options)
    arrive = () => send(to, request, options)
    return Promise.reject(new PeerLost('The lane was reset.'))
  }
  await cluster.refused(services.directory.delete('orders', undefined, BY_OPERATOR), 'outcome-unknown')
  await cluster.refused(arrive(), 'no-leader')
  assert.ok(await cluster.finish(services.directory.find('orders', { linearizable: true })))
})
