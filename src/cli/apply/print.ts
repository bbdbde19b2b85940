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
  isPrintable,
  READS_AT_ONCE,
  sectionOf,
  TOPIC_DEFAULTS,
  WEBHOOK_DEFAULTS,
  without,
  withSettings,
} from './state.ts'
import { escapeVariables } from './file.ts'

const HEAD = ` yaml-language-server: $schema=synod.schema.json
 For that file: synod apply --schema > synod.schema.json`

/** Prints what the caller may see and manage, without defaults and without secrets. */
export async function printDeclaration(
  cluster: ClusterClient,
  isJson: boolean,
  output: Output,
): Promise<void> {
  const { grants } = await dataOf(cluster.api.GET('/v1/whoami'))
  const all = [...(await existingTopics(cluster)).values()]
  const own = all.filter(
    ({ name, config }) => config.origin === null && permits(grants, 'send-out', { topic: name }),
  )
  const omitted = all.filter((topic) => !own.includes(topic)).map(({ name }) => name)
  if (omitted.length > 0)
    output.note(
      `The file omits topics that are being restored, or for which you lack read or manage: ${namesText(omitted)}.`,
    )
  const webhooks = groupBy(await allWebhooks(cluster), ({ topic }) => topic)
  const topics = await mapConcurrently(own, READS_AT_ONCE, async (topic) => {
    return [topic.name, await topicEntry(cluster, topic, webhooks.get(topic.name) ?? [], output)] as const
  })
  if (
    own.some(({ name }) =>
      webhooks.get(name)?.some(({ url }) => new URL(url).href !== `${new URL(url).origin}/`),
    )
  )
    output.note(
      'The file has the whole URLs of webhooks. If a path or query is a secret, replace it with a variable, as in ${SHOP_TOKEN}.',
    )
  const content = {
    topics: sectionOf(topics),
    ...(permits(grants, 'admin') && (await accessSections(cluster, output))),
  }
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
  output: Output,
) {
  const groups = [...(await existingGroups(cluster, topic.name))].map(
    ([name, { mode, selection, config = {} }]) =>
      [name, { mode, selection, config: beyondDefaults(config, defaultGroupConfig(mode)) }] as const,
  )
  const omit = (what: string, reason: string): [] => {
    output.note(printable(`The file omits the ${what} of ${topic.name}. ${reason}`))
    return []
  }
  const hooks = webhooks.flatMap((webhook) => {
    const { name, url, headerNames, selection, verdict } = webhook
    // A tenant can delete a webhook's group. A group that is only unreachable fails the command, or --prune would delete its webhook later.
    if (webhook.config === undefined && verdict.state === 'blocked')
      return omit(`webhook ${name}`, verdict.message)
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
      : omit(`schedule ${entry[0]}`, 'Its value is nested too deeply, or has a number that would change.'),
  )
  return {
    partitions: topic.partitionCount,
    config: beyondDefaults(without(topic.config, TOOL_SETTINGS), TOPIC_DEFAULTS),
    groups: sectionOf(groups),
    webhooks: sectionOf(hooks),
    schedules: sectionOf(schedules),
  }
}

async function accessSections(cluster: ClusterClient, output: Output) {
  const issuers = [...(await existingIssuers(cluster))].map(
    ([name, issuer]) => [name, beyondDefaults(issuer, { algorithms: ALGORITHMS, blocked: [] })] as const,
  )
  const live = (await listApiKeys(cluster)).filter(
    (key) => !isExpired(key) && (key.id !== ANONYMOUS || key.grants.length > 0),
  )
  const keys = [...groupBy(live, ({ name }) => name)].flatMap(([name, named]) => {
    const { grants, limits, expiresAt } = named[0]!
    if (areAlike(named))
      return [
        [
          name,
          {
            grants,
            limits: beyondDefaults(limits, {}),
            expiresAt: named.length === 1 ? expiresAt : undefined,
          },
        ] as const,
      ]
    output.note(`The file omits the API keys named ${name}, because their rights differ. Rename all but one.`)
    return []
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
