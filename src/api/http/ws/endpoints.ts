import { z } from '@hono/zod-openapi'

import { sh } from '../../../base/codec/shell-word.ts'
import { SynodError } from '../../../base/errors.ts'
import { hintUrl, type Caller } from '../../service/caller.ts'
import { endpoint, type Endpoint, type Route } from '../api/endpoint.ts'
import { groupModeSchema, groupNameSchema, memberNameSchema } from '../api/group-schemas.ts'
import { followShape, integerParameter, readAfter, ticket, topicParams } from '../api/parameters.ts'
import { PARTITION_MISSING, READ_CODES, redirectResponse, startHeaders } from '../api/responses.ts'
import { FRAME_LIMIT_BYTES_MIN, SERVER_FRAME_BYTES_MAX } from './socket/frame-size.ts'

export const SUBSCRIBE_ROUTE = {
  method: 'get',
  path: '/v1/topics/{topic}/subscribe',
  operationId: 'subscribeTopic',
  tags: ['records'],
  access: 'read-keys',
  summary: 'Subscribe over WebSocket: each text frame is one record as JSON',
  description:
    'A plain GET returns 426. The broker sends only as fast as the subscriber reads, and disconnects a ' +
    'subscriber that reads nothing for two minutes. If the subscription fails, its last frame is a problem. ' +
    'At `until`, or after the last record of a closed topic, the socket closes with code 1000 and an `EndReason`.',
  request: {
    params: topicParams,
    headers: readAfter,
    query: z.object({
      ...followShape,
      ticket,
      batch: integerParameter('Send arrays of up to this many records per frame.', {
        min: 1,
        max: 1_000,
      }),
      maxBytes: integerParameter(
        'The maximum frame size. A larger record is replaced by a reference: its position, `omitted: true`, the ' +
          '`size` of its value, and the `href` to fetch it from.',
        { min: FRAME_LIMIT_BYTES_MIN, max: SERVER_FRAME_BYTES_MAX },
      ),
      values: z.enum(['only']).optional().describe('`only` sends the values without metadata.'),
      group: groupNameSchema.optional().openapi({
        param: {
          description:
            'Shares the records with the other subscribers of this consumer group. A record is acknowledged when the ' +
            'client has received it. A new group starts at `from`, by default at the earliest record.',
        },
      }),
      mode: groupModeSchema
        .optional()
        .openapi({ param: { description: 'The mode of the group. Default for a new group: ordered.' } }),
      member: memberNameSchema.optional().openapi({
        param: {
          description: 'A member with a name keeps its partitions for one lease after it disconnects.',
        },
      }),
    }),
  },
  responses: {
    101: { description: 'The connection is upgraded to WebSocket.', headers: startHeaders },
    307: redirectResponse,
  },
  problems: [
    ...PARTITION_MISSING,
    'upgrade-required',
    ...READ_CODES,
    'group-not-found',
    'group-config-differs',
    'too-many-groups',
    'topic-restoring',
  ],
} satisfies Route

export const SESSION_ROUTE = {
  method: 'get',
  path: '/v1/ws',
  operationId: 'openSession',
  tags: ['records'],
  access: 'anyone',
  summary: 'Open a WebSocket session: many subscriptions and produces on one socket',
  description:
    'A plain GET returns 426. `GET /asyncapi.json` describes the frames. The subprotocol is `synod.v1.json` ' +
    '(the default) or `synod.v1.bin`. A session that opens without credentials can send them in an `auth` frame.',
  request: { query: z.object({ ticket }) },
  responses: { 101: { description: 'The connection is upgraded to WebSocket.' } },
  problems: ['upgrade-required'],
} satisfies Route

/** The WebSocket routes. These handlers only reject plain HTTP requests; real upgrades go to subscribe.ts. */
export const WEBSOCKET_ENDPOINTS: readonly Endpoint[] = [
  endpoint({ route: SUBSCRIBE_ROUTE, handle: (c) => requireUpgrade(c.env, '?from=earliest') }),
  endpoint({ route: SESSION_ROUTE, handle: (c) => requireUpgrade(c.env, '') }),
]

function requireUpgrade(caller: Caller, search: string): never {
  throw new SynodError('upgrade-required', 'This is a WebSocket endpoint, but the request is plain HTTP.', {
    hint: sh`wscat -c ${hintUrl(caller).replace('http', 'ws') + caller.path + search}`,
  })
}
