import { sameReplica, type BrokerId, type ReplicaId } from '../../../base/ids.ts'
import { campaign, prepare } from '../election/campaign.ts'
import { isEligible, mayLead } from '../election/connectivity.ts'
import type { Core } from '../core.ts'
import type { ReconfigureRefusal } from '../effects.ts'
import { countInSync, findPeer, isLearnerReady } from '../log/progress.ts'
import { appendControl } from '../log/proposer.ts'
import { contactPeer, notifyLearners } from '../log/replication.ts'
import { reconsider } from '../election/role.ts'
import { ENTRY_KIND, VOTERS_MAX } from '../state.ts'
import { encodeStopSign } from './stop-sign.ts'
import type { Activation, Leadership } from '../volatile.ts'

/**
 * Appends a stop-sign with the next voters (docs/explanation/protocol-leaders.md#reconfiguration). A request for the current voters
 * succeeds immediately, so retrying is safe. If `after` names the current configuration, a stop-sign is appended even
 * then.
 */
export function onReconfigure(core: Core, token: number, voters: readonly ReplicaId[], after?: number): void {
  const { leadership, configuration } = core
  const endsCurrent = after === configuration.number
  if (!endsCurrent && sameVoters(configuration.voters, voters)) {
    core.effects.push({ kind: 'reconfigured', token, number: configuration.number })
    return
  }
  const reason = after === undefined || endsCurrent ? refusalOf(core, voters) : 'outdated'
  if (leadership === undefined || reason !== undefined) {
    core.effects.push({ kind: 'reconfigureRefused', token, reason: reason ?? 'not-leader' })
    return
  }
  const number = configuration.number + 1
  core.reconfigureRequest = { token, number, voters }
  appendControl(core, leadership, ENTRY_KIND.STOPSIGN, encodeStopSign({ number, voters }))
}

function refusalOf(core: Core, voters: readonly ReplicaId[]): ReconfigureRefusal | undefined {
  const { leadership } = core
  if (!isValid(voters)) return 'invalid'
  if (leadership === undefined) return 'not-leader'
  if (leadership.transfer !== undefined || core.log.endsWithStopSign) return 'under-way'
  const added = voters.filter((voter) => !isVoting(core, voter))
  if (!added.every((voter) => isLearnerReady(core, leadership, voter))) return 'learner-behind'
  return haveMajorities(core, leadership, voters) ? undefined : 'not-enough-in-sync'
}

function isValid(voters: readonly ReplicaId[]): boolean {
  return (
    voters.length >= 1 &&
    voters.length <= VOTERS_MAX &&
    new Set(voters.map((voter) => voter.broker)).size === voters.length &&
    new Set(voters.map((voter) => voter.store)).size === voters.length
  )
}

function isVoting(core: Core, replica: ReplicaId): boolean {
  return core.configuration.voters.some((voter) => sameReplica(voter, replica))
}

function sameVoters(a: readonly ReplicaId[], b: readonly ReplicaId[]): boolean {
  return a.length === b.length && a.every((voter) => b.some((other) => sameReplica(voter, other)))
}

/** Whether both the old and the new voters have a majority in sync. Added voters count as in sync: the caller has checked them. */
function haveMajorities(core: Core, leadership: Leadership, voters: readonly ReplicaId[]): boolean {
  if (countInSync(core, leadership) < core.majority) return false
  const ready = voters.filter(
    (voter) =>
      !isVoting(core, voter) ||
      voter.broker === core.self ||
      findPeer(leadership, voter.broker)?.isInSync === true,
  )
  return ready.length >= core.rules.quorum(voters.length)
}

/**
 * Runs at the end of a step. After an activation, answers the request and lets one voter campaign immediately: the
 * previous leader or, if that was removed, the first live voter of both configurations. The others start a pre-vote if
 * no Prepare arrives.
 */
export function beginConfiguration(core: Core): void {
  const { activation } = core
  if (activation === undefined) return
  core.activation = undefined
  answerRequest(core)
  if (core.isVoter && isFirst(core, activation) && isEligible(core)) return campaign(core)
  const hasFormerVoter = core.voters.some((voter) => activation.formerVoters.includes(voter))
  reconsider(core, hasFormerVoter ? core.tuning.electionTimeoutMs / 2 : 0)
}

function isFirst(core: Core, { formerLeader, formerVoters }: Activation): boolean {
  if (formerLeader !== undefined && core.voters.includes(formerLeader)) return formerLeader === core.self
  // A replica that knows no previous leader is only catching up with an old change, so it does not campaign first.
  if (formerLeader === undefined) return false
  const first = core.voters.find(
    (voter) => formerVoters.includes(voter) && (voter === core.self || mayLead(core, voter)),
  )
  return first === core.self
}

/** Answers the pending reconfiguration request: it succeeded if the new configuration is the requested one, under any leader. */
function answerRequest(core: Core): void {
  const { reconfigureRequest, configuration } = core
  if (reconfigureRequest === undefined) return
  core.reconfigureRequest = undefined
  const { token } = reconfigureRequest
  if (
    reconfigureRequest.number === configuration.number &&
    sameVoters(reconfigureRequest.voters, configuration.voters)
  )
    core.effects.push({ kind: 'reconfigured', token, number: reconfigureRequest.number })
  else core.effects.push({ kind: 'reconfigureRefused', token, reason: 'under-way' })
}

export function onLearners(core: Core, replicas: readonly ReplicaId[], since = 0): void {
  core.setLearners(replicas, since)
  if (core.leadership !== undefined) notifyLearners(core, core.leadership)
  reconsider(core)
}

/**
 * A SyncRequest reveals its sender's commit index. A voter that has just activated the configuration could not answer
 * the earlier Prepare, so it gets another one.
 */
export function noteProgress(core: Core, from: BrokerId, commit: number): void {
  for (const learner of core.learners) if (learner.replica.broker === from) learner.commit = commit
  if (!core.voters.includes(from)) return
  const { fromSlot } = core.configuration
  const hasJoined = core.knownCommit(from) < fromSlot && commit >= fromSlot
  core.noteCommit(from, commit)
  if (!hasJoined) return
  if (core.candidacy !== undefined) prepare(core, core.candidacy, from)
  if (core.leadership !== undefined) contactPeer(core, core.leadership, from)
}
