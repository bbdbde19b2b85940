import type { TermStart } from './leadership.ts'

/** Consecutive chosen slots that were proposed in one ballot. */
export interface OriginRun {
  readonly ballot: string
  readonly firstSlot: number
  lastSlot: number
}

/** The recent elections and slots that the running replicas of a group remember. */
export interface RecentHistory {
  /** The recent elections, newest first. */
  readonly leaderships: readonly TermStart[]
  /** The latest chosen slots, grouped by the ballot that proposed them, oldest first. */
  readonly logEnd: readonly OriginRun[]
}
