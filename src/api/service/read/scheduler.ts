import { FairScheduler } from '../../../base/pools/fair-scheduler.ts'
import type { ConnectionAccount } from '../resources/connection-account.ts'

/** Bytes for all readers per event loop iteration. This is about a millisecond of work, so produces barely wait. */
const ITERATION_BYTES_MAX = 128 * 1024
/** The scheduling cost of starting to read a partition, which takes about as long as sending this many bytes. */
export const PARTITION_BYTES = 4 * 1024

/**
 * Paces the work for readers, in bytes. Otherwise hundreds of readers that catch up together would block the event loop for
 * seconds. A process has one event loop, so all its readers share one scheduler.
 */
export const READER_SCHEDULER = new FairScheduler(ITERATION_BYTES_MAX)

/**
 * Call it before encoding `byteCount` bytes of records, and wait for the promise if there is one. The records are charged to the
 * caller while they wait. Errors: 'overloaded'.
 */
export function encodingTurn(account: ConnectionAccount, byteCount: number): Promise<void> | undefined {
  const turn = READER_SCHEDULER.enter(byteCount, account.turn)
  if (turn === undefined) return undefined
  const claim = account.take('responses', byteCount)
  return turn.then(() => {
    const isEvicted = claim.amount < byteCount
    claim.release()
    if (isEvicted) throw claim.pool.overloaded()
  })
}
