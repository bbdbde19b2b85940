import { z } from '@hono/zod-openapi'

import { groupSettings } from '../../../services/groups/port/settings.ts'
import { GROUP_STATE_NAMES, RECORD_STATES } from '../../../services/groups/port/status.ts'
import {
  groupModeSchema,
  groupNameSchema,
  memberNameSchema,
  positionShape,
  recordIdSchema,
} from '../api/group-schemas.ts'
import {
  brokerIdSchema,
  count,
  listSchema,
  partitionNumber,
  settingsShape,
  time,
  topicNameSchema,
} from '../api/schemas.ts'

const configShape = settingsShape(groupSettings)
const configChangeSchema = z.strictObject(configShape).partial().openapi('GroupConfigChange', {
  description: 'Omitted settings keep their values, or get their defaults in a new group.',
})
const paused = z
  .boolean()
  .describe('A paused group delivers no records. Workers can still settle the ones they have.')

export const FROM_DOC =
  'Where a new group starts: `earliest` (the default), `latest`, or any other start position of a read. An existing group ignores it.'

export const groupSpecSchema = z
  .strictObject({
    mode: groupModeSchema.optional(),
    from: z.string().optional().describe(FROM_DOC),
    config: configChangeSchema.optional(),
  })
  .openapi('GroupSpec')

export const groupChangeSchema = z
  .strictObject({ config: configChangeSchema.optional(), paused: paused.optional() })
  .openapi('GroupChange')

const headShape = { name: groupNameSchema, topic: topicNameSchema, mode: groupModeSchema, paused }
const definitionShape = {
  ...headShape,
  id: z.string().describe('Changes if the group is deleted and created again.'),
  config: z.object(configShape).openapi('GroupConfig'),
}
const verdictSchema = z
  .object({
    state: z
      .enum(GROUP_STATE_NAMES)
      .describe('The manual explains each state. Later versions may add others.'),
    level: z.enum(['ok', 'warning', 'problem']).describe('Whether someone should look, or must act.'),
    message: z.string().describe('What is going on, and what to do. The wording may change.'),
  })
  .openapi('GroupVerdict')
const progressShape = {
  verdict: verdictSchema,
  lag: count('Retained records that are neither acknowledged nor parked.'),
  lagMs: count('The age of the oldest record that counts as lag, or 0.'),
  leased: count('Records that are running. Of a member, only the first in each partition counts.'),
  waiting: count('Records that wait for a retry, or for an earlier record with the same key.'),
  parked: count('Records that have used up their attempts, or that were parked on purpose.'),
  longestRunning: z
    .object({
      record: recordIdSchema,
      runningMs: count('The time since the record was leased.'),
      holder: z.string().optional().describe('The name of its worker, if that gave one.'),
    })
    .openapi('RunningRecord', { description: 'Omitted for members, which report only positions.' })
    .optional(),
  unknownPartitions: count('Partitions that `lag` omits, because none of their replicas responded.'),
  stuckPartitions: count('Ordered partitions that wait for a failing record.'),
  fetches: count('Fetches that wait for records or hold some. Queue workers and HTTP workers show up here.'),
  blockedBy: z
    .enum(['leased', 'waiting', 'parked', 'key', 'shard'])
    .optional()
    .describe(
      'Present while too many records are open to start new ones. Names the state of most of them. `key`: they ' +
        'wait for a busy key. `shard`: the groups that are stored together have reached their shared limit.',
    ),
  rates: z
    .object({
      appended: z.number().min(0).describe('Records per second that the topic received.'),
      done: z.number().min(0).describe('Records per second that the group acknowledged.'),
    })
    .openapi('GroupRates', {
      description: 'Averages of the last 30 seconds. Omitted unless the lag of the group is being sampled.',
    })
    .optional(),
  usedAt: time('When the group was last used.'),
}

export const groupInfoSchema = z
  .object({ ...definitionShape, positions: z.array(z.object(positionShape).openapi('GroupPosition')) })
  .openapi('GroupInfo')

export const groupSummarySchema = z
  .object({
    ...headShape,
    members: count('The members of an ordered group. HTTP workers and queue workers are not members.'),
    ...progressShape,
  })
  .openapi('GroupSummary')

export const groupListSchema = listSchema(groupSummarySchema)
  .extend({
    totals: z
      .object({
        groups: count('The number of groups.'),
        problems: count('Those whose verdict has the level `problem`.'),
        warnings: count('Those whose verdict has the level `warning`.'),
      })
      .openapi('GroupTotals', { description: 'Of all pages. Present with `sort=state`.' })
      .optional(),
    incomplete: z
      .boolean()
      .optional()
      .describe(
        '`true` if groups may be missing from this page, because the brokers that store them are unavailable.',
      ),
  })
  .openapi('GroupList')

const memberSchema = z
  .object({
    member: memberNameSchema,
    partitions: z.array(partitionNumber).describe('Empty for a standby member.'),
    leased: count('Records that the member had received but not acknowledged, `heardMs` ago.'),
    heardMs: count('The time since the member’s lease was last renewed.'),
  })
  .openapi('GroupMember')

export const recordStateSchema = z.enum(RECORD_STATES).openapi({
  description: '`leased`: a worker has it. `waiting`: for its next attempt. `parked`: for an operator.',
  example: 'waiting',
})

export const ERROR_CHARS_MAX = 1_000
export const errorSchema = z
  .string()
  .max(ERROR_CHARS_MAX)
  .describe('Only records whose last failure had this reason, or one that differs only in ids and numbers.')

export const failuresShape = {
  attempts: count('How often the record was tried.'),
  reason: z.string().optional().describe('Why the last attempt failed.'),
}

const groupPartitionSchema = z
  .object({
    ...positionShape,
    highWatermark: count(
      'The end of the partition. Omitted, like `lag`, if no replica responded.',
    ).optional(),
    lag: progressShape.lag.optional(),
    oldestAt: time('When the oldest record that counts as lag was appended.').optional(),
    owner: z.string().optional().describe('The member that owns the partition.'),
    releaseInMs: count('The time that the owner has left to hand the partition over.').optional(),
    stuck: z
      .object(failuresShape)
      .openapi('StuckRecord', {
        description: 'The record at `nextOffset` keeps failing and holds up an ordered partition.',
      })
      .optional(),
    leased: count('Records that queue workers or HTTP workers hold. Members report theirs in `members`.'),
    waiting: progressShape.waiting,
    parked: progressShape.parked,
  })
  .openapi('GroupPartition')

export const groupStatusSchema = z
  .object({
    ...definitionShape,
    ...progressShape,
    coordinator: brokerIdSchema('The broker that currently manages the group.'),
    open: count('Records that count towards `openMax`: leased, waiting or parked.'),
    lost: count('Records that were trimmed before they were acknowledged.'),
    members: z.array(memberSchema),
    partitions: z.array(groupPartitionSchema),
  })
  .openapi('GroupStatus')
