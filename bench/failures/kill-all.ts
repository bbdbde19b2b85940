import { call, json } from '../../test/system/api.ts'
import { assertStored } from '../../test/system/assert-stored.ts'
import { acknowledgedBeyond, LoadProducer } from '../../test/system/producers.ts'
import { launchDev } from '../../test/support/dev-cluster.ts'
import { benchOptions } from '../support/options.ts'
import { acknowledged } from '../support/partition-load.ts'
import { folderUntilExit } from '../support/run.ts'

/**
 * Repeatedly kills all brokers at once under load. At the end, each must serve every acknowledged record.
 * `npm run bench -- kill-all [--times 10]`
 */
const TOPIC = 'kill-all'
const PARTITIONS = 3

async function main(): Promise<void> {
  const { times } = benchOptions({ times: 10 }).counts
  const folder = folderUntilExit()
  let cluster = await launchDev({ folder, args: ['--no-restart'] })
  try {
    await call(cluster.brokers()[0]!.url, `/v1/topics/${TOPIC}`, json('PUT', { partitions: PARTITIONS }))
    const urls = () => cluster.brokers().map((broker) => broker.url)
    const producers = ['a', 'b', 'c', 'd'].map((name) => new LoadProducer({ urls, topic: TOPIC, name }))
    for (let i = 0; i < times; i++) {
      await acknowledgedBeyond(producers, acknowledged(producers) + 200)
      await cluster.killAll()
      const startMs = performance.now()
      cluster = await launchDev({ folder, args: ['--no-restart'] })
      console.log(
        `killed all at ${acknowledged(producers)} acknowledgements; ready again after ${Math.round(performance.now() - startMs)} ms`,
      )
    }
    await acknowledgedBeyond(producers, acknowledged(producers) + 200)
    await Promise.all(producers.map((producer) => producer.stop()))
    await assertStored(cluster, TOPIC, PARTITIONS, producers)
    console.log(
      `${times} times: all of ${acknowledged(producers)} acknowledged records are on every broker, once, at their acknowledged offsets`,
    )
  } finally {
    await cluster.stop()
  }
}

await main()
