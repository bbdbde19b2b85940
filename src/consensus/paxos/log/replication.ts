import type { BrokerId, Slot } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { sameBallot } from '../ballot.ts'
import { NEVER, type Core } from '../core.ts'
import { TAIL_SLOTS, learnChosen } from './learner.ts'
import type { Promised } from '../messages.ts'
import { findPeer, noteCommitTime } from './progress.ts'
import { entryBytes } from './replica-log.ts'
import { reconsider, stepDown } from '../election/role.ts'
import type { Leadership, Peer } from '../volatile.ts'

/** The size limit of an Accept message. Only an Accept with a single entry can exceed it. */
const ACCEPT_BYTES_MAX = 1024 * 1024

/** Commits the highest slot that a quorum has durably accepted at this ballot (docs/explanation/protocol.md#accept). */
export function countAccepted(core: Core, leadership: Leadership): void {
  const { log } = core
  let quorumSlot = 0
  // With at most seven voters, a nested loop avoids sorting and allocating.
  for (let candidate = -1; candidate < leadership.peers.length; candidate++) {
    const slot = candidate < 0 ? leadership.ownAccepted : (leadership.peers[candidate]?.accepted ?? 0)
    if (slot <= quorumSlot) continue
    let count = leadership.ownAccepted >= slot ? 1 : 0
    for (const peer of leadership.peers) if (peer.accepted >= slot) count++
    if (count >= core.majority) quorumSlot = slot
  }
  if (quorumSlot <= log.commit) return
  noteCommitTime(core, leadership, log.commit + 1)
  learnChosen(core, quorumSlot, leadership.ballot)
  if (core.leadership !== leadership) return
  const { nowMs, tuning } = core
  leadership.undecidedAtMs = log.lastSlot > log.commit ? nowMs + tuning.undecidedMs : NEVER
  if (leadership.learnAtMs === NEVER && leadership.peers.length + core.learners.length > 0)
    leadership.learnAtMs = nowMs + tuning.learnDelayMs
  if (log.lastSlot === log.commit) leadership.idleAtMs = nowMs + tuning.idleLearnMs
  shrinkTail(core, leadership)
  for (const peer of leadership.peers) {
    if (peer.state === 'synced' && log.commit - peer.accepted > tuning.maxLagSlots)
      requirePull(core, leadership, peer)
  }
}

/**
 * Drops chosen entries from memory, except those that live followers need. While a follower rejoins, keeps up to `windowBytesMax`: a busy
 * group can exceed the usual limit during Prepare and AcceptSync, and the follower would have to catch up again and again.
 */
function shrinkTail(core: Core, leadership: Leadership): void {
  const { tailBytesMax, windowBytesMax } = core.tuning
  let needed = core.log.commit - TAIL_SLOTS
  let bytesMax = tailBytesMax
  for (const peer of leadership.peers) {
    if (peer.state === 'synced') needed = Math.min(needed, peer.accepted)
    else if (core.isAlive(peer.broker)) {
      needed = 0
      if (peer.hasCaughtUp) bytesMax = Math.max(tailBytesMax, windowBytesMax)
    }
  }
  core.log.dropChosen(needed, bytesMax)
}

/** Sends Accepts to a synced follower, up to the limits on unacknowledged messages and bytes. The rest is batched later. */
export function pump(core: Core, leadership: Leadership, peer: Peer): void {
  const { log, tuning } = core
  while (
    peer.state === 'synced' &&
    peer.lastSent < log.lastSlot &&
    peer.inflight.length < tuning.windowMessagesMax &&
    peer.inflightBytes < tuning.windowBytesMax
  ) {
    if (peer.lastSent < log.start) return requirePull(core, leadership, peer)
    const batch = nextBatch(core, leadership, peer.lastSent)
    const previous = peer.lastSent
    core.send(
      peer.broker,
      { kind: 'accept', ballot: leadership.ballot, previous, entries: batch.entries, commit: log.commit },
      0,
    )
    if (peer.inflight.length === 0) peer.activeAtMs = core.nowMs
    peer.lastSent = (previous + batch.entries.length) as Slot
    peer.inflight.push({ end: peer.lastSent, bytes: batch.bytes })
    peer.inflightBytes += batch.bytes
    peer.sentCommit = log.commit
    armRetransmit(core, leadership)
  }
}

/** The entries for one Accept. Followers at the same position share the array. */
function nextBatch(core: Core, leadership: Leadership, after: number): NonNullable<Leadership['lastBatch']> {
  const { log } = core
  const last = leadership.lastBatch
  if (last !== undefined && last.after === after && after + last.entries.length === log.lastSlot) return last
  let bytes = 0
  let end = after
  while (end < log.lastSlot) {
    const size = entryBytes(log.at(end + 1))
    if (end > after && bytes + size > ACCEPT_BYTES_MAX) break
    bytes += size
    end++
  }
  leadership.lastBatch = { after, entries: log.slice(after, end), bytes }
  return leadership.lastBatch
}

/** Resumes sending after the last slot that the follower acknowledged. */
export function rewind(peer: Peer): void {
  peer.resentSlot = Math.max(peer.resentSlot, peer.lastSent)
  peer.lastSent = peer.accepted
  peer.inflight.length = 0
  peer.inflightBytes = 0
}

/** Brings the sender of a promise up to date with the leader's log, even if the promise came late or did not count. */
export function onPromiseToLeader(
  core: Core,
  leadership: Leadership,
  from: BrokerId,
  promise: Promised,
): void {
  const peer = findPeer(leadership, from)
  if (peer === undefined) return
  if (!promise.nonVoting && peer.state === 'synced') return
  const base = syncBase(leadership, promise)
  const isRepeated =
    peer.state === 'syncing' && peer.base === base && core.nowMs - peer.activeAtMs < core.tuning.retransmitMs
  if (isRepeated) return
  peer.base = base
  sendSync(core, leadership, peer)
}

/**
 * The last slot at which the voter's log certainly matches the leader's (docs/explanation/protocol.md#accept). That is at least its
 * commit index, because chosen entries are in the log of every later ballot.
 */
function syncBase(leadership: Leadership, promise: Promised): Slot {
  if (promise.nonVoting) return promise.commit
  if (sameBallot(promise.accepted, leadership.ballot)) return promise.lastSlot
  if (!sameBallot(promise.accepted, leadership.bestAccepted)) return promise.commit
  return Math.max(promise.commit, Math.min(promise.lastSlot, leadership.bestLastSlot)) as Slot
}

/** Sends the log above the last slot at which the peer matches (AcceptSync). A peer too far behind must pull instead (SyncRequired). */
function sendSync(core: Core, leadership: Leadership, peer: Peer): void {
  const { log } = core
  const { base } = peer
  peer.inflight.length = 0
  peer.inflightBytes = 0
  peer.activeAtMs = core.nowMs
  armRetransmit(core, leadership)
  if (base > log.lastSlot) {
    // The peer knows chosen entries beyond this log, so this ballot is superseded. A Nack will follow.
    peer.state = 'preparing'
  } else if (base < log.start || log.commit - base > core.tuning.maxLagSlots) {
    requirePull(core, leadership, peer)
  } else {
    peer.state = 'syncing'
    peer.lastSent = log.lastSlot
    peer.sentCommit = log.commit
    const entries = core.rules.adoptionEntries(log.slice(base, log.lastSlot))
    const chainAtBase = log.chainAt(base)
    core.send(
      peer.broker,
      { kind: 'acceptSync', ballot: leadership.ballot, base, chainAtBase, entries, commit: log.commit },
      0,
    )
  }
}

/** Stops pushing to a follower that is beyond MaxLag or below the memory tail (docs/explanation/protocol.md#synchronize). */
function requirePull(core: Core, leadership: Leadership, peer: Peer): void {
  peer.state = 'pulling'
  peer.hasCaughtUp = false
  peer.inflight.length = 0
  peer.inflightBytes = 0
  peer.activeAtMs = core.nowMs
  armRetransmit(core, leadership)
  core.send(peer.broker, { kind: 'syncRequired', ballot: leadership.ballot, commit: core.log.commit }, 0)
}

/** Repeats phase 1 with one voter, at the current ballot. */
function prepareAgain(core: Core, leadership: Leadership, peer: Peer): void {
  const { lastSlot, commit } = core.log
  const { ballot } = leadership
  peer.state = 'preparing'
  peer.activeAtMs = core.nowMs
  armRetransmit(core, leadership)
  core.send(peer.broker, { kind: 'prepare', ballot, accepted: core.acceptedBallot, lastSlot, commit }, 0)
}

/** Repeats phase 1 for a voter that asks for it, because it does not hold this ballot's log yet or has finished catching up. */
export function onPrepareRequest(core: Core, from: BrokerId, ballot: Leadership['ballot']): void {
  const { leadership } = core
  if (leadership === undefined || !sameBallot(ballot, leadership.ballot)) return
  const peer = findPeer(leadership, from)
  if (peer === undefined) return
  peer.hasCaughtUp = true
  // Ignore the request if a Prepare was just sent: a voter asks once for each Accept that it cannot use. A lost Prepare is resent anyway.
  if (peer.state === 'preparing' && core.nowMs - peer.activeAtMs < core.tuning.retransmitMs / 2) return
  prepareAgain(core, leadership, peer)
}

/** Contacts a voter that has reconnected or restarted, so that it finds out what it missed. */
export function contactPeer(core: Core, leadership: Leadership, broker: BrokerId): void {
  const peer = findPeer(leadership, broker)
  if (peer === undefined) return
  if (peer.state === 'synced') sendLearn(core, leadership, peer)
  if (peer.state !== 'synced' || peer.accepted < core.log.lastSlot) sendAgain(core, leadership, peer)
}

export function sendLearn(core: Core, leadership: Leadership, peer: Peer): void {
  peer.sentCommit = core.log.commit
  core.send(peer.broker, { kind: 'learn', ballot: leadership.ballot, commit: core.log.commit }, 0)
}

/** Learners receive only the commit index, and pull the entries themselves. */
export function notifyLearners(core: Core, leadership: Leadership): void {
  const { commit } = core.log
  for (const { replica } of core.learners)
    if (core.isLearnerAlive(replica))
      core.send(replica.broker, { kind: 'learn', ballot: leadership.ballot, commit }, 0)
}

/** Cancels the pending Learn if Accepts have carried the commit index to every replica. */
export function cancelRedundantLearn(core: Core, leadership: Leadership): void {
  if (core.learners.length > 0) return
  for (const peer of leadership.peers) {
    if (peer.state === 'synced' && peer.sentCommit < core.log.commit) return
  }
  leadership.learnAtMs = NEVER
}

function armRetransmit(core: Core, leadership: Leadership): void {
  if (leadership.retransmitAtMs === NEVER) leadership.retransmitAtMs = core.nowMs + core.tuning.retransmitMs
}

/** If a voter catches up after the group went idle, schedules one more Learn, because no Accept will bring it the commit index. */
export function noteCaughtUp(core: Core, leadership: Leadership, peer: Peer): void {
  const { log } = core
  if (log.lastSlot === log.commit && peer.accepted === log.lastSlot && leadership.idleAtMs === NEVER) {
    leadership.idleAtMs = core.nowMs + core.tuning.idleLearnMs
  }
}

export function leaderTick(core: Core, leadership: Leadership): void {
  const { nowMs, log, tuning } = core
  if (nowMs >= leadership.quorumLossAtMs) return resign(core)
  if (nowMs >= leadership.undecidedAtMs) {
    if (log.lastSlot > log.commit) return resign(core)
    leadership.undecidedAtMs = NEVER
  }
  if (nowMs >= leadership.learnAtMs) {
    leadership.learnAtMs = NEVER
    for (const peer of leadership.peers) {
      if (peer.state === 'synced' && peer.sentCommit < log.commit) sendLearn(core, leadership, peer)
    }
    notifyLearners(core, leadership)
  }
  if (nowMs >= leadership.idleAtMs) goIdle(core, leadership)
  if (nowMs >= leadership.retransmitAtMs) {
    leadership.retransmitAtMs = NEVER
    for (const peer of leadership.peers) {
      if (!core.isAlive(peer.broker) || (peer.state === 'synced' && peer.accepted === log.lastSlot)) continue
      if (nowMs - peer.activeAtMs >= tuning.retransmitMs) sendAgain(core, leadership, peer)
      armRetransmit(core, leadership)
    }
    const isIdle = log.lastSlot === log.commit && leadership.idleAtMs === NEVER
    if (isIdle && leadership.retransmitAtMs === NEVER) releaseTail(core, leadership)
  }
}

function sendAgain(core: Core, leadership: Leadership, peer: Peer): void {
  peer.activeAtMs = core.nowMs
  if (peer.state === 'preparing') prepareAgain(core, leadership, peer)
  else if (peer.state === 'syncing') sendSync(core, leadership, peer)
  else if (peer.state === 'pulling') requirePull(core, leadership, peer)
  else {
    rewind(peer)
    pump(core, leadership, peer)
  }
}

/** Sends a final Learn, and frees the memory tail if all live voters have caught up. */
function goIdle(core: Core, leadership: Leadership): void {
  leadership.idleAtMs = NEVER
  notifyLearners(core, leadership)
  let areCaughtUp = true
  for (const peer of leadership.peers) {
    if (!core.isAlive(peer.broker)) continue
    if (peer.state === 'synced') sendLearn(core, leadership, peer)
    if (peer.state !== 'synced' || peer.accepted < core.log.lastSlot) areCaughtUp = false
  }
  if (!areCaughtUp) return
  releaseTail(core, leadership)
}

/** Drops all chosen entries from memory. A voter that returns later gets the missing entries from the store. */
function releaseTail(core: Core, leadership: Leadership): void {
  leadership.lastBatch = undefined
  leadership.commitTimes = leadership.commitTimes.slice(-1)
  core.log.dropChosen(core.log.commit, 0)
}

/** Steps down and notifies the voters. This replica delays its next pre-vote so that they go first. */
export function resign(core: Core): void {
  const { leadership } = core
  invariant(leadership !== undefined, 'Only a leader resigns.')
  core.sendToVoters({ kind: 'resign', ballot: leadership.ballot }, 0)
  stepDown(core)
  reconsider(core, core.tuning.electionTimeoutMs)
}
