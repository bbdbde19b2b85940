import {
  Settings,
  type ChangeOf,
  type ConfigOf,
  type ConfigProblem,
  type Difference,
  type Setting,
} from '../../../base/settings.ts'
import { TOPIC_NAME } from '../../../base/topic.ts'
import type { Selection } from '../../log/port/selection-type.ts'

/** `ordered`: each partition has one owner at a time. `queue`: each record is leased to one worker at a time. */
export const GROUP_MODES = ['ordered', 'queue'] as const
export type GroupMode = (typeof GROUP_MODES)[number]

type GroupSetting = Setting & { readonly queueDefault?: number }

/**
 * Every setting of a consumer group. The type, the API schema, the checks and the manual's table derive from it.
 * Replicas use it while they apply commands, so a new setting, default or bound needs a new feature level.
 */
export const GROUP_SETTINGS = {
  leaseMs: {
    kind: 'number',
    default: 30_000,
    min: 5_000,
    max: 43_200_000,
    doc: 'How long a silent worker keeps its records or partitions.',
  },
  timeoutMs: {
    kind: 'number',
    default: null,
    min: 100,
    max: 604_800_000,
    nullMeans: 'no limit',
    doc: 'How long one attempt may take. After that, its lease is not extended, and it counts as failed.',
  },
  maxAttempts: {
    kind: 'number',
    default: null,
    queueDefault: 20,
    min: 1,
    max: 1_000,
    nullMeans: 'no limit',
    doc: 'How often a record is tried before it is parked.',
  },
  retryMs: {
    kind: 'number',
    default: 1_000,
    min: 0,
    max: 43_200_000,
    doc: 'The delay before a failed record is tried again. It doubles with each attempt, and gets up to 25 % of jitter.',
  },
  maxRetryMs: {
    kind: 'number',
    default: 300_000,
    queueDefault: 3_600_000,
    min: 0,
    max: 43_200_000,
    doc: 'The delay at which `retryMs` stops doubling.',
  },
  maxConcurrency: {
    kind: 'number',
    default: null,
    min: 1,
    max: 100_000,
    nullMeans: 'no limit',
    doc: 'The most records of a queue that all workers together hold at a time.',
  },
  concurrencyPerKey: {
    kind: 'number',
    default: null,
    min: 1,
    max: 100_000,
    nullMeans: 'no limit',
    doc: 'The most records of one key that all workers of a queue together hold at a time. Above 1, it overrides `order`.',
  },
  ratePerSecond: {
    kind: 'number',
    default: null,
    hasFractions: true,
    // This is a little less than one a day.
    min: 0.000_01,
    max: 1_000_000,
    nullMeans: 'no limit',
    doc: 'The most attempts per second that all workers of a queue together begin. 0.5 means 30 a minute.',
  },
  order: {
    kind: 'word',
    default: 'none',
    words: ['none', 'key'],
    isFixed: true,
    doc: '`key` makes a queue deliver the records of each key one at a time, in order.',
  },
  maxOpen: {
    kind: 'number',
    default: 10_000,
    min: 1,
    max: 100_000,
    doc: 'The most records that may be running, delayed or parked. At the limit, a queue starts no new records.',
  },
  deadLetterTopic: {
    kind: 'name',
    default: null,
    pattern: TOPIC_NAME,
    nullMeans: 'they stay parked',
    doc: 'The topic to which parked records are copied before they are dismissed.',
  },
} as const satisfies Record<string, GroupSetting>

export type GroupConfig = ConfigOf<typeof GROUP_SETTINGS>

/** The settings that a worker must know. */
export type LeaseSettings = Pick<GroupConfig, 'leaseMs' | 'timeoutMs'>

export function leaseSettingsOf({ leaseMs, timeoutMs }: LeaseSettings): LeaseSettings {
  return { leaseMs, timeoutMs }
}

/** Whether a queue must know the key of each record before it leases it. */
export function limitsKeys({ order, concurrencyPerKey }: GroupConfig): boolean {
  return order === 'key' || concurrencyPerKey !== null
}

export const groupSettings = new Settings<GroupConfig, GroupSetting>('group', GROUP_SETTINGS)

export function defaultGroupConfig(mode: GroupMode): GroupConfig {
  return groupSettings.map(
    (setting) => (mode === 'queue' ? setting.queueDefault : undefined) ?? setting.default,
  )
}

/** The first problem of a complete configuration. Pass `before` to validate a change to an existing group. */
export function groupConfigProblem(
  mode: GroupMode,
  config: GroupConfig,
  before = config,
): ConfigProblem | undefined {
  const problem = groupSettings.boundsProblem(config) ?? groupSettings.fixedProblem(before, config)
  if (problem !== undefined || mode === 'queue') return problem
  if (config.order !== 'none')
    return {
      field: 'order',
      detail: 'order is "key", but the group is not a queue.',
      hint: 'Set the mode to "queue", or omit order: an ordered group already keeps each key in order.',
    }
  const field = (['maxConcurrency', 'concurrencyPerKey', 'ratePerSecond'] as const).find(
    (name) => config[name] !== null,
  )
  return (
    field && {
      field,
      detail: `${field} is set, but the group is not a queue. The members of an ordered group do not lease single records.`,
      hint: 'Use a queue. With order "key", it keeps the records of each key in order.',
    }
  )
}

interface Definition {
  readonly mode: GroupMode
  /** The group's selection in canonical form, so that two can be compared as JSON. */
  readonly selection?: Selection | undefined
}

export function groupDifferences(
  asked: ChangeOf<Definition> & { readonly config?: ChangeOf<GroupConfig> | undefined },
  actual: Definition & { readonly config: GroupConfig },
): Difference[] {
  const differences = groupSettings.differences(asked.config ?? {}, actual.config)
  if (asked.selection !== undefined && JSON.stringify(asked.selection) !== JSON.stringify(actual.selection))
    differences.unshift({ field: 'selection', asked: asked.selection, actual: actual.selection ?? null })
  if (asked.mode === undefined || asked.mode === actual.mode) return differences
  return [{ field: 'mode', asked: asked.mode, actual: actual.mode }, ...differences]
}

/** Replicas enforce these bounds while they apply commands, so changing one needs a new feature level. */
export const GROUP_LIMITS = {
  /** This limit applies in each shard, so that one topic cannot fill it. */
  groupsPerTopic: 1_000,
  groupsPerShard: 10_000,
  /** The most partitions that all groups of a shard may have in total. It is checked before a group is created or a topic grows. */
  partitionsPerShard: 200_000,
  /** Groups follow their topics up to this total. The margin is for groups that were created while their topic grew. */
  grownPartitionsPerShard: 400_000,
  /** A group with no more partitions is exempt from both totals, so that wide topics cannot crowd it out. */
  partitionsOfSmallGroup: 20,
  membersPerGroup: 1_000,
  membersPerShard: 100_000,
  openPerShard: 200_000,
  /** The most keys per group that may have a backlog: further waiting records that are only counted, not tracked individually. */
  backlogsPerGroup: 1_000,
  backlogsPerShard: 50_000,
  recordsPerDelivery: 1_000,
  /** The most ranges of consecutive offsets in a delivery. Its token lists them all, and must fit into a URL. */
  runsPerDelivery: 10,
  reasonBytes: 200,
  memberBytes: 64,
} as const

/** The longest time that an ack waits to share the log entry of the next command. */
export const DEFERRED_MS_MAX = 25
