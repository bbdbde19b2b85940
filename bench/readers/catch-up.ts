import { fileURLToPath } from 'node:url'
import { busiestLeader, call, json } from '../../test/system/api.ts'
import { deliveryTimes } from '../compare/delivery-times.ts'
import { startFollowers } from '../compare/followers.ts'
import { httpLoad, produceLoad } from '../support/http-load.ts'
import { quantities } from '../support/options.ts'
import { withCluster } from '../support/run.ts'

/**
 * How fast does a broker serve old records from disk, and how does that affect subscribers at the tail? Fills a
 * partition with 1 KiB records. Then measures the delivery latency before, while and after `--readers` binary sessions
 * read from the beginning.
 * `npm run bench -- catch-up [--bytes 2GiB --readers 2 --seconds 4]`
 */
const TOPIC = 'catch-up'
const VALUE_BYTES = 1024
const FOLLOWER = fileURLToPath(new URL('../compare/follower-process.js', import.meta.url))

async function main(): Promise<void> {
  const { bytes, readers, seconds } = quantities({ bytes: '2GiB', readers: '2', seconds: '4' })
  await withCluster(async (cluster) => {
    await call(cluster.brokers()[0]!.url, `/v1/topics/${TOPIC}`, json('PUT', { partitions: 1 }))
    const leader = async () =>
      cluster.broker(await busiestLeader(cluster.brokers()[0]!.url, TOPIC)).url + `/v1/topics/${TOPIC}`
    for (let filled = 0; filled < bytes;) {
      const load = { ...produceLoad(await leader(), 100), inFlight: 16, durationMs: 2_000 }
      const { perSecond } = await httpLoad(load)
      filled += perSecond * 2 * 100 * VALUE_BYTES
    }
    const topicUrl = await leader()
    const live = async (when: string): Promise<void> => {
      const { ok, p50Ms, p99Ms } = await deliveryTimes(topicUrl, { bytes: VALUE_BYTES, seconds })
      console.log(`${when}: ${ok} records, p50 ${p50Ms.toFixed(2)} ms, p99 ${p99Ms.toFixed(2)} ms`)
    }
    await live('warming up')
    await live('alone')
    const session = [`${new URL(topicUrl).origin}/v1/ws`, String(readers), TOPIC, String(VALUE_BYTES)]
    const reading = await startFollowers(process.execPath, [FOLLOWER, ...session, 'earliest'])
    const startMs = performance.now()
    await live(`while ${readers} read from the beginning`)
    const delivered = (await reading.delivered()) * VALUE_BYTES
    const perSecond = delivered / 2 ** 20 / ((performance.now() - startMs) / 1000)
    const isWhole = delivered >= readers * bytes
    console.log(`they got ${Math.round(perSecond)} MiB/s together${isWhole ? ', and were done' : ''}`)
    await reading.stop()
    await live('alone again')
  })
}

await main()
