// Admin operations on KIP-848 groups, share groups and the settings of groups. They use the access checks in kafka-admin.ts.
import type { Topic } from '../../../base/topic.ts'
import { permits } from '../../../services/access/requirements.ts'
import type { ConsumerProtocol } from '../../../services/groups/port/kafka-consumers.ts'
import {
  shareQueueConfig,
  shareQueueStart,
  type KafkaGroupSettings,
} from '../../../services/groups/port/kafka-settings.ts'
import { isKafkaRejection, type KafkaRejection } from '../../../services/groups/port/kafka.ts'
import type { GroupPosition } from '../../../services/groups/port/status.ts'
import { auditSuccess } from '../audit.ts'
import type { Caller } from '../caller.ts'
import { retryFor } from '../log-reads.ts'
import { findTopic } from '../topics.ts'
import { authorizeGroupChange, findKafkaGroup } from './kafka-admin.ts'
import { kafkaGroupRef, refForChange, chargeGroupData } from './kafka-members.ts'
import { groupChange } from './kafka-offsets.ts'
import { resolvePositions } from './lookup.ts'
import { authorizeOutflow } from './outflow.ts'

/** How long the broker retries a read of group settings while their shard has no leader. Kafka's clients do not retry this call. */
const SETTINGS_WAIT_MS = 15_000

/** The description leaves out the topics that the caller may not see. */
export async function describeConsumerGroup(caller: Caller, name: string, protocol: ConsumerProtocol) {
  const summary = await findKafkaGroup(caller, name)
  if (isKafkaRejection(summary)) return summary
  const found = await caller.ports.kafkaConsumers.describe(kafkaGroupRef(caller, name), protocol)
  chargeGroupData(caller, found)
  if (isKafkaRejection(found)) return found
  const maySee = (topic: string) => permits(caller.principal.grants, 'see-topic', { topic })
  const members = found.members.map((member) => ({
    ...member,
    profile: { ...member.profile, topicNames: member.profile.topicNames.filter(maySee) },
    held: member.held.filter(({ topic }) => maySee(topic)),
    kept: member.kept.filter(({ topic }) => maySee(topic)),
  }))
  return { ...summary, ...found, members }
}

/** Without `topics`, returns the offsets in all topics that the caller may see. */
export async function readShareOffsets(caller: Caller, name: string, topics: readonly string[] | undefined) {
  const found = await findKafkaGroup(caller, name)
  const all = topics ?? (isKafkaRejection(found) ? [] : found.groups.map(({ topic }) => topic))
  const visible = all.filter((topic) => permits(caller.principal.grants, 'see-group', { topic, group: name }))
  const progress = await caller.ports.kafkaConsumers.progress(kafkaGroupRef(caller, name), visible)
  caller.meter.payPartitions(progress.reduce((sum, { partitions }) => sum + partitions.length, 0))
  return progress
}

/** Returns a rejection if the group has members. As in Kafka, a share group's offsets can be changed only while it is empty. */
export async function checkShareGroupEmpty(caller: Caller, name: string): Promise<object | KafkaRejection> {
  const found = await findKafkaGroup(caller, name)
  if (isKafkaRejection(found) || found.state === 'Empty') return {}
  if (found.protocol === 'share') return { rejected: 'NON_EMPTY_GROUP' }
  return { rejected: 'GROUP_ID_NOT_FOUND', detail: `Group '${name}' is not a share group.` }
}

/** Sets a share group's offsets in one topic. They are kept in a queue-mode consumer group, which is created if it is missing. */
export async function seekShareQueue(
  caller: Caller,
  name: string,
  topic: Topic,
  seek: readonly GroupPosition[],
): Promise<void> {
  const { groups, kafkaConsumers } = caller.ports
  caller.authorize({ rule: 'manage', topic: topic.name })
  const ref = { ...refForChange(caller, name), topic }
  await authorizeOutflow(caller, ref)
  if ((await groups.find(ref))?.mode === 'queue') {
    await groups.alter(ref, { seek }, undefined)
    return auditSuccess(caller, groupChange('seekGroup', topic.name, name, { positions: seek }))
  }
  const { settings } = await kafkaConsumers.lookUp(ref)
  const defaults = await resolvePositions(caller, topic, shareQueueStart(settings, caller.wallMs()))
  // If a partition is listed more than once, its last position wins.
  await groups.create(ref, {
    mode: 'queue',
    config: shareQueueConfig(settings),
    starts: [...defaults, ...seek],
  })
  auditSuccess(caller, groupChange('createGroup', topic.name, name, { mode: 'queue', positions: seek }))
}

/** Deletes the queue-mode consumer group that holds a share group's state in this topic. Returns false if there is none. */
export async function deleteShareQueue(caller: Caller, name: string, topic: Topic): Promise<boolean> {
  const { groups } = caller.ports
  caller.authorize({ rule: 'manage', topic: topic.name })
  const ref = { ...refForChange(caller, name), topic }
  const found = await groups.find(ref)
  if (found?.mode !== 'queue') return false
  await groups.delete({ ...ref, id: found.id }, undefined)
  auditSuccess(caller, groupChange('deleteGroup', topic.name, name))
  return true
}

export async function readKafkaSettings(caller: Caller, name: string): Promise<KafkaGroupSettings> {
  await retryFor(SETTINGS_WAIT_MS, caller.options.timers, () => findKafkaGroup(caller, name))
  return (await caller.ports.kafkaConsumers.lookUp(kafkaGroupRef(caller, name))).settings
}

/**
 * Changes the settings of a Kafka group. The caller needs `manage` on each of its topics, or `join` if it has none. A new lock duration or
 * delivery count limit also applies to the topics that the share group already consumes.
 */
export async function changeKafkaSettings(
  caller: Caller,
  name: string,
  changes: Readonly<Record<string, string | null>>,
  isDryRun: boolean,
): Promise<void> {
  const { ports, meter } = caller
  const found = await findKafkaGroup(caller, name)
  const groups = isKafkaRejection(found) ? [] : found.groups
  authorizeGroupChange(caller, name, groups)
  for (const { topic } of groups)
    await authorizeOutflow(caller, { ...kafkaGroupRef(caller, name), topic: await findTopic(caller, topic) })
  if (isDryRun) return
  const ref = refForChange(caller, name)
  await ports.kafkaConsumers.configure(ref, changes)
  const path = `kafka/groups/${encodeURIComponent(name)}`
  auditSuccess(caller, { operationId: 'updateGroup', path, changes: new Map(Object.entries(changes)) })

  const { leaseMs, maxAttempts } = shareQueueConfig((await ports.kafkaConsumers.lookUp(ref)).settings)
  const config = {
    ...('share.record.lock.duration.ms' in changes && { leaseMs }),
    ...('share.delivery.count.limit' in changes && { maxAttempts }),
  }
  for (const { id, topic, mode } of Object.keys(config).length > 0 ? groups : []) {
    if (mode !== 'queue') continue
    meter.pay('requestsPerSecond', 1)
    await ports.groups.alter({ ...ref, id, topic: await findTopic(caller, topic) }, { config }, undefined)
  }
}
