// Finds and reads the files of an archive without the list that its cluster had. Nothing in them is trusted.
import { parseJsonIfValid } from '../../../base/json.ts'
import type { ByteRange, ObjectStore } from '../../../base/object-store/store.ts'
import { isInternalTopic, TOPIC_NAME } from '../../../base/topic.ts'
import {
  DamagedBlockError,
  FOOTER_BYTES_MAX,
  footerRange,
  readFooter,
  readRowGroup,
  type RowGroup,
} from '../../../services/log/blocks/block.ts'
import type { Segment } from '../../../services/log/port/copy.ts'
import type { FileLabel } from '../../../services/log/port/file-label.ts'
import { encodeSegment, segmentsBetween } from '../../../services/log/records/segments.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import {
  checkShape,
  DamagedBackupError,
  PLAIN_BYTES_MAX,
  sha256Of,
  totalOf,
  type RecordBlock,
} from '../format.ts'
import type { BackupJob } from '../job.ts'

export type ArchiveSource = Pick<BackupJob, 'store' | 'codec'>

/** What the name of a file says. */
export interface ListedFile {
  readonly name: string
  readonly bytes: number
  readonly clusterId: string
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  readonly from: number
  readonly slot: number
}

const FILE_NAME =
  /^([\w-]{1,128})\/([^/]+)\/([\da-f]{16})\/partition=(\d{1,3})\/(\d{16})-(\d{1,15})-[\da-f]{8}\.parquet$/
const BLOCK_BYTES = 8 * 1024 * 1024
/** One request of this size gets most footers. */
const TAIL_BYTES = 64 * 1024

const DAMAGED_FILE_HINT =
  'Put an intact copy of the file in its place. To restore the other records, move a damaged file out of the target, and add --allow-gaps.'

export function damagedFile(name: string, what: string): DamagedBackupError {
  return new DamagedBackupError(name, what, DAMAGED_FILE_HINT)
}

export async function listArchivedFiles(store: ObjectStore): Promise<ListedFile[]> {
  const files = await store.list('')
  // `synod topic files` names a topic's folder, so an operator may well give one that is too deep.
  const deep = files.find(({ name }) => /^(?:[^/]+\/){0,2}partition=\d+\/\d{16}-[^/]+\.parquet$/.test(name))
  if (deep !== undefined && !files.some(({ name }) => FILE_NAME.test(name)))
    throw new CommandError(EXIT.usage, `${store.target} is only a part of an archive.`, {
      hint: 'Give the --archive-target that the brokers had, which holds a folder for each cluster.',
    })
  return files.flatMap(({ name, bytes }) => {
    const [, clusterId = '', topic = '', topicId = '', partition, from, slot] = FILE_NAME.exec(name) ?? []
    if (!TOPIC_NAME.test(topic) || isInternalTopic(topic)) return []
    return {
      name,
      bytes,
      clusterId,
      topic,
      topicId,
      partition: Number(partition),
      from: Number(from),
      slot: Number(slot),
    }
  })
}

/** Reads a file's label, and divides its range into blocks. Errors: DamagedBackupError. */
export function describeArchivedFile(
  { store, codec }: ArchiveSource,
  file: ListedFile,
): Promise<{ label: FileLabel; blocks: RecordBlock[] }> {
  return naming(file.name, async () => {
    const footer = await findFooter(store, file)
    const { groups, label: text } = await codec.decodeLabelledFooter(footer)
    const label = await checkedLabel(text, file, groups)
    const place = {
      file: file.name,
      archivedFileBytes: file.bytes,
      footerBytes: footer.length,
      sha256: sha256Of(footer),
    }
    const blocks = inBlocks(groups).map((part) => ({
      ...place,
      from: part[0]!.from,
      next: part.at(-1)!.next,
      count: totalOf(part, 'recordCount'),
      bytes: totalOf(part, 'bytes'),
      plainBytes: totalOf(part, 'plainBytes'),
      latestMs: Math.max(...part.map(({ lastMs }) => lastMs)),
    }))
    return { label, blocks: blocks.length > 0 ? blocks : [gapBlock(label.from, label.next)] }
  })
}

/** A block without records, which needs no file. */
export function gapBlock(from: number, next: number): RecordBlock {
  const sizes = { archivedFileBytes: 0, footerBytes: 0, bytes: 0, plainBytes: 0 }
  return { file: '', sha256: '', from, next, count: 0, latestMs: 0, ...sizes }
}

/** Downloads only the row groups that have the block's offsets. Errors: DamagedBackupError. */
export function readArchivedRange({ store, codec }: ArchiveSource, block: RecordBlock): Promise<Segment[]> {
  const { file, from, next, footerBytes, sha256: footerHash } = block
  return naming(file, async () => {
    if (file === '') return [encodeSegment(from, next, [])]
    const footer = await download(store, file, footerRange({ bytes: block.archivedFileBytes!, footerBytes }))
    const all = await readFooter(codec, footer, { footerHash })
    const groups = all.filter((group) => group.next > from && group.from < next)
    const { position } = groups[0]!
    const bytes = await download(store, file, { position, bytes: totalOf(groups, 'bytes') })
    const segments: Segment[] = []
    let size = 0
    for (const group of groups) {
      const at = group.position - position
      for (const segment of await readRowGroup(codec, bytes.subarray(at, at + group.bytes), group)) {
        segments.push(segment)
        size += segment.bytes.length
      }
      if (size > PLAIN_BYTES_MAX) throw new DamagedBlockError('has larger records than its footer says')
    }
    return segmentsBetween(segments, from, next)
  })
}

async function findFooter(store: ObjectStore, { name, bytes }: ListedFile): Promise<Buffer> {
  const last = (footerBytes: number) => download(store, name, footerRange({ bytes, footerBytes }))
  if (bytes < 8) throw new DamagedBlockError('has no footer')
  const tail = await last(Math.min(bytes, TAIL_BYTES))
  const size = 8 + tail.readUInt32LE(tail.length - 8)
  if (size > Math.min(bytes, FOOTER_BYTES_MAX)) throw new DamagedBlockError('has no footer')
  return size <= tail.length ? tail.subarray(-size) : last(size)
}

async function checkedLabel(text: string, file: ListedFile, groups: readonly RowGroup[]): Promise<FileLabel> {
  const label = parseJsonIfValid(text) as FileLabel
  await checkShape(file.name, 'label', label).catch((error: unknown) => {
    throw error instanceof DamagedBackupError ? new DamagedBlockError('has an invalid label') : error
  })
  const { topic, partition, from, next, start, end } = label
  if (
    topic.name !== file.topic ||
    topic.id !== file.topicId ||
    partition !== file.partition ||
    from !== file.from
  )
    throw new DamagedBlockError('was written under another name')
  const isCovered = groups.length === 0 || (groups[0]!.from === from && groups.at(-1)!.next === next)
  const isOrdered = start <= from && next <= end && [label, ...groups].every((each) => each.from < each.next)
  if (!isCovered || !isOrdered || partition >= topic.partitionCount)
    throw new DamagedBlockError('does not match its label')
  return label
}

function inBlocks(groups: readonly RowGroup[]): RowGroup[][] {
  const blocks: RowGroup[][] = []
  let size = Infinity
  for (const group of groups) {
    if (size >= BLOCK_BYTES) {
      blocks.push([])
      size = 0
    }
    blocks.at(-1)!.push(group)
    size += group.plainBytes
  }
  return blocks
}

async function download(store: ObjectStore, name: string, range: ByteRange): Promise<Buffer> {
  if (range.bytes === 0 || range.bytes > PLAIN_BYTES_MAX)
    throw new DamagedBlockError('has a row group of an invalid size')
  const bytes = await store.get(name, range)
  if (bytes === undefined) throw new DamagedBlockError('was just deleted')
  if (bytes.length !== range.bytes) throw new DamagedBlockError('is too short')
  return bytes
}

function naming<Result>(name: string, read: () => Promise<Result>): Promise<Result> {
  return read().catch((error: unknown) => {
    throw error instanceof DamagedBlockError ? damagedFile(name, error.message) : error
  })
}
