import { isDowngrade } from '../access/credentials.ts'
import { fetchTrust, handshakeError } from '../access/trust.ts'
import { readCluster } from '../commands/cluster.ts'
import { addressOf, call, fetchFromBroker, ProblemError } from '../http.ts'
import { getTopic, listTopicNames } from '../topic-api.ts'
import type { ClusterView, Readiness } from './cluster.ts'
import type { PartitionView } from './partitions.ts'
import type { SecretsView } from './secrets.ts'

export const CALL_TIMEOUT_MS = 5_000
const TOPICS_AT_ONCE = 8

/** Asks one broker about the cluster and each broker about itself. Errors: as `callJson`. */
export async function probeCluster(url: string): Promise<ClusterView> {
  const cluster = await readCluster(url, { timeoutMs: CALL_TIMEOUT_MS })
  const brokers = cluster.brokers.map(async (broker) => ({
    ...broker,
    own: await probeReadiness(broker.url, isDowngrade(url, broker.url) ? fetchWithoutKey : fetchFromBroker),
  }))
  return { ...cluster, brokers: await Promise.all(brokers) }
}

function fetchWithoutKey(url: string | URL, init: RequestInit = {}): Promise<Response> {
  return fetch(url, { ...init, ...fetchTrust() })
}

export async function probeReadiness(url: string, send = fetchFromBroker): Promise<Readiness> {
  try {
    const response = await send(addressOf(url, 'readyz'), {
      signal: AbortSignal.timeout(CALL_TIMEOUT_MS),
    })
    const body = (await response.json()) as { readonly reason?: string; readonly clockWarning?: string }
    const broker = response.headers.get('synod-broker')
    const dateMs = Date.parse(response.headers.get('date') ?? '')
    return {
      hasResponded: broker !== null,
      isReady: response.ok,
      reason: body.reason,
      clockWarning: body.clockWarning,
      clockAheadMs: Number.isNaN(dateMs) ? undefined : dateMs - Date.now(),
    }
  } catch (error) {
    // Any failure means that no broker responds at this URL.
    const tlsFailure = handshakeError(url, error)
    return { hasResponded: false, isReady: false, reason: undefined, clockAheadMs: undefined, tlsFailure }
  }
}

export function probeSecrets({ brokers }: ClusterView): Promise<SecretsView[]> {
  const views = brokers.map(async ({ id, url }) => {
    const reading = call(url, 'metrics', { timeoutMs: CALL_TIMEOUT_MS }).then((response) => response.text())
    return { id, metrics: await reading.catch(() => undefined) }
  })
  return Promise.all(views)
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
