import type { BrokerId } from '../../types/ids.ts'
import { compareBallots, sameBallot, NO_BALLOT, type Ballot } from '../ballot.ts'
import { campaign } from './campaign.ts'
import {
  bootIdOf,
  isEligible,
  isLastChoice,
  isLeaderQuorumConnected,
  isLinked,
  isQuorumConnected,
  mayLead,
} from './connectivity.ts'
import { passesConfigGate } from '../membership/config-gate.ts'
import { NEVER, type Core } from '../core.ts'
import type { LinkView } from '../link-view.ts'
import type { PreVote, PreVoteGranted, Nack, PreVoteRejected } from '../messages.ts'
import { greet, resign, tellCommit, tellLearners } from '../log/replication.ts'
import { findPeer } from '../log/progress.ts'
import { preVoteDelayMs, forgetLeader, postponePreVote, reconsider, stepDown } from './role.ts'
import { pullFrom } from '../log/synchronize.ts'
import type { Learner } from '../volatile.ts'
import { noteRound } from './rounds.ts'

/** From this attempt on a pre-candidate is endorsed however far behind it is: a live majority never stays leaderless. */
const WAIVING_ATTEMPT = 3

/** The detector sees the brokers of this group otherwise than before. */
export function onLinks(core: Core, links: LinkView): void {
  const before = core.links
  core.links = links
  if (core.leadership !== undefined) return leaderLinks(core, before)
  if (core.role !== 'follower') return
  if (core.leader !== undefined) core.leaderBootId ??= bootIdOf(core, core.leader)
  reconsider(core)
  if (!isFresh(core) || core.preVoteAtMs === NEVER) return
  // A group that nobody has led yet begins without asking: its first voter campaigns at once. The others wait for it, or of a
  // thousand that are made together most would be led by the broker that heard of them first.
  if (beginsFresh(core)) core.preVoteAtMs = core.nowMs
  else if (mayLead(core, core.voters[0]!)) postponePreVote(core, core.tuning.electionTimeoutMs / 2)
}

/** Nobody has led the group yet, as far as this replica knows. */
function isFresh(core: Core): boolean {
  return sameBallot(core.promised, NO_BALLOT) && core.log.lastSlot === 0
}

/** The group is new, and this is the replica that was chosen to begin it. */
function beginsFresh(core: Core): boolean {
  return isFresh(core) && core.voters[0] === core.self && !isLastChoice(core)
}

/** A leader resigns with a stalled disk at once, without a quorum after a while; it greets who came back. */
function leaderLinks(core: Core, before: LinkView | undefined): void {
  const { leadership, links } = core
  if (leadership === undefined || links === undefined) return
  if (links.selfStalled) return resign(core)
  if (isQuorumConnected(core)) leadership.quorumLossAtMs = NEVER
  else if (leadership.quorumLossAtMs === NEVER)
    leadership.quorumLossAtMs = core.nowMs + core.tuning.quorumLossMs
  for (const { broker } of leadership.peers) {
    if (!core.isAlive(broker)) continue
    const was = before?.peers.get(broker)
    const cameBack = was === undefined || !was.alive || was.bootId !== links.peers.get(broker)?.bootId
    if (cameBack || (isLinked(core, broker) && !isLinked(core, broker, before)))
      greet(core, leadership, broker)
  }
  const isBack = ({ replica }: Learner): boolean =>
    core.isLearnerAlive(replica) && before?.peers.get(replica.broker)?.alive !== true
  if (core.learners.some(isBack)) tellLearners(core, leadership)
}

/** The election's deadlines of a follower. */
export function electionTick(core: Core): void {
  const { preVoteRound } = core
  if (preVoteRound !== undefined && core.nowMs >= preVoteRound.deadlineMs) failPreVote(core)
  if (core.nowMs < core.preVoteAtMs) return
  core.preVoteAtMs = NEVER
  if (isLeaderQuorumConnected(core) || !isEligible(core)) return
  if (beginsFresh(core)) return campaign(core)
  preVote(core)
}

/** Asks all voters whether they would support a campaign; raises no ballot, so a replica cut off disturbs nobody. */
function preVote(core: Core): void {
  core.preVoteCount++
  const attempt = core.preVoteCount
  const deadlineMs = core.nowMs + core.tuning.electionTimeoutMs
  core.preVoteRound = { attempt, granted: new Set([core.self]), rejected: new Set(), deadlineMs }
  const { log, acceptedBallot, configuration } = core
  core.sendToVoters(
    {
      kind: 'preVote',
      configNumber: configuration.number,
      commit: log.commit,
      accepted: acceptedBallot,
      lastSlot: log.lastSlot,
      attempt,
    },
    0,
  )
  campaignIfGranted(core)
}

function campaignIfGranted(core: Core): void {
  if (core.preVoteRound !== undefined && core.preVoteRound.granted.size >= core.majority) campaign(core)
}

function failPreVote(core: Core): void {
  core.preVoteRound = undefined
  core.preVoteAtMs = core.nowMs + preVoteDelayMs(core)
}

/** A voter endorses when it misses its leader as well; endorsing promises nothing. */
export function onPreVote(core: Core, from: BrokerId, message: PreVote): void {
  const { log, configuration } = core
  core.noteCommit(from, message.commit)
  if (!passesConfigGate(core, from, message.configNumber, message.commit)) return
  // Who starts a pre-vote does not lead.
  if (core.leader === from) forgetLeader(core)
  const { attempt } = message
  const isBehind = message.commit < log.commit - core.tuning.maxLagSlots && attempt < WAIVING_ATTEMPT
  if (!isLeaderQuorumConnected(core) && !isBehind) {
    core.send(
      from,
      { kind: 'preVoteGranted', configNumber: configuration.number, attempt, commit: log.commit },
      0,
    )
    // Only for a first attempt: one that goes on failing must not keep the one who could succeed from trying.
    if (core.preVoteRound === undefined && attempt === 1)
      postponePreVote(core, core.tuning.electionTimeoutMs / 2)
    return
  }
  const peer = core.leadership === undefined ? undefined : findPeer(core.leadership, from)
  // Its word as the leader is all that is needed; a refusal that overtook it would look as if it led no more (seed 249352).
  if (core.leadership !== undefined && peer !== undefined) return tellCommit(core, core.leadership, peer)
  const rejection: PreVoteRejected = {
    kind: 'preVoteRejected',
    configNumber: configuration.number,
    attempt,
    commit: log.commit,
    promised: core.promised,
  }
  core.send(from, rejection, core.promisePersist)
}

export function onPreVoteGranted(core: Core, from: BrokerId, message: PreVoteGranted): void {
  core.noteCommit(from, message.commit)
  if (core.role === 'follower' && core.leader === from) forgetLeader(core)
  const { preVoteRound } = core
  if (preVoteRound === undefined || !isAnswer(core, from, message)) return
  preVoteRound.granted.add(from)
  preVoteRound.rejected.delete(from)
  campaignIfGranted(core)
}

export function onPreVoteRejected(core: Core, from: BrokerId, message: PreVoteRejected): void {
  core.noteCommit(from, message.commit)
  noteRound(core, message.promised)
  if (core.role === 'follower' && core.leader === from) forgetLeader(core)
  const { preVoteRound } = core
  if (preVoteRound === undefined || !isAnswer(core, from, message)) return
  preVoteRound.rejected.add(from)
  // Others are led while no leader reaches this replica: it catches up from whom it can reach.
  const isBehind = message.commit > core.log.commit && preVoteRound.attempt > 1
  if (core.voters.length - preVoteRound.rejected.size < core.majority) failPreVote(core)
  if (isBehind && core.pull === undefined) {
    pullFrom(core, from, { target: message.commit, isRequired: false })
  }
}

function isAnswer(core: Core, from: BrokerId, message: PreVoteGranted | PreVoteRejected): boolean {
  return (
    message.configNumber === core.configuration.number &&
    message.attempt === core.preVoteRound?.attempt &&
    core.voters.includes(from)
  )
}

/** Somebody promised a higher ballot: what this replica leads or tries is over (docs/protocol.md#accept). */
export function onNack(core: Core, from: BrokerId, message: Nack): void {
  if (message.promised.config !== core.configuration.number || !core.voters.includes(from)) return
  noteRound(core, message.promised)
  if (core.role === 'follower' || compareBallots(message.promised, core.ballot) <= 0) return
  stepDown(core)
  reconsider(core)
}

export function onResign(core: Core, from: BrokerId, ballot: Ballot): void {
  if (core.role !== 'follower' || core.leader !== from || compareBallots(ballot, core.ballot) < 0) return
  forgetLeader(core)
}
