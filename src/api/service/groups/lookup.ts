import { sh } from '../../../base/codec/shell-word.ts'
import { groupConfigDiffers, SynodError } from '../../../base/errors.ts'
import type { Topic } from '../../../base/topic.ts'
import { patternOfKey } from '../../../services/access/key-patterns.ts'
import type { GroupRef } from '../../../services/groups/port/groups.ts'
import {
  GROUP_LIMITS,
  groupDifferences,
  type GroupConfig,
  type GroupMode,
  type LeaseSettings,
} from '../../../services/groups/port/settings.ts'
import type { GroupInfo, GroupPosition } from '../../../services/groups/port/status.ts'
import type { StartPlan } from '../../../services/log/port/plain-from.ts'
import { parseSelection, type Selection } from '../../../services/log/port/selection.ts'
import { auditFirstUse } from '../audit.ts'
import { hintUrl, type Caller, type Need } from '../caller.ts'
import { parseFrom } from '../read/start-position.ts'
import { resolvePlan, type FreshnessOf } from '../read/start.ts'
import { positionList } from '../read/subscription.ts'
import { checkName, findTopic } from '../topics.ts'
import { authorizeOutflow } from './outflow.ts'

export const MEMBER_NAME = new RegExp(`^[A-Za-z0-9_][A-Za-z0-9._-]{0,${GROUP_LIMITS.memberBytes - 1}}$`)

/** The names that identify a consumer group. The group need not exist. */
export interface GroupAddress {
  readonly topic: string
  readonly group: string
}

/** The settings with which a worker creates its group on first use. */
export interface FirstUse {
  readonly mode?: GroupMode | undefined
  /** Where a new group starts. An existing group ignores it. Default: earliest. */
  readonly from?: string | undefined
  /** If undefined, the worker accepts the selection of an existing group. */
  readonly selection?: Selection | undefined
}

export interface JoinRequest extends GroupAddress, FirstUse {
  readonly member?: string | undefined
  /** Set when a worker reconnects: the group id from its earlier subscription. The join fails if that group was deleted since. */
  readonly id?: string | undefined
}

/** The group that a subscription joins. */
export interface GroupTarget {
  readonly group: GroupRef & { readonly id: number }
  readonly mode: GroupMode
  readonly selection: Selection | undefined
  readonly member: string | undefined
  readonly isResumed: boolean
  readonly terms: LeaseSettings
}

/** Percent-encodes a group's name for a URL path that people may paste into a shell. */
export function groupSegment(name: string): string {
  return patternOfKey(name)
}

export function consumeNeed({ topic, group }: GroupAddress): Need {
  return { rule: 'consume', topic, group }
}

/** Looks up the topic of a group, which itself need not exist. Authorize first. Errors: 'invalid-parameter', 'topic-not-found'. */
export async function findGroupRef(caller: Caller, { topic, group }: GroupAddress): Promise<GroupRef> {
  checkName('group', group)
  return { topic: await findTopic(caller, topic), name: group, holder: caller.meter.holder }
}

/** An id that differs if the group or its topic is deleted and recreated. The group's own `id` is unique only within its topic. */
export function fullGroupId({ topic }: GroupRef, id: number): string {
  return `${topic.id}-${id}`
}

/**
 * Finds or creates the group to join. A deleted group is not recreated for a reconnecting worker, which would process all records again.
 * Throws 'group-config-differs' if the group has another mode or selection.
 */
export async function findGroupTarget(caller: Caller, request: JoinRequest): Promise<GroupTarget> {
  const { mode, from, member, id } = request
  caller.authorize(consumeNeed(request))
  const selection = request.selection && parseSelection(request.selection)
  const ref = await findGroupRef(caller, request)
  const found = await caller.ports.groups.find(ref)
  if (id !== undefined && (found === undefined || fullGroupId(ref, found.id) !== id))
    throw new SynodError('group-not-found', `Group '${ref.name}' of topic '${ref.topic.name}' was deleted.`, {
      hint: 'To work in a new group with this name, start the worker again.',
    })
  const differences =
    found === undefined || id !== undefined ? [] : groupDifferences({ mode, selection }, found)
  if (differences.length > 0) throw groupConfigDiffers(ref.name, differences)
  const group = found ?? (await createOnFirstUse(caller, ref, { mode, from, selection }))
  const isResumed = id !== undefined
  return {
    group: { ...ref, id: group.id },
    mode: group.mode,
    selection: group.selection,
    member,
    isResumed,
    terms: group.config,
  }
}

/** Creates a missing group for the first worker that uses it. Throws 'group-not-found' if `autoCreateGroups` is off. */
export async function createOnFirstUse(
  caller: Caller,
  ref: GroupRef,
  { mode, from, selection }: FirstUse,
  config: Partial<GroupConfig> = {},
): Promise<GroupInfo> {
  const { topic, name } = ref
  const path = `/v1/topics/${topic.name}/groups/${groupSegment(name)}`
  if (!caller.options.autoCreateGroups) {
    const spec = JSON.stringify({ mode, selection })
    const body = spec === '{}' ? [] : ['-d', spec]
    throw new SynodError(
      'group-not-found',
      `Topic '${topic.name}' has no group '${name}', and autoCreateGroups is off.`,
      { hint: sh`Create it: curl -X PUT ${hintUrl(caller) + path} ${body}` },
    )
  }
  await authorizeOutflow(caller, ref)
  const starts = await resolvePositions(caller, topic, from)
  // A late request must not bring back a group that was deleted after it was sent.
  await caller.rejectIfAbandoned()
  caller.authorize(consumeNeed({ topic: topic.name, group: name }))
  const create = () => caller.ports.groups.create(ref, { mode, selection, config, starts })
  return (await auditFirstUse(caller, { operationId: 'createGroup', path, fields: { mode, from } }, create))
    .group
}

/** Converts `from` to offsets, for a caller that has been authorized. */
export async function resolvePositions(
  caller: Caller,
  topic: Topic,
  from: string | undefined,
  partitions: readonly number[] = [...topic.partitions.keys()],
): Promise<GroupPosition[]> {
  const plan = parseFrom(from, { topic, partitions, nowMs: caller.wallMs(), fallback: 'earliest' })
  return positionsOfPlan(caller, topic, plan)
}

/** Fails as creating the group would because of `from`, once its topic has `partitionCount` partitions. Authorize first. */
export async function checkGroupStart(
  caller: Caller,
  address: GroupAddress,
  from: string,
  partitionCount: number,
): Promise<void> {
  const ref = await findGroupRef(caller, address)
  // A new webhook adopts a group that exists, and ignores `from`.
  if ((await caller.ports.groups.find(ref)) !== undefined) return
  const { topic } = ref
  const partitions = Array.from({ length: partitionCount }, (_, index) => index)
  const plan = parseFrom(from, { topic, partitions, nowMs: caller.wallMs(), fallback: 'earliest' })
  const offsets = [...plan].filter(
    ([partition, { kind }]) => kind === 'offset' && partition < topic.partitions.length,
  )
  await positionsOfPlan(caller, topic, new Map(offsets))
}

async function positionsOfPlan(caller: Caller, topic: Topic, plan: StartPlan): Promise<GroupPosition[]> {
  caller.meter.payPartitions(plan.size)
  // Resolve linearizably: the group stores the offsets, so `latest` must not come from a lagging replica or a deposed leader.
  const freshnessOf: FreshnessOf = (partition) =>
    plan.get(partition)?.kind === 'earliest' ? undefined : { consistency: 'linearizable' }
  return positionList(await resolvePlan(caller, { topic, plan }, freshnessOf))
}
