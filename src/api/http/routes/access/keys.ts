import { z } from '@hono/zod-openapi'

import { SynodError } from '../../../../base/errors.ts'
import { parseTimestamp, timeText } from '../../../../base/time/timestamp.ts'
import { GRANT, GRANT_HINT, GRANTS_MAX } from '../../../../services/access/grants.ts'
import { BLOCKED_MAX } from '../../../../services/access/issuers.ts'
import { KEY_ID, type Key } from '../../../../services/access/keys.ts'
import type { Propagated } from '../../../../services/access/port.ts'
import { ANONYMOUS, KEY_NAME, type Limits } from '../../../../services/access/principal.ts'
import { endingWork } from '../../../service/owned-work.ts'
import { endpoint, type Endpoint } from '../../api/endpoint.ts'
import { conditionalHeaders, etagOf, requiredRevision } from '../../api/etag.ts'
import { decodePageToken, LIST_LIMIT, pageQuery, pageTokenAfter } from '../../api/paging.ts'
import { INVALID_BODY, json, jsonResponse, UNREACHABLE } from '../../api/responses.ts'
import { bounded, brokerIdSchema, count, givenTime, listSchema, time } from '../../api/schemas.ts'
import { ownedWorkJson, ownedWorkSchema } from './owners.ts'

export function grantsSchema(description: string) {
  const grant = z.string().regex(GRANT, GRANT_HINT.replace(/^A/, 'a').slice(0, -1))
  return bounded(z.array(grant).max(GRANTS_MAX)).openapi({ description, example: ['read:orders-*'] })
}

const LIMIT_TEXTS: Readonly<Record<keyof Limits, string>> = {
  requestsPerSecond: 'Requests per second, at each broker.',
  produceBytesPerSecond: 'Produced bytes per second, at each broker.',
  readBytesPerSecond: 'Read bytes per second, at each broker.',
  streams: 'Open WebSockets, streams and ingests, at each broker.',
  partitions: 'Partitions that the principal has created, in all existing topics.',
}

function limitsShape<Value extends z.ZodType>(value: (limit: z.ZodNumber) => Value) {
  const fields = Object.entries(LIMIT_TEXTS).map(([name, text]) => [name, value(count(text, { min: 1 }))])
  return Object.fromEntries(fields) as Record<keyof Limits, Value>
}

export const limitsSchema = z
  .strictObject(limitsShape((limit) => limit.optional()))
  .openapi('Limits', { description: 'An omitted limit means unlimited.' })

export const subjectLimitsSchema = z
  .strictObject(limitsSchema.omit({ partitions: true }).shape)
  .openapi('TokenLimits', {
    description:
      'The limits of the token’s `subject`, which all its tokens share. An omitted limit is a quarter of the API key’s, and none exceeds the key’s.',
  })

export const subjectSchema = z.string().regex(/^[!-~]{1,128}$/)

/** A restore must be able to send a whole API key in one body of 64 KiB. */
const BLOCKED_BYTES_MAX = 40_000

function blockedSchema(description: string) {
  const fits = (subjects: string[]) => JSON.stringify(subjects).length <= BLOCKED_BYTES_MAX
  return bounded(z.array(subjectSchema).max(BLOCKED_MAX))
    .refine(
      fits,
      `expected at most ${BLOCKED_BYTES_MAX} bytes; remove the subjects whose tokens have expired`,
    )
    .optional()
    .describe(description)
}

const limitsChangeSchema = z
  .strictObject(limitsShape((limit) => limit.nullable().optional()))
  .openapi('LimitsChange', { description: 'Omitted limits are unchanged. `null` removes a limit.' })

export const brokersBehind = z
  .array(brokerIdSchema('The id of a broker.'))
  .describe('The change holds at all brokers except these, which are down or did not confirm it in time.')

const keyId = z.string().regex(KEY_ID, 'expected the 12 characters after synod_key_, or anonymous').openapi({
  description: 'The 12 characters after `synod_key_`, or `anonymous` for callers without credentials.',
  example: 'KijqdREQEUr1',
})
const keyParams = z.object({ apiKey: keyId })
const name = z.string().regex(KEY_NAME).describe('A label for people. It need not be unique.')
const grants = grantsSchema('What the API key allows.')
const blocked = blockedSchema('The subjects whose tokens are rejected.')

export const keySchema = z
  .object({
    id: keyId,
    name,
    grants,
    limits: limitsSchema,
    blocked,
    createdAt: time('When the API key was created.').optional(),
    expiresAt: time('When the API key expires.').optional(),
  })
  .openapi('ApiKey')
const usedKeySchema = z
  .object({
    ...keySchema.shape,
    lastUsedAt: time(
      'When the API key or one of its tokens was last used, to within a second. Brokers forget it when they restart.',
    ).optional(),
  })
  .openapi('ApiKeyDetails')
const changedKeySchema = z
  .object({ ...keySchema.shape, brokersBehind, ended: ownedWorkSchema.optional() })
  .openapi('ChangedApiKey')
const createdKeySchema = z
  .object({
    ...changedKeySchema.shape,
    secret: z
      .string()
      .describe('What a caller sends as `Authorization: Bearer`. It is shown only this once.'),
  })
  .openapi('CreatedApiKey')

const keySpecSchema = z
  .strictObject({
    name,
    grants,
    limits: limitsSchema.optional(),
    blocked,
    expiresAt: givenTime('When the API key expires. Default: never.').optional(),
  })
  .openapi('ApiKeySpec')
const keyChangeSchema = z
  .strictObject({
    name: name.optional(),
    grants: grantsSchema('Replaces all grants.').optional(),
    limits: limitsChangeSchema.optional(),
    blocked: blockedSchema('Replaces the list of subjects whose tokens are rejected.'),
    expiresAt: givenTime('When the API key expires. `null` means never.').nullable().optional(),
  })
  .openapi('ApiKeyChange')

const { etagHeaders, ifMatch } = conditionalHeaders('key')
const CHANGE_CODES = ['invalid-config', 'upgrade-unfinished', ...UNREACHABLE] as const
const KEY_SPEC = { name: 'shop', grants: ['produce:orders', 'read:stock-*'] }
const KEY_CHANGE = { grants: ['produce:orders'] }

export const KEY_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'post',
      path: '/v1/api-keys',
      operationId: 'createApiKey',
      tags: ['access'],
      access: 'admin',
      summary: 'Create an API key',
      description:
        'Once the first API key exists, every request needs credentials, and `ended` lists the work of anonymous callers that this stops. The cluster stores only a hash of the secret.',
      request: { body: { content: json(keySpecSchema, KEY_SPEC), required: true } },
      responses: { 201: jsonResponse('Created.', createdKeySchema, etagHeaders) },
      problems: [...INVALID_BODY, ...CHANGE_CODES],
    },
    handle: async (c) => {
      const { expiresAt, limits = {}, ...spec } = c.req.valid('json')
      const expiresAtMs = expiresAt === undefined ? undefined : parseTimestamp(expiresAt)
      const [created, ended] = await endingWork(c.env, undefined, () =>
        c.env.direct.access.createApiKey({ ...spec, limits, expiresAtMs }, c.env.author),
      )
      c.env.changes?.set('apiKeyId', created.value.id)
      c.header('ETag', etagOf(created.value))
      return c.json(
        { secret: created.text, ...changedKeyJson(created), ended: ended && ownedWorkJson(ended) },
        201,
      )
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/api-keys',
      operationId: 'listApiKeys',
      tags: ['access'],
      access: 'admin',
      summary: 'List the API keys, without their secrets',
      description: 'The entry `anonymous` comes first. The API keys follow, sorted by id.',
      request: { query: pageQuery },
      responses: { 200: jsonResponse('A page of API keys.', listSchema(keySchema).openapi('ApiKeyList')) },
      problems: ['invalid-cursor'],
    },
    handle: (c) => {
      const { limit = LIST_LIMIT.default, pageToken } = c.req.valid('query')
      const after = pageToken === undefined ? undefined : decodePageToken(pageToken, KEY_ID)
      const isNext = ({ id }: Key) =>
        after === undefined || (id !== ANONYMOUS && (after === ANONYMOUS || id > after))
      const found = c.env.direct.access.keys().filter(isNext)
      const nextPageToken = pageTokenAfter(found, limit, ({ id }) => id)
      return c.json({ items: found.slice(0, limit).map(keyJson), nextPageToken }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/api-keys/{apiKey}',
      operationId: 'getApiKey',
      tags: ['access'],
      access: 'admin',
      summary: 'Show an API key, without its secret',
      description:
        '`lastUsedAt` covers all brokers that respond. The rest is the view of the responding broker.',
      request: { params: keyParams },
      responses: { 200: jsonResponse('The API key.', usedKeySchema, etagHeaders) },
      problems: ['not-found'],
    },
    handle: async (c) => {
      const { apiKey: id } = c.req.valid('param')
      const key = c.env.direct.access.key(id)
      if (key === undefined)
        throw new SynodError('not-found', `There is no API key ${id}.`, {
          hint: 'List the API keys with GET /v1/api-keys.',
        })
      c.header('ETag', etagOf(key))
      const usedAtMs = await c.env.direct.access.lastUsedAtMs(id)
      return c.json(
        { ...keyJson(key), lastUsedAt: usedAtMs === undefined ? undefined : timeText(usedAtMs) },
        200,
      )
    },
  }),
  endpoint({
    route: {
      method: 'patch',
      path: '/v1/api-keys/{apiKey}',
      operationId: 'updateApiKey',
      tags: ['access'],
      access: 'admin',
      summary: 'Change the grants, limits, blocked subjects, name or expiry of an API key',
      description:
        'A JSON merge patch: omitted fields are unchanged. The change also applies to the API key’s tokens and open ' +
        'connections. Give `anonymous` read or produce grants to make topics public.',
      request: {
        params: keyParams,
        headers: ifMatch,
        body: {
          content: { 'application/merge-patch+json': { schema: keyChangeSchema, example: KEY_CHANGE } },
          required: true,
        },
      },
      responses: { 200: jsonResponse('Changed.', changedKeySchema, etagHeaders) },
      problems: ['not-found', 'etag-mismatch', ...INVALID_BODY, ...CHANGE_CODES],
    },
    handle: async (c) => {
      const { apiKey: id } = c.req.valid('param')
      const { expiresAt, ...change } = c.req.valid('json')
      const expiresAtMs = typeof expiresAt === 'string' ? parseTimestamp(expiresAt) : expiresAt
      const ifRevision = requiredRevision('key', id, c.req.header('if-match'))
      const by = c.env.author
      const owner = id === ANONYMOUS ? id : `api-key:${id}`
      const changesRights = (change.grants ?? change.blocked) !== undefined || typeof expiresAtMs === 'number'
      const [altered, ended] = await endingWork(c.env, changesRights ? owner : undefined, () =>
        c.env.direct.access.alterApiKey(id, { ...change, expiresAtMs }, ifRevision, by),
      )
      c.header('ETag', etagOf(altered.value))
      return c.json({ ...changedKeyJson(altered), ended: ended && ownedWorkJson(ended) }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'delete',
      path: '/v1/api-keys/{apiKey}',
      operationId: 'revokeApiKey',
      tags: ['access'],
      access: 'admin',
      summary: 'Revoke an API key and its tokens',
      description:
        'Responds when all live brokers reject the API key and have ended its open connections. This cannot be undone. `ended` lists the transactions that it aborts, and the schedules and webhooks that it stops.',
      request: { params: keyParams, headers: ifMatch },
      responses: { 200: jsonResponse('Revoked.', changedKeySchema) },
      problems: ['not-found', 'etag-mismatch', ...CHANGE_CODES],
    },
    handle: async (c) => {
      const { apiKey: id } = c.req.valid('param')
      const ifRevision = requiredRevision('key', id, c.req.header('if-match'))
      const [revoked, ended] = await endingWork(c.env, `api-key:${id}`, () =>
        c.env.direct.access.revokeApiKey(id, ifRevision, c.env.author),
      )
      c.env.changes?.set('name', revoked.value.name).set('brokersBehind', revoked.brokersBehind)
      return c.json({ ...changedKeyJson(revoked), ended: ended && ownedWorkJson(ended) }, 200)
    },
  }),
]

export function keyJson({ id, name, grants, limits, blocked = [], createdAtMs, expiresAtMs }: Key) {
  const createdAt = id === ANONYMOUS ? undefined : timeText(createdAtMs)
  const expiresAt = expiresAtMs === undefined ? undefined : timeText(expiresAtMs)
  return {
    id,
    name,
    grants: [...grants],
    limits,
    ...(blocked.length > 0 && { blocked: [...blocked] }),
    createdAt,
    expiresAt,
  }
}

function changedKeyJson({ value, brokersBehind }: Propagated<Key>) {
  return { ...keyJson(value), brokersBehind: brokersBehind.map(String) }
}
