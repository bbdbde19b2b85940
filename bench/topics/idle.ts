import { setTimeout as sleep } from 'node:timers/promises'
import { call } from '../../test/system/api.ts'
import { launchDev, type DevCluster } from '../../test/support/dev-cluster.ts'
import { cpuSeconds, pidsOf, residentMiB } from '../support/processes.ts'
import { createIdleTopics, untilAllAreLed } from './idle-topics.ts'
import { benchOptions } from '../support/options.ts'
import { framesSent } from '../support/metrics.ts'
import { folderUntilExit } from '../support/run.ts'

/**
 * Measures the cost of many idle topics or brokers: creation time, memory, CPU, and messages between brokers. It
 * also measures the statistics of all topics.
 * `npm run bench -- idle [--topics 1000 --brokers 3]`
 */
const QUIET_MS = 15_000
const ROUNDS = 4
const ROUND_MS = 5_000

async function main(): Promise<void> {
  const { topics, brokers } = benchOptions({ topics: 1_000, brokers: 3 }).counts
  const folder = folderUntilExit()
  let cluster = await launchDev({ folder, brokers })
  try {
    const emptyMiB = residentMiB(pidsOf(cluster))
    const startMs = performance.now()
    await createIdleTopics(cluster, topics)
    const createdMs = performance.now() - startMs
    await untilAllAreLed(cluster, topics)
    console.log(
      `${topics} topics created in ${seconds(createdMs)} s, all led after ${seconds(performance.now() - startMs)} s`,
    )
    await sleep(5_000)
    await watchQuiet(cluster, emptyMiB)
    await watchStatistics(cluster)
    await cluster.stop()
    const restartMs = performance.now()
    cluster = await launchDev({ folder, brokers })
    await untilAllAreLed(cluster, topics)
    console.log(`started again: all led after ${seconds(performance.now() - restartMs)} s`)
  } finally {
    await cluster.stop()
  }
}

/** Makes the calls of a console that shows the topic list. */
async function watchStatistics(cluster: DevCluster): Promise<void> {
  const { url, pid } = cluster.broker('1')
  const paths = ['/v1/topics?stats=true&sort=activity', '/v1/rates?by=topic&topics=idle-0']
  const cpuBefore = cpuSeconds([pid])
  const times: number[] = []
  for (let round = 0; round < ROUNDS; round++) {
    const startMs = performance.now()
    for (const path of paths) if ((await call(url, path)).status !== 200) throw new Error(`${path} failed.`)
    times.push(Math.round(performance.now() - startMs))
    await sleep(ROUND_MS)
  }
  const cpu = ((cpuSeconds([pid]) - cpuBefore) / ((ROUNDS * ROUND_MS) / 1000)) * 100
  console.log(
    `statistics every ${ROUND_MS / 1000} s: ${times.join(', ')} ms, ${cpu.toFixed(1)} % of a core at the asked broker`,
  )
}

async function watchQuiet(cluster: DevCluster, emptyMiB: number): Promise<void> {
  const cpuBefore = cpuSeconds(pidsOf(cluster))
  const framesBefore = await framesSent(cluster.brokers())
  const startMs = performance.now()
  await sleep(QUIET_MS)
  const elapsed = (performance.now() - startMs) / 1000
  const brokers = cluster.brokers().length
  const cpu = ((cpuSeconds(pidsOf(cluster)) - cpuBefore) / elapsed / brokers) * 100
  const frames = ((await framesSent(cluster.brokers())) - framesBefore) / elapsed
  console.log(
    `idle: ${cpu.toFixed(1)} % of a core and ${Math.round(residentMiB(pidsOf(cluster)) / brokers)} MiB per broker (${Math.round(emptyMiB / brokers)} MiB before)`,
  )
  console.log(`idle: ${Math.round(frames)} messages per second between all brokers`)
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(1)
}

await main()
