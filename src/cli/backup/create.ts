import { REPLICATION_FACTOR_DEFAULT } from '../../base/topic.ts'
import { dataOf } from '../client/cluster-client.ts'
import { RETRY_MS } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { namesText } from '../process/text.ts'
import { NO_ACCESS, saveAccess } from './access.ts'
import { backupSummary, isTopicChosen, readCatalog, type BackupSummary } from './catalog.ts'
import { topicProblem } from './checks.ts'
import { chosenTopics, saveCut } from './cut.ts'
import {
  blocksOf,
  BlockWriter,
  newBackupId,
  storedBlocks,
  withSpans,
  writeManifest,
  type Manifest,
  type RecordBlock,
  type SavedPartition,
  type SavedTopic,
} from './format.ts'
import type { BackupJob } from './job.ts'
import { pruneBackups, whileMarked, type Pruned } from './prune.ts'

export interface BackupOptions {
  readonly topics?: readonly string[] | undefined
  readonly keep?: number | undefined
  readonly full?: boolean | undefined
  /** How long the backup waits for a partition to learn the outcome of a transaction. */
  readonly retryFor?: number
}

export interface CreatedBackup extends BackupSummary, Pruned {
  /** The total size of the new blocks. */
  readonly writtenBytes: number
}

/**
 * Takes a backup. The result names the topics that could not be saved in `omitted`. Errors: `refused` if a pattern matches no topic,
 * `tryAgain`. After any error, the target has the same backups as before.
 */
export async function createBackup(job: BackupJob, options: BackupOptions): Promise<CreatedBackup> {
  const { cluster, store } = job
  const createdAt = new Date().toISOString()
  const id = newBackupId(createdAt)
  const selection = options.topics?.toSorted()
  const source = await dataOf(cluster.api.GET('/v1/cluster'))
  const access = selection === undefined ? await saveAccess(cluster) : NO_ACCESS
  const others = await checkSelection(job, selection)
  return whileMarked(store, id, async () => {
    const writer = new BlockWriter(store, id)
    const cut = await saveCut({
      ...job,
      writer,
      createdAt,
      selection,
      earlier: await latestPartitions(job, source.id, options.full === true),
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
    warnOfOtherTopics(job, topics, others)
    const manifest: Manifest = {
      id,
      createdAt,
      cluster: { id: source.id, name: source.name },
      selection,
      topics,
      omitted: omitted.length === 0 ? undefined : omitted,
      ...access,
    }
    if (!topics.flatMap(blocksOf).every(await storedBlocks(store)))
      throw new CommandError(EXIT.tryAgain, `Blocks were deleted from ${store.target} during the backup.`, {
        hint: 'Take the backup again.',
      })
    await writeManifest(store, manifest)
    const summary = backupSummary(manifest)
    const pruned =
      options.keep === undefined
        ? { deletedBackups: [], freedBytes: 0 }
        : await pruneBackups(job, summary, options.keep)
    return { ...summary, writtenBytes: writer.writtenBytes, ...pruned }
  })
}

/** Returns the names of the topics that the patterns leave out. Errors: `refused` if a pattern matches no topic. */
async function checkSelection(
  { cluster }: BackupJob,
  patterns: readonly string[] | undefined,
): Promise<string[]> {
  if (patterns === undefined) return []
  const names = (await chosenTopics(cluster, undefined)).map(({ name }) => name)
  const unmatched = patterns.find((pattern) => !names.some((name) => isTopicChosen(name, [pattern])))
  if (unmatched !== undefined)
    throw new CommandError(EXIT.refused, `No topic matches ${unmatched}.`, {
      hint: '`synod topic list` shows the topics. A pattern is a name, or the beginning of one followed by *.',
    })
  return names.filter((name) => !isTopicChosen(name, patterns))
}

/** For an incremental backup: each topic's partitions as last saved, by topic id, listing only the data files that can be reused. */
async function latestPartitions(
  { store }: BackupJob,
  clusterId: string,
  isFull: boolean,
): Promise<Map<string, readonly SavedPartition[]>> {
  const isStored = await storedBlocks(store)
  const isKept = (block: RecordBlock) => !isFull && withSpans(block).every(isStored)
  const latest = new Map<string, readonly SavedPartition[]>()
  const times = new Map<string, string>()
  await readCatalog(store, ({ cluster, topics, createdAt }) => {
    for (const { id, partitions } of cluster.id === clusterId ? topics : []) {
      if (createdAt < (times.get(id) ?? '')) continue
      times.set(id, createdAt)
      latest.set(
        id,
        partitions.map((each) => ({ ...each, blocks: each.blocks.filter(isKept) })),
      )
    }
  })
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
