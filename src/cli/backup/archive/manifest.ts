// Describes the archive of one cluster as a backup without groups, schedules, webhooks and keys (DESIGN.md).
import { groupBy, mapConcurrently } from '../../../base/collections.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../../base/topic-settings.ts'
import type { FileLabel } from '../../../services/log/port/file-label.ts'
import { namesText } from '../../process/text.ts'
import { DamagedBackupError, type Manifest, type SavedTopic } from '../format.ts'
import { BLOCKS_AT_ONCE } from '../job.ts'
import { damagedFile, describeArchivedFile, type ListedFile } from './files.ts'
import {
  EMPTY_PARTITION,
  partitionOfFiles,
  type ArchiveJob,
  type LabelledFile,
  type UnreadableFile,
} from './partition.ts'

const FOOTERS_AT_ONCE = 16
const NO_LISTS = { lists: { groups: [], schedules: [], webhooks: [] }, deadLetterTopics: [] }

/** All files under one topic name, and the label that knows the latest state of the latest topic with that name. */
interface TopicFolder {
  readonly files: readonly (LabelledFile | UnreadableFile)[]
  readonly newest: FileLabel | undefined
}

export function archiveIdOf(clusterId: string): string {
  return `archive-${clusterId}`
}

/** Reads the footers of these files, which are of one cluster. A fault in a file becomes the error of its topic. */
export async function archiveManifest(job: ArchiveJob, listed: readonly ListedFile[]): Promise<Manifest> {
  const topics: SavedTopic[] = []
  let latestMs = 0
  for (const files of groupBy(listed, ({ topic }) => topic).values()) {
    const folder = await readFolder(job, files)
    latestMs = Math.max(latestMs, folder.newest?.writtenAtMs ?? 0)
    topics.push(await topicOf(job, folder).catch((error: unknown) => failedTopic(files[0]!, error)))
  }
  const { clusterId } = listed[0]!
  return {
    id: archiveIdOf(clusterId),
    createdAt: new Date(latestMs).toISOString(),
    cluster: { id: clusterId, name: clusterId },
    selection: undefined,
    topics: topics.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    keys: [],
    issuers: [],
  }
}

async function readFolder(job: ArchiveJob, listed: readonly ListedFile[]): Promise<TopicFolder> {
  let newest: FileLabel | undefined
  const files = await mapConcurrently(listed, FOOTERS_AT_ONCE, async (file) => {
    try {
      const { label, blocks } = await describeArchivedFile(job, file)
      if (newest === undefined || isNewer(label, newest)) newest = label
      // Only one label keeps its settings in memory, because a schema can be large.
      const { next, start, end, areDeletionsPaused } = label
      return { ...file, next, start, end, areDeletionsPaused, blocks }
    } catch (error) {
      if (error instanceof DamagedBackupError) return { ...file, error }
      throw error
    }
  })
  return { files, newest }
}

/** The revision comes before the time of the upload, because a leader's metadata can be behind. */
function isNewer({ topic, writtenAtMs }: FileLabel, other: FileLabel): boolean {
  const { createdAtMs, revision } = other.topic
  return (topic.createdAtMs - createdAtMs || topic.revision - revision || writtenAtMs - other.writtenAtMs) > 0
}

async function topicOf(job: ArchiveJob, { files, newest }: TopicFolder): Promise<SavedTopic> {
  const byId = groupBy(files, ({ topicId }) => topicId)
  // A topic without any readable label may be the latest one.
  for (const own of byId.values()) if (own.every((file) => 'error' in file)) throw own[0]!.error
  const { name, id, partitionCount, replicationFactor, terms, config } = newest!.topic
  const own = byId.get(id)!
  const stray = own.find(({ partition }) => partition >= partitionCount)
  if (stray !== undefined)
    throw 'error' in stray ? stray.error : damagedFile(stray.name, 'is of a partition that its topic lacks')
  const byPartition = groupBy(own, ({ partition }) => partition)
  const numbers = Array.from({ length: partitionCount }, (_, partition) => partition)
  const partitions = await mapConcurrently(numbers, BLOCKS_AT_ONCE, async (partition) =>
    byPartition.has(partition) ? partitionOfFiles(job, byPartition.get(partition)!) : EMPTY_PARTITION,
  )
  const empty = numbers.filter((partition) => !byPartition.has(partition))
  if (empty.length > 0)
    job.warn(
      `The archive has no file of ${namesText(empty.map((partition) => `${name}/${partition}`))}. Such a partition begins again at offset 0.`,
    )
  if (byId.size > 1)
    job.warn(`${name} was deleted and created again. Only its latest folder counts, which is ${name}/${id}.`)
  if (own.some((file) => 'blocks' in file && file.areDeletionsPaused))
    job.warn(
      `Files of ${name} were written while deletions were paused. If a clone used this target then, some records may be the clone's.`,
    )
  return {
    name,
    id,
    lineage: id,
    terms: terms.map((term) => ({ id: term.id, starts: [...term.starts] })),
    config: { ...DEFAULT_TOPIC_CONFIG, ...config, origin: null },
    replicationFactor,
    partitions,
    ...NO_LISTS,
    fromArchive: {},
  }
}

function failedTopic({ topic: name, topicId: id }: ListedFile, error: unknown): SavedTopic {
  if (!(error instanceof DamagedBackupError)) throw error
  const unknown = { terms: [{ id, starts: [] }], config: DEFAULT_TOPIC_CONFIG, replicationFactor: undefined }
  return {
    name,
    id,
    lineage: id,
    ...unknown,
    partitions: [EMPTY_PARTITION],
    ...NO_LISTS,
    fromArchive: { error },
  }
}
