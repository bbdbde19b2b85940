import { ignoreExpected } from '../../base/errors.ts'
import type { Clock } from '../../base/time/clock.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import { Waiters } from '../../base/time/waiters.ts'
import { notLeader } from '../../replication/errors.ts'
import { writeCommands } from '../../replication/shards/command-entries.ts'
import { CommandShard } from '../../replication/shards/command-shard.ts'
import type { Alarm, ShardTime } from '../../replication/shards/shard-time.ts'
import { ownerKey } from '../access/owner.ts'
import type { TransactionRef } from '../log/port/transaction.ts'
import type {
  EnlistCommand,
  InitCommand,
  ProducerCommand,
  TransactionCommand,
  Verdict,
} from './machine/commands.ts'
import { isEnding, isOpen, isSingle, type IdState } from './machine/id-table.ts'
import type { AppliedCommands, Outcome, TransactionMachine } from './machine/transaction-machine.ts'
import type { MarkerSender } from './marker-sender.ts'
import type { Ownership } from './ownership.ts'

export const TRANSACTION_CALL_MS = 5_000
/** How long a call waits for markers. It outlasts an election in one of the participants. */
const MARKERS_WAIT_MS = 2_000
const CHECK_MS = 250
/** While a transaction is open, the shard time is logged at least this often. Otherwise each failover would restart its timeout. */
const TICK_GAP_MS_MAX = 5_000

export interface CoordinatorParts {
  readonly clock: Clock
  readonly wallMs: () => number
  readonly markers: MarkerSender
  readonly ownership: Ownership
  /** The number of transactions that this broker has decided, by outcome. */
  readonly outcomes: Record<Outcome, number>
}

/** This broker's replica of a partition of `_synod.transactions`. */
export class TransactionShard extends CommandShard<TransactionMachine, AppliedCommands> {
  recoveryCommand(): Uint8Array {
    const body = writeCommands([{ kind: 'recover' }])
    this.stamp(body)
    return body
  }
}

/**
 * Coordinates a shard's transactions for one period of leadership. It needs no read barrier at the start: it acts only on applied entries,
 * and handles those of earlier leaders as they are applied.
 */
export class TransactionCoordinator {
  readonly machine: TransactionMachine
  readonly #shard: TransactionShard
  readonly #tools: CoordinatorParts
  readonly #time: ShardTime
  /** The serial numbers of the transactions whose markers are being sent. */
  readonly #marking = new Set<number>()
  readonly #marked = new Waiters<number>()
  /** The serial numbers of transactions whose markers are applied, but whose final `done` command failed and must be retried. */
  readonly #undone = new Set<number>()
  readonly #check: Alarm
  #isCheckDue = false
  #isTicking = false
  #stoppedAtMs = Infinity

  constructor(shard: TransactionShard, tools: CoordinatorParts, signal: AbortSignal) {
    const { machine } = shard
    this.machine = machine
    this.#shard = shard
    this.#tools = tools
    this.#time = shard.lead(tools.clock, signal, (entry) => this.#applied(entry))
    signal.addEventListener('abort', () => (this.#stoppedAtMs = tools.clock.nowMs()))
    this.#check = this.#time.alarm(() => this.#checkUnfinished())
    for (const state of machine.unfinished.values()) if (isEnding(state)) this.#sendMarkers(state)
    this.#scheduleCheck()
  }

  #applied({ decided }: AppliedCommands): void {
    for (const { serial, outcome } of decided) {
      this.#tools.outcomes[outcome]++
      const state = this.machine.unfinished.get(serial)
      if (state !== undefined) this.#sendMarkers(state)
    }
    this.#scheduleCheck()
  }

  /** Writes a `tick` if an idle transactional id is due to expire. Any entry expires such ids, so only a quiet shard needs this. */
  forgetIdleIds(): void {
    if ((this.machine.nextExpiryMs ?? Infinity) <= this.#tools.wallMs()) void this.#tick()
  }

  /** Resolves once a quorum has confirmed this leader, so that the machine is not stale. Error: 'no-leader'. */
  readonly confirm = sharedRun(() => this.#shard.replica.readBarrier())

  async verify(command: Omit<EnlistCommand, 'kind'>): Promise<Verdict> {
    await this.confirm()
    return this.machine.verify(command)
  }

  async holds(transactions: readonly TransactionRef[]): Promise<boolean[]> {
    await this.confirm()
    return transactions.map((transaction) => this.machine.holds(transaction))
  }

  /** Applies a command, and waits for the markers of the id's last transaction. */
  async run(command: ProducerCommand): Promise<Verdict> {
    if (command.kind === 'enlist' && typeof this.machine.verify(command) !== 'string') {
      const verdict = await this.verify(command)
      if (verdict !== 'not-open') return verdict
    }
    if (command.kind === 'end' && command.isCommit) {
      // Recheck the owner's rights before a commit: a key expires without an event, and the abort after a revocation may have failed.
      const state = this.machine.get(command.id)
      const aborting = state && this.abortForbidden([state])
      if (aborting !== undefined) await aborting
    }
    let verdict = (await this.#submit(command))!
    if (verdict === 'other-owner' && command.kind === 'init') verdict = await this.#inherit(command)
    if (typeof verdict === 'string' && verdict !== 'busy') return verdict
    const isMarked = await this.#awaitMarkers(command.id)
    if (verdict === 'busy') return isMarked ? (await this.#submit(command))! : 'busy'
    // If the markers were not applied in time, only `init` fails, because a new producer expects to read all its predecessor's writes.
    // Other commands succeed: a commit or abort is final once it is in the log, even before its markers arrive.
    return command.kind === 'init' && !isMarked ? 'busy' : verdict
  }

  /** Aborts a transaction as its timeout would, and waits for the markers. Returns false if it is committing or already finished. */
  async abort({ producerId, serial }: TransactionRef): Promise<boolean> {
    if (typeof (await this.#submit({ kind: 'abort', producerId, serial })) === 'string') return false
    const state = this.machine.unfinished.get(serial)
    if (state !== undefined) await this.#awaitMarkers(state.id)
    return true
  }

  /** Aborts the open transactions whose owners have lost a right that they need. Returns a promise only if there are any. */
  abortForbidden(states: Iterable<IdState> = this.machine.unfinished.values()): Promise<unknown> | undefined {
    const { ownership } = this.#tools
    const suspects = [...states].filter((state) => isOpen(state) && ownership.isForbidden(state))
    if (suspects.length === 0) return undefined
    return ownership
      .catchUp()
      .then(() =>
        Promise.all(suspects.filter((each) => ownership.isForbidden(each)).map((each) => this.abort(each))),
      )
  }

  /** Takes over a transactional id whose owner has lost the right to it, so a key that replaces a revoked one needs no extra grant. */
  async #inherit(command: InitCommand): Promise<Verdict> {
    const { ownership } = this.#tools
    await ownership.catchUp()
    const state = this.machine.get(command.id)
    if (state?.owner === undefined || !ownership.isAbandoned(state)) return 'other-owner'
    return (await this.#submit({ ...command, takesFrom: ownerKey(state.owner) }))!
  }

  async #submit(command: TransactionCommand): Promise<Verdict | undefined> {
    if (this.#stoppedAtMs !== Infinity) throw notLeader(undefined)
    const { result } = await this.#shard.propose(writeCommands([command]), TRANSACTION_CALL_MS)
    return result.results[0]
  }

  /** Waits until the markers of this id's last transaction are applied. Returns false on timeout. */
  async #awaitMarkers(id: string): Promise<boolean> {
    const serial = this.machine.get(id)?.serial ?? 0
    if (this.#marking.has(serial)) await this.#marked.next(serial, MARKERS_WAIT_MS, this.#tools.clock)
    return !this.#marking.has(serial)
  }

  #sendMarkers(state: IdState): void {
    const { serial } = state
    const { producerId, participants, isCommit } = state.unfinished!
    const marker = { producerId, serial, isCommit: isCommit!, takesOffset: !isSingle(state) }
    this.#marking.add(serial)
    const { markers, clock } = this.#tools
    // After losing leadership, keep sending only as long as callers may wait here. The new leader resends the markers anyway.
    const isWanted = () => clock.nowMs() < this.#stoppedAtMs + MARKERS_WAIT_MS
    markers.send(participants, marker, isWanted, () => {
      // Wake the callers without waiting for the `done` command, because their next commands enter the log after it.
      void this.#finish(serial)
      this.#marking.delete(serial)
      this.#marked.wake(serial)
    })
  }

  async #finish(serial: number): Promise<void> {
    this.#undone.delete(serial)
    await this.#submit({ kind: 'done', serial }).catch((error: unknown) => {
      ignoreExpected(error)
      this.#undone.add(serial)
    })
  }

  /** Schedules the next check for timeouts, unless the shard has no unfinished transactions. */
  #scheduleCheck(): void {
    if (this.#isCheckDue || this.machine.unfinished.size === 0) return
    this.#isCheckDue = true
    this.#check.setIn(CHECK_MS)
  }

  #checkUnfinished(): void {
    const { nextTimeout, now } = this.machine
    for (const serial of [...this.#undone]) void this.#finish(serial)
    if (nextTimeout !== undefined && this.#time.atMs() >= Math.min(nextTimeout, now + TICK_GAP_MS_MAX))
      void this.#tick()
    this.#isCheckDue = false
    this.#scheduleCheck()
  }

  async #tick(): Promise<void> {
    if (this.#isTicking) return
    this.#isTicking = true
    await this.#submit({ kind: 'tick' }).catch(ignoreExpected)
    this.#isTicking = false
  }
}
