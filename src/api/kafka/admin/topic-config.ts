import { SynodError } from '../../../base/errors.ts'
import { DEFAULT_TOPIC_CONFIG, TOPIC_SETTINGS, type TopicConfig } from '../../../base/topic-settings.ts'
import { editConfigs, type ConfigEdit, type ConfigValues } from './config-values.ts'
import { BATCH_PREFIX_BYTES, TOPIC_CONFIGS, type TopicShape } from './topic-config-table.ts'

// Translates between Kafka's settings of a topic and Synod's (DESIGN.md#settings).

/** Settings for topics that Kafka clients create. Each client chooses the partition of a key in its own way. */
const KAFKA_TOPIC: Partial<TopicConfig> = { keyPlacement: 'free' }
/** Marks the entries of `kafkaSettings` that came from the broker's `kafka.topicDefaults`. */
const INHERITED = 'default:'

export interface ProduceRules {
  /** The size limit of a produced batch, measured as the client sent it, before decompression. */
  readonly batchBytesMax: number
  /** The time of the append replaces the producer's timestamps. */
  readonly usesAppendTime: boolean
  /** How far a record's timestamp may be from the broker's clock. */
  readonly behindMsMax: number
  readonly aheadMsMax: number
  /** The size limit of one record in a compressed batch. */
  readonly inflatedBytesMax: number
}

const produceRules = new WeakMap<TopicConfig, ProduceRules>()

/** The topic's rules for Kafka producers. Cheap enough to call for each request. */
export function produceRulesOf(config: TopicConfig): ProduceRules {
  let rules = produceRules.get(config)
  if (rules === undefined) {
    const values = withInherited(config, storedValues(config))
    const valueOf = (name: string) =>
      values.get(name) ?? TOPIC_CONFIGS.get(name)!.read({ config, replicationFactor: 1 })
    // As in Kafka 3, the older setting for both directions applies where the newer one is not set.
    const boundOf = (name: string) =>
      Number(values.get(name) ?? values.get('message.timestamp.difference.max.ms') ?? valueOf(name))
    rules = {
      batchBytesMax: Number(valueOf('max.message.bytes')),
      usesAppendTime: valueOf('message.timestamp.type') === 'LogAppendTime',
      behindMsMax: boundOf('message.timestamp.before.max.ms'),
      aheadMsMax: boundOf('message.timestamp.after.max.ms'),
      inflatedBytesMax: Number(valueOf('max.decompressed.message.bytes')),
    }
    produceRules.set(config, rules)
  }
  return rules
}

/**
 * The settings of a topic that a Kafka client creates, before the client's own. `defaults` is the broker's `kafka.topicDefaults`.
 * Errors: 'invalid-config', 'invalid-field'.
 */
export function newTopicConfig(defaults: string, replicationFactor: number): Partial<TopicConfig> {
  const edits = (defaults.match(/\S+/g) ?? []).map((pair) => {
    const [name = '', ...value] = pair.split('=')
    if (value.length > 1 || !TOPIC_CONFIGS.has(name))
      throw new SynodError('invalid-config', `'${pair}' is not a topic setting of Kafka with its value.`, {
        hint: "Use the names without 'log.', and spaces in between: retention.ms=604800000 min.insync.replicas=2.",
      })
    return { name, value: value[0] ?? null }
  })
  const edited = editTopicConfig({ config: DEFAULT_TOPIC_CONFIG, replicationFactor }, edits)
  const kafkaSettings = edited.kafkaSettings?.replaceAll(/\S+/g, (pair) => INHERITED + pair)
  return { ...KAFKA_TOPIC, ...edited, ...(kafkaSettings !== undefined && { kafkaSettings }) }
}

/** The values that a topic got from `kafka.topicDefaults`. They apply wherever it has no explicit one. */
export function inheritedValues(config: TopicConfig): ConfigValues {
  return storedValues(config, INHERITED)
}

function withInherited(config: TopicConfig, explicit: ConfigValues): ConfigValues {
  return new Map([...inheritedValues(config), ...explicit])
}

/** A topic's explicitly set Kafka configs. If the equivalent Synod setting was changed later, it overrides what a Kafka client set. */
export function topicConfigValues(topic: TopicShape): ConfigValues {
  const { config, replicationFactor } = topic
  const [values, inherited] = [storedValues(config), inheritedValues(config)]
  for (const [name, row] of TOPIC_CONFIGS) {
    const { field } = row
    if (field === undefined) continue
    const around = { all: new Map([...inherited, ...values]), replicationFactor }
    const translated = (text: string | undefined) =>
      text === undefined ? DEFAULT_TOPIC_CONFIG[field] : row.write!(text, around)
    if (values.has(name) && translated(values.get(name)) === config[field]) continue
    if (translated(inherited.get(name)) === config[field]) values.delete(name)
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
  const all = withInherited(topic.config, after)
  checkLags(all)
  const [old, wanted] = [configOf(withInherited(topic.config, before), topic), configOf(all, topic)]
  // Only an edit of `retention.ms` itself changes how a record's age is measured, because that can delete records.
  if (replacesAll || edits.some(({ name }) => name === 'retention.ms')) {
    old['retentionFrom'] = topic.config.retentionFrom
    wanted['retentionFrom'] = wanted['retentionMs'] === null ? 'append' : 'timestamp'
  }
  // A setting that the edits leave alone keeps its value, even one that Kafka cannot express.
  const changed = Object.entries(wanted).filter(([field, value]) => value !== old[field])
  const text = textOf(after, inheritedValues(topic.config))
  return {
    ...Object.fromEntries(changed),
    ...(text !== topic.config.kafkaSettings && { kafkaSettings: text }),
  }
}

function configOf(all: ConfigValues, { replicationFactor }: TopicShape): Record<string, unknown> {
  // `max.message.bytes` never lowers the record size limit below its default, because large records may arrive in a small compressed batch.
  const { default: usual, max } = TOPIC_SETTINGS.maxRecordBytes
  const recordBytes = Number(all.get('max.message.bytes') ?? 0) - BATCH_PREFIX_BYTES
  const config: Record<string, unknown> = { maxRecordBytes: Math.min(max, Math.max(usual, recordBytes)) }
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

function textOf(explicit: ConfigValues, inherited: ConfigValues): string | null {
  const pairs = Array.from(explicit, ([name, value]) => `${name}=${value}`)
  for (const [name, value] of inherited) pairs.push(`${INHERITED}${name}=${value}`)
  const text = pairs.sort().join(' ')
  if (text === '') return null
  if (TOPIC_SETTINGS.kafkaSettings.pattern.test(text)) return text
  throw new SynodError('invalid-config', `The settings of the topic would take ${text.length} bytes.`, {
    hint: 'A topic has room for 4 KiB. Throttled replicas have no effect in Synod, so leave them out.',
  })
}

/** Parses the topic's `kafkaSettings` text. Unknown or invalid entries are skipped, because HTTP clients can store any text there. */
function storedValues({ kafkaSettings }: TopicConfig, prefix = ''): Map<string, string> {
  const values = new Map<string, string>()
  for (const pair of kafkaSettings?.split(' ') ?? []) {
    if (!pair.startsWith(prefix)) continue
    const [name = '', value = ''] = pair.slice(prefix.length).split('=')
    const kind = TOPIC_CONFIGS.get(name)?.kind
    const parts = kind?.type === 'list' ? value.split(',').filter(Boolean) : [value]
    if (kind !== undefined && parts.every((part) => kind.accepts(part)))
      values.set(name, [...new Set(parts)].join(','))
  }
  return values
}
