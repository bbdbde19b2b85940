// The operations that exist only for `synod apply`.
import { z } from '@hono/zod-openapi'

import { INVENTORY_NAME, INVENTORY_NAME_HINT } from '../../../services/metadata/port/inventory.ts'
import { checkReceiver, checkTopicSpec, roomAround, visibleInventories } from '../../service/apply.ts'
import { checkGroupStart } from '../../service/groups/lookup.ts'
import { findTopic } from '../../service/topics.ts'
import { rejectInternalTopic } from '../../../base/errors.ts'
import { PARTITIONS_PER_TOPIC_MAX, TOPIC_NAME } from '../../../base/topic.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { groupParams, POSITION_CODES } from '../api/group-schemas.ts'
import { decodePageToken, pageQuery, pageTokenOf } from '../api/paging.ts'
import { topicParams } from '../api/parameters.ts'
import { INVALID_BODY, json, jsonResponse, TOPIC_MISSING, UNREACHABLE } from '../api/responses.ts'
import { configChange, count, listSchema } from '../api/schemas.ts'
import { webhookSpecSchema } from './groups/webhooks.ts'
import { TOPIC_CHANGE_CODES, topicSpecSchema } from './topics.ts'

const PAGE_BYTES = 256 * 1024

const inventorySchema = z
  .strictObject({
    name: z
      .string()
      .regex(INVENTORY_NAME, INVENTORY_NAME_HINT)
      .describe('Tells the files of a cluster apart.'),
    paths: z
      .array(z.string().regex(/^[!-~]+$/))
      .readonly()
      .describe('The entries and fields that the file has declared.'),
  })
  .openapi('Inventory')
const scopedSchema = z
  .object({
    topic: z.string().describe('Empty for the API keys and issuers.'),
    inventories: z.array(inventorySchema).readonly().describe('One for each file.'),
  })
  .openapi('ScopedInventories')
const startSchema = z
  .strictObject({
    from: z.string().describe('Where the group would start.'),
    partitions: z
      .int()
      .min(1)
      .max(PARTITIONS_PER_TOPIC_MAX)
      .describe('How many partitions the topic will have by then.'),
  })
  .openapi('PlannedStart')
const roomSchema = z
  .object({
    groups: count('Further groups of the topic, including those of webhooks.'),
    partitions: count('Further partitions in the cluster.').optional(),
    schemaBytes: count('Further memory for the schemas of all topics.').optional(),
    webhooks: count('Further webhooks in the cluster.').optional(),
    ownWebhooks: count('Further webhooks that the caller can own.').optional(),
    ownWebhookNames: z
      .array(z.string())
      .optional()
      .describe('The webhooks of the topic that already count as its own.'),
  })
  .openapi('Room')

const SAVING = {
  method: 'post',
  description: 'Replaces the inventory with this name. One without paths is deleted.',
  responses: { 204: { description: 'Stored.' } },
} as const
const SAVING_CODES = [...INVALID_BODY, 'invalid-config', 'upgrade-unfinished', ...UNREACHABLE] as const
const CHECKING = {
  method: 'post',
  isAudited: false,
  description: 'Changes nothing. The topic need not exist yet.',
  responses: { 204: { description: 'The broker has found no fault.' } },
} as const
const inventoryBody = (path: string) => ({
  content: json(inventorySchema, { name: 'synod', paths: [path] }),
  required: true,
})

export const APPLY_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/inventories',
      operationId: 'listInventories',
      tags: ['tools'],
      access: 'credentials',
      summary: 'List what the files of `synod apply` have declared',
      description:
        'For the topics that the caller may manage, and for an administrator also the API keys and issuers.',
      request: { query: pageQuery.pick({ pageToken: true }) },
      responses: {
        200: jsonResponse('A page of inventories.', listSchema(scopedSchema).openapi('InventoryList')),
      },
      problems: ['invalid-cursor', 'replica-behind', ...UNREACHABLE],
    },
    handle: async (c) => {
      const { pageToken } = c.req.valid('query')
      const found = await visibleInventories(
        c.env,
        pageToken === undefined ? '' : decodePageToken(pageToken, TOPIC_NAME),
      )
      let [count, bytes] = [0, 0]
      while (count < found.length && bytes < PAGE_BYTES) bytes += found[count++]!.bytes
      c.env.meter.pay('readBytesPerSecond', bytes)
      const items = found.slice(0, count).map(({ topic, inventories }) => ({ topic, inventories }))
      return c.json({ items, nextPageToken: found[count] && pageTokenOf(found[count]!.topic) }, 200)
    },
  }),
  endpoint({
    route: {
      ...SAVING,
      path: '/v1/inventories',
      operationId: 'saveAccessInventory',
      tags: ['tools'],
      access: 'admin',
      summary: 'Store which API keys and issuers a file declares',
      request: { body: inventoryBody('issuer/corp') },
      problems: SAVING_CODES,
    },
    hidesBody: true,
    handle: async (c) => {
      await c.env.direct.inventories.put(undefined, c.req.valid('json'), c.env.author)
      return c.body(null, 204)
    },
  }),
  endpoint({
    route: {
      ...SAVING,
      path: '/v1/topics/{topic}/inventories',
      operationId: 'saveTopicInventory',
      tags: ['tools'],
      access: 'manage',
      summary: 'Store what a file declares for a topic',
      request: { params: topicParams, body: inventoryBody('group/mailer') },
      problems: [...TOPIC_MISSING, ...SAVING_CODES],
    },
    hidesBody: true,
    handle: async (c) => {
      const { topic: name } = c.req.valid('param')
      rejectInternalTopic(name)
      const topic = await findTopic(c.env, name, { linearizable: true })
      await c.env.direct.inventories.put(topic, c.req.valid('json'), c.env.author)
      return c.body(null, 204)
    },
  }),
  endpoint({
    route: {
      ...CHECKING,
      path: '/v1/topics/{topic}/check',
      operationId: 'checkTopic',
      tags: ['tools'],
      access: 'manage',
      summary: 'Check whether a topic could get these settings',
      request: {
        params: topicParams,
        body: { content: json(topicSpecSchema, { config: { maxLagMs: 5_000 } }), required: true },
      },
      problems: [...TOPIC_MISSING, ...INVALID_BODY, 'topic-config-differs', ...TOPIC_CHANGE_CODES],
    },
    handle: async (c) => {
      const { partitions, replicationFactor, config } = c.req.valid('json')
      await checkTopicSpec(c.env, c.req.valid('param').topic, {
        partitions,
        replicationFactor,
        config: configChange(config),
      })
      return c.body(null, 204)
    },
  }),
  endpoint({
    route: {
      ...CHECKING,
      path: '/v1/topics/{topic}/check-webhook',
      operationId: 'checkWebhook',
      tags: ['tools'],
      access: 'send-out',
      summary: 'Check the URL and the headers of a webhook',
      request: {
        params: topicParams,
        body: { content: json(webhookSpecSchema, { url: 'http://localhost:3000/orders' }), required: true },
      },
      problems: INVALID_BODY,
    },
    hidesBody: true,
    handle: async (c) => {
      await checkReceiver(c.env, c.req.valid('json').url)
      return c.body(null, 204)
    },
  }),
  endpoint({
    route: {
      ...CHECKING,
      path: '/v1/topics/{topic}/groups/{group}/check-start',
      operationId: 'checkGroupStart',
      tags: ['tools'],
      access: 'create-group',
      summary: 'Check whether a new group could start at a position',
      description: 'Changes nothing.',
      request: {
        params: groupParams,
        body: { content: json(startSchema, { from: '0@0', partitions: 3 }), required: true },
      },
      problems: [...TOPIC_MISSING, ...INVALID_BODY, ...POSITION_CODES, ...UNREACHABLE],
    },
    handle: async (c) => {
      const { from, partitions } = c.req.valid('json')
      await checkGroupStart(c.env, c.req.valid('param'), from, partitions)
      return c.body(null, 204)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/room',
      operationId: 'getRoom',
      tags: ['tools'],
      access: 'see-topic',
      summary: 'Show what is left of the limits for a topic, its groups and its webhooks',
      description: 'The topic need not exist yet. Without `manage`, the response has only `groups`.',
      request: { params: topicParams },
      responses: { 200: jsonResponse('What is left of each limit.', roomSchema) },
      problems: ['replica-behind', ...UNREACHABLE],
    },
    handle: async (c) => c.json(await roomAround(c.env, c.req.valid('param').topic), 200),
  }),
]
