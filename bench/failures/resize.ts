import { setTimeout as sleep } from 'node:timers/promises'
import { assertStored } from '../../test/system/assert-stored.ts'
import { call, json } from '../../test/system/api.ts'
import { acknowledgedBeyond, LoadProducer } from '../../test/system/producers.ts'
import { launchDev, type DevCluster } from '../../test/support/dev-cluster.ts'
import { eventually } from '../../test/support/eventually.ts'
import { benchOptions } from '../support/options.ts'
import { acknowledged, fill, phase } from '../support/partition-load.ts'
import { folderUntilExit } from '../support/run.ts'

/**
 * Grows a cluster from three to five brokers, rebalances all partitions and shrinks it again, under load. How long does
 * that take, what is the throughput meanwhile, and are records lost, duplicated or reordered?
 * `npm run bench -- resize [--partitions 200] [--kilobytes 100]` (initial data per partition)
 */
const TOPIC = 'resize'
/** Concurrent moves. */
const MOVES_MAX = 32
const QUIET_MS = 5_000

interface Scene {
  readonly cluster: DevCluster
  readonly partitionCount: number
}

async function main(): Promise<void> {
  const { partitions, kilobytes } = benchOptions({ partitions: 200, kilobytes: 100 }).counts
  const folder = folderUntilExit()
  const small = await launchDev({ folder })
  await call(small.brokers()[0]!.url, `/v1/topics/${TOPIC}`, json('PUT', { partitions }))
  await small.stop()
  const cluster = await launchDev({ folder, brokers: 5 })
  const urls = () => cluster.brokers().map(({ url }) => url)
  try {
    await fill(cluster.broker('1').url, { topic: TOPIC, partitionCount: partitions, kilobytes })
    const producers = ['a', 'b', 'c', 'd'].map((name) => new LoadProducer({ urls, topic: TOPIC, name }))
    const scene: Scene = { cluster, partitionCount: partitions }
    await acknowledgedBeyond(producers, 100)
    await phase(producers, 'nothing else', () => sleep(QUIET_MS))
    await phase(producers, `${partitions} partitions moved, 3 to 5 brokers`, () => moveAll(scene))
    for (const id of ['5', '4']) await phase(producers, `broker ${id} removed`, () => remove(scene, id))
    await Promise.all(producers.map((producer) => producer.stop()))
    await assertStored(cluster, TOPIC, partitions, producers)
    const count = acknowledged(producers)
    console.log(`${count} acknowledged: lost 0, repeated 0, out of order 0 on each of three brokers`)
  } finally {
    await cluster.stop()
  }
}

/** Spreads the replicas evenly over all five brokers. */
async function moveAll(scene: Scene): Promise<void> {
  const { cluster, partitionCount } = scene
  const { url } = cluster.broker('1')
  const waiting = Array.from({ length: partitionCount }, (_, partition) => partition)
  const worker = async (): Promise<void> => {
    for (let partition = waiting.shift(); partition !== undefined; partition = waiting.shift()) {
      const replicas = [0, 1, 3].map((step) => String(((partition + step) % 5) + 1))
      const path = `/v1/topics/${TOPIC}/partitions/${partition}/replicas`
      await finish(url, path, json('PUT', { brokers: replicas }))
    }
  }
  await Promise.all(Array.from({ length: MOVES_MAX }, worker))
}

async function remove({ cluster }: Scene, id: string): Promise<void> {
  await finish(cluster.broker('1').url, `/v1/brokers/${id}`, { method: 'DELETE' })
  await eventually(
    () => {
      if (cluster.brokers().some((broker) => broker.id === id)) throw new Error(`Broker ${id} still runs.`)
    },
    { timeoutMs: 60_000 },
  )
}

/** Starts an operation and waits for its end. */
async function finish(url: string, path: string, init: RequestInit): Promise<void> {
  const begun = await call(url, path, init)
  if (begun.status !== 202) throw new Error(`${path} answered ${begun.status}: ${JSON.stringify(begun.body)}`)
  for (;;) {
    const { body } = await call(url, `/v1/operations/${String(begun.body['id'])}`)
    if (body['state'] === 'done') return
    if (body['state'] !== 'running') throw new Error(JSON.stringify(body))
    await sleep(50)
  }
}

await main()
