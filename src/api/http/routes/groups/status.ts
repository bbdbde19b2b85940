import { z } from '@hono/zod-openapi'

import { timeText } from '../../../../base/time/timestamp.ts'
import {
  GROUP_STATE_NAMES,
  KAFKA_USES,
  LAG_HISTORY,
  type GroupState,
  type GroupStatus,
  type GroupSummary,
} from '../../../../services/groups/port/status.ts'
import { recordIdText } from '../../../service/groups/deliveries.ts'
import { findGroupRef } from '../../../service/groups/lookup.ts'
import { readGroupStatus, visibleGroups } from '../../../service/groups/reports.ts'
import { findPermittedTopic } from '../../../service/topics.ts'
import { endpoint, type Endpoint } from '../../api/endpoint.ts'
import {
  GROUP_CODES,
  GROUP_PATH,
  groupParams,
  anyMemberSchema,
  positionShape,
  recordIdSchema,
} from '../../api/group-schemas.ts'
import { decodePageToken, LIST_LIMIT, listQuery, pageTokenAfter } from '../../api/paging.ts'
import { jsonResponse, TOPIC_MISSING, UNREACHABLE } from '../../api/responses.ts'
import {
  brokerIdSchema,
  count,
  listSchema,
  partitionNumber,
  time,
  topicNameSchema,
} from '../../api/schemas.ts'
import type { RequestContext } from '../../server/context.ts'
import { definitionJson, definitionShape, etagHeaders, groupEtag, headShape } from './admin.ts'

const PAGE_KEYS = {
  name: /^(?<topic>[\w.-]+)\/(?<name>.+)$/s,
  state: /^(?<topic>[\w.-]+)\/(?<name>.+)\/(?<state>[a-z-]+)$/s,
}

const groupListQuery = listQuery.extend({
  topic: topicNameSchema.optional().describe('List only the groups of this topic.'),
  sort: z
    .enum(['name', 'state'])
    .optional()
    .describe(
      '`state` puts the worst groups first, and adds `totals`. A group whose state changes can move to another page.',
    ),
})

const verdictSchema = z
  .object({
    state: z
      .enum(GROUP_STATE_NAMES)
      .describe('The manual explains each state. Later versions may add others.'),
    level: z.enum(['ok', 'warning', 'problem']).describe('Whether someone should look, or must act.'),
    message: z.string().describe('What is going on, and what to do. The wording may change.'),
  })
  .openapi('GroupVerdict')
export const progressShape = {
  verdict: verdictSchema,
  lag: count(
    'Retained records that are neither acknowledged nor parked. With compaction or a selection, a high value is an upper bound.',
  ),
  lagMs: count('The age of the oldest record that counts as lag, or 0.'),
  running: count('Records that are running. Of a member, only the first in each partition counts.'),
  delayed: count('Records that wait for a retry, or for an earlier record with the same key.'),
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
  heldUntil: time(
    'A worker has asked with `holdGroup` that no record starts before this time. `paused: false` ends that.',
  ).optional(),
  blockedBy: z
    .enum(['running', 'delayed', 'parked', 'key', 'shard'])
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
  kafka: z
    .enum(KAFKA_USES)
    .optional()
    .describe(
      'Present for a group of Kafka’s consumers. `classic`: it has members of the classic protocol, which ignore a pause. ' +
        '`consumer`: it has members of KIP-848. `offsets`: Kafka’s consumers created it, and it has no members.',
    ),
}

const groupSummarySchema = z
  .object({
    ...headShape,
    memberCount: count('The members of an ordered group. HTTP workers and queue workers are not members.'),
    ...progressShape,
  })
  .openapi('GroupSummary')

const groupListSchema = listSchema(groupSummarySchema)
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
    member: anyMemberSchema,
    partitions: z.array(partitionNumber).describe('Empty for a standby member.'),
    running: count(
      'Records that the member had received but not acknowledged, `heardMs` ago. Kafka’s consumers report none.',
    ),
    heardMs: count('The time since the member’s lease was last renewed.'),
  })
  .openapi('GroupMember')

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
    running: count('Records that queue workers or HTTP workers hold. Members report theirs in `members`.'),
    delayed: progressShape.delayed,
    parked: progressShape.parked,
  })
  .openapi('GroupPartition')

const groupStatusSchema = z
  .object({
    ...definitionShape,
    ...progressShape,
    coordinator: brokerIdSchema('The broker that currently manages the group.'),
    open: count('Records that count towards `maxOpen`: running, delayed or parked.'),
    lost: count(
      'Records that were trimmed before they were acknowledged, and delayed or parked ones that were erased or expired.',
    ),
    members: z.array(memberSchema),
    partitions: z.array(groupPartitionSchema),
  })
  .openapi('GroupStatus')

const sampleSchema = z
  .object({
    at: time('When the sample was taken.'),
    lag: count('Retained records that were neither acknowledged nor parked.'),
    members: count('The members of an ordered group.'),
    done: count('The attempts that have succeeded since the sampling began.'),
    failed: count('The attempts that have failed since the sampling began.'),
  })
  .openapi('GroupLagSample')

const lagSchema = z
  .object({
    intervalMs: count('The usual time between two samples.'),
    samples: z.array(sampleSchema).describe('Oldest first.'),
  })
  .openapi('GroupLag')

export const GROUP_STATUS_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/groups',
      operationId: 'listGroups',
      tags: ['groups'],
      access: 'credentials',
      summary: 'List the consumer groups',
      description:
        'Lists the groups that the caller may see, sorted by topic, then by name. `prefix` applies to the name of the group.',
      request: { query: groupListQuery },
      responses: { 200: jsonResponse('A page of groups.', groupListSchema) },
      problems: [...TOPIC_MISSING, 'invalid-cursor', ...UNREACHABLE],
    },
    handle: async (c) => c.json(await list(c.env, c.req.valid('query')), 200),
  }),
  endpoint({
    route: {
      method: 'get',
      path: GROUP_PATH,
      operationId: 'getGroup',
      tags: ['groups'],
      access: 'see-group',
      summary: 'Show a consumer group with its lag, members and partitions',
      description: '`verdict` says whether the group needs attention, and why.',
      request: { params: groupParams },
      responses: { 200: jsonResponse('The group.', groupStatusSchema, etagHeaders) },
      problems: GROUP_CODES,
    },
    handle: async (c) => {
      const ref = await findGroupRef(c.env, c.req.valid('param'))
      const status = await readGroupStatus(c.env, ref)
      c.header('ETag', groupEtag(ref, status))
      return c.json(groupStatusJson(status), 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: `${GROUP_PATH}/lag`,
      operationId: 'getGroupLag',
      tags: ['tools'],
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
      const found = await c.env.direct.groups.lagSamples(await findGroupRef(c.env, c.req.valid('param')))
      const samples = found.map(({ atMs, ...counts }) => ({ at: timeText(atMs), ...counts }))
      return c.json({ intervalMs: LAG_HISTORY.intervalMs, samples }, 200)
    },
  }),
]

async function list(context: RequestContext, query: z.infer<typeof groupListQuery>) {
  const topic =
    query.topic === undefined ? undefined : await findPermittedTopic(context, 'see-topic', query.topic)
  const { prefix = '', limit = LIST_LIMIT.default, pageToken, sort = 'name' } = query
  const key = pageToken === undefined ? undefined : decodePageToken(pageToken, PAGE_KEYS[sort])
  const position = key === undefined ? undefined : PAGE_KEYS[sort].exec(key)!.groups!
  const after = position && {
    topic: position.topic!,
    name: position.name!,
    state: position.state as GroupState | undefined,
  }
  const wanted = { topic, prefix, sort, after, limit: limit + 1 }
  const { groups: found, isIncomplete, totals } = await visibleGroups(context, wanted)
  const nextPageToken = pageTokenAfter(
    found,
    limit,
    (group) => `${group.topic}/${group.name}${sort === 'state' ? `/${group.verdict.state}` : ''}`,
  )
  return {
    items: found.slice(0, limit).map(groupSummaryJson),
    nextPageToken,
    totals,
    incomplete: isIncomplete || undefined,
  }
}

function groupSummaryJson(group: GroupSummary): z.infer<typeof groupSummarySchema> {
  const { name, topic, mode, paused, members } = group
  return { name, topic, mode, paused, memberCount: members, ...progressJson(group) }
}

function groupStatusJson(group: GroupStatus): z.infer<typeof groupStatusSchema> {
  return {
    ...definitionJson(group.topic, group),
    ...progressJson(group),
    coordinator: String(group.coordinator),
    open: group.open,
    lost: group.lost,
    members: group.members.map(({ member, partitions, running, heardMs }) => ({
      member,
      partitions: [...partitions],
      running,
      heardMs: Math.round(heardMs),
    })),
    partitions: group.partitions.map(({ oldestAtMs, ...partition }) => ({
      ...partition,
      oldestAt: oldestAtMs === undefined ? undefined : timeText(oldestAtMs),
    })),
  }
}

function progressJson(group: Omit<GroupSummary, 'members'>) {
  const { lag, lagMs, parked, unknownPartitions, stuckPartitions, fetches, blockedBy, rates, usedAtMs } =
    group
  const { verdict, running, delayed, longestRunning: longest } = group
  return {
    verdict,
    lag,
    lagMs,
    running,
    delayed,
    parked,
    longestRunning: longest && {
      record: recordIdText(longest),
      runningMs: longest.runningMs,
      holder: longest.holder,
    },
    unknownPartitions,
    stuckPartitions,
    fetches,
    blockedBy,
    heldUntil: group.heldUntilMs === undefined ? undefined : timeText(group.heldUntilMs),
    rates,
    usedAt: timeText(usedAtMs),
    kafka: group.kafka,
  }
}
