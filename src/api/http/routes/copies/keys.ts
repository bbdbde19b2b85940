import { z } from '@hono/zod-openapi'

import { parseTimestamp } from '../../../../base/time/timestamp.ts'
import { KEY_ID, type Key } from '../../../../services/access/keys.ts'
import { auditSuccess, checkRecordable } from '../../../service/audit.ts'
import { endingWork } from '../../../service/owned-work.ts'
import { endpoint, type Endpoint } from '../../api/endpoint.ts'
import { decodePageToken, pageQuery, pageTokenAfter } from '../../api/paging.ts'
import { INVALID_BODY, json, jsonResponse, UNREACHABLE } from '../../api/responses.ts'
import { bounded, givenTime, listSchema } from '../../api/schemas.ts'
import { brokersBehind, keyJson, keySchema } from '../access/keys.ts'
import { ownedWorkJson, ownedWorkSchema } from '../access/owners.ts'

/** The size of a page of exported API keys. It is small enough to be sent back as the body of one restore request. */
const PAGE_BYTES = 48 * 1024
const KEYS_PER_RESTORE_MAX = 1_000

const digest = (length: number, description: string) =>
  z
    .string()
    .length(length)
    .regex(/^[\w-]+$/, 'expected base64url')
    .describe(description)

const keyCopySchema = z
  .strictObject({
    ...keySchema.shape,
    createdAt: givenTime('When the API key was created.').optional(),
    expiresAt: givenTime('When the API key expires.').optional(),
    hash: digest(43, 'The SHA-256 of the secret. Only `anonymous` has none.').optional(),
    scram: z
      .strictObject({ sha256: digest(86, 'For SCRAM-SHA-256.'), sha512: digest(171, 'For SCRAM-SHA-512.') })
      .optional()
      .describe(
        'The verifiers for Kafka’s clients. Their holder can pose as a broker towards this API key’s clients.',
      ),
  })
  .openapi('ApiKeyCopy')
type KeyCopy = z.infer<typeof keyCopySchema>

const restoreSchema = z
  .strictObject({
    items: bounded(z.array(keyCopySchema).max(KEYS_PER_RESTORE_MAX)).describe('The API keys.'),
  })
  .openapi('ApiKeyCopies')

const restoredSchema = z
  .object({
    restored: z.array(z.string()).describe('The ids of the API keys that work again from now on.'),
    existing: z
      .array(z.string())
      .describe('The ids that the cluster already had. These API keys are unchanged.'),
    brokersBehind,
    ended: ownedWorkSchema.optional(),
  })
  .openapi('RestoredApiKeys')

const KEY_COPIES = {
  items: [
    {
      id: 'KijqdREQEUr1',
      name: 'shop',
      grants: ['produce:orders'],
      limits: {},
      hash: 'n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg',
    },
  ],
}

export const KEY_COPY_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/copy/api-keys',
      operationId: 'listApiKeyCopies',
      tags: ['tools'],
      access: 'admin',
      summary: 'Read the API keys with their hashes, for a backup',
      description:
        'Sorted by id. It includes `anonymous` if that entry was changed. The audit log records each request. The items of ' +
        'one page fit into one restore.',
      request: { query: pageQuery.pick({ pageToken: true }) },
      responses: {
        200: jsonResponse('A page of API keys.', listSchema(keyCopySchema).openapi('ApiKeyCopyList')),
      },
      problems: ['invalid-cursor', ...UNREACHABLE],
    },
    handle: async (c) => {
      const { pageToken } = c.req.valid('query')
      const after = pageToken === undefined ? '' : decodePageToken(pageToken, KEY_ID)
      const found = (await c.env.direct.access.currentKeys())
        .filter(({ id, revision }) => id > after && revision > 0)
        .sort((one, other) => (one.id < other.id ? -1 : 1))
      c.env.authorizeAgain(c.env.need)
      const items: KeyCopy[] = []
      let byteCount = 0
      for (const key of found) {
        const copy = keyCopyJson(key)
        byteCount += Buffer.byteLength(JSON.stringify(copy))
        if (byteCount > PAGE_BYTES && items.length > 0) break
        items.push(copy)
      }
      auditSuccess(c.env, {
        operationId: c.env.operationId,
        path: c.env.path,
        changes: new Map([['keyCount', items.length]]),
      })
      c.header('Cache-Control', 'no-store')
      return c.json({ items, nextPageToken: pageTokenAfter(found, items.length, ({ id }) => id) }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/copy/api-keys',
      operationId: 'restoreApiKeys',
      tags: ['tools'],
      access: 'admin',
      summary: 'Restore API keys, so that their secrets work again',
      description:
        'Adds all API keys whose ids are unknown, at once. **That includes keys that were revoked after the backup.** The first ' +
        'API key closes an open cluster. A body can have 64 KiB. If further requests follow, create an admin key for them first.',
      request: { body: { content: json(restoreSchema, KEY_COPIES), required: true } },
      responses: { 200: jsonResponse('Restored.', restoredSchema) },
      problems: [...INVALID_BODY, 'invalid-config', 'upgrade-unfinished', ...UNREACHABLE],
    },
    hidesBody: true,
    handle: async (c) => {
      const { items } = c.req.valid('json')
      const shown = items.map(({ id, name, grants }) => ({ id, name, grants }))
      checkRecordable(shown)
      const [result, ended] = await endingWork(c.env, undefined, () =>
        c.env.direct.access.restoreApiKeys(
          items.map((item) => keyOf(item, c.env.wallMs())),
          c.env.author,
        ),
      )
      const restored = [...result.value]
      c.env.changes?.set(
        'apiKeys',
        shown.filter(({ id }) => restored.includes(id)),
      )
      const existing = items.map(({ id }) => id).filter((id) => !restored.includes(id))
      return c.json(
        {
          restored,
          existing,
          brokersBehind: result.brokersBehind.map(String),
          ended: ended && ownedWorkJson(ended),
        },
        200,
      )
    },
  }),
]

function keyCopyJson(key: Key): KeyCopy {
  return { ...keyJson(key), hash: key.hash || undefined, scram: key.scram }
}

function keyOf({ createdAt, expiresAt, hash = '', ...rest }: KeyCopy, nowMs: number): Omit<Key, 'revision'> {
  const createdAtMs = createdAt === undefined ? nowMs : parseTimestamp(createdAt)!
  return {
    ...rest,
    hash,
    createdAtMs,
    expiresAtMs: expiresAt === undefined ? undefined : parseTimestamp(expiresAt),
  }
}
