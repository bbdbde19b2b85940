import type { Schemas } from '../../../clients/typescript/src/api.ts'
import { isInternalTopic, REPLICATION_FACTOR_DEFAULT } from '../../base/topic.ts'
import { listTopics } from '../client/calls.ts'
import { dataOf } from '../client/cluster-client.ts'
import { isProblemWith } from '../client/errors.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { sideBySide } from '../process/side-by-side.ts'
import { NO_ACCESS, saveAccess } from './access.ts'
import { backupSummary, isTopicChosen, readCatalog, type BackupSummary } from './catalog.ts'
import {
  blocksOf,
  BlockWriter,
  newBackupId,
  storedBlocks,
  writeManifest,
  type Manifest,
  type SavedPartition,
  type SavedTopic,
} from './format.ts'
import { BLOCKS_AT_ONCE, type BackupJob } from './job.ts'
import { pruneBackups, whileMarked, type Pruned } from './prune.ts'
import { PartitionSaver, readBounds } from './records.ts'
import { saveLists } from './topic-lists.ts'

export interface BackupOptions {
  readonly topics?: readonly string[] | undefined
  readonly keep?: number | undefined
  readonly full?: boolean | undefined
}

export interface CreatedBackup extends BackupSummary, Pruned {
  /** Of the new blocks. */
  readonly writtenBytes: number
}

type LiveTopic = Schemas['TopicSummary']

/** For requests that carry no records. */
const LOOKUPS_MAX = 16
/** What a request can get after its topic was deleted, and perhaps created again. */
const DELETION_CODES = ['topic-not-found', 'topic-deleted', 'partition-not-found', 'offset-out-of-range']

/** Errors: `refused` if a pattern matches no topic. After any error, the target has the same backups as before. */
export async function createBackup(job: BackupJob, options: BackupOptions): Promise<CreatedBackup> {
  const { cluster, store } = job
  const createdAt = new Date().toISOString()
  const id = newBackupId(createdAt)
  const selection = options.topics?.toSorted()
  const source = await dataOf(cluster.api.GET('/v1/cluster'))
  const access = selection === undefined ? await saveAccess(cluster) : NO_ACCESS
  const live = await selectedTopics(job, selection)
  return whileMarked(store, id, async () => {
    const writer = new BlockWriter(store, id)
    const before = options.full === true ? new Map() : await latestPartitions(job, source.id)
    const defaultFactor = Math.min(REPLICATION_FACTOR_DEFAULT, source.brokerCount)
    const topics = await saveTopics(job, writer, live, before, defaultFactor)
    const manifest: Manifest = {
      id,
      createdAt,
      cluster: { id: source.id, name: source.name },
      selection,
      topics,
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

async function selectedTopics({ cluster, reporter }: BackupJob, patterns: readonly string[] | undefined) {
  const all = await listTopics(cluster)
  const topics = all.filter(({ name }) => !isInternalTopic(name) && isTopicChosen(name, patterns))
  const unmatched = patterns?.find((pattern) => !topics.some(({ name }) => isTopicChosen(name, [pattern])))
  if (unmatched !== undefined)
    throw new CommandError(EXIT.refused, `No topic matches ${unmatched}.`, {
      hint: '`synod topic list` shows the topics. A pattern is a name, or the beginning of one followed by *.',
    })
  for (const { name, config } of topics)
    if (config.origin !== null) reporter.warn(`${name} is still being restored, so its backup is incomplete.`)
  return topics
}

/** By topic id, from the newest backup of this cluster that has the topic. Blocks that have vanished are left out. */
async function latestPartitions(
  { store }: BackupJob,
  clusterId: string,
): Promise<Map<string, SavedPartition[]>> {
  const isStored = await storedBlocks(store)
  const latest = new Map<string, SavedPartition[]>()
  const times = new Map<string, string>()
  await readCatalog(store, ({ cluster, topics, createdAt }) => {
    for (const { id, partitions } of cluster.id === clusterId ? topics : []) {
      if (createdAt < (times.get(id) ?? '')) continue
      times.set(id, createdAt)
      latest.set(
        id,
        partitions.map((each) => ({ ...each, blocks: each.blocks.filter(isStored) })),
      )
    }
  })
  return latest
}

/** Reads all groups, then all ends, and then the records. So no group is ahead of its topic, or of the topics that it writes to. */
async function saveTopics(
  job: BackupJob,
  writer: BlockWriter,
  live: readonly LiveTopic[],
  before: ReadonlyMap<string, readonly SavedPartition[]>,
  defaultFactor: number,
): Promise<SavedTopic[]> {
  const { cluster, reporter } = job
  const failures = new Map<string, unknown>()
  const unlessDeleted = <Result>(topic: LiveTopic, work: Promise<Result>) =>
    work.catch((error: unknown) => {
      if (!isProblemWith(error, ...DELETION_CODES)) throw error
      failures.set(topic.id, error)
      return undefined
    })
  const lists = await sideBySide(live, LOOKUPS_MAX, (topic) =>
    unlessDeleted(topic, saveLists(cluster, writer, topic.name)),
  )
  const places = live.flatMap((topic) =>
    Array.from({ length: topic.partitionCount }, (_, partition) => ({ topic, partition })),
  )
  const tasks = await sideBySide(places, LOOKUPS_MAX, async ({ topic, partition }) => {
    const path = { topic: topic.name, partition }
    return { topic, path, bounds: await unlessDeleted(topic, readBounds(cluster, path)) }
  })
  reporter.begin(
    tasks.reduce((sum, { bounds }) => sum + (bounds === undefined ? 0 : bounds.end - bounds.logStart), 0),
  )
  const saved = new Map(live.map(({ id }) => [id, [] as SavedPartition[]]))
  await sideBySide(tasks, BLOCKS_AT_ONCE, async ({ topic, path, bounds }) => {
    if (bounds === undefined) return
    const saving = new PartitionSaver(job, writer, path).save(bounds, before.get(topic.id)?.[path.partition])
    const partition = await unlessDeleted(topic, saving)
    if (partition !== undefined) saved.get(topic.id)![path.partition] = partition
  })
  // Requests name a topic, so they also succeed if it was deleted and created again.
  const remaining = new Map((await listTopics(cluster)).map((topic) => [topic.id, topic.terms.at(-1)!.id]))
  return live.flatMap(({ name, id, terms, config, replicationFactor: factor }, index) => {
    const replicationFactor = factor === defaultFactor ? undefined : factor
    if (remaining.has(id) && failures.has(id)) throw failures.get(id)
    if (remaining.has(id) && remaining.get(id) !== terms.at(-1)!.id)
      throw new CommandError(
        EXIT.tryAgain,
        `${name} was recovered during the backup, which may mix its lost and new records.`,
        {
          hint: 'Take the backup again.',
        },
      )
    if (remaining.has(id))
      return { name, id, terms, config, replicationFactor, partitions: saved.get(id)!, ...lists[index]! }
    reporter.warn(`${name} was deleted meanwhile, so it is not in this backup.`)
    return []
  })
}
