import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { createSynodClient } from 'synod-client'
import { launchDev, MAIN, type DevCluster } from '../../../test/support/dev-cluster.ts'
import { busiestLeader, call, json } from '../../../test/system/api.ts'
import { sizedRecords } from '../../support/json-records.ts'
import { pidsOf } from '../../support/processes.ts'
import type { Bodies } from '../bodies.ts'
import { closedLoop } from '../closed-loop.ts'
import { deliveryTimes } from '../delivery-times.ts'
import { startFollowers } from '../followers.ts'
import { runLoad } from '../programs.ts'
import { sessionLoad } from '../session-load.ts'
import type { LoadResult, Reading, System, Work } from '../system.ts'
import { wrk } from '../wrk.ts'

const FOLLOWER = fileURLToPath(new URL('../follower-process.js', import.meta.url))

/** One cluster. `on` creates a topic and presents it as a system of its own, which need not be stopped. */
export interface Synod extends System {
  readonly urls: readonly string[]
  on(partitions: number, schema?: object): Promise<System>
}

/** Starts three brokers with `synod dev` and creates a topic with one partition. Requests go to its leader. */
export async function startSynod(
  folder: string,
  bodies: Bodies,
  main = MAIN,
): Promise<Synod & Pick<DevCluster, 'lines'>> {
  const cluster = await launchDev({ folder: join(folder, 'synod'), main })
  const pids = pidsOf(cluster)
  const on = async (partitions: number, schema?: object): Promise<System> => {
    const topic = `bench-${partitions}${schema ? '-schema' : ''}`
    await call(
      cluster.brokers()[0]!.url,
      `/v1/topics/${topic}`,
      json('PUT', { partitions, ...(schema && { config: { schema } }) }),
    )
    const url = () => urlOf(cluster, topic)
    return {
      name: `Synod, ${partitions.toLocaleString('en')} partition${partitions === 1 ? '' : 's'}${schema ? ', schema' : ''}`,
      pids,
      load: async (work) => produceWithWrk({ topicUrl: await url() }, bodies, work),
      library: async (work) => produceWithLibrary([new URL(await url()).origin], topic, work),
      async atRate(work, rate) {
        const { inFlight, seconds } = work
        const file = await bodies.records(work)
        return runLoad({ url: `${await url()}/records`, 'in-flight': inFlight, seconds, file, rate })
      },
      deliver: async (work) => deliveryTimes(await url(), work),
      session: async (work) => sessionLoad(await url(), work),
      follow: async (reading) =>
        startFollowers(process.execPath, [FOLLOWER, ...followed(await url(), reading)]),
      stop: () => Promise.resolve(),
    }
  }
  const one = await on(1)
  const stop = async (): Promise<void> => void (await cluster.stop())
  const urls = cluster.brokers().map(({ url }) => url)
  return { ...one, name: 'Synod', urls, lines: cluster.lines, on, stop }
}

/** The topic's URL at the broker that currently leads most of its partitions. Leader balancing can change that. */
async function urlOf(cluster: DevCluster, topic: string): Promise<string> {
  const leader = await busiestLeader(cluster.brokers()[0]!.url, topic)
  return `${cluster.broker(leader).url}/v1/topics/${topic}`
}

function followed(topicUrl: string, { subscribers, isBinary, bytes }: Reading): string[] {
  const { origin, pathname } = new URL(topicUrl)
  return isBinary
    ? [`${origin}/v1/ws`, String(subscribers), pathname.split('/').at(-1)!, String(bytes)]
    : [`${topicUrl}/subscribe?values=only&from=latest`, String(subscribers)]
}

export async function produceWithWrk(
  { topicUrl, key }: { readonly topicUrl: string; readonly key?: string },
  bodies: Bodies,
  work: Work,
): Promise<LoadResult> {
  if (work.records === 1)
    return wrk({ url: `${topicUrl}/records`, bodyFile: await bodies.records(work), key }, work)
  const batchOf = (values: readonly string[]) =>
    `{"records":[${values.map((value) => `{"value":${value}}`).join(',')}]}`
  return wrk(
    { url: `${topicUrl}/batches`, bodyFile: await bodies.requests('synod', work, batchOf), key },
    work,
  )
}

/** Produces one record per call, with one client for all calls. */
export function produceWithLibrary(urls: readonly string[], topic: string, work: Work): Promise<LoadResult> {
  const client = createSynodClient(urls)
  const values = sizedRecords(work.bytes).map((text): unknown => JSON.parse(text))
  return closedLoop(work, (number) => client.produce(topic, [{ value: values[number % values.length] }]))
}
