import { setTimeout as sleep } from 'node:timers/promises'
import type { Hello, PeerAddress } from '../../replication/transport/transport.ts'

/** Long enough for brokers that were started together to elect a controller. */
const WAIT_MS = 20_000
const RETRY_MS = 200

export interface WorkingClusterOptions {
  readonly seeds: readonly PeerAddress[]
  /** Undefined or empty: any cluster. */
  readonly clusterId: string | undefined
  askHello(address: PeerAddress): Promise<Hello>
  warn(sentence: string): void
}

/** Waits until a seed reports a controller, which shows that the cluster works without this broker's damaged store. */
export async function findWorkingCluster(options: WorkingClusterOptions, waitMs = WAIT_MS): Promise<boolean> {
  if (await isWorking(options)) return true
  options.warn(
    'The store of this broker is damaged. Waiting for a majority of the other brokers before replacing it.',
  )
  const deadlineMs = performance.now() + waitMs
  while (performance.now() < deadlineMs) {
    await sleep(RETRY_MS)
    if (await isWorking(options)) return true
  }
  return false
}

async function isWorking({ seeds, clusterId = '', askHello }: WorkingClusterOptions): Promise<boolean> {
  const answers = await Promise.all(seeds.map((seed) => askHello(seed).catch(() => undefined)))
  return answers.some(
    (hello) => hello?.hasController === true && (clusterId === '' || hello.clusterId === clusterId),
  )
}
