import type { GroupId } from '../../types/ids.ts'
import { isDamaged } from '../read/entry-reader.ts'
import { firstSlotOf } from '../group-log.ts'
import { groupOf, type GroupIncarnations } from './group-incarnations.ts'
import type { LogIndex } from '../index/log-index.ts'
import type { ScrubResult } from '../log-store.ts'
import { TrimmedSlotError } from '../storage-errors.ts'
import type { StoreReader } from '../read/store-reader.ts'

/** Bytes read between two pauses. */
const PAGE_BYTES = 512 * 1024
/** Approximate cost of reading an entry, excluding its body. */
const ENTRY_BYTES = 64
/** The disk is busy when a write has waited so long; a page waits until it is not, but at most so many times. */
const BUSY_MS = 50
const BUSY_RESTS_MAX = 20

export interface ScrubOptions {
  readonly index: LogIndex
  readonly reader: StoreReader
  readonly lives: GroupIncarnations
  /** Age of the oldest write that waits for its sync. */
  readonly oldestPendingMs: () => number
  readonly schedule: (run: () => void, delayMs: number) => void
}

/**
 * Reads all live journal data, to find corruption while other replicas still have a good copy
 * (docs/protocol.md#repair). It iterates over groups instead of journal keys, so it also detects missing records and
 * skips superseded ones. Reads bypass LevelDB's cache, are rate-limited, and yield to writes.
 */
export class Scrub {
  readonly #options: ScrubOptions
  #running: Promise<ScrubResult> | undefined
  #isStopped = false
  #endRest: () => void = () => {}

  constructor(options: ScrubOptions) {
    this.#options = options
  }

  /** Runs one pass. Concurrent callers share the pass in progress. */
  run(bytesPerSecondMax: number): Promise<ScrubResult> {
    this.#running ??= this.#run(bytesPerSecondMax).finally(() => (this.#running = undefined))
    return this.#running
  }

  /** Resolves when the current page is finished. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#endRest()
    // The caller of `run` receives the error.
    await this.#running?.catch(() => {})
  }

  async #run(bytesPerSecondMax: number): Promise<ScrubResult> {
    const result = { entryCount: 0, bytes: 0, damagedCount: 0, damagedPartCount: 0 }
    let unpaidBytes = 0
    for (const group of this.#options.index.groups.keys()) {
      for await (const page of this.#pages(group)) {
        result.entryCount += page.entryCount
        result.bytes += page.bytes
        result.damagedCount += page.damagedCount
        result.damagedPartCount += page.damagedPartCount
        unpaidBytes += page.bytes
        if (unpaidBytes < PAGE_BYTES) continue
        await this.#rest((unpaidBytes / bytesPerSecondMax) * 1_000)
        await this.#waitForCalm()
        unpaidBytes = 0
      }
    }
    return result
  }

  /** Stops if the group is deleted during the pass. Continues at the new log start if it is trimmed. */
  async *#pages(number: GroupId): AsyncGenerator<ScrubResult> {
    const { index, reader } = this.#options
    const group = groupOf(number)
    let from = 0
    for (;;) {
      const log = index.groups.get(number)
      if (log === undefined || this.#isGone(number) || this.#isStopped) return
      from = Math.max(from, firstSlotOf(log))
      if (from > log.lastSlot) break
      const slots = await this.#unlessGone(
        number,
        reader.readSlots(group, { from, to: log.lastSlot, bytesMax: PAGE_BYTES }),
      )
      if (slots === undefined) continue
      let bytes = slots.length * ENTRY_BYTES
      for (const slot of slots) if (!isDamaged(slot)) bytes += slot.body.length
      from += slots.length
      yield {
        entryCount: slots.length,
        bytes,
        damagedCount: slots.filter(isDamaged).length,
        damagedPartCount: 0,
      }
    }
    const isStateHeld = await this.#unlessGone(number, reader.checkState(group))
    const damagedPartCount = (await this.#unlessGone(number, reader.countDamagedParts(group))) ?? 0
    yield {
      entryCount: 0,
      bytes: ENTRY_BYTES,
      damagedCount: isStateHeld === false ? 1 : 0,
      damagedPartCount,
    }
  }

  /** Returns undefined if the group was deleted or trimmed during the read. */
  async #unlessGone<T>(number: GroupId, reading: Promise<T>): Promise<T | undefined> {
    try {
      return await reading
    } catch (error) {
      if (error instanceof TrimmedSlotError || this.#isGone(number)) return undefined
      throw error
    }
  }

  /** Whether this incarnation has ended. The index may still list it, and a newer one may exist. */
  #isGone(number: GroupId): boolean {
    const { index, lives } = this.#options
    const group = groupOf(number)
    return !index.groups.has(number) || lives.isOver(group) || lives.numberOf(group) !== number
  }

  async #waitForCalm(): Promise<void> {
    for (let rests = 0; rests < BUSY_RESTS_MAX && !this.#isStopped; rests++) {
      if (this.#options.oldestPendingMs() < BUSY_MS) return
      await this.#rest(BUSY_MS)
    }
  }

  async #rest(delayMs: number): Promise<void> {
    if (this.#isStopped || delayMs < 1) return
    await new Promise<void>((resolve) => {
      this.#endRest = resolve
      this.#options.schedule(resolve, delayMs)
    })
  }
}
