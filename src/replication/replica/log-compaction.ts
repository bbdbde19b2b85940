import { SynodError } from '../../base/errors.ts'
import { ENTRY_KIND } from '../../consensus/paxos/state.ts'
import { encodeTrim } from '../../consensus/paxos/trim/trim-body.ts'
import type { Replica } from './replica.ts'

/** A checkpoint is due after this many entries or bytes, whichever comes first. */
const INTERVAL_ENTRIES = 5_000
const INTERVAL_BYTES = 32 * 1024 * 1024
const PROPOSE_TIMEOUT_MS = 5_000

/**
 * Bounds the log of a state machine whose `allRows` hold its whole state (docs/protocol-leaders.md#trimming). Each TRIM entry
 * takes a checkpoint and drops the log before the previous one, so a replica that lags by less than one interval still
 * catches up from the log. Any other replica is reset to a checkpoint: the owner must handle `wasReset`.
 */
export class LogCompaction {
  readonly #intervalEntries: number
  /** The position of the last attempt. If it fails, the next one follows an interval later. */
  #attempt = { slot: 0, logBytes: 0 }

  constructor(intervalEntries = INTERVAL_ENTRIES) {
    this.#intervalEntries = intervalEntries
  }

  /** Call this from `ReplicaListener.turnEnded`. */
  turnEnded<Result>(replica: Replica<Result>): void {
    if (!replica.isLeader || replica.isMarking) return
    const { paxos, appliedSlot: slot, logBytes } = replica
    const newest = paxos.checkpoints.at(-1) ?? paxos.logStart
    const since = newest.slot > this.#attempt.slot ? newest : this.#attempt
    if (slot - since.slot < this.#intervalEntries && logBytes - since.logBytes < INTERVAL_BYTES) return
    this.#attempt = { slot, logBytes }
    const body = encodeTrim({ upTo: newest.slot - 1, beforeOffset: 0 })
    replica
      .propose({ kind: ENTRY_KIND.TRIM, recordCount: 0, body, timeoutMs: PROPOSE_TIMEOUT_MS })
      .catch((error: unknown) => {
        if (!(error instanceof SynodError)) throw error
      })
  }
}
