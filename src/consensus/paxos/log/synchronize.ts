import type { BrokerId, Slot } from '../../../base/ids.ts'
import { hasToPoll } from '../election/connectivity.ts'
import { NEVER, type Core } from '../core.ts'
import { learnChosen, learnChunk, requestChosen, sendStopSign } from './learner.ts'
import type { SyncChunk, SyncReset } from '../messages.ts'
import { isBelowCommit, onResetBelow } from '../repair/repair.ts'
import { preVoteDelayMs } from '../election/role.ts'
import { receiveResetPart } from '../trim/trim.ts'

/** Starts fetching chosen entries, one request at a time (docs/explanation/protocol.md#synchronize). */
export function pullFrom(core: Core, from: BrokerId, target: number, isRequired = false): void {
  if (from === core.self) return
  core.pull = { from, target, isRequired, isUnanswered: false, retryAtMs: NEVER }
  deferPreVote(core)
  request(core)
}

/**
 * Pulls from a replica that is ahead. Returns whether a request was sent. A responsive source is kept, because
 * switching would restart a checkpoint transfer. A silent source is replaced: it may have been deleted long ago.
 */
export function pullMore(core: Core, from: BrokerId, commit: number): boolean {
  const target = Math.max(commit, core.log.commit + 1)
  const { pull } = core
  if (pull === undefined) {
    pullFrom(core, from, target)
    return true
  }
  if (pull.from !== from && !pull.isUnanswered) return false
  pull.target = Math.max(pull.target, target)
  if (pull.from === from) return false
  pull.from = from
  pull.isUnanswered = false
  request(core)
  return true
}

/** A replica starts no pre-vote while its catch-up makes progress. */
function deferPreVote(core: Core): void {
  if (core.preVoteAtMs !== NEVER) core.preVoteAtMs = core.nowMs + core.tuning.electionTimeoutMs
}

/** Sends the next request and sets its retry timer. */
function request(core: Core): void {
  const { pull } = core
  if (pull === undefined) return
  pull.retryAtMs = core.nowMs + core.tuning.retransmitMs
  core.lastPolled = pull.from
  requestChosen(core, pull.from)
}

/** The leader has stopped pushing, because this replica is beyond MaxLag or below the leader's memory tail. */
export function onSyncRequired(core: Core, from: BrokerId, commit: number): void {
  core.noteCommit(from, commit)
  core.status = 'syncing'
  if (core.pull?.isRequired === true) {
    core.pull.target = Math.max(core.pull.target, commit)
    return
  }
  pullFrom(core, from, commit, true)
  finishIfCaughtUp(core)
}

/**
 * Catches up after a consistency check found a higher commit index elsewhere. Only idle followers do: active ones hear from their leader.
 * The sender need not be a known voter, because those may all have been removed (core simulator seed 378324).
 */
export function onCommitHint(core: Core, from: BrokerId, commit: Slot): void {
  core.noteCommit(from, commit)
  if (core.role !== 'follower' || commit <= core.log.commit) return
  if (core.nowMs - core.lastChosenMs < core.tuning.retransmitMs) return
  pullMore(core, from, commit)
}

/** Stores the chosen entries that another replica sent, whether or not they were requested, and asks for more if needed. */
export function onSyncChunk(core: Core, from: BrokerId, chunk: SyncChunk): void {
  core.noteCommit(from, chunk.commit)
  const { log, configuration } = core
  // If the sender is a voter that lacks the stop-sign which began the current configuration, send it that entry.
  if (chunk.commit < configuration.fromSlot && core.voters.includes(from))
    sendStopSign(core, from, chunk.commit)
  if (chunk.fromSlot > log.commit + 1) {
    if (core.pull === undefined) requestChosen(core, from)
    return
  }
  const hasAdvanced = learnChunk(core, chunk)
  // Request more if the sender is ahead. A replica that pushes entries unasked, to announce a new configuration, sends only one chunk.
  const isMore = hasAdvanced && core.role === 'follower' && chunk.commit > log.commit
  if (isMore && pullMore(core, from, chunk.commit)) return
  const { pull } = core
  if (pull === undefined) return
  // A catch-up that the leader ordered never lowers its target slot. A voluntary one only needs to reach this sender's commit index.
  pull.target = pull.isRequired ? Math.max(pull.target, chunk.commit) : chunk.commit
  // If the chunk brought nothing new, another source is tried after the timeout.
  continuePull(core, from, hasAdvanced)
}

/** Finishes the pull, or sends its next request. */
function continuePull(core: Core, from: BrokerId, hasAdvanced: boolean): void {
  // Even if caught up, send one more SyncRequest, because it tells the source this replica's commit index. That is how a learner reports
  // its progress, and how a new voter shows that it has activated the configuration.
  const mustReport = hasAdvanced && (core.isLearner || core.activation !== undefined)
  if (!mustReport && finishIfCaughtUp(core)) return
  const { pull } = core
  if (from !== pull?.from || !hasAdvanced) return
  pull.isUnanswered = false
  deferPreVote(core)
  request(core)
}

/** Receives one part of a checkpoint, because the sender has trimmed the requested entries (docs/explanation/protocol.md#synchronize). */
export function onSyncReset(core: Core, from: BrokerId, message: SyncReset): void {
  core.noteCommit(from, message.checkpoint.slot - 1)
  if (isBelowCommit(core, message)) return onResetBelow(core, from, message)
  // An unsolicited part is dropped: it would waste memory, or interrupt a transfer from another replica. It does show
  // that the sender is ahead, so consider pulling from there.
  if (core.pull?.from !== from && message.checkpoint.partCount > 1) {
    if (isAhead(core, message)) pullMore(core, from, message.checkpoint.slot - 1)
    return
  }
  const hasAdvanced = receiveResetPart(core, from, message)
  // The checkpoint may have replaced a damaged slot that held back the commit index.
  learnChosen(core, core.log.known, 'held')
  continuePull(core, from, hasAdvanced)
}

/**
 * Whether a received checkpoint is ahead of this replica. One with a newer configuration always is, whatever this replica's role: once the
 * stop-sign is trimmed, sending a checkpoint unasked is the only way for a former voter to announce that configuration.
 */
function isAhead(core: Core, { checkpoint }: SyncReset): boolean {
  if (checkpoint.configuration.number > core.configuration.number) return true
  return core.role === 'follower' && checkpoint.slot - 1 > core.log.commit
}

/**
 * Ends the pull at its target and asks the leader for the rest. Ending earlier would not help: the leader keeps few
 * chosen entries in memory, so the follower would have to pull again.
 */
function finishIfCaughtUp(core: Core): boolean {
  const { pull } = core
  if (pull === undefined || pull.target > core.log.commit) return false
  core.endPull()
  if (core.status === 'syncing') core.status = 'ok'
  if (pull.isRequired && core.leader !== undefined && core.leader !== core.self) {
    core.send(core.leader, { kind: 'prepareRequest', ballot: core.ballot }, 0)
  }
  if (core.preVoteAtMs !== NEVER) core.preVoteAtMs = core.nowMs + preVoteDelayMs(core)
  return true
}

/** Retries a timed-out request with the next source, and polls when that is due. */
export function pullTick(core: Core): void {
  const { pull } = core
  if (pull !== undefined && core.nowMs >= pull.retryAtMs) {
    core.silent.add(pull.from)
    const next = nextSource(core, pull.from)
    if (next === undefined) {
      core.endPull()
    } else {
      pull.from = next
      pull.isUnanswered = true
      request(core)
    }
  }
  if (core.nowMs < core.pollAtMs) return
  core.pollAtMs = hasToPoll(core) ? core.nowMs + core.tuning.retransmitMs : NEVER
  if (core.pollAtMs !== NEVER) poll(core)
}

/** Asks the live voters in turn for newly chosen entries. */
function poll(core: Core): void {
  if (core.pull !== undefined) return
  const from = nextSource(core, core.lastPolled)
  if (from === undefined) return
  pullFrom(core, from, Math.max(core.log.commit + 1, core.knownCommit(from)))
}

/**
 * The next live voter after `last`. Prefers one that is known to be ahead, unless it has gone silent: its replica may
 * have been deleted (core seed 250981).
 */
function nextSource(core: Core, last: BrokerId | undefined): BrokerId | undefined {
  const { voters } = core
  const begin = last === undefined ? 0 : voters.indexOf(last) + 1
  let fallback: BrokerId | undefined
  for (let step = 0; step < voters.length; step++) {
    const voter = voters[(begin + step) % voters.length]
    if (voter === undefined || voter === core.self || !core.isAlive(voter)) continue
    if (core.knownCommit(voter) > core.log.commit && !core.silent.has(voter)) return voter
    fallback ??= voter
  }
  return fallback
}
