import { invariant } from './invariant.ts'

/** The size of a quorum. Any two majorities share a voter, even for an even count (docs/protocol.md#quorums). */
export function majority(voterCount: number): number {
  invariant(voterCount >= 1, 'A configuration has at least one voter.')
  return Math.floor(voterCount / 2) + 1
}
