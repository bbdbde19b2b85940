import { z } from '@hono/zod-openapi'

import { timeText } from '../../../../base/time/timestamp.ts'
import { webhookGroup } from '../../../../services/groups/port/name.ts'
import { parseSelection } from '../../../../services/log/port/selection.ts'
import {
  isReceiverUrl,
  WEBHOOK_NAME,
  WEBHOOK_NAME_HINT,
  WEBHOOK_SECRET,
  webhookKey,
} from '../../../../services/metadata/port/webhook.ts'
import { SECRET_GRACE_MS, type WebhookInfo } from '../../../../services/webhooks/port/webhooks.ts'
import { checkRecordable } from '../../../service/audit.ts'
import {
  deleteWebhook,
  findWebhookRef,
  putWebhook,
  rotateWebhookSecret,
  visibleWebhooks,
  webhookStatus,
} from '../../../service/groups/webhooks.ts'
import { HEADER_NAME } from '../../../service/produce/record-limits.ts'
import { findPermittedTopic } from '../../../service/topics.ts'
import { endpoint, type Endpoint } from '../../api/endpoint.ts'
import { onlyCreates, onlyCreateShape } from '../../api/etag.ts'
import { CREATE_CODES, GROUP_CODES, groupNameSchema } from '../../api/group-schemas.ts'
import { decodePageToken, pageQuery, pageTokenAfter } from '../../api/paging.ts'
import { integerParameter, topicParams } from '../../api/parameters.ts'
import { INVALID_BODY, json, jsonResponse, TOPIC_MISSING, UNREACHABLE } from '../../api/responses.ts'
import {
  bounded,
  configChange,
  count,
  listSchema,
  ownerSchema,
  selectionSchema,
  time,
  topicNameSchema,
} from '../../api/schemas.ts'
import type { RequestContext } from '../../server/context.ts'
import { groupConfigChangeSchema, definitionJson, definitionShape } from './admin.ts'
import { progressShape } from './status.ts'

const PATH = '/v1/topics/{topic}/webhooks/{webhook}'
const CODES = [...TOPIC_MISSING, 'not-found', 'replica-behind', ...UNREACHABLE] as const
const LIST_CODES = ['invalid-cursor', 'replica-behind', ...UNREACHABLE] as const
/** The page size of a webhook list. It is small, because each webhook's status costs a call to its coordinator. */
const PAGE_LIMIT = { min: 1, max: 100, default: 100 }
const PAGE_KEY = /^[\w.-]+\/[\w.-]+$/
const URL_CHARS_MAX = 1_024
const HEADERS_MAX = { count: 16, chars: 2_048 }
/** Headers that a webhook may not configure. They frame the request or prove its origin, so only the broker sets them. */
const OWN_HEADER =
  /^(?:host|connection|keep-alive|upgrade|expect|te|trailer|transfer-encoding|content-length|__proto__|webhook-.*|record-.*)$/i

const nameSchema = z
  .string()
  .regex(WEBHOOK_NAME, WEBHOOK_NAME_HINT)
  .openapi({ description: 'The name of a webhook.', example: 'shop' })
const params = topicParams.extend({ webhook: nameSchema })
const query = pageQuery.extend({
  topic: topicNameSchema.optional().describe('List only the webhooks of this topic.'),
  limit: integerParameter('The maximum number of items.', PAGE_LIMIT),
})

const urlSchema = z
  .string()
  .describe(
    'Where the records are sent. A public address needs HTTPS, and any other must be in `webhooks.allow`.',
  )
const secretSchema = z
  .string()
  .regex(WEBHOOK_SECRET, 'expected whsec_, followed by 24 to 64 bytes in base64')
  .describe('Signs the requests, as Standard Webhooks prescribe.')

export const webhookSpecSchema = z
  .strictObject({
    url: bounded(urlSchema.max(URL_CHARS_MAX)).refine(
      isReceiverUrl,
      'expected an https:// or http:// URL without a user or a password; put credentials into headers',
    ),
    headers: z
      .record(z.string(), z.string())
      .refine(
        (headers) =>
          Object.entries(headers).every(([name, value]) => HEADER_NAME.test(name) && /^[ -~]*$/.test(value)),
        'expected valid header names, and values in printable ASCII',
      )
      .refine(
        (headers) => !Object.keys(headers).some((name) => OWN_HEADER.test(name)),
        'the broker itself sets Host, Content-Length, Webhook-*, Record-* and the headers of the connection',
      )
      .refine(
        (headers) =>
          Object.keys(headers).length <= HEADERS_MAX.count &&
          Object.entries(headers).flat().join('').length <= HEADERS_MAX.chars,
        `expected at most ${HEADERS_MAX.count} headers with ${HEADERS_MAX.chars} characters in all`,
      )
      .optional()
      .describe(
        'Sent with every request, such as `Authorization`. Their values are never returned. Default: none.',
      ),
    secret: secretSchema.optional().describe('Default: a random one, or the one that the webhook has.'),
    from: z
      .string()
      .optional()
      .describe(
        'Where a new webhook starts: `latest` (the default), `earliest`, or any other start position of a read.',
      ),
    selection: selectionSchema.optional(),
    config: groupConfigChangeSchema.optional(),
  })
  .openapi('WebhookSpec')

const webhookSchema = z
  .object({
    name: nameSchema,
    topic: topicNameSchema,
    url: urlSchema,
    headerNames: z.array(z.string()).describe('The names of its own headers.'),
    group: groupNameSchema.describe('Its consumer group. Pause, resume, seek and replay work through that.'),
    owner: ownerSchema,
    problem: z
      .string()
      .optional()
      .describe('Present if it is stopped, for example because its owner was revoked.'),
    createdAt: time('When it was created.'),
    secret: secretSchema
      .optional()
      .describe('Present only once: when the webhook is created, and after a rotation.'),
    formerSecretsUntil: time('Present while former secrets also sign.').optional(),
    verdict: progressShape.verdict,
    selection: definitionShape.selection,
    config: definitionShape.config.optional(),
    paused: definitionShape.paused.optional(),
    lag: progressShape.lag.optional(),
    parked: progressShape.parked.optional(),
    failure: z.string().optional().describe('Why most of its unfinished records have failed.'),
  })
  .openapi('Webhook', {
    description: 'The fields from `selection` on are omitted if its group is unavailable.',
  })
const listResponse = {
  200: jsonResponse('A page of webhooks.', listSchema(webhookSchema).openapi('WebhookList')),
}

const rotationSchema = z
  .strictObject({
    secret: secretSchema.optional().describe('Default: a random one.'),
    graceMs: count('How long the former secrets also sign. Default: 24 hours. Use 0 after a leak.', {
      max: 30 * SECRET_GRACE_MS,
    }).optional(),
  })
  .openapi('WebhookRotation')

const testSchema = z
  .object({
    delivered: z.boolean().describe('The receiver has responded with a status of 2xx.'),
    status: count('The status of the response. Omitted if there was none.').optional(),
    reason: z.string().optional().describe('Why the request counts as failed.'),
    durationMs: count('How long the request took.'),
  })
  .openapi('WebhookTest')

export const WEBHOOK_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'put',
      path: PATH,
      operationId: 'putWebhook',
      tags: ['webhooks'],
      access: 'send-out',
      summary: 'Create or replace a webhook',
      description:
        'The brokers send each record to `url`, signed, and at least once. A webhook that exists keeps its secret, its position and the ' +
        'omitted settings of `config`. A new one has `order: key`, `timeoutMs: 15000`, `maxConcurrency: 8` and `maxAttempts: 15`.',
      request: {
        params,
        headers: z.object(onlyCreateShape),
        body: { content: json(webhookSpecSchema, { url: 'http://localhost:3000/orders' }), required: true },
      },
      responses: {
        200: jsonResponse('Replaced.', webhookSchema),
        201: jsonResponse('Created. Store `secret` now.', webhookSchema),
      },
      problems: [
        ...GROUP_CODES,
        ...INVALID_BODY,
        ...CREATE_CODES,
        'invalid-config',
        'not-found',
        'already-exists',
      ],
    },
    hidesBody: true,
    handle: async (c) => {
      const { url, headers = {}, secret: given, ...fields } = c.req.valid('json')
      // Write only the URL's origin to the audit log, because the path of a webhook URL is often a secret.
      const audited = { origin: new URL(url).origin, headerNames: Object.keys(headers), ...fields }
      checkRecordable(audited)
      for (const [name, value] of Object.entries(audited)) c.env.changes?.set(name, value)
      const selection = parseSelection(fields.selection ?? {}, 'invalid-field')
      const ref = await findWebhookRef(c.env, c.req.valid('param'))
      const config = configChange(fields.config)
      const change = { url, headers, secret: given, from: fields.from, selection, config }
      const secret = await putWebhook(c.env, ref, {
        ...change,
        onlyCreates: onlyCreates(c.req.valid('header')),
      })
      const body = { ...(await webhookJson(c.env, c.env.direct.webhooks.get(ref))), secret }
      return secret === undefined ? c.json(body, 200) : c.json(body, 201)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: PATH,
      operationId: 'getWebhook',
      tags: ['webhooks'],
      access: 'manage',
      summary: 'Show a webhook and its state',
      description:
        '`verdict` says whether it needs attention. Its secret and the values of its headers are never shown.',
      request: { params },
      responses: { 200: jsonResponse('The webhook.', webhookSchema) },
      problems: CODES,
    },
    handle: async (c) => {
      const ref = await findWebhookRef(c.env, c.req.valid('param'))
      return c.json(await webhookJson(c.env, c.env.direct.webhooks.get(ref)), 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/webhooks',
      operationId: 'listWebhooks',
      tags: ['webhooks'],
      access: 'credentials',
      summary: 'List the webhooks',
      description: 'Lists those of the topics that the caller may manage, sorted by topic, then by name.',
      request: { query },
      responses: listResponse,
      problems: [...TOPIC_MISSING, ...LIST_CODES],
    },
    handle: async (c) => {
      const { topic } = c.req.valid('query')
      if (topic === undefined) await c.env.direct.topics.catchUp()
      else await findPermittedTopic(c.env, 'manage', topic, { linearizable: true })
      return c.json(await list(c.env, c.req.valid('query')), 200)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: `${PATH}/test`,
      operationId: 'testWebhook',
      tags: ['webhooks'],
      access: 'send-out',
      summary: 'Send a test request to the receiver of a webhook',
      description:
        'The request is signed like any other, has `ce-type: synod.test`, and carries no record. Its outcome changes nothing.',
      request: { params },
      responses: { 200: jsonResponse('How the request has ended, also if it failed.', testSchema) },
      problems: CODES,
    },
    handle: async (c) => {
      const ref = await findWebhookRef(c.env, c.req.valid('param'))
      const { status, failure: reason, durationMs } = await c.env.direct.webhooks.test(ref)
      return c.json({ delivered: reason === undefined, status, reason, durationMs }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: `${PATH}/rotate`,
      operationId: 'rotateWebhookSecret',
      tags: ['webhooks'],
      access: 'send-out',
      summary: 'Give a webhook a new secret',
      description:
        'For `graceMs`, each request also has a signature of each former secret, of which there are at most four.',
      request: { params, body: { content: json(rotationSchema, { graceMs: 3_600_000 }), required: false } },
      responses: { 200: jsonResponse('Rotated. Store `secret` now.', webhookSchema) },
      problems: [...CODES, ...INVALID_BODY, 'upgrade-unfinished'],
    },
    hidesBody: true,
    handle: async (c) => {
      const rotation = c.req.valid('json')
      c.env.changes?.set('graceMs', rotation.graceMs ?? SECRET_GRACE_MS)
      const ref = await findWebhookRef(c.env, c.req.valid('param'))
      const secret = await rotateWebhookSecret(c.env, ref, rotation)
      return c.json({ ...(await webhookJson(c.env, c.env.direct.webhooks.get(ref))), secret }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'delete',
      path: PATH,
      operationId: 'deleteWebhook',
      tags: ['webhooks'],
      access: 'manage',
      summary: 'Delete a webhook and its consumer group',
      description: 'Running requests are cancelled. The topic keeps its records.',
      request: { params },
      responses: { 204: { description: 'Deleted.' } },
      problems: [...CODES, 'not-enough-in-sync'],
    },
    handle: async (c) => {
      await deleteWebhook(c.env, await findWebhookRef(c.env, c.req.valid('param')))
      return c.body(null, 204)
    },
  }),
]

async function list(
  context: RequestContext,
  { topic, limit = PAGE_LIMIT.default, pageToken }: z.infer<typeof query>,
) {
  const after = pageToken === undefined ? '' : decodePageToken(pageToken, PAGE_KEY)
  const found = visibleWebhooks(context, topic, after, limit)
  const items = await Promise.all(found.slice(0, limit).map((webhook) => webhookJson(context, webhook)))
  return { items, nextPageToken: pageTokenAfter(found, limit, webhookKey) }
}

async function webhookJson(
  context: RequestContext,
  webhook: WebhookInfo,
): Promise<z.infer<typeof webhookSchema>> {
  const { name, topic, url, owner, formerSecretsUntilMs: untilMs } = webhook
  const { verdict, group, failure } = await webhookStatus(context, webhook)
  const { selection, config, paused } = group === undefined ? {} : definitionJson(topic, group)
  return {
    name,
    topic,
    url,
    headerNames: [...webhook.headerNames],
    group: webhookGroup(name),
    owner: owner.id,
    problem: webhook.whyStopped,
    createdAt: timeText(webhook.createdAtMs),
    formerSecretsUntil: untilMs === undefined ? undefined : timeText(untilMs),
    verdict,
    selection,
    config,
    paused,
    lag: group?.lag,
    parked: group?.parked,
    failure,
  }
}
