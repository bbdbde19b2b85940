// Decides what a restore does, and finds every foreseeable problem before anything is written.
import type { Schemas } from 'synod-client/api'
import { sh } from '../../base/codec/shell-word.ts'
import { mapConcurrently } from '../../base/collections.ts'
import { plural } from '../../base/display/words.ts'
import { majority } from '../../base/majority.ts'
import { isStandbyCopy } from '../../base/standby.ts'
import { durationText } from '../../base/time/duration.ts'
import { isCompacted, leaderDomainsOf } from '../../base/topic-settings.ts'
import { isInternalTopic, REPLICATION_FACTOR_DEFAULT } from '../../base/topic.ts'
import { checkedSegment, listTopics } from '../client/calls.ts'
import { dataOf, type ClusterClient } from '../client/cluster-client.ts'
import { isProblemWith } from '../client/errors.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { namesText } from '../process/text.ts'
import { contentsOf, isTopicChosen } from './catalog.ts'
import { readList, topicProblem } from './checks.ts'
import {
  blocksOf,
  DamagedBackupError,
  LIST_NAMES,
  sha256Of,
  storedBlocks,
  type Block,
  type Manifest,
  type SavedTopic,
} from './format.ts'
import { BLOCKS_AT_ONCE, type BackupJob } from './job.ts'
import { topicsUntil } from './until.ts'

export interface RestoreSpec {
  /** Patterns of the names in the backup. Undefined for all. */
  readonly topics?: readonly string[] | undefined
  readonly rename?: ReadonlyMap<string, string> | undefined
  readonly until?: string | undefined
  readonly replicationFactor?: number | undefined
  readonly retention?: 'keep' | 'off' | undefined
  /** False skips the schedules. */
  readonly schedules?: boolean | undefined
  /** False turns the archive of the topics off. */
  readonly archive?: boolean | undefined
  /** The restore completes the copies of a standby. */
  readonly promote?: boolean | undefined
}

export interface TopicToFill {
  readonly saved: SavedTopic
  /** The topic's name in the cluster. */
  readonly name: string
  readonly replicationFactor: number
  /** The topic's settings after the restore. */
  readonly config: Schemas['TopicConfig']
  /** The value of the topic's `origin` setting until the restore completes. It names the source of the records. */
  readonly origin: string
  /** Why this topic cannot be restored. The other topics are not affected. */
  readonly error: CommandError | undefined
}

export interface PlannedTopic extends TopicToFill {
  /** Maps the names of dead-letter topics in the backup to those in the cluster. A group loses a dead-letter topic that is not listed. */
  readonly deadLetterTopics: ReadonlyMap<string, string>
  /**
   * The topic's state in the cluster. An interrupted restore may have `created` or `finished` it, and a standby has `followed` it.
   * `taken`: another topic has its name.
   */
  readonly state: 'missing' | 'followed' | 'created' | 'finished' | 'taken'
}

export interface RestorePlan {
  /** The command-line options that choose the same backup and time again, for the hint on how to resume. */
  readonly options: string
  readonly until: string | undefined
  readonly topics: readonly PlannedTopic[]
}

/** Extracts the restore options from a topic's `origin`, for a hint. It is strict, because a topic's creator can set any origin. */
const RESTORE_ORIGIN = /^restore (--backup [\w-]+(?: --until [\w:.+-]+)?) \(/
const TAKEN_HINT = 'A restore never overwrites a topic. Delete it first, or add --rename OLD=NEW.'

export async function planRestore(job: BackupJob, backup: Manifest, spec: RestoreSpec): Promise<RestorePlan> {
  const { until, schedules = true, rename = new Map<string, string>() } = spec
  const chosen = backup.topics.filter(({ name }) => isTopicChosen(name, spec.topics))
  const saved = (until === undefined ? chosen : await topicsUntil(job, backup, chosen, until)).map((topic) =>
    schedules ? topic : { ...topic, lists: { ...topic.lists, schedules: [] } },
  )
  const nameOf = (name: string): string => rename.get(name) ?? name
  checkNames(saved, rename)
  const options = sh`--backup ${backup.id} ${until === undefined ? [] : ['--until', until]}`
  // An archive keeps its id while it changes, so there a name may come to mean another topic.
  const originOf = ({ name, id, fromArchive }: SavedTopic) =>
    `restore ${options} (${sha256Of(fromArchive === undefined ? name : id).slice(0, 8)})`
  // List linearizably: a lagging broker would still show a topic that was deleted to make way for the restore.
  const listed = await listTopics(job.cluster, '', { consistency: 'linearizable' })
  const existing = new Map(listed.map((topic) => [topic.name, topic]))
  const wanted = saved.map((topic) => ({ saved: topic, name: nameOf(topic.name), origin: originOf(topic) }))
  if (spec.promote !== true) checkAnyLeft(wanted, existing)
  const states = statesOf(wanted, existing, spec)
  const planned = new Set(saved.filter((_, index) => states[index] !== 'taken').map(({ name }) => name))
  const fit = await fitterFor(job.cluster, spec)
  // A promotion checks only the blocks that the standby lacks.
  const isStored = spec.promote === true ? () => true : await storedBlocks(job.store)
  const errors = await mapConcurrently(saved, BLOCKS_AT_ONCE, async (topic) =>
    planned.has(topic.name) ? errorOf(job, topic, isStored) : takenError(existing.get(nameOf(topic.name))!),
  )
  checkRetention(
    saved.filter((_, index) => errors[index] === undefined),
    backup,
    spec,
  )
  const needy = wanted.filter(
    ({ saved: { config } }, index) =>
      config.archive &&
      spec.archive !== false &&
      ['missing', 'followed'].includes(states[index]!) &&
      !errors[index],
  )
  const noArchive = needy.length === 0 ? undefined : await whyNoArchive(job)
  if (noArchive !== undefined && spec.promote !== true)
    throw archiveError(
      `${noArchive}, but ${namesText(needy.map(({ name }) => name))} had an archive. Nothing was restored.`,
    )
  const topics = saved.map((topic, index) => {
    const [name, state] = [nameOf(topic.name), states[index]!]
    const begun = state === 'taken' ? undefined : existing.get(name)
    // Records that are on the disks already can stay there. Only the operator knows whether a whole archive would fit.
    const staysOnDisk = begun?.config.archive === false && (state !== 'followed' || noArchive !== undefined)
    const fitted = fit(topic, begun, staysOnDisk ? false : spec.archive)
    const error =
      errors[index] ??
      (noArchive !== undefined && fitted.config.archive && state === 'missing'
        ? archiveError(`It had an archive. ${noArchive}.`)
        : undefined)
    const isDue = state !== 'finished' && error === undefined
    const deadLetterTopics = isDue ? planDeadLetters(job, topic, { nameOf, planned, existing }) : new Map()
    return {
      saved: topic,
      name,
      ...fitted,
      origin: originOf(topic),
      deadLetterTopics,
      error,
      state,
    }
  })
  warnOfDifferences(job, topics, backup, spec)
  return { options, until, topics }
}

/** Returns a function that adapts a saved topic to this cluster. A topic that has `begun` to be filled keeps its number of replicas. */
export async function fitterFor(cluster: ClusterClient, spec: RestoreSpec) {
  const { brokerCount } = await dataOf(cluster.api.GET('/v1/cluster'))
  if ((spec.replicationFactor ?? 0) > brokerCount)
    throw new CommandError(EXIT.usage, `The cluster has only ${plural(brokerCount, 'broker')}.`, {
      code: 'not-enough-brokers',
      hint: 'Lower --replication-factor, or leave it out.',
    })
  const { items: brokers } = await dataOf(cluster.api.GET('/v1/brokers'))
  const isDomain = (name: string): boolean => brokers.some(({ failureDomain }) => failureDomain === name)
  return (topic: SavedTopic, begun: Schemas['TopicSummary'] | undefined, archive = spec.archive) => {
    const wanted = spec.replicationFactor ?? topic.replicationFactor ?? REPLICATION_FACTOR_DEFAULT
    const replicationFactor = begun?.replicationFactor ?? Math.min(wanted, brokerCount)
    const { minInSync, retentionMs } = topic.config
    const config = {
      ...topic.config,
      minInSync:
        minInSync !== null && minInSync >= majority(replicationFactor)
          ? Math.min(minInSync, replicationFactor)
          : null,
      retentionMs: spec.retention === 'off' ? null : retentionMs,
      ...(topic.config.archive && archive === false && { archive: false, retentionBytes: null }),
      leaderDomains: leaderDomainsOf(topic.config).filter(isDomain).join() || null,
    }
    return { replicationFactor, config }
  }
}

/** Why the topic cannot be restored, if anything prevents it. Reads its groups, schedules and webhooks, but not its records. */
async function errorOf(
  { store }: BackupJob,
  topic: SavedTopic,
  isStored: (block: Block) => boolean,
): Promise<CommandError | undefined> {
  const problem = topicProblem(topic)
  if (problem !== undefined) return new CommandError(EXIT.dataFolder, `It ${problem}.`)
  if (topic.fromArchive !== undefined) return topic.fromArchive.error
  const missing = blocksOf(topic).find((block) => !isStored(block))
  if (missing !== undefined) return new DamagedBackupError(missing.file, 'is missing or has the wrong size')
  try {
    for (const kind of LIST_NAMES) for (const block of topic.lists[kind]) await readList(store, kind, block)
    return undefined
  } catch (error) {
    if (error instanceof DamagedBackupError) return error
    throw error
  }
}

function checkNames(saved: readonly SavedTopic[], rename: ReadonlyMap<string, string>): void {
  const names = new Set<string>()
  for (const { name: old } of saved) {
    const name = checkedSegment(rename.get(old) ?? old)
    if (name !== old && isInternalTopic(name))
      throw new CommandError(EXIT.usage, `The name ${name} is reserved.`)
    if (names.has(name)) throw new CommandError(EXIT.usage, `Two topics would get the name ${name}.`)
    names.add(name)
  }
  const unknown = [...rename.keys()].find((old) => !saved.some(({ name }) => name === old))
  if (unknown !== undefined)
    throw new CommandError(EXIT.usage, `--rename names ${unknown}, which is not among the topics to restore.`)
}

type WantedTopic = Pick<PlannedTopic, 'saved' | 'name' | 'origin'>
type ExistingTopics = ReadonlyMap<string, Schemas['TopicSummary']>

function statesOf(
  wanted: readonly WantedTopic[],
  existing: ExistingTopics,
  { until, promote }: RestoreSpec,
): PlannedTopic['state'][] {
  const isInterrupted = wanted.some(({ name, origin }) => existing.get(name)?.config.origin === origin)
  return wanted.map(({ saved, name, origin }) => {
    const topic = existing.get(name)
    if (topic === undefined) return 'missing'
    if (promote === true && isStandbyCopy(topic)) return 'followed'
    if (topic.config.origin !== null) return topic.config.origin === origin ? 'created' : 'taken'
    const ends = restoredEnds(topic, saved)
    const isFinished =
      until === undefined
        ? saved.partitions.every(({ end }, partition) => ends?.[partition] === end)
        : ends !== undefined && isInterrupted
    return isFinished ? 'finished' : 'taken'
  })
}

/** Fails with exit code `refused` if there is nothing to do: the cluster has all the topics, and none is still being restored. */
function checkAnyLeft(wanted: readonly WantedTopic[], existing: ExistingTopics): void {
  if (wanted.length === 0 || wanted.some(({ name }) => existing.get(name)?.config.origin !== null)) return
  const names = namesText(wanted.map(({ name }) => name))
  throw new CommandError(EXIT.refused, `The cluster already has ${names}, so nothing was restored.`, {
    hint: TAKEN_HINT,
  })
}

export function takenError(topic: Pick<Schemas['TopicSummary'], 'name' | 'config'>): CommandError {
  const { origin } = topic.config
  if (isStandbyCopy(topic))
    return new CommandError(EXIT.refused, 'The cluster is a standby, and uses that name already.', {
      hint: 'Add --promote to complete its copies, or --rename OLD=NEW to restore next to them.',
    })
  if (origin === null)
    return new CommandError(EXIT.refused, 'The cluster already has a topic of that name.', {
      hint: TAKEN_HINT,
    })
  return new CommandError(EXIT.refused, 'Another restore has begun to fill a topic of that name.', {
    hint: `To finish that restore, repeat its options, with ${RESTORE_ORIGIN.exec(origin)?.[1] ?? 'the same backup'}. To give it up, delete its topics.`,
  })
}

/** If this existing topic was restored from `saved`, the offset in each partition at which the restored records end. Else undefined. */
function restoredEnds({ id, terms }: Schemas['TopicSummary'], saved: SavedTopic) {
  const own = terms.findIndex((term) => term.id === id)
  return terms[own - 1]?.id === saved.terms.at(-1)!.id ? terms[own]!.starts : undefined
}

/** Chooses the restored groups' dead-letter topics. A topic restored under a new name must not use the original's dead-letter topic. */
function planDeadLetters(
  { reporter }: BackupJob,
  { name, deadLetterTopics }: SavedTopic,
  restore: { nameOf: (topic: string) => string; planned: ReadonlySet<string>; existing: ExistingTopics },
): Map<string, string> {
  const { nameOf, planned, existing } = restore
  const kept = new Map<string, string>()
  for (const target of deadLetterTopics) {
    if (!planned.has(target) && (nameOf(name) !== name || nameOf(target) !== target)) {
      const command = sh`synod group set ${nameOf(name)} GROUP deadLetterTopic=${target}`
      reporter.warn(
        `The groups of ${nameOf(name)} keep their parked records, because their dead-letter topic ${target} is not restored with them. To use it: ${command}`,
      )
      continue
    }
    kept.set(target, nameOf(target))
    if (!planned.has(target) && !existing.has(target))
      reporter.warn(
        `The dead-letter topic ${target} of ${name} is missing, so failed records stay parked. Restore it too, or run: ${sh`synod topic create ${target}`}`,
      )
  }
  return kept
}

/** How old a record of this topic may be. */
export function retentionMsOf({ cleanup, retentionMs }: Schemas['TopicConfig']): number {
  return cleanup.endsWith('delete') ? (retentionMs ?? Infinity) : Infinity
}

function checkRetention(saved: readonly SavedTopic[], { createdAt }: Manifest, spec: RestoreSpec): void {
  const { until = createdAt, retention } = spec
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

/** Why the cluster cannot give a topic an archive. Once it has one, its brokers have proven that they share a target. */
async function whyNoArchive({ cluster }: BackupJob): Promise<string | undefined> {
  // A caller without the grant `observe` learns it when the topic is refused.
  const archive = await dataOf(cluster.api.GET('/v1/archive')).catch((error: unknown) => {
    if (!isProblemWith(error, 'forbidden')) throw error
  })
  const lacking = archive?.brokers.find(({ target }) => target === undefined)
  if (archive?.inUse === true || lacking === undefined) return undefined
  return `Broker ${lacking.id} ${lacking.problem === undefined ? 'has no archive target' : 'does not respond'}`
}

function archiveError(message: string): CommandError {
  return new CommandError(EXIT.refused, message, {
    code: 'archive-not-ready',
    hint: 'Start all brokers with the same --archive-target. Or add --no-archive, if all records fit on their disks.',
  })
}

function warnOfDifferences(
  { reporter }: BackupJob,
  topics: readonly PlannedTopic[],
  { createdAt }: Manifest,
  { until, replicationFactor: chosen, archive }: RestoreSpec,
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
  warn(
    ({ saved, config }) => config.leaderDomains !== saved.config.leaderDomains,
    (names) => `leaderDomains of ${names} loses the failure domains that this cluster does not have.`,
  )
  warn(
    ({ saved, config }) => archive !== false && config.archive !== saved.config.archive,
    (names) => `The archive of ${names} stays off in this cluster, which keeps all records on its disks.`,
  )
  warn(
    ({ saved, config }) => config.retentionBytes !== saved.config.retentionBytes,
    (names) =>
      `retentionBytes of ${names} is removed. Without an archive, it would count the larger size on disk, and delete restored records.`,
  )
  warn(
    ({ saved }) => saved.config.origin !== null,
    (names) => `The backup was taken during a restore of ${names}, so it may lack records and groups.`,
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
