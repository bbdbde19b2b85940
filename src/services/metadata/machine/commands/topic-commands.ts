import { groupId, topicId } from '../../../../base/ids.ts'
import { topicSettings } from '../../../../base/topic-settings.ts'
import { replicationFactorOf, type PartitionPlacement, type Topic } from '../../../../base/topic.ts'
import { partitionLimitProblem, withCreator } from '../../access/partition-limit.ts'
import type { CommandOf, Replicas } from '../commands.ts'
import { groupCountProblem, placementProblem, topicDifferences } from '../metadata-checks.ts'
import type { TopicEntry } from '../tables/topic-table.ts'
import { refused, withoutEvents, type MetadataApplied, type MetadataEvent } from '../outcomes.ts'
import type { Tables } from '../tables/tables.ts'
import { changeProblem, configProblem, sameConfig } from '../topic-config.ts'

export function applyTopicCommand(
  command: CommandOf<'createTopic' | 'alterTopic' | 'deleteTopic'>,
  tables: Tables,
): MetadataApplied {
  const former = command.kind === 'deleteTopic' ? undefined : tables.formerRequests.get(command.requestId)
  if (former !== undefined)
    return withoutEvents({ kind: 'repeated', topicId: former.topicId, created: former.created })
  switch (command.kind) {
    case 'createTopic':
      return create(command, tables)
    case 'alterTopic':
      return alter(command, tables)
    case 'deleteTopic':
      return remove(command, tables)
  }
}

function create(command: CommandOf<'createTopic'>, tables: Tables): MetadataApplied {
  const existing = tables.topics.get(command.name)
  if (existing !== undefined) return compare(existing, command)
  const replicationFactor = command.partitions[0]!.length
  const problem =
    newPartitionsProblem(0, command.partitions, replicationFactor, tables) ??
    partitionLimitProblem(command.by, command.partitions.length, tables)
  if (problem !== undefined) return refused(problem)
  const invalid = configProblem(command.config, replicationFactor)
  if (invalid !== undefined)
    return refused({ code: 'invalid-config', detail: invalid.detail, hint: invalid.hint })
  const { name, config, createdAtMs, requestId } = command
  const id = topicId(`t${tables.allocate('nextTopic')}`)
  const partitions = newPartitions(0, command.partitions, tables)
  const topic: Topic = { id, name, config, partitions, createdAtMs, revision: 1 }
  tables.topics.put(
    withCreator({ topic, createdBy: requestId, alteredBy: undefined }, command.by, partitions.length),
  )
  return {
    outcome: { kind: 'created', topic },
    events: [{ kind: 'partitions-created', topic, placements: partitions }],
  }
}

/** A duplicate of the command that created the topic returns 'created' again. */
function compare(
  { topic, createdBy }: TopicEntry,
  { requestId, asked }: CommandOf<'createTopic'>,
): MetadataApplied {
  if (createdBy === requestId) return withoutEvents({ kind: 'created', topic })
  const differences = topicDifferences(topic, asked)
  return withoutEvents(
    differences.length === 0
      ? { kind: 'exists-same', topic }
      : { kind: 'exists-different', topic, differences },
  )
}

function alter(command: CommandOf<'alterTopic'>, tables: Tables): MetadataApplied {
  const { name, requestId, ifRevision, addPartitions } = command
  const entry = tables.topics.get(name)
  if (entry === undefined) return withoutEvents({ kind: 'not-found', name })
  const { topic } = entry
  if (entry.alteredBy === requestId) return withoutEvents({ kind: 'altered', topic })
  if (ifRevision !== undefined && ifRevision !== topic.revision)
    return withoutEvents({ kind: 'etag-mismatch', topic })
  const replicationFactor = replicationFactorOf(topic.partitions[0]!)
  const config = topicSettings.merge(topic.config, command.config ?? {})
  const invalid = changeProblem(topic.config, config, replicationFactor)
  if (invalid !== undefined)
    return refused({ code: 'invalid-config', detail: invalid.detail, hint: invalid.hint })
  if (addPartitions !== undefined) {
    const before = topic.partitions.length
    if (addPartitions.after !== before) return withoutEvents({ kind: 'partitions-differ', topic })
    const problem =
      newPartitionsProblem(before, addPartitions.replicas, replicationFactor, tables) ??
      partitionLimitProblem(command.by, addPartitions.replicas.length, tables)
    if (problem !== undefined) return refused(problem)
  }
  const isConfigSame = sameConfig(topic.config, config)
  if (isConfigSame && addPartitions === undefined) return withoutEvents({ kind: 'unchanged', topic })
  const added = newPartitions(topic.partitions.length, addPartitions?.replicas ?? [], tables)
  const altered: Topic = {
    ...topic,
    config,
    partitions: [...topic.partitions, ...added],
    revision: topic.revision + 1,
  }
  rememberAlteration(entry, tables)
  tables.topics.put(withCreator({ ...entry, topic: altered, alteredBy: requestId }, command.by, added.length))
  const events: MetadataEvent[] = []
  if (!isConfigSame) events.push({ kind: 'topic-altered', topic: altered })
  if (added.length > 0) events.push({ kind: 'partitions-created', topic: altered, placements: added })
  return { outcome: { kind: 'altered', topic: altered }, events }
}

function remove(
  { name, ifRevision, topicId: meant }: CommandOf<'deleteTopic'>,
  tables: Tables,
): MetadataApplied {
  const { topics, formerRequests } = tables
  const entry = topics.get(name)
  if (entry === undefined || (meant !== undefined && meant !== entry.topic.id))
    return withoutEvents({ kind: 'not-found', name })
  const { topic, createdBy } = entry
  if (ifRevision !== undefined && ifRevision !== topic.revision)
    return withoutEvents({ kind: 'etag-mismatch', topic })
  formerRequests.remember({ requestId: createdBy, topicId: topic.id, created: true })
  rememberAlteration(entry, tables)
  topics.delete(name)
  const groups = topic.partitions.map((placement) => placement.group)
  return { outcome: { kind: 'deleted', topic }, events: [{ kind: 'topic-deleted', topic, groups }] }
}

function rememberAlteration({ topic, alteredBy }: TopicEntry, { formerRequests }: Tables): void {
  if (alteredBy !== undefined)
    formerRequests.remember({ requestId: alteredBy, topicId: topic.id, created: false })
}

function newPartitionsProblem(before: number, added: Replicas, replicationFactor: number, tables: Tables) {
  const { members, topics, cluster } = tables
  const count = {
    before,
    added: added.length,
    inCluster: topics.partitionCount,
    nextGroup: cluster.nextGroup,
  }
  return placementProblem(added, replicationFactor, members) ?? groupCountProblem(count)
}

function newPartitions(first: number, replicas: Replicas, tables: Tables): PartitionPlacement[] {
  const firstGroup = tables.allocate('nextGroup', replicas.length)
  return replicas.map((brokers, index) => ({
    partition: first + index,
    group: groupId(firstGroup + index),
    replicas: [...brokers],
    configuration: 1,
    learners: [],
    change: undefined,
  }))
}
