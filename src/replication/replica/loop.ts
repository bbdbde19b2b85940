import { DeadlineHeap } from '../../base/time/deadline-heap.ts'
import type { Moment } from '../../consensus/paxos/effects.ts'
import type { Clock, Timer } from '../../base/time/clock.ts'

/** Something that the loop runs. Both methods return the monotonic time of the next turn, or undefined to sleep until woken. */
export interface LoopTask {
  /** Processes pending input. */
  takeTurn(moment: Moment): number | undefined
  /** Proposes queued values. Called after all turns, if the journal writer is idle. */
  offerProposals(moment: Moment): number | undefined
}

/**
 * The loop yields to I/O after this long. A startup or a broker failure wakes thousands of replicas. Running them all
 * at once would delay heartbeats by seconds and trigger more elections.
 */
export const TURN_MS_MAX = 50

/**
 * Schedules all replicas of a broker. A message or an append only wakes its replica; in the next turn, each woken
 * replica processes all its input as a batch. Idle groups cost nothing.
 */
export class Loop {
  readonly clock: Clock
  readonly #awake = new Set<LoopTask>()
  readonly #proposing = new Set<LoopTask>()
  readonly #deadlines = new DeadlineHeap<LoopTask>()
  readonly #isWriterIdle: () => boolean
  #isTurnScheduled = false
  #isStopped = false
  #timer: Timer | undefined
  /** When the timer fires. Infinity without one. */
  #timerAtMs = Infinity

  constructor(clock: Clock, isWriterIdle: () => boolean) {
    this.clock = clock
    this.#isWriterIdle = isWriterIdle
  }

  wake(taker: LoopTask): void {
    this.#awake.add(taker)
    this.#scheduleTurn()
  }

  /** Calls `offerProposals` once the writer is idle (group commit), and guarantees a turn by `deadlineMs`. */
  wakeForProposals(taker: LoopTask, deadlineMs: number): void {
    this.#proposing.add(taker)
    if (this.#isWriterIdle()) return this.#scheduleTurn()
    if (deadlineMs >= (this.#deadlines.get(taker) ?? Infinity)) return
    this.#deadlines.set(taker, deadlineMs)
    this.#setTimer()
  }

  /**
   * Call when the journal writer has finished a batch. If other groups have already queued writes, the next batch starts before a scheduled
   * turn could run. Waiting proposals are then submitted right now to join that batch, or they could starve.
   */
  writerIdle(): void {
    if (this.#proposing.size > 0 && !this.#isWriterIdle()) this.#turn(true)
    else if (this.#proposing.size > 0 || this.#awake.size > 0) this.#scheduleTurn()
  }

  remove(taker: LoopTask): void {
    this.#awake.delete(taker)
    this.#proposing.delete(taker)
    this.#deadlines.delete(taker)
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  #scheduleTurn(): void {
    if (this.#isTurnScheduled || this.#isStopped) return
    this.#isTurnScheduled = true
    this.clock.soon(this.#scheduledTurn)
  }

  readonly #scheduledTurn = (): void => {
    this.#isTurnScheduled = false
    // Check whether the journal writer is idle before the replicas run and queue writes, so that proposals can join the same batch.
    this.#turn(this.#isWriterIdle())
  }

  #turn(mayPropose: boolean): void {
    if (this.#isStopped) return
    const moment = this.clock.moment()
    for (const taker of this.#deadlines.takeDue(moment.nowMs)) this.#awake.add(taker)
    // Run only the replicas that are awake now. One that wakes meanwhile runs next time, after any that did not fit in `TURN_MS_MAX`.
    let left = this.#awake.size
    for (const taker of this.#awake) {
      this.#awake.delete(taker)
      this.#setDeadline(taker, taker.takeTurn(moment))
      if (--left === 0 || this.clock.nowMs() - moment.nowMs >= TURN_MS_MAX) break
    }
    if (this.#awake.size > 0) this.#scheduleTurn()
    if (this.#proposing.size > 0 && mayPropose) {
      const proposing = [...this.#proposing]
      this.#proposing.clear()
      for (const taker of proposing) this.#setDeadline(taker, taker.offerProposals(moment))
    }
    this.#setTimer()
  }

  #setDeadline(taker: LoopTask, deadlineMs: number | undefined): void {
    if (deadlineMs === undefined) this.#deadlines.delete(taker)
    else this.#deadlines.set(taker, deadlineMs)
  }

  /** Sets the timer for the earliest deadline. Deadlines are postponed constantly, so a timer that is too early is left to fire. */
  #setTimer(): void {
    if (this.#isStopped) return
    const atMs = this.#deadlines.firstMs
    if (atMs !== undefined && atMs >= this.#timerAtMs) return
    this.#timer?.cancel()
    this.#timerAtMs = atMs ?? Infinity
    this.#timer =
      atMs === undefined
        ? undefined
        : this.clock.later(this.#timerFired, Math.max(0, atMs - this.clock.nowMs()))
  }

  readonly #timerFired = (): void => {
    const isDue = (this.#deadlines.firstMs ?? Infinity) <= this.#timerAtMs
    this.#timer = undefined
    this.#timerAtMs = Infinity
    if (isDue) this.#scheduleTurn()
    else this.#setTimer()
  }
}
