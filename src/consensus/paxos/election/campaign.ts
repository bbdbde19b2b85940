import type { BrokerId, Slot } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { sameBallot, type Ballot } from '../ballot.ts'
import { isQuorumConnected } from './connectivity.ts'
import { NEVER, type Core } from '../core.ts'
import { areLinked } from '../log/learner.ts'
import type { Prepare, Promised } from '../messages.ts'
import { newPeer } from '../log/progress.ts'
import { countAccepted, onPromiseToLeader } from '../log/replication.ts'
import { forgetLeader, raisePromise, reconsider, stepDown } from './role.ts'
import type { LogExtent } from '../rules.ts'
import type { Entry } from '../state.ts'
import { pullFrom } from '../log/synchronize.ts'
import type { Candidacy } from '../volatile.ts'

/**
 * Election timeouts per candidacy. Phase 1 needs two fsyncs and four event loop turns, which can take seconds on busy
 * CPUs. With a short timeout it would restart forever. A slow candidate blocks no other voter: they start their own
 * pre-votes half a timeout after promising.
 */
const CANDIDACY_TIMEOUTS = 4

/** Starts phase 1 with a ballot above all known ones (docs/explanation/protocol.md#prepare). */
export function campaign(core: Core): void {
  invariant(core.role === 'follower' && core.isVoter, 'Only a follower with a vote starts a campaign.')
  const { log, tuning, nowMs } = core
  invariant(!log.isAbstaining, 'A replica with damaged uncommitted entries does not campaign.')
  const ballot: Ballot = {
    config: core.configuration.number,
    round: Math.max(core.promised.round, core.highestRound) + 1,
    broker: core.self,
  }
  forgetLeader(core)
  core.preVoteRound = undefined
  core.preVoteAtMs = NEVER
  core.role = 'candidate'
  core.ballot = ballot
  const accepted = core.acceptedBallot
  const persistId = raisePromise(core, ballot)
  core.candidacy = {
    ballot,
    persistId,
    accepted,
    lastSlot: log.lastSlot,
    commit: log.commit,
    isOwnPromiseDurable: false,
    promises: new Map(),
    uncounted: new Map(),
    retransmitAtMs: nowMs + tuning.retransmitMs,
    deadlineMs: nowMs + CANDIDACY_TIMEOUTS * tuning.electionTimeoutMs,
  }
  sendPrepares(core, core.candidacy)
}

function sendPrepares(core: Core, candidacy: Candidacy): void {
  for (const voter of core.voters) if (voter !== core.self) prepare(core, candidacy, voter)
}

/**
 * Sends a Prepare unless the voter has responded. A voter that abstained is asked again, because it may have repaired
 * its log. The Prepare waits for the candidate's own promise, so that a restart cannot reuse the ballot.
 */
export function prepare(core: Core, candidacy: Candidacy, voter: BrokerId): void {
  if (candidacy.promises.has(voter) || candidacy.uncounted.get(voter)?.tooFar === true) return
  const { ballot, accepted, lastSlot, commit } = candidacy
  const message: Prepare = { kind: 'prepare', ballot, accepted, lastSlot, commit }
  core.send(voter, message, core.rules.sendAfter('prepare', candidacy.persistId))
}

export function onOwnPromiseDurable(core: Core, persistId: number): void {
  const { candidacy } = core
  if (candidacy === undefined || persistId < candidacy.persistId || candidacy.isOwnPromiseDurable) return
  candidacy.isOwnPromiseDurable = true
  leadWithQuorum(core, candidacy)
}

export function onPromise(core: Core, from: BrokerId, promise: Promised): void {
  core.noteCommit(from, promise.commit)
  if (!sameBallot(promise.ballot, core.ballot) || !core.voters.includes(from)) return
  if (!areLinked(core, promise.suffix, promise.base + 1)) return
  if (core.leadership !== undefined) return onPromiseToLeader(core, core.leadership, from, promise)
  const { candidacy } = core
  if (candidacy === undefined) return
  if (promise.nonVoting || promise.tooFar) {
    candidacy.uncounted.set(from, promise)
    if (promise.tooFar && core.voters.length - candidacy.uncounted.size < core.majority)
      giveUp(core, candidacy)
    return
  }
  candidacy.uncounted.delete(from)
  candidacy.promises.set(from, promise)
  leadWithQuorum(core, candidacy)
}

/** Adopts the best log once a majority, including the candidate, has durably promised. */
function leadWithQuorum(core: Core, candidacy: Candidacy): void {
  if (!candidacy.isOwnPromiseDurable || candidacy.promises.size + 1 < core.majority) return
  let best: LogExtent = { accepted: candidacy.accepted, lastSlot: candidacy.lastSlot }
  let bestPromise: Promised | undefined
  for (const promise of candidacy.promises.values()) {
    if (!core.rules.holdsMore(promise, best)) continue
    best = promise
    bestPromise = promise
  }
  let keep = core.log.lastSlot
  let adopted: readonly Entry[] = []
  if (bestPromise !== undefined) {
    keep = sameBallot(bestPromise.accepted, core.acceptedBallot) ? core.log.lastSlot : core.log.commit
    // Give up if the best promise's entries start beyond the part of the local log that is kept, which would leave a gap. That cannot
    // happen if they start at the commit index sent in the Prepare, because the commit index never decreases.
    if (keep < bestPromise.base) return giveUp(core, candidacy)
    adopted = bestPromise.suffix.slice(keep - bestPromise.base)
    const first = adopted[0]
    const isContinued = first === undefined || core.log.linksAt(keep, first)
    // Give up if the promises are outdated: since its Prepare, the candidate has learned entries that a higher ballot chose.
    if (!isContinued && core.log.commit > candidacy.commit) return giveUp(core, candidacy)
    invariant(isContinued, 'P2c: the best log of a quorum continues the kept part of the local log.')
  }
  lead(core, candidacy, keep, adopted, best)
}

/** Writes the adopted log and the accepted ballot in one persist, then synchronizes every voter that promised. */
function lead(
  core: Core,
  candidacy: Candidacy,
  keep: Slot,
  adopted: readonly Entry[],
  best: LogExtent,
): void {
  const { log, nowMs, tuning } = core
  invariant(sameBallot(core.promised, candidacy.ballot), 'A candidate has promised no ballot above its own.')
  const persistId = core.persist(core.adopt(keep, adopted))
  core.role = 'leader'
  core.leader = core.self
  core.candidacy = undefined
  const isOpen = log.lastSlot > log.commit
  core.leadership = {
    ballot: candidacy.ballot,
    adopted: log.lastSlot,
    bestAccepted: best.accepted,
    bestLastSlot: best.lastSlot,
    peers: core.voters.filter((voter) => voter !== core.self).map((voter) => newPeer(voter, nowMs)),
    ownAccepted: 0 as Slot,
    ownWrites: [{ persistId, lastSlot: log.lastSlot }],
    commitTimes: [],
    lastBatch: undefined,
    reads: { waiting: [], probed: [], readId: 0, acknowledged: new Set(), retryAtMs: NEVER },
    transfer: undefined,
    learnAtMs: NEVER,
    idleAtMs: isOpen ? NEVER : nowMs + tuning.idleLearnMs,
    retransmitAtMs: nowMs + tuning.retransmitMs,
    quorumLossAtMs: isQuorumConnected(core) ? NEVER : nowMs + tuning.quorumLossMs,
    undecidedAtMs: isOpen ? nowMs + tuning.undecidedMs : NEVER,
  }
  for (const [from, promise] of candidacy.uncounted) onPromiseToLeader(core, core.leadership, from, promise)
  for (const [from, promise] of candidacy.promises) onPromiseToLeader(core, core.leadership, from, promise)
  countAccepted(core, core.leadership)
}

/** Returns to follower. A candidate that was too far behind pulls the missing entries before it tries again. */
function giveUp(core: Core, candidacy: Candidacy): void {
  stepDown(core)
  let ahead: BrokerId | undefined
  let commit = core.log.commit
  for (const [from, promise] of candidacy.uncounted) {
    if (!promise.tooFar || promise.commit <= commit) continue
    ahead = from
    commit = promise.commit
  }
  reconsider(core)
  if (ahead !== undefined) pullFrom(core, ahead, commit)
}

/**
 * Resends Prepares, or ends the candidacy. A candidate that a voter found too far behind gives up instead of resending. Otherwise two such
 * candidates could preempt each other forever before either one catches up (core simulator seed 251599).
 */
export function candidateTick(core: Core, candidacy: Candidacy): void {
  if (core.nowMs >= candidacy.deadlineMs) return giveUp(core, candidacy)
  if (core.nowMs < candidacy.retransmitAtMs) return
  for (const { tooFar } of candidacy.uncounted.values()) if (tooFar) return giveUp(core, candidacy)
  candidacy.retransmitAtMs = core.nowMs + core.tuning.retransmitMs
  sendPrepares(core, candidacy)
}
