import { z } from '@hono/zod-openapi'

import { mapStages, STAGES } from '../../../base/observability/stages.ts'
import { brokerIdSchema, count, listSchema, partitionNumber, time, topicSummarySchema } from './schemas.ts'

const decimal = (description: string) => z.number().min(0).openapi({ description, format: 'double' })

export const currentRate = decimal('Records stored per second, over the last 5 to 10 seconds.')

const sums = {
  records: count('The number of retained records.'),
  sizeBytes: count('The size of one replica of each partition.'),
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

export const topicListSchema = listSchema(
  topicSummarySchema.extend({ stats: topicStatsSchema.optional() }).openapi('TopicSummary'),
)
  .extend({ totals: topicTotalsSchema.optional() })
  .openapi('TopicList')

const seriesSchema = z
  .object({
    name: z.string().describe('The id of the broker, or the name of the topic.'),
    current: currentRate,
    values: z.array(decimal('Records per second.')).describe('One value per complete step, oldest first.'),
  })
  .openapi('RateSeries')

export const ratesSchema = z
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

export const histogramSchema = z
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

const latencySchema = z
  .object({
    count: count('The number of measurements.'),
    p50Ms: decimal('The median, in milliseconds.'),
    p99Ms: decimal('The 99th percentile, in milliseconds.'),
  })
  .openapi('Latency')

export const stageLatenciesSchema = z
  .object(mapStages(() => latencySchema.optional()))
  .openapi('StageLatencies', {
    description:
      'The latency of each stage over the last 30 to 60 seconds. Stages that did not run are omitted. ' +
      '`replication` is the time that this broker takes to store a batch on a majority.\n\n' +
      Object.entries(STAGES)
        .map(([name, meaning]) => `- \`${name}\`: ${meaning}`)
        .join('\n'),
  })
