import { SynodError } from '../../../base/errors.ts'
import { DEFAULT_TOPIC_CONFIG, TOPIC_SETTINGS, type TopicConfig } from '../../../base/topic-settings.ts'
import { editConfigs, type ConfigEdit, type ConfigValues } from './config-values.ts'
import { BATCH_PREFIX_BYTES, TOPIC_CONFIGS, type TopicShape } from './topic-config-table.ts'

// Translates between Kafka's settings of a topic and Synod's (DESIGN.md#settings).

/** Settings for topics that Kafka clients create, so that HTTP producers send a key to the same partition as Kafka's Java client. */
export const KAFKA_TOPIC: Partial<TopicConfig> = { partitioner: 'murmur2', keyPlacement: 'free' }

interface ProduceRules {
  /** The size limit of a produced batch, measured as the client sent it, before decompression. */
  readonly batchBytesMax: number
  /** The time of the append replaces the producer's timestamps. */
  readonly usesAppendTime: boolean
}

const produceRules = new WeakMap<TopicConfig, ProduceRules>()

/** The topic's rules for Kafka producers. Cheap enough to call for each request. */
export function produceRulesOf(config: TopicConfig): ProduceRules {
  let rules = produceRules.get(config)
  if (rules === undefined) {
    const values = storedValues(config)
    const valueOf = (name: string) =>
      values.get(name) ?? TOPIC_CONFIGS.get(name)!.read({ config, replicationFactor: 1 })
    rules = {
      batchBytesMax: Number(valueOf('max.message.bytes')),
      usesAppendTime: valueOf('message.timestamp.type') === 'LogAppendTime',
    }
    produceRules.set(config, rules)
  }
  return rules
}

/** A topic's explicitly set Kafka configs. If the equivalent Synod setting was changed later, it overrides what a Kafka client set. */
export function topicConfigValues(topic: TopicShape): ConfigValues {
  const { config, replicationFactor } = topic
  const values = storedValues(config)
  for (const [name, row] of TOPIC_CONFIGS) {
    const { field } = row
    const text = values.get(name)
    if (field === undefined) continue
    if (text !== undefined && row.write!(text, { all: values, replicationFactor }) === config[field]) continue
    if (config[field] === DEFAULT_TOPIC_CONFIG[field]) values.delete(name)
    else values.set(name, row.read(topic))
  }
  return values
}

/** Translates edits of Kafka configs into a change of Synod's topic settings. With `replacesAll`, omitted configs are reset. */
export function editTopicConfig(
  topic: TopicShape,
  edits: readonly ConfigEdit[],
  replacesAll = false,
): Partial<TopicConfig> {
  const before = topicConfigValues(topic)
  const after = editConfigs(replacesAll ? new Map() : before, edits, (name) => {
    const row = TOPIC_CONFIGS.get(name)
    return row && { kind: row.kind, byDefault: row.read(topic) }
  })
  checkLags(after)
  const [old, wanted] = [configOf(before, topic), configOf(after, topic)]
  // A setting that the edits leave alone keeps its value, even one that Kafka cannot express.
  const changed = Object.entries(wanted).filter(([field, value]) => value !== old[field])
  const text = textOf(after)
  return {
    ...Object.fromEntries(changed),
    ...(text !== topic.config.kafkaSettings && { kafkaSettings: text }),
  }
}

function configOf(all: ConfigValues, { replicationFactor }: TopicShape): Record<string, unknown> {
  // `max.message.bytes` never lowers the record size limit below its default, because large records may arrive in a small compressed batch.
  const { default: usual, max } = TOPIC_SETTINGS.recordBytesMax
  const recordBytes = Number(all.get('max.message.bytes') ?? 0) - BATCH_PREFIX_BYTES
  const config: Record<string, unknown> = { recordBytesMax: Math.min(max, Math.max(usual, recordBytes)) }
  for (const [name, row] of TOPIC_CONFIGS) {
    const value = all.get(name)
    if (row.field !== undefined)
      config[row.field] =
        value === undefined ? DEFAULT_TOPIC_CONFIG[row.field] : row.write!(value, { all, replicationFactor })
  }
  return config
}

function checkLags(values: ConfigValues): void {
  const [min, max] = [values.get('min.compaction.lag.ms'), values.get('max.compaction.lag.ms')]
  if (Number(min) > Number(max))
    throw new SynodError(
      'invalid-config',
      `min.compaction.lag.ms is ${min}, but max.compaction.lag.ms is only ${max}.`,
      {
        hint: 'The minimum must not exceed the maximum.',
      },
    )
}

function textOf(values: ConfigValues): string | null {
  const pairs = Array.from(values, ([name, value]) => `${name}=${value}`)
  const text = pairs.sort().join(' ')
  if (text === '') return null
  if (TOPIC_SETTINGS.kafkaSettings.pattern.test(text)) return text
  throw new SynodError('invalid-config', `The settings of the topic would take ${text.length} bytes.`, {
    hint: 'A topic has room for 4 KiB. Throttled replicas have no effect in Synod, so leave them out.',
  })
}

/** Parses the topic's `kafkaSettings` text. Unknown or invalid entries are skipped, because HTTP clients can store any text there. */
function storedValues({ kafkaSettings }: TopicConfig): Map<string, string> {
  const values = new Map<string, string>()
  for (const pair of kafkaSettings?.split(' ') ?? []) {
    const [name = '', value = ''] = pair.split('=')
    const kind = TOPIC_CONFIGS.get(name)?.kind
    const parts = kind?.type === 'list' ? value.split(',').filter(Boolean) : [value]
    if (kind !== undefined && parts.every((part) => kind.accepts(part)))
      values.set(name, [...new Set(parts)].join(','))
  }
  return values
}
