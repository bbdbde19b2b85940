import { mapConcurrently } from '../../../base/collections.ts'
import { SynodError } from '../../../base/errors.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { sleep } from '../../../base/time/clock.ts'
import type { ConsumerGroup } from '../machine/state.ts'
import type { Coordinator } from './coordinator.ts'
import type { CoordinatorHost } from './leadership.ts'
import { CONCURRENT_CALLS_MAX } from '../consumed/log-ends.ts'

/** A group that keeps changing is checked this often. */
const CHECK_MS = 1_000
const SCAN_MS = 5_000
const SCAN_BYTES = 4 * 1024 * 1024
/** A background scan is followed by a pause of this many times its duration, because no caller's quota limits such scans. */
const PAUSE_FACTOR = 9

/**
 * Applies trims and gaps of the consumed logs to the groups that this broker coordinates, even if no worker or caller uses them. While
 * neither a group nor its log changes, no timer runs, except for groups with a selection.
 */
export class LogFollower {
  readonly #host: CoordinatorHost
  readonly #coordinators: () => readonly Coordinator[]
  /** The topics that may have lost records. */
  readonly #stale = new Set<string>()
  readonly #unchecked = new Map<ConsumerGroup, Coordinator>()
  readonly #unscanned = new Map<ConsumerGroup, Coordinator>()
  readonly #refreshing: BackgroundTask
  readonly #checking: BackgroundTask
  readonly #scanning: BackgroundTask

  constructor(host: CoordinatorHost, coordinators: () => readonly Coordinator[]) {
    this.#host = host
    this.#coordinators = coordinators
    const spec = { subject: () => "The check of the groups' logs", pauseMs: { min: CHECK_MS, max: SCAN_MS } }
    this.#refreshing = host.tasks.add({ ...spec, run: () => this.#refresh() })
    this.#checking = host.tasks.add({ ...spec, run: () => this.#check() })
    this.#scanning = host.tasks.add({ ...spec, run: () => this.#scan() })
  }

  /** Call it for each new coordinator. */
  follow(coordinator: Coordinator): void {
    coordinator.leadership.events.on('changed', (group) => this.#add(group, coordinator, CHECK_MS))
    this.removed(coordinator.leadership.machine.topicIds())
  }

  /** Schedules a check of the groups of these topics (default: all), because records may have been removed from their logs. */
  removed(
    topicIds: Iterable<string> = this.#coordinators().flatMap(({ leadership }) => [
      ...leadership.machine.topicIds(),
    ]),
  ): void {
    for (const id of topicIds) this.#stale.add(id)
    if (this.#stale.size > 0) this.#refreshing.wake(0)
  }

  stop(): void {
    for (const task of [this.#refreshing, this.#checking, this.#scanning]) task.stop()
  }

  #add(group: ConsumerGroup, coordinator: Coordinator, delayMs: number): void {
    if (delayMs > 0 && this.#unchecked.get(group) === coordinator) return
    this.#unchecked.set(group, coordinator)
    this.#checking.wake(delayMs)
  }

  async #refresh(): Promise<void> {
    const { ends, topics } = this.#host
    const groupsOf = (id: string) =>
      this.#coordinators().flatMap((each) =>
        Array.from(each.leadership.machine.groups(id), (group) => ({ group, each })),
      )
    const topicIds = [...this.#stale]
    this.#stale.clear()
    let hasFailed = false
    await mapConcurrently(topicIds, CONCURRENT_CALLS_MAX, async (id) => {
      if (groupsOf(id).length === 0) return
      const ranges = ends.of(id)
      await ranges.refresh()
      for (const { group, each } of groupsOf(id)) this.#add(group, each, 0)
      if (topics.byId(id)?.partitions.some(({ partition }) => ranges.of(partition) === undefined) !== true)
        return
      this.#stale.add(id)
      hasFailed = true
    })
    if (hasFailed) throw new SynodError('no-leader', 'A partition has no current replica.')
  }

  #check(): undefined {
    for (const [group, coordinator] of this.#unchecked) {
      this.#unchecked.delete(group)
      coordinator.removals.check(group)
      this.#unscanned.set(group, coordinator)
    }
    this.#scanning.wake(SCAN_MS - CHECK_MS)
  }

  /** Advances each group's positions past gaps. Otherwise a group without workers would count those offsets as lost after a trim. */
  async #scan(): Promise<void> {
    const { clock, ends } = this.#host
    let isBehind = false
    for (const [group, { leadership, lookahead }] of [...this.#unscanned]) {
      const isGone = group.isDeleted || leadership.signal.aborted
      if (isGone || group.selection === undefined) this.#unscanned.delete(group)
      if (isGone) continue
      await ends.of(group.topicId).refreshIfStale()
      if (!lookahead.isNeeded(group)) continue
      const startedAtMs = clock.nowMs()
      const byteCount = await lookahead.catchUp(group, SCAN_BYTES)
      isBehind ||= byteCount >= SCAN_BYTES
      if (byteCount > 0) await sleep(clock, PAUSE_FACTOR * (clock.nowMs() - startedAtMs))
    }
    if (this.#unscanned.size > 0) this.#scanning.wake(isBehind ? 0 : SCAN_MS)
  }
}
