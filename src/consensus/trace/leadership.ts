import type { BrokerId } from '../../base/ids.ts'

/** How many elections a replica remembers. */
export const LEADERSHIPS_MAX = 16

export const LEADERSHIP_REASONS = [
  'created',
  'failure',
  'shutdown',
  'transfer',
  'stepped-down',
  'reconfiguration',
  'restart',
] as const

/** Why a group elected a leader. `leadershipShape` in src/api/http/api/cluster-schemas.ts explains each reason. */
export type LeadershipReason = (typeof LEADERSHIP_REASONS)[number]

/** The beginning of one leader's term, as one replica saw it. */
export interface TermStart {
  readonly ballot: string
  readonly leader: BrokerId
  readonly previous: BrokerId | undefined
  readonly reason: LeadershipReason
  /** When the leadership began, in epoch milliseconds. */
  readonly sinceMs: number
  /** How long the group had no leader. After a failure, it counts from the last message of the previous leader. */
  readonly leaderlessMs: number | undefined
  /** The broker that observed the election. The leader's times are exact; a follower's are late if it was cut off. */
  readonly seenBy: BrokerId
}
