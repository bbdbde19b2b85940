import { z } from '@hono/zod-openapi'

import type { GroupPosition } from '../../../services/groups/port/status.ts'
import type { Topic } from '../../../base/topic.ts'
import { endpoint } from '../api/endpoint.ts'
import { INVALID_BODY, json, jsonResponse } from '../api/responses.ts'
import { bounded, count, partitionNumber } from '../api/schemas.ts'
import { resolvePositions } from '../follow/group-lookup.ts'
import type { LookupContext } from '../server/context.ts'
import { namedPartition } from '../records/topic-lookup.ts'
import {
  etagHeaders,
  groupEtag,
  GROUP_CODES,
  GROUP_PATH,
  groupParams,
  groupToChange,
  ifMatch,
  POSITION_CODES,
} from './group-ref.ts'

const seekSchema = z
  .strictObject({
    to: z
      .string()
      .describe(
        '`earliest`, `latest`, `-N`, `time:RFC3339`, `cursor:…`, an offset (single partition only), or `0@17,1@12`, ' +
          'which moves only the partitions that it names.',
      ),
    partitions: bounded(z.array(partitionNumber).min(1).max(1_000))
      .optional()
      .describe('Move only these partitions.'),
    dryRun: z.boolean().optional().describe('Show the result, but change nothing.'),
  })
  .openapi('GroupSeek')

const moveSchema = z
  .object({
    partition: partitionNumber,
    before: count('The group’s next offset just before the seek.'),
    after: count('The group’s next offset after the seek.'),
    records: count(
      'Positive: records are skipped, including those that wait for their key. Negative: records are delivered again.',
      { min: Number.MIN_SAFE_INTEGER },
    ),
  })
  .openapi('GroupSeekPosition')

const resultSchema = z
  .object({
    positions: z.array(moveSchema),
    withinMs: count(
      'The seek takes effect within this time, because a queue waits for running leases. 0 in a dry run.',
    ),
  })
  .openapi('GroupSeekResult')

export const SEEK_ENDPOINT = endpoint({
  route: {
    method: 'post',
    path: `${GROUP_PATH}/seek`,
    operationId: 'seekGroup',
    tags: ['groups'],
    access: 'manage',
    summary: 'Move a consumer group to another position',
    description:
      'Skips records, or delivers them again. Workers can keep running. All records from the new position on start ' +
      'again at attempt 1. Parked records before it stay parked. Retries before it continue, unless the seek moves forward.',
    request: {
      params: groupParams,
      headers: ifMatch,
      body: { content: json(seekSchema, { to: 'earliest', dryRun: true }), required: true },
    },
    responses: { 200: jsonResponse('The old and new positions.', resultSchema, etagHeaders) },
    problems: [...GROUP_CODES, ...INVALID_BODY, ...POSITION_CODES, 'partition-not-found', 'etag-mismatch'],
  },
  handle: async (c) => {
    const { groups } = c.env.ports
    const body = c.req.valid('json')
    const { ref, group, ifRevision } = await groupToChange(c.env, c.req.header('if-match'))
    const seek = await targetsOf(c.env, ref.topic, body)
    const altered =
      body.dryRun === true ? { group, withinMs: 0 } : await groups.alter(ref, { seek }, ifRevision)
    const positions = seek.map(({ partition, nextOffset: after }) => {
      // A partition that was just added starts at 0.
      const { nextOffset: before = 0, heldByKey = 0 } = group.positions[partition] ?? {}
      return { partition, before, after, records: after - before + (after >= before ? heldByKey : 0) }
    })
    c.header('ETag', groupEtag(ref, altered.group))
    return c.json({ positions, withinMs: altered.withinMs }, 200)
  },
})

async function targetsOf(
  context: LookupContext,
  topic: Topic,
  { to, partitions }: z.infer<typeof seekSchema>,
): Promise<GroupPosition[]> {
  const chosen = partitions?.map((partition) => namedPartition(topic, partition))
  const positions = await resolvePositions(context, topic, to, chosen)
  if (!to.includes('@')) return positions
  // A read starts the other partitions at their earliest record. Here that would repeat all their work.
  const named = new Set(to.split(',').map((position) => Number.parseInt(position, 10)))
  return positions.filter(({ partition }) => named.has(partition))
}
