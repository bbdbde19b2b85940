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

/** Some settings; what is left out stays as it is. */
export type ConfigChange = { readonly [Name in keyof TopicConfig]?: TopicConfig[Name] | undefined }

export function isTopicName(name: string): boolean {
  return TOPIC_NAME.test(name)
}

/** Why a configuration is refused, for people. */
export interface ConfigProblem {
  readonly field: keyof TopicConfig
  readonly detail: string
  readonly hint: string
}

/** The first thing that is wrong with a configuration for `replicationFactor` replicas; undefined when nothing is. */
export function configProblem(config: TopicConfig, replicationFactor: number): ConfigProblem | undefined {
  return boundsProblem(config) ?? minInSyncProblem(config.minInSync, replicationFactor)
}

/** The first of the given settings that is invalid for any topic. */
export function boundsProblem(config: ConfigChange): ConfigProblem | undefined {
  for (const field of SETTING_NAMES) {
    if (config[field] === undefined) continue
    const expected = unmetExpectation(TOPIC_SETTINGS[field], config[field])
    if (expected !== undefined)
      return { field, detail: `${field} is ${JSON.stringify(config[field])}.`, hint: `It is ${expected}.` }
  }
  return undefined
}

/** What the value should have been; undefined if it fits. */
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

/** Below a majority it would promise nothing; above the replicas it would refuse every record. */
function minInSyncProblem(minInSync: number | null, replicationFactor: number): ConfigProblem | undefined {
  const lowest = majority(replicationFactor)
  if (minInSync === null || (minInSync >= lowest && minInSync <= replicationFactor)) return undefined
  return {
    field: 'minInSync',
    detail: `minInSync is ${minInSync}, with ${replicationFactor} replicas a partition.`,
    hint: `It is ${lowest} to ${replicationFactor} for this topic, or null: a majority of the replicas.`,
  }
}

/** Why `after` may not follow `before` on a topic that exists; undefined when it may. */
export function changeProblem(
  before: TopicConfig,
  after: TopicConfig,
  replicationFactor: number,
): ConfigProblem | undefined {
  for (const field of SETTING_NAMES) {
    if (!('isFixed' in TOPIC_SETTINGS[field]) || before[field] === after[field]) continue
    const detail = `${field} of a topic that exists stays ${before[field]}.`
    return { field, detail, hint: 'It is chosen when the topic is created: create another topic.' }
  }
  return configProblem(after, replicationFactor)
}

/** A problem as the error that it is: 'invalid-config'. */
export function configError({ field, detail, hint }: ConfigProblem): SynodError {
  return new SynodError('invalid-config', detail, { hint, facts: { field } })
}

/** `base` with what `change` names. */
export function mergeConfig(base: TopicConfig, change: ConfigChange): TopicConfig {
  return mapSettings((_, name) => (change[name] === undefined ? base[name] : change[name]))
}

export function sameConfig(a: TopicConfig, b: TopicConfig): boolean {
  return SETTING_NAMES.every((field) => a[field] === b[field])
}

/** A place where a topic is not what was asked for. */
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

/** Where `config` is not what `asked` names. */
export function configDifferences(asked: ConfigChange, config: TopicConfig): Difference[] {
  return SETTING_NAMES.filter((field) => asked[field] !== undefined && asked[field] !== config[field]).map(
    (field) => ({
      field: `config.${field}`,
      asked: asked[field],
      actual: config[field],
    }),
  )
}
