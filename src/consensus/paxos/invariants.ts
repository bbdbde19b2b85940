import type { Slot } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import { compareBallots, sameBallot, type Ballot } from './ballot.ts'
import type { Entry, Role } from './state.ts'

/** The state that the invariants refer to. The labels I1 to I8 are defined in docs/explanation/protocol.md#invariants. */
export interface Watched {
  readonly promised: Ballot
  readonly acceptedBallot: Ballot
  readonly logStartSlot: Slot
  readonly tailStart: Slot
  readonly commit: Slot
  readonly lastSlot: Slot
  readonly role: Role
  readonly ballot: Ballot
  /** The end of the log that the leader adopted; undefined on other replicas. */
  readonly adopted: Slot | undefined
}

/** Checks that ballots and slots are in order, and that a leader holds its own ballot's log. Runs after every step in production. */
export function assertStepInvariants(promisedBefore: Ballot, now: Watched): void {
  invariant(compareBallots(now.promised, promisedBefore) >= 0, 'I1: the promise never decreases.')
  invariant(
    compareBallots(now.acceptedBallot, now.promised) <= 0,
    'I1: the accepted ballot is not above the promise.',
  )
  invariant(now.logStartSlot - 1 <= now.commit, 'I1: nothing above commit is trimmed.')
  invariant(now.commit <= now.lastSlot, 'I1: commit is not above the end of the log.')
  invariant(now.tailStart <= now.commit, 'Uncommitted entries are in memory.')
  if (now.role !== 'leader') return
  invariant(sameBallot(now.promised, now.ballot), 'I2: a leader promised its own ballot and none higher.')
  invariant(sameBallot(now.acceptedBallot, now.ballot), 'I3: a leader holds the log of its own ballot.')
  invariant(
    now.adopted !== undefined && now.lastSlot >= now.adopted,
    'I3: a leader never loses what it adopted.',
  )
}

export function assertOriginOrder(before: Pick<Entry, 'origin'>, entry: Entry): void {
  invariant(compareBallots(before.origin, entry.origin) <= 0, 'I8: origins never decrease along a log.')
}

export function assertApplyOrder(appliedThrough: number, entries: readonly Entry[]): void {
  invariant(entries[0]?.slot === appliedThrough + 1, 'I7: entries are applied in slot order, each once.')
}

/** Checks that learning chosen entries kept the accepted ballot, and shortened the log only if a local entry `differed` from them. */
export function assertLearned(
  before: Pick<Watched, 'acceptedBallot' | 'lastSlot'>,
  now: Pick<Watched, 'acceptedBallot' | 'lastSlot'>,
  differed: boolean,
): void {
  invariant(
    sameBallot(before.acceptedBallot, now.acceptedBallot),
    'I5: learning does not change the accepted ballot.',
  )
  invariant(
    differed || now.lastSlot >= before.lastSlot,
    'I5: entries above learned ones are kept while the chains agree.',
  )
}

/** Checks that a commit index comes from the accepted ballot. Another ballot's log may hold different entries in those slots. */
export function assertCommitBallot(accepted: Ballot, evidence: Ballot): void {
  invariant(sameBallot(accepted, evidence), 'I6: commit moves at the accepted ballot, or by chosen entries.')
}
