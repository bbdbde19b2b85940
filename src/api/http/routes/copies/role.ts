import { z } from '@hono/zod-openapi'

import { STANDBY_STATE } from '../../../../services/metadata/port/role.ts'
import { changeRole } from '../../../service/topics.ts'
import { endpoint, type Endpoint } from '../../api/endpoint.ts'
import { INVALID_BODY, json, jsonResponse, UNREACHABLE } from '../../api/responses.ts'
import { bounded, count } from '../../api/schemas.ts'

const standbySchema = z
  .strictObject(STANDBY_STATE.shape)
  .openapi('Standby', { description: 'Present while the cluster is a standby.' })

const roleSchema = z
  .strictObject({
    revision: count(
      'Grows with each change. A change that gives another one than the present fails.',
    ).optional(),
    standby: standbySchema.optional(),
    closedTopics: bounded(z.array(z.string().regex(/^[\w.-]{0,249}\*?$/)).max(100))
      .readonly()
      .optional()
      .describe(
        'During a planned switch: the patterns of the topics that take no records, whatever their settings say.',
      ),
  })
  .openapi('ClusterRole')

export const ROLE_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/copy/role',
      operationId: 'getRole',
      tags: ['tools'],
      access: 'observe',
      summary: 'Show whether the cluster is a standby, or is closed for a switch',
      description: 'Linearizable.',
      responses: { 200: jsonResponse('The role.', roleSchema) },
      problems: ['replica-behind', ...UNREACHABLE],
    },
    handle: async (c) => {
      await c.env.direct.topics.catchUp()
      return c.json(c.env.direct.topics.role(), 200)
    },
  }),
  endpoint({
    route: {
      method: 'put',
      path: '/v1/copy/role',
      operationId: 'setRole',
      tags: ['tools'],
      access: 'admin',
      summary: 'Replace the role of the cluster',
      description: 'An empty object ends the standby role, and opens the topics that a switch has closed.',
      request: { body: { content: json(roleSchema, {}), required: true } },
      responses: { 204: { description: 'Stored.' } },
      problems: [...INVALID_BODY, 'etag-mismatch', 'upgrade-unfinished', ...UNREACHABLE],
    },
    handle: async (c) => {
      await changeRole(c.env, c.req.valid('json'))
      return c.body(null, 204)
    },
  }),
]
