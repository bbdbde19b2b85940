// Writes the synod.yaml of a running cluster.
import { hash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { Schemas } from 'synod-client/api'
import { Document, isScalar, visit } from 'yaml'
import { stringifyJson } from 'synod-client/internal/exact-json'
import { groupBy, mapConcurrently } from '../../base/collections.ts'
import { amountText } from '../../base/sizes.ts'
import { ALGORITHMS } from '../../services/access/issuers.ts'
import { ANONYMOUS } from '../../services/access/principal.ts'
import { permits } from '../../services/access/requirements.ts'
import { defaultGroupConfig } from '../../services/groups/port/settings.ts'
import { listApiKeys } from '../client/calls.ts'
import { dataOf, type ClusterClient } from '../client/cluster-client.ts'
import type { Output } from '../process/output.ts'
import { printable, namesText } from '../process/text.ts'
import { TOOL_SETTINGS, type Section } from './schema.ts'
import {
  allWebhooks,
  areAlike,
  existingGroups,
  existingIssuers,
  existingSchedules,
  existingTopics,
  isExpired,
  READS_AT_ONCE,
  sectionOf,
  TOPIC_DEFAULTS,
  WEBHOOK_DEFAULTS,
  without,
  withSettings,
} from './state.ts'
import { escapeVariables } from './file.ts'
import { ALL_TOPICS, entryTitle, type EntryName } from './inventory.ts'

const HEAD = ` yaml-language-server: $schema=synod.schema.json
 For that file: synod apply --schema > synod.schema.json`
const DEPTH_MAX = 100

/** Leaves an entry out of the file, and lists it in `keep`, so that --prune does not take its absence for a removal. */
type OmitEntry = (entry: EntryName, reason: string) => []

/** Prints what the caller may see and manage, without defaults and without secrets. */
export async function printDeclaration(
  cluster: ClusterClient,
  isJson: boolean,
  output: Output,
): Promise<void> {
  const { grants } = await dataOf(cluster.api.GET('/v1/whoami'))
  const omitted: { title: string; reason: string }[] = []
  const omit: OmitEntry = (entry, reason) => {
    omitted.push({ title: entryTitle(entry), reason })
    return []
  }
  const own = [...(await existingTopics(cluster)).values()].flatMap((topic) => {
    const entry = { kind: 'topic', name: topic.name } as const
    if (topic.config.origin !== null) return omit(entry, 'A restore is not finished.')
    return permits(grants, 'send-out', { topic: topic.name })
      ? topic
      : omit(entry, 'You lack read or manage.')
  })
  const webhooks = groupBy(await allWebhooks(cluster), ({ topic }) => topic)
  const topics = await mapConcurrently(own, READS_AT_ONCE, async (topic) => {
    return [topic.name, await topicEntry(cluster, topic, webhooks.get(topic.name) ?? [], omit)] as const
  })
  if (
    own.some(({ name }) =>
      webhooks.get(name)?.some(({ url }) => new URL(url).href !== `${new URL(url).origin}/`),
    )
  )
    output.note(
      'The file has the whole URLs of webhooks. If a path or query is a secret, replace it with a variable, as in ${SHOP_TOKEN}.',
    )
  const access = permits(grants, 'admin') && (await accessSections(cluster, omit))
  for (const [reason, entries] of groupBy(omitted, (each) => each.reason))
    output.note(
      printable(`The file omits ${namesText(entries.map(({ title }) => `the ${title}`))}. ${reason}`),
    )
  const keep = omitted.map(({ title }) => title).sort()
  // The caller cannot name the topics that it does not see, and someone who sees them may apply the file.
  if (!permits(grants, 'see-topic', { topic: ALL_TOPICS.name })) keep.push(entryTitle(ALL_TOPICS))
  const content = { ...(keep.length > 0 && { keep }), topics: sectionOf(topics), ...access }
  output.line(withEscapes(isJson ? stringifyJson(content) : yamlOf(content)))
}

function yamlOf(content: object): string {
  const document = new Document(content, { aliasDuplicateObjects: false })
  document.commentBefore = HEAD
  visit(document, {
    Seq: (_, list) => void (list.flow = list.items.every(isScalar)),
    Scalar(_, scalar) {
      // Without quotes, a key `<<` would merge its value into its parent.
      if (typeof scalar.value === 'string' && /^<<$|[\p{C}\p{Zl}\p{Zp}]/u.test(scalar.value))
        scalar.type = 'QUOTE_DOUBLE'
    },
  })
  return document.toString({ flowCollectionPadding: false, lineWidth: 0, doubleQuotedAsJSON: true }).trimEnd()
}

/** Escapes the characters that JSON allows in a string, but that could control a terminal or hide text from a reviewer. */
function withEscapes(text: string): string {
  return text.replaceAll(
    /[\x7f-\x9f\u2028-\u202e\u2066-\u2069\ufeff]/g,
    (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

/**
 * The variable for a header's value. Tenants choose all parts of its name, so the hash keeps them from naming the variable of another
 * webhook, or from getting its value at another URL.
 */
function variableOf({ topic, name, url }: Schemas['Webhook'], header: string): string {
  const digest = hash('sha256', JSON.stringify([topic, name, url, header])).slice(0, 16)
  return `webhook_${name}_${header}_${digest}`.toUpperCase().replaceAll(/\W/g, '_')
}

async function topicEntry(
  cluster: ClusterClient,
  topic: Schemas['TopicSummary'],
  webhooks: readonly Schemas['Webhook'][],
  omit: OmitEntry,
) {
  const groups = [...(await existingGroups(cluster, topic.name))].map(
    ([name, { mode, selection, config = {} }]) =>
      [name, { mode, selection, config: beyondDefaults(config, defaultGroupConfig(mode)) }] as const,
  )
  const hooks = webhooks.flatMap((webhook) => {
    const { name, url, headerNames, selection, verdict } = webhook
    // A tenant can delete a webhook's group. A group that is only unreachable fails the command, because a retry can print it.
    if (webhook.config === undefined && verdict.state === 'blocked')
      return omit({ kind: 'webhook', topic: topic.name, name }, verdict.message)
    const { config } = withSettings(webhook)
    const headers = sectionOf(headerNames.map((header) => [header, `\${${variableOf(webhook, header)}}`]))
    return [
      [
        name,
        { url: escapeVariables(url), headers, selection, config: beyondDefaults(config, WEBHOOK_DEFAULTS) },
      ] as const,
    ]
  })
  const schedules = [...(await existingSchedules(cluster, topic.name))].flatMap((entry) =>
    isPrintable(entry[1])
      ? [entry]
      : omit(
          { kind: 'schedule', topic: topic.name, name: entry[0] },
          'Its value is nested too deeply, or has a number that would change.',
        ),
  )
  return {
    partitions: topic.partitionCount,
    config: beyondDefaults(without(topic.config, TOOL_SETTINGS), TOPIC_DEFAULTS),
    groups: sectionOf(groups),
    webhooks: sectionOf(hooks),
    schedules: sectionOf(schedules),
  }
}

async function accessSections(cluster: ClusterClient, omit: OmitEntry) {
  const issuers = [...(await existingIssuers(cluster))].map(
    ([name, issuer]) => [name, beyondDefaults(issuer, { algorithms: ALGORITHMS, blocked: [] })] as const,
  )
  const all = (await listApiKeys(cluster)).filter((key) => key.id !== ANONYMOUS || key.grants.length > 0)
  const keys = [...groupBy(all, ({ name }) => name)].flatMap(([name, withExpired]) => {
    const named = withExpired.filter((key) => !isExpired(key))
    if (named.length === 0) return omit({ kind: 'api-key', name }, 'A file cannot create an expired key.')
    const { grants, limits, expiresAt } = named[0]!
    const blocked = [...new Set(named.flatMap((key) => key.blocked ?? []))]
    if (areAlike(named))
      return [
        [
          name,
          {
            grants,
            limits: beyondDefaults(limits, {}),
            blocked: blocked.length === 0 ? undefined : blocked,
            expiresAt: named.length === 1 ? expiresAt : undefined,
          },
        ] as const,
      ]
    return omit({ kind: 'api-key', name }, 'Keys with different rights share a name. Rename all but one.')
  })
  return { issuers: sectionOf(issuers), apiKeys: sectionOf(keys) }
}

function beyondDefaults(fields: object, defaults: Section<unknown>): Section<unknown> | undefined {
  const entries = Object.entries(fields)
    .filter(([name, value]) => !isDeepStrictEqual(value, defaults[name]))
    .map(
      ([name, value]: [string, unknown]) =>
        [name, typeof value === 'number' ? amountText(name, value) : value] as const,
    )
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

/** Whether a file can hold the value. JSON has no exact form for 1e999 and -0, and the parser of YAML recurses. */
function isPrintable(value: unknown, depth = 0): boolean {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0)
  if (typeof value !== 'object' || value === null) return true
  return depth < DEPTH_MAX && Object.values(value).every((each) => isPrintable(each, depth + 1))
}
