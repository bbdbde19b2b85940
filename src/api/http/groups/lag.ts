import { z } from '@hono/zod-openapi'

import { LAG_HISTORY } from '../../../services/groups/port/status.ts'
import { endpoint } from '../api/endpoint.ts'
import { jsonResponse } from '../api/responses.ts'
import { count, time } from '../api/schemas.ts'
import { timeText } from '../records/timestamp.ts'
import { GROUP_CODES, GROUP_PATH, groupParams, groupRef } from './group-ref.ts'

const sampleSchema = z
  .object({
    at: time('When the sample was taken.'),
    lag: count('Retained records that were neither acknowledged nor parked.'),
    members: count('The members of an ordered group.'),
  })
  .openapi('GroupLagSample')

const lagSchema = z
  .object({
    intervalMs: count('The usual time between two samples.'),
    samples: z.array(sampleSchema).describe('Oldest first.'),
  })
  .openapi('GroupLag')

export const LAG_ENDPOINT = endpoint({
  route: {
    method: 'get',
    path: `${GROUP_PATH}/lag`,
    operationId: 'getGroupLag',
    tags: ['groups'],
    access: 'see-group',
    summary: 'Show the lag of a consumer group over the last 15 minutes',
    description:
      'The coordinator samples active groups and keeps the samples in memory. The history is therefore shorter ' +
      'if the group was idle or the coordinator has changed. This call starts the sampling of an idle group.',
    request: { params: groupParams },
    responses: { 200: jsonResponse('The samples.', lagSchema) },
    problems: GROUP_CODES,
  },
  handle: async (c) => {
    const found = await c.env.ports.groups.lagSamples(await groupRef(c.env))
    const samples = found.map(({ atMs, lag, members }) => ({ at: timeText(atMs), lag, members }))
    return c.json({ intervalMs: LAG_HISTORY.intervalMs, samples }, 200)
  },
})
