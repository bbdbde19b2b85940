import { groupConfigDiffers, SynodError } from '../../../base/errors.ts'
import { SYSTEM_CLOCK } from '../../../base/time/clock.ts'
import type { GroupRef } from '../../../services/groups/port/groups.ts'
import { groupDifferences, type GroupMode } from '../../../services/groups/port/settings.ts'
import type { GroupInfo, GroupPosition } from '../../../services/groups/port/status.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Freshness } from '../../../services/log/port/log.ts'
import { checkGroupName } from '../../http/records/group-fields.ts'
import { hintUrl, type LookupContext, type RequestContext } from '../../http/server/context.ts'
import { auditFirstUse, type AuditContext } from '../audit.ts'
import { resolvePlan } from '../read/start.ts'
import { parseFrom } from '../read/start-position.ts'

export type FirstUseContext = LookupContext & AuditContext & Pick<RequestContext, 'options'>

interface FirstUse {
  readonly mode: GroupMode | undefined
  /** Where a new group starts. An existing group ignores it. Default: earliest. */
  readonly from: string | undefined
}

/** Names a group across deletions. Its `id` alone is unique only within its topic. */
export function fullGroupId({ topic }: GroupRef, id: number): string {
  return `${topic.id}-${id}`
}

/** Finds a group that the caller has used before. A new one would repeat all its work. Error: 'group-not-found'. */
export async function findKnownGroup(
  { ports }: LookupContext,
  ref: GroupRef,
  fullId: string,
): Promise<GroupInfo> {
  const group = await ports.groups.find(ref)
  if (group !== undefined && fullGroupId(ref, group.id) === fullId) return group
  throw new SynodError('group-not-found', `Group '${ref.name}' of topic '${ref.topic.name}' was deleted.`, {
    hint: 'To work in a new group with this name, start the worker again.',
  })
}

/** Errors: 'invalid-parameter', 'group-config-differs' if the group has another mode, and those of `createOnFirstUse`. */
export async function findOrCreateGroup(
  context: FirstUseContext,
  ref: GroupRef,
  use: FirstUse,
): Promise<GroupInfo> {
  checkGroupName(ref.name)
  const group = await context.ports.groups.find(ref)
  if (group === undefined) return createOnFirstUse(context, ref, use)
  const differences = groupDifferences({ mode: use.mode }, group)
  if (differences.length > 0) throw groupConfigDiffers(ref.name, differences)
  return group
}

/** Errors: 'group-not-found' if `autoCreateGroups` is off, and those of `resolvePositions` and `ConsumerGroups.create`. */
export async function createOnFirstUse(
  context: FirstUseContext,
  ref: GroupRef,
  { mode, from }: FirstUse,
): Promise<GroupInfo> {
  const { ports, options, host } = context
  const { topic, name } = ref
  if (!options.autoCreateGroups) {
    const body = mode === undefined ? '' : ` -d '{"mode":"${mode}"}'`
    throw new SynodError(
      'group-not-found',
      `Topic '${topic.name}' has no group '${name}', and autoCreateGroups is off.`,
      {
        hint: `Create it: curl -X PUT ${hintUrl({ ports, host })}/v1/topics/${topic.name}/groups/${name}${body}`,
      },
    )
  }
  const starts = await resolvePositions(context, topic, from)
  const create = () => ports.groups.create(ref, { mode, config: {}, starts })
  const path = `/v1/topics/${topic.name}/groups/${name}`
  return (await auditFirstUse(context, { event: 'createGroup', path, fields: { mode, from } }, create)).group
}

/** Converts `from` to offsets. Errors: those of `parseFrom` and `resolvePlan`. */
export async function resolvePositions(
  context: LookupContext,
  topic: Topic,
  from: string | undefined,
  partitions: readonly number[] = topic.partitions.map(({ partition }) => partition),
): Promise<GroupPosition[]> {
  const plan = parseFrom(from, { topic, partitions, fallback: 'earliest' })
  context.meter.payPartitions(plan.size)
  // The group keeps the result, so `latest` must not come from a replica that lags, or a deposed leader.
  const freshnessOf = (partition: number): Freshness | undefined =>
    plan.get(partition)?.kind === 'earliest' ? undefined : { consistency: 'linearizable' }
  const offsets = await resolvePlan(context, { topic, plan }, SYSTEM_CLOCK, freshnessOf)
  return [...offsets].map(([partition, nextOffset]) => ({ partition, nextOffset }))
}
