import { invariant } from '../../../base/invariant.ts'
import { NO_BALLOT, compareBallots, sameBallot, type Ballot } from '../ballot.ts'
import { bootIdOf, hasToPoll, isEligible, isLeaderQuorumConnected, rank } from './connectivity.ts'
import { NEVER, type Core } from '../core.ts'
import { noteRound } from './rounds.ts'

/** The largest factor by which failed pre-votes increase the jitter. */
const BACKOFF_MAX = 4

/** Randomized, so that voters that lose their leader together do not all start a pre-vote together. */
export function preVoteDelayMs(core: Core): number {
  const spread = core.random * core.tuning.preVoteJitterMs * Math.min(core.preVoteCount + 1, BACKOFF_MAX)
  return spread + rank(core) * core.tuning.preVoteRankMs
}

/** Updates a follower's timers. Without a working leader, it schedules a pre-vote at least `graceMs` from now. */
export function reconsider(core: Core, graceMs = 0): void {
  if (core.role !== 'follower') return
  if (isLeaderQuorumConnected(core)) {
    core.preVoteAtMs = NEVER
    core.preVoteRound = undefined
    core.preVoteCount = 0
  } else if (!isEligible(core)) {
    core.preVoteAtMs = NEVER
    core.preVoteRound = undefined
  } else if (core.preVoteAtMs === NEVER && core.preVoteRound === undefined) {
    core.preVoteAtMs = core.nowMs + graceMs + preVoteDelayMs(core)
  }
  if (!hasToPoll(core)) core.pollAtMs = NEVER
  else if (core.pollAtMs === NEVER) core.pollAtMs = core.nowMs
}

/** Gives another candidate time to win before this replica starts its own pre-vote. */
export function postponePreVote(core: Core, graceMs: number): void {
  if (core.preVoteAtMs === NEVER) return
  core.preVoteAtMs = Math.max(core.preVoteAtMs, core.nowMs + graceMs + preVoteDelayMs(core))
}

/** Returns to follower and rejects waiting reads. Pending proposals are resolved when their slots are chosen. */
export function stepDown(core: Core): void {
  if (core.role === 'follower') return
  const reads = core.leadership?.reads
  if (reads !== undefined) {
    for (const read of reads.waiting) core.effects.push({ kind: 'readRefused', token: read.token })
    for (const read of reads.probed) core.effects.push({ kind: 'readRefused', token: read.token })
  }
  core.role = 'follower'
  core.candidacy = undefined
  core.leadership = undefined
  core.leader = undefined
  core.ballot = NO_BALLOT
  core.preVoteAtMs = NEVER
  core.releaseTailAtMs = core.nowMs + core.tuning.retransmitMs
}

/**
 * Steps down for a higher ballot. A leader sends Resign to the voters that have no link to its successor. They would not hear of the new
 * ballot, and would keep following this replica instead of pulling the new entries.
 */
export function yieldTo(core: Core, { broker: successor }: Ballot): void {
  const ballot = core.leadership?.ballot
  if (ballot !== undefined)
    for (const voter of core.voters) {
      const view = core.links?.peers.get(voter)
      if (view?.alive === true && !view.links.has(successor)) core.send(voter, { kind: 'resign', ballot }, 0)
    }
  stepDown(core)
}

/** Stops following the leader. Call on any sign that it no longer leads: silence would not show that, as idle leaders are silent. */
export function forgetLeader(core: Core, graceMs = 0): void {
  invariant(core.role === 'follower', 'Only a follower forgets its leader.')
  core.leader = undefined
  core.leaderBootId = undefined
  core.ballot = NO_BALLOT
  // End the catch-up that this leader required, but keep a partly received checkpoint. The transfer may outlast several
  // leaders, and would never finish if each one restarted it (seed 333605).
  if (core.status === 'syncing') {
    core.status = 'ok'
    core.suspendPull()
  }
  reconsider(core, graceMs)
}

/**
 * Follows the owner of the promised ballot. The boot id is refreshed on every message, because the first message of a
 * restarted leader may arrive before the detector notices the restart (seed 473981).
 */
export function followLeader(core: Core, ballot: Ballot): void {
  const isFollowed = core.leader === ballot.broker && sameBallot(core.ballot, ballot)
  const bootId = bootIdOf(core, ballot.broker)
  if (isFollowed && (bootId === undefined || bootId === core.leaderBootId)) return
  invariant(sameBallot(ballot, core.promised), 'A leader is followed at the promised ballot only.')
  invariant(core.role === 'follower', 'Only a follower receives leader messages at its promised ballot.')
  core.leader = ballot.broker
  core.backlogEnd = undefined
  core.ballot = core.promised
  core.leaderBootId = bootId
  core.preVoteAtMs = NEVER
  core.preVoteRound = undefined
  core.preVoteCount = 0
  reconsider(core)
}

/** Returns the id of the persist that makes the promise durable. */
export function raisePromise(core: Core, ballot: Ballot): number {
  invariant(compareBallots(ballot, core.promised) > 0, 'A promise is only ever raised.')
  core.promised = ballot
  noteRound(core, ballot)
  core.promisePersist = core.persistState()
  return core.promisePersist
}
