// Reads what a cluster has, in the terms of synod.yaml.
import { isDeepStrictEqual } from 'node:util'
import type { Schemas } from 'synod-client/api'
import { parserOf } from 'synod-client/internal/exact-json'
import { itemSources, memberSources } from '../../base/codec/json-syntax.ts'
import { mapConcurrently } from '../../base/collections.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../base/topic-settings.ts'
import { isInternalTopic } from '../../base/topic.ts'
import { isWebhookGroup } from '../../services/groups/port/name.ts'
import { defaultGroupConfig } from '../../services/groups/port/settings.ts'
import { WEBHOOK_GROUP_CONFIG } from '../../services/webhooks/port/webhooks.ts'
import { getGroup, listTopics } from '../client/calls.ts'
import { allItems, dataOf, type ClusterClient } from '../client/cluster-client.ts'
import { isProblemWith } from '../client/errors.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { TOOL_SETTINGS, type DeclaredSchedule, type Section } from './schema.ts'

export type ExistingGroup = Pick<Schemas['GroupSpec'], 'selection' | 'config'> & {
  readonly mode: Schemas['GroupMode']
}
export type ExistingWebhook = Schemas['Webhook'] & Required<Pick<Schemas['Webhook'], 'config'>>

export const READS_AT_ONCE = 8
const TOPIC = '/v1/topics/{topic}'

export const TOPIC_DEFAULTS = without(DEFAULT_TOPIC_CONFIG, TOOL_SETTINGS)
export const WEBHOOK_DEFAULTS = { ...defaultGroupConfig('queue'), ...WEBHOOK_GROUP_CONFIG }

export function without(fields: object, names: readonly string[]): Section<unknown> {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)))
}

/** Sorted by name. Undefined if it is empty. */
export function sectionOf(entries: readonly (readonly [string, unknown])[]): Section<unknown> | undefined {
  return entries.length === 0
    ? undefined
    : Object.fromEntries(entries.toSorted(([a], [b]) => (a < b ? -1 : 1)))
}

/** Parses JSON as the file is parsed, so that long integers compare exactly. */
export const parseExactJson = parserOf({ bigints: true })

export async function existingTopics(cluster: ClusterClient): Promise<Map<string, Schemas['TopicSummary']>> {
  const topics = await listTopics(cluster, '', { consistency: 'linearizable' })
  return byName(topics.filter(({ name }) => !isInternalTopic(name)))
}

/** The groups with these names. Without names: all, except those that belong to a webhook, or that a Kafka consumer has created. */
export async function existingGroups(
  cluster: ClusterClient,
  topic: string,
  names?: readonly string[],
): Promise<Map<string, ExistingGroup>> {
  if (names !== undefined) return findEach(names, (name) => getGroup(cluster, { topic, name }))
  const groups = await allGroupsOf(cluster, topic)
  const own = groups.filter(({ name, createdByKafka }) => createdByKafka !== true && !isWebhookGroup(name!))
  return new Map(own.map((group) => [group.name!, group]))
}

export function allGroupsOf({ api }: ClusterClient, topic: string) {
  return allItems((query) => dataOf(api.GET(`${TOPIC}/copy/groups`, { params: { path: { topic }, query } })))
}

/** The webhooks of all topics that the caller may manage. */
export function allWebhooks({ api }: ClusterClient): Promise<Schemas['Webhook'][]> {
  return allItems((query) => dataOf(api.GET('/v1/webhooks', { params: { query } })))
}

/** Errors: `tryAgain` if the webhook's group did not respond, so that its settings are unknown. */
export function withSettings(webhook: Schemas['Webhook']): ExistingWebhook {
  const { config, name, topic, verdict } = webhook
  if (config !== undefined) return { ...webhook, config }
  throw new CommandError(
    EXIT.tryAgain,
    `The settings of the webhook ${name} of ${topic} are unknown. ${verdict.message}`,
  )
}

/** The schedules with these names. Without names: all recurring ones. */
export async function existingSchedules(
  { api }: ClusterClient,
  topic: string,
  names?: readonly string[],
): Promise<Map<string, Partial<DeclaredSchedule>>> {
  const declared = (source: string) =>
    without(parseExactJson(source) as object, ['name', 'at', 'owner', 'problem']) as Partial<DeclaredSchedule>
  if (names !== undefined)
    return findEach(names, async (schedule) => {
      const params = { path: { topic, schedule } }
      return declared(await dataOf(api.GET(`${TOPIC}/schedules/{schedule}`, { params, parseAs: 'text' })))
    })
  const recurring = await allItems(async (query) => {
    const params = { path: { topic }, query: { ...query, complete: true, recurring: true, limit: 1_000 } }
    const text = await dataOf(api.GET(`${TOPIC}/schedules`, { params, parseAs: 'text' }))
    const page = JSON.parse(text) as Schemas['ScheduleList']
    const sources = itemSources(memberSources(text).get('items')!)
    const items = page.items.map(({ name }, index) => [name, declared(sources[index]!)] as const)
    return { ...page, items }
  })
  return new Map(recurring)
}

export async function existingIssuers({ api }: ClusterClient): Promise<Map<string, Schemas['IssuerSpec']>> {
  const { items } = await dataOf(api.GET('/v1/issuers'))
  return new Map(
    items.map((issuer) => [issuer.name, without(issuer, ['name', 'keyStatus']) as Schemas['IssuerSpec']]),
  )
}

export function isExpired({ expiresAt }: Schemas['ApiKey']): boolean {
  return expiresAt !== undefined && Date.parse(expiresAt) <= Date.now()
}

/** Whether keys of one name have the same rights, as during a rotation. One entry then describes them all. */
export function areAlike(keys: readonly Schemas['ApiKey'][]): boolean {
  const rights = keys.map(({ grants, limits }) => [new Set(grants), limits])
  return rights.every((each) => isDeepStrictEqual(each, rights[0]))
}

export function byName<Item extends { readonly name: string }>(items: readonly Item[]): Map<string, Item> {
  return new Map(items.map((item) => [item.name, item]))
}

async function findEach<Item>(names: readonly string[], get: (name: string) => Promise<Item>) {
  const found = new Map<string, Item>()
  await mapConcurrently(names, READS_AT_ONCE, async (name) => {
    try {
      found.set(name, await get(name))
    } catch (error) {
      if (!isProblemWith(error, 'group-not-found', 'schedule-not-found')) throw error
    }
  })
  return found
}
