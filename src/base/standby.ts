// A cluster's part in a pair of regions. `synod backup` sets it, and src/cli/backup/standby/DESIGN.md explains the rules.

/** The alert SynodStandbyBehind has the same threshold. */
export const STANDBY_AGE_MS_MAX = 5 * 60_000

/** An ordinary cluster has neither `standby` nor `closedTopics`. */
export interface ClusterRole {
  /** Grows with each change. A change that gives it takes effect only if no other came first. */
  readonly revision?: number | undefined
  readonly standby?: StandbyState | undefined
  /** At the source of a planned switch: the patterns of the topics that take no records. */
  readonly closedTopics?: readonly string[] | undefined
}

export interface StandbyState {
  /** A hash of the source's cluster id and of the `--topics` of its backups. */
  readonly series: string
  /** The id of the newest backup that a follower has begun to copy. */
  readonly backup: string
  /** When the newest backup that a follower has finished copying was taken, in epoch milliseconds. 0 during the first copy. */
  readonly copiedMs: number
  /** The topics of that backup that the follower has put off copying again. */
  readonly outdatedCount?: number | undefined
  /** The process that holds the lease. Any change of the role renews it. */
  readonly follower?: string | undefined
  /** The id of the backup that a promotion has chosen. No follower begins another backup after that. */
  readonly pinned?: string | undefined
}

const COPY_ORIGIN = 'standby copy '

/** A backup from the future counts as old too, because the wrong clock would otherwise hide that backups have stopped. */
export function standbyAgeMs({ copiedMs }: StandbyState, nowMs: number): number {
  return Math.abs(nowMs - copiedMs)
}

/** The `origin` of a standby's copy of a saved topic. */
export function copyOriginOf({ id, lineage }: { readonly id: string; readonly lineage: string }): string {
  return `${COPY_ORIGIN}${id} since ${lineage}`
}

/** Whether a follower has created this topic as a copy, of the source's topic with the id `sourceId` if that is given. */
export function isStandbyCopy(
  { config }: { readonly config: { readonly origin: string | null } },
  sourceId = '',
): boolean {
  return config.origin?.startsWith(COPY_ORIGIN + sourceId) === true
}
