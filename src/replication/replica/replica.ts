import type { BrokerId, GroupId, ReplicaId, Slot } from '../../base/ids.ts'
import type { Timeout } from '../../base/time/waiters.ts'
import type { AppliedPosition } from '../digest.ts'
import type { SynodError } from '../../base/errors.ts'
import { Paxos } from '../../consensus/paxos/paxos.ts'
import type { Effect, Moment, PaxosEvent, Proposal, VoteSummary } from '../../consensus/paxos/effects.ts'
import type { LinkView } from '../../consensus/paxos/link-view.ts'
import type { Message } from '../../consensus/paxos/messages.ts'
import type { StoreStatus } from '../../consensus/paxos/may-vote.ts'
import { ENTRY_KIND, type Checkpoint, type EntryKind } from '../../consensus/paxos/state.ts'
import type { DamageReport } from '../storage/log-store.ts'
import { Recorder } from '../../consensus/trace/recorder.ts'
import { notLeader } from '../errors.ts'
import { Applier } from './applier.ts'
import { LeaderRequests } from './leader-requests.ts'
import { ReplicaOutbox } from './outbox.ts'
import type { LoopTask } from './loop.ts'
import { ENTRY_BYTES_MAX, entryTooLarge, Proposals, REFUSALS, type Waiting } from './proposals.ts'
import { Readership } from './readership.ts'
import { ReplicaHistory } from './replica-history.ts'
import type { ReplicaHost, ReplicaListener, ReplicaOptions } from './replica-host.ts'
import { MachineFailure, type StateMachine } from './state-machine.ts'

/** The most received messages that can wait for one replica. Further ones are dropped, which the protocol tolerates. */
export const INBOX_MAX = 20_000

/** Runs one Paxos group on this broker: steps the core and executes its effects as `paxos/effects.ts` requires. */
export class Replica<Result> implements LoopTask {
  readonly group: GroupId
  readonly machine: StateMachine<Result>
  readonly paxos: Paxos
  readonly readership: Readership
  readonly trace: Recorder | undefined
  /** Tracks elections and lagging followers, for monitoring. Undefined if the host has no `observer`. */
  readonly history: ReplicaHistory | undefined
  readonly #self: BrokerId
  readonly #host: ReplicaHost
  readonly #listener: ReplicaListener<Result>
  readonly #onMachineFailure: ReplicaOptions<Result>['onMachineFailure']
  readonly #inbox: PaxosEvent[] = []
  readonly #proposals: Proposals<Result>
  readonly #requests: LeaderRequests
  readonly #outbox: ReplicaOutbox
  readonly #applier: Applier<Result>
  #repairedCount = 0
  #token = 0
  #lastPersistId = 0
  #isHolding = false
  #isStopped = false

  constructor(options: ReplicaOptions<Result>) {
    this.group = options.group
    this.machine = options.machine
    this.#self = options.self.broker
    this.#host = options.host
    this.#listener = options.listener
    this.#onMachineFailure = options.onMachineFailure
    this.#proposals = new Proposals(options.host.queued)
    const push = (event: PaxosEvent) => this.#push(event)
    this.#requests = new LeaderRequests(options.host.loop.clock, push)
    this.trace = options.host.tracer && new Recorder(options.host.tracer)
    this.#applier = new Applier(options, this.#proposals, { push, fail: (error) => this.#fail(error) })
    const { self, tuning, recovered } = options
    const { checksum, bootNumber, observer } = options.host
    this.paxos = new Paxos({ self, tuning, checksum, bootNumber }, recovered)
    this.readership = new Readership(options, this.paxos)
    this.#outbox = new ReplicaOutbox(options, this.trace, this.readership)
    this.history = observer && new ReplicaHistory(this.group, self.broker, this.paxos, observer)
  }

  get appliedSlot(): Slot {
    return this.#applier.position.slot
  }

  get position(): AppliedPosition {
    return this.#applier.position
  }

  /** The size of all bodies applied so far, including trimmed ones. It is equal on all replicas. */
  get logBytes(): number {
    return this.#applier.logBytes
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  get isLeader(): boolean {
    return this.paxos.role === 'leader'
  }

  /** A TRIM entry was applied, but `paxos.checkpoints` does not include its checkpoint yet. */
  get isMarking(): boolean {
    return this.#applier.hasPendingSnapshot
  }

  /** Entries repaired since startup. */
  get repairedCount(): number {
    return this.#repairedCount
  }

  receive(from: BrokerId, message: Message): void {
    if (this.#isStopped || this.#inbox.length >= INBOX_MAX) return
    this.#push({ kind: 'message', from, message })
  }

  links(links: LinkView): void {
    this.#push({ kind: 'links', links })
  }

  /** The store found corrupt data of this group. */
  damaged({ entries, isStateLost }: DamageReport): void {
    this.#push({ kind: 'damaged', entries, isStateLost })
  }

  /** Reports whether the local store is intact. The replica promises and accepts nothing until a status allows it to vote. */
  onStoreStatus(storeStatus: StoreStatus): void {
    this.#push({ kind: 'storeStatus', storeStatus })
  }

  surveyed(answers: ReadonlyMap<BrokerId, VoteSummary>): void {
    this.#push({ kind: 'surveyed', answers })
  }

  /** A peer reports that all slots up to `commit` are chosen. */
  onCommitHint(from: BrokerId, commit: Slot): void {
    this.#push({ kind: 'commitHint', from, commit })
  }

  /** Trims the log to a checkpoint that the caller has built by replaying the entries below it. */
  startLogAt(checkpoint: Checkpoint, parts: readonly Uint8Array[]): void {
    this.#push({ kind: 'replayed', checkpoint, parts })
  }

  /** Requests a turn, so that the listener's `turnEnded` runs soon. */
  wake(): void {
    if (!this.#isStopped) this.#host.loop.wake(this)
  }

  resign(): void {
    this.#push({ kind: 'resign' })
  }

  /**
   * Resolves when the transfer has started. Proposals are held until it ends. Errors: 'no-leader', 'overloaded' during
   * another transfer, 'not-enough-in-sync' if the target cannot lead now.
   */
  transfer(to: BrokerId): Promise<void> {
    return this.#requests.transfer(to)
  }

  /**
   * Resolves when a configuration with these voters is in effect. Proposals wait meanwhile. Removed voters must keep their data until the
   * new configuration has a leader (docs/explanation/protocol-leaders.md#reconfiguration). With `after`, ends exactly that configuration, even if the
   * voters stay the same. Rejects if the core refuses the change, and with 'outcome-unknown' on a timeout.
   */
  reconfigure(voters: readonly ReplicaId[], timeoutMs: number, after?: number) {
    return this.#requests.reconfigure(voters, timeoutMs, after)
  }

  /** The first step of an unsafe recovery, before `takeOver`: applies the undecided entries without a majority. */
  chooseTail(): void {
    this.#push({ kind: 'chooseTail' })
  }

  /** Makes this replica the only voter, without a majority. `paxos.configuration` shows whether it has happened. */
  takeOver(number: number, body?: Uint8Array): void {
    this.#push({ kind: 'takeOver', number, body })
  }

  /** Sets the learners of configuration `since`. Call this at startup and whenever the placement changes. */
  setLearners(replicas: readonly ReplicaId[], since?: number): void {
    this.#push({ kind: 'learners', replicas, since })
    this.#refreshLinks()
  }

  /** Resolves with the state machine's result. Only the error 'outcome-unknown' means that the value may be stored. */
  propose(value: {
    kind: EntryKind
    recordCount: number
    body: Uint8Array
    timeoutMs: number
  }): Promise<{ result: Result; slot: Slot }> {
    return new Promise((resolve, reject) => {
      if (this.#isStopped) return reject(REFUSALS.stopping())
      if (!this.isLeader) return reject(REFUSALS['not-leader']())
      if (value.body.length > ENTRY_BYTES_MAX) return reject(entryTooLarge(value.body.length))
      const { loop } = this.#host
      const queuedAtMs = loop.clock.nowMs()
      const deadlineMs = queuedAtMs + value.timeoutMs
      const { kind, recordCount, body } = value
      this.#proposals.add({ kind, recordCount, body, queuedAtMs, deadlineMs, resolve, reject })
      loop.wakeForProposals(this, deadlineMs)
    })
  }

  /**
   * Resolves with the commit index at the time of the call, once it is applied and a quorum has confirmed this leader.
   * Errors: 'overloaded'; 'no-leader', including from a new leader that does not know its commit index yet.
   */
  readBarrier(): Promise<Slot> {
    return this.#requests.readBarrier()
  }

  /** Resolves when all writes so far are durable. A replica may apply a chosen entry before its own copy is. */
  flushed(timeout: Timeout): Promise<void> {
    return this.#outbox.whenDurable(this.#lastPersistId, timeout)
  }

  /** Delivers a message and returns the response, if one is sent within `waitMs`. Used by the JSON endpoints. */
  exchange(from: BrokerId, message: Message, waitMs: number): Promise<readonly Message[]> {
    return this.#outbox.tap(from, waitMs, () => this.receive(from, message))
  }

  takeTurn(moment: Moment): number | undefined {
    if (this.#isStopped) return undefined
    try {
      const events = this.#inbox.splice(0)
      const outbox = this.#outbox
      for (const event of events) {
        if (event.kind === 'message') {
          const { from, message } = event
          this.#host.pace.heard(this.group, message)
          if (message.kind === 'accept') this.readership.acceptAtMs = moment.nowMs
          const isUnread = message.kind === 'accepted' && message.isUnread === true
          if (isUnread && outbox.learns === undefined && this.isLeader) outbox.holdLearns()
          if (outbox.learns?.received(from, message) === true) continue
        }
        // A follower may have restarted, and then needs a Learn to find its leader.
        if (event.kind === 'links') outbox.releaseLearns()
        this.#step(event, moment)
        if (event.kind === 'checkpointed') this.#applier.snapshotDelivered()
      }
      const deadlineMs = this.paxos.deadlineMs
      if (deadlineMs !== undefined && deadlineMs <= moment.nowMs) this.#step({ kind: 'tick' }, moment)
      if (outbox.learns !== undefined && outbox.learns.dueMs <= moment.nowMs)
        outbox.learns.sendDue(moment.nowMs)
      const { catchUp } = this.readership
      if (catchUp !== undefined && catchUp.slot <= this.appliedSlot) catchUp.end()
      this.#proposals.expire(moment.nowMs)
      if (this.#isHolding && !this.#mustHold) this.#offerAgain()
      this.history?.turnEnded()
      this.#listener.turnEnded()
    } catch (error) {
      this.#fail(error)
    }
    return this.#nextTurnMs()
  }

  offerProposals(moment: Moment): number | undefined {
    if (this.#isStopped || this.#proposals.queuedCount === 0) return this.#nextTurnMs()
    if (this.#mustHold) {
      this.#isHolding = true
      return this.#nextTurnMs()
    }
    try {
      const queue = this.#proposals.takeQueue()
      this.#host.stages.queue(moment.nowMs - queue[0]!.queuedAtMs)
      const offered = this.#listener.join?.(queue) ?? queue
      const proposals = offered.map((waiting) => this.#proposal(waiting))
      this.#step({ kind: 'propose', proposals }, moment)
      this.#listener.turnEnded()
    } catch (error) {
      this.#fail(error)
    }
    return this.#nextTurnMs()
  }

  /** Computes a checksum of the machine's state in the background, for `position`. */
  checksumState(): void {
    try {
      if (!this.#isStopped) this.#applier.checksumState()
    } catch (error) {
      this.#fail(error)
    }
  }

  /** Stops the replica or the broker after an error. The step's remaining effects are skipped, which Paxos tolerates like a crash. */
  #fail(error: unknown): void {
    if (!(error instanceof MachineFailure)) this.#host.fatal(error)
    else if (this.#onMachineFailure === undefined) this.#host.fatal(error.cause)
    else this.#onMachineFailure(error)
  }

  /** Rejects all pending requests and leaves the loop. */
  stop(error: SynodError): void {
    this.#isStopped = true
    this.#host.loop.remove(this)
    this.#host.snapshots.drop(this.#applier)
    this.#proposals.stop(error)
    this.#requests.stop(error)
    this.readership.stop()
    this.trace?.stop()
  }

  /** Whether proposals must stay queued because the leadership is changing. If this replica ends up leading, they need no retry. */
  get #mustHold(): boolean {
    const { paxos } = this
    return paxos.transferTarget !== undefined || paxos.isReconfiguring || paxos.role === 'candidate'
  }

  /** Resumes the proposals that were held during a leader change. If this replica no longer leads, they were rejected already. */
  #offerAgain(): void {
    this.#isHolding = false
    const { deadlineMs } = this.#proposals
    if (this.#proposals.queuedCount > 0) this.#host.loop.wakeForProposals(this, deadlineMs ?? Infinity)
  }

  #push(event: PaxosEvent): void {
    if (this.#isStopped) return
    this.#inbox.push(event)
    this.#host.loop.wake(this)
  }

  #proposal(waiting: Waiting<Result>): Proposal {
    if (waiting.kind === ENTRY_KIND.DATA) this.#listener.stamp?.(waiting.body)
    const token = ++this.#token
    this.#proposals.offer(token, waiting)
    const { kind, recordCount, body } = waiting
    return { token, kind, recordCount, body, crc: this.#host.checksum(body, 0) }
  }

  #step(event: PaxosEvent, moment: Moment): void {
    this.trace?.input(event, moment.nowMs)
    for (const effect of this.paxos.step(event, moment)) {
      this.trace?.effect(effect)
      this.#execute(effect)
    }
    this.history?.stepped(event, moment.nowMs)
  }

  #execute(effect: Effect): void {
    switch (effect.kind) {
      case 'persist':
        this.#lastPersistId = effect.id
        if (effect.writes[0]?.kind === 'repair') this.#repairedCount++
        return this.#host.store.append({
          group: this.group,
          writes: effect.writes,
          known: effect.known,
          onDurable: () => this.#durable(effect.id),
        })
      case 'send':
      case 'serve':
      case 'serveRepair':
      case 'serveReset':
        return this.#outbox.add(effect)
      case 'apply':
        return this.#applier.applyAll(effect.entries)
      case 'appended':
        this.#applier.sample(effect.slot)
        return this.#proposals.appended(effect.token, effect.slot, this.paxos.ballot)
      case 'refused':
        return this.#proposals.refused(effect.token, effect.reason)
      case 'readReady':
      case 'readRefused':
      case 'transferStarted':
      case 'transferRefused':
      case 'reconfigured':
      case 'reconfigureRefused':
        return this.#requests.settle(effect)
      case 'configured':
        return this.#refreshLinks()
      case 'reset':
        return this.#applier.reset(effect)
      case 'role':
        return this.#roleChanged(effect)
    }
  }

  /** Passes the failure detector's view to the core again, so that it covers voters or learners that were just added. */
  #refreshLinks(): void {
    const links = this.#host.links(this.group)
    if (links !== undefined) this.links(links)
  }

  #durable(id: number): void {
    if (this.#isStopped) return
    const event = { kind: 'persisted', id } as const
    this.trace?.durable(event)
    this.#outbox.durable(id)
    this.#push(event)
  }

  /** On losing leadership, rejects queued proposals as safe to retry. The error names the new leader, or else the latest candidate. */
  #roleChanged(effect: Extract<Effect, { kind: 'role' }>): void {
    this.#outbox.releaseLearns()
    if (effect.role !== 'leader' && effect.role !== 'candidate') {
      const { broker } = this.paxos.promised
      const next = effect.leader ?? (broker === this.#self ? undefined : broker)
      this.#proposals.refuseQueued(() => notLeader(next))
    }
    this.#listener.roleChanged(effect.role, effect.ballot, effect.leader)
  }

  #nextTurnMs(): number | undefined {
    if (this.#isStopped) return undefined
    const next = Math.min(
      this.paxos.deadlineMs ?? Infinity,
      this.#proposals.deadlineMs ?? Infinity,
      this.#outbox.learns?.dueMs ?? Infinity,
      this.#listener.dueMs?.() ?? Infinity,
    )
    return next === Infinity ? undefined : next
  }
}
