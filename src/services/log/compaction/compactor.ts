import { isLeaderless, SynodError } from '../../../base/errors.ts'
import { HELD_BACK_HINT } from '../../../base/topic.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { isCompacted } from '../../../base/topic-settings.ts'
import { heldBackText } from '../port/transaction.ts'
import { ABORTED_COUNT } from '../records/partition-transactions.ts'
import { trustedInMs } from '../retention/checkpoint-ages.ts'
import type { SerialQueue } from '../../../base/time/serial-queue.ts'
import { ageLimit } from '../retention/retention.ts'
import type { AddTask } from '../retention/trimming.ts'
import { isInFuture, Round, type Erased, type Erasure, type RoundParts } from './round.ts'

/** A log below this size is not compacted merely because it has grown. */
const GROWTH_BYTES_MIN = 1024 * 1024
/** A nearly full partition is compacted again only after growing by this fraction of its compacted size, not after every append. */
const FILLING_GROWTH = 1 / 16
const PAUSE_MS = { min: 500, max: 15_000 }
/** The least delay between a trim of compacted records and the round that frees their space, so that close trims share a round. */
const TRIMMED_SURVIVORS_MS = 60_000
/** The limit of remembered erasures, pending or finished. Finished ones are evicted first, and run again if requested again. */
const ERASURES_MAX = 64
/** Callers poll an erasure every second. An erasure that is not polled for this long counts as cancelled. */
export const UNASKED_MS = 30_000

interface Parts extends Omit<RoundParts, 'advanced'> {
  /** The broker-wide queue of compaction rounds. Running one at a time bounds their memory and bandwidth. */
  readonly turns: SerialQueue
  readonly addTask: AddTask
  /** The bytes that may still be appended before the partition rejects records as full. */
  readonly freeBytes: () => number
}

/** The error for a poll of an erasure whose background work keeps failing. */
export function blockedErasure(cause: unknown): SynodError {
  return cause instanceof SynodError
    ? new SynodError('overloaded', cause.message, { hint: cause.hint ?? 'Its leader keeps trying.' })
    : new SynodError('overloaded', 'The log of its leader says why.', { hint: 'Its leader keeps trying.' })
}

/** Decides when the leader of one partition runs a round (DESIGN.md). */
export class Compactor {
  readonly #parts: Parts
  readonly #waiting = new Map<string, Erasure & { readonly askedAtMs: number }>()
  readonly #ended = new Map<string, Erased>()
  readonly #task: BackgroundTask
  #restsUntilMs = 0
  /** The first record that no round has compacted. Its time is in epoch milliseconds. */
  #oldest: { readonly from: number; readonly appendedAtMs: number } | undefined
  #trimmed = { shownFrom: 0, atMs: 0 }
  /** The monotonic time at which a round becomes due, if nothing else happens. */
  dueMs = Infinity

  constructor(parts: Parts) {
    this.#parts = parts
    this.#task = parts.addTask('rewrite', () => this.#nextStep(), PAUSE_MS)
  }

  /** Starts or polls an erasure; undefined until it is done. Errors: 'overloaded', also thrown while compaction keeps failing. */
  erase(erasure: Erasure): Erased | undefined {
    const ended = this.#ended.get(erasure.id)
    if (ended !== undefined) return ended
    const isNew = !this.#waiting.has(erasure.id)
    if (isNew && this.#waiting.size >= ERASURES_MAX)
      throw new SynodError('overloaded', `${ERASURES_MAX} erasures are already waiting for this partition.`, {
        retryAfterMs: 5_000,
      })
    this.#waiting.set(erasure.id, { ...erasure, askedAtMs: this.#parts.host.loop.clock.nowMs() })
    if (isNew) this.#parts.replica.wake()
    const { transactions, nextOffset, rounds } = this.#parts.machine
    const [held, { slot, below }] = [transactions.heldBack(nextOffset), rounds.state.unfinished]
    if (!isNew && held !== undefined && slot > 0 && held.offset < below)
      throw new SynodError('overloaded', heldBackText(held), { hint: HELD_BACK_HINT })
    const { error } = this.#task
    if (isNew || error === undefined) return undefined
    throw blockedErasure(error)
  }

  turnEnded(isLeader: boolean): void {
    this.dueMs = Infinity
    if (isLeader) return this.#task.poll()
    this.#task.recovered()
    if (this.#waiting.size > 0) this.#waiting.clear()
  }

  #nextStep(): Promise<void> | undefined {
    const { bounds, machine, host, config } = this.#parts
    if (
      !isCompacted(config()) &&
      !machine.rounds.hasBegun &&
      this.#waiting.size === 0 &&
      !this.#hasManyAborted
    )
      return undefined
    const nowMs = host.loop.clock.nowMs()
    for (const { id, askedAtMs } of this.#waiting.values())
      if (nowMs - askedAtMs >= UNASKED_MS) this.#waiting.delete(id)
    // Start no compaction until the log entries that the last round replaced are deleted. Until then they would count as growth of the log.
    if (bounds.holdsReplaced) return undefined
    const from = this.#uncompactedFrom
    const isUndated = from !== undefined && this.#oldest?.from !== from
    const rewriteInMs = this.#rewriteInMs(nowMs)
    const inMs = Math.max(this.#restsUntilMs - nowMs, this.#mayErase || isUndated ? 0 : rewriteInMs)
    if (inMs <= 0)
      return isUndated && rewriteInMs > 0 ? this.#findOldest(from) : this.#runRound(rewriteInMs > 0)
    this.dueMs = nowMs + Math.ceil(inMs)
    return undefined
  }

  /** The first offset that no round has compacted, if a compacted topic has one. */
  get #uncompactedFrom(): number | undefined {
    const { machine, bounds, config } = this.#parts
    const from = bounds.uncompactedFrom
    return isCompacted(config()) && from < machine.nextOffset ? from : undefined
  }

  /** Whether a requested erasure can start. It must remove trimmed records too, so it waits until this replica has deleted those. */
  get #mayErase(): boolean {
    return this.#waiting.size > 0 && this.#parts.bounds.unfreedCount <= 0
  }

  get #hasManyAborted(): boolean {
    return this.#parts.machine.transactions.abortedCount >= ABORTED_COUNT.round
  }

  #rewriteInMs(nowMs: number): number {
    const { machine, bounds, time, config } = this.#parts
    // An unfinished round makes the next one due at once, because its copied records take up space until a round completes.
    if (bounds.lacksRecords || machine.rounds.state.unfinished.slot > 0) return 0
    if (this.#hasManyAborted) return 0
    const freeInMs = this.#freeInMs(nowMs)
    if (!isCompacted(config())) return freeInMs
    const { tombstoneMs } = config()
    const { tombstonesBelow, tombstonesSinceMs } = machine.rounds.state
    if (tombstonesBelow > bounds.logStart && isInFuture(tombstonesSinceMs, time)) return 0
    const expireInMs =
      tombstonesBelow <= bounds.logStart || machine.archive.list.length > 0
        ? Infinity
        : Math.max(tombstonesSinceMs + tombstoneMs - time.nowMs(), trustedInMs(time, tombstoneMs))
    return Math.min(freeInMs, expireInMs, this.#compactInMs())
  }

  /** The time until compaction should run to reclaim the space of compacted records that were trimmed. Infinity if there are none. */
  #freeInMs(nowMs: number): number {
    const { machine, bounds, config } = this.#parts
    const [{ rounds }, shownFrom] = [machine, bounds.keptFrom]
    if (shownFrom !== this.#trimmed.shownFrom) this.#trimmed = { shownFrom, atMs: nowMs }
    const hasTrimmed =
      bounds.localStart > (rounds.survivors[0]?.baseOffset ?? Infinity) && rounds.copiedBytes(shownFrom) > 0
    if (!hasTrimmed) return Infinity
    if (this.#waiting.size > 0 || this.#parts.freeBytes() <= 0) return 0
    // Wait at least one retention period. If records keep arriving, retention trims all survivors by then, and no round is needed.
    return this.#trimmed.atMs + Math.max(TRIMMED_SURVIVORS_MS, ageLimit(config())?.ms ?? 0) - nowMs
  }

  #compactInMs(): number {
    const { replica, machine, time, config, freeBytes } = this.#parts
    const { compactAfterMs, compactWithinMs } = config()
    const { rounds, shownFrom } = machine
    const from = this.#uncompactedFrom
    if (from === undefined || this.#oldest?.from !== from) return Infinity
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
    // Whether the last round left records uncompacted because its key table was full. That is the only possible cause if `compactAfterMs`
    // is 0, since no record is then too young to compact.
    const isUnfinished = compactAfterMs === 0 && from < rounds.state.active.below
    // A partition that rejects records when full may never double in size, so compact it once half of its free space is used up.
    const isFilling =
      freeBytes() <= 0 || grownBytes >= Math.max(freeBytes(), rounds.survivorBytes * FILLING_GROWTH)
    if (hasDoubled || isUnfinished || isFilling) return mayInMs
    return compactWithinMs === null ? Infinity : Math.max(mayInMs, compactAfterMs + compactWithinMs - ageMs)
  }

  async #findOldest(from: number): Promise<void> {
    const { records, time } = this.#parts
    const [batch] = (await records.find(from, { recordsMax: 1, bytesMax: 1 })).batches
    // Clamp a timestamp that is in the future, because it would postpone the round.
    const appendedAtMs = Math.min(time.nowMs(), batch?.appendedAtMsOf(batch.indexAt(from)) ?? 0)
    this.#oldest = { from, appendedAtMs }
  }

  async #runRound(isOnlyErasing: boolean): Promise<void> {
    const { replica, reservation, host } = this.#parts
    try {
      await reservation.checkRefused()
      await this.#rewrite(isOnlyErasing)
    } catch (error) {
      // A change of the leader or of the settings does not count as a failure.
      if (!isLeaderless(error) && !replica.isStopped) throw error
      this.#restsUntilMs = host.loop.clock.nowMs() + PAUSE_MS.min
    } finally {
      await reservation.release()
    }
  }

  async #rewrite(isOnlyErasing: boolean): Promise<void> {
    const { turns, machine, host, reservation } = this.#parts
    const { clock } = host.loop
    const erasures = this.#mayErase ? [...this.#waiting.values()] : []
    const parts = { ...this.#parts, advanced: () => this.#task.recovered() }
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
    await inTurn(() => (round = new Round(parts, erasures)).run(mayKeepLog))
    // While waiting for open transactions, which can take minutes, release the disk reservation and let other partitions compact.
    if (round.isWaiting) {
      await reservation.release()
      await round.transactionsEnded()
      await inTurn(() => round.resume())
    }
    for (const { id } of erasures.filter((erasure) => !round.continues && !isUncompacted(erasure))) {
      this.#waiting.delete(id)
      this.#ended.set(id, { slot: machine.rounds.state.freeThrough, recordCount: round.erasedCount(id) })
    }
    for (const id of [...this.#ended.keys()].slice(0, -ERASURES_MAX)) this.#ended.delete(id)
    // Rest for as long as the round took, so that a partition compacts at most half of the time, whatever its settings.
    this.#restsUntilMs = clock.nowMs() + workMs
    this.#oldest = undefined
  }
}
