// Compares the topics of the file with those of the cluster.
import type { Schemas } from 'synod-client/api'
import { mapConcurrently } from '../../base/collections.ts'
import { isCompacted, TOPIC_SETTINGS } from '../../base/topic-settings.ts'
import {
  fixedTopicProblem,
  isInternalTopic,
  minInSyncProblem,
  REPLICATION_FACTOR_DEFAULT,
} from '../../base/topic.ts'
import { permits } from '../../services/access/requirements.ts'
import { readCluster } from '../client/calls.ts'
import { dataOf, given } from '../client/cluster-client.ts'
import { topicChangeLosses, topicDeletionLosses } from '../client/deletions.ts'
import { namesText } from '../process/text.ts'
import type { EntryPath } from './file.ts'
import type { DeclaredTopic, Section } from './schema.ts'
import { allWebhooks, byName, existingTopics, READS_AT_ONCE, TOPIC_DEFAULTS } from './state.ts'
import { fieldChanges, hasRight, ONLY_NEW, settingsChange, type PlannedStep, type Planning } from './step.ts'
import { withCheckedSchema } from './topic-schema.ts'
import { groupSteps, scheduleSteps, webhookSteps, type TopicPlanning } from './work-steps.ts'

const TOPIC = '/v1/topics/{topic}'
/** Settings that keep their values if the file omits them. Applications close topics, and the next run must not reopen those. */
const KEPT = [
  'closed',
  ...Object.entries(TOPIC_SETTINGS).flatMap(([name, row]) => ('isFixed' in row ? name : [])),
]

/** All topics come before what belongs to them, because a group can name any of them for its dead letters. */
export async function topicSteps(planning: Planning, topics: Section<DeclaredTopic>): Promise<PlannedStep[]> {
  const { cluster, file } = planning
  const [existing, brokers] = await Promise.all([existingTopics(cluster), brokerCount(planning)])
  const entries = file.entries(['topics'], topics).filter(([name, , path]) => {
    if (isInternalTopic(name)) file.fault(path, `${name} belongs to the brokers.`, 'Remove it from the file.')
    else if (typeof existing.get(name)?.config.origin === 'string')
      file.fault(path, `${name} is being restored.`, 'Finish the restore, or delete the topic.')
    else return hasRight(planning, path, 'see-topic', { topic: name })
    return false
  })
  const hasWebhooks = entries.some(([, { webhooks }]) => webhooks !== undefined)
  const webhooks = hasWebhooks ? await allWebhooks(cluster) : []
  const deadLetterTopics = new Set<string>()
  const takesDeadLetters = (name: string) => {
    deadLetterTopics.add(name)
    const config = Object.hasOwn(topics, name) ? (topics[name]?.config ?? {}) : existing.get(name)?.config
    return config && !isCompacted({ cleanup: config.cleanup ?? 'delete' }) && !config.schema
  }
  const parts = await mapConcurrently(entries, READS_AT_ONCE, async ([topic, entry, path]) => {
    const declared = withCheckedSchema(planning, entry, path)
    const before = existing.get(topic)
    const factor =
      before?.replicationFactor ??
      declared.replicationFactor ??
      Math.min(REPLICATION_FACTOR_DEFAULT, brokers ?? Infinity)
    const problem = minInSyncProblem(declared.config?.minInSync ?? null, factor)
    if (problem !== undefined) file.fault([...path, 'config', 'minInSync'], problem.detail, problem.hint)
    if (before === undefined && factor > (brokers ?? Infinity))
      file.fault(
        [...path, 'replicationFactor'],
        `The cluster has too few brokers for ${factor} replicas.`,
        `Use at most ${brokers}, or leave it out.`,
      )
    const own =
      before === undefined
        ? [creation(topic, declared, path)]
        : await change(planning, before, declared, path)
    if (own.length > 0) hasRight(planning, path, 'manage', { topic })
    const scope: TopicPlanning = {
      ...planning,
      topic,
      declared,
      path,
      isNew: before === undefined,
      isClosed: declared.config?.closed ?? before?.config.closed ?? false,
      takesDeadLetters,
    }
    const hooks = byName(webhooks.filter((webhook) => webhook.topic === topic))
    return {
      own,
      work: [await groupSteps(scope), await webhookSteps(scope, hooks), await scheduleSteps(scope)].flat(),
    }
  })
  const extra = [...existing.values()].filter(({ name }) => !Object.hasOwn(topics, name))
  return [
    ...parts.flatMap(({ own }) => own),
    ...parts.flatMap(({ work }) => work),
    ...(planning.prune === true ? await deletions(planning, extra, deadLetterTopics) : []),
  ]
}

/** Only a caller with `observe` can count the brokers. */
async function brokerCount({ caller, cluster }: Planning): Promise<number | undefined> {
  return permits(caller.grants, 'observe') ? (await readCluster(cluster)).brokers.length : undefined
}

function creation(topic: string, declared: DeclaredTopic, path: EntryPath): PlannedStep {
  const { partitions, replicationFactor, config } = declared
  const body = given({ partitions, replicationFactor, config })
  return {
    action: 'create',
    kind: 'topic',
    name: topic,
    path,
    changes: fieldChanges({}, body),
    run: ({ api }) => dataOf(api.PUT(TOPIC, { params: { path: { topic } }, headers: ONLY_NEW, body })),
  }
}

async function change(
  { cluster, file }: Planning,
  before: Schemas['TopicSummary'],
  declared: DeclaredTopic,
  path: EntryPath,
): Promise<PlannedStep[]> {
  const { name: topic, partitionCount } = before
  const { partitions = partitionCount, replicationFactor } = declared
  const { config, changes } = settingsChange(before.config, declared.config, TOPIC_DEFAULTS, KEPT)
  const problem = fixedTopicProblem(
    { ...before, partitions: partitionCount },
    { partitions, replicationFactor, config },
  )
  if (problem !== undefined) {
    const { field, detail, hint } = problem
    file.fault([...path, ...(field in config ? ['config'] : []), field], detail, hint)
    return []
  }
  const growth = fieldChanges({ partitions: partitionCount }, { partitions })
  if (changes.length + growth.length === 0) return []
  const { losses } = await topicChangeLosses(cluster, topic, config)
  const body = { config, ...(growth.length > 0 && { partitions }) }
  return [
    {
      action: 'change',
      kind: 'topic',
      name: topic,
      path,
      changes: [...growth, ...changes],
      ...(losses.length > 0 && { losses }),
      run: ({ api }) => dataOf(api.PATCH(TOPIC, { params: { path: { topic } }, body })),
    },
  ]
}

function deletions(
  { cluster, caller, notes }: Planning,
  extra: readonly Schemas['TopicSummary'][],
  deadLetterTopics: ReadonlySet<string>,
): Promise<PlannedStep[]> {
  let rest = extra.filter(({ name }) => permits(caller.grants, 'manage', { topic: name }))
  const keep = (reason: string, isKept: (topic: Schemas['TopicSummary']) => boolean): void => {
    const names = rest.filter(isKept).map(({ name }) => name)
    if (names.length > 0) notes.push(`--prune keeps ${reason}: ${namesText(names)}.`)
    rest = rest.filter((topic) => !isKept(topic))
  }
  keep('topics that begin with _, as those of Kafka’s tools do', ({ name }) => name.startsWith('_'))
  keep('topics that are being restored', ({ config }) => config.origin !== null)
  keep('the dead-letter topics that the file names', ({ name }) => deadLetterTopics.has(name))
  return mapConcurrently(rest, READS_AT_ONCE, async ({ name: topic }): Promise<PlannedStep> => ({
    action: 'delete',
    kind: 'topic',
    name: topic,
    path: ['topics'],
    losses: await topicDeletionLosses(cluster, topic),
    run: ({ api }) => api.DELETE(TOPIC, { params: { path: { topic } } }),
  }))
}
