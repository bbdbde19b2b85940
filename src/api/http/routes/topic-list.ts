import { z } from '@hono/zod-openapi'

import { timeText } from '../../../base/time/timestamp.ts'
import { replicationFactorOf, TOPIC_NAME, type Topic } from '../../../base/topic.ts'
import type { TopicStats } from '../../../services/insight/port/statistics.ts'
import { readTopicStats } from '../../service/statistics.ts'
import { visibleTopics } from '../../service/topics.ts'
import { endpoint } from '../api/endpoint.ts'
import { topicIdSchema } from '../api/group-schemas.ts'
import { decodePageToken, LIST_LIMIT, listQuery, pageTokenAfter } from '../api/paging.ts'
import { booleanParameter, lookupConsistency } from '../api/parameters.ts'
import { jsonResponse, UNREACHABLE } from '../api/responses.ts'
import {
  brokerIdSchema,
  count,
  currentRate,
  listSchema,
  rateJson,
  time,
  topicNameSchema,
} from '../api/schemas.ts'
import type { RequestContext } from '../server/context.ts'
import { termsJson, termsSchema, topicConfigSchema } from './topics.ts'

/** The value by which each order sorts, largest first. Topics with equal values are sorted by name. */
const ORDERS = {
  name: () => 0,
  activity: (stats: TopicStats) => stats.recentRecords,
  records: (stats: TopicStats) => stats.records,
  size: (stats: TopicStats) => stats.sizeBytes,
}
type Order = keyof typeof ORDERS

/** A topic's position in a sorted list. Its page token is the sort value and the name, or only the name when sorting by name. */
interface Position {
  readonly value: number
  readonly name: string
}
const VALUE_AND_NAME = new RegExp(String.raw`^\d{1,16} ${TOPIC_NAME.source.slice(1)}`)

const topicListQuery = listQuery.extend({
  search: z.string().max(249).optional().describe('List only names that contain this text, in any case.'),
  sort: z
    .enum(Object.keys(ORDERS) as [Order, ...Order[]])
    .optional()
    .openapi({
      description:
        '`activity` (the records of the last 15 minutes), `records` and `size` put the largest first. These values ' +
        'change, so a topic can appear on two pages or on none.',
      default: 'name',
    }),
  stats: booleanParameter('`true` adds `stats` to each topic, and `totals` to the page.', 'false'),
  consistency: lookupConsistency,
})

const sums = {
  records: count('The number of retained records.'),
  hasGaps: z
    .boolean()
    .optional()
    .describe(
      'True if `records` is only an upper bound, because of compaction, an erasure or a transaction. Otherwise omitted.',
    ),
  sizeBytes: count('The size on disk of one replica of each partition.'),
  archivedBytes: count('The size of the files in the archive. Omitted if there are none.').optional(),
  recordsPerSecond: currentRate,
}

const topicStatsSchema = z
  .object({
    leaders: z
      .array(brokerIdSchema('A broker.').nullable())
      .describe('The leader of each partition, or null if none is known.'),
    ...z.object(sums).partial().shape,
  })
  .openapi('TopicStats', {
    description: 'Only with `stats=true`. The sums are omitted if no replica of some partition responds.',
  })

const topicTotalsSchema = z
  .object({
    topics: count('The number of topics.'),
    partitions: count('The number of their partitions.'),
    missingPartitions: count('Partitions that the sums omit, because none of their replicas responded.'),
    ...sums,
  })
  .openapi('TopicTotals', { description: 'Only with `stats=true`. Covers the topics of all pages.' })

const topicSummarySchema = z.object({
  name: topicNameSchema,
  id: topicIdSchema,
  terms: termsSchema,
  partitionCount: count('The number of partitions.', { min: 1 }),
  replicationFactor: count('Replicas per partition.', { min: 1 }),
  config: topicConfigSchema,
  createdAt: time('When the topic was created.'),
})

const topicListSchema = listSchema(
  topicSummarySchema.extend({ stats: topicStatsSchema.optional() }).openapi('TopicSummary'),
)
  .extend({ totals: topicTotalsSchema.optional() })
  .openapi('TopicList')

export const LIST_TOPICS_ENDPOINT = endpoint({
  route: {
    method: 'get',
    path: '/v1/topics',
    operationId: 'listTopics',
    tags: ['topics'],
    access: 'credentials',
    summary: 'List topics',
    description:
      'Lists only the topics that the caller may see. Statistics cost one request to each broker, and can be up to ' +
      '5 seconds old in a cluster with thousands of partitions.',
    request: { query: topicListQuery },
    responses: { 200: jsonResponse('A page of topics.', topicListSchema) },
    problems: ['invalid-cursor', ...UNREACHABLE],
  },
  handle: async (c) => {
    const query = c.req.valid('query')
    const { prefix = '', search = '', sort = 'name', limit = LIST_LIMIT.default, pageToken } = query
    const after = pageToken === undefined ? undefined : decodePosition(pageToken, sort)
    // Bring this broker's metadata up to date. A linearizable lookup of any topic name, even an empty one, does that.
    if (query.consistency === 'linearizable') await c.env.direct.topics.find('', { linearizable: true })
    if (query.stats !== 'true' && sort === 'name') {
      const range = { prefix, after: after?.name ?? '', limit: search === '' ? limit + 1 : Infinity }
      const found = matching(visibleTopics(c.env, range), search)
      const nextPageToken = pageTokenAfter(found, limit, ({ name }) => name)
      return c.json({ items: found.slice(0, limit).map(topicSummaryJson), nextPageToken }, 200)
    }
    const all = await sortedTopics(c.env, matching(visibleTopics(c.env, { prefix }), search), sort)
    const found = after === undefined ? all : all.filter((position) => compare(after, position) < 0)
    const items = found.slice(0, limit).map(({ topic, stats }) => ({
      ...topicSummaryJson(topic),
      stats: query.stats === 'true' ? statsJson(stats) : undefined,
    }))
    const nextPageToken = pageTokenAfter(found, limit, ({ value, name }) =>
      sort === 'name' ? name : `${value} ${name}`,
    )
    const totals = query.stats === 'true' ? totalsJson(all.map(({ stats }) => stats)) : undefined
    return c.json({ items, nextPageToken, totals }, 200)
  },
})

export async function sortedTopics(context: RequestContext, topics: readonly Topic[], order: Order) {
  const all = await readTopicStats(context, topics)
  const entries = topics.map((topic, index) => {
    const stats = all[index]!
    return { topic, stats, name: topic.name, value: ORDERS[order](stats) }
  })
  return entries.sort(compare)
}

function matching(topics: readonly Topic[], search: string): readonly Topic[] {
  const text = search.toLowerCase()
  return text === '' ? topics : topics.filter(({ name }) => name.toLowerCase().includes(text))
}

function compare(a: Position, b: Position): number {
  return b.value - a.value || Number(a.name > b.name) - Number(a.name < b.name)
}

function decodePosition(token: string, order: Order): Position {
  if (order === 'name') return { value: 0, name: decodePageToken(token, TOPIC_NAME) }
  const [value, name] = decodePageToken(token, VALUE_AND_NAME).split(' ')
  return { value: Number(value), name: name! }
}

function statsJson(stats: TopicStats) {
  const { leaders, missingCount, records, hasGaps, sizeBytes, recordsPerSecond } = stats
  const sizes = { sizeBytes, archivedBytes: stats.archivedBytes || undefined }
  const sums = missingCount > 0 ? {} : { records, ...sizes, recordsPerSecond: rateJson(recordsPerSecond) }
  return {
    leaders: leaders.map((leader) => leader?.toString() ?? null),
    ...sums,
    ...(hasGaps && { hasGaps }),
  }
}

function totalsJson(all: readonly TopicStats[]) {
  const sum = (valueOf: (stats: TopicStats) => number) => all.reduce((total, one) => total + valueOf(one), 0)
  return {
    topics: all.length,
    partitions: sum(({ leaders }) => leaders.length),
    missingPartitions: sum(({ missingCount }) => missingCount),
    records: sum(({ records }) => records),
    ...(all.some(({ hasGaps }) => hasGaps) && { hasGaps: true }),
    sizeBytes: sum(({ sizeBytes }) => sizeBytes),
    archivedBytes: sum(({ archivedBytes }) => archivedBytes) || undefined,
    recordsPerSecond: rateJson(sum(({ recordsPerSecond }) => recordsPerSecond)),
  }
}

function topicSummaryJson(topic: Topic): z.infer<typeof topicSummarySchema> {
  return {
    name: topic.name,
    id: topic.id,
    terms: termsJson(topic),
    partitionCount: topic.partitions.length,
    replicationFactor: Math.max(1, ...topic.partitions.map(replicationFactorOf)),
    config: topic.config,
    createdAt: timeText(topic.createdAtMs),
  }
}
