import { isDowngrade } from '../client/credentials.ts'
import { fetchTrust, handshakeError } from '../access/trust.ts'
import { readCluster } from '../commands/cluster.ts'
import { addressOf, callJson, fetchFromBroker, ProblemError } from '../client/errors.ts'
import { getTopic, listTopicNames } from '../client/calls.ts'
import type { BrokerHealth, BrokerView, ClusterView, Readiness } from './views.ts'
import type { PartitionView } from './partitions.ts'

export const CALL_TIMEOUT_MS = 5_000
const TOPICS_AT_ONCE = 8

/** A broker waits for peers behind broken links. */
const HEALTH_TIMEOUT_MS = 30_000

/**
 * Asks one broker for the views of all. The public URLs of the others may be unreachable from here, so they are only a
 * second way to a broker that the first cannot reach. Errors: as `callJson`.
 */
export async function probeCluster(url: string): Promise<ClusterView> {
  const cluster = await readCluster(url, { timeoutMs: CALL_TIMEOUT_MS })
  const health = await readHealth(url)
  const brokers = await Promise.all(
    cluster.brokers.map(async (broker): Promise<BrokerView> => ({
      ...broker,
      ...health.items.find(({ id }) => id === broker.id),
      own: await probeReadiness(broker.url, isDowngrade(url, broker.url) ? fetchWithoutKey : fetchFromBroker),
    })),
  )
  const beyond = brokers.find(
    (each) => each.report === undefined && each.own.broker === each.id && !isDowngrade(url, each.url),
  )
  const more = beyond && (await readHealth(beyond.url).catch(() => undefined))
  const completed = brokers.map((broker) =>
    broker.failedProbes === undefined
      ? { ...broker, ...more?.items.find(({ id }) => id === broker.id) }
      : broker,
  )
  return { id: cluster.id, asked: health.broker, brokers: completed }
}

function readHealth(url: string): Promise<{ broker: string; items: readonly BrokerHealth[] }> {
  return callJson(url, 'v1/cluster/health', { timeoutMs: HEALTH_TIMEOUT_MS })
}

function fetchWithoutKey(url: string | URL, init: RequestInit = {}): Promise<Response> {
  return fetch(url, { ...init, ...fetchTrust() })
}

export async function probeReadiness(url: string, send = fetchFromBroker): Promise<Readiness> {
  try {
    const response = await send(addressOf(url, 'readyz'), {
      signal: AbortSignal.timeout(CALL_TIMEOUT_MS),
    })
    const body = (await response.json()) as { readonly reason?: string }
    const dateMs = Date.parse(response.headers.get('date') ?? '')
    return {
      broker: response.headers.get('synod-broker') ?? undefined,
      isReady: response.ok,
      reason: body.reason,
      clockAheadMs: Number.isNaN(dateMs) ? undefined : dateMs - Date.now(),
    }
  } catch (error) {
    // Any failure means that no broker responds at this URL.
    const tlsFailure = handshakeError(url, error)
    return { broker: undefined, isReady: false, reason: undefined, clockAheadMs: undefined, tlsFailure }
  }
}

/** The id of the broker at this URL, if one responds. Any program may listen there, so it gets no key. */
export async function brokerAt(url: string): Promise<string | undefined> {
  try {
    const response = await fetchWithoutKey(addressOf(url, 'livez'), {
      signal: AbortSignal.timeout(CALL_TIMEOUT_MS),
    })
    await response.body?.cancel()
    return response.headers.get('synod-broker') ?? undefined
  } catch {
    return undefined
  }
}

/** Every partition of every topic. Errors: as `callJson`. */
export async function probePartitions(url: string): Promise<readonly PartitionView[]> {
  const names = await listTopicNames(url, { limit: '1000' }, { timeoutMs: CALL_TIMEOUT_MS })
  const partitions: PartitionView[] = []
  for (let at = 0; at < names.length; at += TOPICS_AT_ONCE) {
    const topics = names.slice(at, at + TOPICS_AT_ONCE).map((name) => partitionsOf(url, name))
    partitions.push(...(await Promise.all(topics)).flat())
  }
  return partitions
}

async function partitionsOf(url: string, topic: string): Promise<readonly PartitionView[]> {
  try {
    const answer = await getTopic(url, topic, { timeoutMs: CALL_TIMEOUT_MS })
    return answer.partitions.map((partition) => ({ ...partition, topic, config: answer.config }))
  } catch (error) {
    // The topic was deleted after it was listed.
    if (error instanceof ProblemError && error.status === 404) return []
    throw error
  }
}
