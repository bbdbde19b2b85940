import { ignoreExpected, SynodError } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import type { BackgroundTask } from '../../base/time/background-task.ts'
import { sleep } from '../../base/time/clock.ts'
import type { Node } from '../../replication/node.ts'
import { clocksDisagree } from './due-times.ts'
import { dropSchedules, fire, FIRING_COUNT_MAX, SCHEDULE_CHANGED, type FiringParts } from './firing.ts'

/** The longest wait between checks, because the agreed time can jump and topics can be deleted. */
const CHECK_MS = 1_000
const RETRY_MS = { min: 50, max: 2_000 }
/** How many topics fire at once. Failed topics have a separate limit of this size, so they cannot keep the others waiting. */
const TOPICS_AT_ONCE = 16
/** Batches of due records grow by this factor per success. After a failure they restart at 1, as aborted records waste log space. */
const GROWTH = 8

export interface SchedulerParts extends FiringParts {
  readonly node: Pick<Node, 'clock' | 'time' | 'metadata' | 'tasks'>
  readonly catchUp: () => Promise<void>
  readonly appended: (latenessMs: number) => void
}

/** The background task that appends one topic's due records, and its current batch size. */
interface Firing {
  readonly task: BackgroundTask
  countMax: number
}

/** Decides when the leader of a shard fires the schedules of each topic. A topic has one attempt at a time, which keeps its order. */
export class Scheduler {
  readonly #parts: SchedulerParts
  readonly #planning: BackgroundTask
  readonly #watching: BackgroundTask
  readonly #firings = new Map<GroupId, Firing>()
  #isLoaded = false
  /** When held schedules were last released, by the monotonic clock. */
  #releasedAtMs = -Infinity

  constructor(parts: SchedulerParts) {
    this.#parts = parts
    this.#planning = parts.node.tasks.add({
      subject: () => 'The loading of schedules',
      run: () => (this.#isLoaded ? this.#startAttempts() : this.#load()),
      pauseMs: RETRY_MS,
    })
    this.#watching = parts.node.tasks.add({
      subject: () => 'The reading of new schedules',
      run: async () => {
        if (await parts.shard.followUnseen()) this.wake()
      },
    })
    this.wake()
  }

  /** Call it after the table has changed. */
  wake(): void {
    this.#planning.wake()
  }

  /** Checks the shard's log for records that this leader has not read, such as a former leader's delayed write. Call it regularly. */
  checkLog(): void {
    if (this.#isLoaded) this.#watching.wake()
  }

  stop(): void {
    this.#planning.stop()
    this.#watching.stop()
    for (const topic of this.#firings.keys()) this.#endFiring(topic)
  }

  /** Why the topic's due schedules are delayed. Rate limits are reported only with `withLimits`, as they are no cluster fault. */
  problemOf(topic: GroupId, { withLimits = false } = {}): string | undefined {
    const failure = this.#failureOf(topic)
    if (failure !== undefined) return failure
    let limited: string | undefined
    for (const { problem, isStopped } of this.#parts.shard.table.holds(topic)) {
      if (isStopped) return `forbidden: A schedule is stopped. ${problem}`
      limited ??= problem
    }
    return withLimits && limited !== undefined ? `rate-limited: A schedule is late. ${limited}` : undefined
  }

  #failureOf(topic: GroupId): string | undefined {
    const { earliestMs, latestMs, nowMs } = this.#parts.node.time.agreed()
    const dueMs = this.#parts.shard.table.nextDueMs(topic)
    if (dueMs <= earliestMs) return problemText(this.#firings.get(topic)?.task.error)
    return nowMs === undefined && dueMs < latestMs ? problemText(clocksDisagree()) : undefined
  }

  async #load(): Promise<void> {
    const { shard, transactions, holder } = this.#parts
    // Abort the previous leader's open transactions, which would otherwise block their topics' readers until they time out.
    await transactions.abortAll(holder)
    await shard.refresh()
    this.#isLoaded = true
    this.wake()
  }

  #startAttempts(): undefined {
    const { shard, node } = this.#parts
    const { earliestMs } = node.time.agreed()
    shard.table.forgetOldEnds(node.clock.nowMs())
    this.#releaseHeld()
    const ready = new Map<GroupId, number>()
    let waitMs = Infinity
    for (const topic of shard.table.topics()) {
      waitMs = Math.min(waitMs, CHECK_MS)
      if (this.#firings.get(topic)?.task.isBusy === true || shard.table.pendingCount(topic) === 0) continue
      const dueInMs =
        node.metadata.groupStatus(topic) === 'deleted' ? 0 : shard.table.nextDueMs(topic) - earliestMs
      if (dueInMs > 0) waitMs = Math.min(waitMs, Math.ceil(dueInMs))
      else ready.set(topic, dueInMs)
    }
    for (const [topic, { task }] of this.#firings)
      if (!task.isBusy && !ready.has(topic)) this.#endFiring(topic)
    this.#planning.wake(waitMs)
    const running = { failed: 0, healthy: 0 }
    const kindOf = (task: BackgroundTask | undefined) => (task?.error === undefined ? 'healthy' : 'failed')
    for (const { task } of this.#firings.values()) if (task.isRunning) running[kindOf(task)]++
    for (const [topic] of [...ready].sort(([, a], [, b]) => a - b))
      if (running[kindOf(this.#firings.get(topic)?.task)]++ < TOPICS_AT_ONCE)
        this.#firingOf(topic).task.wake()
  }

  /** Rechecks schedules blocked by rights or rate limits, at most twice a second. Unused rate accrues meanwhile, so none is wasted. */
  #releaseHeld(): void {
    const { shard, node, owners } = this.#parts
    if (node.clock.nowMs() - this.#releasedAtMs < CHECK_MS / 2) return
    this.#releasedAtMs = node.clock.nowMs()
    for (const group of shard.table.topics()) {
      const topic = node.metadata.partition(group)?.topic
      if (topic !== undefined) owners.release(shard.table, topic)
    }
  }

  #firingOf(topic: GroupId): Firing {
    const { tasks, metadata } = this.#parts.node
    const firing: Firing = this.#firings.get(topic) ?? {
      countMax: FIRING_COUNT_MAX,
      task: tasks.add({
        subject: () => `The firing of the schedules of topic '${metadata.partition(topic)?.topic.name}'`,
        run: () => this.#attempt(topic, firing),
        pauseMs: RETRY_MS,
        onFree: () => this.wake(),
        reportsWaiting: true,
      }),
    }
    this.#firings.set(topic, firing)
    return firing
  }

  #endFiring(topic: GroupId): void {
    this.#firings.get(topic)!.task.stop()
    this.#firings.delete(topic)
  }

  async #attempt(topic: GroupId, firing: Firing): Promise<void> {
    const { shard, node } = this.#parts
    try {
      await this.#fire(topic, firing)
      firing.countMax = Math.min(FIRING_COUNT_MAX, GROWTH * firing.countMax)
    } catch (error) {
      firing.countMax = 1
      // Reread the shard's log, because the transaction may have committed despite the error.
      await shard.refresh().catch(ignoreExpected)
      if (error === SCHEDULE_CHANGED) return sleep(node.clock, RETRY_MS.min)
      // Wake the planner, so that another topic can fire while this one backs off.
      this.#planning.wake(0)
      throw error
    }
  }

  async #fire(group: GroupId, { countMax, task }: Firing): Promise<void> {
    const { shard, node, catchUp, appended } = this.#parts
    const nowMs = node.time.agreed().earliestMs
    if (node.metadata.groupStatus(group) === 'unknown') await catchUp()
    const topic = node.metadata.partition(group)?.topic
    if (topic === undefined) return dropSchedules(shard, group)
    const dueTimes = await fire(this.#parts, {
      topic,
      nowMs,
      countMax,
      isRetry: task.error !== undefined,
    })
    const { earliestMs } = node.time.agreed()
    for (const dueMs of dueTimes) appended(Math.max(0, earliestMs - dueMs))
  }
}

function problemText(error: unknown): string | undefined {
  if (error instanceof SynodError) return `${error.code}: ${error.message}`
  return error === undefined ? undefined : 'internal: The broker has logged an internal error.'
}
