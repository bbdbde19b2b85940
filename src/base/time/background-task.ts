import { isLeaderless, messageWithHint, SynodError } from '../errors.ts'
import type { Conditions } from '../observability/conditions.ts'
import type { Logger } from '../observability/logger.ts'
import type { Timer, Timers } from './clock.ts'

const PAUSE_MS = { min: 1_000, max: 8_000 }
/** A task is reported as unhealthy only after it has failed for this long, because most failures clear by themselves. */
const REPORT_AFTER_MS = 10_000
const LOG_EVERY_MS = 60_000

type TaskCondition = 'background-work-waiting' | 'background-work-failing'

export interface TaskSpec {
  /** Names the work for an operator, as the subject of a sentence: "The compaction of orders/0". */
  readonly subject: () => string
  /**
   * Starts the work that is due, or returns undefined if none is. It throws a `SynodError` if it is blocked, such as by a missing leader.
   * Any other error counts as a fault of the broker. In either case, the task is retried.
   */
  readonly run: () => Promise<unknown> | undefined
  /** The pause after a failure. It doubles with each further one. */
  readonly pauseMs?: { readonly min: number; readonly max: number }
  /** If set, the task calls this when a run or a retry delay ends, instead of running again. Its owner then decides when to `poll`. */
  readonly onFree?: () => void
  /** Set if the task's owner reports a blocked task itself, so that 'background-work-waiting' is not raised as well. */
  readonly reportsWaiting?: boolean
}

interface TaskHost {
  readonly clock: Timers
  readonly logger: Pick<Logger, 'error'>
  readonly report: (task: BackgroundTask, condition: TaskCondition | undefined) => void
}

/** Creates the tasks of one broker, and reports their lasting failures as health conditions. */
export class TaskRunner {
  readonly #conditions: Pick<Conditions, 'set'>
  readonly #host: TaskHost
  readonly #reported: Record<TaskCondition, Set<BackgroundTask>> = {
    'background-work-waiting': new Set(),
    'background-work-failing': new Set(),
  }

  constructor(clock: Timers, conditions: Pick<Conditions, 'set'>, logger: Pick<Logger, 'error'>) {
    this.#conditions = conditions
    this.#host = { clock, logger, report: (task, condition) => this.#report(task, condition) }
  }

  /** A task costs nothing until it is woken. Its owner must stop it. */
  add(spec: TaskSpec): BackgroundTask {
    return new BackgroundTask(this.#host, spec)
  }

  #report(task: BackgroundTask, condition: TaskCondition | undefined): void {
    for (const [name, tasks] of Object.entries(this.#reported)) {
      if (name === condition) tasks.add(task)
      else if (!tasks.delete(task)) continue
      const [first] = tasks
      const others = tasks.size > 1 ? ` The same goes for other work (${tasks.size - 1} more).` : ''
      this.#conditions.set(name as TaskCondition, first && `${first.problem}${others}`)
    }
  }
}

/**
 * Work that no caller waits for. It runs once at a time, and a wake during a run leads to another run. A failure never ends the
 * process: the task pauses and runs again, and `synod doctor` shows a failure that lasts. An idle task has no timer.
 */
export class BackgroundTask {
  readonly #host: TaskHost
  readonly #spec: TaskSpec
  #state: 'idle' | 'running' | 'pausing' | 'stopped' = 'idle'
  /** The monotonic time of the earliest run that was asked for. */
  #dueMs = Infinity
  #timer: Timer | undefined
  #failure: { readonly error: unknown; readonly sinceMs: number; readonly pauseMs: number } | undefined
  #loggedAtMs = -Infinity

  constructor(host: TaskHost, spec: TaskSpec) {
    this.#host = host
    this.#spec = spec
  }

  /** Whether the task is running, or is pausing after a failure. */
  get isBusy(): boolean {
    return this.#state === 'running' || this.#state === 'pausing'
  }

  /** Whether a run has been asked for, and has not begun yet. */
  get isScheduled(): boolean {
    return this.#dueMs < Infinity
  }

  get isStopped(): boolean {
    return this.#state === 'stopped'
  }

  get isRunning(): boolean {
    return this.#state === 'running'
  }

  /** The error that the last run threw. Undefined if it succeeded. */
  get error(): unknown {
    return this.#failure?.error
  }

  /** Describes the last failure without internal details, so that it can be shown to any API caller. */
  get problem(): string | undefined {
    if (this.#failure === undefined) return undefined
    const { error } = this.#failure
    return error instanceof SynodError
      ? `${this.#spec.subject()} is waiting. ${messageWithHint(error)}`
      : `${this.#spec.subject()} fails with an internal error, which the broker has logged.`
  }

  /** Requests a run, now or after `delayMs`, unless an earlier one is already scheduled. The pause after a failure is not cut short. */
  wake(delayMs?: number): void {
    if (this.#state === 'idle' && delayMs === undefined) return this.poll()
    if (this.#state === 'stopped') return
    const dueMs = this.#host.clock.nowMs() + (delayMs ?? 0)
    if (dueMs >= this.#dueMs) return
    this.#dueMs = dueMs
    if (this.#state === 'idle') this.#setTimer(() => this.poll(), delayMs!)
  }

  /** Clears the last failure. A long-running task calls it as soon as it gets past the step that had failed. */
  recovered(): void {
    if (this.#failure === undefined) return
    this.#failure = undefined
    this.#host.report(this, undefined)
  }

  /** Stops the task permanently. A run that is under way goes on, and its failure is ignored. */
  stop(): void {
    this.#state = 'stopped'
    this.#timer?.cancel()
    this.recovered()
  }

  /** Runs the task now, unless it is busy or stopped. Every turn of a partition calls this, so it does little if no work is due. */
  poll(): void {
    if (this.#state !== 'idle') return
    if (this.#dueMs !== Infinity) {
      this.#dueMs = Infinity
      this.#timer?.cancel()
    }
    this.#state = 'running'
    try {
      const running = this.#spec.run()
      if (running !== undefined)
        running.then(
          () => this.#succeeded(true),
          (error: unknown) => this.#failed(error),
        )
      else if (this.#failure !== undefined || this.#dueMs !== Infinity) this.#succeeded(false)
      else if (this.#state === 'running') this.#state = 'idle'
    } catch (error) {
      this.#failed(error)
    }
  }

  #succeeded(hasWorked: boolean): void {
    if (this.#state === 'stopped') return
    this.recovered()
    this.#state = 'idle'
    const { onFree } = this.#spec
    if (hasWorked && onFree !== undefined) {
      this.#dueMs = Infinity
      onFree()
    } else if (this.#dueMs !== Infinity)
      this.#setTimer(() => this.poll(), Math.max(0, this.#dueMs - this.#host.clock.nowMs()))
  }

  #failed(error: unknown): void {
    if (this.#state === 'stopped') return
    const { clock, logger, report } = this.#host
    const { subject, pauseMs: { min, max } = PAUSE_MS, onFree = () => this.poll() } = this.#spec
    const nowMs = clock.nowMs()
    const pauseMs = Math.min(max, Math.max(min, 2 * (this.#failure?.pauseMs ?? 0)))
    const sinceMs = this.#failure?.sinceMs ?? nowMs
    this.#failure = { error, sinceMs, pauseMs }
    if (!(error instanceof SynodError) && nowMs - this.#loggedAtMs >= LOG_EVERY_MS) {
      this.#loggedAtMs = nowMs
      logger.error({ task: subject(), error }, 'Background work failed. The broker keeps trying.')
    }
    if (nowMs - sinceMs >= REPORT_AFTER_MS) report(this, this.#conditionOf(error))
    this.#state = 'pausing'
    this.#setTimer(() => {
      this.#state = 'idle'
      this.#dueMs = Infinity
      onFree()
    }, pauseMs)
  }

  #conditionOf(error: unknown): TaskCondition | undefined {
    if (!(error instanceof SynodError)) return 'background-work-failing'
    // Do not report a wait for a leader here, because other health conditions already cover that.
    return isLeaderless(error) || this.#spec.reportsWaiting === true ? undefined : 'background-work-waiting'
  }

  #setTimer(run: () => void, delayMs: number): void {
    this.#timer?.cancel()
    this.#timer = this.#host.clock.later(run, delayMs)
  }
}
