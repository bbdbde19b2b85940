import type { Property } from './explore.ts'
import { ELECTION, type Bounds } from './models.ts'

/** A property, and bounds that are just large enough to violate it. */
export interface Counterexample {
  /** Only this property is checked, so that the counterexample shows the harm and not its first sign. */
  readonly violates: Property
  readonly bounds: Bounds
}

/** Broker 1 leads, and broker 3 competes with it. */
const RIVALS: Bounds = { voters: [1, 2, 3], ballots: ['1.1.1', '1.2.3'], slotsMax: 1, opening: ELECTION }
const PROPOSED = [...ELECTION, 'Propose 1']
const TWO_PROPOSED: Bounds = { ...RIVALS, slotsMax: 2, opening: [...PROPOSED, 'Propose 1'] }
const CRASHING: Bounds = { ...RIVALS, slowDisks: [2], restarting: [2], opening: ['Campaign 1', 'Prepare 2'] }
/** A single voter adds two more. */
const GROWING: Bounds = {
  voters: [1],
  learners: [2, 3],
  nextVoters: [[1, 2, 3]],
  ballots: ['1.1.1', '2.1.1', '2.2.3'],
  slotsMax: 2,
  pulling: [2, 3],
}

/** The values of the constant `Mutant`, named as in test/sim/core/mutants. README.md describes each counterexample. */
export const SWITCHES: Readonly<Record<string, Counterexample>> = {
  'half-quorum': {
    violates: 'Agreement',
    bounds: { ...RIVALS, voters: [1, 2, 3, 4], opening: [...PROPOSED, 'AcceptSync 2', 'Commit 1'] },
  },
  'quorum-of-one': { violates: 'Agreement', bounds: { ...RIVALS, opening: [] } },
  'stale-quorum': { violates: 'Agreement', bounds: GROWING },
  'longest-log-wins': {
    violates: 'I4',
    bounds: { ...TWO_PROPOSED, ballots: ['1.1.1', '1.2.2', '1.3.1'] },
  },
  'partial-adoption': {
    violates: 'I4',
    bounds: { ...RIVALS, ballots: ['1.1.1', '1.2.2', '1.3.3'], opening: [...PROPOSED, 'AcceptSync 2'] },
  },
  'overwrites-chosen': { violates: 'I7', bounds: { ...RIVALS, ballots: ['1.1.1'], pulling: [3] } },
  'learn-truncates': { violates: 'I4', bounds: { ...TWO_PROPOSED, pulling: [2] } },
  'keeps-unlinked-tail': { violates: 'I3', bounds: { ...TWO_PROPOSED, pulling: [1] } },
  'trusts-late-reset': { violates: 'I4', bounds: { ...TWO_PROPOSED, pulling: [2], trimming: [1] } },
  'late-checkpoint-rows': {
    violates: 'I7',
    bounds: { ...TWO_PROPOSED, ballots: ['1.1.1'], pulling: [3], trimming: [1] },
  },
  'early-prepare': { violates: 'DurableBeforeSending', bounds: { ...RIVALS, slowDisks: [1], opening: [] } },
  'early-promise': { violates: 'I4', bounds: CRASHING },
  'early-accepted': { violates: 'I4', bounds: CRASHING },
  'early-own-vote': { violates: 'I4', bounds: { ...CRASHING, slowDisks: [1], restarting: [1], opening: [] } },
  'early-sync-request': { violates: 'DurableBeforeSending', bounds: { ...GROWING, slowDisks: [2] } },
  'skipped-fsync': { violates: 'I4', bounds: { ...CRASHING, opening: [] } },
  'state-keeps-tail': { violates: 'I3', bounds: { ...RIVALS, restarting: [1] } },
  'overstated-known': { violates: 'Agreement', bounds: { ...RIVALS, restarting: [1] } },
  'overstated-accepted': {
    violates: 'VotesWithinLog',
    bounds: { ...RIVALS, pulling: [2, 3], ballots: ['1.1.1', '1.2.2'] },
  },
  'forgotten-rows': { violates: 'I7', bounds: { ...RIVALS, ballots: ['1.1.1'], restarting: [1] } },
  'stale-read': { violates: 'LinearizableReads', bounds: { ...RIVALS, reading: [1] } },
  'forgets-stop-sign': { violates: 'KnowsStopSign', bounds: { ...GROWING, restarting: [1] } },
  'recreated-replica-votes': { violates: 'I4', bounds: { ...GROWING, recreated: [2] } },
  'promise-omits-damaged': { violates: 'I4', bounds: { ...RIVALS, damaged: [2] } },
  'accepted-covers-damaged': {
    violates: 'DurableBeforeSending',
    bounds: { ...TWO_PROPOSED, ballots: ['1.1.1'], damaged: [2] },
  },
  'commit-passes-damaged': { violates: 'I7', bounds: { ...RIVALS, ballots: ['1.1.1'], damaged: [2] } },
  'any-store-votes': { violates: 'I4', bounds: { ...RIVALS, wiped: [2] } },
  'wiped-store-votes': { violates: 'I4', bounds: { ...RIVALS, wiped: [2] } },
  'skips-loss-check': { violates: 'I4', bounds: { ...RIVALS, losingWrites: [2] } },
}

/** Switches whose bug a trace of the simulator does not show. README.md#traces gives the reasons. */
const UNSEEN_IN_TRACES = new Set([
  'overwrites-chosen',
  'learn-truncates',
  'keeps-unlinked-tail',
  'commit-passes-damaged',
  'skipped-fsync',
  'late-checkpoint-rows',
  'forgotten-rows',
  'recreated-replica-votes',
])

/** The simulator's mutants whose traces the specification must reject. */
export const PLANTED = Object.keys(SWITCHES).filter((name) => !UNSEEN_IN_TRACES.has(name))
