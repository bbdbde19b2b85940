import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { launchDev, type DevCluster } from '../../test/support/dev-cluster.ts'
import { busiestLeader, call, json, topicOf } from '../../test/system/api.ts'
import { folderBytes } from '../../test/support/folder-bytes.ts'
import { httpLoad, quantile, produceLoad } from '../support/http-load.ts'
import { ledBy } from '../support/metrics.ts'
import { ownMiB, pidsOf } from '../support/processes.ts'
import { quantities } from '../support/options.ts'
import { folderUntilExit } from '../support/run.ts'

/**
 * Does retained data slow down new writes? Fills a topic in steps. After each, reports W1, the longest gap between
 * responses, and write amplification. Then measures W1 while everything is trimmed, and the time to restart.
 * `npm run bench -- retained [--bytes 10GiB --partitions 6 --steps 10]`
 */
const TOPIC = 'retained'
const FILL = { records: 100, inFlight: 16, durationMs: 2_000 }
const W1 = { records: 1, inFlight: 64, durationMs: 5_000 }
/** V8 needs this long to optimize hot code. */
const WARM_UP_MS = 25_000
const VALUE_BYTES = 1024
const GIB = 2 ** 30
/** The share of disk space that may remain after the trim: new W1 records, and garbage not worth collecting. */
const FREED_LEAVES = 0.15
const FREEING_MS_MAX = 300_000

interface Progress {
  bytes: number
  longestSilenceMs: number
}

async function main(): Promise<void> {
  const { bytes, partitions, steps } = quantities({ bytes: '10GiB', partitions: '6', steps: '10' })
  const folder = folderUntilExit()
  let cluster = await launchDev({ folder })
  try {
    await call(cluster.brokers()[0]!.url, `/v1/topics/${TOPIC}`, json('PUT', { partitions }))
    const before = pidsOf(cluster).map(bytesWritten)
    const progress: Progress = { bytes: 0, longestSilenceMs: 0 }
    await produce(cluster, { ...W1, durationMs: WARM_UP_MS }, progress)
    const empty = await produce(cluster, W1, progress)
    console.log(`empty: W1 ${Math.round(empty)} records/s`)
    for (let step = 1; step <= steps; step++) {
      const [startMs, startBytes] = [performance.now(), progress.bytes]
      progress.longestSilenceMs = 0
      while (progress.bytes < (bytes * step) / steps) await produce(cluster, FILL, progress)
      const rate = (progress.bytes - startBytes) / 2 ** 20 / ((performance.now() - startMs) / 1000)
      const filling = progress.longestSilenceMs
      progress.longestSilenceMs = 0
      const perSecond = await produce(cluster, W1, progress)
      const written = pidsOf(cluster).map((pid, index) => bytesWritten(pid) - before[index]!)
      const amplification = written.map((each) => (each / progress.bytes).toFixed(2)).join(' ')
      console.log(
        `${(progress.bytes / GIB).toFixed(1)} GiB: W1 ${Math.round(perSecond)} records/s (${(perSecond / empty).toFixed(2)}); filled at ${Math.round(rate)} MiB/s; longest silence ${Math.round(filling)} and ${Math.round(progress.longestSilenceMs)} ms; written for each byte ${amplification}; ${Math.round(ownMiB(pidsOf(cluster)))} MiB`,
      )
    }
    await trimAll(cluster, folder, { progress, empty })
    await cluster.stop()
    const restartMs = performance.now()
    cluster = await launchDev({ folder })
    const readyMs = performance.now() - restartMs
    while ((await ledBy(cluster.brokers())) < partitions) await sleep(50)
    const ledMs = performance.now() - restartMs
    console.log(
      `started again: ready after ${(readyMs / 1000).toFixed(1)} s, all partitions led after ${(ledMs / 1000).toFixed(1)} s`,
    )
  } finally {
    await cluster.stop()
  }
}

/** Trims all records, and measures W1 until nearly all their space is freed. */
async function trimAll(
  cluster: DevCluster,
  folder: string,
  { progress, empty }: { readonly progress: Progress; readonly empty: number },
): Promise<void> {
  const { url } = cluster.brokers()[0]!
  const heldBytes = await folderBytes(folder)
  const startMs = performance.now()
  for (const { partition, highWatermark } of (await topicOf(url, TOPIC)).partitions) {
    const path = `/v1/topics/${TOPIC}/partitions/${partition}/trim`
    const { status, body } = await call(url, path, json('POST', { beforeOffset: highWatermark }))
    if (status !== 200) throw new Error(`A trim failed: ${JSON.stringify(body)}`)
  }
  const rates: number[] = []
  progress.longestSilenceMs = 0
  let leftBytes = heldBytes
  while (leftBytes > heldBytes * FREED_LEAVES && performance.now() - startMs < FREEING_MS_MAX) {
    rates.push((await produce(cluster, W1, progress)) / empty)
    leftBytes = await folderBytes(folder)
  }
  rates.sort((one, other) => one - other)
  const [least, median, most] = [0, 0.5, 1].map((part) => quantile(rates, part).toFixed(2))
  const seconds = Math.round((performance.now() - startMs) / 1000)
  console.log(
    `trimmed: ${(heldBytes / GIB).toFixed(1)} GiB of disk became ${(leftBytes / GIB).toFixed(1)} in ${seconds} s; W1 ${median} (${least} to ${most}) of the empty topic's; longest silence ${Math.round(progress.longestSilenceMs)} ms`,
  )
}

/** Returns records per second. */
async function produce(
  cluster: DevCluster,
  load: { readonly records: number; readonly inFlight: number; readonly durationMs: number },
  progress: Progress,
): Promise<number> {
  const { url } = cluster.broker(await busiestLeader(cluster.brokers()[0]!.url, TOPIC))
  const result = await httpLoad({ ...produceLoad(`${url}/v1/topics/${TOPIC}`, load.records), ...load })
  if (result.failedCount > 0) console.log(`${result.failedCount} requests failed`)
  progress.bytes += result.okCount * load.records * VALUE_BYTES
  progress.longestSilenceMs = Math.max(progress.longestSilenceMs, result.longestSilenceMs)
  return result.perSecond * load.records
}

/** Bytes that a process caused to be written to disks so far. */
function bytesWritten(pid: number): number {
  return Number(/^write_bytes: (\d+)$/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1])
}

await main()
