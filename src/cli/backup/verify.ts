import { mapConcurrently } from '../../base/collections.ts'
import type { ObjectStore } from '../../base/object-store/store.ts'
import type { BlockCodec } from '../../services/log/blocks/block.ts'
import { readList, readRecordBlock, readSpans, topicProblem } from './checks.ts'
import {
  blocksOf,
  DamagedBackupError,
  LIST_NAMES,
  readManifest,
  totalOf,
  type Block,
  type Manifest,
  type SavedTopic,
} from './format.ts'
import { BLOCKS_AT_ONCE, type BackupJob } from './job.ts'

export interface BackupVerdict extends Pick<Manifest, 'omitted'> {
  readonly id: string
  readonly blockCount: number
  readonly bytes: number
  /** Empty if the backup is intact. Without a topic, the damage is in the manifest. */
  readonly damage: readonly { readonly topic?: string; readonly problem: string }[]
}

/** Reads every file of these backups. A block that they share is read once. */
export async function verifyBackups(
  { store, codec, reporter }: Omit<BackupJob, 'cluster'>,
  ids: readonly string[],
  manifestOf = (id: string) => readManifest(store, id),
): Promise<BackupVerdict[]> {
  const verdicts: BackupVerdict[] = []
  const problems = new Map<string, string | undefined>()
  const check = async ([block, read]: BlockCheck): Promise<void> => {
    problems.set(keyOf(block), await read().then(() => undefined, problemOf))
    reporter.advance(block.bytes, block.count)
  }
  for (const id of ids) {
    const manifest = await manifestOf(id).catch(problemOf)
    if (typeof manifest === 'string')
      verdicts.push({ id, blockCount: 0, bytes: 0, damage: [{ problem: manifest }] })
    if (typeof manifest !== 'object') continue
    const blocks = manifest.topics.flatMap(blocksOf)
    const unread = manifest.topics
      .flatMap((topic) => checksOf(store, codec, topic))
      .filter(([block]) => !problems.has(keyOf(block)))
    reporter.begin(
      totalOf(
        unread.map(([block]) => block),
        'bytes',
      ),
    )
    await mapConcurrently(unread, BLOCKS_AT_ONCE, check)
    const damage = manifest.topics.flatMap((topic) => {
      const own = topicProblem(topic)
      return [
        ...(own === undefined ? [] : [`${topic.name} ${own}, so it cannot be restored.`]),
        ...[topic.fromArchive?.error?.message ?? []].flat(),
        ...blocksOf(topic).flatMap((block) => problems.get(keyOf(block)) ?? []),
      ].map((problem) => ({ topic: topic.name, problem }))
    })
    verdicts.push({
      id,
      blockCount: blocks.length,
      bytes: totalOf(blocks, 'bytes'),
      damage,
      omitted: manifest.omitted,
    })
  }
  return verdicts
}

type BlockCheck = readonly [block: Block, read: () => Promise<unknown>]

/** Pairs each file of a topic with a function that reads and validates it, exactly as a restore would. */
function checksOf(store: ObjectStore, codec: BlockCodec, { partitions, lists }: SavedTopic): BlockCheck[] {
  const records = partitions.flatMap(({ blocks }) => blocks)
  return [
    ...records.map((block): BlockCheck => [block, () => readRecordBlock({ store, codec }, block)]),
    ...records.flatMap((block): BlockCheck[] =>
      block.spans === undefined ? [] : [[block.spans, () => readSpans(store, block)]],
    ),
    ...LIST_NAMES.flatMap((kind) =>
      lists[kind].map((block): BlockCheck => [block, () => readList(store, kind, block)]),
    ),
  ]
}

/** The cache key of a check is the whole manifest entry, because two manifests can describe the same file differently. */
function keyOf(block: Block): string {
  return JSON.stringify(block)
}

function problemOf(error: unknown): string {
  if (error instanceof DamagedBackupError) return error.message
  throw error
}
