import { sh } from '../../../base/codec/shell-word.ts'
import type { Selection } from '../../log/port/selection-type.ts'
import type { GroupConfig, GroupMode } from './settings.ts'

/** Identifies a record in a topic. The API writes it as partition@offset, such as `0@17`. */
export interface RecordId {
  readonly partition: number
  readonly offset: number
}

export interface GroupPosition {
  readonly partition: number
  readonly nextOffset: number
}

/** A consumer group as its shard stores it. */
export interface GroupInfo {
  readonly name: string
  /** Changes if the group is deleted and created again. */
  readonly id: number
  readonly mode: GroupMode
  /** The records that the group consumes, fixed at its creation. All other records are gaps for this group. */
  readonly selection?: Selection | undefined
  readonly config: GroupConfig
  readonly paused: boolean
  /** Changes with every change by an administrator. Used as the ETag. */
  readonly revision: number
  /** `heldByKey`: if the group limits keys, the records before the position that wait for an earlier one of their key. */
  readonly positions: readonly (GroupPosition & { readonly heldByKey?: number })[]
}

/** The health states of a group, worst first. The coordinator decides which one applies. */
export const GROUP_STATES = {
  unknown: { level: 'problem', title: 'Unknown' },
  stuck: { level: 'problem', title: 'Stuck' },
  blocked: { level: 'problem', title: 'Blocked' },
  failing: { level: 'problem', title: 'Failing' },
  'held-back': { level: 'warning', title: 'Held back' },
  stalled: { level: 'warning', title: 'Stalled' },
  'no-workers': { level: 'warning', title: 'No workers' },
  'falling-behind': { level: 'warning', title: 'Falling behind' },
  'long-running': { level: 'warning', title: 'Running long' },
  parked: { level: 'warning', title: 'Parked records' },
  retrying: { level: 'warning', title: 'Retrying' },
  paused: { level: 'warning', title: 'Paused' },
  'pace-unknown': { level: 'warning', title: 'Pace unknown' },
  limited: { level: 'ok', title: 'At its limit' },
  behind: { level: 'ok', title: 'Behind' },
  'catching-up': { level: 'ok', title: 'Catching up' },
  working: { level: 'ok', title: 'Working' },
  'up-to-date': { level: 'ok', title: 'Up to date' },
} as const

export type GroupState = keyof typeof GROUP_STATES
export const GROUP_STATE_NAMES = Object.keys(GROUP_STATES) as [GroupState, ...GroupState[]]

export interface GroupVerdict {
  readonly state: GroupState
  readonly level: (typeof GROUP_STATES)[GroupState]['level']
  /** What is going on, and what to do. It contains no text from a worker. */
  readonly message: string
}

/** How Kafka's consumers use a group: as members of the classic protocol, as members of KIP-848, or only to store their offsets. */
export const KAFKA_USES = ['classic', 'consumer', 'offsets'] as const

export interface GroupSummary {
  readonly verdict: GroupVerdict
  readonly name: string
  readonly topic: string
  readonly mode: GroupMode
  readonly paused: boolean
  readonly members: number
  /** Retained records that are neither acknowledged nor parked, including those that a transaction has held back for a while. */
  readonly lag: number
  /** The age of the oldest record that counts as lag, or 0. */
  readonly lagMs: number
  /** The number of records in each `RecordState`. */
  readonly running: number
  readonly delayed: number
  readonly parked: number
  /** The record that has been leased longest. Unknown for the members of an ordered group, which report only positions. */
  readonly longestRunning:
    | (RecordId & { readonly runningMs: number; readonly holder?: string | undefined })
    | undefined
  /** Partitions that `lag` omits, because none of their replicas responded. */
  readonly unknownPartitions: number
  /** Ordered partitions whose next record has failed. */
  readonly stuckPartitions: number
  /** Fetches that wait for records or hold some. This is all that a coordinator knows of workers that are not members. */
  readonly fetches: number
  /** Set while a limit on unfinished records stops new leases: the state that most of them are in, or `shard` for the shard's limit. */
  readonly blockedBy: 'running' | 'delayed' | 'parked' | 'key' | 'shard' | undefined
  /** When the hold ends that a worker has asked for with `holdGroup`, in epoch milliseconds. */
  readonly heldUntilMs?: number | undefined
  /** The recent throughput. Undefined until the coordinator has sampled the group's lag twice. */
  readonly rates: GroupRates | undefined
  readonly kafka?: (typeof KAFKA_USES)[number] | undefined
  /** When a worker last used the group, in epoch milliseconds. */
  readonly usedAtMs: number
}

/** Records per second. */
export interface GroupRates {
  readonly appended: number
  readonly done: number
}

/** How a coordinator samples the lag of active groups. A group counts as idle after `windowMs` without a change. */
export const LAG_HISTORY = { intervalMs: 5_000, windowMs: 900_000, groupsPerShard: 100 } as const

export interface LagSample {
  /** Epoch milliseconds. */
  readonly atMs: number
  readonly lag: number
  readonly members: number
  /** Running totals of the attempts that have succeeded and failed. */
  readonly done: number
  readonly failed: number
}

export interface GroupPage {
  readonly groups: readonly GroupSummary[]
  /** Some shards did not respond, so their groups are missing. */
  readonly isIncomplete: boolean
  /** The totals over all pages. Only a list that is sorted by state has them. */
  readonly totals?: GroupTotals | undefined
}

export type GroupTotals = Readonly<Record<'groups' | 'problems' | 'warnings', number>>

export interface GroupStatus extends Omit<GroupInfo, 'positions'>, Omit<GroupSummary, 'members'> {
  /** The id of the broker that leads the shard of this group. */
  readonly coordinator: number
  /** Records that count towards `maxOpen`: running, delayed or parked. */
  readonly open: number
  /** Records that were trimmed before they were acknowledged. */
  readonly lost: number
  readonly members: readonly GroupMemberStatus[]
  readonly partitions: readonly GroupPartitionStatus[]
}

export interface GroupMemberStatus {
  readonly member: string
  readonly partitions: readonly number[]
  /** Records that the member had received but not acknowledged when it was last heard. */
  readonly running: number
  /** The time since the coordinator last heard from the member. */
  readonly heardMs: number
}

export interface GroupPartitionStatus extends GroupPosition {
  /** Undefined, like `lag`, if no replica of the partition responded. */
  readonly highWatermark: number | undefined
  readonly lag: number | undefined
  /** The append time of the oldest record that counts as lag, in epoch milliseconds. */
  readonly oldestAtMs: number | undefined
  readonly owner: string | undefined
  readonly releaseInMs: number | undefined
  /** Set while the record at `nextOffset` keeps failing and holds up an ordered partition. */
  readonly stuck: { readonly attempts: number; readonly reason: string | undefined } | undefined
  readonly running: number
  readonly delayed: number
  readonly parked: number
}

export const RECORD_STATES = ['running', 'delayed', 'parked'] as const
export type RecordState = (typeof RECORD_STATES)[number]

/** What an operator can do, and to records in which states. `park` also takes a waiting record that is named. */
export const RECORD_ACTIONS = {
  retry: ['delayed'],
  park: ['delayed', 'running'],
  replay: ['parked'],
  dismiss: ['parked'],
} as const satisfies Record<string, readonly RecordState[]>
export type RecordAction = keyof typeof RECORD_ACTIONS

/** A position in a list of records. */
export interface RecordPosition extends RecordId {
  /** The id of the delivery that holds the record. An older delivery has a lower one. */
  readonly delivery?: number | undefined
}

/** A running, delayed or parked record, as operators see it. Times are epoch milliseconds. */
export interface UnfinishedRecord extends RecordPosition {
  readonly state: RecordState
  /** The number of attempts, including a running one. */
  readonly attempts: number
  /** The reason for the last failure. */
  readonly reason: string | undefined
  readonly holder?: string | undefined
  readonly leasedAtMs?: number | undefined
  /** When a waiting record may be tried. Undefined while it waits for an earlier record with the same key. */
  readonly dueAtMs?: number | undefined
  readonly parkedAtMs?: number | undefined
}

/** The states of any record of a group. Only those of `RECORD_STATES` are stored for each record, and can be listed. */
export const JOB_STATES = ['waiting', ...RECORD_STATES, 'finished'] as const

/** What has become of one record in a group. A group keeps nothing about a finished record, so its `attempts` are 0. */
export interface JobStatus extends Omit<UnfinishedRecord, 'state'> {
  readonly state: (typeof JOB_STATES)[number]
}

interface RecordCounts {
  /** The number of all selected records, not only those in the response. */
  readonly total: number
  /** The number of running, delayed and parked records in the group, which the coordinator had to examine. */
  readonly open: number
}

export interface RecordPage extends RecordCounts {
  readonly records: readonly UnfinishedRecord[]
}

/** Stands in for the error of records that have none, and only wait for an earlier record with the same key. */
export const BEHIND_KEY = '(behind its key)'

export interface ErrorCount {
  /** The reason for the failures, with ids and numbers removed so that similar reasons are counted together. */
  readonly error: string
  readonly count: number
  /** The full reason of one of the records. Unless `varies` is set, all have the same. */
  readonly reason: string | undefined
  readonly varies: boolean
}

export interface ErrorSummary extends RecordCounts {
  /** The most frequent errors. */
  readonly errors: readonly ErrorCount[]
}

export interface ParkedRecord extends RecordId {
  readonly attempts: number
  readonly reason: string | undefined
  /** Epoch milliseconds. */
  readonly parkedAtMs: number
}

// `synod group redrive` remembers its progress in a group of the dead-letter topic. These are the rules for that group.

type GroupName = Pick<GroupSummary, 'topic' | 'name'>

const NAME_CHARS_MAX = 249
const PLAIN = /^redrive\.(\w[\w.-]*)\.(\w[\w-]*)$/
const HASHED = /^redrive\..+-[\da-f]{8}$/

export function progressName({ topic, name }: GroupName): string {
  const plain = `redrive.${topic}.${name}`
  // Only simple names are used as they are. With dots in their names, two groups could map to the same progress group.
  if (plain.length <= NAME_CHARS_MAX && /^[\w-]+$/.test(name)) return plain
  // FNV-1a, which also runs in a browser.
  let hash = 0x811c9dc5
  for (const character of `${topic}/${name}`) hash = Math.imul(hash ^ character.charCodeAt(0), 0x01000193)
  return `${plain.replace(/[^\w.-]/g, '_').slice(0, NAME_CHARS_MAX - 9)}-${(hash >>> 0).toString(16).padStart(8, '0')}`
}

export function redriveCommand({ topic, name }: GroupName): string {
  return sh`synod group redrive ${topic} ${name}`
}

/** For a group that tracks the progress of `synod group redrive`, the command that continues it. Undefined for other groups. */
export function progressCommand(group: GroupName & { readonly mode: string }): string | undefined {
  // A hashed name does not reveal the original topic and group, so placeholders are shown.
  const [, topic, name] = HASHED.test(group.name) ? ['', 'TOPIC', 'GROUP'] : (PLAIN.exec(group.name) ?? [])
  if (topic === undefined || name === undefined || group.mode !== 'ordered') return undefined
  return redriveCommand({ topic, name }) + sh` --from ${group.topic}`
}
