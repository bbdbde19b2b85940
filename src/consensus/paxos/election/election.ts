import type { BrokerId } from '../../../base/ids.ts'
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
import { contactPeer, resign, sendLearn, notifyLearners } from '../log/replication.ts'
import { findPeer } from '../log/progress.ts'
import { preVoteDelayMs, forgetLeader, postponePreVote, reconsider, yieldTo } from './role.ts'
import { pullFrom } from '../log/synchronize.ts'
import type { Learner } from '../volatile.ts'
import { noteRound } from './rounds.ts'

/** From this attempt on, a pre-vote is granted regardless of lag, so that a live majority always gets a leader. */
const IGNORE_LAG_FROM_ATTEMPT = 3

export function onLinks(core: Core, links: LinkView): void {
  const before = core.links
  core.links = links
  if (core.leadership !== undefined) return leaderLinks(core, before)
  if (core.role !== 'follower') return
  if (core.leader !== undefined) core.leaderBootId ??= bootIdOf(core, core.leader)
  reconsider(core)
  if (!isFresh(core) || core.preVoteAtMs === NEVER) return
  // The first voter of a new group campaigns immediately, and the others wait for it. Otherwise the first broker to
  // hear of a thousand new groups would lead most of them.
  if (beginsFresh(core)) core.preVoteAtMs = core.nowMs
  else if (mayLead(core, core.voters[0]!)) postponePreVote(core, core.tuning.electionTimeoutMs / 2)
}

/** The group has never had a leader, as far as this replica knows. */
function isFresh(core: Core): boolean {
  return sameBallot(core.promised, NO_BALLOT) && core.log.lastSlot === 0
}

/** Whether this replica should be the first leader of a new group. */
function beginsFresh(core: Core): boolean {
  return isFresh(core) && core.voters[0] === core.self && !isLastChoice(core)
}

/** Resigns if the disk is stalled, starts the timer if the quorum is lost, and contacts peers that have returned. */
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
      contactPeer(core, leadership, broker)
  }
  const isBack = ({ replica }: Learner): boolean =>
    core.isLearnerAlive(replica) && before?.peers.get(replica.broker)?.alive !== true
  if (core.learners.some(isBack)) notifyLearners(core, leadership)
}

export function electionTick(core: Core): void {
  const { preVoteRound } = core
  if (preVoteRound !== undefined && core.nowMs >= preVoteRound.deadlineMs) failPreVote(core)
  if (core.nowMs < core.preVoteAtMs) return
  core.preVoteAtMs = NEVER
  if (isLeaderQuorumConnected(core) || !isEligible(core)) return
  if (beginsFresh(core)) return campaign(core)
  preVote(core)
}

/** Asks the voters whether they would support a campaign. No ballot is raised, so a healthy leader is not disturbed. */
function preVote(core: Core): void {
  core.preVoteCount++
  const attempt = core.preVoteCount
  const deadlineMs = core.nowMs + core.tuning.electionTimeoutMs
  core.preVoteRound = { attempt, granted: new Set([core.self]), rejected: new Set(), deadlineMs }
  const { commit, lastSlot } = core.log
  const accepted = core.acceptedBallot
  const configNumber = core.configuration.number
  core.sendToVoters({ kind: 'preVote', configNumber, commit, accepted, lastSlot, attempt }, 0)
  campaignIfGranted(core)
}

function campaignIfGranted(core: Core): void {
  if (core.preVoteRound !== undefined && core.preVoteRound.granted.size >= core.majority) campaign(core)
}

function failPreVote(core: Core): void {
  core.preVoteRound = undefined
  core.preVoteAtMs = core.nowMs + preVoteDelayMs(core)
}

/** Grants the pre-vote if this voter has no working leader either. That promises nothing. */
export function onPreVote(core: Core, from: BrokerId, message: PreVote): void {
  const { log } = core
  core.noteCommit(from, message.commit)
  if (!passesConfigGate(core, from, message.configNumber, message.commit)) return
  // A replica that starts a pre-vote is no longer the leader.
  if (core.leader === from) forgetLeader(core)
  const { attempt } = message
  const isBehind = message.commit < log.commit - core.tuning.maxLagSlots && attempt < IGNORE_LAG_FROM_ATTEMPT
  const response = { configNumber: core.configuration.number, attempt, commit: log.commit }
  if (!isLeaderQuorumConnected(core) && !isBehind) {
    core.send(from, { kind: 'preVoteGranted', ...response }, 0)
    // Postpone this replica's own pre-vote to let the sender win, but only on its first attempt: one that keeps failing must not block it.
    if (core.preVoteRound === undefined && attempt === 1)
      postponePreVote(core, core.tuning.electionTimeoutMs / 2)
    return
  }
  const peer = core.leadership === undefined ? undefined : findPeer(core.leadership, from)
  // A leader answers a pre-vote with Learn. A rejection would make the sender think that it has stepped down (simulator seed 249352).
  if (core.leadership !== undefined && peer !== undefined) return sendLearn(core, core.leadership, peer)
  core.send(from, { kind: 'preVoteRejected', ...response, promised: core.promised }, core.promisePersist)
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
  // Repeated rejections mean that the other voters have a leader that cannot reach this replica. Catch up from this voter if it is ahead.
  const isBehind = message.commit > core.log.commit && preVoteRound.attempt > 1
  if (core.voters.length - preVoteRound.rejected.size < core.majority) failPreVote(core)
  if (isBehind && core.pull === undefined) {
    pullFrom(core, from, message.commit)
  }
}

function isAnswer(core: Core, from: BrokerId, message: PreVoteGranted | PreVoteRejected): boolean {
  return (
    message.configNumber === core.configuration.number &&
    message.attempt === core.preVoteRound?.attempt &&
    core.voters.includes(from)
  )
}

/** A higher promise ends this replica's candidacy or leadership. */
export function onNack(core: Core, from: BrokerId, message: Nack): void {
  if (message.promised.config !== core.configuration.number || !core.voters.includes(from)) return
  noteRound(core, message.promised)
  if (core.role === 'follower' || compareBallots(message.promised, core.ballot) <= 0) return
  yieldTo(core, message.promised)
  reconsider(core)
}

export function onResign(core: Core, from: BrokerId, ballot: Ballot): void {
  if (core.role !== 'follower' || core.leader !== from || compareBallots(ballot, core.ballot) < 0) return
  forgetLeader(core)
}
