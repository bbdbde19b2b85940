import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { createSynodClient } from 'synod-client'
import { WebSocket } from 'ws'
import { launchDev, MAIN, type DevCluster } from '../../../test/support/dev-cluster.ts'
import { busiestLeader, call, json } from '../../../test/system/api.ts'
import { sizedRecords } from '../../support/json-records.ts'
import { pidsOf } from '../../support/processes.ts'
import type { Bodies } from '../bodies.ts'
import { closedLoop } from '../closed-loop.ts'
import { deliveryTimes } from '../delivery-times.ts'
import { startFollowers } from '../followers.ts'
import { CONCURRENCY, runJobs, type Job, type JobHandler, type JobQueue } from '../jobs.ts'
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
      async deliverAtFollower(work) {
        const { href, origin, pathname } = new URL(await url())
        return deliveryTimes(
          href,
          work,
          cluster.brokers().find((each) => each.url !== origin)!.url + pathname,
        )
      },
      session: async (work) => sessionLoad(await url(), work),
      follow: async (reading) =>
        startFollowers(process.execPath, [FOLLOWER, ...followed(await url(), reading)]),
      stop: () => Promise.resolve(),
    }
  }
  const one = await on(1)
  const stop = async (): Promise<void> => void (await cluster.stop())
  const urls = cluster.brokers().map(({ url }) => url)
  const jobs = (work: Work) => runJobs(work, (handle) => openQueue(cluster, main, handle))
  return { ...one, name: 'Synod', urls, lines: cluster.lines, jobs, on, stop }
}

/** Opens a new queue at the leader of its topic, with the client library of the checkout that `main` belongs to. */
async function openQueue(cluster: DevCluster, main: string, handle: JobHandler): Promise<JobQueue> {
  const libraryUrl = pathToFileURL(main.replace(/(.*\bdist)\b.*/, '$1/clients/typescript/src/client.js')).href
  const library = (await import(libraryUrl)) as { createSynodClient: typeof createSynodClient }
  await call(cluster.brokers()[0]!.url, '/v1/topics/jobs', json('PUT', { partitions: 1 }))
  const leader = await busiestLeader(cluster.brokers()[0]!.url, 'jobs')
  const { url } = cluster.broker(leader)
  const atGroup = async (name: string, init?: RequestInit) => {
    const { status, body } = await call(url, `/v1/topics/jobs/groups/${name}`, init)
    if (status >= 300) throw new Error(`A request for group '${name}' failed: ${JSON.stringify(body)}`)
    return body
  }
  // Two of three groups have their coordinator at another broker, which is slower. Always take such a group, so that luck decides no ratio.
  let group = ''
  for (let number = 0; ; number++) {
    group = `workers-${number}`
    await atGroup(group, json('PUT', { mode: 'queue', from: 'latest' }))
    if ((await atGroup(group))['coordinator'] !== leader) break
    await atGroup(group, { method: 'DELETE' })
  }
  const client = library.createSynodClient(url, { WebSocket })
  const stop = new AbortController()
  const options = { group, concurrency: CONCURRENCY, signal: stop.signal }
  const working = client.work('jobs', options, ({ value }) => handle(value as Job))
  return {
    add: (value) => client.produce('jobs', [{ value }]),
    unfinishedCount: async () => Number((await atGroup(group))['lag']),
    async close() {
      stop.abort()
      await working
      await atGroup(group, { method: 'DELETE' })
    },
  }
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
