import { z } from '@hono/zod-openapi'

import { SynodError } from '../../errors.ts'
import type { GroupRef } from '../../types/consumer-groups.ts'
import type { GroupInfo } from '../../types/group-status.ts'
import { groupNameSchema } from '../api/group-schemas.ts'
import { topicParams } from '../api/parameters.ts'
import { responseHeaders, TOPIC_MISSING, UNREACHABLE } from '../api/responses.ts'
import { checkGroupName } from '../records/group-fields.ts'
import { findTopic } from '../records/topic-lookup.ts'
import type { RequestContext } from '../server/context.ts'

// How a request names a group and its revision.

export const GROUP_PATH = '/v1/topics/{topic}/groups/{group}'
export const groupParams = topicParams.extend({ group: groupNameSchema })
/** The errors of every call to a group. */
export const GROUP_CODES = [
  ...TOPIC_MISSING,
  'group-not-found',
  'not-enough-in-sync',
  ...UNREACHABLE,
] as const
export const POSITION_CODES = [
  'invalid-offset',
  'invalid-cursor',
  'offset-trimmed',
  'offset-out-of-range',
  'replica-behind',
  'replica-damaged',
] as const
export const CREATE_CODES = [
  ...POSITION_CODES,
  'group-config-differs',
  'too-many-groups',
  'upgrade-unfinished',
] as const

export const etagHeaders = responseHeaders.extend({
  ETag: z
    .string()
    .describe('Identifies this revision of the group, for If-Match. Consuming does not change it.'),
})
export const ifMatch = z.object({
  'if-match': z.string().optional().describe('Apply the request only if the group still has this ETag.'),
})

/** The group in the request's path, which may not exist. Errors: 'invalid-parameter', 'topic-not-found'. */
export async function groupRef(context: RequestContext): Promise<GroupRef> {
  const [topicName = '', name = ''] = context.params
  checkGroupName(name)
  return { topic: await findTopic(context, topicName), name }
}

/** Includes both ids, because revisions start again in a new group of the same name. */
export function etagOf({ topic }: GroupRef, { id, revision }: Pick<GroupInfo, 'id' | 'revision'>): string {
  return `"${topic.id}-${id}-${revision}"`
}

/**
 * Finds the group that a request changes. The shard checks `ref.id` and `ifRevision` again when it applies the change.
 * Errors: 'group-not-found', 'etag-mismatch', and those of `groupRef`.
 */
export async function groupToChange(
  context: RequestContext,
  ifMatchHeader = '*',
): Promise<{ ref: GroupRef; group: GroupInfo; ifRevision: number | undefined }> {
  const ref = await groupRef(context)
  const group = await context.ports.groups.find(ref)
  if (group === undefined)
    throw new SynodError('group-not-found', `Topic '${ref.topic.name}' has no group '${ref.name}'.`)
  const isConditional = ifMatchHeader !== '*'
  if (isConditional && ifMatchHeader !== etagOf(ref, group))
    throw new SynodError(
      'etag-mismatch',
      `If-Match ${ifMatchHeader.slice(0, 80)} is not the current ETag of group '${ref.name}'.`,
    )
  return { ref: { ...ref, id: group.id }, group, ifRevision: isConditional ? group.revision : undefined }
}
