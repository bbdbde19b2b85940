// Changes to consumer groups. The HTTP route has checked the basic right; each function checks any further rights that it needs.
import {
  alreadyExists,
  configError,
  groupConfigDiffers,
  hasCode,
  rejectInternalTopic,
} from '../../../base/errors.ts'
import { isCompacted } from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import { authorize } from '../../../services/access/requirements.ts'
import type { GroupCopy, GroupRef } from '../../../services/groups/port/groups.ts'
import { groupDifferences, groupSettings, type GroupConfig } from '../../../services/groups/port/settings.ts'
import type { Caller } from '../caller.ts'
import { findPartition, topicNotFound, type PutConditions } from '../topics.ts'
import { resolvePositions, type FirstUse } from './lookup.ts'
import { authorizeOutflow, deadLetterOwnerOf } from './outflow.ts'

type Settings = Pick<GroupCopy, 'config'>

/** Creates the group, or changes the settings that `spec` names, which needs `manage`. Errors include 'group-config-differs'. */
export async function putGroup(
  caller: Caller,
  ref: GroupRef,
  spec: FirstUse & Settings,
  { onlyCreates, ifRevision }: PutConditions,
) {
  if (ifRevision === undefined)
    try {
      const result = await createGroup(caller, ref, spec)
      if (onlyCreates && !result.created) throw alreadyExists('group', ref.name)
      return result
    } catch (error) {
      if (onlyCreates || !hasCode(error, 'group-config-differs')) throw error
    }
  authorizeSelection(caller, ref, spec)
  const before = await caller.ports.groups.find(ref)
  if (before === undefined) return createGroup(caller, ref, spec)
  if (groupDifferences({ ...spec, config: { order: spec.config.order } }, before).length > 0)
    throw groupConfigDiffers(ref.name, groupDifferences(spec, before))
  const differing = groupSettings.names.filter(
    (name) => name in spec.config && spec.config[name] !== before.config[name],
  )
  const config: Partial<GroupConfig> = Object.fromEntries(differing.map((name) => [name, spec.config[name]]))
  if (Object.keys(config).length === 0) return { group: before, created: false }
  authorize(caller.principal, 'manage', { topic: ref.topic.name })
  caller.changes?.set('existed', true)
  const change = { paused: undefined, config }
  const { group } = await alterGroup(caller, { ...ref, id: before.id }, change, ifRevision)
  return { group, created: false }
}

async function createGroup(caller: Caller, ref: GroupRef, spec: FirstUse & Settings) {
  const { groups } = caller.ports
  const { mode, from, selection, config } = spec
  authorizeSelection(caller, ref, spec)
  // If the group already exists, do not resolve the start position `from`: it may point to records that have since been trimmed.
  const existing = await groups.find(ref)
  if (existing !== undefined) caller.changes?.delete('from')
  else await authorizeOutflow(caller, ref)
  const starts = existing?.positions ?? (await resolvePositions(caller, ref.topic, from))
  await checkDeadLetterTopic(caller, ref.topic, config)
  const deadLetterOwner = deadLetterOwnerOf(caller, config)
  return groups.create(ref, { mode, selection, starts, config, deadLetterOwner })
}

/** Restores a group from a backup. It accepts a missing or compacted dead-letter topic, because a running group can end up with one too. */
export async function restoreGroup(
  caller: Caller,
  ref: GroupRef,
  { deadLettersStopped, ...copy }: GroupCopy,
) {
  authorizeSelection(caller, ref, copy)
  await authorizeOutflow(caller, ref)
  authorizeDeadLetters(caller, ref.topic, copy.config)
  caller.meter.payPartitions(copy.positions.length)
  const deadLetterOwner = deadLettersStopped === true ? undefined : deadLetterOwnerOf(caller, copy.config)
  return caller.ports.groups.restore(ref, { ...copy, deadLetterOwner })
}

export async function alterGroup(
  caller: Caller,
  ref: GroupRef,
  { paused, config }: Settings & { readonly paused: boolean | undefined },
  ifRevision: number | undefined,
) {
  const isConfigured = Object.keys(config).length > 0 && config.deadLetterTopic !== null
  if (isConfigured || paused === false) await authorizeOutflow(caller, ref)
  await checkDeadLetterTopic(caller, ref.topic, config)
  const deadLetterOwner = deadLetterOwnerOf(caller, config)
  return caller.ports.groups.alter(ref, { paused, config, deadLetterOwner }, ifRevision)
}

/** Resolves with the new positions, and unless it is a dry run, with the altered group. */
export async function seekGroup(
  caller: Caller,
  ref: GroupRef,
  { to, partitions, dryRun }: { to: string; partitions?: number[] | undefined; dryRun?: boolean | undefined },
  ifRevision: number | undefined,
) {
  await authorizeOutflow(caller, ref)
  const chosen = partitions?.map((partition) => findPartition(ref.topic, partition))
  const positions = await resolvePositions(caller, ref.topic, to, chosen)
  // With a position like `0@17`, move only the named partitions. The others resolve to `earliest`, which would repeat all their work.
  const named = new Set(to.split(',').map((position) => Number.parseInt(position, 10)))
  const seek = to.includes('@') ? positions.filter(({ partition }) => named.has(partition)) : positions
  const altered = dryRun === true ? undefined : await caller.ports.groups.alter(ref, { seek }, ifRevision)
  return { seek, altered }
}

/** Throws 'invalid-config' if `deadLetterTopic` is missing or compacted. The group's coordinator cannot check other topics itself. */
export async function checkDeadLetterTopic(
  caller: Caller,
  topic: Topic,
  config: Partial<GroupConfig>,
): Promise<void> {
  const field = 'deadLetterTopic'
  authorizeDeadLetters(caller, topic, config)
  const name = config[field]
  if (typeof name !== 'string') return
  const target = await caller.ports.topics.find(name)
  if (target === undefined) {
    const { hint = '' } = topicNotFound(caller, name)
    throw configError({ field, detail: `${field} is '${name}', but there is no such topic.`, hint })
  }
  if (isCompacted(target.config))
    throw configError({
      field,
      detail: `${field} is '${name}', which is compacted. One dead letter would replace another of its key.`,
      hint: 'Choose a topic whose cleanup is delete.',
    })
  if (target.config.schema !== null)
    throw configError({
      field,
      detail: `${field} is '${name}', which has a schema. It would refuse the dead letters that failed because of their value.`,
      hint: 'Choose a topic without a schema.',
    })
}

/** The brokers copy dead letters on the caller's behalf, so the caller must be allowed to copy them itself. */
function authorizeDeadLetters({ principal }: Caller, topic: Topic, config: Partial<GroupConfig>): void {
  if (typeof config.deadLetterTopic !== 'string') return
  rejectInternalTopic(config.deadLetterTopic)
  authorize(principal, 'read', { topic: topic.name })
  authorize(principal, 'produce', { topic: config.deadLetterTopic })
}

/** A selection needs authorization, because a group's position and lag reveal which records match its selection. */
function authorizeSelection({ principal }: Caller, { topic }: GroupRef, { selection }: FirstUse): void {
  if (selection !== undefined) authorize(principal, 'read', { topic: topic.name })
}
