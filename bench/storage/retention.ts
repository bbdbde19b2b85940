import { folderBytes } from '../../test/support/folder-bytes.ts'
import { busiestLeader, call, json } from '../../test/system/api.ts'
import { httpLoad, produceLoad } from '../support/http-load.ts'
import { quantities } from '../support/options.ts'
import { withCluster } from '../support/run.ts'

/**
 * Does retention bound disk usage under full load? Produces batches of 100 records of 1 KiB, 16 in flight. Every 10 s,
 * prints the disk usage of all three brokers and the longest gap between responses.
 * `npm run bench -- retention [--partitions 6 --retained 64MiB --seconds 120]`
 */
const TOPIC = 'retention'
const LOAD = { records: 100, inFlight: 16, durationMs: 10_000 }
const MIB = 2 ** 20

const { partitions, retained, seconds } = quantities({ partitions: '6', retained: '64MiB', seconds: '120' })
await withCluster(async (cluster, folder) => {
  const { url } = cluster.brokers()[0]!
  const config = { retentionBytes: retained }
  const { status, body } = await call(url, `/v1/topics/${TOPIC}`, json('PUT', { partitions, config }))
  if (status !== 201) throw new Error(`The topic was refused: ${JSON.stringify(body)}`)
  const leader = cluster.broker(await busiestLeader(url, TOPIC))
  const startMs = performance.now()
  let producedBytes = 0
  for (let atS = 0; atS < seconds; atS = (performance.now() - startMs) / 1000) {
    const result = await httpLoad({
      ...produceLoad(`${leader.url}/v1/topics/${TOPIC}`, LOAD.records),
      ...LOAD,
    })
    producedBytes += result.okCount * LOAD.records * 1024
    console.log(
      [
        `${Math.round((performance.now() - startMs) / 1000)} s`,
        `${Math.round(result.perSecond * LOAD.records)} records/s`,
        `${Math.round(producedBytes / MIB)} MiB produced`,
        `${Math.round((await folderBytes(folder)) / MIB)} MiB on three disks`,
        `longest silence ${Math.round(result.longestSilenceMs)} ms`,
      ].join('; '),
    )
  }
})
