import { replicationFactorOf, TOPIC_NAME, TOPIC_NAME_HINT, type Topic } from '../../../base/topic.ts'
import { visibleTopics } from '../../service/topics.ts'
import { KafkaError } from '../wire/errors.ts'
import { CONFIG_SOURCE, type ConfigEntry, type ConfigResource } from './config-resource.ts'
import { TOPIC_CONFIGS, type TopicShape } from './topic-config-table.ts'
import { editTopicConfig, inheritedValues, topicConfigValues } from './topic-config.ts'

/** The most resources whose configs one response lists. Each topic has about 40, and the response is encoded in one step. */
const DESCRIBED_MAX = 5_000

export const TOPIC_RESOURCE: ConfigResource = {
  list: ({ call }) => visibleTopics(call.caller).map(({ name }) => name),
  async describe(name, { call, admin }) {
    call.caller.authorize({ rule: 'see-topic', topic: name })
    return topicConfigEntries(shapeOf(await admin.topic(checkedTopicName(name))))
  },
  alter: (name, { edits, replacesAll }, { admin }) =>
    admin.alterTopic(checkedTopicName(name), (topic) => ({
      partitions: undefined,
      config: editTopicConfig(shapeOf(topic), edits, replacesAll),
    })),
}

export function checkedTopicName(name: string): string {
  if (TOPIC_NAME.test(name)) return name
  throw new KafkaError('INVALID_TOPIC_EXCEPTION', TOPIC_NAME_HINT)
}

/** Limits the size of a request whose response lists the settings of each topic. */
export function checkDescribedCount(count: number): void {
  if (count > DESCRIBED_MAX)
    throw new KafkaError('POLICY_VIOLATION', `Send at most ${DESCRIBED_MAX} names in one request.`)
}

export function topicConfigEntries(topic: TopicShape): ConfigEntry[] {
  const [values, inherited] = [topicConfigValues(topic), inheritedValues(topic.config)]
  const sourceOf = (name: string) =>
    values.has(name) ? 'topic' : inherited.has(name) ? 'brokerFile' : 'default'
  return [...TOPIC_CONFIGS]
    .filter(([name, { isRetired }]) => isRetired !== true || sourceOf(name) !== 'default')
    .map(([name, row]) => ({
      name,
      value: values.get(name) ?? inherited.get(name) ?? row.read(topic),
      type: row.kind.type,
      configSource: CONFIG_SOURCE[sourceOf(name)],
      documentation: row.isIgnored ? 'Synod stores this setting, but it has no effect.' : undefined,
    }))
}

function shapeOf({ config, partitions }: Topic): TopicShape {
  return { config, replicationFactor: replicationFactorOf(partitions[0]!) }
}
