import type { ServerFrame } from '../frames.ts'
import type { Reachability } from '../reachability.ts'
import {
  DONE,
  failed,
  GIVEN_BACK,
  type GroupRecord,
  type Lease,
  type LeaseLost,
  type Outcome,
} from './lease.ts'
import { Link, type LinkOptions } from './link.ts'
import type { Intake, Mode } from './mode.ts'
import { OrderedMode } from './ordered.ts'
import { QueueMode } from './queue.ts'
import { Warnings } from './warnings.ts'

const TICK_MS = 200
/** How long a stopping consumer waits for the broker to confirm its last acks. It is long enough for a failover. */
const CLOSE_MS = 10_000
/** The consumer warns of an outage after this long without a response. A failover is shorter, so it causes no warning. */
const OUTAGE_MS = 5_000
/** The most jobs in progress, which bounds the memory of a loop with manual acks. Brokers have the same limit for a queue. */
const JOBS_MAX = 5_000
/** With manual acks, how long the application has to retry a failed transaction. No handler returns to signal that it gave up. */
const REPEAT_MS = 5_000

/** What one handler works on: a record or a batch. */
export interface Job {
  readonly leases: readonly Lease[]
  readonly records: readonly GroupRecord[]
  /** When the group's time limit (`timeoutMs`) started to run for this job. */
  readonly sinceMs: number
}

/** The application's side of a consumer. */
export interface Handlers extends Intake {
  /** How many more jobs the handlers can take while `runningCount` jobs are running. */
  idleCount(runningCount: number): number
  /** Starts a handler for the job, and must not throw. Unless acks are manual, call `Consumer.finish` when the handler ends. */
  start(job: Job): void
  /** Called when the consumer stops. No more jobs are started after that. */
  onStop?(): void
}

/** Hands a consumer group's records to handlers, and runs the timer for lease extensions, time limits and shutdown. */
export class Consumer {
  readonly warnings: Warnings
  /** Resolves when the consumer has stopped and left the group, with the error that stopped it, if one did. */
  readonly ended: Promise<{ readonly error: unknown } | undefined>
  readonly #options: LinkOptions
  readonly #handlers: Handlers
  readonly #link: Link
  readonly #timer: ReturnType<typeof setInterval>
  /** The running jobs, keyed by the lease of their first record. */
  readonly #running = new Map<Lease, Job>()
  #resolveEnded: (() => void) | undefined
  /** The logic for ordered or queue mode. Undefined until the broker has reported the group's mode. */
  #mode: Mode | undefined
  /** When the event loop last ran a timer or read a frame. */
  #listenedAtMs = performance.now()
  #tickedAtMs = performance.now()
  #stalledAtMs = 0
  #stoppedAtMs: number | undefined
  #closeByMs = Infinity
  #failure: { readonly error: unknown } | undefined
  #isAdvancing = false
  #willAdvance = false
  #hasWarnedOfOutage = false
  #hasWarnedOfAcks = false

  constructor(options: LinkOptions, reachability: Reachability, handlers: Handlers) {
    this.#options = options
    this.#handlers = handlers
    this.warnings = new Warnings(reachability.warn, options)
    this.ended = new Promise((resolve) => (this.#resolveEnded = () => resolve(this.#failure)))
    this.#link = new Link(options, reachability, {
      onFrame: (frame, isCurrentAgain) => this.#receive(frame, isCurrentAgain),
      onDisconnected: () => this.#mode?.onDisconnected(performance.now()),
      onFailed: (error) => this.#fail(error),
    })
    // This timer also ends the wait for a batch to fill, so it ticks faster if `waitMs` is short.
    const tickMs = handlers.waitMs === 0 ? TICK_MS : Math.min(Math.max(handlers.waitMs / 2, 20), TICK_MS)
    this.#timer = setInterval(() => this.#onTimer(), tickMs)
    options.signal?.addEventListener('abort', this.#onAbort)
    if (options.signal?.aborted === true) this.stop()
  }

  get isStopping(): boolean {
    return this.#stoppedAtMs !== undefined
  }

  /** Acknowledges a job's records after its handler has returned. Skips aborted records, whose handler may have returned early. */
  complete(job: Job): void {
    for (const lease of job.leases) if (lease.isRunning) lease.checkOutputs()
    this.settle(job.leases, DONE, true)
  }

  /** Reports `outcome` for the records still in progress. A record whose transaction has not committed may get another outcome. */
  settle(leases: readonly Lease[], outcome: Outcome, hasEnded = false): void {
    this.#pulse()
    const running = leases.filter(({ isRunning }) => isRunning)
    const uncommitted = running.filter((lease) => lease.replacementOf(outcome) !== undefined)
    this.#report(
      running.filter((lease) => lease.replacementOf(outcome) === undefined),
      outcome,
      hasEnded,
    )
    for (const replacement of new Set(uncommitted.map((lease) => lease.replacementOf(outcome) as Outcome)))
      this.#report(
        uncommitted.filter((lease) => lease.replacementOf(outcome) === replacement),
        replacement,
      )
    if (uncommitted.length > 0 && outcome === DONE) this.warnings.uncommitted(uncommitted)
  }

  finish(job: Job): void {
    if (this.#running.delete(job.leases[0] as Lease)) this.#mode?.finish(job.leases)
    // Deferred, so that jobs that end together share one credit frame, and the next records arrive in one delivery.
    this.#advanceSoon()
  }

  /** Starts no more jobs. The running ones keep their leases. `ended` then has the failure, if one is given. */
  stop(failure?: { readonly error: unknown }): void {
    this.#failure ??= failure
    this.#stoppedAtMs ??= performance.now()
    this.#link.drain()
    this.#handlers.onStop?.()
    this.advance()
  }

  /** Stops without waiting for the running jobs. Their records get this outcome. */
  abandon(outcome: Outcome, why: string): void {
    this.stop()
    for (const job of this.#running.values()) this.#cut(job, outcome, why, 'stop')
  }

  /** Starts jobs for idle handlers or, if the consumer is stopping, continues the shutdown. */
  readonly advance = (): void => {
    // Guards against re-entry: a handler that is started below can call back synchronously.
    if (this.#isAdvancing) return
    this.#isAdvancing = true
    try {
      while (!this.isStopping && this.#startNext());
      if (this.isStopping) this.#windDown()
    } finally {
      this.#isAdvancing = false
    }
  }

  readonly #onAbort = (): void => this.stop()

  readonly #decide = (lease: Lease, outcome: Outcome): void => {
    if (outcome === DONE && lease.uncommitted !== undefined) this.settle([lease], DONE)
    else this.#report([lease], outcome)
    const job = this.#handlers.isManual ? this.#running.get(lease) : undefined
    if (job !== undefined) this.finish(job)
  }

  #report(leases: readonly Lease[], outcome: Outcome, hasEnded = false): void {
    const settled = leases.filter((lease) => lease.settle(outcome))
    if (settled.length > 0) this.#mode?.report(settled, performance.now(), hasEnded)
  }

  #startNext(): boolean {
    const mode = this.#mode
    const idleCount = this.#handlers.idleCount(this.#running.size)
    if (mode === undefined || idleCount <= 0 || this.#running.size >= JOBS_MAX) return false
    const nowMs = this.#pulse()
    // Start no job while frames may be waiting unread. Handlers that never wait for I/O would otherwise starve the socket.
    if (!this.#link.isCurrent || nowMs - this.#listenedAtMs > 2 * TICK_MS || this.isStopping) return false
    const leases = mode.take(nowMs - Math.min(this.#handlers.waitMs, this.#link.timeoutMs / 10))
    if (leases === undefined) {
      this.#link.request(mode.creditFor(idleCount))
      return false
    }
    const first = leases[0] as Lease
    const records = leases.map((lease) => lease.begin(this.#options.group, this.#link.topicId, this.#decide))
    // In queue mode, the time limit starts when the record arrived, because the broker counts it from the delivery.
    const job = { leases, records, sinceMs: first.delivery === undefined ? nowMs : first.receivedAtMs }
    this.#running.set(first, job)
    this.#handlers.start(job)
    return true
  }

  #receive(frame: ServerFrame, isCurrentAgain: boolean): void {
    if (frame.type === 'subscribed')
      this.#mode ??= new (frame.mode === 'queue' ? QueueMode : OrderedMode)(
        this.#link,
        this.warnings,
        this.#handlers,
      )
    else if (frame.type === 'end') return this.#end()
    else if (frame.type === 'reset') this.warnings.trimmed(frame.lost)
    this.#listenedAtMs = this.#pulse()
    this.#mode?.onFrame(frame, this.#listenedAtMs)
    if (isCurrentAgain) this.#mode?.onCurrent(this.#listenedAtMs)
    // Heartbeats also trigger the deadline check, because browsers throttle the timers of hidden pages, but not their sockets.
    if (frame.type === 'heartbeat') this.#checkDeadlines(this.#listenedAtMs)
    // Start handlers only after the frames that arrived with this one, whose leases need extending even if a handler blocks.
    this.#advanceSoon()
  }

  #advanceSoon(): void {
    if (this.#willAdvance) return
    this.#willAdvance = true
    queueMicrotask(() => {
      this.#willAdvance = false
      this.advance()
    })
  }

  #onTimer(): void {
    const nowMs = performance.now()
    this.#link.dropIfSilent(nowMs, Math.max(0, nowMs - this.#listenedAtMs - TICK_MS))
    this.#listenedAtMs = nowMs
    this.#tick(nowMs)
    this.#checkDeadlines(nowMs)
    this.advance()
  }

  /** Runs `#tick` if it is due, and returns the time. Called as handlers start and end, because they can starve the timer. */
  #pulse(): number {
    const nowMs = performance.now()
    if (nowMs - this.#tickedAtMs >= TICK_MS) this.#tick(nowMs)
    return nowMs
  }

  /** Keeps the leases alive. */
  #tick(nowMs: number): void {
    const stillMs = nowMs - this.#tickedAtMs
    this.#tickedAtMs = nowMs
    if (this.#mode === undefined) return
    if (stillMs >= this.#link.leaseMs / 3) {
      this.warnings.stalled(
        this.#leases().filter(({ isAborted }) => !isAborted),
        stillMs,
        this.#link.leaseMs,
      )
      this.#link.doubt()
    }
    // Note that this process was blocked, so that replies that are waiting unread are not mistaken for a broker outage.
    if (stillMs >= 5 * TICK_MS) this.#stalledAtMs = nowMs
    if (this.#running.size > 0) this.#link.showLife(nowMs)
    this.#mode.tick(nowMs)
  }

  #checkDeadlines(nowMs: number): void {
    const { timeoutMs } = this.#link
    const { stopTimeoutMs = Infinity } = this.#options
    for (const job of this.#running.values()) {
      if (nowMs >= job.sinceMs + timeoutMs) this.#timeOut(job, timeoutMs)
      else if (this.#handlers.isManual) this.#checkManual(job, nowMs)
    }
    if (nowMs >= (this.#stoppedAtMs ?? Infinity) + stopTimeoutMs && this.#running.size > 0) {
      const running = this.#leases().filter(({ isRunning }) => isRunning)
      if (running.length > 0) this.warnings.stopped(running, stopTimeoutMs)
      this.abandon(GIVEN_BACK, 'the consumer is stopping')
    }
    if (nowMs >= this.#closeByMs) {
      this.warnings.unconfirmed()
      return this.#end()
    }
    this.#warnOfWaits(nowMs)
  }

  #checkManual(job: Job, nowMs: number): void {
    const lease = job.leases[0] as Lease
    if (nowMs >= (lease.uncommitted?.endedAtMs ?? Infinity) + REPEAT_MS) this.settle([lease], DONE)
    if (!lease.isRunning) this.finish(job)
  }

  #warnOfWaits(nowMs: number): void {
    const oldest = this.#running.values().next().value
    const silentSinceMs = Math.max(
      this.#link.silentSinceMs ?? this.#mode?.waitingSinceMs ?? nowMs,
      this.#stalledAtMs,
    )
    const isOutage = nowMs - silentSinceMs >= OUTAGE_MS && !this.#link.isClosed
    if (isOutage && !this.#hasWarnedOfOutage && oldest !== undefined) this.warnings.outage(this.#leases())
    this.#hasWarnedOfOutage = isOutage && (this.#hasWarnedOfOutage || oldest !== undefined)
    const isWaiting = this.#handlers.isManual && this.#handlers.idleCount(this.#running.size) > 0
    if (
      isWaiting &&
      !this.#hasWarnedOfAcks &&
      oldest !== undefined &&
      nowMs - oldest.sinceMs >= this.#link.leaseMs
    ) {
      this.#hasWarnedOfAcks = true
      this.warnings.unacknowledged(this.#leases())
    }
  }

  #timeOut(job: Job, timeoutMs: number): void {
    const reason = `The handler exceeded the time limit of the group (timeoutMs: ${timeoutMs}).`
    const running = job.leases.filter(({ isRunning }) => isRunning)
    if (running.length > 0) this.warnings.failed(running, reason, false)
    this.#cut(job, failed({ reason }), 'its time limit has passed', 'timeout')
  }

  /** Ends a job, whether or not its handler reacts. */
  #cut(job: Job, outcome: Outcome, why: string, kind: LeaseLost['kind']): void {
    const running = job.leases.filter(({ isRunning }) => isRunning)
    this.settle(running, outcome)
    for (const lease of running) lease.abort(why, kind)
    this.finish(job)
  }

  /** Waits for the handlers, then until the acks are durable, and leaves the group. */
  #windDown(): void {
    const nowMs = performance.now()
    this.#mode?.releaseIdle(nowMs)
    if (this.#running.size > 0) return
    if (this.#mode === undefined || this.#link.isClosed) return this.#end()
    this.#closeByMs = Math.min(this.#closeByMs, nowMs + CLOSE_MS)
    if (this.#link.isCurrent && this.#mode.isFlushed) this.#link.leave()
  }

  #fail(error: Error): void {
    this.#link.close()
    for (const lease of this.#leases()) if (lease.isRunning) lease.abort('the subscription failed')
    this.stop({ error })
  }

  #end(): void {
    clearInterval(this.#timer)
    this.#options.signal?.removeEventListener('abort', this.#onAbort)
    this.#link.close()
    this.#resolveEnded?.()
  }

  #leases(): Lease[] {
    return [...this.#running.values()].flatMap(({ leases }) => leases)
  }
}
