import { AdminRequest } from '../../service/administration.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { KafkaError, type ErrorScope, type KafkaFailure } from '../wire/errors.ts'
import type { Request } from '../wire/messages.ts'
import { BROKER_RESOURCE } from './broker-resource.ts'
import type { ConfigEntry, ConfigResource } from './config-resource.ts'
import { CONFIG_TYPE } from './config-values.ts'
import { eachItem } from './each-item.ts'
import { GROUP_RESOURCE } from './group-resource.ts'
import { checkDescribedCount, TOPIC_RESOURCE } from './topic-resource.ts'

/** The resource types that have configs, by Kafka's ResourceType code. */
const RESOURCES = new Map<number, { readonly resource: ConfigResource; readonly scope: ErrorScope }>([
  [2, { resource: TOPIC_RESOURCE, scope: 'topic' }],
  [4, { resource: BROKER_RESOURCE, scope: 'cluster' }],
  [32, { resource: GROUP_RESOURCE, scope: 'group' }],
])
/** Kafka's resource types for broker loggers (8) and client metrics (16). Synod has neither, so their lists are empty. */
const EMPTY_TYPES = [8, 16]

interface Named {
  readonly resourceType: number
  readonly resourceName: string
}

function namesOf({ resourceType, resourceName }: Named): Named {
  return { resourceType, resourceName }
}

async function eachResource<Asked extends Named, Fields extends object = object>(
  call: KafkaCall,
  resources: readonly Asked[],
  work: (resource: ConfigResource, asked: Asked) => Promise<Fields | void>,
) {
  const keyOf = ({ resourceType, resourceName }: Named) => `${resourceType} ${resourceName}`
  const results = await eachItem(call, resources, keyOf, async (asked) => {
    const known = RESOURCES.get(asked.resourceType)
    if (known === undefined)
      throw new KafkaError(
        'INVALID_REQUEST',
        `Resources of type ${asked.resourceType} have no settings in Synod.`,
      )
    return work(known.resource, asked).catch((error: unknown) => call.failure(error, known))
  })
  return results.map(([asked, result]) => ({ ...namesOf(asked), ...result }))
}

function rejectAll(resources: readonly Named[], failure: KafkaFailure) {
  return resources.map((asked) => ({ ...namesOf(asked), ...failure }))
}

const describeConfigs = kafkaApi('DescribeConfigs', {
  scope: 'topic',
  async handle(request, call) {
    checkDescribedCount(request.resources.length)
    const admin = new AdminRequest(call.caller)
    const results = await eachResource(call, request.resources, async (resource, asked) => {
      const wanted = new Set(asked.configurationKeys)
      const entries = await resource.describe(asked.resourceName, { call, admin })
      const configs = entries.filter(({ name }) => wanted.size === 0 || wanted.has(name))
      return { configs: configs.map((entry) => describedEntry(entry, request)) }
    })
    return { results }
  },
  reject: ({ resources }, failure) => ({ results: rejectAll(resources, failure) }),
})

function describedEntry(
  entry: ConfigEntry,
  { includeSynonyms, includeDocumentation }: Request<'DescribeConfigs'>,
) {
  const { name, value, configSource, readOnly } = entry
  return {
    name,
    value,
    configSource,
    readOnly,
    configType: CONFIG_TYPE[entry.type],
    synonyms: includeSynonyms ? [{ name, value, source: configSource }] : [],
    documentation: includeDocumentation ? (entry.documentation ?? null) : null,
  }
}

function alterApi(name: 'AlterConfigs' | 'IncrementalAlterConfigs') {
  return kafkaApi(name, {
    scope: 'topic',
    async handle({ resources, validateOnly }, call) {
      const admin = new AdminRequest(call.caller, { isDryRun: validateOnly })
      const replacesAll = name === 'AlterConfigs'
      const responses = await eachResource(call, resources, (resource, { resourceName, configs }) => {
        // In AlterConfigs, unlike IncrementalAlterConfigs, a null value counts as omitted.
        const edits = replacesAll ? configs.filter(({ value }) => value !== null) : configs
        return resource.alter(resourceName, { edits, replacesAll, validateOnly }, { call, admin })
      })
      await admin.finish()
      return { responses }
    },
    reject: ({ resources }, failure) => ({ responses: rejectAll(resources, failure) }),
  })
}

const listConfigResources = kafkaApi('ListConfigResources', {
  scope: 'cluster',
  async handle({ resourceTypes }, call) {
    // An empty list means all resource types, except in version 0, which lists only client metrics subscriptions (Synod has none).
    const types = new Set(resourceTypes.length > 0 || call.version === 0 ? resourceTypes : RESOURCES.keys())
    const request = { call, admin: new AdminRequest(call.caller) }
    const lists = [...types].map(async (resourceType) => {
      if (EMPTY_TYPES.includes(resourceType)) return []
      const names = await RESOURCES.get(resourceType)?.resource.list(request)
      if (names === undefined)
        throw new KafkaError('UNSUPPORTED_VERSION', `There is no resource type ${resourceType}.`)
      call.caller.meter.payScan(names.length)
      return names.map((resourceName) => ({ resourceType, resourceName }))
    })
    return { configResources: (await Promise.all(lists)).flat() }
  },
  reject: (_request, failure) => failure,
})

export const CONFIG_APIS = [
  describeConfigs,
  alterApi('AlterConfigs'),
  alterApi('IncrementalAlterConfigs'),
  listConfigResources,
]
