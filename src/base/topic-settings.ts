import type { FeatureLevel } from './feature-level.ts'
import { Settings, type ConfigOf, type ConfigProblem, type Setting } from './settings.ts'
import { amountText } from './sizes.ts'

type TopicSetting = Exclude<Setting, { kind: 'name' }> & {
  /** The feature level that introduced the setting, if it is not the first. Below it, only the default is accepted. */
  readonly level?: FeatureLevel
}

const MIB = 1024 * 1024
const HOUR_MS = 3_600_000
const UNBOUNDED = Number.MAX_SAFE_INTEGER

/**
 * Every setting of a topic. The type, the API schema, the command schema, the checks and the manual's table derive from it.
 *
 * Commands that were stored before a setting existed get its default, so the default of a new setting must keep the old behaviour.
 * A broker stops at a stored value outside its bounds, so never narrow a bound, and widen one only behind a feature level.
 */
export const TOPIC_SETTINGS = {
  retentionMs: {
    kind: 'number',
    default: null,
    min: 1_000,
    max: UNBOUNDED,
    nullMeans: 'no limit',
    doc: 'The age at which records are trimmed.',
  },
  retentionFrom: {
    kind: 'word',
    default: 'append',
    words: ['append', 'timestamp'],
    doc: 'Whether retentionMs counts from a record’s append, or from the timestamp that its producer gave it.',
  },
  retentionBytes: {
    kind: 'number',
    default: null,
    min: MIB,
    max: UNBOUNDED,
    nullMeans: 'no limit',
    doc: 'The size of a partition at which its oldest records are trimmed.',
  },
  archive: {
    kind: 'flag',
    default: false,
    doc: 'Moves old records to the archive, as Parquet files. retentionMs and retentionBytes then cover the whole history.',
  },
  localRetentionMs: {
    kind: 'number',
    default: null,
    min: 1_000,
    max: UNBOUNDED,
    nullMeans: 'one day, or retentionMs if that is shorter',
    doc: 'The age at which archived records leave the brokers’ disks.',
  },
  localRetentionBytes: {
    kind: 'number',
    default: null,
    min: MIB,
    max: UNBOUNDED,
    nullMeans: 'retentionBytes',
    doc: 'The size of a partition on a broker’s disk at which its oldest archived records leave it.',
  },
  archiveWithinMs: {
    kind: 'number',
    default: HOUR_MS,
    min: 1_000,
    max: 24 * HOUR_MS,
    doc: 'The longest time that a record waits to be archived.',
  },
  cleanup: {
    kind: 'word',
    default: 'delete',
    words: ['delete', 'none', 'compact', 'compact-delete'],
    doc: '`delete` applies retention. `compact` keeps the latest record of each key, and `compact-delete` does both. With `none`, only an explicit trim removes records.',
  },
  compactAfterMs: {
    kind: 'number',
    default: 0,
    min: 0,
    max: UNBOUNDED,
    doc: 'Compaction keeps all records that are younger than this.',
  },
  compactWithinMs: {
    kind: 'number',
    default: 24 * HOUR_MS,
    min: 1_000,
    max: UNBOUNDED,
    nullMeans: 'only when the partition has doubled',
    doc: 'The longest time that a record waits for compaction, after compactAfterMs.',
  },
  tombstoneMs: {
    kind: 'number',
    default: 24 * HOUR_MS,
    min: 1_000,
    max: UNBOUNDED,
    doc: 'How long compaction keeps a tombstone at least, so that readers learn of it.',
  },
  onFull: {
    kind: 'word',
    default: 'trim',
    words: ['trim', 'reject'],
    doc: 'Whether a partition that has reached retentionBytes trims its oldest records, or rejects new ones with `topic-full`.',
  },
  maxRecordBytes: {
    kind: 'number',
    default: MIB,
    min: 1,
    // Kafka topics for large records are often set to 10 MiB.
    max: 10 * MIB,
    doc: 'The largest record: key, value and headers together. Only Kafka’s port takes more than 1 MiB. Unless you lower it, a compressed Kafka batch may hold records of up to 10 MiB.',
  },
  schema: {
    kind: 'object',
    default: null,
    maxBytes: 32 * 1024,
    nullMeans: 'any value',
    doc: 'A JSON Schema that the value of each new record must match.',
  },
  compression: {
    kind: 'word',
    default: 'producer',
    words: ['producer', 'gzip', 'none'],
    doc: '`producer` stores the batches of Kafka’s producers as they were compressed. `gzip` also compresses other batches from 4 KiB on, and `none` decompresses all. A topic with a key index stores new records uncompressed.',
  },
  // The minimum is 100 ms, because a delay shorter than one heartbeat cannot be measured.
  maxLagMs: {
    kind: 'number',
    default: 10_000,
    min: 100,
    max: HOUR_MS,
    doc: 'MaxLag: the longest delay at which a replica still counts as in sync.',
  },
  maxLagSlots: {
    kind: 'number',
    default: 1_000,
    min: 1,
    max: 1_000_000,
    doc: 'The most log entries that an in-sync replica may lack.',
  },
  minInSync: {
    kind: 'number',
    default: null,
    min: 1,
    max: 7,
    nullMeans: 'a majority of the replicas',
    doc: 'How many replicas must be in sync to accept a record.',
  },
  leaderDomains: {
    kind: 'text',
    default: null,
    pattern: /^[^\s,]{1,255}(,[^\s,]{1,255}){0,6}$/,
    nullMeans: 'any',
    doc: 'The failure domains in which the leaders should be, best first, with commas in between.',
  },
  // Fixed at creation: a change is not in the partition's log, so replicas would apply it at different slots and disagree on duplicates.
  dedupWindowMs: {
    kind: 'number',
    default: 600_000,
    min: 1_000,
    max: 7 * 24 * HOUR_MS,
    isFixed: true,
    doc: 'How long an idempotency key is remembered.',
  },
  dedupWindowCount: {
    kind: 'number',
    default: 100_000,
    min: 1,
    max: 500_000,
    isFixed: true,
    doc: 'How many idempotency keys a partition remembers.',
  },
  // Fixed at creation: a change would move keys to other partitions, which breaks their order and the detection of retries.
  partitioner: {
    kind: 'word',
    default: 'murmur2',
    words: ['crc32', 'murmur2'],
    isFixed: true,
    doc: 'The hash that maps a key to a partition. `crc32` matches librdkafka, and `murmur2` matches Kafka’s Java client.',
  },
  // Fixed at creation: it gives the partitions their meaning, and each queue notes it when it is created.
  priorities: {
    kind: 'number',
    default: null,
    min: 2,
    max: 10,
    isFixed: true,
    nullMeans: 'none',
    doc: 'The number of priorities, each of which is one partition. Queues start the records of priority 0 first.',
  },
  keyIndex: {
    kind: 'flag',
    default: false,
    doc: 'Indexes the keys, for their latest values and for conditional writes. The number of partitions is then fixed. A compacted topic has the index too, unless keyPlacement is `free`.',
  },
  // `free` exists for Kafka's clients, which choose the partition of a key themselves, each in its own way.
  keyPlacement: {
    kind: 'word',
    default: 'checked',
    words: ['checked', 'free'],
    doc: 'With `free`, a compacted topic accepts any key in any partition, and so has no key index.',
  },
  // Managed by src/api/kafka/admin. It is one string and not a map, because settings are compared with `===`.
  kafkaSettings: {
    kind: 'text',
    default: null,
    pattern: /^[ -~]{1,4096}$/,
    nullMeans: 'none',
    doc: 'What Kafka clients have set, as `name=value` with spaces in between.',
  },
  transactions: {
    kind: 'flag',
    default: true,
    doc: 'Whether transactions may write to the topic. An open one delays all readers of its partitions.',
  },
  origin: {
    kind: 'text',
    default: null,
    pattern: /^[ -~]{1,200}$/,
    nullMeans: 'none',
    doc: 'What the topic is being restored from. Until it is cleared, the topic takes only copies, and applies neither retention nor compaction. Only a new topic can get one.',
  },
  closed: {
    kind: 'flag',
    default: false,
    doc: 'A closed topic takes no more records, and its readers end after the last one.',
  },
} as const satisfies Record<string, TopicSetting>

export type TopicConfig = ConfigOf<typeof TOPIC_SETTINGS>

export function isCompacted({ cleanup }: Pick<TopicConfig, 'cleanup'>): boolean {
  return cleanup === 'compact' || cleanup === 'compact-delete'
}

export function hasKeyIndex(config: Pick<TopicConfig, 'cleanup' | 'keyIndex' | 'keyPlacement'>): boolean {
  return config.keyIndex || (isCompacted(config) && config.keyPlacement !== 'free')
}

/** The settings that limit a partition's disks. With an archive, those are the local limits, and they release records instead of trimming. */
export function localRetentionOf(config: TopicConfig): TopicConfig {
  if (!config.archive) return cleanupOf(config)
  return {
    ...config,
    cleanup: 'delete',
    retentionFrom: 'append',
    retentionMs: config.localRetentionMs ?? Math.min(24 * HOUR_MS, config.retentionMs ?? Infinity),
    retentionBytes: config.localRetentionBytes ?? config.retentionBytes,
  }
}

/** The longest that a record waits for the archive. It must be there well before it is due to leave the disks. */
export function archiveWithinMsOf(config: TopicConfig): number {
  return Math.min(config.archiveWithinMs, Math.ceil(localRetentionOf(config).retentionMs! / 2))
}

/** The first setting that contradicts `archive`, if it is on. */
export function archiveProblem(config: TopicConfig): ConfigProblem | undefined {
  if (!config.archive) return undefined
  const conflict = (field: keyof TopicConfig, reason: string): ConfigProblem => ({
    field,
    detail: `A topic cannot have both archive=true and ${field}=${config[field] as string}, because ${reason}.`,
    hint: 'Choose one of them, or copy the records to a second topic that has the other.',
  })
  if (isCompacted(config))
    return conflict('cleanup', 'each round of compaction would rewrite the whole archive')
  if (config.keyIndex) return conflict('keyIndex', 'the index must fit on the disks')
  if (config.onFull === 'reject') return conflict('onFull', 'an archived partition is never full')
  for (const [local, total] of [
    ['localRetentionMs', 'retentionMs'],
    ['localRetentionBytes', 'retentionBytes'],
  ] as const)
    if ((config[local] ?? 0) > (config[total] ?? Infinity))
      return {
        field: local,
        detail: `${local} is ${amountText(local, config[local]!)}, which is more than the ${total} of ${amountText(total, config[total]!)}.`,
        hint: `${total} covers the whole history, including the part on the disks. Raise it, or lower ${local}.`,
      }
  return undefined
}

/** What contradicts `priorities` in a topic with this many partitions, if it has priorities. */
export function prioritiesProblem(config: TopicConfig, partitionCount: number): ConfigProblem | undefined {
  const { priorities } = config
  if (priorities === null) return undefined
  const field = isCompacted(config) ? 'cleanup' : config.keyIndex ? 'keyIndex' : undefined
  if (field !== undefined)
    return {
      field,
      detail: `A topic cannot have both priorities=${priorities} and ${field}=${config[field]}, because priorities spread the records of a key over several partitions.`,
      hint: 'Keep the jobs in the topic with priorities, and the latest values in a second topic.',
    }
  if (partitionCount === priorities) return undefined
  return {
    field: 'partitions',
    detail: `A topic cannot have both priorities=${priorities} and partitions=${partitionCount}, because each priority is one partition.`,
    hint: 'Leave out `partitions`. A queue can have any number of workers for each partition.',
  }
}

/** The priority of a record that names none: the middle one, or the less urgent of two. Undefined if the topic has no priorities. */
export function defaultPriority({ priorities }: Pick<TopicConfig, 'priorities'>): number | undefined {
  return priorities === null ? undefined : Math.floor(priorities / 2)
}

export function leaderDomainsOf({ leaderDomains }: Pick<TopicConfig, 'leaderDomains'>): readonly string[] {
  return leaderDomains?.split(',') ?? []
}

/** The settings that retention and compaction obey. Both are off during a restore, and afterwards apply to the whole log. */
export function cleanupOf(config: TopicConfig): TopicConfig {
  return config.origin === null ? config : { ...config, cleanup: 'none' }
}

export const topicSettings = new Settings<TopicConfig, TopicSetting>('topic', TOPIC_SETTINGS)

export const DEFAULT_TOPIC_CONFIG = topicSettings.map<TopicConfig>((setting) => setting.default)

/** Whether compaction removes more with the settings `after` than with `before`. It counts as off while a topic is being restored. */
export function compactsMore(before: TopicConfig, after: TopicConfig): boolean {
  if (!isCompacted(cleanupOf(after))) return false
  if (!isCompacted(cleanupOf(before))) return true
  return after.compactAfterMs < before.compactAfterMs || after.tombstoneMs < before.tombstoneMs
}

/** Estimates the memory of a parsed schema: its text, and 32 bytes for each member and element. */
export function schemaBytes({ schema }: Pick<TopicConfig, 'schema'>): number {
  if (schema === null) return 0
  const text = JSON.stringify(schema)
  return text.length + 32 * (text.match(/[,[{]/g)?.length ?? 0)
}
