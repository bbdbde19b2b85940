import type { BrokerId, Slot } from '../../../base/ids.ts'
import { compareBallots, sameBallot, type Ballot } from '../ballot.ts'
import { passesConfigGate } from '../membership/config-gate.ts'
import type { Core } from '../core.ts'
import { areLinked, learnChosen } from './learner.ts'
import { repairFrom } from '../repair/apply-repair.ts'
import type { Accept, AcceptSync, Learn, Prepare, Promised } from '../messages.ts'
import { followLeader, forgetLeader, postponePreVote, raisePromise, yieldTo } from '../election/role.ts'
import { isFar, noteRound } from '../election/rounds.ts'
import type { Entry } from '../state.ts'
import { pullMore } from './synchronize.ts'

/** Phase 1b: promises to reject lower ballots, and sends the entries that the candidate lacks (docs/explanation/protocol.md#prepare). */
export function onPrepare(core: Core, from: BrokerId, message: Prepare): void {
  core.noteCommit(from, message.commit)
  if (!isOurs(core, from, message.ballot, message.commit)) return
  const order = compareBallots(message.ballot, core.promised)
  if (order < 0) return nack(core, from)
  // A ballot that is implausibly far ahead is only noted in memory. It is promised only if the sender keeps repeating it.
  if (isFar(core, message.ballot)) return noteRound(core, message.ballot)
  if (order > 0) {
    const former = core.promised.broker
    yieldTo(core, message.ballot)
    raisePromise(core, message.ballot)
    // Notify the previous leader, which may be idle and have no link to the new one.
    if (former !== from && former !== core.self && core.voters.includes(former)) nack(core, former)
    // Give the candidate time to win before this replica starts a pre-vote.
    const graceMs = core.tuning.electionTimeoutMs / 2
    core.preVoteRound = undefined
    forgetLeader(core, graceMs)
    postponePreVote(core, graceMs)
  }
  sendPromise(core, from, message)
}

/** Whether the sender owns the ballot, and both replicas vote in its configuration. */
function isOurs(core: Core, from: BrokerId, ballot: Ballot, commit: number): boolean {
  return passesConfigGate(core, from, ballot.config, commit) && from === ballot.broker
}

/** A Nack reveals a promise, so it waits until that promise is durable. */
function nack(core: Core, to: BrokerId): void {
  core.send(to, { kind: 'nack', promised: core.promised }, core.promisePersist)
}

function sendPromise(core: Core, to: BrokerId, candidate: Prepare): void {
  const { log } = core
  const lastSlot = core.rules.promisable(log)
  if (lastSlot === undefined || core.mayHaveHeldMore(candidate))
    return sendNonVotingPromise(core, to, candidate.ballot)
  let base = lastSlot
  if (core.rules.holdsMore({ accepted: core.acceptedBallot, lastSlot }, candidate)) {
    base = sameBallot(core.acceptedBallot, candidate.accepted) ? candidate.lastSlot : candidate.commit
  }
  // Uncommitted entries are always in memory, so only a candidate that lacks chosen entries can be too far behind.
  const tooFar = base < log.start
  const suffix = tooFar ? [] : log.slice(base, lastSlot)
  emitPromise(core, to, { ballot: candidate.ballot, lastSlot, base, suffix, nonVoting: tooFar, tooFar })
}

/** Sends a promise that does not count towards a majority. It makes the leader resend the log from this replica's commit index. */
export function sendNonVotingPromise(core: Core, to: BrokerId, ballot: Ballot): void {
  const { lastSlot } = core.log
  emitPromise(core, to, { ballot, lastSlot, base: lastSlot, suffix: [], nonVoting: true, tooFar: false })
}

function emitPromise(core: Core, to: BrokerId, fields: Omit<Promised, 'kind' | 'accepted' | 'commit'>): void {
  const after = core.rules.sendAfter('promise', core.lastPersist)
  core.send(to, { kind: 'promise', accepted: core.acceptedBallot, commit: core.log.commit, ...fields }, after)
}

/**
 * Whether a message's ballot is the promised one, in which case its sender is followed as the leader. A lower ballot gets a Nack (Lamport's
 * P1a), and the sender of a higher one is asked for a Prepare.
 */
export function passesGate(core: Core, from: BrokerId, ballot: Ballot, commit: number): boolean {
  if (!isOurs(core, from, ballot, commit)) return false
  const order = compareBallots(ballot, core.promised)
  if (order < 0) nack(core, from)
  else if (order > 0) core.send(from, { kind: 'prepareRequest', ballot }, 0)
  else followLeader(core, ballot)
  return order === 0
}

/** Whether the message comes from the current leader. If so, notes its commit index and `end`, the last slot that it carries. */
export function hearsLeader(
  core: Core,
  from: BrokerId,
  message: Pick<Learn, 'ballot' | 'commit'>,
  end = 0,
): boolean {
  if (!passesGate(core, from, message.ballot, message.commit)) return false
  core.leaderCommit = Math.max(core.leaderCommit, message.commit)
  core.backlogEnd ??= Math.max(message.commit, end)
  return true
}

/** Adopts the leader's log. The entries and the ballot become durable in one persist (docs/explanation/protocol.md#accept). */
export function onAcceptSync(core: Core, from: BrokerId, message: AcceptSync): void {
  if (!hearsLeader(core, from, message, message.base + message.entries.length)) return
  if (!areLinked(core, message.entries, message.base + 1)) return
  if (sameBallot(core.acceptedBallot, message.ballot)) {
    return acceptPart(core, from, { ...message, previous: message.base })
  }
  const { log } = core
  const { base, chainAtBase, entries } = message
  const end = (base + entries.length) as Slot
  // Chosen slots are compared, never replaced. A difference means that the sender's ballot is superseded.
  if (core.rules.contradictsChosen(log, { base, chainAtBase, entries })) return
  const differsAbove = base > log.commit && base <= log.lastSlot && log.chainAt(base) !== chainAtBase
  if (base > log.lastSlot || end < log.start || differsAbove)
    return sendNonVotingPromise(core, from, message.ballot)
  const start = core.rules.adoptionStart(log, base)
  const added = entries.slice(Math.max(0, start - base))
  if (!linkUp(core, start, added)) return
  const writes = core.adopt(start, added)
  log.noteKnown(Math.min(message.commit, end))
  core.persist(writes)
  // This replica now holds the leader's whole log, so end any catch-up that the leader had ordered with SyncRequired.
  core.status = 'ok'
  if (core.pull?.isRequired === true) core.endPull()
  learnChosen(core, Math.min(message.commit, end), message.ballot)
  sendAccepted(core, from, message.ballot, end)
}

/** Phase 2b: extends a log that this replica has already adopted. */
export function onAccept(core: Core, from: BrokerId, message: Accept): void {
  if (!hearsLeader(core, from, message, message.previous + message.entries.length)) return
  if (!areLinked(core, message.entries, message.previous + 1)) return
  if (!sameBallot(core.acceptedBallot, message.ballot)) {
    return core.send(from, { kind: 'prepareRequest', ballot: message.ballot }, 0)
  }
  acceptPart(core, from, message)
}

type Part = Pick<Accept, 'ballot' | 'previous' | 'entries' | 'commit'>

/**
 * Accepts entries in order. If they leave a gap, responds with the end of the local log. Overlapping entries were
 * accepted earlier, so only chosen slots are compared. Entries below the memory tail are acknowledged without a
 * comparison; src/consensus/paxos/DESIGN.md explains why that is safe.
 */
function acceptPart(core: Core, from: BrokerId, { ballot, previous, entries, commit }: Part): void {
  const { log } = core
  if (previous > log.lastSlot) return sendAccepted(core, from, ballot, log.lastSlot)
  const end = (previous + entries.length) as Slot
  if (core.rules.contradictsChosen(log, { base: previous, chainAtBase: undefined, entries })) return
  // Use resent entries to repair damaged local copies. They are identical, because a ballot proposes one value per slot (invariant I2).
  if (repairFrom(core, entries)) learnChosen(core, log.known, 'held')
  // Stop if repairing a damaged entry let a stop-sign commit. The message then belongs to a configuration that has ended.
  if (!sameBallot(core.acceptedBallot, ballot)) return
  if (end > log.lastSlot) {
    const added = previous === log.lastSlot ? entries : entries.slice(log.lastSlot - previous)
    if (!linkUp(core, log.lastSlot, added)) return
    const writes = core.append(added)
    // Store the commit index with the entries. Otherwise a restart could find more uncommitted entries than a leader is allowed to have.
    log.noteKnown(Math.min(commit, end))
    core.persist(writes)
  }
  learnChosen(core, Math.min(commit, end), ballot)
  sendAccepted(core, from, ballot, end)
}

/**
 * Whether the entries continue the local log. If not, this replica has learned chosen entries of a higher ballot, and
 * the sender's ballot is superseded.
 */
function linkUp(core: Core, before: Slot, added: readonly Entry[]): boolean {
  const first = added[0]
  return first === undefined || core.log.linksAt(before, first)
}

/**
 * Acknowledges the slots up to `lastSlot`, which must not exceed the end of the message being answered: later entries may have been learned
 * instead of accepted. Sends nothing if that message ended the configuration. A replica with a damaged uncommitted entry instead asks the
 * leader to resend from its commit index, which repairs the damage (docs/explanation/protocol-disks.md#repair).
 */
function sendAccepted(core: Core, to: BrokerId, ballot: Ballot, lastSlot: Slot): void {
  if (!sameBallot(core.acceptedBallot, ballot)) return
  if (!core.rules.mayAcknowledge(core.log)) return sendNonVotingPromise(core, to, ballot)
  const { commit } = core.log
  const after = core.rules.sendAfter('accepted', core.lastPersist)
  core.send(to, { kind: 'accepted', ballot, lastSlot, commit }, after)
}

/** Advances the commit index. A voter that lacks entries reports the end of its log, and a learner pulls them. */
export function onLearn(core: Core, from: BrokerId, message: Learn): void {
  core.noteCommit(from, message.commit)
  if (core.isLearner) {
    pullMore(core, from, message.commit)
    return
  }
  if (!hearsLeader(core, from, message)) return
  if (!sameBallot(core.acceptedBallot, message.ballot)) {
    return core.send(from, { kind: 'prepareRequest', ballot: message.ballot }, 0)
  }
  const { log } = core
  learnChosen(core, Math.min(message.commit, log.lastSlot), message.ballot)
  if (log.lastSlot < message.commit) sendAccepted(core, from, message.ballot, log.lastSlot)
}
