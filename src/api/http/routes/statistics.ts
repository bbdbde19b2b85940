import { z } from '@hono/zod-openapi'

import { permits } from '../../../services/access/requirements.ts'
import { SynodError } from '../../../base/errors.ts'
import type { Rates } from '../../../services/insight/port/statistics.ts'
import type { Topic } from '../../../base/topic.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { integerParameter, topicParams } from '../api/parameters.ts'
import { jsonResponse, TOPIC_MISSING } from '../api/responses.ts'
import { histogramSchema, ratesSchema } from '../api/statistics-schemas.ts'
import { parseTimestamp, timeText } from '../records/timestamp.ts'
import { findTopic, namedPartition } from '../records/topic-lookup.ts'
import type { RequestContext } from '../server/context.ts'
import { rateJson } from '../admin/to-json.ts'
import { sortedTopics, visibleTopics } from './topic-list.ts'

const MINUTES = { min: 1, max: 15, default: 15 }
const BUCKETS = { min: 1, max: 1_000, default: 100 }
const SERIES_MAX = 100

const ratesQuery = z.object({
  by: z
    .enum(['broker', 'topic'])
    .optional()
    .openapi({
      description:
        '`broker`: one series per broker, with the records that it stored as the leader. `topic`: one series per ' +
        `topic in \`topics\`, or else for the ${SERIES_MAX} most active topics.`,
      default: 'broker',
    }),
  topics: z
    .string()
    .regex(/^[\w.-]{1,249}(,[\w.-]{1,249}){0,99}$/, {
      error: `expected up to ${SERIES_MAX} topic names, separated by commas`,
    })
    .optional()
    .openapi({
      description: `Count only these topics: up to ${SERIES_MAX} names, separated by commas. Unknown names are ignored.`,
      example: 'orders,payments',
    }),
  minutes: integerParameter('How far back the series reach.', MINUTES),
})

function timeParameter(description: string, example: string) {
  return z.string().max(40).optional().openapi({ description, format: 'date-time', example })
}

const histogramQuery = z.object({
  from: timeParameter(
    'The start of the range. Default: the time of the first record, rounded down to a round bucket length.',
    '2026-01-31T12:00:00Z',
  ),
  to: timeParameter(
    'The exclusive end of the range. Default: just after the last record.',
    '2026-01-31T13:00:00Z',
  ),
  buckets: integerParameter(
    'The maximum number of buckets. It is lowered if buckets times partitions would exceed 10,000.',
    BUCKETS,
  ),
  partition: integerParameter('Count only this partition.', { min: 0, max: 99_999 }),
})

export const STATISTICS_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/rates',
      operationId: 'getRates',
      tags: ['cluster'],
      access: 'credentials',
      summary: 'Show the records stored per second in the last minutes',
      description:
        'Counts only the topics that the caller may see. Every replica keeps the history of its partition in ' +
        'memory, so the history survives as long as one replica keeps running.',
      request: { query: ratesQuery },
      responses: { 200: jsonResponse('The rates.', ratesSchema) },
    },
    handle: async (c) => {
      const { by = 'broker', minutes = MINUTES.default, topics: names } = c.req.valid('query')
      const { statistics, cluster } = c.env.ports
      const topics = await countedTopics(c.env, names, by)
      const rates = await c.env.queues.statistics.run(c.env.meter.holder, () =>
        statistics.rates(topics, { by, minutes }),
      )
      if (by === 'topic')
        return c.json(
          ratesJson(
            rates,
            topics.map(({ name }) => name),
          ),
          200,
        )
      // A broker that was just removed still has its part in the history.
      const brokers = new Set([...cluster.brokers().map(({ id }) => String(id)), ...rates.series.keys()])
      return c.json(
        ratesJson(
          rates,
          [...brokers].sort((a, b) => Number(a) - Number(b)),
        ),
        200,
      )
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/histogram',
      operationId: 'getHistogram',
      tags: ['topics'],
      access: 'see-topic',
      summary: 'Count the records of a topic over time',
      description:
        'Counts the retained records by the time at which they were appended. The counts are exact, and come from ' +
        'the index without reading any record. An empty range has no buckets.',
      request: { params: topicParams, query: histogramQuery },
      responses: { 200: jsonResponse('The counts.', histogramSchema) },
      problems: [...TOPIC_MISSING, 'partition-not-found', 'no-leader', 'no-quorum'],
    },
    handle: async (c) => {
      const { from, to, buckets = BUCKETS.default, partition } = c.req.valid('query')
      const range = parseRange(from, to)
      const topic = await findTopic(c.env, c.req.valid('param').topic)
      if (partition !== undefined) namedPartition(topic, partition)
      else c.env.meter.payPartitions(topic.partitions.length)
      const query = { ...range, partition, bucketsMax: buckets }
      const { fromMs, toMs, bucketMs, ...lists } = await c.env.queues.statistics.run(c.env.meter.holder, () =>
        c.env.ports.statistics.histogram(topic, query),
      )
      const [counts, missingPartitions] = [[...lists.counts], [...lists.missingPartitions]]
      return c.json({ from: timeText(fromMs), to: timeText(toMs), bucketMs, counts, missingPartitions }, 200)
    },
  }),
]

async function countedTopics(
  context: RequestContext,
  names: string | undefined,
  by: string,
): Promise<readonly Topic[]> {
  if (names !== undefined) {
    return [...new Set(names.split(','))]
      .filter((topic) => permits(context.principal.grants, 'see-topic', { topic }))
      .flatMap((name) =>
        context.ports.topics
          .list({ prefix: name, after: '', limit: 1 })
          .filter((topic) => topic.name === name),
      )
  }
  if (by === 'broker') return visibleTopics(context)
  const sorted = await sortedTopics(context, visibleTopics(context), 'activity')
  return sorted.slice(0, SERIES_MAX).map(({ topic }) => topic)
}

function ratesJson(rates: Rates, names: readonly string[]): z.infer<typeof ratesSchema> {
  const { fromMs, stepMs, stepCount } = rates
  const idle = { current: 0, values: Array.from({ length: stepCount }, () => 0) }
  return {
    from: timeText(fromMs),
    to: timeText(fromMs + stepCount * stepMs),
    stepMs,
    completeFrom: timeText(rates.completeFromMs),
    missingPartitions: rates.missingCount,
    series: names.map((name) => {
      const { current, values } = rates.series.get(name) ?? idle
      return { name, current: rateJson(current), values: [...values] }
    }),
  }
}

function parseRange(from: string | undefined, to: string | undefined) {
  const [fromMs, toMs] = [parseTime('from', from), parseTime('to', to)]
  if (fromMs !== undefined && toMs !== undefined && fromMs > toMs)
    throw new SynodError('invalid-parameter', `'from' (${from}) is later than 'to' (${to}).`)
  return { fromMs, toMs }
}

function parseTime(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  // A '+' that was not percent-encoded arrives as a space.
  const timeMs = parseTimestamp(text.replace(' ', '+'))
  if (timeMs !== undefined) return timeMs
  throw new SynodError(
    'invalid-parameter',
    `'${name}' is invalid: '${text}' is not a time from 1970 to 9999.`,
    {
      hint: 'Write it like 2026-01-31T12:00:00Z.',
    },
  )
}
