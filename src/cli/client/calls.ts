// The calls that several commands make.
import { GROUP_NAME_HINT, isGroupName } from '../../services/groups/port/name.ts'
import type { Schemas } from 'synod-client/api'
import type { RecordLine, SynodRecord } from 'synod-client'
import { itemSources, memberSources } from '../../base/codec/json-syntax.ts'
import { TOPIC_NAME, TOPIC_NAME_HINT } from '../../base/topic.ts'
import { latestTerm, survivingEnd } from '../../base/terms.ts'
import { GROUP_STATES } from '../../services/groups/port/status.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { printable } from '../process/text.ts'
import { allItems, dataOf, type ClusterClient } from './cluster-client.ts'
import { isProblemWith } from './errors.ts'
import type { SelectionOptions } from './selection.ts'

/** A cluster as one of its brokers sees it. */
export interface ClusterOverview {
  readonly id: string
  readonly name: string
  readonly controller: string | undefined
  readonly featureLevel: number | undefined
  readonly brokers: readonly Schemas['Broker'][]
}

export interface NamedGroup {
  readonly topic: string
  readonly name: string
}

const STOP_CHECK_MS = 10_000
const CONNECTED_CHECK_MS = 2_000

/** Sends two requests, so the result is not an atomic snapshot. */
export async function readCluster({ api }: ClusterClient): Promise<ClusterOverview> {
  const [{ id, name, controller, featureLevel }, { items }] = await Promise.all([
    dataOf(api.GET('/v1/cluster')),
    dataOf(api.GET('/v1/brokers')),
  ])
  return { id, name, controller, featureLevel, brokers: items }
}

/** A client that begins at a broker with a controller, if one of its URLs has one. A broker that is cut off takes all others for dead. */
export async function atConnectedBroker(cluster: ClusterClient): Promise<ClusterClient> {
  if (cluster.urls.length === 1) return cluster
  const asking = cluster.urls.map((url) =>
    dataOf(cluster.at([url]).with({ tryMs: CONNECTED_CHECK_MS }).api.GET('/v1/cluster')).catch(
      () => undefined,
    ),
  )
  const at = (await Promise.all(asking)).findIndex((answer) => answer?.controller !== undefined)
  return at <= 0 ? cluster : cluster.at([cluster.urls[at]!, ...cluster.urls])
}

/** Describes the cluster for a confirmation message. Works even if the cluster does not respond. */
export async function whichCluster(cluster: ClusterClient): Promise<string> {
  const found = await dataOf(cluster.api.GET('/v1/cluster')).catch(() => undefined)
  return `the cluster ${found === undefined ? '' : `${printable(found.name)} `}at ${cluster.url}`
}

export function checkStop(cluster: ClusterClient, id: number): Promise<Schemas['StopCheck']> {
  const { api } = cluster.with({ tryMs: STOP_CHECK_MS })
  return dataOf(api.GET('/v1/brokers/{broker}/stop-check', { params: { path: { broker: String(id) } } }))
}

export function stopCheckText(
  broker: number,
  { safe, metadata, internalTopics, examples }: Schemas['StopCheck'],
): string {
  if (safe) return `Broker ${broker} can stop: no write depends on it.`
  const parts = [
    { name: 'the metadata', impact: metadata },
    { name: 'the internal topics', impact: internalTopics },
    ...examples.map(({ topic, partition, impact, replicaCount }) => ({
      name: `${topic}/${partition}${replicaCount < 3 ? ' (fewer than 3 replicas)' : ''}`,
      impact,
    })),
  ]
  const sentence = (start: string, impact: string): string[] => {
    const names = parts.filter((part) => part.impact === impact).map(({ name }) => name)
    return names.length === 0 ? [] : [`${start} ${names.join(', ')}.`]
  }
  return [
    `Broker ${broker} must not stop now.`,
    ...sentence('Too few replicas would be in sync for', 'stops'),
    ...sentence('No leader answers for', 'unknown'),
  ].join(' ')
}

/** Sends a PUT of a topic or group that never changes an existing one. If that matches, a second PUT only fetches it. */
export async function createOnly<Result>(
  put: (headers: Readonly<Record<string, string>>) => Promise<Result>,
): Promise<Result> {
  return put({ 'if-none-match': '*' }).catch((error: unknown) => {
    if (!isProblemWith(error, 'already-exists')) throw error
    return put({})
  })
}

export function getTopic({ api }: ClusterClient, topic: string): Promise<Schemas['Topic']> {
  return dataOf(api.GET('/v1/topics/{topic}', { params: { path: { topic } } }))
}

export async function listTopics(
  { api }: ClusterClient,
  prefix = '',
  options: { readonly consistency?: 'linearizable' } = {},
): Promise<Schemas['TopicSummary'][]> {
  const filter = { limit: 1_000, ...options, ...(prefix === '' ? {} : { prefix }) }
  const load = (page: object) => dataOf(api.GET('/v1/topics', { params: { query: { ...filter, ...page } } }))
  return allItems(load)
}

export async function listTopicNames(cluster: ClusterClient, prefix = ''): Promise<string[]> {
  return (await listTopics(cluster, prefix)).map(({ name }) => name)
}

/** The number of offsets that the topic's partitions hold. Undefined if a partition does not respond. */
export function recordCount({ partitions }: Schemas['Topic']): number | undefined {
  const count = partitions.reduce(
    (sum, each) => sum + (each.highWatermark ?? NaN) - (each.logStart ?? NaN),
    0,
  )
  return Number.isNaN(count) ? undefined : count
}

/** Validates a name for use in a URL path. `..` would address another resource even if percent-encoded. Exit code: `usage`. */
export function checkedSegment(name: string, kind: 'topic' | 'group' = 'topic'): string {
  if (kind === 'topic' ? TOPIC_NAME.test(name) : isGroupName(name)) return name
  throw new CommandError(EXIT.usage, `'${name}' is not a valid name.`, {
    hint: kind === 'topic' ? TOPIC_NAME_HINT : GROUP_NAME_HINT,
  })
}

/** The path parameters of a group's operations. */
export function groupPath({ topic, name }: NamedGroup): { readonly topic: string; readonly group: string } {
  return { topic: checkedSegment(topic), group: checkedSegment(name, 'group') }
}

export async function getGroup({ api }: ClusterClient, group: NamedGroup): Promise<Schemas['GroupStatus']> {
  return dataOf(api.GET('/v1/topics/{topic}/groups/{group}', { params: { path: groupPath(group) } }))
}

/** The title of a group's state. Falls back to the raw name, because a newer broker may send a state that this version lacks. */
export function groupStateText({ state }: Schemas['GroupVerdict']): string {
  return GROUP_STATES[state]?.title ?? state
}

/** Resolves a position such as `latest` or a time to an offset. */
export async function resolveOffset(
  { api }: ClusterClient,
  path: { readonly topic: string; readonly partition: number },
  query: { readonly at: string; readonly consistency?: 'local' | 'linearizable' },
): Promise<number> {
  const params = { path, query }
  return (await dataOf(api.GET('/v1/topics/{topic}/partitions/{partition}/offsets', { params }))).offset!
}

/** Parses a page that was fetched as text. Each record comes with its JSON source, in which long numbers are exact. */
export async function pageWithLines<Page>(
  call: Promise<{ data?: string }>,
): Promise<Page & { readonly lines: readonly RecordLine[] }> {
  const text = await dataOf(call)
  const page = JSON.parse(text) as Page & { readonly records: readonly SynodRecord[] }
  const lines = itemSources(memberSources(text).get('records')!)
  return { ...page, lines: lines.map((line, index) => ({ record: page.records[index]!, line })) }
}

export function fetchPartitionPage(
  { api }: ClusterClient,
  path: { readonly topic: string; readonly partition: number },
  range: { readonly from: string; readonly until?: string; readonly limit: number },
  selection: SelectionOptions | undefined,
) {
  const params = { path, query: { ...range, ...selection } }
  return pageWithLines<{ nextOffset: number; cursor: string; olderMayExist?: boolean }>(
    api.GET('/v1/topics/{topic}/partitions/{partition}/records', { params, parseAs: 'text' }),
  )
}

/** The newest records of all partitions together, the oldest of them first. */
export async function readNewest(
  { api }: ClusterClient,
  topic: string,
  count: number,
  selection: SelectionOptions | undefined,
): Promise<RecordLine[]> {
  const lines: RecordLine[] = []
  for (let position = {}; lines.length < count;) {
    const limit = Math.min(1_000, count - lines.length)
    const params = { path: { topic }, query: { ...selection, ...position, order: 'newest' as const, limit } }
    const page = await pageWithLines<{ cursor: string; upToDate: boolean }>(
      api.GET('/v1/topics/{topic}/records', { params, parseAs: 'text' }),
    )
    lines.push(...page.lines)
    if (page.upToDate) break
    position = { cursor: page.cursor }
  }
  return lines.toReversed()
}

/**
 * Fetches the topic, and throws if the offsets below `ends` no longer hold the records that they held in `before`. That happens if the
 * topic was recreated, restored or recovered. A stream would not notice, because it is opened only by topic name and offset.
 */
export async function checkSameHistory(
  cluster: ClusterClient,
  name: string,
  before: { readonly id: string; readonly term: string },
  ends: Iterable<readonly [partition: number, end: number]>,
  hint: string,
): Promise<Schemas['Topic']> {
  const topic = await getTopic(cluster, name)
  if (topic.id !== before.id)
    throw new CommandError(EXIT.refused, `The topic ${name} was deleted and created again.`, { hint })
  for (const [partition, end] of ends) {
    const kept = survivingEnd(topic, before.term, partition) ?? 0
    if (end > kept)
      throw new CommandError(
        EXIT.refused,
        `A recovery has replaced the records of ${name} from ${partition}@${kept} on.`,
        { hint },
      )
  }
  return topic
}

export function historyOf(topic: Schemas['Topic']): { id: string; term: string } {
  return { id: topic.id, term: latestTerm(topic) }
}

/** Produces a batch. Records are JSON source text, so values are sent byte for byte. `headers` make the request safe to repeat. */
export async function postBatch(
  { api }: ClusterClient,
  topic: string,
  records: readonly string[],
  headers: Readonly<Record<string, string>>,
): Promise<readonly Schemas['Receipt'][]> {
  const source = { body: { records: [] }, bodySerializer: () => `{"records":[${records.join(',')}]}` }
  const call = api.POST('/v1/topics/{topic}/batches', { params: { path: { topic } }, headers, ...source })
  return (await dataOf(call)).results
}

/** Lists all API keys, including the pseudo-key `anonymous`, which holds the grants of callers without credentials. */
export async function listApiKeys({ api }: ClusterClient): Promise<Schemas['ApiKey'][]> {
  const load = (page: object) =>
    dataOf(api.GET('/v1/api-keys', { params: { query: { limit: 1_000, ...page } } }))
  return allItems(load)
}
