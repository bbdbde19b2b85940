import type { Conditions } from '../../base/observability/conditions.ts'
import type { LogStore } from '../../replication/storage/log-store.ts'
import type { Clock } from '../../base/time/clock.ts'
import { Ticker } from '../../base/time/ticker.ts'

const INTERVAL_MS = 2_000

interface Parts {
  readonly store: Pick<LogStore, 'space'>
  readonly clock: Pick<Clock, 'later'>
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

  /** Keeps the previous values if the query fails. A write that then fails stops the broker anyway. */
  async #check(): Promise<void> {
    const { store, fullDisk, conditions } = this.#parts
    try {
      const space = await store.space()
      this.freeBytes = space.freeBytes
      this.sizeBytes = space.sizeBytes
      this.isFull = space.full
      conditions.end('disk-space-unknown')
      if (!this.#ticker.isStopped) fullDisk.update(space.full)
    } catch (error) {
      conditions.set('disk-space-unknown', `Cannot read the free disk space (${String(error)}).`)
    }
  }
}
