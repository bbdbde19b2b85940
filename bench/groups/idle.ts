import { setTimeout as sleep } from 'node:timers/promises'
import type { DevCluster } from '../../test/support/dev-cluster.ts'
import { call } from '../../test/system/api.ts'
import { FrameSocket } from '../support/frame-socket.ts'
import { framesSent } from '../support/metrics.ts'
import { cpuSeconds, ownMiB, pidsOf } from '../support/processes.ts'
import { put } from './workers.ts'

const GROUPS_PER_TOPIC = 500
const CONCURRENCY = 32
/** Two renewals of the default lease. */
const QUIET_MS = 20_000

/** The cost of idle groups, and then of one idle member in each, on a socket of its own. */
export async function idle(cluster: DevCluster, { groups }: { groups: number }): Promise<void> {
  const urls = cluster.brokers().map(({ url }) => url)
  const topicOf = (index: number) => `/v1/topics/idle-${Math.floor(index / GROUPS_PER_TOPIC)}`
  const forEachGroup = async (act: (url: string, index: number) => Promise<void>) => {
    let next = 0
    const lane = async () => {
      while (next < groups) await act(urls[next % urls.length]!, next++)
    }
    await Promise.all(Array.from({ length: CONCURRENCY }, lane))
  }
  for (let index = 0; index < groups; index += GROUPS_PER_TOPIC) await put(urls[0]!, topicOf(index), {})
  await watch(cluster, 'no groups')
  await forEachGroup((url, index) => put(url, `${topicOf(index)}/groups/g${index}`, {}))
  await watch(cluster, `${groups} groups`)
  const sockets: FrameSocket[] = []
  await forEachGroup((url, index) => {
    sockets.push(new FrameSocket(`${url}${topicOf(index)}/subscribe?group=g${index}`, undefined, () => {}))
    return sockets.at(-1)!.opened
  })
  await watch(cluster, `${groups} members`)
  const { items } = (await call(urls[0]!, '/v1/groups?limit=1000')).body as { items: { members: number }[] }
  if (sockets.some(({ isClosed }) => isClosed) || items.some(({ members }) => members !== 1))
    throw new Error('Idle members were removed.')
  for (const socket of sockets) socket.end()
}

async function watch(cluster: DevCluster, name: string): Promise<void> {
  const pids = pidsOf(cluster)
  await sleep(QUIET_MS / 2)
  // A scrape computes the lag of all groups, so it stays outside the time in which the CPU is measured.
  const framesBefore = await framesSent(cluster.brokers())
  const cpuBefore = cpuSeconds(pids)
  await sleep(QUIET_MS)
  const percent = ((cpuSeconds(pids) - cpuBefore) / QUIET_MS / pids.length) * 1e5
  const mib = ownMiB(pids) / pids.length
  const frames = (((await framesSent(cluster.brokers())) - framesBefore) / QUIET_MS) * 1_000
  console.log(
    `${name}: ${mib.toFixed(0)} MiB and ${percent.toFixed(1)} % of a core per broker, ${frames.toFixed(0)} messages/s between brokers`,
  )
}
