import type { ObjectStore } from '../../base/object-store/store.ts'
import { REPLICATION_FACTOR_DEFAULT } from '../../base/topic.ts'
import { dataOf } from '../client/cluster-client.ts'
import { RETRY_MS } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { namesText } from '../process/text.ts'
import { NO_ACCESS, saveAccess } from './access.ts'
import { backupSummary, isTopicChosen, type BackupSummary } from './catalog.ts'
import { topicProblem } from './checks.ts'
import { chosenTopics, saveCut } from './cut.ts'
import {
  backupIds,
  blocksOf,
  BlockWriter,
  manifestFile,
  newBackupId,
  newestFirst,
  readManifest,
  secondOf,
  storedBlocks,
  unlessDamaged,
  withSpans,
  writeManifest,
  type Block,
  type Manifest,
  type SavedTopic,
} from './format.ts'
import type { BackupJob } from './job.ts'
import {
  deleteUnusedBlocks,
  isSameSeries,
  MARK_RENEWAL_MS,
  pruneBackups,
  whileMarked,
  type Pruned,
} from './prune.ts'
import { requireNoSuccessor } from './switch.ts'

export interface BackupOptions {
  readonly topics?: readonly string[] | undefined
  readonly keep?: number | undefined
  readonly full?: boolean | undefined
  /** How long the backup waits for a partition to learn the outcome of a transaction. */
  readonly retryFor?: number
  /** For `--every`. */
  readonly frequent?: {
    readonly everyMs: number
    /** A quick backup neither lists nor deletes blocks, and reuses those that were trimmed in part. */
    readonly isQuick: boolean
    /** The summaries of the target's backups, which one backup leaves for the next. */
    readonly known: Map<string, BackupSummary>
  }
}

export interface CreatedBackup extends BackupSummary, Pruned {
  /** The total size of the new blocks. */
  readonly writtenBytes: number
}

/** A backup that lies further in the future is a mistake, which later backups should not repeat. */
const CLOCK_SKEW_MS_MAX = 3_600_000

/**
 * Takes a backup. The result names the topics that could not be saved in `omitted`. Errors: `refused` if a pattern matches no topic,
 * `tryAgain`, PromotedTargetError. After any error, the target has the same backups as before.
 */
export async function createBackup(job: BackupJob, options: BackupOptions): Promise<CreatedBackup> {
  const { cluster, store } = job
  const { keep, frequent } = options
  const isQuick = frequent?.isQuick === true
  const startMs = performance.now()
  await requireNoSuccessor(store)
  const createdAt = await startTime(job)
  const id = newBackupId(createdAt)
  const selection = options.topics?.toSorted()
  const source = await dataOf(cluster.api.GET('/v1/cluster'))
  const head = { id, createdAt, cluster: { id: source.id, name: source.name }, selection }
  const access = selection === undefined ? await saveAccess(cluster) : NO_ACCESS
  const others = await checkSelection(job, options)
  return whileMarked(store, id, async () => {
    const writer = new BlockWriter(store, id)
    const isKept = options.full === true ? () => false : isQuick ? () => true : await storedBlocks(store)
    const cut = await saveCut({
      ...job,
      id,
      writer,
      createdAt,
      selection,
      keepsTrimmed: isQuick,
      earlier: await latestTopics(store, head, isKept),
      defaultFactor: Math.min(REPLICATION_FACTOR_DEFAULT, source.brokerCount),
      markerTimeoutMs: Math.max(1_000, options.retryFor ?? RETRY_MS),
    })
    const omitted = [...cut.omitted]
    const topics = cut.topics.filter((topic) => {
      const problem = topicProblem(topic)
      if (problem !== undefined)
        omitted.push({ name: topic.name, reason: `It ${problem}, so no cluster could restore it.` })
      return problem === undefined
    })
    if (!isQuick) warnOfOtherTopics(job, topics, others)
    const manifest: Manifest = {
      ...head,
      topics,
      omitted: omitted.length === 0 ? undefined : omitted,
      repeated: frequent && { everyMs: frequent.everyMs, keep: keep ?? 0 },
      ...access,
    }
    const isMarkFresh = performance.now() - startMs < MARK_RENEWAL_MS
    if (!(isQuick && isMarkFresh) && !topics.flatMap(blocksOf).every(await storedBlocks(store)))
      throw new CommandError(EXIT.tryAgain, `Blocks were deleted from ${store.target} during the backup.`, {
        hint: 'Take the backup again.',
      })
    await requireNoSuccessor(store)
    await writeManifest(store, manifest)
    const deletedBackups = keep === undefined ? [] : await pruneBackups(job, manifest, keep, frequent?.known)
    const freedBytes = keep === undefined || isQuick ? 0 : await deleteUnusedBlocks(job, id)
    return { ...backupSummary(manifest), writtenBytes: writer.writtenBytes, deletedBackups, freedBytes }
  })
}

/** The time of a new backup. It lies after those of the others even if this machine's clock is behind, because a restore takes the newest. */
async function startTime({ store, reporter }: BackupJob): Promise<string> {
  const nowMs = Date.now()
  const second = secondOf(newBackupId(new Date(nowMs).toISOString()))
  let timeMs = nowMs
  for (const id of (await backupIds(store)).filter((each) => secondOf(each) >= second)) {
    const otherMs = Date.parse((await readManifest(store, id).catch(unlessDamaged))?.createdAt ?? '')
    if (otherMs - nowMs > CLOCK_SKEW_MS_MAX)
      reporter.warn(
        `The backup ${id} lies in the future, so a restore prefers it to this one. Correct the clock, or delete ${manifestFile(id)}.`,
      )
    else if (otherMs >= timeMs) timeMs = otherMs + 1
  }
  return new Date(timeMs).toISOString()
}

/** Returns the names of the topics that the patterns leave out. Errors: `refused` if a pattern matches no topic. */
async function checkSelection(
  { cluster, reporter }: BackupJob,
  { topics: patterns, frequent }: BackupOptions,
): Promise<string[]> {
  if (patterns === undefined) return []
  const names = (await chosenTopics(cluster, undefined)).map(({ name }) => name)
  const unmatched = patterns.find((pattern) => !names.some((name) => isTopicChosen(name, [pattern])))
  // The owner of one topic could otherwise stop the frequent backups of all, by deleting it.
  if (unmatched !== undefined && frequent !== undefined) reporter.warn(`No topic matches ${unmatched}.`)
  else if (unmatched !== undefined)
    throw new CommandError(EXIT.refused, `No topic matches ${unmatched}.`, {
      hint: '`synod topic list` shows the topics. A pattern is a name, or the beginning of one followed by *.',
    })
  return names.filter((name) => !isTopicChosen(name, patterns))
}

/** For an incremental backup: each topic as last saved, by its id, listing only the data files that can be reused. */
async function latestTopics(
  store: ObjectStore,
  own: Pick<Manifest, 'cluster' | 'selection'>,
  isKept: (block: Block) => boolean,
): Promise<Map<string, SavedTopic>> {
  const latest = new Map<string, SavedTopic>()
  for await (const { manifest } of newestFirst(store)) {
    if (manifest?.cluster.id !== own.cluster.id) continue
    for (const topic of manifest.topics.filter(({ id }) => !latest.has(id))) {
      const partitions = topic.partitions.map((each) => ({
        ...each,
        blocks: each.blocks.filter((block) => withSpans(block).every(isKept)),
      }))
      latest.set(topic.id, { ...topic, partitions })
    }
    if (isSameSeries(manifest, own) && manifest.omitted === undefined) break
  }
  return latest
}

/** Warns that saved groups and transactions may have written to topics outside the backup. Brokers cannot tell whether they did. */
function warnOfOtherTopics(
  { reporter }: BackupJob,
  topics: readonly SavedTopic[],
  others: readonly string[],
): void {
  const linked = topics.filter(
    ({ lists, partitions }) =>
      lists.groups.length > 0 ||
      partitions.some(({ blocks }) => blocks.some(({ spans }) => spans !== undefined)),
  )
  if (linked.length === 0 || others.length === 0) return
  // List dead-letter topics first in the warning, because they are the only topics that the saved groups are known to write to.
  const deadLetters = new Set(linked.flatMap(({ deadLetterTopics }) => deadLetterTopics))
  const missing = others.toSorted((a, b) => Number(deadLetters.has(b)) - Number(deadLetters.has(a)))
  reporter.warn(
    `This backup has the groups and transactions of ${namesText(linked.map(({ name }) => name))}, but not the outputs and dead letters that they may have written to ${namesText(missing)}.`,
  )
}
