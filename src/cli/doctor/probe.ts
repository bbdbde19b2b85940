// Collects the data for the doctor's cluster checks.
import type { Schemas } from 'synod-client/internal/tools-api'
import { getTopic, listTopicNames, readCluster } from '../client/calls.ts'
import { dataOf, type ClusterClient } from '../client/cluster-client.ts'
import { isDowngrade } from '../client/credentials.ts'
import { isProblemWith } from '../client/errors.ts'
import { probeReadiness, withoutKey, type BrokerReadiness } from '../client/probe.ts'

/** An entry of GET /v1/cluster/health. A part is missing if the broker did not send it. */
export type HealthEntry = Schemas['BrokerHealth']

/** One broker: its entry in the queried broker's list, its own report, and its response at its public URL. */
export interface BrokerView
  extends
    HealthEntry,
    Pick<Schemas['Broker'], 'url' | 'state' | 'reason' | 'pendingStore' | 'version' | 'disk'>,
    Partial<Pick<Schemas['Broker'], 'failureDomain' | 'kafka' | 'kafkaSecond'>> {
  readonly own: BrokerReadiness
}

export interface ProbedCluster {
  readonly id: string
  /** The broker that was queried for this list. */
  readonly asked: string
  readonly brokers: readonly BrokerView[]
}

export type PartitionView = Schemas['Partition'] & {
  readonly topic: string
  readonly config?: Partial<Schemas['TopicConfig']>
}

const TOPICS_AT_ONCE = 8
/** The timeout is long, because a broker waits for peers behind broken links. */
const HEALTH_TIMEOUT_MS = 30_000

/**
 * Asks one broker for the health reports of all. The public URLs of the others may be unreachable from here, so they are only a fallback
 * for reports that the first broker could not get.
 */
export async function probeCluster(cluster: ClusterClient): Promise<ProbedCluster> {
  const overview = await readCluster(cluster)
  const health = await readHealth(cluster)
  const { url, credentials } = cluster
  const brokers = await Promise.all(
    overview.brokers.map(async (broker): Promise<BrokerView> => ({
      ...broker,
      ...health.items.find(({ id }) => id === broker.id),
      own: await probeReadiness(
        broker.url,
        isDowngrade(url, broker.url) ? withoutKey(credentials) : credentials,
      ),
    })),
  )
  const beyond = brokers.find(
    (each) => each.report === undefined && each.own.broker === each.id && !isDowngrade(url, each.url),
  )
  const more = beyond && (await readHealth(cluster.at([beyond.url])).catch(() => undefined))
  const completed = brokers.map((broker) =>
    broker.failedProbes === undefined
      ? { ...broker, ...more?.items.find(({ id }) => id === broker.id) }
      : broker,
  )
  return { id: overview.id, asked: health.broker, brokers: completed }
}

function readHealth(cluster: ClusterClient): Promise<Schemas['ClusterHealth']> {
  return dataOf(cluster.with({ tryMs: HEALTH_TIMEOUT_MS }).api.GET('/v1/cluster/health'))
}

/** Has each broker check its archive target. */
export function probeArchive(cluster: ClusterClient): Promise<Schemas['Archive']> {
  return dataOf(cluster.with({ tryMs: HEALTH_TIMEOUT_MS }).api.GET('/v1/archive'))
}

/** Every partition of every topic. */
export async function probePartitions(cluster: ClusterClient): Promise<readonly PartitionView[]> {
  const names = await listTopicNames(cluster)
  const partitions: PartitionView[] = []
  for (let at = 0; at < names.length; at += TOPICS_AT_ONCE) {
    const topics = names.slice(at, at + TOPICS_AT_ONCE).map((name) => partitionsOf(cluster, name))
    partitions.push(...(await Promise.all(topics)).flat())
  }
  return partitions
}

async function partitionsOf(cluster: ClusterClient, topic: string): Promise<readonly PartitionView[]> {
  try {
    const { partitions, config } = await getTopic(cluster, topic)
    return partitions.map((partition) => ({ ...partition, topic, config }))
  } catch (error) {
    // The topic was deleted after it was listed.
    if (isProblemWith(error, 'topic-not-found')) return []
    throw error
  }
}
