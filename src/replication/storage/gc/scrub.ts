import type { GroupId } from '../../../base/ids.ts'
import { firstSlotOf } from '../index/group-log.ts'
import type { LogIndex } from '../index/log-index.ts'
import type { ScrubResult } from '../log-store.ts'
import { isDamaged } from '../read/entry-reader.ts'
import type { StoreReader } from '../read/store-reader.ts'
import { TrimmedSlotError } from '../storage-errors.ts'
import { groupOfIncarnation, type GroupIncarnations } from './group-incarnations.ts'
import { BackgroundPace, type BackgroundPaceOptions } from './background-pace.ts'

/** Bytes read between two pauses. */
const PAGE_BYTES = 512 * 1024
/** Approximate cost of reading an entry, excluding its body. */
const ENTRY_BYTES = 64

export interface ScrubOptions extends BackgroundPaceOptions {
  readonly index: LogIndex
  readonly reader: StoreReader
  readonly incarnations: GroupIncarnations
}

/**
 * Reads all live journal data, to find corruption while other replicas still have a good copy
 * (docs/explanation/protocol-disks.md#repair). It iterates over groups instead of journal keys, so it also detects missing records and
 * skips superseded ones. Reads bypass LevelDB's cache, are rate-limited, and yield to writes.
 */
export class Scrub {
  readonly #options: ScrubOptions
  #running: Promise<ScrubResult> | undefined
  readonly #pace: BackgroundPace

  constructor(options: ScrubOptions) {
    this.#options = options
    this.#pace = new BackgroundPace(options)
  }

  /** Runs one pass. Concurrent callers share the pass in progress. */
  run(bytesPerSecondMax: number): Promise<ScrubResult> {
    this.#running ??= this.#run(bytesPerSecondMax).finally(() => (this.#running = undefined))
    return this.#running
  }

  /** Stops the scrub. Resolves when the read in progress is finished. */
  async stop(): Promise<void> {
    this.#pace.stop()
    // Ignore a failure here, because the caller of `run` receives it.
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
        await this.#pace.pause((unpaidBytes / bytesPerSecondMax) * 1_000)
        await this.#pace.yieldToWrites()
        unpaidBytes = 0
      }
    }
    return result
  }

  /** Verifies one group, page by page. Stops if the group is deleted meanwhile, and skips to the new log start if it is trimmed. */
  async *#pages(number: GroupId): AsyncGenerator<ScrubResult> {
    const { index, reader } = this.#options
    const group = groupOfIncarnation(number)
    let from = 0
    for (;;) {
      const log = index.groups.get(number)
      if (log === undefined || this.#isGone(number) || this.#pace.isStopped) return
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

  /** Whether the replica with this storage id was deleted. The index may still list it, and the group may have a newer replica. */
  #isGone(number: GroupId): boolean {
    const { index, incarnations } = this.#options
    const group = groupOfIncarnation(number)
    return (
      !index.groups.has(number) || incarnations.hasEnded(group) || incarnations.numberOf(group) !== number
    )
  }
}
