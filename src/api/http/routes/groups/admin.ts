import { z } from '@hono/zod-openapi'

import { SynodError } from '../../../../base/errors.ts'
import type { Topic } from '../../../../base/topic.ts'
import type { GroupRef } from '../../../../services/groups/port/groups.ts'
import { groupSettings } from '../../../../services/groups/port/settings.ts'
import type { GroupInfo } from '../../../../services/groups/port/status.ts'
import { parseSelection } from '../../../../services/log/port/selection.ts'
import { alterGroup, putGroup, seekGroup } from '../../../service/groups/changes.ts'
import { findGroupRef, fullGroupId, type GroupAddress } from '../../../service/groups/lookup.ts'
import { endpoint, type Endpoint } from '../../api/endpoint.ts'
import { conditionalHeaders, etagOf, onlyCreates, onlyCreateShape, requiredRevision } from '../../api/etag.ts'
import {
  CREATE_CODES,
  FROM_DOC,
  GROUP_CODES,
  GROUP_PATH,
  groupModeSchema,
  groupNameSchema,
  groupParams,
  anyMemberSchema,
  POSITION_CODES,
  positionShape,
} from '../../api/group-schemas.ts'
import { INVALID_BODY, json, jsonResponse } from '../../api/responses.ts'
import {
  bounded,
  configChange,
  count,
  partitionNumber,
  selectionSchema,
  settingsShape,
  topicNameSchema,
} from '../../api/schemas.ts'
import type { RequestContext } from '../../server/context.ts'

const configShape = settingsShape(groupSettings)
export const groupConfigChangeSchema = z.strictObject(configShape).partial().openapi('GroupConfigChange', {
  description: 'Omitted settings keep their values, or get their defaults in a new group.',
})
const paused = z
  .boolean()
  .describe('A paused group delivers no records. Workers can still settle the ones they have.')

const groupSpecSchema = z
  .strictObject({
    mode: groupModeSchema.optional(),
    from: z.string().optional().describe(FROM_DOC),
    selection: selectionSchema.optional(),
    config: groupConfigChangeSchema.optional(),
  })
  .openapi('GroupSpec')

const groupChangeSchema = z
  .strictObject({ config: groupConfigChangeSchema.optional(), paused: paused.optional() })
  .openapi('GroupChange')

export const headShape = { name: groupNameSchema, topic: topicNameSchema, mode: groupModeSchema, paused }
export const definitionShape = {
  ...headShape,
  id: z.string().describe('Changes if the group is deleted and created again.'),
  selection: selectionSchema.optional(),
  config: z.object(configShape).openapi('GroupConfig'),
}
export const groupInfoSchema = z
  .object({ ...definitionShape, positions: z.array(z.object(positionShape).openapi('GroupPosition')) })
  .openapi('GroupInfo')

const seekSchema = z
  .strictObject({
    to: z
      .string()
      .describe(
        '`earliest`, `latest`, `-N`, a time, an age such as `2h`, `cursor:…`, an offset (single partition only), or `0@17,1@12`, ' +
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

const { etagHeaders, ifMatch } = conditionalHeaders('group', 'Consuming does not change it.')
export { etagHeaders }

const GROUP_SPEC = { mode: 'queue', from: 'earliest', config: { leaseMs: 60_000 } }
const GROUP_CHANGE = { config: { maxAttempts: 10 } }

export const GROUP_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'put',
      path: GROUP_PATH,
      operationId: 'createGroup',
      tags: ['groups'],
      access: 'create-group',
      summary: 'Create a consumer group, or make it match the body',
      description:
        'The default mode is `ordered`. A `selection` is fixed from then on: all other records count as done. ' +
        'An existing group keeps its position and what the body omits. Changing it needs `manage`, and its mode, selection and `order` get 409.',
      request: {
        params: groupParams,
        headers: ifMatch.extend(onlyCreateShape),
        body: { content: json(groupSpecSchema, GROUP_SPEC), required: false },
      },
      responses: {
        200: jsonResponse('The group existed, and now matches.', groupInfoSchema, etagHeaders),
        201: jsonResponse('Created.', groupInfoSchema, etagHeaders),
      },
      problems: [
        ...GROUP_CODES,
        ...INVALID_BODY,
        ...CREATE_CODES,
        'invalid-config',
        'already-exists',
        'etag-mismatch',
      ],
    },
    handle: async (c) => {
      const { mode, from, config, selection: asked = {} } = c.req.valid('json')
      const selection = parseSelection(asked, 'invalid-field')
      const [address, headers] = [c.req.valid('param'), c.req.valid('header')]
      const isOnlyNew = onlyCreates(headers)
      const { ref, ifRevision } =
        headers['if-match'] === undefined
          ? { ref: await findGroupRef(c.env, address), ifRevision: undefined }
          : await groupToChange(c.env, address, headers['if-match'])
      const spec = { mode, from, selection, config: configChange(config) }
      const { group, created } = await putGroup(c.env, ref, spec, { onlyCreates: isOnlyNew, ifRevision })
      c.header('ETag', groupEtag(ref, group))
      const body = groupInfoJson(ref.topic, group)
      return created ? c.json(body, 201) : c.json(body, 200)
    },
  }),
  endpoint({
    route: {
      method: 'patch',
      path: GROUP_PATH,
      operationId: 'updateGroup',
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
      const { ref, ifRevision } = await groupToChange(c.env, c.req.valid('param'), c.req.header('if-match'))
      const { group } = await alterGroup(c.env, ref, { paused, config: configChange(config) }, ifRevision)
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
      const { ref, ifRevision } = await groupToChange(c.env, c.req.valid('param'), c.req.header('if-match'))
      await c.env.direct.groups.delete(ref, ifRevision)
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
      request: { params: groupParams.extend({ member: anyMemberSchema }) },
      responses: { 204: { description: 'Removed.' } },
      problems: [...GROUP_CODES, 'not-found'],
    },
    handle: async (c) => {
      await c.env.direct.groups.removeMember(
        await findGroupRef(c.env, c.req.valid('param')),
        c.req.valid('param').member,
      )
      return c.body(null, 204)
    },
  }),
  endpoint({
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
      const body = c.req.valid('json')
      const { ref, group, ifRevision } = await groupToChange(
        c.env,
        c.req.valid('param'),
        c.req.header('if-match'),
      )
      const { seek, altered = { group, withinMs: 0 } } = await seekGroup(c.env, ref, body, ifRevision)
      const positions = seek.map(({ partition, nextOffset: after }) => {
        // The group has no position yet for a partition that was just added, so use offset 0.
        const { nextOffset: before = 0, heldByKey = 0 } = group.positions[partition] ?? {}
        return { partition, before, after, records: after - before + (after >= before ? heldByKey : 0) }
      })
      c.header('ETag', groupEtag(ref, altered.group))
      return c.json({ positions, withinMs: altered.withinMs }, 200)
    },
  }),
]

export function groupEtag(ref: GroupRef, group: Pick<GroupInfo, 'id' | 'revision'>): string {
  return etagOf({ id: fullGroupId(ref, group.id), revision: group.revision })
}

/**
 * Finds the consumer group that a request changes, and checks If-Match. The shard checks the id and revision again when it applies the
 * change. Throws if the topic or the group does not exist, or with 'etag-mismatch'.
 */
async function groupToChange(
  context: RequestContext,
  name: GroupAddress,
  ifMatchHeader: string | undefined,
): Promise<{ ref: GroupRef; group: GroupInfo; ifRevision: number | undefined }> {
  const ref = await findGroupRef(context, name)
  const group = await context.direct.groups.find(ref)
  if (group === undefined)
    throw new SynodError('group-not-found', `Topic '${ref.topic.name}' has no group '${ref.name}'.`)
  const ifRevision = requiredRevision('group', fullGroupId(ref, group.id), ifMatchHeader)
  if (ifRevision !== undefined && ifRevision !== group.revision)
    throw new SynodError('etag-mismatch', `The group '${ref.name}' has changed.`)
  return { ref: { ...ref, id: group.id }, group, ifRevision }
}

export function groupInfoJson(topic: Topic, group: GroupInfo): z.infer<typeof groupInfoSchema> {
  const positions = group.positions.map(({ partition, nextOffset }) => ({ partition, nextOffset }))
  return { ...definitionJson(topic.name, group), positions }
}

export function definitionJson(
  topic: string,
  { name, id, mode, selection, config, paused }: Omit<GroupInfo, 'positions'>,
) {
  const selectionJson = selection as z.infer<typeof selectionSchema> | undefined
  return { name, topic, id: String(id), mode, selection: selectionJson, config, paused }
}
