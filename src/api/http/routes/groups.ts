import { z } from '@hono/zod-openapi'

import { authorize } from '../../../services/access/requirements.ts'
import { rejectInternalTopic, configError } from '../../../base/errors.ts'
import type { GroupConfig } from '../../../services/groups/port/settings.ts'
import type { GroupState } from '../../../services/groups/port/status.ts'
import type { ChangeOf } from '../../../base/settings.ts'
import type { Topic } from '../../../base/topic.ts'
import { memberNameSchema } from '../api/group-schemas.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { decodePageToken, LIST_LIMIT, listQuery, pageTokenAfter } from '../api/paging.ts'
import { topicParams } from '../api/parameters.ts'
import { INVALID_BODY, json, jsonResponse, TOPIC_MISSING, UNREACHABLE } from '../api/responses.ts'
import { configChange } from '../api/schemas.ts'
import { resolvePositions } from '../follow/group-lookup.ts'
import { findTopic, topicNotFound } from '../records/topic-lookup.ts'
import type { RequestContext } from '../server/context.ts'
import {
  CREATE_CODES,
  etagHeaders,
  groupEtag,
  GROUP_CODES,
  GROUP_PATH,
  groupParams,
  groupRef,
  groupToChange,
  ifMatch,
} from '../groups/group-ref.ts'
import {
  groupChangeSchema,
  groupInfoSchema,
  groupListSchema,
  groupSpecSchema,
  groupStatusSchema,
} from './group-status.ts'
import { groupInfoJson, groupStatusJson, groupSummaryJson } from '../groups/to-json.ts'

const GROUP_SPEC = { mode: 'queue', from: 'earliest', config: { leaseMs: 60_000 } }
const GROUP_CHANGE = { config: { attemptsMax: 10 } }
const PAGE_KEYS = {
  /** topic/group */
  name: /^[\w.-]+\/[\w.-]+$/,
  /** topic/group/state */
  state: /^[\w.-]+\/[\w.-]+\/[a-z-]+$/,
}

const groupListQuery = listQuery.extend({
  sort: z
    .enum(['name', 'state'])
    .optional()
    .describe(
      '`state` puts the worst groups first, and adds `totals`. A group whose state changes can move to another page.',
    ),
})

export const GROUP_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/groups',
      operationId: 'listGroups',
      tags: ['groups'],
      access: 'credentials',
      summary: 'List the consumer groups of all topics',
      description:
        'Lists the groups that the caller may see, sorted by topic, then by name. `prefix` applies to the name of the group.',
      request: { query: groupListQuery },
      responses: { 200: jsonResponse('A page of groups.', groupListSchema) },
      problems: ['invalid-cursor', ...UNREACHABLE],
    },
    handle: async (c) => c.json(await list(c.env, undefined, c.req.valid('query')), 200),
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/groups',
      operationId: 'listTopicGroups',
      tags: ['groups'],
      access: 'see-topic',
      summary: 'List the consumer groups of a topic',
      description: 'Lists the groups that the caller may see, sorted by name.',
      request: { params: topicParams, query: groupListQuery },
      responses: { 200: jsonResponse('A page of groups.', groupListSchema) },
      problems: [...TOPIC_MISSING, 'invalid-cursor', ...UNREACHABLE],
    },
    handle: async (c) => {
      const topic = await findTopic(c.env, c.req.valid('param').topic)
      return c.json(await list(c.env, topic, c.req.valid('query')), 200)
    },
  }),
  endpoint({
    route: {
      method: 'put',
      path: GROUP_PATH,
      operationId: 'createGroup',
      tags: ['groups'],
      access: 'create-group',
      summary: 'Create a consumer group',
      description:
        'The default mode is `ordered`. Does nothing if the group exists and matches the body. Omitted fields and' +
        ' `from` are not compared.',
      request: { params: groupParams, body: { content: json(groupSpecSchema, GROUP_SPEC), required: false } },
      responses: {
        200: jsonResponse('A matching group already exists.', groupInfoSchema, etagHeaders),
        201: jsonResponse('Created.', groupInfoSchema, etagHeaders),
      },
      problems: [...GROUP_CODES, ...INVALID_BODY, ...CREATE_CODES, 'invalid-config'],
    },
    handle: async (c) => {
      const { groups } = c.env.ports
      const { mode, from, config } = c.req.valid('json')
      const ref = await groupRef(c.env)
      // An existing group ignores `from`, whose records may have been trimmed by now.
      const existing = await groups.find(ref)
      if (existing !== undefined) c.env.changes?.delete('from')
      const starts = existing?.positions ?? (await resolvePositions(c.env, ref.topic, from))
      const spec = { mode, starts, config: await checkedConfig(c.env, ref.topic, config) }
      const { group, created } = await groups.create(ref, spec)
      c.header('ETag', groupEtag(ref, group))
      const body = groupInfoJson(ref.topic, group)
      return created ? c.json(body, 201) : c.json(body, 200)
    },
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
      const ref = await groupRef(c.env)
      c.env.meter.payPartitions(ref.topic.partitions.length)
      const status = await c.env.ports.groups.describe(ref)
      c.header('ETag', groupEtag(ref, status))
      return c.json(groupStatusJson(status), 200)
    },
  }),
  endpoint({
    route: {
      method: 'patch',
      path: GROUP_PATH,
      operationId: 'alterGroup',
      tags: ['groups'],
      access: 'manage',
      summary: 'Pause or resume a consumer group, or change its settings',
      description:
        'A JSON merge patch: omitted fields are unchanged. `null` is a value for settings that allow it.',
      request: {
        params: groupParams,
        headers: ifMatch,
        body: {
          content: { 'application/merge-patch+json': { schema: groupChangeSchema, example: GROUP_CHANGE } },
          required: true,
        },
      },
      responses: { 200: jsonResponse('Changed.', groupInfoSchema, etagHeaders) },
      problems: [...GROUP_CODES, ...INVALID_BODY, 'etag-mismatch', 'invalid-config'],
    },
    handle: async (c) => {
      const { config, paused } = c.req.valid('json')
      const { ref, ifRevision } = await groupToChange(c.env, c.req.header('if-match'))
      const change = { paused, config: await checkedConfig(c.env, ref.topic, config) }
      const { group } = await c.env.ports.groups.alter(ref, change, ifRevision)
      c.header('ETag', groupEtag(ref, group))
      return c.json(groupInfoJson(ref.topic, group), 200)
    },
  }),
  endpoint({
    route: {
      method: 'delete',
      path: GROUP_PATH,
      operationId: 'deleteGroup',
      tags: ['groups'],
      access: 'manage',
      summary: 'Delete a consumer group and its positions',
      description:
        'The topic keeps its records. Running workers get `group-not-found`. Stop them first: a worker that ' +
        'starts over creates the group again, unless `autoCreateGroups` is off.',
      request: { params: groupParams, headers: ifMatch },
      responses: { 204: { description: 'Deleted.' } },
      problems: [...GROUP_CODES, 'etag-mismatch'],
    },
    handle: async (c) => {
      const { ref, ifRevision } = await groupToChange(c.env, c.req.header('if-match'))
      await c.env.ports.groups.delete(ref, ifRevision)
      return c.body(null, 204)
    },
  }),
  endpoint({
    route: {
      method: 'delete',
      path: `${GROUP_PATH}/members/{member}`,
      operationId: 'removeGroupMember',
      tags: ['groups'],
      access: 'manage',
      summary: 'Remove a member from an ordered group',
      description: 'Its partitions go to the other members. A member that is still running can join again.',
      request: { params: groupParams.extend({ member: memberNameSchema }) },
      responses: { 204: { description: 'Removed.' } },
      problems: [...GROUP_CODES, 'not-found'],
    },
    handle: async (c) => {
      await c.env.ports.groups.removeMember(await groupRef(c.env), c.req.valid('param').member)
      return c.body(null, 204)
    },
  }),
]

async function list(
  { ports, principal, meter }: RequestContext,
  topic: Topic | undefined,
  query: z.infer<typeof groupListQuery>,
) {
  const { prefix = '', limit = LIST_LIMIT.default, pageToken, sort = 'name' } = query
  const key = pageToken === undefined ? undefined : decodePageToken(pageToken, PAGE_KEYS[sort]).split('/')
  const after = key && { topic: key[0]!, name: key[1]!, state: key[2] as GroupState | undefined }
  const {
    groups: found,
    isIncomplete,
    totals,
  } = await ports.groups.list({
    topic,
    prefix,
    sort,
    after,
    limit: limit + 1,
    grants: principal.grants,
  })
  meter.payScan(totals?.groups ?? 0)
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

/** A shard knows nothing about other topics, so the gateway checks that `deadLetterTopic` exists. Errors: 'invalid-config'. */
async function checkedConfig(
  context: RequestContext,
  topic: Topic,
  config: ChangeOf<GroupConfig> = {},
): Promise<Partial<GroupConfig>> {
  const field = 'deadLetterTopic'
  const name = config[field]
  if (typeof name === 'string') {
    rejectInternalTopic(name)
    // The brokers copy the records on the caller's behalf, so the caller must be allowed to copy them itself.
    authorize(context.principal, 'read', { topic: topic.name })
    authorize(context.principal, 'produce', { topic: name })
  }
  if (typeof name === 'string' && (await context.ports.topics.find(name)) === undefined) {
    const { hint = '' } = topicNotFound(context, name)
    throw configError({ field, detail: `${field} is '${name}', but there is no such topic.`, hint })
  }
  return configChange(config)
}
