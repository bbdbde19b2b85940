import { ignoreExpected, SynodError } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import { sleep } from '../../base/time/clock.ts'
import { Ticker } from '../../base/time/ticker.ts'
import type { Node } from '../../replication/node.ts'
import { clocksDisagree } from './due-times.ts'
import { dropSchedules, fire, FIRING_COUNT_MAX, SCHEDULE_CHANGED, type FiringParts } from './firing.ts'

/** The agreed time can jump, and topics can be deleted, so no wait is longer. */
const CHECK_MS = 1_000
const RETRY_MS = { min: 50, max: 2_000 }
/** Topics that have failed have as many places again, so they cannot keep the others waiting. */
const TOPICS_AT_ONCE = 16
/** After a failure, one record goes first. Each aborted record would stay in its topic's log. */
const GROWTH = 8

export interface SchedulerParts extends FiringParts {
  readonly node: Pick<Node, 'clock' | 'time' | 'metadata' | 'fatal'>
  readonly catchUp: () => Promise<void>
  readonly appended: (latenessMs: number) => void
}

/** A topic whose last attempts did not all succeed. */
interface Backoff {
  readonly countMax: number
  /** Undefined unless the last one failed. */
  readonly problem?: string
  readonly pauseMs: number
  /** Monotonic. */
  readonly retryAtMs: number
}

/** Decides when the leader of a shard fires the schedules of each topic. A topic has one attempt at a time, which keeps its order. */
export class Scheduler {
  readonly #parts: SchedulerParts
  readonly #ticker: Ticker
  readonly #running = new Set<GroupId>()
  readonly #backoffs = new Map<GroupId, Backoff>()
  #isLoaded = false

  constructor(parts: SchedulerParts) {
    const { clock, fatal } = parts.node
    this.#parts = parts
    this.#ticker = new Ticker(clock, Infinity, () => this.#startAttempts())
    this.#load().catch(fatal)
  }

  /** Call it after the table has changed. */
  wake(): void {
    if (this.#isLoaded) this.#ticker.runNow()
  }

  stop(): void {
    this.#ticker.stop()
  }

  /** Why due schedules of the topic wait. */
  problemOf(topic: GroupId): string | undefined {
    const { earliestMs, latestMs, nowMs } = this.#parts.node.time.agreed()
    const dueMs = this.#parts.shard.table.nextDueMs(topic)
    if (dueMs <= earliestMs) return this.#backoffs.get(topic)?.problem
    return nowMs === undefined && dueMs < latestMs ? problemText(clocksDisagree()) : undefined
  }

  async #load(): Promise<void> {
    const { shard, transactions, holder, node } = this.#parts
    // What the previous leader left open would block the readers of its topics until its timeout.
    await transactions.abortAll(holder)
    while (!this.#isLoaded && !this.#ticker.isStopped)
      await shard.refresh().then(
        () => (this.#isLoaded = true),
        (error: unknown) => ignoreExpected(error) ?? sleep(node.clock, RETRY_MS.min),
      )
    this.wake()
  }

  #startAttempts(): void {
    const { shard, node } = this.#parts
    const [{ earliestMs }, monotonicMs] = [node.time.agreed(), node.clock.nowMs()]
    shard.table.forgetOldEnds(monotonicMs)
    for (const topic of this.#backoffs.keys())
      if (shard.table.pendingCount(topic) === 0) this.#backoffs.delete(topic)
    const ready: (readonly [topic: GroupId, sinceMs: number])[] = []
    let waitMs = Infinity
    for (const topic of shard.table.topics()) {
      waitMs = Math.min(waitMs, CHECK_MS)
      if (this.#running.has(topic) || shard.table.pendingCount(topic) === 0) continue
      const dueInMs =
        node.metadata.groupStatus(topic) === 'deleted' ? 0 : shard.table.nextDueMs(topic) - earliestMs
      const retryAtMs = this.#backoffs.get(topic)?.retryAtMs ?? -Infinity
      const inMs = Math.max(dueInMs, retryAtMs - monotonicMs)
      if (inMs > 0) waitMs = Math.min(waitMs, Math.ceil(inMs))
      else ready.push([topic, inMs])
    }
    this.#ticker.intervalMs = waitMs
    const hasFailed = (topic: GroupId) => this.#backoffs.get(topic)?.problem !== undefined
    for (const [topic] of ready.sort(([, a], [, b]) => a - b)) {
      const rivals = [...this.#running].filter((other) => hasFailed(other) === hasFailed(topic))
      if (rivals.length < TOPICS_AT_ONCE) this.#attempt(topic, earliestMs).catch(node.fatal)
    }
  }

  async #attempt(topic: GroupId, nowMs: number): Promise<void> {
    const { shard, node } = this.#parts
    const backoff = this.#backoffs.get(topic)
    this.#running.add(topic)
    try {
      await this.#fire(topic, nowMs, backoff)
      const countMax = GROWTH * (backoff?.countMax ?? Infinity)
      if (countMax >= FIRING_COUNT_MAX) this.#backoffs.delete(topic)
      else this.#backoffs.set(topic, { countMax, pauseMs: 0, retryAtMs: node.clock.nowMs() })
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      // The transaction may have committed.
      await shard.refresh().catch(ignoreExpected)
      const isFault = error !== SCHEDULE_CHANGED
      const pauseMs = Math.min(RETRY_MS.max, isFault && backoff?.pauseMs ? 2 * backoff.pauseMs : RETRY_MS.min)
      const retry = { countMax: 1, pauseMs, retryAtMs: node.clock.nowMs() + pauseMs }
      this.#backoffs.set(topic, isFault ? { ...retry, problem: problemText(error) } : retry)
    }
    this.#running.delete(topic)
    this.wake()
  }

  async #fire(group: GroupId, nowMs: number, backoff: Backoff | undefined): Promise<void> {
    const { shard, node, catchUp, appended } = this.#parts
    if (node.metadata.groupStatus(group) === 'unknown') await catchUp()
    const topic = node.metadata.partition(group)?.topic
    if (topic === undefined) return dropSchedules(shard, group)
    const countMax = backoff?.countMax ?? FIRING_COUNT_MAX
    const dueTimes = await fire(this.#parts, {
      topic,
      nowMs,
      countMax,
      isRetry: backoff?.problem !== undefined,
    })
    const { earliestMs } = node.time.agreed()
    for (const dueMs of dueTimes) appended(Math.max(0, earliestMs - dueMs))
  }
}

function problemText({ code, message }: SynodError): string {
  return `${code}: ${message}`
}
