import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { assertStored } from '../../test/system/assert-stored.ts'
import { call, json } from '../../test/system/api.ts'
import { acknowledgedBeyond, LoadProducer } from '../../test/system/producers.ts'
import type { DevCluster } from '../../test/support/dev-cluster.ts'
import { benchOptions } from '../support/options.ts'
import { acknowledged, fill, phase } from '../support/partition-load.ts'
import { withCluster } from '../support/run.ts'

/**
 * One of three brokers loses its disk under load. How long until it votes in all partitions again, what is the
 * throughput meanwhile, and is anything lost? The time includes the 5 s restart delay of `synod dev`.
 * `npm run bench -- replace-store [--partitions 100] [--kilobytes 100]` (initial data per partition)
 */
const TOPIC = 'replace'
const LOST = '3'
const QUIET_MS = 5_000

async function main(): Promise<void> {
  const { partitions, kilobytes } = benchOptions({ partitions: 100, kilobytes: 100 }).counts
  await withCluster(async (cluster) => {
    const urls = () => cluster.brokers().map(({ url }) => url)
    const { url } = cluster.broker('1')
    await call(url, `/v1/topics/${TOPIC}`, json('PUT', { partitions }))
    await fill(url, { topic: TOPIC, partitionCount: partitions, kilobytes })
    const producers = ['a', 'b', 'c', 'd'].map((name) => new LoadProducer({ urls, topic: TOPIC, name }))
    await acknowledgedBeyond(producers, 100)
    await phase(producers, 'nothing else', () => sleep(QUIET_MS))
    await phase(producers, `from an empty disk to a vote in ${partitions} partitions`, () => replace(cluster))
    await Promise.all(producers.map((producer) => producer.stop()))
    await assertStored(cluster, TOPIC, partitions, producers)
    console.log(`${acknowledged(producers)} acknowledged: lost 0, repeated 0, out of order 0 on each broker`)
  })
}

/** Wipes the broker and waits until its store is replaced. */
async function replace(cluster: DevCluster): Promise<void> {
  cluster.kill(LOST)
  await rm(join(cluster.folder, `broker-${LOST}`), { recursive: true, force: true, maxRetries: 10 })
  for (;;) {
    const { body } = await call(cluster.broker('1').url, '/v1/operations')
    const [newest] = (body['items'] as Record<string, unknown>[]).filter(
      ({ kind }) => kind === 'replace-store',
    )
    if (newest?.['state'] === 'done') return
    await sleep(50)
  }
}

await main()
