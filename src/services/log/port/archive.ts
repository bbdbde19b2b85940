import { hasCode, SynodError } from '../../../base/errors.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import type { Topic } from '../../../base/topic.ts'

/** A request to the store counts as at least this many read bytes, or tiny files and failing reads would be free. */
export const DOWNLOAD_BYTES_MIN = 8 * 1024

/** What a range of offsets holds. Times are epoch milliseconds, and 0 if it has no records. */
export interface BlockExtent {
  readonly from: number
  readonly next: number
  readonly recordCount: number
  /** The size of its segments. */
  readonly plainBytes: number
  /** The append times of the first and of the latest record. */
  readonly firstMs: number
  readonly lastMs: number
}

/** What a reader must know of a block from a source that it trusts: the log, or a backup's manifest. */
export interface BlockFacts extends BlockExtent {
  /** The size of the file, and of the footer at its end. */
  readonly bytes: number
  readonly footerBytes: number
  /** The footer's SHA-256, in hexadecimal digits. The footer has the checksums of the row groups, so this covers all records. */
  readonly footerHash: string
}

/** The archive of one partition, as its leader reports it. */
export interface ArchiveStatus {
  readonly fileCount: number
  /** The size of those files. */
  readonly archivedBytes: number
  /** All records below this offset are archived. */
  readonly archivedBelow: number
  /** The records below this offset are only in the archive. */
  readonly localFrom: number
  /** An estimate of the log that is not archived yet. */
  readonly backlogBytes: number
  /** The age of the oldest record that is not archived, or 0 if there is none. Undefined until the leader has looked it up. */
  readonly backlogMs: number | undefined
  /** How long ago that record should have been archived, or 0. Undefined like `backlogMs`. */
  readonly overdueMs: number | undefined
  /** Why reads, uploads or deletions are failing. */
  readonly problem: string | undefined
  /**
   * Whether a file of the archive is known to be missing or corrupt. If so, `problem` names it. The leader
   * finds out when it reads the file, or in its daily check that the archive has every file that the log
   * lists.
   */
  readonly isDamaged: boolean
}

/** How the cluster has claimed its archive (../archive/DESIGN.md#claims). `resumedAt` is at most `generation`, and neither falls. */
export interface ClaimState {
  /** The names of its latest claims, oldest first. */
  readonly ids: readonly string[]
  /** It rises with each claim, and when an operator resumes deletions. */
  readonly generation: number
  readonly resumedAt: number
  /** Another cluster's claim was found since then. Deletions are paused while this is set. */
  readonly hasRival: boolean
  /** The claims of other clusters that an operator has dismissed by resuming. The next renewal removes them. */
  readonly dismissed?: readonly string[]
}

export interface ArchiveFile extends Omit<BlockExtent, 'plainBytes'> {
  /** Relative to the partition's folder. */
  readonly name: string
  readonly bytes: number
  /** With `verifies`: what is wrong with the file, such as 'is missing'. */
  readonly fault?: string | undefined
}

export interface FileQuery {
  /** The list begins with the file that has this offset, or else with the next one. */
  readonly from: number
  readonly limit: number
  /** Downloads each file and checks its checksums. The page then ends after a few files. */
  readonly verifies?: boolean | undefined
}

export interface FilePage {
  readonly files: readonly ArchiveFile[]
  /** The `from` of the next page. Undefined after the last file. */
  readonly next: number | undefined
  /** The first file may still hold records below this offset, which are trimmed. */
  readonly logStart: number
  /** The records below this offset are only in the archive. */
  readonly localFrom: number
  /** All records below this offset are archived. */
  readonly archivedBelow: number
  /** The size of the partition on the leader's disk. */
  readonly localBytes: number
  /** With `verifies`, on the last page: up to 1,000 files in the partition's folder that its log does not know. */
  readonly unknown?: readonly string[] | undefined
}

export interface RepairedFile {
  /** The file was unknown to the log, and is now deleted. Otherwise it is replaced by one with the records that could still be read. */
  readonly wasUnknown: boolean
  /** How many of its offsets could not be read anywhere, and are now gaps. */
  readonly lostCount: number
}

/** `check` changes nothing. `rewrite` replaces the missing files whose records are all on the disks, and `give-up` the others too. */
export type RebuildMode = 'check' | 'rewrite' | 'give-up'

export interface RebuiltFiles {
  /** The files that were missing before this step, and how many of their offsets the disks lacked too. */
  readonly missingCount: number
  readonly lostCount: number
  readonly rewrittenCount: number
  /** If not, the step has run out of time, and another one goes on. */
  readonly isDone: boolean
}

interface PartitionRef {
  readonly topic: Topic
  readonly partition: number
  readonly holder?: Holder | undefined
}

/** The files of archived partitions (../archive/DESIGN.md). Each call works at any broker, and can fail as a read at the leader can. */
export interface ArchiveFiles {
  /** The folder or S3 URL that holds one folder `partition=N` for each partition. Undefined if this broker has no archive target. */
  locationOf(topic: Topic): string | undefined
  /** A page of the partition's files, in the order of their offsets. With `verifies`, errors include 'archive-unavailable'. */
  files(ref: PartitionRef, query: FileQuery): Promise<FilePage>
  /**
   * Replaces a damaged file, or deletes one that the log does not know. Either can lose records permanently.
   * Errors: 'not-found', 'invalid-field' if the file is intact, 'archive-unavailable'.
   */
  repair(ref: PartitionRef, name: string): Promise<RepairedFile>
  /** One step of dealing with all missing files of the partition. Errors: 'archive-unavailable', 'overloaded'. */
  rebuild(ref: PartitionRef, mode: RebuildMode): Promise<RebuiltFiles>
}

/** The folder of a topic or of one partition, below the folder of its cluster. The id keeps a recreated topic apart from the former one. */
export function archiveFolderOf({ name, id }: { name: string; id: string }, partition?: number): string {
  // Query engines read `partition=N` as a column.
  return `${name}/${id}${partition === undefined ? '' : `/partition=${partition}`}`
}

export function archiveUnavailable(detail: string, hint: string | undefined, cause?: unknown): SynodError {
  return new SynodError('archive-unavailable', detail, { hint, retryAfterMs: 1_000, cause })
}

/** Charges a read that has failed in the archive. Only the broker that the caller has asked knows its limits, and an error carries no count. */
export function payForFailedRead(holder: Holder | undefined, error: unknown): void {
  if (hasCode(error, 'archive-unavailable') || hasCode(error, 'archive-damaged'))
    holder?.payForDownload?.(DOWNLOAD_BYTES_MIN)
}

export function noArchiveTarget(): SynodError {
  return archiveUnavailable(
    'This broker has no archive target.',
    'Start it with the same --archive-target as the other brokers.',
  )
}
