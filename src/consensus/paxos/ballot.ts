import type { BrokerId } from '../../base/ids.ts'

/** One attempt to lead. Ballots are compared field by field, and the broker id makes each unique (docs/explanation/protocol.md#ballots). */
export interface Ballot {
  /** The configuration number: u32, from 1. */
  readonly config: number
  /** Numbers the attempts to lead within the configuration: u32, from 1. */
  readonly round: number
  readonly broker: BrokerId
}

/** Lower than every real ballot. */
export const NO_BALLOT: Ballot = { config: 0, round: 0, broker: 0 as BrokerId }

/** Lower than every real ballot of this configuration, and higher than all ballots of earlier ones. */
export function firstBallotBelow(config: number): Ballot {
  return { config, round: 0, broker: 0 as BrokerId }
}

/** Negative when `a` is lower, 0 when equal, positive when higher. */
export function compareBallots(a: Ballot, b: Ballot): number {
  return a.config - b.config || a.round - b.round || a.broker - b.broker
}

export function sameBallot(a: Ballot, b: Ballot): boolean {
  return a.round === b.round && a.broker === b.broker && a.config === b.config
}

/** `config.round.broker`, as shown in logs and the API; '0' for no ballot. */
export function formatBallot(ballot: Ballot): string {
  return ballot.round === 0 ? '0' : `${ballot.config}.${ballot.round}.${ballot.broker}`
}
