import { inSyncNeeded, majority } from '../../../base/majority.ts'
import { isCompacted, TOPIC_SETTINGS, type TopicConfig } from '../../../base/topic-settings.ts'
import { LONG_MAX, integerConfig, enumConfig, type ConfigKind, type ConfigValues } from './config-values.ts'

/** The properties of a topic that determine its Kafka settings. */
export interface TopicShape {
  readonly config: TopicConfig
  readonly replicationFactor: number
}

export interface TopicConfigRow {
  readonly kind: ConfigKind
  /** Derives the Kafka config's value from the topic. It is used unless the topic's `kafkaSettings` has an explicit value. */
  read(topic: TopicShape): string
  /** The Synod topic setting that this Kafka config maps to. Without one, the value is only kept as text in the topic's `kafkaSettings`. */
  readonly field?: keyof TopicConfig
  /** Converts Kafka's value to a value of `field`, clamped to its bounds. */
  write?(
    value: string,
    around: { all: ConfigValues; replicationFactor: number },
  ): TopicConfig[keyof TopicConfig]
  readonly isIgnored?: true
  /** Kafka 4 no longer has this setting, but older tools set it. It is listed only if it is set. */
  readonly isRetired?: true
}

/** The size of a Kafka batch's offset and length fields. Kafka's default `max.message.bytes` is 1 MiB plus this much. */
export const BATCH_PREFIX_BYTES = 12

const int = (min: number) => integerConfig('int', min)
const long = (min: number) => integerConfig('long', min)
const MESSAGE_BYTES_MAX = TOPIC_SETTINGS.maxRecordBytes.max + BATCH_PREFIX_BYTES
const messageBytes: ConfigKind = {
  ...int(0),
  allowed: `a whole number from 0 to ${MESSAGE_BYTES_MAX}, because Synod stores no record above 10 MiB`,
  accepts: (text) => int(0).accepts(text) && Number(text) <= MESSAGE_BYTES_MAX,
}
const flag = enumConfig('boolean', 'true', 'false')
const ratio: ConfigKind = {
  type: 'double',
  allowed: 'a number from 0 to 1',
  accepts: (text) => /^[\d.eE-]{1,30}$/.test(text) && Number(text) >= 0 && Number(text) <= 1,
}
const replicaList: ConfigKind = {
  type: 'list',
  allowed: '* or a list of PARTITION:BROKER',
  accepts: (text) => /^(?:\*|\d+:\d+)$/.test(text),
}
const release: ConfigKind = {
  type: 'string',
  allowed: 'a version of Kafka',
  accepts: (text) => /^\d[\w.-]{0,20}$/.test(text),
}

const ignored = (kind: ConfigKind, byDefault: string | number): TopicConfigRow => ({
  kind,
  read: () => String(byDefault),
  isIgnored: true,
})

/** Defines a setting that only `produceRulesOf` reads. */
const produceRule = (kind: ConfigKind, byDefault: string | number): TopicConfigRow => ({
  kind,
  read: () => String(byDefault),
})

function within(value: number, { min, max }: { readonly min: number; readonly max: number }): number {
  return Math.min(max, Math.max(min, value))
}

/** Defines a retention config. Kafka writes "no limit" as −1, and Synod as null. */
function limit(field: 'retentionMs' | 'retentionBytes'): TopicConfigRow {
  return {
    kind: long(-1),
    field,
    read: ({ config }) => String(config[field] ?? -1),
    write: (value) => (Number(value) < 0 ? null : within(Number(value), TOPIC_SETTINGS[field])),
  }
}

/** Defines a limit for the disks of a tiered topic. Kafka writes the default as −2, and "no limit" as −1. */
function localLimit(field: 'localRetentionMs' | 'localRetentionBytes'): TopicConfigRow {
  const bounds = TOPIC_SETTINGS[field]
  return {
    kind: long(-2),
    field,
    read: ({ config }) => String(config[field] === bounds.max ? -1 : (config[field] ?? -2)),
    write: (value) =>
      Number(value) === -2 ? null : Number(value) === -1 ? bounds.max : within(Number(value), bounds),
  }
}

function duration(field: 'compactAfterMs' | 'tombstoneMs'): TopicConfigRow {
  return {
    kind: long(0),
    field,
    read: ({ config }) => String(config[field]),
    write: (value) => within(Number(value), TOPIC_SETTINGS[field]),
  }
}

/** Every topic setting of Kafka 4.4. docs/reference/kafka-admin.md lists each with its effect. */
export const TOPIC_CONFIGS: ReadonlyMap<string, TopicConfigRow> = new Map(
  Object.entries<TopicConfigRow>({
    'retention.ms': limit('retentionMs'),
    'retention.bytes': limit('retentionBytes'),
    'remote.storage.enable': {
      kind: flag,
      field: 'archive',
      read: ({ config }) => String(config.archive),
      write: (value) => value === 'true',
    },
    'local.retention.ms': localLimit('localRetentionMs'),
    'local.retention.bytes': localLimit('localRetentionBytes'),
    'delete.retention.ms': duration('tombstoneMs'),
    'min.compaction.lag.ms': duration('compactAfterMs'),
    'max.compaction.lag.ms': {
      kind: long(1),
      field: 'compactWithinMs',
      read: ({ config: { compactAfterMs, compactWithinMs } }) =>
        compactWithinMs === null ? LONG_MAX : String(compactAfterMs + compactWithinMs),
      // Subtract `min.compaction.lag.ms`: Kafka measures the maximum lag from the append, and Synod from the end of the minimum lag.
      write: (value, { all }) =>
        Number.isSafeInteger(Number(value))
          ? within(
              Number(value) - Number(all.get('min.compaction.lag.ms') ?? 0),
              TOPIC_SETTINGS.compactWithinMs,
            )
          : null,
    },
    'cleanup.policy': {
      kind: enumConfig('list', 'compact', 'delete'),
      field: 'cleanup',
      read: ({ config }) =>
        [isCompacted(config) && 'compact', config.cleanup.endsWith('delete') && 'delete']
          .filter(Boolean)
          .join(','),
      write: (value) => value.split(',').sort().join('-') || 'none',
    },
    'min.insync.replicas': {
      kind: int(1),
      field: 'minInSync',
      read: ({ config, replicationFactor }) => String(inSyncNeeded(replicationFactor, config.minInSync)),
      // As in Kafka, the effective minimum never exceeds the replication factor.
      write(value, { replicationFactor }) {
        const count = Math.min(Number(value), replicationFactor)
        return count > majority(replicationFactor) ? count : null
      },
    },
    'compression.type': {
      kind: enumConfig('string', 'uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer'),
      field: 'compression',
      read: ({ config }) => (config.compression === 'none' ? 'uncompressed' : config.compression),
      // A broker can decompress every codec, but compresses only with gzip.
      write: (value) => (value === 'producer' ? value : value === 'uncompressed' ? 'none' : 'gzip'),
    },
    'max.message.bytes': {
      kind: messageBytes,
      read: ({ config }) =>
        String(Math.max(config.maxRecordBytes, TOPIC_SETTINGS.maxRecordBytes.default) + BATCH_PREFIX_BYTES),
    },
    'message.timestamp.type': {
      kind: enumConfig('string', 'CreateTime', 'LogAppendTime'),
      read: () => 'CreateTime',
    },
    'message.timestamp.after.max.ms': produceRule(long(0), 3_600_000),
    'message.timestamp.before.max.ms': produceRule(long(0), LONG_MAX),
    'message.timestamp.difference.max.ms': { ...produceRule(long(0), LONG_MAX), isRetired: true },
    'max.decompressed.message.bytes': produceRule(int(1), 2_147_483_639),

    'compression.gzip.level': ignored(int(-1), -1),
    'compression.lz4.level': ignored(int(1), 9),
    'compression.zstd.level': ignored(int(-131_072), 3),
    'errors.deadletterqueue.group.enable': ignored(flag, 'false'),
    'file.delete.delay.ms': ignored(long(0), 60_000),
    'flush.messages': ignored(long(1), LONG_MAX),
    'flush.ms': ignored(long(0), LONG_MAX),
    'follower.replication.throttled.replicas': ignored(replicaList, ''),
    'index.interval.bytes': ignored(int(0), 4_096),
    'leader.replication.throttled.replicas': ignored(replicaList, ''),
    'min.cleanable.dirty.ratio': ignored(ratio, 0.5),
    preallocate: ignored(flag, 'false'),
    'remote.copy.lag.bytes': ignored(long(-1), -1),
    'remote.copy.lag.ms': ignored(long(-1), 0),
    'remote.log.copy.disable': ignored(flag, 'false'),
    'remote.log.delete.on.disable': ignored(flag, 'false'),
    'segment.bytes': ignored(int(14), 1_073_741_824),
    'segment.index.bytes': ignored(int(4), 10_485_760),
    'segment.jitter.ms': ignored(long(0), 0),
    'segment.ms': ignored(long(1), 604_800_000),
    'unclean.leader.election.enable': ignored(flag, 'false'),

    'message.downconversion.enable': { ...ignored(flag, 'true'), isRetired: true },
    'message.format.version': { ...ignored(release, '3.0-IV1'), isRetired: true },
  }),
)
