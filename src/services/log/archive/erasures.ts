import { hasCode, SynodError } from '../../../base/errors.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { yieldTurn } from '../../../base/time/clock.ts'
import { blockedErasure, UNASKED_MS } from '../compaction/compactor.ts'
import type { Erasure } from '../compaction/round.ts'
import { keyHash, type KeyHash } from '../port/key-hash.ts'
import type { ArchivedBlock } from '../records/archived-blocks.ts'
import { encodedRecords, type EncodedRecord } from '../records/committed-batch.ts'
import { keyOfRecord } from '../records/record-codec.ts'
import { FILE_REQUESTS, LISTING_REQUESTS } from './budget.ts'
import type { FileUpkeep } from './file-upkeep.ts'
import { ARCHIVE_PAGE, type ArchiveParts, type Uploads } from './uploads.ts'

const PAUSE_MS = { min: 500, max: 15_000 }
const POLL_MS = 200

/** The progress of one erasure in the archive. */
interface Search {
  readonly keys: ReadonlySet<KeyHash>
  readonly beforeOffset: number
  /** The records from this offset on were on the disks too, and have been counted there. */
  readonly countsBelow: number
  /** The blocks below this offset have neither the keys nor trimmed records. */
  next: number
  recordCount: number
  /** Set when all blocks are searched: each file that was planned up to this slot and is not in the list must be deleted. */
  searchedAt?: number
  isDone?: true
  askedAtMs: number
}

/**
 * Erases keys from the archive of one partition, at its leader (DESIGN.md#erasure). It begins once a round has erased them from the local
 * log, so that no new block can bring them back. The progress is in memory, and a new leader starts over.
 */
export class BlockErasures {
  /** The monotonic time at which to look again whether the replaced files are deleted. */
  dueMs = Infinity
  readonly #parts: ArchiveParts
  readonly #uploads: Uploads
  readonly #upkeep: FileUpkeep
  readonly #task: BackgroundTask
  readonly #turnInMs: (requestCount: number) => number
  readonly #searches = new Map<string, Search>()

  constructor(parts: ArchiveParts, uploads: Uploads, upkeep: FileUpkeep) {
    this.#parts = parts
    this.#uploads = uploads
    this.#upkeep = upkeep
    this.#turnInMs = parts.target.budget.turns('erasures', () => parts.target.payerOf(parts.replica.group))
    this.#task = parts.addTask('erasure from the archive', () => this.#nextStep(), PAUSE_MS)
  }

  /** Starts or polls an erasure. When it is done, returns how many records were only in the archive. Error: 'overloaded' while it is blocked. */
  erase({ id, keyHashes, beforeOffset }: Erasure): number | undefined {
    const { host, bounds, replica } = this.#parts
    const askedAtMs = host.loop.clock.nowMs()
    const search = this.#searches.get(id)
    if (search === undefined) {
      const keys = new Set(keyHashes)
      this.#searches.set(id, {
        keys,
        beforeOffset,
        countsBelow: bounds.localStart,
        next: 0,
        recordCount: 0,
        askedAtMs,
      })
      replica.wake()
      return undefined
    }
    search.askedAtMs = askedAtMs
    if (search.isDone === true) return search.recordCount
    const error =
      this.#task.error ?? (search.searchedAt === undefined ? undefined : this.#whyUndeleted(search))
    if (error !== undefined) throw blockedErasure(error)
    return undefined
  }

  turnEnded(isLeader: boolean): void {
    this.dueMs = Infinity
    this.#upkeep.isErasing =
      this.#searches.size > 0 && [...this.#searches.values()].some(({ isDone }) => !isDone)
    if (isLeader) return this.#task.poll()
    this.#task.recovered()
    this.#searches.clear()
  }

  #nextStep(): Promise<void> | undefined {
    if (this.#searches.size === 0) return undefined
    const nowMs = this.#parts.host.loop.clock.nowMs()
    for (const [id, { askedAtMs }] of this.#searches)
      if (nowMs - askedAtMs >= UNASKED_MS) this.#searches.delete(id)
    const running = [...this.#searches.values()].filter(({ isDone }) => isDone !== true)
    const searched = running.filter(({ searchedAt }) => searchedAt !== undefined)
    const deleted = searched.filter((search) => this.#undeleted(search).length === 0)
    const searching = running.filter((search) => !searched.includes(search))
    if (running.length === 0) return undefined
    if (deleted.length + searching.length === 0) return void (this.dueMs = nowMs + POLL_MS)
    // A search pays afterwards, if it has replaced its block.
    const inMs = this.#turnInMs(deleted.length > 0 ? LISTING_REQUESTS : 0)
    if (inMs > 0 && this.#task.error !== undefined) throw this.#task.error as Error
    if (inMs > 0) return void (this.dueMs = nowMs + inMs)
    return deleted.length > 0
      ? this.#finish(deleted)
      : this.#uploads.inTurn(() => this.#searchNext(searching))
  }

  /** Searches the next block of the oldest erasure, for all erasures that have reached it. So many erasures share one pass. */
  async #searchNext(searching: readonly Search[]): Promise<void> {
    const { machine, replica } = this.#parts
    const oldest = searching[0]!
    const block = machine.archive.at(oldest.next)
    if (block === undefined || (block.from >= oldest.beforeOffset && block !== machine.archive.list[0])) {
      oldest.searchedAt = replica.appliedSlot
      return
    }
    const here = searching.filter(({ next }) => machine.archive.at(next) === block)
    const counts = await this.#clean(block, here).catch((error: unknown) => {
      if (!hasCode(error, 'offset-trimmed')) throw error
    })
    if (counts === undefined) return
    for (const [index, search] of here.entries()) {
      search.next = block.next
      search.recordCount += counts[index]!
    }
  }

  /** Replaces the block if it has erased or trimmed records. Returns the count of each erasure, or undefined if it must be tried again. */
  async #clean(block: ArchivedBlock, searches: readonly Search[]): Promise<number[] | undefined> {
    const { reader, bounds, host, target, replica } = this.#parts
    const counts = searches.map(() => 0)
    const from = Math.max(block.from, bounds.logStart)
    let mustReplace = from > block.from
    const hasKeys = searches.some(({ keys }) => keys.size > 0)
    // This reads the file itself. An ordinary read may return the local copy, from which the keys are gone already.
    for (let next = from; hasKeys && next < block.next; await yieldTurn(host.loop.clock)) {
      const found = await reader.read(block, next, ARCHIVE_PAGE, block.next)
      if (found === undefined) return undefined
      for (const record of found.batches.flatMap((batch) => encodedRecords(batch, next)))
        for (const search of this.#erasing(record, searches)) {
          mustReplace = true
          if (record.offset < search.countsBelow) counts[searches.indexOf(search)]!++
        }
      next = found.nextOffset
    }
    if (!mustReplace) return counts
    target.budget.pay('erasures', target.payerOf(replica.group), FILE_REQUESTS)
    const keeps = (record: EncodedRecord) => this.#erasing(record, searches).length === 0
    return (await this.#uploads.upload({ from, until: block.next, keeps })) && counts
  }

  /** The erasures that remove this record. */
  #erasing({ offset, bytes }: EncodedRecord, searches: readonly Search[]): Search[] {
    const key = keyOfRecord(bytes)
    if (key === undefined) return []
    const hash = keyHash(this.#parts.host.store.identity.clusterId, key)
    return searches.filter(({ keys, beforeOffset }) => offset < beforeOffset && keys.has(hash))
  }

  #undeleted({ searchedAt }: Search): ArchivedBlock[] {
    return this.#parts.machine.archive.garbage().filter(({ slot }) => slot <= searchedAt!)
  }

  #whyUndeleted(search: Search): unknown {
    const files = this.#undeleted(search)
    if (files.length === 0) return undefined
    const waitsForUpload = files.some(({ state }) => state === 'abandoned')
    return (
      this.#upkeep.deletionError ??
      (waitsForUpload
        ? new SynodError(
            'overloaded',
            'An upload to the archive was interrupted, and may still create its file.',
            {
              hint: 'Its leader deletes that file within two minutes.',
            },
          )
        : undefined)
    )
  }

  /** An erasure is done only if the folder has no unknown file, because that could hold the keys. */
  async #finish(searches: readonly Search[]): Promise<void> {
    const { unknown } = await this.#upkeep.compare()
    if (unknown.length > 0) throw this.#upkeep.unknownFiles(unknown)
    for (const search of searches) search.isDone = true
  }
}
