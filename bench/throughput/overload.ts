import type { DevCluster } from '../../test/support/dev-cluster.ts'
import { eventually } from '../../test/support/eventually.ts'
import { call, json, topicOf } from '../../test/system/api.ts'
import { httpLoad, produceLoad } from '../support/http-load.ts'
import { OpenLoadRun, type OpenLoadResult } from '../support/open-load.ts'
import { benchOptions } from '../support/options.ts'
import { MemoryWatch } from '../support/processes.ts'
import { withCluster } from '../support/run.ts'

/**
 * How does a broker behave under overload? Measures its peak in a closed loop, offers `--times` that rate in an open
 * loop, then measures the peak again to see that it recovers. The load generator shares the CPU with the brokers.
 * `npm run bench -- overload [--times 3 --records 100 --in-flight 16 --seconds 10 --connections 2000]`
 */
const WARM_UP_MS = 6_000
const PEAK_MS = 5_000
const MIB = 2 ** 20
const TOPIC = 'overload'

async function main(): Promise<void> {
  const defaults = { times: 3, records: 100, 'in-flight': 16, seconds: 10, connections: 2_000 }
  const { counts } = benchOptions(defaults)
  await withCluster(async (cluster) => {
    const leader = await leaderOf(cluster)
    const load = produceLoad(`${leader.url}/v1/topics/${TOPIC}`, counts.records)
    const closed = { ...load, inFlight: counts['in-flight'] }
    await httpLoad({ ...closed, durationMs: WARM_UP_MS })
    const peak = await httpLoad({ ...closed, durationMs: PEAK_MS })
    console.log(`peak: ${round(peak.perSecond * counts.records)} records/s, p99 ${round(peak.p99Ms)} ms`)
    const memory = new MemoryWatch(leader.pid)
    const cpu = process.cpuUsage()
    const perSecond = peak.perSecond * counts.times
    const { seconds, connections } = counts
    printOpenLoad(
      await new OpenLoadRun({ ...load, perSecond, connections, seconds }).run(),
      { perSecond, peakPerSecond: peak.perSecond },
      counts,
    )
    const { user, system } = process.cpuUsage(cpu)
    console.log(`the load itself took ${Math.round((user + system) / 1e4 / counts.seconds)} % of a CPU`)
    const { first, most } = memory.stop()
    console.log(`the leader's own memory: ${round(first / MIB)} MiB before, at most ${round(most / MIB)} MiB`)
    const after = await httpLoad({ ...closed, durationMs: PEAK_MS })
    console.log(
      `afterwards: ${round(after.perSecond * counts.records)} records/s (${ratio(after.perSecond, peak.perSecond)} of the peak), p99 ${round(after.p99Ms)} ms`,
    )
  })
}

/** Creates the topic and waits for its preferred leader, so that leadership does not move during the run. */
async function leaderOf(cluster: DevCluster): Promise<{ readonly url: string; readonly pid: number }> {
  const any = cluster.brokers()[0]!.url
  await call(any, `/v1/topics/${TOPIC}`, json('PUT', { partitions: 1 }))
  return eventually(
    async () => {
      const [{ leader, replicas } = {}] = (await topicOf(any, TOPIC)).partitions
      if (leader === undefined || leader !== replicas?.[0])
        throw new Error('The preferred leader does not lead.')
      return cluster.broker(leader)
    },
    { timeoutMs: 120_000 },
  )
}

function printOpenLoad(
  result: OpenLoadResult,
  rates: { readonly perSecond: number; readonly peakPerSecond: number },
  { records, times }: { readonly records: number; readonly times: number },
): void {
  console.log(
    `offered: ${times} times that, ${round(rates.perSecond)} requests/s for ${round(result.seconds)} s`,
  )
  for (const [status, { count, inTimeCount, p50Ms, p99Ms }] of [...result.byStatus].sort(
    ([a], [b]) => a - b,
  )) {
    const perSecond = inTimeCount / result.seconds
    const share =
      status === 201
        ? `, ${round(perSecond * records)} records/s, ${ratio(perSecond, rates.peakPerSecond)} of the peak`
        : ''
    console.log(
      `${status}: ${count} (${round(perSecond)}/s${share}), p50 ${round(p50Ms)} ms, p99 ${round(p99Ms)} ms`,
    )
  }
  const { brokenCount, notSentCount, connectionCount, withoutRetryAfter } = result
  console.log(
    `broken connections ${brokenCount}, skipped for lack of a connection ${notSentCount}, opened ${connectionCount}, 503 without Retry-After ${withoutRetryAfter}`,
  )
}

function ratio(value: number, of: number): string {
  return (value / of).toFixed(2)
}

function round(value: number): string {
  return Math.round(value).toLocaleString('en')
}

await main()
