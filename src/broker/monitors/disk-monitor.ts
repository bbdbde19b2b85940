import type { Conditions } from '../../base/observability/conditions.ts'
import type { DiskReservations } from '../../replication/routing/disk-reservations.ts'
import type { LogStore } from '../../replication/storage/log-store.ts'
import type { Clock } from '../../base/time/clock.ts'
import { Ticker } from '../../base/time/ticker.ts'
import { handOverAll, type HandOverParts } from '../membership/hand-over.ts'

const INTERVAL_MS = 2_000

interface Parts {
  readonly store: Pick<LogStore, 'space'>
  readonly clock: Pick<Clock, 'later'>
  readonly reservations: Pick<DiskReservations, 'isNeeded'>
  readonly fullDisk: { update(isFull: boolean): void }
  readonly conditions: Conditions
}

/** Polls the free disk space, so that the broker can reject writes before the disk does. */
export class DiskMonitor {
  readonly #ticker: Ticker
  readonly #parts: Parts
  freeBytes: number | undefined
  sizeBytes: number | undefined
  isFull = false

  constructor(parts: Parts) {
    this.#ticker = new Ticker(parts.clock, INTERVAL_MS, () => this.#check())
    this.#parts = parts
  }

  async start(): Promise<void> {
    await this.#check()
    this.#ticker.start()
  }

  stop(): void {
    this.#ticker.stop()
  }

  /** Reads the free disk space. If that fails, the previous values are kept; a write that then fails stops the broker anyway. */
  async #check(): Promise<void> {
    const { store, reservations, fullDisk, conditions } = this.#parts
    try {
      const space = await store.space()
      this.freeBytes = space.freeBytes
      this.sizeBytes = space.sizeBytes
      this.isFull = space.full || reservations.isNeeded(space)
      conditions.end('disk-space-unknown')
      if (!this.#ticker.isStopped) fullDisk.update(this.isFull)
    } catch (error) {
      conditions.set('disk-space-unknown', `Cannot read the free disk space (${String(error)}).`)
    }
  }
}

/** How often leadership transfers are retried while the disk is full. This broker may be elected again, or a follower may catch up. */
const RETRY_MS = 500
/** How long a nearly full disk still accepts writes while leaderships are transferred. These writes fit into the reserved space. */
const GRACE_MS = 2_000

interface FullDiskParts extends HandOverParts {
  readonly conditions: Conditions
  fatal(error: unknown): void
}

/**
 * While the disk is nearly full, the broker announces that in its heartbeats, transfers its leaderships
 * (docs/explanation/protocol-leaders.md#leader-transfer), and rejects writes to the partitions that it still leads. It keeps voting;
 * the remaining space is reserved for that.
 */
export class FullDisk {
  readonly #ticker: Ticker
  readonly #parts: FullDiskParts
  #isFull = false
  #graceEndsAtMs = 0

  constructor(parts: FullDiskParts) {
    this.#ticker = new Ticker(parts.loop.clock, RETRY_MS, () => this.#handOver(), parts.fatal)
    this.#parts = parts
  }

  stop(): void {
    this.#ticker.stop()
  }

  get refusesWrites(): boolean {
    return this.#isFull && this.#parts.loop.clock.nowMs() >= this.#graceEndsAtMs
  }

  update(isFull: boolean): void {
    const { heartbeats, loop, conditions } = this.#parts
    if (isFull === this.#isFull || this.#ticker.isStopped) return
    this.#isFull = isFull
    this.#graceEndsAtMs = loop.clock.nowMs() + GRACE_MS
    heartbeats.setFull(isFull)
    if (!isFull) return conditions.end('disk-full')
    conditions.set(
      'disk-full',
      'The disk is nearly full. Transferring leaderships; partitions without another leader reject writes.',
    )
    this.#ticker.runNow()
  }

  async #handOver(): Promise<void> {
    this.#ticker.intervalMs = this.#isFull ? RETRY_MS : Infinity
    if (!this.#isFull) return
    await handOverAll(this.#parts)
    this.#graceEndsAtMs = -Infinity
  }
}
