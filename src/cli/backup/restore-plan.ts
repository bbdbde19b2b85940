// Decides what a restore does, and finds every foreseeable problem before anything is written.
import { sh } from '../../base/codec/shell-word.ts'
import type { Schemas } from '../../../clients/typescript/src/api.ts'
import { majority } from '../../base/majority.ts'
import { isCompacted } from '../../base/topic-settings.ts'
import { isInternalTopic, REPLICATION_FACTOR_DEFAULT } from '../../base/topic.ts'
import { COPY_OFFSET_MAX } from '../../services/log/port/copy.ts'
import { checkedSegment, listTopics } from '../client/calls.ts'
import { dataOf } from '../client/cluster-client.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { countText, durationText, namesText } from '../process/text.ts'
import { contentsOf, isTopicChosen } from './catalog.ts'
import {
  blocksOf,
  DamagedBackupError,
  sha256Of,
  storedBlocks,
  type Manifest,
  type SavedTopic,
} from './format.ts'
import type { BackupJob } from './job.ts'

export interface RestoreWishes {
  /** Patterns of the names in the backup. Undefined for all. */
  readonly topics?: readonly string[] | undefined
  readonly rename?: ReadonlyMap<string, string> | undefined
  readonly until?: string | undefined
  readonly replicationFactor?: number | undefined
  readonly retention?: 'keep' | 'off' | undefined
  /** False leaves them out. */
  readonly schedules?: boolean | undefined
}

export interface PlannedTopic {
  readonly saved: SavedTopic
  /** In the cluster. */
  readonly name: string
  readonly replicationFactor: number
  /** Its settings after the restore. */
  readonly config: Schemas['TopicConfig']
  /** How far an interrupted run of the same restore has come. */
  readonly state: 'missing' | 'created' | 'finished'
}

export interface RestorePlan {
  /** The setting `origin` of the topics until they are complete. It identifies this restore. */
  readonly origin: string
  /** The options that choose the same backup and time again later. */
  readonly options: string
  readonly until: string | undefined
  /** The last one is created last and finished last. */
  readonly topics: readonly PlannedTopic[]
  readonly nameOf: (topic: string) => string
}

export async function planRestore(
  job: BackupJob,
  backup: Manifest,
  wishes: RestoreWishes,
): Promise<RestorePlan> {
  const { until, schedules = true, rename = new Map<string, string>() } = wishes
  const saved = backup.topics
    .filter(({ name }) => isTopicChosen(name, wishes.topics))
    .filter((topic) => fitsOffsets(job, topic))
    .map((topic) => (schedules ? topic : { ...topic, lists: { ...topic.lists, schedules: [] } }))
  const nameOf = (name: string): string => rename.get(name) ?? name
  checkNames(saved, rename)
  const identity = JSON.stringify([until, saved.map(({ name }) => [name, nameOf(name)])])
  const options = sh`--backup ${backup.id} ${until === undefined ? [] : ['--until', until]}`
  const origin = `restore ${options} (${sha256Of(identity).slice(0, 8)})`
  const existing = new Map((await listTopics(job.cluster)).map((topic) => [topic.name, topic]))
  const states = statesOf(
    saved.map(({ name }) => nameOf(name)),
    existing,
    origin,
  )
  checkDeadLetterTopics(saved, nameOf, existing)
  const { brokerCount } = await dataOf(job.cluster.api.GET('/v1/cluster'))
  if ((wishes.replicationFactor ?? 0) > brokerCount)
    throw new CommandError(EXIT.usage, `The cluster has only ${countText(brokerCount, 'broker')}.`, {
      hint: 'Lower --replication-factor, or leave it out.',
    })
  const isStored = await storedBlocks(job.store)
  const missing = saved.flatMap(blocksOf).find((block) => !isStored(block))
  if (missing !== undefined) throw new DamagedBackupError(missing.file, 'is missing or has the wrong size')
  checkRetention(saved, backup, wishes)
  const topics = saved.map((topic, index) => {
    const wanted = wishes.replicationFactor ?? topic.replicationFactor ?? REPLICATION_FACTOR_DEFAULT
    const replicationFactor = Math.min(wanted, brokerCount)
    const { minInSync, retentionMs } = topic.config
    const config = {
      ...topic.config,
      minInSync:
        minInSync !== null && minInSync >= majority(replicationFactor)
          ? Math.min(minInSync, replicationFactor)
          : null,
      retentionMs: wishes.retention === 'off' ? null : retentionMs,
    }
    return { saved: topic, name: nameOf(topic.name), replicationFactor, config, state: states[index]! }
  })
  warnOfDifferences(job, topics, backup, wishes)
  return { origin, options, until, topics, nameOf }
}

/** A caller that manages one topic can give it such offsets, and must not prevent the restore of the others. */
function fitsOffsets({ reporter }: BackupJob, { name, partitions }: SavedTopic): boolean {
  if (partitions.every(({ end }) => end <= COPY_OFFSET_MAX)) return true
  reporter.warn(`${name} is NOT restored, because it has offsets beyond 2^47.`)
  return false
}

function checkNames(saved: readonly SavedTopic[], rename: ReadonlyMap<string, string>): void {
  const names = new Set<string>()
  for (const { name: old } of saved) {
    const name = checkedSegment(rename.get(old) ?? old)
    if (isInternalTopic(name)) throw new CommandError(EXIT.usage, `The name ${name} is reserved.`)
    if (names.has(name)) throw new CommandError(EXIT.usage, `Two topics would get the name ${name}.`)
    names.add(name)
  }
  const unknown = [...rename.keys()].find((old) => !saved.some(({ name }) => name === old))
  if (unknown !== undefined)
    throw new CommandError(EXIT.usage, `--rename names ${unknown}, which is not among the topics to restore.`)
}

/** While the last topic has this origin, the restore has created all the others before it. Those without an origin are then finished. */
function statesOf(
  names: readonly string[],
  existing: ReadonlyMap<string, Schemas['TopicSummary']>,
  origin: string,
): PlannedTopic['state'][] {
  const origins = new Map([...existing].map(([name, { config }]) => [name, config.origin]))
  const last = existing.get(names.at(-1) ?? '')
  const isOwn = (name: string) =>
    last?.config.origin === origin && existing.get(name)!.createdAt <= last.createdAt
  const foreign = names.filter((name) => ![undefined, null, origin].includes(origins.get(name)))
  if (foreign.length > 0)
    throw new CommandError(EXIT.refused, `Another restore has begun to fill ${namesText(foreign)}.`, {
      hint: `To finish it, repeat its options, with ${/--.*(?= \()/.exec(origins.get(foreign[0]!)!)?.[0] ?? 'the same backup'}. To give it up, delete its topics.`,
    })
  const taken = names.filter((name) => origins.get(name) === null && !isOwn(name))
  if (taken.length > 0)
    throw new CommandError(
      EXIT.refused,
      `The cluster already has ${namesText(taken)}, so nothing was restored.`,
      {
        hint: sh`A restore never overwrites a topic. Delete it first, choose others with --topics, or add --rename ${taken[0]!}=NAME.`,
      },
    )
  return names.map((name) =>
    origins.has(name) ? (origins.get(name) === null ? 'finished' : 'created') : 'missing',
  )
}

function checkDeadLetterTopics(
  saved: readonly SavedTopic[],
  nameOf: (topic: string) => string,
  existing: ReadonlyMap<string, unknown>,
): void {
  const planned = new Set(saved.map(({ name }) => nameOf(name)))
  for (const { name, deadLetterTopics } of saved)
    for (const needed of deadLetterTopics.map(nameOf))
      if (!planned.has(needed) && !existing.has(needed))
        throw new CommandError(EXIT.refused, `A group of ${name} needs the dead-letter topic ${needed}.`, {
          hint: sh`Restore it too, or create an empty one: synod topic create ${needed}`,
        })
}

/** How old a record of this topic may be. */
export function retentionMsOf({ cleanup, retentionMs }: Schemas['TopicConfig']): number {
  return cleanup.endsWith('delete') ? (retentionMs ?? Infinity) : Infinity
}

function checkRetention(saved: readonly SavedTopic[], { createdAt }: Manifest, wishes: RestoreWishes): void {
  const { until = createdAt, retention } = wishes
  const ageMs = Date.now() - Math.min(Date.parse(createdAt), Date.parse(until))
  const expired = saved.filter(
    (topic) => retentionMsOf(topic.config) < ageMs && contentsOf(topic).recordCount > 0,
  )
  if (expired.length === 0 || retention !== undefined) return
  const names = namesText(expired.map(({ name }) => name))
  throw new CommandError(
    EXIT.usage,
    `Retention would delete all restored records of ${names} at once, because they are over ${durationText(ageMs)} old.`,
    { hint: 'Add --retention off to keep them, or --retention keep to let them expire.' },
  )
}

function warnOfDifferences(
  { reporter }: BackupJob,
  topics: readonly PlannedTopic[],
  { createdAt }: Manifest,
  { until, replicationFactor: chosen }: RestoreWishes,
): void {
  const warn = (isAffected: (topic: PlannedTopic) => boolean, sentence: (names: string) => string): void => {
    const names = topics.filter(isAffected).map(({ name }) => name)
    if (names.length > 0) reporter.warn(sentence(namesText(names)))
  }
  warn(
    ({ saved, replicationFactor }) =>
      chosen === undefined && replicationFactor < (saved.replicationFactor ?? 0),
    (names) => `The cluster has too few brokers for the former number of replicas of ${names}.`,
  )
  warn(
    ({ saved, config }) => config.minInSync !== saved.config.minInSync,
    (names) => `minInSync of ${names} is adjusted to the new number of replicas.`,
  )
  if (until === undefined) return
  if (until > createdAt)
    reporter.warn(`The backup was taken before ${until}, so it lacks the records in between.`)
  warn(
    ({ config }) => until < createdAt && isCompacted(config),
    (names) =>
      `Keys that changed after that time may be missing from ${names}, because compaction removes earlier records.`,
  )
}
