import { isLeaderless, SynodError } from '../../../base/errors.ts'
import { InvariantError } from '../../../base/invariant.ts'
import type { Logger } from '../../../base/observability/logger.ts'
import { isCompacted } from '../../../base/topic-settings.ts'
import { ABORTED_COUNT } from '../records/partition-transactions.ts'
import { trustedInMs } from '../retention/checkpoint-ages.ts'
import type { OneAtATime } from '../../../base/time/one-at-a-time.ts'
import { ageLimit } from '../retention/retention.ts'
import { liesAhead, Round, type Erased, type Erasure, type RoundParts } from './round.ts'

/** A smaller log is not worth a round for its size. */
const GROWTH_BYTES_MIN = 1024 * 1024
const PAUSE_MS = { min: 500, max: 300_000 }
/** Trims that follow each other within this time share the round that frees their survivors. */
const TRIMMED_SURVIVORS_MS = 60_000
/** Erasures that wait or have ended. An ended one is forgotten first, and then runs again if it is asked for. */
const ERASURES_MAX = 64

interface Parts extends RoundParts {
  /** A broker runs one round at a time, which bounds the memory and the bandwidth of all of them. */
  readonly turns: OneAtATime
  readonly logger: Pick<Logger, 'warn'>
}

/** Decides when the leader of one partition runs a round (DESIGN.md). */
export class Compactor {
  readonly #parts: Parts
  readonly #waiting = new Map<string, Erasure>()
  readonly #ended = new Map<string, Erased>()
  #isRunning = false
  #pauseMs = PAUSE_MS.min
  #restsUntilMs = 0
  /** Why the last round failed, until the next begins. */
  #failure: string | undefined
  /** The first record that no round has compacted. Its time is in epoch milliseconds. */
  #oldest: { readonly from: number; readonly appendedAtMs: number } | undefined
  #trimmed = { shownFrom: 0, atMs: 0 }
  /** The monotonic time at which a round becomes due, if nothing else happens. */
  dueMs = Infinity

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Starts the erasure, unless it has started. See `PartitionLog.erase`. Errors: 'overloaded', also while its rounds fail. */
  erase(erasure: Erasure): Erased | undefined {
    const ended = this.#ended.get(erasure.id)
    if (ended !== undefined) return ended
    if (this.#waiting.has(erasure.id)) {
      if (this.#failure === undefined) return undefined
      throw new SynodError('overloaded', this.#failure, { hint: 'Its leader keeps trying.' })
    }
    if (this.#waiting.size >= ERASURES_MAX)
      throw new SynodError('overloaded', `${ERASURES_MAX} erasures are already waiting for this partition.`, {
        retryAfterMs: 5_000,
      })
    this.#waiting.set(erasure.id, erasure)
    this.#parts.replica.wake()
    return undefined
  }

  turnEnded(): void {
    const { replica, machine, host, config } = this.#parts
    this.dueMs = Infinity
    if (
      !isCompacted(config()) &&
      !machine.rounds.hasBegun &&
      this.#waiting.size === 0 &&
      !this.#hasManyAborted
    )
      return
    if (!replica.isLeader) return this.#waiting.clear()
    // The sizes below count from the start of the log, which is about to move.
    if (this.#isRunning || replica.paxos.logStart.slot <= machine.rounds.state.freeThrough) return
    const nowMs = host.loop.clock.nowMs()
    const rewriteInMs = this.#rewriteInMs(nowMs)
    const inMs = Math.max(this.#restsUntilMs - nowMs, this.#mayErase ? 0 : rewriteInMs)
    if (inMs > 0) this.dueMs = nowMs + Math.ceil(inMs)
    else if (!this.#isRunning) void this.#work(() => this.#runRound(rewriteInMs > 0))
  }

  /** An erasure waits until trimmed records are freed here, so that its result covers them. */
  get #mayErase(): boolean {
    const { replica, machine } = this.#parts
    return this.#waiting.size > 0 && replica.paxos.logStart.offset >= machine.shownFrom
  }

  get #hasManyAborted(): boolean {
    return this.#parts.machine.transactions.abortedCount >= ABORTED_COUNT.round
  }

  #rewriteInMs(nowMs: number): number {
    const { machine, records, time, config } = this.#parts
    // The copies of a round that did not finish stay in the log until another one does.
    if (records.lacksRecords || machine.rounds.state.unfinished.slot > 0) return 0
    if (this.#hasManyAborted) return 0
    const freeInMs = this.#freeInMs(nowMs)
    if (!isCompacted(config())) return freeInMs
    const { tombstoneMs } = config()
    const { tombstonesBelow, tombstonesSinceMs } = machine.rounds.state
    if (tombstonesBelow > records.logStart && liesAhead(tombstonesSinceMs, time)) return 0
    const expireInMs =
      tombstonesBelow <= records.logStart
        ? Infinity
        : Math.max(tombstonesSinceMs + tombstoneMs - time.nowMs(), trustedInMs(time, tombstoneMs))
    return Math.min(freeInMs, expireInMs, this.#compactInMs())
  }

  /** The start of the log cannot pass a part of the survivors, so only another round frees those that were trimmed. */
  #freeInMs(nowMs: number): number {
    const { machine, records, config } = this.#parts
    const { shownFrom, rounds } = machine
    if (shownFrom !== this.#trimmed.shownFrom) this.#trimmed = { shownFrom, atMs: nowMs }
    const hasTrimmed =
      records.logStart > (rounds.survivors[0]?.baseOffset ?? Infinity) && rounds.copiedBytes(shownFrom) > 0
    if (!hasTrimmed) return Infinity
    if (this.#waiting.size > 0) return 0
    // While records arrive, retention passes all survivors in that time, and no round is needed.
    return this.#trimmed.atMs + Math.max(TRIMMED_SURVIVORS_MS, ageLimit(config())?.ms ?? 0) - nowMs
  }

  #compactInMs(): number {
    const { replica, machine, records, time, config } = this.#parts
    const { compactAfterMs, compactWithinMs } = config()
    const { rounds, shownFrom } = machine
    const from = Math.max(rounds.state.compactedBelow, records.logStart)
    if (from >= machine.nextOffset) return Infinity
    if (this.#oldest?.from !== from) {
      if (this.#restsUntilMs > this.#parts.host.loop.clock.nowMs()) return 0
      void this.#work(() => this.#findOldest(from))
      return Infinity
    }
    const nowMs = time.nowMs()
    const appendedAtMs = Math.min(
      nowMs,
      machine.timeSteps.correctedMs(from, this.#oldest.appendedAtMs, nowMs),
    )
    const ageMs = nowMs - appendedAtMs
    const mayInMs =
      compactAfterMs === 0 ? 0 : Math.max(compactAfterMs - ageMs, trustedInMs(time, compactAfterMs))
    const grownBytes = replica.logBytes - replica.paxos.logStart.logBytes - rounds.copiedBytes(shownFrom)
    const hasDoubled = grownBytes >= Math.max(GROWTH_BYTES_MIN, rounds.survivorBytes)
    // Without `compactAfterMs`, only too many keys make a round stop short.
    const isUnfinished = compactAfterMs === 0 && from < rounds.state.active.below
    if (hasDoubled || isUnfinished) return mayInMs
    return compactWithinMs === null ? Infinity : Math.max(mayInMs, compactAfterMs + compactWithinMs - ageMs)
  }

  async #findOldest(from: number): Promise<void> {
    const { records, time } = this.#parts
    const [batch] = (await records.find(from, { recordsMax: 1, bytesMax: 1 })).batches
    // A time that lies ahead would postpone the round for as long.
    const appendedAtMs = Math.min(time.nowMs(), batch?.appendedAtMsOf(batch.indexAt(from)) ?? 0)
    this.#oldest = { from, appendedAtMs }
  }

  async #runRound(isOnlyErasing: boolean): Promise<void> {
    const { turns, machine, host } = this.#parts
    const { clock } = host.loop
    const erasures = this.#mayErase ? [...this.#waiting.values()] : []
    this.#failure = undefined
    let round!: Round
    let workMs = 0
    const inTurn = (work: () => Promise<void>) =>
      turns.run(async () => {
        const startedAtMs = clock.nowMs()
        await work()
        workMs += clock.nowMs() - startedAtMs
      })
    const isUncompacted = ({ compacts, beforeOffset }: Erasure) =>
      compacts === true && machine.rounds.state.compactedBelow < Math.min(beforeOffset, machine.nextOffset)
    const mayKeepLog = isOnlyErasing && !erasures.some(isUncompacted)
    await inTurn(() => (round = new Round(this.#parts, erasures)).run(mayKeepLog))
    // A transaction can stay open for minutes, and must not delay the rounds of other partitions.
    if (round.isWaiting) await round.transactionsEnded().then(() => inTurn(() => round.resume()))
    for (const { id } of erasures.filter((erasure) => !isUncompacted(erasure))) {
      this.#waiting.delete(id)
      this.#ended.set(id, { slot: machine.rounds.state.freeThrough, recordCount: round.erasedCount(id) })
    }
    for (const id of [...this.#ended.keys()].slice(0, -ERASURES_MAX)) this.#ended.delete(id)
    // Whatever its settings are, a partition then takes at most half of the time.
    this.#restsUntilMs = clock.nowMs() + workMs
    this.#pauseMs = PAUSE_MS.min
    this.#oldest = undefined
  }

  /** Wakes the replica afterwards, so that `turnEnded` takes the next step. */
  async #work(step: () => Promise<void>): Promise<void> {
    const { replica, host } = this.#parts
    this.#isRunning = true
    try {
      await step()
    } catch (error) {
      if (error instanceof InvariantError) host.fatal(error)
      // After a change of leader or settings, the next round starts soon. Other failures may repeat, and each can leave a copy in the log.
      const isOvertaken = isLeaderless(error) || replica.isStopped
      if (!isOvertaken) {
        this.#failure = error instanceof SynodError ? error.message : 'The log of its leader says why.'
        this.#pauseMs = Math.min(2 * this.#pauseMs, PAUSE_MS.max)
        this.#parts.logger.warn(
          { group: replica.group, reason: String(error), retryInMs: this.#pauseMs },
          'A round of compaction or erasure failed, and removed nothing. The broker will try again.',
        )
      }
      this.#restsUntilMs = host.loop.clock.nowMs() + (isOvertaken ? PAUSE_MS.min : this.#pauseMs)
    }
    this.#isRunning = false
    replica.wake()
  }
}
