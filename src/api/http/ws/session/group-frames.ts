import { z } from '@hono/zod-openapi'

import { REVOKE_REASONS } from '../../../../services/groups/port/groups.ts'
import { GROUP_LIMITS } from '../../../../services/groups/port/settings.ts'
import { PARTITIONS_PER_TOPIC_MAX } from '../../../../base/topic.ts'
import {
  attemptSchema,
  deliverySchema,
  failureShape,
  fenceSchema,
  groupModeSchema,
  groupNameSchema,
  holdGroupSchema,
  memberNameSchema,
  positionShape,
  recordIdSchema,
  recordIdsSchema,
  releaseDelaySchema,
  sourceSchema,
  termSchema,
  topicIdSchema,
} from '../../api/group-schemas.ts'
import { bounded, count, partitionNumber } from '../../api/schemas.ts'
import { id, sid } from './frame-ids.ts'

// The frames and fields that only group subscriptions use.

const listOf = <Item extends z.ZodType>(item: Item) =>
  bounded(z.array(item).max(GROUP_LIMITS.recordsPerDelivery))
const optionalFence = fenceSchema
  .optional()
  .describe(
    'Ordered mode: the fence from `assigned`. Without it, only records that were sent since then count.',
  )
const claims = z.array(
  z.strictObject({ partition: partitionNumber, fence: fenceSchema }).openapi('PartitionClaim'),
)
const groupLeaseMs = count('Groups only: the lease. Reconnect if no frame arrives for half of it.').optional()
const timeoutMs = count('Groups only: how long one attempt may take, if there is a limit.').optional()

/** The fields that groups add to the frames that all subscriptions use. */
export const GROUP_FIELDS = {
  subscribe: {
    group: z
      .strictObject({
        name: groupNameSchema,
        mode: groupModeSchema.optional(),
        member: memberNameSchema.optional(),
        id: z
          .string()
          .max(100)
          .optional()
          .describe('When reconnecting: the `groupId` of `subscribed`. The group is then never created.'),
        ack: z
          .enum(['manual', 'auto'])
          .optional()
          .describe(
            'With `auto`, a record is acknowledged as soon as the client has received it. Default: manual.',
          ),
      })
      .openapi('SessionGroup', {
        description:
          'Shares the records with the other subscribers of this group. Excludes `cursor` and `partitions`.',
      })
      .optional(),
  },
  unsubscribe: {
    rest: z
      .literal('released')
      .optional()
      .describe(
        'Queue mode: the work on the unacknowledged records never began, so the attempt does not count.',
      ),
  },
  subscribed: {
    mode: groupModeSchema.optional(),
    member: memberNameSchema.optional(),
    leaseMs: groupLeaseMs,
    timeoutMs,
    groupId: z
      .string()
      .optional()
      .describe('Groups only: changes if the group is deleted and created again.'),
    topicId: topicIdSchema.optional(),
  },
  records: {
    source: sourceSchema.optional(),
    fence: fenceSchema.optional(),
    delivery: deliverySchema.optional(),
    leaseMs: count('Queue mode: what is left of the delivery’s lease.').optional(),
  },
  record: { attempt: attemptSchema.optional(), term: termSchema.optional() },
  state: { leaseMs: groupLeaseMs, timeoutMs },
}

const ack = z
  .strictObject({
    type: z.literal('ack'),
    id: id.optional(),
    sid,
    positions: listOf(z.strictObject({ ...positionShape, fence: optionalFence }).openapi('AckPosition'))
      .optional()
      .describe('Ordered mode: commits all records below these positions.'),
    failed: listOf(z.strictObject({ ...failureShape, fence: optionalFence }).openapi('AckFailure'))
      .optional()
      .describe('Records to retry. In ordered mode, this commits all earlier records and ends the fence.'),
    delivery: deliverySchema
      .optional()
      .describe('Queue mode: the delivery of the records. Default: those that this subscription holds.'),
    done: recordIdsSchema('Queue mode: records that were processed.').optional(),
    released: recordIdsSchema('Like `failed`, but no attempt is counted.').optional(),
    delayMs: releaseDelaySchema,
    holdGroup: holdGroupSchema,
    fence: fenceSchema.optional().describe('Ordered mode: the fence of the `released` record.'),
    extend: z
      .boolean()
      .optional()
      .describe(
        'Restarts the lease of the remaining records. Ordered mode: of the partitions in `revoking`.',
      ),
  })
  .openapi('AckFrame', {
    description: 'Reports progress to a group. With an `id`, the response is `acked` or `error`.',
  })

const release = z
  .strictObject({
    type: z.literal('release'),
    sid,
    partitions: listOf(
      z
        .strictObject({ partition: partitionNumber, fence: fenceSchema.optional() })
        .openapi('ReleasedPartition'),
    ),
  })
  .openapi('ReleaseFrame', { description: 'Gives partitions back to an ordered group. `revoked` follows.' })

const drain = z.strictObject({ type: z.literal('drain'), sid }).openapi('DrainFrame', {
  description: 'The worker is stopping. It gets no more records, and all its partitions get `revoking`.',
})

const pause = z
  .strictObject({
    type: z.literal('pause'),
    sid,
    partitions: bounded(z.array(partitionNumber).max(PARTITIONS_PER_TOPIC_MAX)),
  })
  .openapi('PauseFrame', {
    description: 'Ordered mode: names all partitions of which the member wants no records for now.',
  })

const acked = z
  .strictObject({
    type: z.literal('acked'),
    id,
    sid,
    lost: z
      .array(recordIdSchema)
      .describe('Records that the client no longer held, or whose lease could not be extended.'),
    leaseMs: count('The new lease, if it was extended.').optional(),
    paused: z
      .boolean()
      .optional()
      .describe(
        'Queue mode, after `extend`: the group is paused or held, so release the records that you have not begun.',
      ),
  })
  .openapi('AckedFrame', { description: 'The ack is durable on a majority.' })

const assigned = z
  .strictObject({
    type: z.literal('assigned'),
    sid,
    partitions: z.array(
      z
        .strictObject({ ...positionShape, fence: fenceSchema, source: sourceSchema, attempt: attemptSchema })
        .openapi('PartitionAssignment'),
    ),
  })
  .openapi('AssignedFrame', {
    description:
      'The member now also owns these partitions. With an unchanged fence, this cancels `revoking`.',
  })

const revoking = z
  .strictObject({
    type: z.literal('revoking'),
    sid,
    partitions: claims,
    inMs: count('The time until the member loses them anyway.'),
  })
  .openapi('RevokingFrame', {
    description: 'No more records of these partitions follow. Finish, commit, and send `release`.',
  })

const revoked = z
  .strictObject({
    type: z.literal('revoked'),
    sid,
    partitions: claims,
    reason: z.enum(REVOKE_REASONS),
  })
  .openapi('RevokedFrame', {
    description: 'The member no longer owns these partitions. Stop working on their records.',
  })

export const GROUP_CLIENT_FRAMES = { ack, release, drain, pause } as const
export const GROUP_SERVER_FRAMES = { acked, assigned, revoking, revoked } as const
