import type { BrokerId, Slot } from '../../base/ids.ts'
import { invariant, unreachable } from '../../base/invariant.ts'
import type { VoterProgress } from '../../base/status.ts'
import { isSilenced, onStoreStatus } from './election/voting-gate.ts'
import { hearsLeader, onAccept, onAcceptSync, onLearn, onPrepare } from './log/acceptor.ts'
import { sameBallot, type Ballot } from './ballot.ts'
import { candidateTick, onOwnPromiseDurable, onPromise } from './election/campaign.ts'
import { Core, NEVER } from './core.ts'
import type { Effect, Moment, PaxosEvent, VoteSummary } from './effects.ts'
import {
  electionTick,
  onPreVote,
  onPreVoteGranted,
  onLinks,
  onNack,
  onPreVoteRejected,
  onResign,
} from './election/election.ts'
import { assertStepInvariants } from './invariants.ts'
import { releaseTailTick, serveChosen } from './log/learner.ts'
import type { Message, MessageKind } from './messages.ts'
import type { PaxosOptions, PaxosTuning } from './options.ts'
import { countInSync, describeProgress, voterBits, type VoterTest } from './log/progress.ts'
import { onAccepted, onOwnDurable, onPropose } from './log/proposer.ts'
import { hasPassedBarrier, onReadAck, onReadIndex, onReadProbe, readsTick } from './log/reads.ts'
import { beginConfiguration, noteProgress, onLearners, onReconfigure } from './membership/reconfigure.ts'
import { onChooseTail, onTakeOver, tailEnd } from './membership/take-over.ts'
import { leaderTick, onPrepareRequest, resign } from './log/replication.ts'
import { isDoubtSettled, onSurveyed, summarizeVotes } from './repair/doubt.ts'
import {
  onDamaged,
  onRepairRequest,
  onRepairResponse,
  onRepairTrimmed,
  repairTick,
  statusOf,
} from './repair/repair.ts'
import { Rules } from './rules.ts'
import type { Checkpoint, Configuration, Entry, RecoveredState, ReplicaStatus, Role } from './state.ts'
import { onSyncChunk, onSyncRequired, onSyncReset, onCommitHint, pullTick } from './log/synchronize.ts'
import { advanceTransfer, onTransfer, onTransferNow, watchTransfer } from './election/transfer.ts'
import { noteMarks, onCheckpointed, onReplayed } from './trim/trim.ts'

/** Messages that involve no vote. A voter handles only these while its store is fenced or not yet confirmed as intact. */
const NON_VOTING_MESSAGES: ReadonlySet<MessageKind> = new Set([
  'syncRequest',
  'repairRequest',
  'repairResponse',
  'repairTrimmed',
])

/**
 * One replica of one group, as a deterministic state machine without I/O (docs/explanation/protocol.md#effects). The host passes
 * one event at a time and performs the effects in order.
 */
export class Paxos {
  readonly #core: Core
  #announcedRole: Role
  #announcedBallot: Ballot
  #announcedLeader: BrokerId | undefined

  constructor(options: PaxosOptions, recovered: RecoveredState) {
    this.#core = new Core(options, recovered, this.rules())
    noteMarks(this.#core, this.#core.unapplied)
    this.#announcedBallot = this.#core.ballot
    this.#announcedRole = this.role
  }

  /** Called once, by the constructor. Only tests override it, to inject a wrong rule. */
  protected rules(): Rules {
    return new Rules()
  }

  /** Handles one event and returns its effects. Throws InvariantError on inconsistent state; do not use the replica after that. */
  step(event: PaxosEvent, moment: Moment): readonly Effect[] {
    const core = this.#core
    const promisedBefore = core.promised
    core.begin(moment)
    this.#dispatch(event)
    beginConfiguration(core)
    this.#announce()
    assertStepInvariants(promisedBefore, {
      promised: core.promised,
      acceptedBallot: core.acceptedBallot,
      logStartSlot: core.logStart.slot,
      tailStart: core.log.start,
      commit: core.log.commit,
      lastSlot: core.log.lastSlot,
      role: core.role,
      ballot: core.ballot,
      adopted: core.leadership?.adopted,
    })
    const { effects } = core
    core.effects = []
    return effects
  }

  #dispatch(event: PaxosEvent): void {
    const core = this.#core
    switch (event.kind) {
      case 'tick':
        return this.#tick()
      case 'message':
        return this.#receive(event.from, event.message)
      case 'propose':
        return onPropose(core, event.proposals)
      case 'persisted':
        invariant(event.id <= core.lastPersist, 'Only a requested persist becomes durable.')
        core.persisted(event.id)
        onOwnPromiseDurable(core, event.id)
        onOwnDurable(core, event.id)
        return advanceTransfer(core)
      case 'links':
        onLinks(core, event.links)
        return watchTransfer(core)
      case 'storeStatus':
        return onStoreStatus(core, event.storeStatus)
      case 'surveyed':
        return onSurveyed(core, event.answers)
      case 'readIndex':
        return onReadIndex(core, event.token)
      case 'commitHint':
        if (!isSilenced(core)) onCommitHint(core, event.from, event.commit)
        return
      case 'resign':
        if (core.role === 'leader') resign(core)
        return
      case 'transfer':
        return onTransfer(core, event.token, event.to)
      case 'damaged':
        return onDamaged(core, event.entries, event.isStateLost)
      case 'reconfigure':
        return onReconfigure(core, event.token, event.voters, event.after)
      case 'chooseTail':
        return onChooseTail(core)
      case 'takeOver':
        return onTakeOver(core, event.number, event.body)
      case 'learners':
        return onLearners(core, event.replicas, event.since)
      case 'checkpointed':
        return onCheckpointed(core, event)
      case 'replayed':
        return onReplayed(core, event.checkpoint, event.parts)
      default:
        return unreachable(event)
    }
  }

  #tick(): void {
    const core = this.#core
    if (core.role === 'follower') electionTick(core)
    if (core.candidacy !== undefined) candidateTick(core, core.candidacy)
    if (core.leadership !== undefined) leaderTick(core, core.leadership)
    if (core.leadership !== undefined) readsTick(core, core.leadership)
    watchTransfer(core)
    pullTick(core)
    repairTick(core)
    releaseTailTick(core)
  }

  #receive(from: BrokerId, message: Message): void {
    const core = this.#core
    if (from === core.self || (isSilenced(core) && !NON_VOTING_MESSAGES.has(message.kind))) return
    switch (message.kind) {
      case 'preVote':
        return onPreVote(core, from, message)
      case 'preVoteGranted':
        return onPreVoteGranted(core, from, message)
      case 'preVoteRejected':
        return onPreVoteRejected(core, from, message)
      case 'prepare':
        return onPrepare(core, from, message)
      case 'promise':
        return onPromise(core, from, message)
      case 'prepareRequest':
        return onPrepareRequest(core, from, message.ballot)
      case 'acceptSync':
        return onAcceptSync(core, from, message)
      case 'accept':
        return onAccept(core, from, message)
      case 'accepted':
        onAccepted(core, from, message)
        return advanceTransfer(core)
      case 'nack':
        return onNack(core, from, message)
      case 'learn':
        return onLearn(core, from, message)
      case 'syncRequired':
        if (hearsLeader(core, from, message)) onSyncRequired(core, from, message.commit)
        return
      case 'syncRequest':
        noteProgress(core, from, message.fromSlot - 1)
        return serveChosen(core, from, message)
      case 'syncChunk':
        return onSyncChunk(core, from, message)
      case 'resign':
        return onResign(core, from, message.ballot)
      case 'readProbe':
        return onReadProbe(core, from, message)
      case 'readAck':
        return onReadAck(core, from, message)
      case 'transferNow':
        return onTransferNow(core, from, message)
      case 'repairRequest':
        return onRepairRequest(core, from, message)
      case 'repairResponse':
        return onRepairResponse(core, message)
      case 'repairTrimmed':
        return onRepairTrimmed(core, from, message)
      case 'syncReset':
        return onSyncReset(core, from, message)
      default:
        return unreachable(message)
    }
  }

  #announce(): void {
    const { role } = this
    const { ballot, leader, effects } = this.#core
    const isSame =
      role === this.#announcedRole &&
      leader === this.#announcedLeader &&
      sameBallot(ballot, this.#announcedBallot)
    if (isSame) return
    this.#announcedRole = role
    this.#announcedLeader = leader
    this.#announcedBallot = ballot
    effects.push({ kind: 'role', role, ballot, leader })
  }

  /** When the next tick is due, in monotonic milliseconds; possibly in the past. Undefined while idle. */
  get deadlineMs(): number | undefined {
    const core = this.#core
    const { candidacy, leadership } = core
    let at = Math.min(
      core.preVoteAtMs,
      core.pollAtMs,
      core.releaseTailAtMs,
      core.repairAtMs,
      core.preVoteRound?.deadlineMs ?? NEVER,
      core.pull?.retryAtMs ?? NEVER,
    )
    if (candidacy !== undefined) at = Math.min(at, candidacy.deadlineMs, candidacy.retransmitAtMs)
    if (leadership !== undefined) {
      const { learnAtMs, idleAtMs, retransmitAtMs, quorumLossAtMs, undecidedAtMs, reads, transfer } =
        leadership
      at = Math.min(at, learnAtMs, idleAtMs, retransmitAtMs, quorumLossAtMs, undecidedAtMs, reads.retryAtMs)
      at = Math.min(at, transfer?.deadlineMs ?? NEVER, transfer?.waitForAllUntilMs ?? NEVER)
    }
    return at === NEVER ? undefined : at
  }

  /** Replaces the timeouts and limits. Takes effect with the next event. */
  configure(tuning: PaxosTuning): void {
    this.#core.tuning = tuning
  }

  get role(): Role {
    return this.#core.isRetired ? 'retired' : this.#core.role
  }

  get status(): ReplicaStatus {
    return statusOf(this.#core)
  }

  /** The number of entries known to be corrupt. */
  get damagedCount(): number {
    return this.#core.log.damage.count
  }

  /** The ballot that this replica campaigns with, leads with or follows; otherwise NO_BALLOT. */
  get ballot(): Ballot {
    return this.#core.ballot
  }

  get leader(): BrokerId | undefined {
    return this.#core.leader
  }

  /** Whether this replica may promise and accept now. If not, it does not track the leader either. */
  get isVoter(): boolean {
    return this.#core.isVoter
  }

  get votes(): VoteSummary {
    return summarizeVotes(this.#core)
  }

  /** False while this replica needs `surveyed` events, or has yet to learn whether its store is in doubt. */
  get isDoubtSettled(): boolean {
    return this.#core.storeStatus !== undefined && isDoubtSettled(this.#core)
  }

  get promised(): Ballot {
    return this.#core.promised
  }

  get acceptedBallot(): Ballot {
    return this.#core.acceptedBallot
  }

  get configuration(): Configuration {
    return this.#core.configuration
  }

  /** Whether the broker is a voter or learner of this group, so that its links matter. */
  concerns(broker: BrokerId): boolean {
    const { voters, learners } = this.#core
    return voters.includes(broker) || learners.some(({ replica }) => replica.broker === broker)
  }

  get commit(): Slot {
    return this.#core.log.commit
  }

  /** The leader's last slot when this replica first heard from it, or itself became the leader. Undefined without a leader. */
  get backlogEnd(): number | undefined {
    const { leadership, leader, backlogEnd } = this.#core
    return leadership?.adopted ?? (leader === undefined ? undefined : backlogEnd)
  }

  /** The highest slot that this replica knows to be chosen, here or elsewhere. */
  get knownCommit(): number {
    const { log, leaderCommit, knownCommits } = this.#core
    let known = Math.max(log.commit, leaderCommit)
    for (const commit of knownCommits) known = Math.max(known, commit)
    return known
  }

  /** The chain value of a chosen slot in memory, which always includes `commit`. Undefined for other slots. */
  chainAt(slot: Slot): number | undefined {
    const { log } = this.#core
    return slot >= log.start && slot <= log.commit ? log.chainAt(slot) : undefined
  }

  /** The chain values from `commit` to `lastSlot`. Undefined if an entry above the commit index is damaged. */
  get tailChains(): readonly number[] | undefined {
    const { log } = this.#core
    if (log.isAbstaining) return undefined
    return Array.from({ length: log.lastSlot - log.commit + 1 }, (_, index) =>
      log.chainAt(log.commit + index),
    )
  }

  /** The entries above the commit index, of any ballot. Undefined if one of them is damaged. */
  get undecided(): readonly Entry[] | undefined {
    const { log } = this.#core
    return log.isAbstaining ? undefined : log.slice(log.commit, log.lastSlot)
  }

  /** Whether no undecided entry is left that `chooseTail` would commit. */
  get isTailChosen(): boolean {
    return this.commit >= tailEnd(this.#core)
  }

  get lastSlot(): Slot {
    return this.#core.log.lastSlot
  }

  get logStart(): Checkpoint {
    return this.#core.logStart
  }

  /** The checkpoints above the log start, in ascending order. */
  get checkpoints(): readonly Checkpoint[] {
    return this.#core.checkpoints
  }

  /** Whether this replica leads and has committed the log that it adopted at its election (docs/explanation/protocol-leaders.md#reads). */
  get canServeReads(): boolean {
    return hasPassedBarrier(this.#core)
  }

  /** Set during a leader transfer, while proposals are rejected. */
  get transferTarget(): BrokerId | undefined {
    return this.#core.leadership?.transfer?.to
  }

  /** Whether this leader has a pending stop-sign and therefore rejects proposals. */
  get isReconfiguring(): boolean {
    return this.#core.leadership !== undefined && this.#core.log.endsWithStopSign
  }

  /** In-sync voters as of the last event, the leader included; 0 when it does not lead. */
  get inSyncCount(): number {
    return this.#core.leadership === undefined ? 0 : countInSync(this.#core, this.#core.leadership)
  }

  /** One bit for each of `configuration.voters` that passes the test; 0 when it does not lead. */
  voterBits(test: VoterTest): number {
    return this.#core.leadership === undefined ? 0 : voterBits(this.#core, this.#core.leadership, test)
  }

  /** Replication progress and lag. A leader reports all voters and learners; other replicas report only themselves. */
  progress(moment: Moment): readonly VoterProgress[] {
    this.#core.nowMs = moment.nowMs
    return describeProgress(this.#core)
  }

  /** The approximate size of the entries in memory. */
  get memoryBytes(): number {
    return this.#core.log.bytes
  }
}
