import { sameReplica, type BrokerId, type ReplicaId, type Slot } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import { NO_BALLOT, sameBallot, type Ballot } from './ballot.ts'
import type { Effect, Moment, Write } from './effects.ts'
import type { LinkView, PeerView } from './link-view.ts'
import type { Message } from './messages.ts'
import type { PaxosOptions, PaxosTuning } from './options.ts'
import { ReplicaLog } from './log/replica-log.ts'
import type { LogExtent, Rules } from './rules.ts'
import { mayVote, type StoreStatus } from './may-vote.ts'
import {
  VOTERS_MAX,
  type Checkpoint,
  type Checksum,
  type Configuration,
  type Entry,
  type RecoveredState,
  type ReplicaStatus,
  type Role,
  type StateRecord,
} from './state.ts'
import type {
  Activation,
  ReconfigureRequest,
  Candidacy,
  PreVoteRound,
  IncomingCheckpoint,
  Leadership,
  Learner,
  OpenMark,
  Pull,
} from './volatile.ts'

/** A deadline that is not set. */
export const NEVER = Infinity

/** The limit of learners per group. It exceeds the number of brokers in any cluster. */
export const LEARNERS_MAX = 1_024

/**
 * The state of one replica (docs/explanation/protocol.md#replica-state) and the effects of the current step. The handlers are plain
 * functions over it. Sub-states exist only while they are needed, which keeps idle followers small.
 */
export class Core {
  readonly replica: ReplicaId
  readonly checksum: Checksum
  readonly bootNumber: number
  readonly rules: Rules
  tuning: PaxosTuning

  // Durable state, including writes that are still pending.
  promised: Ballot
  acceptedBallot: Ballot
  configuration: Configuration
  logStart: Checkpoint
  checkpoints: readonly Checkpoint[]
  readonly minConfiguration: number
  readonly log: ReplicaLog

  // Derived from the configuration, only in `setConfiguration`.
  voters: readonly BrokerId[] = []
  /** The configuration gives this store a vote. `isVoter` says whether it may be used. */
  hasVote = false
  majority = 0

  // Volatile state, which a restart loses.
  role: Role = 'follower'
  status: ReplicaStatus = 'ok'
  /** Whether the local store is known to be intact. Undefined until the host reports it; the replica does not vote before that. */
  storeStatus: StoreStatus | undefined
  /**
   * What a replica in doubt knows of the voters of its configuration. `best` is their best log, once the surveys are conclusive.
   * `isEnding` says that one of them has a pending stop-sign.
   */
  survey: { readonly best: LogExtent | undefined; readonly isEnding: boolean } | undefined
  /** The ballot that this replica campaigns with, leads with or follows. */
  ballot: Ballot = NO_BALLOT
  leader: BrokerId | undefined
  /** The leader's boot id. If it changes, that broker has restarted and is no longer the leader. */
  leaderBootId: string | undefined
  /**
   * `leaderCommit` is the highest commit index that a leader has sent. `backlogEnd` is the last slot in the first message from the current
   * leader. Only the host uses them, to judge how fresh its reads are.
   */
  leaderCommit = 0
  backlogEnd: number | undefined
  links: LinkView | undefined
  /** The highest round seen in any ballot. The next campaign goes above it. */
  highestRound: number
  /** The highest commit index reported by each voter, in the order of `voters`. */
  knownCommits: number[] = []
  candidacy: Candidacy | undefined
  leadership: Leadership | undefined
  preVoteRound: PreVoteRound | undefined
  /** Pre-vote attempts since the last working leader. */
  preVoteCount = 0
  pull: Pull | undefined
  /** Marks that were passed to the state machine and still wait for their checkpoints. */
  readonly openMarks: OpenMark[] = []
  incoming: IncomingCheckpoint | undefined

  // Deadlines in monotonic milliseconds. Those of a campaign, a leadership or a catch-up are in the object for that activity.
  preVoteAtMs = NEVER
  /** When to next ask other replicas for chosen entries. Set only if no leader pushes entries to this replica. */
  pollAtMs = NEVER
  /** When an idle follower drops chosen entries from memory. */
  releaseTailAtMs = NEVER
  /** When to request copies of damaged entries. */
  repairAtMs = NEVER
  repairSource: BrokerId | undefined
  /** Round-robin counter that selects the repair source. */
  repairTurn = 0
  /** Repairs that are being written. Finished ones are removed lazily. */
  repairs: { readonly slot: Slot; readonly persistId: number }[] = []
  /** The highest slot requested for repair. */
  lastRepairSlot = 0
  /** The broker that was last asked for chosen entries. */
  lastPolled: BrokerId | undefined
  /** Voters that let a SyncRequest time out and have been silent since. */
  readonly silent = new Set<BrokerId>()

  nowMs = 0
  random = 0
  lastChosenMs = 0
  readCounter: number
  transferCount = 0
  /** The learners that the host named, without this replica. */
  learners: readonly Learner[] = []
  isLearner = false
  #hostLearners: readonly ReplicaId[] = []
  #learnersSince = 0
  /** The latest reconfiguration request, until it is answered. */
  reconfigureRequest: ReconfigureRequest | undefined
  /** The previous voters and leader. Set only during the step that switches to a new configuration. */
  activation: Activation | undefined
  /** Recovered entries that are chosen but not applied yet. */
  unapplied: readonly Entry[]

  /** Persist ids: the latest one issued, and the latest durable one. */
  lastPersist = 0
  durablePersist = 0
  /** Pending persists that contain entries, each with its first slot. */
  readonly #writing: { readonly id: number; readonly fromSlot: Slot }[] = []
  /** The latest persists that raised the promise and that activated a configuration. */
  promisePersist = 0
  configurationPersist = 0
  effects: Effect[] = []

  constructor(options: PaxosOptions, recovered: RecoveredState, rules: Rules) {
    const { state } = recovered
    this.replica = options.self
    this.checksum = options.checksum
    this.bootNumber = options.bootNumber
    this.rules = rules
    this.tuning = options.tuning
    this.promised = state.promised
    this.acceptedBallot = state.acceptedBallot
    this.configuration = state.configuration
    this.logStart = state.logStart
    this.checkpoints = state.checkpoints
    this.minConfiguration = state.minConfiguration
    this.log = new ReplicaLog({ ...recovered, checksum: options.checksum })
    this.setConfiguration(state.configuration)
    this.highestRound = state.promised.round
    this.readCounter = (options.bootNumber % 2 ** 32) * 2 ** 20
    if (this.log.damage.count > 0) this.repairAtMs = 0
    invariant(
      this.log.lastSlot >= state.lastSlot,
      'The recovered log reaches at least as far as the state record says.',
    )
    const known = rules.knownChosen(recovered, state.configuration.fromSlot)
    this.log.noteKnown(known)
    const reached = rules.committable(this.log, known)
    this.unapplied = reached > recovered.commit ? this.log.commitTo(reached) : []
    if (this.unapplied.length === 0) return
    // Shrink the memory tail to its limit, because the recovered entries may not fit in one message. They are applied from `unapplied`.
    this.log.dropChosen(0, options.tuning.tailBytesMax)
    this.releaseTailAtMs = 0
  }

  get self(): BrokerId {
    return this.replica.broker
  }

  /** Sets the configuration and recomputes everything that depends on it. */
  setConfiguration(configuration: Configuration): void {
    const known = new Map(this.voters.map((voter, index) => [voter, this.knownCommits[index] ?? 0]))
    invariant(configuration.voters.length >= 1, 'A configuration has at least one voter.')
    invariant(configuration.voters.length <= VOTERS_MAX, 'A configuration has at most seven voters.')
    this.configuration = configuration
    this.voters = configuration.voters.map((voter) => voter.broker)
    this.hasVote =
      this.rules.votesIn(configuration.number, this.minConfiguration) &&
      configuration.voters.some((voter) => this.rules.isVoteOf(voter, this.replica))
    this.majority = this.rules.quorum(this.voters.length)
    this.knownCommits = this.voters.map((voter) => known.get(voter) ?? 0)
    this.highestRound = 0
    this.survey = undefined
    this.silent.clear()
    this.setLearners(this.#hostLearners, this.#learnersSince)
  }

  /**
   * Sets the learners, ignoring current voters. The host's list describes configuration `since`. A listed replica that votes in that or a
   * later configuration is dropped from the list, so that it does not become a learner again when it loses its vote.
   */
  setLearners(replicas: readonly ReplicaId[], since: number): void {
    invariant(replicas.length <= LEARNERS_MAX, 'A group has a bounded number of learners.')
    const { voters, number } = this.configuration
    const isVoting = (replica: ReplicaId): boolean =>
      voters.some((voter) => sameReplica(voter, replica)) &&
      (this.hasVote || !sameReplica(replica, this.replica))
    const nonVoters = replicas.filter((replica) => !isVoting(replica))
    this.#hostLearners = number < since ? replicas : nonVoters
    this.#learnersSince = since
    // If the configuration lists this broker with another store (its disk was replaced), this replica is a learner until it gets the vote.
    const isReplacement = voters.some(
      ({ broker, store }) => broker === this.self && store !== this.replica.store,
    )
    this.isLearner = isReplacement || nonVoters.some((replica) => sameReplica(replica, this.replica))
    const before = this.learners
    this.learners = nonVoters
      .filter((replica) => replica.broker !== this.self)
      .map((replica) => {
        const known = before.find((learner) => sameReplica(learner.replica, replica))
        return known ?? { replica, commit: 0 }
      })
  }

  /** Neither voter nor learner. A retired replica serves what it has until it is deleted. */
  get isRetired(): boolean {
    return !this.hasVote && !this.isLearner
  }

  /** Whether this replica may promise, accept, pre-vote and campaign now (docs/explanation/protocol-disks.md#may-this-replica-vote). */
  get isVoter(): boolean {
    return (
      this.hasVote &&
      this.storeStatus !== undefined &&
      mayVote(this.self, this.configuration, this.storeStatus)
    )
  }

  /** Whether the store is in doubt, and this replica does not know yet what it can have promised and accepted. */
  get awaitsSurvey(): boolean {
    return this.storeStatus?.isInDoubt === true && this.survey?.best === undefined
  }

  /** Whether this replica may have accepted and forgotten entries that are neither in its own log nor in that of `candidate`. */
  mayHaveHeldMore(candidate?: LogExtent): boolean {
    const best = this.survey?.best
    if (best === undefined) return this.awaitsSurvey
    const own = { accepted: this.acceptedBallot, lastSlot: this.log.lastSlot }
    return this.hasVote && [own, candidate ?? own].every((log) => this.rules.holdsMore(best, log))
  }

  begin(moment: Moment): void {
    invariant(moment.random >= 0 && moment.random < 1, 'The random number of a moment is in [0, 1).')
    this.nowMs = moment.nowMs
    this.random = moment.random
    this.effects = []
    if (this.unapplied.length > 0) this.effects.push({ kind: 'apply', entries: this.unapplied })
    this.unapplied = []
  }

  /** The durable state to write. Writing it truncates the stored log to `lastSlot`; later writes of the persist append from there. */
  stateRecord(lastSlot: Slot): StateRecord {
    return {
      promised: this.promised,
      acceptedBallot: this.acceptedBallot,
      configuration: this.configuration,
      logStart: this.logStart,
      checkpoints: this.checkpoints,
      minConfiguration: this.minConfiguration,
      lastSlot,
    }
  }

  /** Appends the entries to the log in memory, and returns the writes that store them. */
  append(entries: readonly Entry[]): Write[] {
    return entries.map((entry) => {
      this.log.append(entry)
      return { kind: 'entry', entry }
    })
  }

  /** Replaces the log above `keep` and raises the accepted ballot. The writes must go into one persist. */
  adopt(keep: Slot, entries: readonly Entry[]): Write[] {
    this.log.truncate(keep)
    this.acceptedBallot = this.promised
    return [{ kind: 'state', state: this.stateRecord(keep) }, ...this.append(entries)]
  }

  persist(writes: readonly Write[]): number {
    invariant(writes.length > 0, 'A persist writes something.')
    this.lastPersist++
    const first = writes.find((write) => write.kind === 'entry')
    if (first !== undefined) this.#writing.push({ id: this.lastPersist, fromSlot: first.entry.slot })
    this.effects.push({ kind: 'persist', id: this.lastPersist, writes, known: this.#storedKnown })
    return this.lastPersist
  }

  /** Persists the ballots, configuration and checkpoints without changing the log. */
  persistState(): number {
    return this.persist([{ kind: 'state', state: this.stateRecord(this.log.lastSlot) }])
  }

  /**
   * The highest slot to record on disk as chosen. A chosen stop-sign is left out until its configuration is active, so that a restart never
   * finds a chosen stop-sign together with the old configuration.
   */
  get #storedKnown(): Slot {
    const { known, lastSlot, endsWithStopSign } = this.log
    return endsWithStopSign && known === lastSlot ? ((lastSlot - 1) as Slot) : known
  }

  /** Notes that this persist and all earlier ones are durable. */
  persisted(id: number): void {
    this.durablePersist = id
    while (this.#writing[0] !== undefined && this.#writing[0].id <= id) this.#writing.shift()
  }

  /** Whether a pending persist overwrites this slot on disk. */
  isBeingWritten(slot: Slot): boolean {
    return this.#writing.some(({ fromSlot }) => fromSlot <= slot)
  }

  /**
   * Sends once the persist `after` (0 for none) and the current configuration are durable. Former voters take a new
   * voter's messages as proof that it has the configuration, and stop offering the stop-sign.
   */
  send(to: BrokerId, message: Message, after: number): void {
    invariant(to !== this.self, 'A replica sends itself nothing.')
    this.effects.push({ kind: 'send', to, message, after: Math.max(after, this.configurationPersist) })
  }

  sendToVoters(message: Message, after: number): void {
    for (const voter of this.voters) if (voter !== this.self) this.send(voter, message, after)
  }

  /** Stops catching up, but keeps a partly received checkpoint, so that the next pull from the same replica can resume it. */
  suspendPull(): void {
    this.pull = undefined
  }

  /** Stops catching up, and discards a partly received checkpoint. */
  endPull(): void {
    this.pull = undefined
    this.incoming = undefined
  }

  noteCommit(from: BrokerId, commit: number): void {
    this.silent.delete(from)
    const index = this.voters.indexOf(from)
    if (index >= 0 && commit > (this.knownCommits[index] ?? 0)) this.knownCommits[index] = commit
  }

  knownCommit(of: BrokerId): number {
    return this.knownCommits[this.voters.indexOf(of)] ?? 0
  }

  /** False if the voter's store is fenced or was replaced. Such a voter counts as dead. */
  isVoterStore(broker: BrokerId, { store }: PeerView): boolean {
    if (store === undefined) return true
    const voter = this.configuration.voters.find((each) => each.broker === broker)
    return !store.isFenced && (voter === undefined || voter.store === store.storeId)
  }

  /** Whether a learner is alive. Also checks the store id, because another store of the same broker may still hold a vote. */
  isLearnerAlive({ broker, store }: ReplicaId): boolean {
    const view = this.links?.peers.get(broker)
    if (view === undefined || !view.alive) return false
    return view.store === undefined || (!view.store.isFenced && view.store.storeId === store)
  }

  isAlive(broker: BrokerId): boolean {
    const view = this.links?.peers.get(broker)
    return view !== undefined && view.alive && this.isVoterStore(broker, view)
  }

  leads(ballot: Ballot): boolean {
    return this.role === 'leader' && sameBallot(ballot, this.ballot)
  }
}
