import { setTimeout as sleep } from 'node:timers/promises'
import type { DevCluster } from '../../test/support/dev-cluster.ts'
import { spreadText } from '../compare/table.ts'
import { FrameSocket } from '../support/frame-socket.ts'
import { quantile } from '../support/http-load.ts'
import { Connection, put } from './workers.ts'

const JOBS = '/v1/topics/jobs'
const LATENCY_SAMPLES = 400

/** The time from sending a record until a WebSocket receives it, without a group and in both modes. */
export async function latency(cluster: DevCluster, { rounds }: { rounds: number }): Promise<void> {
  const urls = cluster.brokers().map(({ url }) => url)
  await put(urls[0]!, JOBS, { partitions: 1 })
  const medians = { plain: [] as number[], ordered: [] as number[], queue: [] as number[] }
  for (let round = 0; round <= rounds; round++) {
    for (const [mode, results] of Object.entries(medians)) {
      // Each round has new groups, so the results cover coordinators that are near and far.
      const query = mode === 'plain' ? '' : `&group=${mode}-${round}&mode=${mode}`
      const ms = await medianLatency(urls[round % urls.length]!, query)
      if (round > 0) results.push(ms)
    }
  }
  for (const [mode, results] of Object.entries(medians)) {
    const ratios = results.map((ms, round) => ms / medians.plain[round]!)
    console.log(
      `produce to ${mode} subscriber: p50 ${spreadText(results, 2)} ms, ${spreadText(ratios, 2)} times plain`,
    )
  }
}

async function medianLatency(url: string, query: string): Promise<number> {
  let arrived: ((atMs: number) => void) | undefined
  const socket = new FrameSocket(`${url}${JOBS}/subscribe?from=latest${query}`, undefined, () =>
    arrived?.(performance.now()),
  )
  await socket.opened
  const producer = new Connection(url)
  const samples: number[] = []
  while (samples.length < LATENCY_SAMPLES) {
    await sleep(5)
    const arrival = new Promise<number>((resolve) => (arrived = resolve))
    const sentMs = performance.now()
    await producer.post(`${JOBS}/records`, 'x'.repeat(1_024))
    samples.push((await arrival) - sentMs)
  }
  producer.close()
  socket.end()
  return quantile(
    samples.toSorted((a, b) => a - b),
    0.5,
  )
}
