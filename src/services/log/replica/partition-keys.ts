import type { Entry } from '../../../consensus/paxos/state.ts'
import type { Waiting } from '../../../replication/replica/proposals.ts'
import type { AppliedBatch } from '../records/record-machine.ts'

/** The calls from a partition to its key index (keys/DESIGN.md). A partition that never had an index makes none of these calls. */
export interface PartitionKeys {
  readonly isStopped: boolean
  /** Throws 'key-misplaced' if the batch has a key that belongs in another partition. */
  checkPlacement(body: Uint8Array): void
  /** Runs just before the queue is proposed. Returns the proposals that may go on, and rejects the others. */
  admit(queue: readonly Waiting<AppliedBatch>[]): readonly Waiting<AppliedBatch>[]
  applied(entry: Entry, result: AppliedBatch): void
  wasReset(): void
  /** The replica has stopped, or its topic no longer has an index. */
  stop(): void
}
