import { z } from '@hono/zod-openapi'

import { SynodError } from '../../../base/errors.ts'
import { A_PAST_TIME, parsePastTime, timeText } from '../../../base/time/timestamp.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Rates } from '../../../services/insight/port/statistics.ts'
import { readHistogram, readRates, readRefusals } from '../../service/statistics.ts'
import { findTopic, visibleTopics, visibleTopicsNamed } from '../../service/topics.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { durationParameter, integerParameter, topicParams } from '../api/parameters.ts'
import { jsonResponse, TOPIC_MISSING } from '../api/responses.ts'
import { count, currentRate, decimal, partitionNumber, rateJson, time } from '../api/schemas.ts'
import type { RequestContext } from '../server/context.ts'
import { sortedTopics } from './topic-list.ts'

const WINDOW_MS_MAX = 15 * 60_000
const BUCKETS = { min: 1, max: 1_000, default: 100 }
const SERIES_MAX = 100

const refusalsSchema = z
  .object({
    count: count('The refused writes. A batch counts once.'),
    incomplete: z.boolean().describe('A broker did not respond, so its refusals are missing.'),
  })
  .openapi('SchemaRefusals')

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
  window: durationParameter(
    'How far back the series reach, rounded up to minutes. Default: `15m`.',
    '5m',
    WINDOW_MS_MAX,
  ),
})

function timeParameter(description: string, example: string) {
  return z
    .string()
    .max(40)
    .refine((text) => parsePastTime(text, 0) !== undefined, `expected ${A_PAST_TIME}`)
    .optional()
    .openapi({ description, format: 'date-time', example })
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

const seriesSchema = z
  .object({
    name: z.string().describe('The id of the broker, or the name of the topic.'),
    current: currentRate,
    values: z.array(decimal('Records per second.')).describe('One value per complete step, oldest first.'),
  })
  .openapi('RateSeries')

const ratesSchema = z
  .object({
    from: time('The start of the first step.'),
    to: time('The end of the last step, at most one step ago.'),
    stepMs: count('The length of a step.'),
    completeFrom: time(
      'Values before this time may be too low, because all replicas of a partition have restarted. Usually equal to `from`.',
    ),
    missingPartitions: count('Partitions that are not counted, because none of their replicas responded.'),
    series: z.array(seriesSchema),
  })
  .openapi('Rates')

const histogramSchema = z
  .object({
    from: time('The start of the first bucket.'),
    to: time('The exclusive end of the last bucket, which may be shorter than the others.'),
    bucketMs: count('The length of a bucket.'),
    counts: z.array(count('The number of records.')).describe('One count per bucket, oldest first.'),
    missingPartitions: z
      .array(partitionNumber)
      .describe('Partitions that are not counted, because none of their replicas responded.'),
  })
  .openapi('Histogram')

export const STATISTICS_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/rates',
      operationId: 'getRates',
      tags: ['tools'],
      access: 'credentials',
      summary: 'Show the records stored per second in the last minutes',
      description:
        'Counts only the topics that the caller may see. Every replica keeps the history of its partition in ' +
        'memory, so the history survives as long as one replica keeps running.',
      request: { query: ratesQuery },
      responses: { 200: jsonResponse('The rates.', ratesSchema) },
    },
    handle: async (c) => {
      const { by = 'broker', window: windowMs = WINDOW_MS_MAX, topics: names } = c.req.valid('query')
      const { cluster } = c.env.direct
      const topics = await countedTopics(c.env, names, by)
      const rates = await readRates(c.env, topics, { by, minutes: Math.max(1, Math.ceil(windowMs / 60_000)) })
      // List the current brokers, plus recently removed ones that still appear in the rate history.
      const brokers = () =>
        new Set([...cluster.brokers().map(({ id }) => String(id)), ...rates.series.keys()])
      const series =
        by === 'topic' ? topics.map(({ name }) => name) : [...brokers()].sort((a, b) => Number(a) - Number(b))
      return c.json(ratesJson(rates, series), 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/histogram',
      operationId: 'getHistogram',
      tags: ['tools'],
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
      const { buckets = BUCKETS.default, partition, ...range } = c.req.valid('query')
      const nowMs = c.env.wallMs()
      const [from, to] = [range.from, range.to].map((text) =>
        text === undefined ? undefined : parsePastTime(text, nowMs),
      )
      if (from !== undefined && to !== undefined && from > to)
        throw new SynodError(
          'invalid-parameter',
          `'from' (${timeText(from)}) is later than 'to' (${timeText(to)}).`,
        )
      const topic = await findTopic(c.env, c.req.valid('param').topic)
      const query = { fromMs: from, toMs: to, partition, bucketsMax: buckets }
      const { fromMs, toMs, bucketMs, ...lists } = await readHistogram(c.env, topic, query)
      const [counts, missingPartitions] = [[...lists.counts], [...lists.missingPartitions]]
      return c.json({ from: timeText(fromMs), to: timeText(toMs), bucketMs, counts, missingPartitions }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/refusals',
      operationId: 'getTopicRefusals',
      tags: ['tools'],
      access: 'see-topic',
      summary: 'Count the writes that the schema of a topic has refused',
      description: 'Each broker counts in memory, from the time when it started.',
      request: { params: topicParams },
      responses: { 200: jsonResponse('The count.', refusalsSchema) },
      problems: TOPIC_MISSING,
    },
    handle: async (c) =>
      c.json(await readRefusals(c.env, await findTopic(c.env, c.req.valid('param').topic)), 200),
  }),
]

async function countedTopics(
  context: RequestContext,
  names: string | undefined,
  by: string,
): Promise<readonly Topic[]> {
  if (names !== undefined) return visibleTopicsNamed(context, names.split(','))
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
