import { z } from '@hono/zod-openapi'

import { timeText } from '../../../base/time/timestamp.ts'
import { topicSettings } from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import { TERM_ID, TERMS_MAX, allTerms } from '../../../base/terms.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import {
  conditionalHeaders,
  etagOf,
  onlyCreates,
  onlyCreateShape,
  requiredRevision,
  requiredTag,
} from '../api/etag.ts'
import { topicIdSchema } from '../api/group-schemas.ts'
import { lookupConsistency, topicParams } from '../api/parameters.ts'
import { INVALID_BODY, json, jsonResponse, TOPIC_MISSING, UNREACHABLE } from '../api/responses.ts'
import {
  brokerIdSchema,
  configChange,
  count,
  partitionNumber,
  settingsShape,
  time,
  topicNameSchema,
} from '../api/schemas.ts'
import { beginTerm, changeTopic, findTopic, findWholeTopic, putTopic } from '../../service/topics.ts'
import type { RequestContext } from '../server/context.ts'

/** The errors of both creating and changing a topic. */
export const TOPIC_CHANGE_CODES = [
  'too-many-partitions',
  'too-many-groups',
  'upgrade-unfinished',
  'invalid-config',
  'not-enough-brokers',
  'archive-not-ready',
  'archive-in-use',
  ...UNREACHABLE,
] as const
const configShape = settingsShape(topicSettings)
export const topicConfigSchema = z.object(configShape).openapi('TopicConfig')
const topicConfigChangeSchema = z.strictObject(configShape).partial().openapi('TopicConfigChange', {
  description: 'Omitted settings keep their values, or get their defaults in a new topic.',
})

export const topicSpecSchema = z
  .strictObject({
    partitions: count('The number of partitions. Default: 1.', { min: 1, max: 1_000 }).optional(),
    replicationFactor: count('Replicas per partition. Default: 3, or all brokers if there are fewer.', {
      min: 1,
      max: 7,
    }).optional(),
    config: topicConfigChangeSchema.optional(),
  })
  .openapi('TopicSpec')

const topicChangeSchema = z
  .strictObject({
    partitions: count(
      'The new number of partitions, which can only grow. Keys then map to different partitions, and retries of ' +
        'earlier requests are not deduplicated.',
      { min: 1, max: 1_000 },
    ).optional(),
    config: topicConfigChangeSchema.optional(),
  })
  .openapi('TopicChange')

const partitionArchiveSchema = z
  .object({
    archivedBytes: count('The size of the partition’s files in the archive.'),
    fileCount: count('The number of those files.'),
    archivedBelow: count('All records below this offset are archived.'),
    localFrom: count('The records below this offset are only in the archive.'),
    backlogBytes: count('An estimate of the part of `sizeBytes` that is not archived yet.'),
    backlogMs: count(
      'The age of the oldest record that is not archived, or 0. Omitted if unknown.',
    ).optional(),
    overdueMs: count(
      'How long ago that record should have been archived, or 0. Omitted if unknown.',
    ).optional(),
    problem: z
      .string()
      .optional()
      .describe('Why reads, uploads or deletions are failing. Omitted once they work again.'),
    isDamaged: z.boolean().describe('True if the leader has met a missing or corrupt file.'),
  })
  .openapi('PartitionArchive', {
    description: 'Present if the topic has an archive, and the partition’s leader has responded.',
  })

const partitionSchema = z
  .object({
    partition: partitionNumber,
    leader: brokerIdSchema('Omitted until the replicas elect a leader.').optional(),
    replicas: z.array(z.string()).describe('The brokers that hold the partition.'),
    inSync: z
      .array(z.string())
      .optional()
      .describe('The replicas that lag by at most `maxLagMs`. Omitted if unknown.'),
    logStart: count('The first retained offset.').optional(),
    highWatermark: count('The first offset that is not yet readable.').optional(),
    sizeBytes: count('Bytes on the leader’s disk.').optional(),
    hasGaps: z
      .boolean()
      .optional()
      .describe(
        'True if compaction, an erasure or a transaction may have left offsets without a record. Otherwise omitted.',
      ),
    problem: z
      .string()
      .optional()
      .describe(
        'What the retention, the compaction or an erasure of the partition waits for. Omitted if nothing waits.',
      ),
    heldBack: z
      .object({
        transaction: z.string().describe('The name of the oldest one, as in `GET /v1/transactions`.'),
        since: time('When its first record was appended.'),
        count: count('The offsets from `highWatermark` to the end of the log.'),
      })
      .openapi('HeldBack', { description: 'Present while open transactions keep records from readers.' })
      .optional(),
    archive: partitionArchiveSchema.optional(),
  })
  .openapi('Partition')

export const termsSchema = z
  .array(
    z
      .strictObject({
        id: z.string().regex(TERM_ID).openapi({ example: '5f3a9c01d2e47b68' }),
        starts: z
          .array(count('An offset.', { max: 2 ** 48 }).nullable())
          .max(1_000)
          .describe(
            'By partition, the first offset of the term. Null if the partition stays in its earlier term. A partition that is not listed begins at 0.',
          ),
      })
      .openapi('Term'),
  )
  .min(1)
  .max(TERMS_MAX)
  .describe(
    'Oldest first. Each recovery and restore opens a term, in which the offsets of lost records get new ones.',
  )

const topicSchema = z
  .object({
    name: topicNameSchema,
    id: topicIdSchema,
    terms: termsSchema,
    partitions: z.array(partitionSchema),
    config: topicConfigSchema,
    createdAt: time('When the topic was created.'),
    commonLeader: z
      .string()
      .optional()
      .describe(
        'Present while the load of the topic is so light that this broker should lead all its partitions.',
      ),
    isClosedForSwitch: z
      .boolean()
      .optional()
      .describe('Present if the topic accepts no records because another cluster is taking over.'),
  })
  .openapi('Topic')

const newTermSchema = z
  .strictObject({
    inherited: termsSchema
      .optional()
      .describe(
        'For a topic that is being restored: the `terms` of the saved topic. Its records then keep their names. A repetition has no effect.',
      ),
  })
  .openapi('NewTerm')

const { etagHeaders, ifMatch } = conditionalHeaders('topic')
const TOPIC_SPEC = { partitions: 3, config: { retentionMs: 86_400_000 } }
const TOPIC_CHANGE = { config: { retentionMs: 604_800_000 } }

export const TOPIC_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'put',
      path: '/v1/topics/{topic}',
      operationId: 'createTopic',
      tags: ['topics'],
      access: 'manage',
      summary: 'Create a topic, or make it match the body',
      description:
        'An existing topic keeps what the body omits. A change that is impossible, or could delete records, gets 409. ' +
        'To make sure that a topic exists without ever changing it, send `If-None-Match: *`.',
      request: {
        params: topicParams,
        headers: ifMatch.extend(onlyCreateShape),
        body: { content: json(topicSpecSchema, TOPIC_SPEC), required: false },
      },
      responses: {
        200: jsonResponse('The topic existed, and now matches.', topicSchema, etagHeaders),
        201: jsonResponse('Created.', topicSchema, etagHeaders),
      },
      problems: [
        ...INVALID_BODY,
        'topic-config-differs',
        'already-exists',
        'etag-mismatch',
        'topic-not-found',
        ...TOPIC_CHANGE_CODES,
      ],
    },
    handle: async (c) => {
      const { topic: name } = c.req.valid('param')
      const { partitions, replicationFactor, config } = c.req.valid('json')
      const spec = { partitions, replicationFactor, config: configChange(config) }
      const headers = c.req.valid('header')
      const conditions = {
        onlyCreates: onlyCreates(headers),
        condition: await conditionOf(c.env, name, headers['if-match']),
      }
      const { topic, created } = await putTopic(c.env, name, spec, conditions)
      c.header('ETag', etagOf(topic))
      const body = await describe(c.env, topic)
      return created ? c.json(body, 201) : c.json(body, 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}',
      operationId: 'getTopic',
      tags: ['topics'],
      access: 'see-topic',
      summary: 'Show a topic with the live state of its partitions',
      description:
        'The partition leaders report the live state; values that do not arrive in time are omitted. The topic ' +
        'and its settings come from this broker’s metadata, unless `consistency` is `linearizable`.',
      request: {
        params: topicParams,
        query: z.object({ consistency: lookupConsistency }),
      },
      responses: { 200: jsonResponse('The topic.', topicSchema, etagHeaders) },
      problems: [...TOPIC_MISSING, 'no-leader', 'no-quorum'],
    },
    handle: async (c) => {
      const isLinearizable = c.req.valid('query').consistency === 'linearizable'
      const topic = await findWholeTopic(c.env, c.req.valid('param').topic, isLinearizable)
      c.header('ETag', etagOf(topic))
      return c.json(await describe(c.env, topic), 200)
    },
  }),
  endpoint({
    route: {
      method: 'patch',
      path: '/v1/topics/{topic}',
      operationId: 'updateTopic',
      tags: ['topics'],
      access: 'manage',
      summary: 'Change a topic’s settings or add partitions',
      description:
        'A JSON merge patch: omitted fields are unchanged. `null` is a value for settings that allow it. A `schema` is replaced as a whole.',
      request: {
        params: topicParams,
        headers: ifMatch,
        body: {
          content: { 'application/merge-patch+json': { schema: topicChangeSchema, example: TOPIC_CHANGE } },
          required: true,
        },
      },
      responses: { 200: jsonResponse('Changed.', topicSchema, etagHeaders) },
      problems: [...TOPIC_MISSING, ...INVALID_BODY, 'etag-mismatch', ...TOPIC_CHANGE_CODES],
    },
    handle: async (c) => {
      const { partitions, config } = c.req.valid('json')
      const { topic: name } = c.req.valid('param')
      const condition = await conditionOf(c.env, name, c.req.header('if-match'))
      const topic = await changeTopic(
        c.env,
        name,
        { partitions, config: configChange(config) },
        { condition },
      )
      c.header('ETag', etagOf(topic))
      return c.json(await describe(c.env, topic), 200)
    },
  }),
  endpoint({
    route: {
      method: 'delete',
      path: '/v1/topics/{topic}',
      operationId: 'deleteTopic',
      tags: ['topics'],
      access: 'manage',
      summary: 'Delete a topic and its records',
      description: 'This cannot be undone. A later topic with the same name is a different topic.',
      request: { params: topicParams, headers: ifMatch },
      responses: { 204: { description: 'Deleted. Disk space is reclaimed in the background.' } },
      problems: [...TOPIC_MISSING, 'etag-mismatch', ...UNREACHABLE],
    },
    handle: async (c) => {
      const { topic: name } = c.req.valid('param')
      // Name the topic's id even without If-Match, or a deletion that is delayed could hit a newer topic.
      const { id } = await findTopic(c.env, name, { linearizable: true })
      const ifRevision = requiredRevision('topic', id, c.req.header('if-match'))
      await c.env.direct.topics.delete(name, { topicId: id, ifRevision }, c.env.author)
      return c.body(null, 204)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/topics/{topic}/terms',
      operationId: 'openTerm',
      tags: ['tools'],
      access: 'manage',
      summary: 'Begin a new term at the present end of each partition',
      description:
        'Use it after the topic was set back in time, before clients return. Cursors and ETags of the lost records are then ' +
        'refused, and new records get new names. Recoveries and `synod backup restore` do this by themselves. ' +
        'Without `inherited`, it also needs the grant `operate`.',
      request: { params: topicParams, body: { content: json(newTermSchema, {}), required: false } },
      responses: { 200: jsonResponse('The topic with its terms.', topicSchema, etagHeaders) },
      problems: [...TOPIC_MISSING, ...INVALID_BODY, 'topic-not-restoring', 'replica-behind', ...UNREACHABLE],
    },
    handle: async (c) => {
      const topic = await beginTerm(c.env, c.req.valid('param').topic, c.req.valid('json').inherited)
      c.header('ETag', etagOf(topic))
      return c.json(await describe(c.env, topic), 200)
    },
  }),
]

async function describe({ direct }: RequestContext, topic: Topic): Promise<z.infer<typeof topicSchema>> {
  const partitions = (await direct.topics.describe(topic)).map((state) => ({
    partition: state.partition,
    leader: state.leader?.toString(),
    replicas: state.replicas.map(String),
    inSync: state.inSync?.map(String),
    logStart: state.logStart,
    highWatermark: state.highWatermark,
    sizeBytes: state.sizeBytes,
    hasGaps: state.hasGaps,
    problem: state.problem,
    heldBack: state.heldBack && {
      transaction: state.heldBack.transaction,
      since: timeText(state.heldBack.sinceMs),
      count: state.heldBack.count,
    },
    archive: state.archive,
  }))
  const { name, id, config, createdAtMs, isClosedForSwitch } = topic
  return {
    name,
    id,
    terms: termsJson(topic),
    partitions,
    config,
    createdAt: timeText(createdAtMs),
    commonLeader: direct.namedLeaders.commonLeader(topic)?.toString(),
    isClosedForSwitch,
  }
}

export function termsJson(topic: Topic): z.infer<typeof termsSchema> {
  return allTerms(topic).map(({ id, starts }) => ({ id, starts: [...starts] }))
}

/** The topic and revision that If-Match requires, if any. Errors: 'topic-not-found', 'etag-mismatch'. */
async function conditionOf(context: RequestContext, name: string, header?: string) {
  if (header === undefined) return undefined
  const topic = await findTopic(context, name, { linearizable: requiredTag(header) !== undefined })
  const ifRevision = requiredRevision('topic', topic.id, header)
  return ifRevision === undefined ? undefined : { topicId: topic.id, ifRevision }
}
