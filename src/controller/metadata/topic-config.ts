import { majority } from '../../types/majority.ts'
import { TOPIC_NAME } from '../../types/topic.ts'
import {
  mapSettings,
  SETTING_NAMES,
  TOPIC_SETTINGS,
  type TopicConfig,
  type TopicSetting,
} from '../../types/topic-settings.ts'
import { SynodError } from '../../errors.ts'

/** Omitted settings keep their values. */
export type ConfigChange = { readonly [Name in keyof TopicConfig]?: TopicConfig[Name] | undefined }

export function isTopicName(name: string): boolean {
  return TOPIC_NAME.test(name)
}

export interface ConfigProblem {
  readonly field: keyof TopicConfig
  readonly detail: string
  readonly hint: string
}

/** The first problem of a complete configuration, if any. */
export function configProblem(config: TopicConfig, replicationFactor: number): ConfigProblem | undefined {
  return boundsProblem(config) ?? minInSyncProblem(config.minInSync, replicationFactor)
}

/** The first of the given settings that is invalid for any topic. */
export function boundsProblem(config: ConfigChange): ConfigProblem | undefined {
  for (const field of SETTING_NAMES) {
    if (config[field] === undefined) continue
    const expected = unmetExpectation(TOPIC_SETTINGS[field], config[field])
    if (expected !== undefined)
      return {
        field,
        detail: `${field} is ${JSON.stringify(config[field])}.`,
        hint: `It must be ${expected}.`,
      }
  }
  return undefined
}

/** Describes the allowed values if `value` is not one of them. */
function unmetExpectation(setting: TopicSetting, value: unknown): string | undefined {
  switch (setting.kind) {
    case 'flag':
      return typeof value === 'boolean' ? undefined : 'true or false'
    case 'word':
      return setting.words.some((word) => word === value)
        ? undefined
        : setting.words.map((word) => `"${word}"`).join(' or ')
    case 'number': {
      const { min, max, nullMeans } = setting
      if (value === null && nullMeans !== undefined) return undefined
      if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max)
        return undefined
      return `a whole number from ${min} to ${max}${nullMeans === undefined ? '' : `, or null: ${nullMeans}`}`
    }
  }
}

/** Less than a majority would guarantee nothing. More than the replicas would reject every record. */
function minInSyncProblem(minInSync: number | null, replicationFactor: number): ConfigProblem | undefined {
  const lowest = majority(replicationFactor)
  if (minInSync === null || (minInSync >= lowest && minInSync <= replicationFactor)) return undefined
  return {
    field: 'minInSync',
    detail: `minInSync is ${minInSync}, but each partition has ${replicationFactor} replicas.`,
    hint: `It must be ${lowest} to ${replicationFactor} for this topic, or null: a majority of the replicas.`,
  }
}

/** Validates a change to an existing topic. */
export function changeProblem(
  before: TopicConfig,
  after: TopicConfig,
  replicationFactor: number,
): ConfigProblem | undefined {
  for (const field of SETTING_NAMES) {
    if (!('isFixed' in TOPIC_SETTINGS[field]) || before[field] === after[field]) continue
    const detail = `${field} is ${before[field]} and cannot be changed.`
    return { field, detail, hint: 'Create another topic with the value that you need.' }
  }
  return configProblem(after, replicationFactor)
}

export function configError({ field, detail, hint }: ConfigProblem): SynodError {
  return new SynodError('invalid-config', detail, { hint, facts: { field } })
}

export function mergeConfig(base: TopicConfig, change: ConfigChange): TopicConfig {
  return mapSettings((_, name) => (change[name] === undefined ? base[name] : change[name]))
}

export function sameConfig(a: TopicConfig, b: TopicConfig): boolean {
  return SETTING_NAMES.every((field) => a[field] === b[field])
}

/** A field in which an existing topic differs from a request. */
export interface Difference {
  readonly field: string
  readonly asked: unknown
  readonly actual: unknown
}

/** For example 'partitions: 1, not 3': the actual value, then the requested one. */
export function describeDifferences(differences: readonly Difference[]): string {
  return differences
    .map(({ field, actual, asked }) => `${field}: ${String(actual)}, not ${String(asked)}`)
    .join('; ')
}

export function configDifferences(asked: ConfigChange, config: TopicConfig): Difference[] {
  return SETTING_NAMES.filter((field) => asked[field] !== undefined && asked[field] !== config[field]).map(
    (field) => ({
      field: `config.${field}`,
      asked: asked[field],
      actual: config[field],
    }),
  )
}
