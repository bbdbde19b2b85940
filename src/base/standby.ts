// A standby's age, and the mark on its copies (src/cli/backup/standby/DESIGN.md).

/** The alert SynodStandbyBehind has the same threshold. */
export const STANDBY_AGE_MS_MAX = 5 * 60_000

const COPY_ORIGIN = 'standby copy '

/** A backup from the future counts as old too, because the wrong clock would otherwise hide that backups have stopped. */
export function standbyAgeMs({ copiedMs }: { readonly copiedMs: number }, nowMs: number): number {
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
