// Compares the topics of the file with those of the cluster.
import type { Schemas } from 'synod-client/api'
import { mapConcurrently } from '../../base/collections.ts'
import {
  isCompacted,
  prioritiesProblem,
  schemaBytes,
  TOPIC_SETTINGS,
  type TopicConfig,
} from '../../base/topic-settings.ts'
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
import { futureTopic, type FutureTopic, withCheckedSchema } from './future-topic.ts'
import { groupSteps, scheduleSteps, webhookSteps, type TopicPlanning } from './work-steps.ts'
import { DeadLetterRoutes } from './dead-letters.ts'
import { checkRoom } from './room.ts'

const TOPIC = '/v1/topics/{topic}'
/** Settings that keep their values if the file drops them. Applications close topics, and the next run must not reopen those. */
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
  const checked = entries.map(([topic, entry, path]) => {
    const [declared, before] = [withCheckedSchema(planning, entry, path), existing.get(topic)]
    return { topic, path, declared, before, ...topicChange(planning, topic, declared, before) }
  })
  const futures = new Map(checked.map(({ topic, future }) => [topic, future]))
  const takesDeadLetters = (name: string) => {
    const now = isFitForDeadLetters(existing.get(name))
    // A topic whose own entry has a fault causes no second one.
    const isFaulty = Object.hasOwn(topics, name) && !futures.has(name)
    return { now, later: isFaulty || (isFitForDeadLetters(futures.get(name)) ?? now) }
  }
  const parts = await mapConcurrently(
    checked,
    READS_AT_ONCE,
    async ({ topic, path, declared, before, settings, future, takes, conflict }) => {
      if (conflict !== undefined) file.fault(path, conflict.detail, conflict.hint)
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
          : await change(planning, before, declared, settings, path)
      if (own.length > 0) hasRight(planning, path, 'manage', { topic })
      const scope: TopicPlanning = {
        ...planning,
        topic,
        declared,
        path,
        isNew: before === undefined,
        future,
        hasNewSchema: 'schema' in settings.config,
        takesDeadLetters,
      }
      const hooks = byName(webhooks.filter((webhook) => webhook.topic === topic))
      return {
        own: own.map((step) => ({ ...step, takes })),
        work: [await groupSteps(scope), await webhookSteps(scope, hooks), await scheduleSteps(scope)].flat(),
      }
    },
  )
  const steps = [...parts.flatMap(({ own }) => own), ...parts.flatMap(({ work }) => work)]
  await checkRoom(planning, steps)
  const routes = await DeadLetterRoutes.after(steps, planning, new Set(existing.keys()))
  return planning.prune === true
    ? [...steps, ...(await deletions(planning, topics, [...existing.values()], routes))]
    : steps
}

function topicChange(
  { inventory }: Planning,
  name: string,
  declared: DeclaredTopic,
  before: Schemas['TopicSummary'] | undefined,
) {
  const isDropped = inventory.declare({ kind: 'topic', name }, Object.keys(declared.config ?? {}))
  const actual = before?.config ?? TOPIC_DEFAULTS
  const settings = settingsChange(
    actual,
    declared.config,
    TOPIC_DEFAULTS,
    (each) => isDropped(each) && !KEPT.includes(each),
  )
  const partitionCount = declared.partitions ?? before?.partitionCount ?? declared.config?.priorities ?? 1
  const future = futureTopic(
    { ...actual, ...settings.config } as TopicConfig,
    partitionCount,
    before?.partitionCount,
  )
  const takes = {
    partitions: future.addedCount,
    schemaBytes: schemaBytes(future.config) - schemaBytes({ schema: before?.config.schema ?? null }),
  }
  return { settings, future, takes, conflict: prioritiesProblem(future.config, partitionCount) }
}

function isFitForDeadLetters(topic: FutureTopic | Schemas['TopicSummary'] | undefined): boolean | undefined {
  return topic && !isCompacted(topic.config) && !topic.config.schema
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
    check: ({ api }) => api.POST(`${TOPIC}/check`, { params: { path: { topic } }, body }),
    run: ({ api }) => dataOf(api.PUT(TOPIC, { params: { path: { topic } }, headers: ONLY_NEW, body })),
  }
}

async function change(
  { cluster, file }: Planning,
  before: Schemas['TopicSummary'],
  declared: DeclaredTopic,
  { config, changes }: ReturnType<typeof topicChange>['settings'],
  path: EntryPath,
): Promise<PlannedStep[]> {
  const { name: topic, partitionCount } = before
  const { partitions = partitionCount, replicationFactor } = declared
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
      check: ({ api }) => api.POST(`${TOPIC}/check`, { params: { path: { topic } }, body }),
      run: ({ api }) => dataOf(api.PATCH(TOPIC, { params: { path: { topic } }, body })),
    },
  ]
}

async function deletions(
  planning: Planning,
  declared: Section<DeclaredTopic>,
  existing: readonly Schemas['TopicSummary'][],
  routes: DeadLetterRoutes,
): Promise<PlannedStep[]> {
  const { cluster, inventory, notes } = planning
  const extra = existing.filter(
    ({ name }) => !Object.hasOwn(declared, name) && !inventory.spares({ kind: 'topic', name }),
  )
  let rest = extra.filter(({ name }) => {
    const entry = { kind: 'topic', name } as const
    // A topic that is kept below stays in the inventory, so that a later run can prune it.
    return inventory.ownsAlone(entry) || inventory.giveUp(entry)
  })
  const foreign = extra.filter((topic) => !rest.includes(topic)).map(({ name }) => name)
  if (foreign.length > 0)
    notes.push(
      `--prune keeps topics that this file has never declared, or that another one declares: ${namesText(foreign)}.`,
    )
  const keep = (reason: string, isKept: (topic: Schemas['TopicSummary']) => boolean): void => {
    const names = rest.filter(isKept).map(({ name }) => name)
    if (names.length > 0) notes.push(`--prune keeps ${reason}: ${namesText(names)}.`)
    rest = rest.filter((topic) => !isKept(topic))
  }
  keep('topics that begin with _, as those of Kafka’s tools do', ({ name }) => name.startsWith('_'))
  keep('topics that are being restored', ({ config }) => config.origin !== null)
  if (rest.length === 0) return []
  const surviving = existing.filter((topic) => !rest.includes(topic)).map(({ name }) => name)
  const used = await routes.targetsOf(surviving)
  keep('topics that get the dead letters of a group', ({ name }) => used.has(name))
  return mapConcurrently(rest, READS_AT_ONCE, async ({ name: topic }): Promise<PlannedStep> => ({
    action: 'delete',
    kind: 'topic',
    name: topic,
    path: ['topics'],
    losses: await topicDeletionLosses(cluster, topic),
    run: ({ api }) => api.DELETE(TOPIC, { params: { path: { topic } } }),
  }))
}
