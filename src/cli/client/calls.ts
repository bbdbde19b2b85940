import { callJson, type CallOptions } from './errors.ts'
import { printable } from '../process/output.ts'

/** The fields of the API's topic that the commands use. */
export interface TopicJson {
  readonly name: string
  readonly id: string
  readonly partitions: readonly PartitionJson[]
  readonly config: Readonly<Record<string, unknown>>
  readonly createdAt: string
}

export interface PartitionJson {
  readonly partition: number
  readonly leader?: string | null
  readonly replicas: readonly string[]
  readonly inSync?: readonly string[] | null
  readonly logStart?: number | null
  readonly highWatermark?: number | null
  readonly sizeBytes?: number | null
}

export interface Receipt {
  readonly partition: number
  /** Absent for a duplicate whose offset the broker no longer remembers. */
  readonly offset?: number | null
  readonly duplicate: boolean
}

/** A cluster has at most 20,000 partitions, so no topic list has more pages. */
const PAGES_MAX = 1_000

interface TopicList {
  readonly items: readonly { readonly name: string }[]
  readonly nextPageToken?: string
}

export function topicPath(name: string): string {
  return `v1/topics/${encodeURIComponent(name)}`
}

export function getTopic(url: string, name: string, options: CallOptions = {}): Promise<TopicJson> {
  return callJson(url, topicPath(name), options)
}

/** Undefined if a partition does not respond. */
export function recordCount({ partitions }: TopicJson): number | undefined {
  const count = partitions.reduce(
    (sum, each) => sum + (each.highWatermark ?? NaN) - (each.logStart ?? NaN),
    0,
  )
  return Number.isNaN(count) ? undefined : count
}

/** Names the cluster in a question that must be answered even if the cluster does not. */
export async function whichCluster(url: string): Promise<string> {
  const cluster = await callJson<{ name?: string }>(url, 'v1/cluster').catch(() => undefined)
  return `the cluster ${cluster?.name === undefined ? '' : `${printable(cluster.name)} `}at ${url}`
}

export async function listTopicNames(
  url: string,
  parameters: Record<string, string>,
  options: CallOptions = {},
): Promise<string[]> {
  const names: string[] = []
  const query = new URLSearchParams(parameters)
  for (let page = 0; page < PAGES_MAX; page++) {
    const { items, nextPageToken } = await callJson<TopicList>(url, `v1/topics?${query.toString()}`, options)
    names.push(...items.map(({ name }) => name))
    if (nextPageToken === undefined) break
    query.set('pageToken', nextPageToken)
  }
  return names
}

/** Resolves a position such as `latest` or `time:…` to an offset. */
export async function resolveOffset(
  url: string,
  topic: string,
  partition: number,
  query: { readonly at: string; readonly linearizable?: string },
): Promise<number> {
  const path = `${topicPath(topic)}/partitions/${partition}/offsets?${new URLSearchParams(query).toString()}`
  return (await callJson<{ offset: number }>(url, path)).offset
}

/** Each record is JSON source text, so that its value is sent byte for byte. */
export async function postBatch(
  url: string,
  topic: string,
  records: readonly string[],
  headers: Readonly<Record<string, string>>,
): Promise<readonly Receipt[]> {
  const { results } = await callJson<{ results: readonly Receipt[] }>(url, `${topicPath(topic)}/batches`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: `{"records":[${records.join(',')}]}`,
  })
  return results
}
