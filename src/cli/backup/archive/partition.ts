// Chooses, among all files in a partition's folder, those that its log would list (DESIGN.md#choosing-files).
import { posix } from 'node:path'
import { firstIndex } from '../../../base/collections.ts'
import type { FileLabel } from '../../../services/log/port/file-label.ts'
import { recordsOfSegment } from '../../../services/log/records/segments.ts'
import { namesText } from '../../process/text.ts'
import {
  DamagedBackupError,
  totalOf,
  unlessDamaged,
  type RecordBlock,
  type SavedPartition,
} from '../format.ts'
import { damagedFile, gapBlock, readArchivedRange, type ArchiveSource, type ListedFile } from './files.ts'

export type LabelledFile = ListedFile &
  Omit<FileLabel, 'topic' | 'writtenAtMs'> & { readonly blocks: readonly RecordBlock[] }
export type UnreadableFile = ListedFile & { readonly error: DamagedBackupError }

export interface ArchiveJob extends ArchiveSource {
  readonly allowsGaps: boolean
  warn(sentence: string): void
}

export const EMPTY_PARTITION: SavedPartition = { start: 0, end: 0, blocks: [], rewrite: 0, copiedBelow: 0 }

/** Takes at least one file. Errors: DamagedBackupError. */
export async function partitionOfFiles(
  job: ArchiveJob,
  files: readonly (LabelledFile | UnreadableFile)[],
): Promise<SavedPartition> {
  const newestFirst = files.toSorted((a, b) => b.slot - a.slot)
  const newest = newestFirst[0]!
  if ('error' in newest) throw newest.error
  const { winners, losers } = chooseFiles(newestFirst, newest)
  await checkOneHistory(job, winners, losers)
  const folder = posix.dirname(newest.name)
  const name = `${newest.topic}/${newest.partition}`
  const [start, end] = [Math.max(newest.start, winners[0]!.from), newest.end]
  if (start > newest.start)
    job.warn(
      `${name} begins at offset ${start}. Its files from offset ${newest.start} on were trimmed after the last upload, or are lost.`,
    )
  const beyond = losers.find(({ next }) => next > end)
  if (beyond !== undefined)
    job.warn(
      `${name} ends before offset ${end}. ${beyond.name} has later records, but is left out: its upload was given up, or it is of another history.`,
    )
  const blocks: RecordBlock[] = []
  const coverUpTo = (next: number): void => {
    const from = blocks.at(-1)?.next ?? start
    if (from >= next) return
    const lack = `has no file for the offsets ${from} to ${next - 1}`
    if (!job.allowsGaps) throw damagedFile(folder, lack)
    job.warn(`${name} ${lack}. Their records are NOT restored.`)
    blocks.push(gapBlock(from, next))
  }
  for (const block of winners.flatMap((file) => file.blocks).filter(({ next }) => next > start)) {
    coverUpTo(block.from)
    blocks.push(block.from < start ? await withoutTrimmed(job, block, start) : block)
  }
  coverUpTo(end)
  return { ...EMPTY_PARTITION, start, end, blocks }
}

/** The winners are in the order of their offsets, and do not overlap. */
function chooseFiles(newestFirst: readonly (LabelledFile | UnreadableFile)[], { start, end }: LabelledFile) {
  const winners: LabelledFile[] = []
  const losers: LabelledFile[] = []
  for (const file of newestFirst) {
    const from = Math.max(file.from, start)
    const at = firstIndex(winners.length, (index) => winners[index]!.next > from)
    const freeBelow = winners[at]?.from ?? end
    if ('error' in file) {
      if (from < freeBelow) throw file.error
    } else if (file.next > start && file.next <= freeBelow) winners.splice(at, 0, file)
    else losers.push(file)
  }
  return { winners, losers }
}

async function withoutTrimmed(job: ArchiveSource, block: RecordBlock, from: number): Promise<RecordBlock> {
  const rest = { ...block, from }
  return { ...rest, count: totalOf(await readArchivedRange(job, rest), 'recordCount') }
}

async function checkOneHistory(
  job: ArchiveSource,
  winners: readonly LabelledFile[],
  losers: readonly LabelledFile[],
): Promise<void> {
  const conflicts: string[] = []
  for (const loser of losers) {
    const winner = winners[firstIndex(winners.length, (index) => winners[index]!.from >= loser.next) - 1]
    if (winner !== undefined && winner.next > loser.from && (await differ(job, winner, loser)))
      conflicts.push(`${posix.basename(winner.name)} differs from ${posix.basename(loser.name)}`)
  }
  if (conflicts.length > 0)
    throw new DamagedBackupError(
      posix.dirname(winners[0]!.name),
      `has files of two histories, with different records at the same offsets: ${namesText(conflicts)}`,
      'A clone or an unsafe recovery leaves such files. Read them with DuckDB, and move those of the unwanted history out of the target.',
    )
}

/**
 * Whether the winner has a record that the loser has not, in the last blocks that overlap. Within one history, a newer file can only lack
 * records. Two histories differ from their fork on, so the earlier blocks need no download.
 */
async function differ(job: ArchiveSource, winner: LabelledFile, loser: LabelledFile): Promise<boolean> {
  const next = Math.min(winner.next, loser.next)
  const blocks = [winner, loser].map((file) => file.blocks.findLast(({ from }) => from < next)!)
  const from = Math.max(...blocks.map((block) => block.from))
  const recordsOf = async (block: RecordBlock) =>
    (await readArchivedRange(job, { ...block, from, next })).flatMap(recordsOfSegment)
  const older = await recordsOf(blocks[1]!).catch(unlessDamaged)
  if (older === undefined) return false
  const byOffset = new Map(older.map((record) => [record.offset, record]))
  return (await recordsOf(blocks[0]!)).some(({ offset, appendedAtMs, bytes }) => {
    const record = byOffset.get(offset)
    return record?.appendedAtMs !== appendedAtMs || !record.bytes.equals(bytes)
  })
}
