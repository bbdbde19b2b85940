import { firstIndex } from '../../../base/collections.ts'
import { hasCode, SynodError } from '../../../base/errors.ts'
import { slot, type GroupId } from '../../../base/ids.ts'
import type { ByteRange } from '../../../base/object-store/store.ts'
import { turnOf, type Holder } from '../../../base/pools/holder.ts'
import { waitAtMost, type Clock } from '../../../base/time/clock.ts'
import type { AnyReplica } from '../../../replication/hosting/group-kind.ts'
import type { BatchLocation } from '../../../replication/storage/log-store.ts'
import type { ReadLimits } from '../batches/batch-source.ts'
import { batchIndex, takeUpTo } from '../batches/offsets.ts'
import type { Found } from '../batches/opened-batches.ts'
import { DamagedBlockError, footerRange, readFooter, readRowGroup, type RowGroup } from '../blocks/block.ts'
import { CodecFailedError } from '../blocks/codec-thread.ts'
import { archiveUnavailable, DOWNLOAD_BYTES_MIN, type BlockExtent } from '../port/archive.ts'
import type { CommittedBatch } from '../port/record.ts'
import type { ArchivedBlock } from '../records/archived-blocks.ts'
import { batchBody } from '../records/committed-batch.ts'
import { isMarkerBatch } from '../records/record-batch.ts'
import type { RecordMachine } from '../records/record-machine.ts'
import { batchesOfSegment } from '../records/segments.ts'
import type { TimeTest } from '../records/time-steps.ts'
import { SMALL_REQUEST_MS } from './store-access.ts'
import { fileNameOf, type ArchiveTarget } from './target.ts'

/** How long a read waits for the store. It is shorter than the timeout of a forwarded read. The load goes on, and a retry finds its result. */
const WAIT_MS = 3_500
/** A reader gets as many row groups loaded ahead as it will read within `ms`. */
const AHEAD = { ms: 1_500, groupsMax: 8 }
/** How many readers of one partition can be recognized as reading on. */
const READERS_MAX = 32
const FOOTERS_MAX = 64
/** For statistics, a block counts as this many ranges with evenly spread times. */
const PARTS_PER_BLOCK = 64

type Batches = readonly CommittedBatch[]

export interface ReaderParts {
  readonly group: GroupId
  readonly machine: RecordMachine
  readonly target: ArchiveTarget
  readonly host: { readonly loop: { readonly clock: Clock } }
  replica(): AnyReplica
}

/** Reads the archived blocks of one replica. It loads whole row groups, which become pages of the archive's cache. */
export class ArchiveReader {
  readonly #parts: ReaderParts & { readonly clock: Clock }
  /** Each block has its own pages, so that a block that replaces it never serves erased records. */
  readonly #pageOwners = new WeakMap<ArchivedBlock, symbol>()
  /** The running loads, by their block's slot and their first offset. */
  readonly #loads = new Map<string, Promise<Batches>>()
  /** The ends of the row groups that are being read, and the monotonic time at which each was begun. */
  readonly #begunAtMs = new Map<number, number>()
  #damage:
    | { readonly block: ArchivedBlock; readonly position?: number; readonly error: SynodError }
    | undefined

  constructor(parts: ReaderParts) {
    this.#parts = { ...parts, clock: parts.host.loop.clock }
  }

  /** The error of the last damaged file that a read or a verification has met, until that file is replaced or can be read again. */
  get damage(): SynodError | undefined {
    const { block, error } = this.#damage ?? {}
    return block !== undefined && this.#isStored(block) ? error : undefined
  }

  /**
   * Reads from an offset in a block, up to the end of its row group. `until` limits the read-ahead. Undefined if the block has been replaced
   * or trimmed meanwhile. Errors: 'archive-unavailable', 'overloaded', and 'archive-damaged' {nextOffset: the end of the damage}.
   */
  async read(
    block: ArchivedBlock,
    from: number,
    limits: ReadLimits,
    until: number,
  ): Promise<Found | undefined> {
    const { target, group } = this.#parts
    const ifUncached = limits.skipsArchiveWait === true ? { batches: [], nextOffset: from } : undefined
    try {
      const found = await this.#awaited(block, this.#read(block, from, limits, until), ifUncached)
      target.failedReads.remove(group, from, found?.nextOffset ?? from)
      return found
    } catch (error) {
      if (hasCode(error, 'archive-unavailable') || hasCode(error, 'archive-damaged'))
        target.failedReads.add(group, from, error)
      throw error
    }
  }

  /** Waits for work on a block, as `read` describes. With `ifUncached`, it returns that instead of waiting for the store. */
  async #awaited<Result>(
    block: ArchivedBlock,
    work: Promise<Result>,
    ifUncached?: Result,
  ): Promise<Result | undefined> {
    const { clock, replica } = this.#parts
    try {
      const result = (await waitAtMost(clock, ifUncached === undefined ? WAIT_MS : 0, work)) ?? ifUncached
      if (result !== undefined) return result as Result
    } catch (error) {
      if (!hasCode(error, 'archive-damaged')) throw error
      // A later leader may have replaced the block and deleted its file. A follower cannot rule that out, so its caller asks the leader.
      if (replica().isLeader) await replica().readBarrier()
      if (this.#isStored(block)) throw error
      return undefined
    }
    throw archiveUnavailable(
      `The archive has not returned the records within ${WAIT_MS} ms.`,
      'Retry: the broker goes on loading them. If this lasts, check the store and the network to it.',
    )
  }

  /** The block with the first record that was appended at or after a time, judging by the table alone. */
  blockAt(isLater: TimeTest): ArchivedBlock | undefined {
    const { list } = this.#parts.machine.archive
    return list[firstIndex(list.length, (at) => isLater(list[at]!.next - 1, list[at]!.lastMs))]
  }

  /** The offset of that record in the block, or the block's end. Undefined if the block is gone. Errors: those of `read`. */
  async offsetIn(
    block: ArchivedBlock,
    isLater: TimeTest,
    holder: Holder | undefined,
  ): Promise<number | undefined> {
    if (isLater(block.from, block.firstMs)) return block.from
    const limits = { recordsMax: Infinity, bytesMax: Infinity, holder }
    const groups = await this.#awaited(block, this.#groupsOf(block, holder))
    if (groups === undefined) return undefined
    for (const group of groups) {
      if (!isLater(group.next - 1, group.lastMs)) continue
      const found = await this.read(block, group.from, limits, 0)
      if (found === undefined) return undefined
      for (const batch of found.batches)
        for (let index = 0; index < batch.recordCount; index++)
          if (isLater(batch.offsetOf(index), batch.appendedAtMsOf(index))) return batch.offsetOf(index)
    }
    return block.next
  }

  async #read(block: ArchivedBlock, from: number, limits: ReadLimits, until: number): Promise<Found> {
    const { pages } = this.#parts.target
    const { holder } = limits
    const owner = this.#ownerOf(block)
    let page = pages.batchesAround(owner, from)
    if (page === undefined) {
      const group = groupAt(await this.#groupsOf(block, holder), from)
      if (group === undefined) return { batches: [], nextOffset: block.next }
      const loading = this.#load(block, group, holder)
      this.#noteReading(group, until, holder)
      page = await loading
    } else this.#noteReading({ from: page[0]!.baseOffset, next: page.at(-1)!.endOffset }, until, holder)
    const taken = takeUpTo(page, batchIndex(page, 0, from), from, limits)
    const last = taken.at(-1)!
    // This tells the cache how far the page has been read.
    pages.find(owner, last.baseOffset)
    return { batches: taken.filter((batch) => !isMarkerBatch(batchBody(batch))), nextOffset: last.endOffset }
  }

  /** Starts a read-ahead when a reader goes on from one row group to the next. A lookup of one record starts none. */
  #noteReading({ from, next }: Pick<RowGroup, 'from' | 'next'>, until: number, holder: Holder | undefined) {
    const nowMs = this.#parts.clock.nowMs()
    const begunAtMs = this.#begunAtMs
    const tookMs = nowMs - (begunAtMs.get(from) ?? -Infinity)
    if (begunAtMs.delete(from) || !begunAtMs.has(next)) begunAtMs.set(next, nowMs)
    if (begunAtMs.size > READERS_MAX) begunAtMs.delete(begunAtMs.keys().next().value!)
    const count = Math.min(AHEAD.groupsMax, Math.floor(AHEAD.ms / tookMs))
    // The reader meets any error itself when it gets there.
    this.#loadAhead(next, until, count, holder).catch(() => {})
  }

  async #loadAhead(from: number, until: number, count: number, holder: Holder | undefined): Promise<void> {
    const { machine, target } = this.#parts
    const { pages } = target
    for (let [next, left] = [from, count]; left > 0 && next < until; left--) {
      const block = machine.archive.at(next)
      if (block === undefined) return
      const group = groupAt(await this.#groupsOf(block, holder), next)
      next = (group ?? block).next
      if (group === undefined || pages.batchesAround(this.#ownerOf(block), group.from) !== undefined) continue
      // Reads that wait for the store go first.
      if (target.budget.waitMs('downloads', turnOf(holder ?? target.holderOf(this.#parts.group))) > 0) return
      if (target.reads.pool.used > 0 || !pages.hasRoomAhead((this.#loads.size + 1) * group.plainBytes)) return
      this.#load(block, group, holder).catch(() => {})
    }
  }

  #groupsOf(block: ArchivedBlock, holder: Holder | undefined): Promise<readonly RowGroup[]> {
    const { footers, codec } = this.#parts.target
    let groups = footers.get(block)
    if (groups === undefined) {
      groups = this.#fetch(block, { ...block, ...footerRange(block) }, holder, (bytes) =>
        readFooter(codec, bytes, block),
      )
      groups.catch(() => footers.delete(block))
    }
    footers.delete(block)
    footers.set(block, groups)
    if (footers.size > FOOTERS_MAX) footers.delete(footers.keys().next().value!)
    return groups
  }

  #load(block: ArchivedBlock, group: RowGroup, holder: Holder | undefined): Promise<Batches> {
    const { target } = this.#parts
    const key = `${block.slot} ${group.from}`
    const running = this.#loads.get(key)
    if (running !== undefined) return running
    const loading = this.#fetch(block, group, holder, async (bytes) => {
      const segments = await readRowGroup(target.codec, bytes, group)
      const batches = segments.flatMap((segment) => batchesOfSegment(segment.bytes, {}))
      target.pages.add(this.#ownerOf(block), batches, 0)
      return batches
    }).finally(() => this.#loads.delete(key))
    this.#loads.set(key, loading)
    return loading
  }

  /** Downloads and decodes a part of a file, in the turn and at the cost of the caller that first needs it. */
  #fetch<Result>(
    block: ArchivedBlock,
    { position, bytes, next }: ByteRange & Pick<BlockExtent, 'next'>,
    holder: Holder | undefined,
    decode: (bytes: Buffer) => Promise<Result>,
  ): Promise<Result> {
    const { target, group, clock } = this.#parts
    const job = async () => {
      if (block.bytes === 0) throw new DamagedBlockError('was lost with a majority of the replicas')
      const file = target.fileOf(group, block)
      const found = await target.access.download(file, { position, bytes }, SMALL_REQUEST_MS)
      if (found === undefined) throw new DamagedBlockError('is missing')
      holder?.payForDownload?.(Math.max(DOWNLOAD_BYTES_MIN, found.length))
      return decode(found)
    }
    const error = () =>
      archiveUnavailable('Too many reads are waiting for the archive.', 'Retry in a moment.')
    const payer = holder ?? target.holderOf(group)
    const fetching = target.budget
      .take('downloads', turnOf(payer), 1, error)
      .then(() => target.reads.run(payer, job, { clock, ms: WAIT_MS, error }))
    return fetching.then(
      (result) => {
        if (this.#damage?.block === block && this.#damage.position === position) this.#damage = undefined
        return result
      },
      (failure: unknown) => {
        if (failure instanceof CodecFailedError) throw archiveUnavailable(failure.message, undefined, failure)
        if (!(failure instanceof DamagedBlockError)) throw failure
        this.#damage = { block, position, error: this.damaged(block, failure.message, next) }
        throw this.#damage.error
      },
    )
  }

  /** Takes over the result of a verification of the whole file, so that the status never contradicts it. */
  noteVerified(block: ArchivedBlock, fault: string | undefined): void {
    if (fault !== undefined) this.#damage = { block, error: this.damaged(block, fault) }
    else if (this.#damage?.block === block) this.#damage = undefined
  }

  /** The error for a damaged file. `fault` follows its name, and `nextOffset` is where reading can go on. */
  damaged(block: ArchivedBlock, fault: string, nextOffset = block.next): SynodError {
    const detail = `The archived file ${fileNameOf(block)}, with the offsets ${block.from} to ${block.next - 1}, ${fault}.`
    return new SynodError('archive-damaged', detail, {
      hint: `Put the file back if you have a copy. To see all damaged files, and how to give them up: ${this.#parts.target.verifyCommand(this.#parts.group)}`,
      facts: { nextOffset },
    })
  }

  #isStored(block: ArchivedBlock): boolean {
    return this.#parts.machine.archive.plannedAt(block.slot)?.state === 'stored'
  }

  #ownerOf(block: ArchivedBlock): symbol {
    const owner = this.#pageOwners.get(block) ?? Symbol()
    this.#pageOwners.set(block, owner)
    return owner
  }
}

function groupAt(groups: readonly RowGroup[], offset: number): RowGroup | undefined {
  return groups[firstIndex(groups.length, (at) => groups[at]!.next > offset)]
}

/** Offset ranges of a block with estimated append times, from the one that holds `offset`. Statistics use them, and so never touch the store. */
export function estimatedLocations(block: ArchivedBlock, offset: number, countMax: number): BatchLocation[] {
  const { from, next, firstMs, lastMs } = block
  const width = Math.ceil((next - from) / PARTS_PER_BLOCK)
  const locations: BatchLocation[] = []
  for (let at = offset - ((offset - from) % width); at < next && locations.length < countMax; at += width) {
    const appendedAtMs =
      firstMs + Math.round(((lastMs - firstMs) * (at - from)) / Math.max(1, next - 1 - from))
    const recordCount = Math.min(width, next - at)
    locations.push({ slot: slot(block.slot), baseOffset: at, recordCount, appendedAtMs })
  }
  return locations
}
