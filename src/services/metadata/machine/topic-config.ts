import { requireLevel } from '../../../base/errors.ts'
import type { ChangeOf, ConfigProblem } from '../../../base/settings.ts'
import { minInSyncProblem, TOPIC_NAME } from '../../../base/topic.ts'
import { archiveProblem, topicSettings, type TopicConfig } from '../../../base/topic-settings.ts'

export function isTopicName(name: string): boolean {
  return TOPIC_NAME.test(name)
}

/** The first problem of a complete configuration, if any. */
export function configProblem(config: TopicConfig, replicationFactor: number): ConfigProblem | undefined {
  return (
    topicSettings.boundsProblem(config) ??
    minInSyncProblem(config.minInSync, replicationFactor) ??
    archiveProblem(config)
  )
}

/** Validates a change to an existing topic. */
export function changeProblem(
  before: TopicConfig,
  after: TopicConfig,
  replicationFactor: number,
): ConfigProblem | undefined {
  // Only a new topic can be restored into. With an existing one, brokers with stale metadata would still accept producers' records.
  if (before.origin === null && after.origin !== null)
    return {
      field: 'origin',
      detail: 'Only a new topic can get an origin.',
      hint: 'Restore into a topic with another name, or delete this one first.',
    }
  return topicSettings.fixedProblem(before, after) ?? configProblem(after, replicationFactor)
}

export function sameConfig(a: TopicConfig, b: TopicConfig): boolean {
  return topicSettings.differences(a, b).length === 0
}

/** Omits the settings that need a higher feature level. Throws 'upgrade-unfinished' if one of them differs from its default. */
export function settingsAt<Config extends ChangeOf<TopicConfig>>(level: number, config: Config): Config {
  return topicSettings.map<TopicConfig & Config>((setting, name) => {
    const value = config[name]
    if (setting.level === undefined || setting.level <= level) return value
    if (value !== undefined && value !== setting.default)
      requireLevel(level, setting.level, `The setting ${name}`)
    return undefined
  })
}
