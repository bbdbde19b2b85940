import { invariant } from './invariant.ts'

/** The size of a quorum. Any two majorities share a voter, even for an even count (docs/explanation/protocol.md#quorums). */
export function majority(voterCount: number): number {
  invariant(voterCount >= 1, 'A configuration has at least one voter.')
  return Math.floor(voterCount / 2) + 1
}

/** How many replicas must be in sync for a leader to accept records. `minInSync` is the topic's setting. */
export function inSyncNeeded(voterCount: number, minInSync: number | null | undefined): number {
  return Math.max(minInSync ?? 0, majority(voterCount))
}
