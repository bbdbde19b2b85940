// The workload's simulator replaces the global one.
import { setImmediate } from 'node:timers'
import { InvariantError } from '../../../src/base/invariant.ts'
import { pauseAsyncHooks } from '../../support/runner/async-hooks.ts'
import type { EventQueue } from '../../support/event-queue.ts'
import type { SimulationContext } from './context.ts'
import { Violation, type Rule } from './judge.ts'
import type { SharedMutant } from './mutant.ts'

/** The time limit for making progress and converging after healing. */
export const PROGRESS_MAX_MS = 30_000
export const POLL_EVERY_MS = 100
/** A run with more events counts as a livelock. */
const EVENTS_MAX = 1_000_000

export interface RunOptions<Mutant> {
  readonly mutant?: Mutant
  readonly isTraced?: boolean
  /** Records the run for the specification. Only the core simulator can. */
  readonly isRecorded?: boolean
}

export interface RunResult {
  readonly violation: Violation | undefined
  readonly hash: string
  readonly eventCount: number
  /** Empty unless the run was traced. */
  readonly lines: readonly string[]
}

/** Advances virtual time, and ends the run at the first failure. */
export class Runner {
  readonly #context: SimulationContext
  readonly #poll: () => void
  #failure: { readonly error: unknown } | undefined
  #eventCount = 0

  /** `poll` is called every `POLL_EVERY_MS` for periodic checks. */
  constructor(context: SimulationContext, poll: () => void) {
    this.#context = context
    this.#poll = poll
  }

  /** Ends the run with an error that no caller can catch. */
  failed(error: unknown): void {
    this.#failure ??= { error }
  }

  /** Runs a scenario with the mutant installed, and reports the first violation. */
  async run(mutant: SharedMutant, scenario: () => Promise<void>): Promise<RunResult> {
    const uninstall = mutant.install?.()
    const resumeHooks = pauseAsyncHooks()
    const violation = await scenario().then(() => undefined, asViolation)
    resumeHooks()
    uninstall?.()
    const { hash, lines } = this.#context.trace
    return { violation, hash, lines, eventCount: this.#eventCount }
  }

  /** Runs until `whyNot` returns undefined. If the time runs out first, its last result is reported as a violation. */
  async until(withinMs: number, whyNot: () => string | undefined, rule: Rule = 'progress'): Promise<void> {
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

  /** Runs until the promise is settled. */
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

/** Events per iteration of Node's event loop. An iteration costs more than an event. */
const BURST = 64

/**
 * Runs events until `isOver` returns true. Each event gets its own `setImmediate` callback, so all promise callbacks
 * run before the next event, and the queue alone determines the order.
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

/** An exception from the code under test also counts as a violation. */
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
