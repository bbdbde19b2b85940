// The shape of synod.yaml. It is put together from the request bodies in the cluster's OpenAPI document, so it has no copy of their fields.
import type { Schemas } from 'synod-client/api'
import { isJsonObject } from '../../base/json.ts'
import { SIZE_UNITS, unitOf } from '../../base/sizes.ts'
import { DURATION } from '../../base/time/duration.ts'
import { TOPIC_NAME, TOPIC_NAME_HINT } from '../../base/topic.ts'
import { ISSUER_NAME } from '../../services/access/issuers.ts'
import { KEY_NAME } from '../../services/access/principal.ts'
import { GROUP_NAME, GROUP_NAME_HINT } from '../../services/groups/port/name.ts'
import { WEBHOOK_NAME, WEBHOOK_NAME_HINT } from '../../services/metadata/port/webhook.ts'
import { INVENTORY_NAME, INVENTORY_NAME_HINT } from '../../services/metadata/port/inventory.ts'
import { SCHEDULE_NAME } from '../../services/schedules/port/name.ts'
import type { ClusterClient } from '../client/cluster-client.ts'

export type Section<Item> = Readonly<Record<string, Item>>
export type DeclaredSchedule = Omit<Schemas['ScheduleInput'], 'cron'> & { readonly cron: string }
export type DeclaredKey = Omit<Schemas['ApiKeySpec'], 'name'>
export type DeclaredTopic = Schemas['TopicSpec'] & {
  readonly groups?: Section<Schemas['GroupSpec']>
  readonly webhooks?: Section<Schemas['WebhookSpec']>
  readonly schedules?: Section<DeclaredSchedule>
}

export interface Declaration {
  readonly name?: string
  readonly keep?: readonly string[]
  readonly topics?: Section<DeclaredTopic>
  readonly issuers?: Section<Schemas['IssuerSpec']>
  readonly apiKeys?: Section<DeclaredKey>
}

/** The keywords of JSON Schema that the command reads. */
export interface Shape {
  readonly type?: string | readonly string[]
  readonly description?: string
  readonly properties?: Section<Shape>
  readonly additionalProperties?: Shape | boolean
  readonly propertyNames?: Shape
  readonly required?: readonly string[]
  readonly items?: Shape
  readonly maxItems?: number
  readonly enum?: readonly unknown[]
  readonly pattern?: string
  readonly format?: string
  readonly maxLength?: number
  readonly minimum?: number
  readonly maximum?: number
}

/** The topic settings that a restore and Kafka's tools keep their state in. */
export const TOOL_SETTINGS = ['origin', 'kafkaSettings']
/** A second `$` before it escapes a variable. */
export const VARIABLE = /\$?\$\{([A-Za-z_]\w*)\}/g

const SIZE = `^[1-9][0-9]*(?:B|${SIZE_UNITS.map(([unit]) => unit).join('|')})?$`
const NAME_HINT = 'A name begins with a letter or a digit, and continues with those, dots, dashes and _.'
const TOPIC_SCHEMA: Shape = {
  type: ['object', 'string', 'null'],
  pattern: '^@.',
  description:
    "A JSON Schema for the values of new records, or the name of a file with one, as in '@order.json'.",
}
const KEPT_ENTRY: Shape = {
  type: 'string',
  pattern: '^(?:topic [*]|(?:topic|issuer|api-key) [^*]+|(?:group|webhook|schedule) [^/*]+/.+)$',
  description:
    'Give a kind and a name, as in `topic orders` or `webhook orders/shop`. `topic *` means all topics.',
}
const SECRET: Shape = {
  type: 'string',
  pattern: VARIABLE.source,
  description: 'Secrets do not belong in the file. Take the value from a variable, as in ${SHOP_TOKEN}.',
}

export async function declarationShape(cluster: ClusterClient): Promise<Shape> {
  const document = await cluster.call((client, options) => client.get('/openapi.json', options))
  const { schemas } = (document as { components: { schemas: Section<unknown> } }).components
  const body = (name: keyof Schemas) => inlined(schemas[name], schemas) as Shape
  const topic = body('TopicSpec')
  const webhook = edited(body('WebhookSpec'), {
    secret: SECRET,
    headers: { type: 'object', additionalProperties: SECRET, description: 'Sent with every request.' },
  })
  const schedule = edited(body('ScheduleInput'), {}, ['delay', 'at', 'encoded', 'owner'])
  const sections = {
    config: edited(topic.properties!['config']!, { schema: TOPIC_SCHEMA }, TOOL_SETTINGS),
    groups: section(body('GroupSpec'), GROUP_NAME, GROUP_NAME_HINT),
    webhooks: section(webhook, WEBHOOK_NAME, WEBHOOK_NAME_HINT),
    schedules: section(
      { ...schedule, description: 'A recurring schedule.', required: ['cron'] },
      SCHEDULE_NAME,
    ),
  }
  return {
    type: 'object',
    additionalProperties: false,
    properties: {
      name: {
        type: 'string',
        pattern: INVENTORY_NAME.source,
        description: `The name under which the cluster remembers what this file has declared. ${INVENTORY_NAME_HINT}`,
      },
      keep: { type: 'array', items: KEPT_ENTRY, description: 'The entries that --prune does not delete.' },
      topics: section(edited(topic, sections), TOPIC_NAME, TOPIC_NAME_HINT),
      issuers: section(body('IssuerSpec'), ISSUER_NAME),
      apiKeys: section(edited(body('ApiKeySpec'), {}, ['name']), KEY_NAME),
    },
  }
}

/** A JSON Schema for editors. They see the file before units are converted, and before an empty entry becomes `{}`. */
export function editorSchema(shape: Shape): object {
  const widened = (each: Shape, name = ''): Shape => {
    const { properties, additionalProperties: rest, items, required = [] } = each
    const [types, unit] = [[each.type ?? []].flat(), unitOf(name)]
    if (types.includes('integer') && unit !== undefined)
      return { ...each, type: [...types, 'string'], pattern: unit === 'size' ? SIZE : DURATION.source }
    const fields = Object.entries(properties ?? {}).map(([field, part]) => [field, widened(part, field)])
    return {
      ...each,
      ...(each.type === 'object' && required.length === 0 && { type: ['object', 'null'] }),
      ...(properties && { properties: Object.fromEntries(fields) as Section<Shape> }),
      ...(typeof rest === 'object' && { additionalProperties: widened(rest) }),
      ...(items && { items: widened(items) }),
    }
  }
  return { $schema: 'http://json-schema.org/draft-07/schema#', title: 'synod.yaml', ...widened(shape) }
}

function inlined(part: unknown, schemas: Section<unknown>): unknown {
  if (Array.isArray(part)) return part.map((each) => inlined(each, schemas))
  if (!isJsonObject(part)) return part
  const { $ref, example: _, ...own } = part
  const target = typeof $ref === 'string' ? inlined(schemas[$ref.split('/').at(-1)!], schemas) : {}
  const members = Object.entries(own).map(([name, each]) => [name, inlined(each, schemas)])
  return { ...(target as object), ...Object.fromEntries(members) }
}

function edited(shape: Shape, added: Section<Shape>, removed: readonly string[] = []): Shape {
  const kept = Object.entries(shape.properties ?? {}).filter(([name]) => !removed.includes(name))
  const required = (shape.required ?? []).filter((name) => !removed.includes(name))
  return { ...shape, properties: { ...Object.fromEntries(kept), ...added }, required }
}

function section(item: Shape, name: RegExp, hint = NAME_HINT): Shape {
  return {
    type: 'object',
    propertyNames: { pattern: name.source, description: hint },
    additionalProperties: item,
  }
}
