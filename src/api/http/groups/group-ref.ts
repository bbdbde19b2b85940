import type { GroupRef } from '../../../services/groups/port/groups.ts'
import { groupNameSchema } from '../api/group-schemas.ts'
import { topicParams } from '../api/parameters.ts'
import { TOPIC_MISSING, UNREACHABLE } from '../api/responses.ts'
import { checkGroupName } from '../records/group-fields.ts'
import { findTopic } from '../../service/topics.ts'
import type { RequestContext } from '../server/context.ts'

// How a request names a group.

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

/** The group in the request's path, which may not exist. Errors: 'invalid-parameter', 'topic-not-found'. */
export async function groupRef(context: RequestContext): Promise<GroupRef> {
  const [topicName = '', name = ''] = context.params
  checkGroupName(name)
  return { topic: await findTopic(context, topicName), name, holder: context.meter.holder }
}
