// The committed offsets of Kafka groups. Rights are per topic, so callers first filter the topics with `findOffsetTopics`.
import type { Topic } from '../../../base/topic.ts'
import { permits, type Requirement } from '../../../services/access/requirements.ts'
import {
  isKafkaRejection,
  KAFKA_GROUP_LIMITS,
  type KafkaCommit,
  type KafkaGroups,
} from '../../../services/groups/port/kafka.ts'
import { auditSuccess, isDenial, type AuditSubject } from '../audit.ts'
import type { Caller } from '../caller.ts'
import { findTopics } from '../topics.ts'
import { creationBy, kafkaGroupRef, refForChange, chargeGroupData } from './kafka-members.ts'
import { groupSegment } from './lookup.ts'
import { authorizeOutflow } from './outflow.ts'

/** The right needed for each action on offsets. Consumers' commits and operators' offset resets can look alike, so one rule allows both. */
const NEEDS = { commit: 'create-group', read: 'see-group', delete: 'manage' } satisfies Record<
  string,
  Requirement
>

/** Maps each name to its topic, or to the error that says why the caller cannot use the group's offsets in that topic. */
export async function findOffsetTopics(
  caller: Caller,
  group: string,
  action: keyof typeof NEEDS,
  names: ReadonlySet<string>,
): Promise<Map<string, Topic | Error>> {
  const rule = NEEDS[action]
  const allowed = new Set(
    [...names].filter((topic) => permits(caller.principal.grants, rule, { topic, group })),
  )
  const found = await findTopics(caller, allowed)
  // All refused topics share one error object, because a request can name thousands.
  let refusal: Error | undefined
  for (const topic of names)
    try {
      if (allowed.has(topic)) continue
      if (refusal === undefined) caller.authorize({ rule, topic, group })
      found.set(topic, refusal!)
    } catch (error) {
      if (!isDenial(error)) throw error
      found.set(topic, (refusal = error))
    }
  return found
}

export async function commitKafkaOffsets(
  caller: Caller,
  group: string,
  commit: Omit<KafkaCommit, 'mayCreate'>,
): ReturnType<KafkaGroups['commit']> {
  const { topics } = commit
  for (const { topic } of topics) caller.authorize({ rule: NEEDS.commit, topic: topic.name, group })
  const ref = refForChange(caller, group)
  for (const { topic } of topics) await authorizeOutflow(caller, { ...ref, topic })
  const stored = { ...commit, topics: topics.map(({ topic, offsets }) => [topic.name, offsets]) }
  if (chargeGroupData(caller, stored) > KAFKA_GROUP_LIMITS.groupBytes)
    return { rejected: 'INVALID_COMMIT_OFFSET_SIZE' }
  const result = await caller.ports.kafkaGroups.commit(ref, {
    ...commit,
    ...creationBy(caller),
  })
  const created = new Set(isKafkaRejection(result) ? [] : result.created)
  for (const { topic } of topics) {
    if (!created.has(topic.id)) continue
    caller.meter.payPartitions(topic.partitions.length)
    auditSuccess(caller, groupChange('createGroup', topic.name, group, { autoCreated: true }))
  }
  return result
}

/** Without `topics`, returns the offsets in all topics that the caller may see. */
export async function fetchKafkaOffsets(
  caller: Caller,
  group: string,
  topics: readonly Topic[] | undefined,
): ReturnType<KafkaGroups['offsets']> {
  for (const topic of topics ?? []) caller.authorize({ rule: NEEDS.read, topic: topic.name, group })
  const result = await caller.ports.kafkaGroups.offsets(kafkaGroupRef(caller, group), topics)
  chargeGroupData(caller, result)
  if (isKafkaRejection(result)) return result
  const { grants } = caller.principal
  const visible = result.topics.filter(({ topic }) => permits(grants, NEEDS.read, { topic, group }))
  // Require `join` before returning an empty list, which would reveal that the group has no offsets.
  if (topics === undefined && visible.length === 0 && !permits(grants, 'observe'))
    caller.authorize({ rule: 'join', group })
  return { topics: visible }
}

export async function deleteKafkaOffsets(
  caller: Caller,
  group: string,
  topics: readonly { readonly topic: Topic; readonly partitions: readonly number[] }[],
): ReturnType<KafkaGroups['deleteOffsets']> {
  // Require `join` if no topic is named, because even that response reveals whether the group exists.
  if (topics.length === 0) caller.authorize({ rule: 'join', group })
  for (const { topic } of topics) caller.authorize({ rule: NEEDS.delete, topic: topic.name, group })
  const ref = refForChange(caller, group)
  for (const { topic } of topics) await authorizeOutflow(caller, { ...ref, topic })
  const result = await caller.ports.kafkaGroups.deleteOffsets(
    ref,
    topics.map(({ topic, partitions }) => ({ topicId: topic.id, partitions })),
  )
  if (isKafkaRejection(result)) return result
  for (const { topic, partitions } of topics)
    if (!result.subscribed.includes(topic.id))
      auditSuccess(caller, groupChange('seekGroup', topic.name, group, { unset: partitions }))
  return result
}

/** Describes a group change for the audit log, with the operation id and path that the same change has over HTTP. */
export function groupChange(operationId: string, topic: string, group: string, fields = {}): AuditSubject {
  const path = `/v1/topics/${topic}/groups/${groupSegment(group)}`
  return { operationId, path, changes: new Map(Object.entries(fields)) }
}
