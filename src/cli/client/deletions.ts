// A command that deletes something first counts all that it would delete, and does so only with --yes.
import { setTimeout as sleep } from 'node:timers/promises'

import type { Schemas } from 'synod-client/api'
import {
  countLoss,
  hasGapsIn,
  heldCountIn,
  heldText,
  isHarmless,
  lossText,
  recordsIn,
  type Deletion,
} from '../../base/display/record-loss.ts'
import { listText, plural } from '../../base/display/words.ts'
import { compactsMore, topicSettings, type TopicConfig } from '../../base/topic-settings.ts'
import { isWebhookGroup } from '../../services/groups/port/name.ts'
import { getGroup, getTopic, whichCluster, type NamedGroup } from './calls.ts'
import { dataOf, type ClusterClient } from './cluster-client.ts'
import { isProblemWith } from './errors.ts'
import { CommandError, EXIT } from '../process/errors.ts'

/** The preview of a lower retention also counts records that expire within this time, since they are gone before the user can react. */
const REACTION_MS = 60_000
/** The time limit for counting the records of given keys, which requires reading the topic. */
const KEY_COUNT_MS = 10_000
/** How long and how often to poll for a partition's offsets, which are briefly unknown after its creation or a leader change. */
const FIGURES_MS = { wait: 3_000, poll: 100 }

const TOPIC = '/v1/topics/{topic}'

async function countedTopic(cluster: ClusterClient, name: string): Promise<Schemas['Topic']> {
  for (const endMs = Date.now() + FIGURES_MS.wait; ; await sleep(FIGURES_MS.poll)) {
    const topic = await getTopic(cluster, name)
    if (topic.partitions.every((each) => recordsIn(each) !== undefined) || Date.now() >= endMs) return topic
  }
}

/** The error of a command that lacks --yes. `change` completes "this would permanently …", and `losses` are whole sentences. */
export async function confirmationNeeded(
  cluster: ClusterClient,
  change: string,
  losses: readonly string[],
  advice = '',
): Promise<CommandError> {
  const question = `In ${await whichCluster(cluster)}, this would permanently ${change}.`
  return new CommandError(EXIT.usage, [question, ...losses].join('\n  '), {
    hint: `Nothing has changed. ${advice}To confirm, repeat the command with --yes.`,
  })
}

/** A sentence about the records that the change deletes. Undefined if there are none. */
async function recordsText(cluster: ClusterClient, topic: Schemas['Topic'], deletion: Deletion) {
  const path = { topic: topic.name }
  const loss = await countLoss(topic, deletion, Date.now() + REACTION_MS, (query) =>
    dataOf(cluster.api.GET(`${TOPIC}/histogram`, { params: { path, query } })),
  )
  return isHarmless(loss) ? undefined : lossText(loss)
}

/** Sentences about the records that the new settings would delete. */
export async function topicChangeLosses(cluster: ClusterClient, name: string, config: Partial<TopicConfig>) {
  const topic = await countedTopic(cluster, name)
  const trimmed = await recordsText(cluster, topic, { kind: 'settings', config })
  const isCompacting =
    compactsMore(topic.config, { ...topic.config, ...config }) &&
    (await recordsText(cluster, topic, { kind: 'topic' })) !== undefined
  const compacted = isCompacting
    ? 'Compaction deletes all but the latest record of each key, and then tombstones.'
    : []
  return { losses: [trimmed ?? [], compacted].flat(), isCompacting }
}

/** Throws an error that asks for --yes if the new settings would delete records. */
export async function checkTopicChange(
  cluster: ClusterClient,
  name: string,
  config: Partial<TopicConfig>,
): Promise<void> {
  // Invalid settings need no confirmation: the broker rejects them, and says why.
  if (topicSettings.boundsProblem(config) !== undefined) return
  const { losses, isCompacting } = await topicChangeLosses(cluster, name, config)
  if (losses.length === 0) return
  const advice = isCompacting ? 'For latest values that keep their history, set keyIndex=true instead. ' : ''
  throw await confirmationNeeded(cluster, `remove records from ${name}`, losses, advice)
}

/** Throws an error that asks for --yes if the trim would delete records. A trim beyond the high watermark is refused. */
export async function checkTrim(
  cluster: ClusterClient,
  name: string,
  trim: { readonly partition: number; readonly beforeOffset: number },
): Promise<void> {
  const topic = await countedTopic(cluster, name)
  const { highWatermark = Infinity, heldBack } = topic.partitions[trim.partition] ?? {}
  if (trim.beforeOffset > highWatermark)
    throw new CommandError(
      EXIT.refused,
      `Partition ${trim.partition} of ${name} ${heldBack === undefined ? 'ends' : `is held back by transaction ${heldBack.transaction}`} at offset ${highWatermark}.`,
      { hint: `Nothing has changed. To trim all readable records, use --before ${highWatermark}.` },
    )
  const loss = await recordsText(cluster, topic, { kind: 'trim', ...trim })
  if (loss !== undefined)
    throw await confirmationNeeded(cluster, `trim partition ${trim.partition} of ${name}`, [loss])
}

export async function unconfirmedErasure(
  cluster: ClusterClient,
  name: string,
  keys: { readonly key: string[] } | { readonly keyBase64: string[] },
): Promise<CommandError> {
  const { partitions } = await countedTopic(cluster, name)
  const deadlineMs = Date.now() + KEY_COUNT_MS
  let [count, from, isComplete] = [0, 'earliest', false]
  while (!isComplete && Date.now() < deadlineMs) {
    const params = { path: { topic: name }, query: { ...keys, from, limit: 1_000 } }
    const page = await dataOf(cluster.api.GET(`${TOPIC}/records`, { params })).catch(() => undefined)
    if (page === undefined) break
    count += page.records.length
    from = `cursor:${page.cursor}`
    isComplete = page.upToDate
  }
  const records = plural(count, 'record') + (isComplete ? '' : ', and any that could not be counted')
  const earlier = hasGapsIn(partitions) || partitions.some(({ logStart }) => logStart !== 0)
  return confirmationNeeded(cluster, `erase ${plural(Object.values(keys)[0]!.length, 'key')} from ${name}`, [
    `This deletes ${records}${earlier ? ', and what remains of removed ones' : ''}.${heldText(heldCountIn(partitions))}`,
    'It also cancels the schedules of records with these keys.',
  ])
}

export async function unconfirmedTopicDeletion(cluster: ClusterClient, name: string): Promise<CommandError> {
  return confirmationNeeded(cluster, `delete ${name}`, await topicDeletionLosses(cluster, name))
}

/** Sentences about all that is deleted with a topic. */
export async function topicDeletionLosses(cluster: ClusterClient, name: string): Promise<string[]> {
  const params = { path: { topic: name } }
  const topic = await countedTopic(cluster, name)
  const [records, groups, schedules] = await Promise.all([
    recordsText(cluster, topic, { kind: 'topic' }),
    dataOf(cluster.api.GET('/v1/groups', { params: { query: { topic: name } } })).catch(() => undefined),
    dataOf(cluster.api.GET(`${TOPIC}/schedules`, { params: { ...params, query: { limit: 1 } } })).catch(
      () => undefined,
    ),
  ])
  const webhooks = await dataOf(
    cluster.api.GET('/v1/webhooks', { params: { query: { topic: name } } }),
  ).catch(() => undefined)
  const groupsOfUsers = groups && {
    ...groups,
    items: groups.items.filter((group) => !isWebhookGroup(group.name)),
  }
  const others = [
    listedText(groupsOfUsers, 'consumer group'),
    listedText(webhooks, 'webhook'),
    schedules === undefined
      ? 'any schedules'
      : schedules.total > 0
        ? plural(schedules.total, 'schedule')
        : [],
  ].flat()
  return [
    records ?? 'It has no records.',
    ...(others.length === 0 ? [] : [`It also deletes ${listText(others)}.`]),
  ]
}

/** Describes how many items a list has, judging by its first page. `page` is undefined if it could not be read. */
function listedText(
  page:
    | { readonly items: readonly unknown[]; readonly nextPageToken?: string; readonly incomplete?: boolean }
    | undefined,
  noun: string,
): string[] {
  const isWhole = page !== undefined && page.nextPageToken === undefined && page.incomplete !== true
  const count = page?.items.length ?? 0
  if (count === 0) return isWhole ? [] : [`any ${noun}s`]
  return [`${isWhole ? '' : 'at least '}${plural(count, noun)}`]
}

/** A sentence about the work that a group, or the group of a webhook, has not finished. */
export async function unfinishedText(cluster: ClusterClient, group: NamedGroup): Promise<string> {
  const status = await getGroup(cluster, group).catch((error: unknown) => {
    if (isProblemWith(error, 'topic-not-found')) throw error
  })
  if (status === undefined || status.unknownPartitions > 0)
    return 'Its unfinished records cannot be counted now.'
  if (status.lag + status.parked === 0) return 'It has no unfinished records.'
  return `It forgets ${plural(status.lag, 'unfinished record')} and ${plural(status.parked, 'parked record')}.`
}
