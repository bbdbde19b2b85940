// How a cluster shows that it is a standby. `synod backup restore --follow` writes this; the metrics, doctor and the console read it.
// src/cli/backup/standby/DESIGN.md explains the rules.
import { jsonFieldsOf } from './json.ts'

/** An empty topic. Its setting `origin` holds the `StandbyState` as JSON, so If-Match makes each change of that state atomic. */
export const STANDBY_TOPIC = '_standby'
/** The alert SynodStandbyBehind has the same threshold. */
export const STANDBY_AGE_MS_MAX = 5 * 60_000

export interface StandbyState {
  /** A hash of the source's cluster id and of the `--topics` of its backups. */
  readonly series: string
  /** The id of the newest backup that a follower has begun to copy. */
  readonly backup: string
  /** When the newest backup that a follower has finished copying was taken, in epoch milliseconds. 0 during the first copy. */
  readonly copiedMs: number
  /** The process that holds the lease, and how often it has renewed it. */
  readonly follower?: string | undefined
  readonly renewals?: number | undefined
  /** The id of the backup that a promotion has chosen. No follower begins another backup after that. */
  readonly pinned?: string | undefined
}

interface NamedTopic {
  readonly name: string
  readonly config?: { readonly origin?: string | null } | undefined
}

const COPY_ORIGIN = 'standby copy '

/** Undefined for any other topic, including an ordinary one that has the name `STANDBY_TOPIC`. */
export function standbyStateOf(topic: NamedTopic | undefined): StandbyState | undefined {
  if (topic?.name !== STANDBY_TOPIC) return undefined
  const state: Partial<StandbyState> = jsonFieldsOf(topic.config?.origin ?? '')
  const { series, backup, pinned = backup, copiedMs } = state
  const isValid = [series, backup, pinned].every((id) => typeof id === 'string' && /^[\da-f-]+$/.test(id))
  return isValid && Number.isSafeInteger(copiedMs) ? (state as StandbyState) : undefined
}

/** A backup from the future counts as old too, because the wrong clock would otherwise hide that backups have stopped. */
export function standbyAgeMs({ copiedMs }: StandbyState, nowMs: number): number {
  return Math.abs(nowMs - copiedMs)
}

/** The `origin` of a standby's copy of a saved topic. */
export function copyOriginOf({ id, lineage }: { readonly id: string; readonly lineage: string }): string {
  return `${COPY_ORIGIN}${id} since ${lineage}`
}

/** Whether a follower has created this topic as a copy, of the source's topic with the id `sourceId` if that is given. */
export function isStandbyCopy({ config }: NamedTopic, sourceId = ''): boolean {
  return config?.origin?.startsWith(COPY_ORIGIN + sourceId) === true
}

/** Whether the topic is a copy, or holds the standby's state. */
export function belongsToStandby(topic: NamedTopic): boolean {
  return isStandbyCopy(topic) || standbyStateOf(topic) !== undefined
}
