import { groupBy } from '../../../base/collections.ts'
import { Waiters } from '../../../base/time/waiters.ts'
import type { Clock } from '../../../base/time/clock.ts'
import type { BrokerId } from '../../../base/ids.ts'
import type { PartitionPlacement, Topic } from '../../../base/topic.ts'
import { sharedRun } from '../../../base/time/shared-run.ts'
import type { HeldBack } from '../../log/port/transaction.ts'
import type { LogRange } from '../machine/commands.ts'
import type { RangeSources, ReplicaRange } from './range-sources.ts'

const WATCH_MS = 10_000
/** The pause before the next long poll for new records, if the last one returned early without any. */
const RETRY_MS = 200
/** Cached log ranges are refreshed at this age. That matters while workers have a backlog, as no long poll updates them then. */
const STALE_MS = 500

type Placements = readonly PartitionPlacement[]

/** The latest removal of records from a log that this broker has noticed. Each removal gets a new object, so compare by identity. */
export interface Compaction {
  /** The sum of the local and the remote replica's `compactionSlot`. It changes when either compacts, as reads may go to either. */
  readonly slots: number
  /** The end of the log when the removal was noticed. All removed records are below this offset. */
  readonly gapsBelow: number
}

/** Where the logs of one topic start and end, as far as this broker knows. An end is never beyond the true one. */
export class TopicRanges {
  /** Whether any log had gaps when its range was last looked up. */
  hasGaps = false
  readonly #topic: () => Topic | undefined
  readonly #sources: RangeSources
  readonly #clock: Clock
  /** By partition. Undefined if no replica has replied. */
  readonly #reported: (ReplicaRange | undefined)[] = []
  readonly #compactions = new Map<number, Compaction>()
  /** By partition, the offset after the last gap that a transaction left. Below it, a group must read the log to learn which records exist. */
  readonly #appendedGaps: number[] = []
  readonly #listeners = new Set<() => void>()
  readonly #watches = new Map<AbortController, Placements>()
  readonly #pauses = new Waiters<void>()
  #refreshedAtMs = -Infinity

  constructor(topic: () => Topic | undefined, sources: RangeSources, clock: Clock) {
    this.#topic = topic
    this.#sources = sources
    this.#clock = clock
  }

  /** The ranges of all partitions with a reachable replica. They may come from a lagging one, which suffices for leases and trims. */
  known(): LogRange[] {
    return this.#placements.map((placement) => this.#rangeOf(placement)).filter((log) => log !== undefined)
  }

  /** A partition's range, accurate enough to compute the lag. Undefined unless an up-to-date replica is known to be reachable. */
  of(partition: number): LogRange | undefined {
    const placement = this.#placements[partition]
    if (placement === undefined) return undefined
    const reported = this.#reported[partition]
    const isWhole = reported !== undefined && reported.isPartial !== true
    return isWhole || this.#sources.local(placement.group)?.isCurrent ? this.#rangeOf(placement) : undefined
  }

  /** Describes the records at the end of the partition that readers cannot see yet because a transaction is open, if there are any. */
  heldBack(partition: number): HeldBack | undefined {
    const placement = this.#placements[partition]
    const local = placement && this.#sources.local(placement.group)
    const held = [this.#reported[partition]?.heldBack, local?.heldBack].filter((each) => each !== undefined)
    // Ignore reports that do not match the known log end: a lagging replica may name a transaction that has already ended.
    return held
      .filter(({ offset }) => offset === this.of(partition)?.end)
      .sort((a, b) => b.count - a.count)[0]
  }

  /** Undefined if the log had no gaps when its range was last looked up. */
  compactionOf(partition: number): Compaction | undefined {
    return this.#compactions.get(partition)
  }

  /** From this offset on, the known part of the log has no gaps. */
  gapsBelow(partition: number): number {
    return Math.max(this.#compactions.get(partition)?.gapsBelow ?? 0, this.#appendedGaps[partition] ?? 0)
  }

  /** Asks the leaders, so that `known` includes the records that were acknowledged before the call. */
  readonly refresh = sharedRun(async () => {
    const asked = await this.#askAll(this.#placements, 'freshest')
    // Ask again where the first request missed the leader. A broker without a replica learns the leader only from that reply.
    const misdirected = [...asked].flatMap(([broker, placements]) =>
      placements.filter((placement) => this.#sourceOf(placement, 'freshest') !== broker),
    )
    await this.#askAll(misdirected, 'freshest')
  })

  /** Refreshes ranges older than `STALE_MS`. It asks other brokers only about partitions without an up-to-date local replica. */
  async refreshIfStale(): Promise<void> {
    if (this.#clock.nowMs() - this.#refreshedAtMs >= STALE_MS) await this.#askAll(this.#placements, 'nearest')
  }

  /** Calls the listener when a log may have grown. The listener must then call `watch` again, or `unwatch`. */
  watch(listener: () => void): void {
    this.#listeners.add(listener)
    this.#startWatches()
  }

  unwatch(listener: () => void): void {
    if (!this.#listeners.delete(listener) || this.#listeners.size > 0) return
    for (const abort of this.#watches.keys()) abort.abort(null)
    this.#watches.clear()
  }

  /** Drops what the replicas have reported. */
  forgetEnds(): void {
    this.#reported.length = 0
    this.#refreshedAtMs = -Infinity
    // Cancel the running long polls, because they wait for a log to grow past its former end.
    for (const abort of this.#watches.keys()) abort.abort(null)
    this.#watches.clear()
    this.#notify()
  }

  get #placements(): Placements {
    return this.#topic()?.partitions ?? []
  }

  #rangeOf({ partition, group: log }: PartitionPlacement): LogRange | undefined {
    const local = this.#sources.local(log)
    const reported = this.#reported[partition]
    if (local === undefined && reported === undefined) return undefined
    const start = Math.max(local?.logStart ?? 0, reported?.start ?? 0)
    const end = Math.max(start, local?.highWatermark ?? 0, reported?.end ?? 0)
    const slots = (local?.compactionSlot ?? 0) + (reported?.compactionSlot ?? 0)
    if (slots > 0 && slots !== this.#compactions.get(partition)?.slots) {
      this.#compactions.set(partition, { slots, gapsBelow: end })
      this.hasGaps = true
    }
    const gapsBelow = Math.max(local?.gapsBelow ?? 0, reported?.gapsBelow ?? 0)
    if (gapsBelow > (this.#appendedGaps[partition] ?? 0)) {
      this.#appendedGaps[partition] = gapsBelow
      this.hasGaps = true
    }
    return { partition, start, end }
  }

  #sourceOf(placement: PartitionPlacement, choice: 'nearest' | 'freshest'): BrokerId | undefined {
    return this.#sources[choice](placement, this.#reported[placement.partition]?.leader)
  }

  #bySource(placements: Placements, choice: 'nearest' | 'freshest') {
    return groupBy(placements, (placement) => this.#sourceOf(placement, choice))
  }

  async #askAll(placements: Placements, choice: 'nearest' | 'freshest') {
    this.#refreshedAtMs = this.#clock.nowMs()
    const bySource = this.#bySource(placements, choice)
    const grown = await Promise.all([...bySource].map(([broker, own]) => this.#ask(broker, own)))
    if (grown.includes(true)) this.#notify()
    return bySource
  }

  /** Resolves with true if a log has grown. With `watch`, the request waits for that. */
  async #ask(
    broker: BrokerId | undefined,
    placements: Placements,
    watch?: AbortController,
  ): Promise<boolean> {
    const endOf = (placement: PartitionPlacement) => this.#rangeOf(placement)?.end ?? -1
    const known = placements.map((placement) => [placement.group, endOf(placement)] as const)
    const request = { known, waitMs: watch === undefined ? 0 : WATCH_MS }
    const replies = broker === undefined ? [] : await this.#sources.ask(broker, request, watch)
    if (watch?.signal.aborted) return false
    for (const [index, { partition }] of placements.entries()) {
      const reply = replies[index] ?? undefined
      const { start = 0, end = 0, gapsBelow = 0 } = this.#reported[partition] ?? {}
      this.#reported[partition] = reply && {
        start: Math.max(start, reply.start),
        end: Math.max(end, reply.end),
        leader: reply.leader,
        isPartial: reply.isPartial,
        compactionSlot: reply.compactionSlot,
        heldBack: reply.heldBack,
        gapsBelow: Math.max(gapsBelow, reply.gapsBelow ?? 0),
      }
    }
    return placements.some((placement, index) => endOf(placement) > known[index]![1])
  }

  #startWatches(): void {
    let watchedCount = 0
    for (const { length } of this.#watches.values()) watchedCount += length
    if (watchedCount >= this.#placements.length) return
    const watched = new Set([...this.#watches.values()].flat().map(({ partition }) => partition))
    const missing = this.#placements.filter(({ partition }) => !watched.has(partition))
    for (const [broker, placements] of this.#bySource(missing, 'nearest'))
      void this.#watch(broker, placements)
  }

  /** Runs one long poll for new records, then notifies the listeners. They start the next poll if they are still waiting. */
  async #watch(broker: BrokerId | undefined, placements: Placements): Promise<void> {
    const abort = new AbortController()
    this.#watches.set(abort, placements)
    const retryAtMs = this.#clock.nowMs() + RETRY_MS
    const hasGrown = await this.#ask(broker, placements, abort)
    const pauseMs = hasGrown ? 0 : retryAtMs - this.#clock.nowMs()
    if (pauseMs > 0) await this.#pauses.next(undefined, pauseMs, this.#clock, abort.signal)
    if (this.#watches.delete(abort)) this.#notify()
  }

  #notify(): void {
    for (const listener of this.#listeners) listener()
  }
}
