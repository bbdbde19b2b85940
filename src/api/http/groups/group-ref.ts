import { SynodError } from '../../../base/errors.ts'
import type { GroupRef } from '../../../services/groups/port/groups.ts'
import type { GroupInfo } from '../../../services/groups/port/status.ts'
import { conditionalHeaders, etagOf, requiredRevision } from '../api/etag.ts'
import { groupNameSchema } from '../api/group-schemas.ts'
import { topicParams } from '../api/parameters.ts'
import { TOPIC_MISSING, UNREACHABLE } from '../api/responses.ts'
import { fullGroupId } from '../follow/group-lookup.ts'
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

export const { etagHeaders, ifMatch } = conditionalHeaders('group', 'Consuming does not change it.')

/** The group in the request's path, which may not exist. Errors: 'invalid-parameter', 'topic-not-found'. */
export async function groupRef(context: RequestContext): Promise<GroupRef> {
  const [topicName = '', name = ''] = context.params
  checkGroupName(name)
  return { topic: await findTopic(context, topicName), name, holder: context.meter.holder }
}

export function groupEtag(ref: GroupRef, group: Pick<GroupInfo, 'id' | 'revision'>): string {
  return etagOf({ id: fullGroupId(ref, group.id), revision: group.revision })
}

/**
 * Finds the group that a request changes. The shard checks `ref.id` and `ifRevision` again when it applies the change.
 * Errors: 'group-not-found', 'etag-mismatch', and those of `groupRef`.
 */
export async function groupToChange(
  context: RequestContext,
  ifMatchHeader: string | undefined,
): Promise<{ ref: GroupRef; group: GroupInfo; ifRevision: number | undefined }> {
  const ref = await groupRef(context)
  const group = await context.ports.groups.find(ref)
  if (group === undefined)
    throw new SynodError('group-not-found', `Topic '${ref.topic.name}' has no group '${ref.name}'.`)
  const ifRevision = requiredRevision('group', fullGroupId(ref, group.id), ifMatchHeader)
  if (ifRevision !== undefined && ifRevision !== group.revision)
    throw new SynodError('etag-mismatch', `The group '${ref.name}' has changed.`)
  return { ref: { ...ref, id: group.id }, group, ifRevision }
}
