import { FairScheduler } from '../../../base/pools/fair-scheduler.ts'
import type { ConnectionAccount } from '../shared/connection-account.ts'

/** Bytes for all readers per event loop iteration. This is about a millisecond of work, so produces barely wait. */
const ITERATION_BYTES_MAX = 128 * 1024
/** Starting to read a partition takes about as long as sending this many bytes. */
export const PARTITION_BYTES = 4 * 1024

/**
 * Paces the work for readers, in bytes. Otherwise hundreds of readers that catch up together would block the event loop for
 * seconds. A process has one event loop, so all its readers share one scheduler.
 */
export const READER_SCHEDULER = new FairScheduler(ITERATION_BYTES_MAX)

/** Encodes `byteCount` bytes of records when the scheduler allows it, and reserves their memory until then. Errors: 'overloaded'. */
export async function encodeFairly<Encoded>(
  account: ConnectionAccount,
  byteCount: number,
  encode: () => Encoded,
): Promise<Encoded> {
  const claim = account.take('responses', byteCount)
  try {
    await READER_SCHEDULER.enter(byteCount, account.turn)
    if (claim.amount < byteCount) throw claim.pool.overloaded()
    return encode()
  } finally {
    claim.release()
  }
}

/** Runs a fetch from a group, and charges its records while it reads further ones. */
export async function whileReserving<Result>(
  account: ConnectionAccount,
  fetch: (reserve: (byteCount: number) => boolean) => Promise<Result>,
): Promise<Result> {
  const claim = account.claim('responses')
  try {
    return await fetch((byteCount) => !account.isEnded && claim.take(byteCount))
  } finally {
    claim.release()
  }
}
