import type { Author } from '../../../access/principal.ts'
import { GROUP_ID_MAX, type BrokerId } from '../../../../base/ids.ts'
import type { ChangeOf, ConfigProblem, Difference } from '../../../../base/settings.ts'
import {
  hasKeyIndex,
  leaderDomainsOf,
  prioritiesProblem,
  schemaBytes,
  topicSettings,
  type TopicConfig,
} from '../../../../base/topic-settings.ts'
import {
  PARTITIONS_PER_CLUSTER_MAX,
  PARTITIONS_PER_TOPIC_MAX,
  replicationFactorOf,
  type Topic,
} from '../../../../base/topic.ts'
import type { CommandProblem } from '../outcomes.ts'
import type { MemberTable } from '../tables/member-table.ts'
import type { Tables } from '../tables/tables.ts'
import { changeProblem, configProblem } from '../topic-config.ts'
import type { TopicRoom } from '../../port/topics.ts'

/** Every broker holds the schemas of all topics in memory. */
const SCHEMA_BYTES_PER_CLUSTER_MAX = 16 * 1024 * 1024

/** The replicas of each new partition. */
export type Replicas = readonly (readonly BrokerId[])[]

/** The values that a client specified for a new topic. */
export interface RequestedTopic {
  readonly partitions?: number | undefined
  readonly replicationFactor?: number | undefined
  readonly config: ChangeOf<TopicConfig>
}

export function topicGone(name: string): CommandProblem {
  return {
    code: 'topic-not-found',
    detail: `There is no topic '${name}'.`,
    hint: 'It was deleted in the meantime.',
  }
}

export function invalidConfig(problem: ConfigProblem | undefined): CommandProblem | undefined {
  return problem && { code: 'invalid-config', detail: problem.detail, hint: problem.hint }
}

export function revisionProblem({ name, revision }: Topic, ifRevision?: number): CommandProblem | undefined {
  if (ifRevision === undefined || ifRevision === revision) return undefined
  return {
    code: 'etag-mismatch',
    detail: `Topic '${name}' has changed; its revision is ${revision}.`,
    hint: 'Read it again and send the new ETag in If-Match.',
    facts: { revision },
  }
}

export function creationProblem(
  { partitions, config, by }: { partitions: Replicas; config: TopicConfig; by?: Author | undefined },
  tables: Tables,
): CommandProblem | undefined {
  const replicationFactor = partitions[0]!.length
  return (
    newPartitionsProblem({ before: 0, added: partitions, replicationFactor, by }, tables) ??
    invalidConfig(
      configProblem(config, replicationFactor) ??
        prioritiesProblem(config, partitions.length) ??
        domainProblem(config, tables.members) ??
        schemaSpaceProblem(schemaBytes(config), tables),
    )
  )
}

function schemaSpaceProblem(addedBytes: number, { topics }: Tables): ConfigProblem | undefined {
  if (addedBytes <= 0 || topics.allSchemaBytes + addedBytes <= SCHEMA_BYTES_PER_CLUSTER_MAX) return undefined
  return {
    field: 'schema',
    detail: `The schemas of all topics would take more than ${SCHEMA_BYTES_PER_CLUSTER_MAX} bytes of memory.`,
    hint: 'Remove schemas that are no longer needed, or shorten their descriptions and examples.',
  }
}

/** Refuses a failure domain without a broker, which is most likely misspelled. */
function domainProblem(config: TopicConfig, members: MemberTable): ConfigProblem | undefined {
  if (config.leaderDomains === null) return undefined
  const known = new Set(members.allPresent().map(({ failureDomain }) => failureDomain))
  const unknown = leaderDomainsOf(config).find((domain) => !known.has(domain))
  if (unknown === undefined) return undefined
  return {
    field: 'leaderDomains',
    detail: `leaderDomains has '${unknown}', but no broker has that failureDomain.`,
    hint: `Choose from ${[...known].sort().join(', ')}.`,
  }
}

interface Alteration {
  readonly ifRevision?: number | undefined
  readonly config?: ChangeOf<TopicConfig> | undefined
  readonly addPartitions?: { readonly after: number; readonly replicas: Replicas } | undefined
  readonly by?: Author | undefined
}

export function alterationProblem(
  topic: Topic,
  change: Alteration,
  tables: Tables,
): CommandProblem | undefined {
  const { addPartitions, by } = change
  const before = topic.partitions.length
  const replicationFactor = replicationFactorOf(topic.partitions[0]!)
  const config = topicSettings.merge(topic.config, change.config ?? {})
  const problem =
    revisionProblem(topic, change.ifRevision) ??
    invalidConfig(changeProblem(topic.config, config, replicationFactor)) ??
    invalidConfig(prioritiesProblem(config, before + (addPartitions?.replicas.length ?? 0))) ??
    invalidConfig(schemaSpaceProblem(schemaBytes(config) - schemaBytes(topic.config), tables)) ??
    // Check only a new value, so that a failure domain whose brokers were removed does not block other changes.
    (config.leaderDomains === topic.config.leaderDomains
      ? undefined
      : invalidConfig(domainProblem(config, tables.members)))
  if (problem !== undefined || addPartitions === undefined) return problem
  if (hasKeyIndex(config))
    return {
      code: 'invalid-config',
      detail: `Topic '${topic.name}' has a key index or is compacted, so its number of partitions is fixed.`,
      hint: 'More partitions would move keys away from their records. Copy the records to a new topic instead.',
    }
  if (addPartitions.after !== before) {
    const detail = `Topic '${topic.name}' received new partitions in the meantime.`
    return { code: 'etag-mismatch', detail, hint: 'Read the topic again, then retry.' }
  }
  return newPartitionsProblem({ before, added: addPartitions.replicas, replicationFactor, by }, tables)
}

/** Validates the partitions that `by` adds to a topic that has `before` partitions. */
function newPartitionsProblem(
  {
    before,
    added,
    replicationFactor,
    by,
  }: { before: number; added: Replicas; replicationFactor: number; by: Author | undefined },
  tables: Tables,
): CommandProblem | undefined {
  const { members, topics, cluster } = tables
  const count = {
    before,
    added: added.length,
    inCluster: topics.partitionCount,
    nextGroup: cluster.nextGroup,
  }
  return (
    placementProblem(added, replicationFactor, members) ??
    groupCountProblem(count) ??
    partitionLimitProblem(by, added.length, tables)
  )
}

/** Validates the replicas of new partitions. */
export function placementProblem(
  partitions: Replicas,
  replicationFactor: number,
  brokers: MemberTable,
): CommandProblem | undefined {
  for (const replicas of partitions) {
    if (replicas.length !== replicationFactor) {
      const detail = `A partition has ${replicas.length} replicas, the others have ${replicationFactor}.`
      return { code: 'invalid-config', detail, hint: 'All partitions need the same number of replicas.' }
    }
    if (new Set(replicas).size < replicas.length) {
      const hint = 'The replicas of a partition must be on different brokers.'
      return {
        code: 'not-enough-brokers',
        detail: 'A broker would hold two replicas of one partition.',
        hint,
      }
    }
    const unknown = replicas.find((broker) => brokers.present(broker) === undefined)
    if (unknown !== undefined) return unknownBroker(unknown)
  }
  return undefined
}

export function unknownBroker(broker: BrokerId): CommandProblem {
  const hint = 'List the brokers with GET /v1/brokers.'
  return { code: 'not-enough-brokers', detail: `Broker ${broker} is not registered.`, hint }
}

/** Checks the partition limits of the topic and of the cluster. */
export function groupCountProblem(count: {
  readonly before: number
  readonly added: number
  readonly inCluster: number
  /** Group ids are never reused, so they can run out. */
  readonly nextGroup: number
}): CommandProblem | undefined {
  if (count.before + count.added > PARTITIONS_PER_TOPIC_MAX) {
    const detail = `The topic would have ${count.before + count.added} partitions.`
    const hint = `A topic has at most ${PARTITIONS_PER_TOPIC_MAX} partitions.`
    return { code: 'invalid-config', detail, hint }
  }
  if (count.inCluster + count.added > PARTITIONS_PER_CLUSTER_MAX) {
    const detail = `The cluster would have ${count.inCluster + count.added} partitions.`
    const hint = `A cluster has at most ${PARTITIONS_PER_CLUSTER_MAX} partitions.`
    return { code: 'invalid-config', detail, hint }
  }
  if (count.nextGroup + count.added > GROUP_ID_MAX + 1) {
    return {
      code: 'invalid-config',
      detail: `The cluster has created ${count.nextGroup} partitions in total.`,
      hint: `A cluster can create at most ${GROUP_ID_MAX} partitions, including deleted ones.`,
    }
  }
  return undefined
}

export function topicRoom({ topics, cluster }: Tables): TopicRoom {
  return {
    partitions: Math.min(
      PARTITIONS_PER_CLUSTER_MAX - topics.partitionCount,
      GROUP_ID_MAX + 1 - cluster.nextGroup,
    ),
    schemaBytes: SCHEMA_BYTES_PER_CLUSTER_MAX - topics.allSchemaBytes,
  }
}

/** Compares an existing topic with the values that a request specifies. */
export function topicDifferences(topic: Topic, asked: RequestedTopic): Difference[] {
  const shape = [
    { field: 'partitions', asked: asked.partitions, actual: topic.partitions.length },
    {
      field: 'replicationFactor',
      asked: asked.replicationFactor,
      actual: replicationFactorOf(topic.partitions[0]!),
    },
  ]
  const differing = shape.filter((part) => part.asked !== undefined && part.asked !== part.actual)
  return [...differing, ...topicSettings.differences(asked.config, topic.config)]
}

/** Checks the author's `partitions` limit. This runs on apply, so that requests at several brokers cannot exceed it together. */
function partitionLimitProblem(
  by: Author | undefined,
  added: number,
  { access, topics }: Tables,
): CommandProblem | undefined {
  if (by === undefined) return undefined
  const limit = by.keyId === undefined ? by.partitionsMax : access.key(by.keyId)?.limits.partitions
  const created = topics.partitionsCreatedBy(by.principal)
  if (limit === undefined || created + added <= limit) return undefined
  return {
    code: 'too-many-partitions',
    detail: `The request needs ${added} new partition${added === 1 ? '' : 's'}, but the caller already has ${created} of at most ${limit}.`,
  }
}
