import type { BrokerId } from '../../../base/ids.ts'
import type { Author } from '../../access/principal.ts'

/** How one broker sees the archive. */
export interface BrokerArchive {
  readonly broker: BrokerId
  /** Undefined if the broker has no archive target, or does not respond. */
  readonly target?: string | undefined
  /** Why the broker cannot use the archive, or that it does not respond. */
  readonly problem?: string | undefined
  /** Whether the bucket keeps earlier versions, and so erased records. Undefined if it does not say. */
  readonly keepsVersions?: boolean | undefined
}

export interface ClusterArchive {
  /** Whether any topic, even a deleted one, may have files. If not, brokers report no problem for a missing or unmarked target. */
  readonly isInUse: boolean
  /** Set by an operator, by an unsafe recovery, by a start on copies of the data folders, or by a conflict. */
  readonly areDeletionsPaused: boolean
  /** A copy of this cluster, or the original of which it is a copy, has used the same files. */
  readonly hasConflict: boolean
  /** How many deleted topics may still have files. */
  readonly deletedTopicCount: number
  readonly brokers: readonly BrokerArchive[]
}

/** The archive of the whole cluster (../../log/archive/DESIGN.md). */
export interface ArchiveAdmin {
  /** Has each broker check its target. It writes nothing. */
  describe(): Promise<ClusterArchive>
  /** Stops all deletions of files, or lets them go on. Errors: 'no-leader', 'no-quorum', and after a conflict 'archive-unavailable'. */
  setDeletionsPaused(arePaused: boolean, by: Author): Promise<void>
  /** Pauses deletions, and writes the marker again, if all brokers share the target. Errors: 'not-found', 'archive-not-ready', 'archive-unavailable'. */
  markAgain(by: Author): Promise<void>
}
