// The checks that a saved topic must pass to be restored. Shared by the restore, its dry run and `verify`.
import type { Schemas } from 'synod-client/internal/tools-api'
import { mapConcurrently } from '../../base/collections.ts'
import { hasCode } from '../../base/errors.ts'
import { parseJsonIfValid } from '../../base/json.ts'
import type { ObjectStore } from '../../base/object-store/store.ts'
import { topicSettings } from '../../base/topic-settings.ts'
import { isInternalTopic } from '../../base/topic.ts'
import { DamagedBlockError, readRowGroup, type BlockCodec } from '../../services/log/blocks/block.ts'
import { COPY_OFFSET_MAX, type Segment, type TransactionSpan } from '../../services/log/port/copy.ts'
import { checkedRecords, encodeSegment } from '../../services/log/records/segments.ts'
import { damagedFile, readArchivedRange } from './archive/files.ts'
import {
  checkShape,
  DamagedBackupError,
  PLAIN_BYTES_MAX,
  readBlock,
  readBlockFile,
  type Block,
  type ListName,
  type RecordBlock,
  type SavedPartition,
  type SavedTopic,
} from './format.ts'
import { BLOCKS_AT_ONCE, type BackupJob } from './job.ts'

export interface ListItems {
  readonly groups: Schemas['GroupCopy'] & { readonly name: string }
  readonly schedules: Schemas['Schedule']
  readonly webhooks: Pick<Schemas['Webhook'], 'name' | 'url' | 'headerNames' | 'selection' | 'problem'>
}

/** Why no cluster can restore the topic, as far as the manifest shows. The text is meant to follow the topic's name. */
export function topicProblem({ name, config, partitions, terms }: SavedTopic): string | undefined {
  if (isInternalTopic(name)) return 'has a reserved name'
  const lacking = topicSettings.names.find((setting) => config[setting] === undefined)
  if (lacking !== undefined) return `lacks the setting ${lacking}`
  if (Object.keys(config).length > topicSettings.names.length)
    return 'has a setting that this version does not know'
  const invalid = topicSettings.boundsProblem(config)
  if (invalid !== undefined) return `has an invalid ${invalid.field}`
  if (new Set(terms.map(({ id }) => id)).size < terms.length) return 'has two terms with the same id'
  // A topic that was restored close to the limit can grow beyond it. That must fail this topic alone, not the whole backup.
  if (partitions.some(({ end }) => end > COPY_OFFSET_MAX)) return 'has offsets beyond 2^47'
  const broken = partitions.findIndex((partition) => !isCovered(partition))
  return broken === -1 ? undefined : `has blocks that do not cover the offsets of partition ${broken}`
}

function isCovered({ start, end, blocks }: SavedPartition): boolean {
  const isChained = blocks.every(({ from, next }, at) =>
    at === 0 ? from <= start && start < next : from === blocks[at - 1]!.next && from < next,
  )
  return isChained && (blocks.at(-1)?.next ?? start) === end
}

/** Compares files with their checksums, without decoding them. Errors: DamagedBackupError. */
export async function checkFiles(store: ObjectStore, blocks: readonly Block[]): Promise<void> {
  await mapConcurrently(blocks, BLOCKS_AT_ONCE, async (block) => void (await readBlockFile(store, block)))
}

/** Reads and validates one saved page of groups, schedules or webhooks. Errors: DamagedBackupError. */
export function readList<Kind extends ListName>(
  store: ObjectStore,
  kind: Kind,
  block: Block,
): Promise<ListItems[Kind][]> {
  return readItems(store, kind, block)
}

async function readItems<Item>(store: ObjectStore, kind: ListName | 'spans', block: Block): Promise<Item[]> {
  const text = (await readBlock(store, block)).toString()
  const items = parseJsonIfValid(text) as Item[] | undefined
  if (items === undefined) throw new DamagedBackupError(block.file, 'is not JSON')
  await checkShape(block.file, kind, items)
  if (items.length !== block.count)
    throw new DamagedBackupError(block.file, `has ${items.length} items instead of ${block.count}`)
  return items
}

/** Reads the segments in one backup file, and validates them as a broker would. Errors: DamagedBackupError. */
export async function readRecordBlock(
  { store, codec }: Pick<BackupJob, 'store' | 'codec'>,
  block: RecordBlock,
): Promise<Segment[]> {
  const isArchived = block.archivedFileBytes !== undefined
  const damaged = (what: string) =>
    isArchived ? damagedFile(block.file, what) : new DamagedBackupError(block.file, what)
  let segments: Segment[]
  try {
    segments = isArchived
      ? await readArchivedRange({ store, codec }, block)
      : await decodeRecordBlock(codec, await readBlockFile(store, block), block)
    for (const segment of segments) checkedRecords(segment)
  } catch (error) {
    if (error instanceof DamagedBlockError) throw damaged(error.message)
    if (!hasCode(error, 'invalid-copy')) throw error
    throw damaged(`has invalid records (${error.message.replace(/\.$/, '')})`)
  }
  const count = segments.reduce((sum, { recordCount }) => sum + recordCount, 0)
  if (segments[0]?.from !== block.from || segments.at(-1)!.next !== block.next || count !== block.count)
    throw damaged('does not have the records that its manifest gives')
  return segments
}

async function decodeRecordBlock(codec: BlockCodec, file: Buffer, block: RecordBlock): Promise<Segment[]> {
  const groups = await codec.decodeFooter(file.subarray(-block.footerBytes))
  if (groups.length === 0) return [encodeSegment(block.from, block.next, [])]
  const segments: Segment[] = []
  let size = 0
  for (const group of groups) {
    const bytes = file.subarray(group.position, group.position + group.bytes)
    for (const segment of await readRowGroup(codec, bytes, group)) {
      segments.push(segment)
      size += segment.bytes.length
    }
    if (size > PLAIN_BYTES_MAX) throw new DamagedBlockError('is larger than any block of a backup')
  }
  return segments
}

/** Which transactions wrote the records of a block. Errors: DamagedBackupError. */
export async function readSpans(store: ObjectStore, { spans }: RecordBlock): Promise<TransactionSpan[]> {
  return spans === undefined ? [] : readItems(store, 'spans', spans)
}
