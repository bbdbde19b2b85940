import { InvariantError } from '../../../src/types/invariant.ts'
import type { EventQueue } from '../event-queue.ts'
import type { SimulationContext } from './context.ts'
import { Violation, type Rule } from './judge.ts'
import type { SharedMutant } from './mutant.ts'

/** A healed majority stores new records, and a healed cluster agrees on everything, within this. */
export const PROGRESS_MAX_MS = 30_000
export const POLL_EVERY_MS = 100
/** Events of a run before it counts as endless. */
const EVENTS_MAX = 1_000_000

export interface RunOptions<Mutant> {
  readonly mutant?: Mutant
  readonly isTraced?: boolean
}

export interface RunResult {
  readonly violation: Violation | undefined
  readonly hash: string
  readonly eventCount: number
  /** Empty unless the run was traced. */
  readonly lines: readonly string[]
}

/** Lets virtual time pass, and ends the run when something is wrong meanwhile. */
export class Runner {
  readonly #context: SimulationContext
  readonly #poll: () => void
  #failure: { readonly error: unknown } | undefined
  #eventCount = 0

  /** `look` is called now and then. */
  constructor(context: SimulationContext, poll: () => void) {
    this.#context = context
    this.#poll = poll
  }

  /** Something threw where nobody can catch it. */
  failed(error: unknown): void {
    this.#failure ??= { error }
  }

  /** Runs a scenario with the mutant installed, and reports the first violation. */
  async run(mutant: SharedMutant, scenario: () => Promise<void>): Promise<RunResult> {
    const uninstall = mutant.install?.()
    const violation = await scenario().then(() => undefined, asViolation)
    uninstall?.()
    const { hash, lines } = this.#context.trace
    return { violation, hash, lines, eventCount: this.#eventCount }
  }

  /** Until `whyNot` has nothing to say any more; it is asked now and then. */
  async until(
    withinMs: number,
    whyNot: () => string | undefined,
    rule: Extract<Rule, 'progress' | 'idle'> = 'progress',
  ): Promise<void> {
    const { queue, judge } = this.#context
    const deadlineMs = queue.nowMs + withinMs
    let reason: string | undefined = 'it has just begun'
    let nextPollMs = queue.nowMs
    await drive(queue, () => {
      this.#check()
      if (queue.nowMs < nextPollMs) return false
      nextPollMs = queue.nowMs + POLL_EVERY_MS
      this.#poll()
      reason = whyNot()
      return reason === undefined || queue.nowMs >= deadlineMs
    })
    judge.demand(reason === undefined, rule, () => `after ${withinMs} ms ${reason}`)
  }

  async pass(ms: number): Promise<void> {
    const { queue } = this.#context
    const untilMs = queue.nowMs + ms
    await this.until(2 * ms, () => (queue.nowMs >= untilMs ? undefined : 'time passes'))
  }

  /** Until the promise is settled. */
  async finish<T>(work: Promise<T>): Promise<T> {
    let isOpen = true
    const settle = (): void => void (isOpen = false)
    work.then(settle, settle)
    await this.until(PROGRESS_MAX_MS, () => (isOpen ? 'the last reads are open' : undefined))
    return work
  }

  #check(): void {
    if (this.#failure !== undefined) throw this.#failure.error
    if (++this.#eventCount > EVENTS_MAX) throw new Violation('spin', `more than ${EVENTS_MAX} events`)
  }
}

/** Events between two rounds of the host's event loop, which cost more than an event. */
const BURST = 64

/**
 * Lets events happen, each in a turn of its own, so that every promise that one settles has done its work before the next:
 * the order of a run is the queue's alone. Resolves when `isOver` says so, which is asked before each event.
 */
function drive(queue: EventQueue, isOver: () => boolean): Promise<void> {
  return new Promise((resolve, reject) => {
    let isDone = false
    const finish = (settle: () => void): void => {
      if (isDone) return
      isDone = true
      settle()
    }
    const step = (): void => {
      if (isDone) return
      try {
        if (isOver() || !queue.runNext()) finish(resolve)
      } catch (error) {
        finish(() => reject(error instanceof Error ? error : new Error(String(error))))
      }
    }
    const burst = (): void => {
      if (isDone) return
      for (let count = 0; count < BURST; count++) setImmediate(step)
      setImmediate(burst)
    }
    burst()
  })
}

/** An invariant of the code under test that breaks is a finding like an oracle's. */
function asViolation(error: unknown): Violation {
  if (error instanceof Violation) return error
  const text =
    error instanceof InvariantError
      ? error.message
      : error instanceof Error
        ? (error.stack ?? error.message)
        : String(error)
  const violation = new Violation('exception', text)
  if (error instanceof Error && error.stack !== undefined) violation.stack = error.stack
  return violation
}
