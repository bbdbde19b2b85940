import { sameReplica, type BrokerId, type ReplicaId, type Slot } from '../../../base/ids.ts'
import type { VoterProgress } from '../../../base/status.ts'
import type { Core } from '../core.ts'
import type { Leadership, Learner, Peer } from '../volatile.ts'

/** How many commit times are recorded per `maxLagMs`. */
const COMMIT_TIMES_PER_MAX_LAG = 16
const COMMIT_TIMES_MAX = 64

export function newPeer(broker: BrokerId, nowMs: number): Peer {
  const zero = 0 as Slot
  return {
    broker,
    state: 'preparing',
    base: zero,
    accepted: zero,
    lastSent: zero,
    sentCommit: zero,
    inflight: [],
    inflightBytes: 0,
    hasCaughtUp: false,
    activeAtMs: nowMs,
    resentSlot: -1,
    isInSync: false,
  }
}

export function findPeer(leadership: Leadership, broker: BrokerId): Peer | undefined {
  for (const peer of leadership.peers) if (peer.broker === broker) return peer
  return undefined
}

/** Records when the slots from `firstSlot` on were chosen, to measure followers' lag. Skipped if the last sample is very recent. */
export function noteCommitTime(core: Core, leadership: Leadership, firstSlot: number): void {
  const { commitTimes } = leadership
  const last = commitTimes[commitTimes.length - 1]
  if (last !== undefined && core.nowMs - last.atMs < core.tuning.maxLagMs / COMMIT_TIMES_PER_MAX_LAG) return
  commitTimes.push({ firstSlot, atMs: core.nowMs })
  if (commitTimes.length > COMMIT_TIMES_MAX) commitTimes.shift()
}

/** The highest slot at which the voter's log is known to match the leader's. */
function reached(peer: Peer): number {
  return peer.state === 'synced' ? peer.accepted : Math.max(peer.base, peer.accepted)
}

function lagSlots(core: Core, peer: Peer): number {
  return Math.max(0, core.log.commit - reached(peer))
}

/** How long ago the first slot that the voter lacks was chosen. */
function lagMs(core: Core, leadership: Leadership, peer: Peer): number {
  return lagSlots(core, peer) === 0 ? 0 : lateMs(core, leadership, reached(peer) + 1)
}

/** Roughly how long ago a slot was chosen. */
function lateMs(core: Core, leadership: Leadership, missing: number): number {
  const { commitTimes } = leadership
  for (let index = commitTimes.length - 1; index >= 0; index--) {
    const time = commitTimes[index]
    if (time !== undefined && (time.firstSlot <= missing || index === 0)) return core.nowMs - time.atMs
  }
  return 0
}

/**
 * Updates and counts the in-sync voters, including the leader. A voter rejoins at half of MaxLag, to avoid flapping.
 */
export function countInSync(core: Core, leadership: Leadership): number {
  let count = 1
  for (const peer of leadership.peers) {
    peer.isInSync = isInSync(core, leadership, peer)
    if (peer.isInSync) count++
  }
  return count
}

function isInSync(core: Core, leadership: Leadership, peer: Peer): boolean {
  if (peer.state !== 'synced' || !core.isAlive(peer.broker)) return false
  return isWithinMaxLag(core, leadership, peer, peer.isInSync ? 1 : 2)
}

function isWithinMaxLag(core: Core, leadership: Leadership, peer: Peer, part: number): boolean {
  const { maxLagSlots, maxLagMs } = core.tuning
  return lagSlots(core, peer) <= maxLagSlots / part && lagMs(core, leadership, peer) <= maxLagMs / part
}

export type VoterTest = 'alive' | 'in-sync' | 'beyond-max-lag'

/** One bit for each voter that passes the test, in the order of the voters. It changes no state. */
export function voterBits(core: Core, leadership: Leadership, test: VoterTest): number {
  let bits = test === 'beyond-max-lag' ? 0 : 1 << core.voters.indexOf(core.self)
  for (const peer of leadership.peers)
    if (passes(core, leadership, peer, test)) bits |= 1 << core.voters.indexOf(peer.broker)
  return bits
}

function passes(core: Core, leadership: Leadership, peer: Peer, test: VoterTest): boolean {
  if (test === 'alive') return core.isAlive(peer.broker)
  if (test === 'in-sync') return isInSync(core, leadership, peer)
  // The leader does not know the log of a voter that has not promised yet.
  return peer.state !== 'preparing' && !isWithinMaxLag(core, leadership, peer, 1)
}

/** Whether the replica is a learner and close enough to become a voter (docs/explanation/protocol-leaders.md#reconfiguration). */
export function isLearnerReady(core: Core, leadership: Leadership, replica: ReplicaId): boolean {
  const learner = core.learners.find((one) => sameReplica(one.replica, replica))
  return learner !== undefined && learnerProgress(core, leadership, learner).inSync
}

function learnerProgress(core: Core, leadership: Leadership, { replica, commit }: Learner): VoterProgress {
  const { maxLagSlots, maxLagMs } = core.tuning
  const isAlive = core.isLearnerAlive(replica)
  const slots = Math.max(0, core.log.commit - commit)
  const ms = slots === 0 ? 0 : lateMs(core, leadership, commit + 1)
  return {
    broker: replica.broker,
    acceptedSlot: commit,
    lagSlots: slots,
    lagMs: ms,
    inSync: isAlive && slots <= maxLagSlots / 2 && ms <= maxLagMs / 2,
    state: isAlive ? 'learner' : 'unreachable',
  }
}

function peerProgress(core: Core, leadership: Leadership, peer: Peer): VoterProgress {
  const state = peer.state === 'pulling' ? 'syncing' : peer.state
  return {
    broker: peer.broker,
    acceptedSlot: peer.accepted,
    lagSlots: lagSlots(core, peer),
    lagMs: lagMs(core, leadership, peer),
    inSync: peer.isInSync,
    state: core.isAlive(peer.broker) ? state : 'unreachable',
  }
}

function ownState(core: Core): VoterProgress['state'] {
  if (core.leadership !== undefined) return 'leader'
  if (core.isLearner) return 'learner'
  if (core.status === 'syncing') return 'syncing'
  return core.leader === undefined ? 'preparing' : 'synced'
}

/** Replication progress and lag. A leader reports all voters and learners; other replicas report only themselves. */
export function describeProgress(core: Core): readonly VoterProgress[] {
  const { leadership, log } = core
  const known = core.leader === undefined ? log.commit : Math.max(core.knownCommit(core.leader), log.commit)
  const own: VoterProgress = {
    broker: core.self,
    acceptedSlot: leadership === undefined ? log.lastSlot : leadership.ownAccepted,
    lagSlots: known - log.commit,
    lagMs: 0,
    inSync: core.status === 'ok' && core.leader !== undefined,
    state: ownState(core),
  }
  if (leadership === undefined) return [own]
  countInSync(core, leadership)
  const voters = core.voters.map((voter) => {
    const peer = findPeer(leadership, voter)
    return peer === undefined ? { ...own, lagSlots: 0 } : peerProgress(core, leadership, peer)
  })
  return [...voters, ...core.learners.map((learner) => learnerProgress(core, leadership, learner))]
}
