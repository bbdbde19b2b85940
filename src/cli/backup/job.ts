import type { ClusterClient } from '../client/cluster-client.ts'
import { isProblemWith } from '../client/errors.ts'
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

const REFUSALS = [
  'invalid-config',
  'invalid-field',
  'record-too-large',
  'key-required',
  'key-misplaced',
] as const

/**
 * An issuer or a webhook depends on the surroundings of a cluster, and a schedule on settings that may have changed after it was put.
 * One that this cluster refuses must not keep the records from their users.
 */
export async function unlessRefused(
  { reporter }: BackupJob,
  what: string,
  request: Promise<unknown>,
): Promise<boolean> {
  try {
    await request
    return true
  } catch (error) {
    if (!isProblemWith(error, ...REFUSALS)) throw error
    reporter.warn(`${what} is NOT restored. ${error.message}`)
    return false
  }
}
