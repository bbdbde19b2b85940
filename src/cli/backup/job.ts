import type { ClusterClient } from '../client/cluster-client.ts'
import { ProblemError } from '../client/errors.ts'
import type { BlockWriter } from './format.ts'
import type { BackupStore } from './stores/store.ts'

/** How many partitions or blocks are in work at once. Each holds about three times the size of a block. */
export const BLOCKS_AT_ONCE = 4

/** How a run reports to its user. */
export interface BackupReporter {
  /** The amount of work is known, in a unit of the run's choice. */
  begin(total: number): void
  advance(amount: number, recordCount: number): void
  /** The result differs from what the user may expect. */
  warn(sentence: string): void
}

/** What a run works with. `cluster` repeats requests, because all of them are idempotent. */
export interface BackupJob {
  readonly cluster: ClusterClient
  readonly store: BackupStore
  readonly reporter: BackupReporter
}

/** What a run that takes a backup works with. */
export interface SavingJob extends BackupJob {
  readonly writer: BlockWriter
  readonly createdAt: string
  /** How long it waits for a partition to learn the outcome of a transaction. */
  readonly patienceMs: number
}

/** A part of a backup that a restore does not bring back, although it goes on. */
export interface LeftOut {
  readonly kind: 'group' | 'schedule' | 'webhook' | 'key' | 'issuer'
  readonly name: string
  /** By its name in the cluster. */
  readonly topic?: string
  readonly reason: string
}

/** What a restore works with. */
export interface RestoringJob extends BackupJob {
  readonly reporter: BackupReporter & { leaveOut(item: LeftOut): void }
  /** Whether schedules go back to the keys that owned them. Otherwise the caller owns them. */
  readonly keepsOwners: boolean
}

/** These errors are about the topic, the cluster's room or a proxy, so the same item may be accepted later. */
const NOT_ABOUT_ITEM = /^(?:topic-|too-many-schedules$|unexpected-response$)/

/** Whether the cluster objects to the content of a request. It does not if it lacks rights, or fails only for the moment. */
export function isObjection(error: unknown): error is ProblemError {
  if (!(error instanceof ProblemError)) return false
  const { code, status, retryable } = error.problem
  return !retryable && status < 500 && status !== 401 && status !== 403 && !NOT_ABOUT_ITEM.test(code)
}

/** An item that this cluster refuses must not keep the records from their users. Any other error drops nothing, and is thrown. */
export async function unlessRefused(
  { reporter }: RestoringJob,
  item: Omit<LeftOut, 'reason'>,
  request: Promise<unknown>,
): Promise<boolean> {
  try {
    await request
    return true
  } catch (error) {
    if (!isObjection(error)) throw error
    reporter.leaveOut({ ...item, reason: error.message })
    return false
  }
}
