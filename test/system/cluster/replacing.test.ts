import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { startDev, type DevCluster } from '../../support/dev-cluster.ts'
import { eventually, within } from '../../support/eventually.ts'
import { call, createTopic } from '../api.ts'
import { assertStored } from '../assert-stored.ts'
import { acknowledgedBeyond, acknowledgedMore, startProducers } from '../producers.ts'

const PARTITIONS = 12

interface BrokerBody {
  readonly id: string
  readonly state: string
  readonly pendingStore?: string
}

async function controllerOf(cluster: DevCluster): Promise<string> {
  return eventually(async () => {
    const { body } = await call(cluster.brokers()[0]!.url, '/v1/cluster')
    assert.ok(cluster.brokers().some(({ id }) => id === body['controller']))
    return String(body['controller'])
  })
}

/** Kills the broker and wipes its folder. The supervisor restarts it. */
async function loseDisk(cluster: DevCluster, id: string): Promise<void> {
  const { pid } = cluster.broker(id)
  cluster.kill(id)
  rmSync(join(cluster.folder, `broker-${id}`), { recursive: true, force: true, maxRetries: 10 })
  await backAgain(cluster, id, pid)
}

async function backAgain(cluster: DevCluster, id: string, pid: number): Promise<void> {
  await within(30_000, () => {
    const found = cluster.brokers().find((broker) => broker.id === id)
    assert.ok(found !== undefined && found.pid !== pid, `broker ${id} has been started again`)
  })
}

/** Waits until the replacement has ended and every broker sees this one as a voter. */
async function votesAgain(cluster: DevCluster, id: string): Promise<void> {
  await within(60_000, async () => {
    for (const { url } of cluster.brokers()) {
      const { body } = await call(url, '/v1/brokers')
      const broker = (body['items'] as BrokerBody[]).find((each) => each.id === id)
      assert.deepEqual([broker?.state, broker?.pendingStore], ['alive', undefined], JSON.stringify(broker))
      const operations = (await call(url, '/v1/operations')).body['items'] as Record<string, unknown>[]
      const [newest] = operations.filter(({ kind }) => kind === 'replace-store')
      assert.deepEqual([newest?.['state'], newest?.['broker']], ['done', id])
    }
  })
}

test('a broker that lost its disk votes again although the controller is killed, and another may then be lost', async (t) => {
  const cluster = await startDev(t)
  await createTopic(cluster.broker('1').url, 'orders', { partitions: PARTITIONS })
  const producers = startProducers(t, cluster, ['key', 'key', 'sequence'])
  await acknowledgedBeyond(producers, 200)
  const controller = await controllerOf(cluster)
  const [lost = '', other = ''] = ['1', '2', '3'].filter((id) => id !== controller)
  await loseDisk(cluster, lost)
  const observer = cluster.broker(lost).url
  await within(30_000, async () => {
    const { body } = await call(observer, '/v1/operations')
    assert.equal((body['items'] as Record<string, unknown>[])[0]?.['kind'], 'replace-store')
  })
  const { pid } = cluster.broker(controller)
  cluster.kill(controller)
  await backAgain(cluster, controller, pid)
  await votesAgain(cluster, lost)
  // Without the third broker, every partition needs the votes of the new store.
  cluster.signal(other, 'SIGSTOP')
  await acknowledgedMore(producers, 100)
  cluster.signal(other, 'SIGCONT')
  await Promise.all(producers.map((producer) => producer.stop()))
  await assertStored(cluster, 'orders', PARTITIONS, producers)
})
