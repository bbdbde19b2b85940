import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startDev, type DevCluster } from '../../support/dev-cluster.ts'
import { eventually, within } from '../../support/eventually.ts'
import { call, json, topicOf } from '../api.ts'
import { assertStored } from '../assert-stored.ts'
import { acknowledgedBeyond, acknowledgedMore, startProducers } from '../producers.ts'

const PARTITIONS = 6

/** Waits for an operation on any reachable broker and returns its result. */
async function ended(cluster: DevCluster, id: string): Promise<Record<string, unknown>> {
  return within(60_000, async () => {
    const answers = await Promise.allSettled(
      cluster.brokers().map(({ url }) => call(url, `/v1/operations/${id}`)),
    )
    const found = answers.flatMap((answer) =>
      answer.status === 'fulfilled' && answer.value.status === 200 ? [answer.value.body] : [],
    )
    const last = found.find(({ state }) => state !== 'running')
    assert.ok(last !== undefined, `${id} has not ended: ${JSON.stringify(found[0])}`)
    return last
  })
}

/** Starts an operation at a broker; it may need some tries while a controller is elected. */
async function started(url: string, path: string, init: RequestInit): Promise<string> {
  return within(20_000, async () => {
    const { status, body } = await call(url, path, init)
    assert.equal(status, 202, JSON.stringify(body))
    return String(body['id'])
  })
}

async function replicasOf(url: string): Promise<readonly (readonly string[])[]> {
  const { partitions } = await topicOf(url, 'orders')
  return partitions.map(({ replicas }) => replicas)
}

test('a cluster grows from three brokers to five and shrinks to three under load, and loses nothing', async (t) => {
  const first = await startDev(t)
  await call(first.brokers()[0]!.url, '/v1/topics/orders', json('PUT', { partitions: PARTITIONS }))
  assert.equal(await first.stop(), 0)
  const cluster = await startDev(t, { folder: first.folder, brokers: 5 })
  const producers = startProducers(t, cluster, ['key', 'key', 'sequence'])
  await acknowledgedBeyond(producers, 50)

  const { url } = cluster.broker('1')
  const move = await started(
    url,
    '/v1/topics/orders/partitions/0/replicas',
    json('PUT', { brokers: ['4', '5', '1'] }),
  )
  assert.equal((await ended(cluster, move))['state'], 'done')
  // Another broker may have reported the end first.
  await eventually(async () => assert.deepEqual((await replicasOf(url))[0], ['4', '5', '1']))

  // Kill the controller during a drain. Its successor must continue.
  const { body } = await call(url, '/v1/cluster')
  const controller = String(body['controller'])
  const leaving = ['1', '2', '3'].find((id) => id !== controller)!
  const observer = cluster.broker(['1', '2', '3'].find((id) => id !== controller && id !== leaving)!)
  const drain = await started(observer.url, `/v1/brokers/${leaving}/drain`, { method: 'POST' })
  cluster.kill(controller)
  assert.equal((await ended(cluster, drain))['state'], 'done')
  await eventually(async () => {
    for (const replicas of await replicasOf(observer.url)) assert.ok(!replicas.includes(leaving))
  })

  await within(30_000, () => assert.equal(cluster.brokers().length, 5, 'the broker that was killed is back'))
  for (const id of [leaving, '5']) {
    const remove = await started(observer.url, `/v1/brokers/${id}`, { method: 'DELETE' })
    assert.equal((await ended(cluster, remove))['state'], 'done')
    await within(30_000, () =>
      assert.ok(
        cluster.brokers().every((broker) => broker.id !== id),
        `broker ${id} has stopped`,
      ),
    )
  }
  await acknowledgedMore(producers, 50)
  await Promise.all(producers.map((producer) => producer.stop()))
  assert.equal(cluster.brokers().length, 3)
  const left = cluster.brokers().map(({ id }) => id)
  await eventually(async () => {
    for (const replicas of await replicasOf(observer.url))
      assert.deepEqual([...replicas].sort(), [...left].sort())
  })
  await assertStored(cluster, 'orders', PARTITIONS, producers)
})

test('an idle fourth broker, which does not vote, names the current controller', async (t) => {
  const first = await startDev(t)
  assert.equal(await first.stop(), 0)
  const cluster = await startDev(t, { folder: first.folder, brokers: 4 })
  const controllerAt = async (id: string) =>
    (await call(cluster.broker(id).url, '/v1/cluster')).body['controller']
  const agreed = (except?: unknown) =>
    within(30_000, async () => {
      const named = await Promise.all(['1', '2', '3', '4'].filter((id) => id !== except).map(controllerAt))
      assert.ok(
        typeof named[0] === 'string' && named[0] !== except && new Set(named).size === 1,
        String(named),
      )
      return named[0]
    })
  const controller = await agreed()
  cluster.kill(controller)
  await agreed(controller)
})
