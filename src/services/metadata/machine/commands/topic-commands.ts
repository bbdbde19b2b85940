import { z } from 'zod'
import type { Author } from '../../../access/principal.ts'
import { invalidParameter, configError, SynodError } from '../../../../base/errors.ts'
import { groupId, topicId } from '../../../../base/ids.ts'
import { describeDifferences } from '../../../../base/settings.ts'
import { DEFAULT_TOPIC_CONFIG, topicSettings, type TopicConfig } from '../../../../base/topic-settings.ts'
import {
  isInternalTopic,
  PARTITIONS_PER_TOPIC_MAX,
  REPLICATION_FACTOR_MAX,
  replicationFactorOf,
  TOPIC_NAME_HINT,
  type PartitionPlacement,
  type Topic,
  type TopicCondition,
} from '../../../../base/topic.ts'
import { LeaderRanks } from '../../placement/leader-domains.ts'
import { webhookKey } from '../../port/webhook.ts'
import { doneWith, rejectWith, type MetadataApplied, type MetadataEvent } from '../outcomes.ts'
import type { Tables } from '../tables/tables.ts'
import { archivePayerOf, type TopicEntry } from '../tables/topic-table.ts'
import { configProblem, isTopicName, sameConfig, settingsAt } from '../topic-config.ts'
import { defineCommand, FIELD, type ControllerView } from './definition.ts'
import { switchFlagOf } from './role-commands.ts'
import { historyId } from './term-commands.ts'
import {
  alterationProblem,
  creationProblem,
  revisionProblem,
  topicDifferences,
  topicGone,
  type RequestedTopic,
  type Replicas,
} from './topic-checks.ts'

const { whole, requestId } = FIELD
const topicName = z.string().refine(isTopicName)
const replicasByPartition = z.array(FIELD.replicas).min(1).max(PARTITIONS_PER_TOPIC_MAX).readonly()

/** Checks only types. topic-config.ts checks the bounds, with messages for users. */
const configChange = z
  .strictObject(
    topicSettings.map<{ [Name in keyof TopicConfig]: z.ZodType<TopicConfig[Name]> }>((setting) => {
      if (setting.kind === 'flag') return z.boolean()
      if (setting.kind === 'word') return z.enum(setting.words)
      if (setting.kind === 'object') return z.record(z.string(), z.unknown()).nullable()
      if (setting.kind === 'text') return z.string().nullable()
      return setting.nullMeans === undefined ? whole : whole.nullable()
    }),
  )
  .partial()

interface NamedTopic extends Partial<TopicCondition> {
  readonly name: string
}

interface TopicRequest {
  readonly name: string
  readonly requestId: string
  readonly config: Partial<TopicConfig>
  /** The total number of partitions. In any field of a request, null means that the client did not specify a value. */
  readonly partitions: number | null
  /** The replicas of the new partitions, if the client has chosen them. */
  readonly replicas?: Replicas | undefined
}

const createTopic = defineCommand({
  kind: 'createTopic',
  effect: 'idempotent',
  needs: 'manage',
  fields: {
    name: topicName,
    id: FIELD.topicId.transform(topicId),
    requestId,
    createdAtMs: whole,
    partitions: replicasByPartition,
    // All settings, except those above the feature level at which the command was proposed.
    config: configChange.transform((given) => topicSettings.merge(DEFAULT_TOPIC_CONFIG, given)),
    // The values that the client specified. If the topic already exists, only these are compared with it.
    asked: z.strictObject({
      partitions: whole.optional(),
      replicationFactor: whole.optional(),
      config: configChange,
    }),
  },
  prepare(request: TopicRequest & { readonly replicationFactor: number | null }, controller) {
    const { name } = request
    if (!isTopicName(name)) throw invalidParameter(`'${name}' is not a topic name.`, TOPIC_NAME_HINT)
    const existing = controller.metadata.topic(name)
    const config = topicSettings.merge(DEFAULT_TOPIC_CONFIG, request.config)
    const count = request.partitions ?? config.priorities ?? 1
    // An existing topic keeps its placement.
    const partitions =
      existing?.partitions.map(({ replicas }) => replicas) ??
      chosenReplicas(request, count, controller) ??
      controller.place(count, request.replicationFactor, config.leaderDomains)
    const factor =
      existing === undefined ? partitions[0]!.length : replicationFactorOf(existing.partitions[0]!)
    const problem = configProblem(config, factor)
    if (problem !== undefined) throw configError(problem)
    const asked = {
      partitions: request.partitions ?? undefined,
      replicationFactor: request.replicationFactor ?? undefined,
      config: request.config,
    }
    const id = historyId(request.requestId)
    return {
      name,
      id,
      requestId: request.requestId,
      createdAtMs: controller.wallMs(),
      partitions,
      config,
      asked,
    }
  },
  atLevel({ config, asked }, level) {
    return { asked: { ...asked, config: settingsAt(level, asked.config) }, config: settingsAt(level, config) }
  },
  problem: creationProblem,
  apply(command, tables) {
    const { name, id, config, createdAtMs, by } = command
    const former = formerResult(command.requestId, tables)
    if (former !== undefined) return former
    const existing = tables.topics.get(name)
    if (existing?.createdBy === command.requestId)
      return doneWith({ created: true, topicId: existing.topic.id })
    if (existing !== undefined) return compare(existing.topic, command.asked)
    const problem = creationProblem(command, tables)
    if (problem !== undefined) return rejectWith(problem)
    const partitions = inLeaderOrder(newPartitions(0, command.partitions, tables), config, tables)
    const topic: Topic = {
      id,
      name,
      config,
      partitions,
      createdAtMs,
      revision: 1,
      ...switchFlagOf(name, tables),
    }
    const entry = { topic, createdBy: command.requestId, alteredBy: undefined }
    tables.topics.put(withCreator(entry, by, partitions.length))
    return doneWith({ created: true, topicId: id }, [
      { kind: 'partitions-created', topic, placements: partitions },
    ])
  },
})

const alterTopic = defineCommand({
  kind: 'alterTopic',
  effect: 'idempotent',
  needs: 'manage',
  fields: {
    name: topicName,
    requestId,
    topicId: FIELD.topicId.optional(),
    ifRevision: whole.optional(),
    config: configChange.optional(),
    // Applies only if the topic has exactly `after` partitions.
    addPartitions: z.strictObject({ after: whole, replicas: replicasByPartition }).optional(),
  },
  prepare(request: TopicRequest & NamedTopic, controller) {
    const { id, name, partitions, config } = existingTopic(request, controller)
    const { leaderDomains } = topicSettings.merge(config, request.config)
    const before = partitions.length
    const asked = request.partitions ?? before
    if (asked < before) {
      const detail = `Topic '${name}' has ${before} partitions and cannot shrink to ${asked}.`
      const hint = 'Partitions can only be added. Create a new topic instead.'
      throw new SynodError('invalid-config', detail, { hint })
    }
    const factor = replicationFactorOf(partitions[0]!)
    const chosen = chosenReplicas(request, asked - before, controller)
    return {
      name,
      requestId: request.requestId,
      topicId: id,
      ifRevision: request.ifRevision,
      config: request.config,
      addPartitions:
        asked > before
          ? {
              after: before,
              replicas: chosen ?? controller.place(asked - before, factor, leaderDomains, before),
            }
          : undefined,
    }
  },
  atLevel: ({ config }, level) => ({ config: config && settingsAt(level, config) }),
  problem(command, tables) {
    const topic = tables.topics.get(command.name)?.topic
    return topic === undefined ? topicGone(command.name) : alterationProblem(topic, command, tables)
  },
  apply(command, tables) {
    const { name, topicId: meant, by } = command
    const former = formerResult(command.requestId, tables)
    if (former !== undefined) return former
    const entry = tables.topics.get(name)
    if (entry === undefined || (meant !== undefined && meant !== entry.topic.id))
      return rejectWith(topicGone(name))
    const { topic } = entry
    const result = { topicId: topic.id }
    if (entry.alteredBy === command.requestId) return doneWith(result)
    const before = topic.partitions.length
    const asked = command.addPartitions
    // Add no partitions if the topic has the requested number. A client's retry has a new request id, and may race its first attempt.
    const addPartitions = asked && asked.after + asked.replicas.length !== before ? asked : undefined
    const problem = alterationProblem(topic, { ...command, addPartitions }, tables)
    if (problem !== undefined) return rejectWith(problem)
    const config = topicSettings.merge(topic.config, command.config ?? {})
    const isConfigSame = sameConfig(topic.config, config)
    if (isConfigSame && addPartitions === undefined) return doneWith(result)
    const added = inLeaderOrder(newPartitions(before, addPartitions?.replicas ?? [], tables), config, tables)
    const hasNewDomains = config.leaderDomains !== topic.config.leaderDomains
    const kept = hasNewDomains ? inLeaderOrder(topic.partitions, config, tables) : topic.partitions
    const partitions = [...kept, ...added]
    const altered: Topic = { ...topic, config, partitions, revision: topic.revision + 1 }
    rememberAlteration(entry, tables)
    const turnedOff = topic.config.archive && !config.archive && { hadArchive: true as const }
    tables.topics.put(
      withCreator({ ...entry, ...turnedOff, topic: altered, alteredBy: command.requestId }, by, added.length),
    )
    const events: MetadataEvent[] = []
    if (!isConfigSame) events.push({ kind: 'topic-altered', topic: altered })
    if (added.length > 0) events.push({ kind: 'partitions-created', topic: altered, placements: added })
    return doneWith(result, events)
  },
})

const deleteTopic = defineCommand({
  kind: 'deleteTopic',
  // Never retried, because a repeated request could delete a new topic of the same name.
  effect: 'not-idempotent',
  needs: 'manage',
  fields: { name: topicName, ifRevision: whole.optional(), topicId: FIELD.topicId.optional() },
  prepare: (request: NamedTopic, controller) => ({
    name: request.name,
    ifRevision: request.ifRevision,
    topicId: existingTopic(request, controller).id,
  }),
  apply({ name, ifRevision, topicId: meant }, tables) {
    const entry = tables.topics.get(name)
    if (entry === undefined || (meant !== undefined && meant !== entry.topic.id))
      return rejectWith(topicGone(name))
    const { topic, createdBy } = entry
    const problem = revisionProblem(topic, ifRevision)
    if (problem !== undefined) return rejectWith(problem)
    tables.formerRequests.remember({ requestId: createdBy, topicId: topic.id, created: true })
    rememberAlteration(entry, tables)
    tables.topics.delete(name)
    tables.inventories.delete(name)
    const payer = archivePayerOf(entry)
    if (topic.config.archive || entry.hadArchive === true)
      tables.deletedArchives.put({
        id: topic.id,
        name,
        partitionCount: topic.partitions.length,
        ...(payer !== '' && { payer }),
      })
    tables.namedLeaders.forget(topic.partitions)
    const groups = topic.partitions.map((placement) => placement.group)
    const events: MetadataEvent[] = [{ kind: 'topic-deleted', topic, groups }]
    const webhooks = [...tables.webhooks.values()].filter((webhook) => webhook.topic === name)
    for (const webhook of webhooks) tables.webhooks.delete(webhookKey(webhook))
    if (webhooks.length > 0) events.push({ kind: 'webhooks-changed' })
    return doneWith({ topicId: topic.id }, events)
  },
})

/** Gives a partition of an internal topic an empty log in a new Paxos group. The former group then counts as deleted. */
const resetPartition = defineCommand({
  kind: 'resetPartition',
  effect: 'idempotent',
  needs: 'admin',
  fields: { group: FIELD.group },
  apply({ group }, tables) {
    const found = tables.topics.partition(group)
    if (found === undefined || !isInternalTopic(found.topic.name)) return doneWith({})
    const { partition, replicas } = found.placement
    const partitions = found.topic.partitions.with(
      partition,
      newPartitions(partition, [replicas], tables)[0]!,
    )
    const topic = { ...found.topic, partitions }
    tables.topics.put({ ...tables.topics.get(topic.name)!, topic })
    tables.namedLeaders.delete(group)
    return doneWith({}, [
      { kind: 'partition-reset', topic, former: group },
      { kind: 'topic-altered', topic },
    ])
  },
})

export const TOPIC_COMMANDS = [createTopic, alterTopic, deleteTopic, resetPartition]

function existingTopic({ name, topicId: meant }: NamedTopic, { metadata }: ControllerView): Topic {
  const topic = metadata.topic(name)
  if (topic === undefined) throw new SynodError('topic-not-found', `There is no topic '${name}'.`)
  if (meant === undefined || meant === topic.id) return topic
  throw new SynodError(
    'topic-not-found',
    `Topic '${name}' was deleted and created again during the request.`,
    {
      hint: 'Send the request again if it is meant for the new topic.',
    },
  )
}

/** Validates the replicas that the client chose, if any. Equal counts and distinct brokers are checked when the command is applied. */
function chosenReplicas(
  { replicas }: TopicRequest,
  count: number,
  { metadata }: ControllerView,
): Replicas | undefined {
  if (replicas === undefined) return undefined
  if (replicas.length !== count || !replicasByPartition.safeParse(replicas).success)
    throw new SynodError('invalid-config', `The chosen replicas do not fit ${count} new partitions.`, {
      hint: `Name 1 to ${REPLICATION_FACTOR_MAX} brokers for each of at most ${PARTITIONS_PER_TOPIC_MAX} partitions.`,
    })
  const unfit = replicas.flat().find((id) => metadata.broker(id)?.membership !== 'active')
  if (unfit === undefined) return replicas
  throw new SynodError('not-enough-brokers', `Broker ${unfit} is not a member, or is being drained.`, {
    hint: 'Choose other brokers.',
  })
}

/** For a retried request to create or alter a topic: its original result, if the topic has been altered or deleted since. */
function formerResult(id: string, { formerRequests }: Tables): MetadataApplied | undefined {
  const former = formerRequests.find(id)
  return former && doneWith({ created: former.created, topicId: former.topicId })
}

function compare(topic: Topic, asked: RequestedTopic): MetadataApplied {
  const differences = topicDifferences(topic, asked)
  if (differences.length === 0) return doneWith({ created: false, topicId: topic.id })
  return rejectWith({
    code: 'topic-config-differs',
    detail: `Topic '${topic.name}' exists with different settings (${describeDifferences(differences)}).`,
    hint: `Change it with PATCH /v1/topics/${topic.name} or \`synod topic set\`, or omit the settings that may differ.`,
    facts: { differences },
  })
}

function rememberAlteration({ topic, alteredBy }: TopicEntry, { formerRequests }: Tables): void {
  if (alteredBy !== undefined)
    formerRequests.remember({ requestId: alteredBy, topicId: topic.id, created: false })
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

/** Orders each partition's replicas by the topic's `leaderDomains`, so that its preferred leader is in the best of them. */
function inLeaderOrder(
  partitions: readonly PartitionPlacement[],
  config: TopicConfig,
  { members }: Tables,
): PartitionPlacement[] {
  const ranks = new LeaderRanks(config, (broker) => members.get(broker)?.failureDomain)
  return partitions.map((placement) => ({ ...placement, replicas: ranks.ordered(placement.replicas) }))
}

/**
 * Counts new partitions against the `partitions` limit of the caller that adds them, even in a topic that another caller created. Otherwise
 * it could evade its own limit, or use up the other's. Only callers with a key or an issuer can have that limit.
 */
function withCreator(entry: TopicEntry, by: Author | undefined, added: number): TopicEntry {
  if (by === undefined || !by.principal.includes(':') || added === 0) return entry
  const { creators = {} } = entry
  return { ...entry, creators: { ...creators, [by.principal]: (creators[by.principal] ?? 0) + added } }
}
