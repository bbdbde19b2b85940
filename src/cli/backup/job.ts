import type { ObjectStore } from '../../base/object-store/store.ts'
import type { BlockCodec } from '../../services/log/blocks/block.ts'
import type { ClusterClient } from '../client/cluster-client.ts'
import { ProblemError } from '../client/errors.ts'
import type { BlockWriter } from './format.ts'

/** How many partitions or blocks are processed at once. Each holds about three times the size of a block. */
export const BLOCKS_AT_ONCE = 4

/** How a backup, restore or verification reports progress and warnings to the user. */
export interface BackupReporter {
  /** Announces the total amount of work, in a unit that the run chooses. */
  begin(total: number): void
  advance(amount: number, recordCount: number): void
  /** Warns that the result differs from what the user may expect. */
  warn(sentence: string): void
}

/** The dependencies of a backup command. `cluster` retries requests, because all of them are idempotent. */
export interface BackupJob {
  readonly cluster: ClusterClient
  readonly store: ObjectStore
  readonly codec: BlockCodec
  readonly reporter: BackupReporter
}

/** The dependencies of a command that takes a backup. */
export interface SavingJob extends BackupJob {
  readonly writer: BlockWriter
  readonly createdAt: string
  /** Whether a block may be reused although some of its records were trimmed. */
  readonly keepsTrimmed: boolean
  /** How long the backup waits for a partition to learn the outcome of a transaction. */
  readonly markerTimeoutMs: number
}

/** An item of a backup that the restore skips without failing. */
export interface SkippedItem {
  readonly kind: 'group' | 'schedule' | 'webhook' | 'key' | 'issuer'
  readonly name: string
  /** The item's topic, under its name in the cluster. */
  readonly topic?: string
  readonly reason: string
}

/** The dependencies of a restore. */
export interface RestoringJob extends BackupJob {
  readonly reporter: BackupReporter & { leaveOut(item: SkippedItem): void }
  /** Whether restored schedules keep the API keys that owned them. Otherwise they belong to the user who runs the restore. */
  readonly keepsOwners: boolean
}

/** Error codes that concern the topic, the cluster's capacity or a proxy. The item being restored may still be accepted later. */
const NOT_ABOUT_ITEM = /^(?:topic-|too-many-schedules$|unexpected-response$)/

/** Whether the cluster rejected the content of a request. Missing rights and temporary failures do not count. */
export function isContentRejected(error: unknown): error is ProblemError {
  if (!(error instanceof ProblemError)) return false
  const { code, status, retryable } = error.problem
  return !retryable && status < 500 && status !== 401 && status !== 403 && !NOT_ABOUT_ITEM.test(code)
}

/** Skips and reports an item that the cluster rejects, so that the records are still restored. Any other error is thrown. */
export async function unlessRefused(
  { reporter }: RestoringJob,
  item: Omit<SkippedItem, 'reason'>,
  request: Promise<unknown>,
): Promise<boolean> {
  try {
    await request
    return true
  } catch (error) {
    if (!isContentRejected(error)) throw error
    reporter.leaveOut({ ...item, reason: error.message })
    return false
  }
}
