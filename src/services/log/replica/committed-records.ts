import { firstIndex } from '../../../base/collections.ts'
import { slot, type GroupId } from '../../../base/ids.ts'
import type { SynodError } from '../../../base/errors.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import type { Entry } from '../../../consensus/paxos/state.ts'
import { offsetTrimmed } from '../../../replication/errors.ts'
import type { AnyReplica } from '../../../replication/hosting/group-kind.ts'
import type { ReplicaHost } from '../../../replication/replica/replica-host.ts'
import type { BatchLocation } from '../../../replication/storage/log-store.ts'
import { ArchiveReader, estimatedLocations } from '../archive/reader.ts'
import type { ArchiveTarget } from '../archive/target.ts'
import { DamagedEntryError, TrimmedSlotError } from '../../../replication/storage/storage-errors.ts'
import {
  recordUnavailable,
  type BatchSource,
  type ReadLimits,
  type ReplicaBatches,
} from '../batches/batch-source.ts'
import type { Found } from '../batches/opened-batches.ts'
import type { ReadBounds } from '../port/log.ts'
import type { CommittedBatch } from '../port/record.ts'
import { batchBody, committedBatch } from '../records/committed-batch.ts'
import { decodeStep, isCompactionStep } from '../records/compaction-steps.ts'
import type { LogBounds } from '../records/log-bounds.ts'
import { isMarker, RECORDS_PER_BATCH_MAX, transactionOf } from '../records/record-batch.ts'
import type { RecordMachine } from '../records/record-machine.ts'
import type { SurvivorBatch } from '../records/rounds.ts'
import type { RecordTime } from '../retention/checkpoint-ages.ts'

const FLUSH_WAIT_MS = 5_000
/** How far a read goes on while it finds only markers and aborted records. */
const HIDDEN_MAX = { steps: 8, bytes: 64 * 1024 }

type ShownLimits = ReadLimits & Pick<ReadBounds, 'isUncommitted' | 'skipsAborted'>

interface Parts {
  readonly machine: RecordMachine
  readonly bounds: LogBounds
  readonly host: ReplicaHost
  readonly time: RecordTime
  readonly target: ArchiveTarget
  /** Returns the replica. It is a function because the replica is constructed after `CommittedRecords`. */
  replica(): AnyReplica
}

/**
 * Finds the records of one replica by offset or by time. Released records are in the archive. Below the start of the last round of
 * compaction, the others are its survivors. From there on they are the batches as they were appended.
 */
export class CommittedRecords {
  readonly group: GroupId
  readonly batches: ReplicaBatches
  readonly #parts: Parts
  readonly #bounds: LogBounds
  #archive: ArchiveReader | undefined
  #stopError: SynodError | undefined

  constructor(group: GroupId, source: BatchSource, parts: Parts) {
    this.group = group
    this.#parts = parts
    this.#bounds = parts.bounds
    this.batches = source.open(this)
  }

  /** Created on first use, because most partitions have no archive. */
  get archive(): ArchiveReader {
    return (this.#archive ??= new ArchiveReader({ ...this.#parts, group: this.group }))
  }

  get appendedFrom(): number {
    return this.#bounds.appendedFrom
  }

  stop(error: SynodError): void {
    this.#stopError = error
    this.batches.close()
  }

  /** Throws the error with which the partition stopped, if it has, or 'offset-trimmed' if the offset is below the log's start. */
  check(offset: number): void {
    if (this.#stopError !== undefined) throw this.#stopError
    if (offset < this.#bounds.logStart) throw offsetTrimmed(offset, this.#bounds.logStart)
  }

  /** Throws if a running disk load must end: the partition has stopped, or a trim or compaction has removed the offset's batch. */
  checkReadable(offset: number): void {
    this.check(offset)
    const start = this.#bounds.stored
    if (offset < Math.max(this.#bounds.appendedFrom, start.offset))
      throw new TrimmedSlotError(this.group, start.slot)
  }

  /** Whether a reader gets this batch. No reader gets a marker. */
  isShown(batch: CommittedBatch, isUncommitted = false, skipsAborted = !isUncommitted): boolean {
    const { transactions } = this.#parts.machine
    if (!isUncommitted && batch.baseOffset >= transactions.firstOpenOffset) return false
    const transaction = transactionOf(batchBody(batch))
    if (transaction === undefined) return true
    if (isMarker(transaction)) return false
    return !skipsAborted || !transactions.isAborted(transaction.producerId, batch.baseOffset)
  }

  /** Whether readers will get this batch, although an open transaction before it may hold it back for now. */
  isCertain(batch: CommittedBatch): boolean {
    const { transactions } = this.#parts.machine
    const transaction = transactionOf(batchBody(batch))
    if (transaction === undefined) return true
    const isOpen = batch.baseOffset >= (transactions.firstOffsetOf(transaction.producerId) ?? Infinity)
    return (
      !isOpen && !isMarker(transaction) && !transactions.isAborted(transaction.producerId, batch.baseOffset)
    )
  }

  /** The cached batches that a reader may see, starting at `from`. Undefined if one cache lookup finds none. */
  shownInMemory(from: number, limits: ShownLimits): Found | undefined {
    const batches = this.batches.inMemory(from, limits)
    if (batches === undefined) return undefined
    const found = this.#shownPart({ batches, nextOffset: batches.at(-1)?.endOffset ?? from }, from, limits)
    return found.batches.length > 0 ? this.batches.opened.inMemory(found, from, limits) : undefined
  }

  /** The batches that a reader may see, opened if it needs that. They start at `from`, which must be below the reader's end of the log. */
  async findShown(from: number, limits: ShownLimits): Promise<Found> {
    const { opened } = this.batches
    const find = () => this.#findStored(from, limits)
    const found = await find()
    return opened.inMemory(found, from, limits) ?? opened.open(found, find, from, limits)
  }

  async #findStored(from: number, limits: ShownLimits): Promise<Found> {
    for (let [next, steps, bytes] = [from, 0, 0]; ;) {
      const all = await this.find(next, limits)
      // Read again if a trim or compaction removed a transactional batch meanwhile: it is no longer known whether it was aborted.
      const isOvertaken = (batch: CommittedBatch) =>
        transactionOf(batchBody(batch)) !== undefined && batch.endOffset <= this.#bounds.appendedFrom
      if (all.batches.some(isOvertaken)) continue
      const found = this.#shownPart(all, next, limits)
      if (found.batches.length > 0 || all.batches.length === 0 || found.nextOffset >= this.#endFor(limits))
        return found
      for (const { byteLength } of all.batches) bytes += byteLength
      if (++steps === HIDDEN_MAX.steps || bytes >= HIDDEN_MAX.bytes) return found
      next = found.nextOffset
    }
  }

  #shownPart(found: Found, from: number, limits: ShownLimits): Found {
    const { firstOpenOffset, gapsBelow } = this.#parts.machine.transactions
    if (firstOpenOffset >= found.nextOffset && gapsBelow <= from) return found
    return {
      batches: found.batches.filter((batch) =>
        this.isShown(batch, limits.isUncommitted, limits.skipsAborted),
      ),
      nextOffset: Math.max(from, Math.min(found.nextOffset, this.#endFor(limits))),
    }
  }

  #endFor({ isUncommitted }: ShownLimits): number {
    const { machine } = this.#parts
    return isUncommitted === true ? machine.nextOffset : machine.stableOffset
  }

  /** All batches from a committed offset on, as they are stored, even those that are hidden from readers. Error: 'replica-behind'. */
  find(from: number, limits: ReadLimits): Promise<Found> {
    return this.#retried(from, async () => {
      if (from < this.#parts.machine.archive.progress.value.localFrom) return this.#archivedFrom(from, limits)
      const { below } = this.#parts.machine.rounds.state.active
      const older = from < below ? await this.#survivorsFrom(from, limits) : { batches: [], nextOffset: from }
      const remaining = limitsAfter(older.batches, from, limits)
      if (
        older.nextOffset < below ||
        older.nextOffset >= this.#parts.machine.nextOffset ||
        remaining === undefined
      )
        return older
      const newer = await this.batches.from(older.nextOffset, remaining)
      return {
        batches: [...older.batches, ...newer],
        nextOffset: newer.at(-1)?.endOffset ?? older.nextOffset,
      }
    })
  }

  async #archivedFrom(from: number, limits: ReadLimits): Promise<Found> {
    const block = this.#parts.machine.archive.at(from)!
    return (await this.archive.read(block, from, limits, this.#bounds.localStart)) ?? this.find(from, limits)
  }

  async #survivorsFrom(from: number, limits: ReadLimits): Promise<Found> {
    const { rounds } = this.#parts.machine
    // Capture the list of survivors now, because another compaction round may replace it during this read.
    const { survivors, state } = rounds
    const batches: CommittedBatch[] = []
    let index = rounds.indexAt(from)
    for (; index < survivors.length && limitsAfter(batches, from, limits) !== undefined; index++) {
      if (batches.length > 0 && limits.signal?.aborted === true) break
      // The reader continues with the survivors of the new round.
      if (rounds.state.active.slot !== state.active.slot) break
      batches.push(await this.#survivorBatch(survivors[index]!, limits))
    }
    return { batches, nextOffset: survivors[index]?.baseOffset ?? state.active.below }
  }

  #survivorBatch(wanted: SurvivorBatch, { holder }: Pick<ReadLimits, 'holder'>) {
    const { active } = this.#parts.machine.rounds.state
    return this.batches.survivors(wanted, holder, async () => {
      const { host } = this.#parts
      const unavailable = () => recordUnavailable(`The record at offset ${wanted.baseOffset}`)
      const read = async () => {
        const [entry] = await host.store.readEntries(this.group, slot(wanted.slot), slot(wanted.slot), 1)
        const step = entry !== undefined && isCompactionStep(entry.body) ? decodeStep(entry.body) : undefined
        if (step?.kind !== 'copy' || step.round !== active.slot) return undefined
        const batch = committedBatch(step.batch, wanted.baseOffset, { slot: wanted.slot })
        return batch.offsetOf(0) === wanted.baseOffset ? batch : undefined
      }
      // If the entry is missing, wait for a flush and read again: a replica may apply an entry before its own disk has it.
      const timeout = { clock: host.loop.clock, ms: FLUSH_WAIT_MS, error: unavailable }
      const batch = (await read()) ?? (await this.#parts.replica().flushed(timeout).then(read))
      if (batch === undefined) throw unavailable()
      return batch
    })
  }

  /** The entry of an applied slot, or undefined if it is trimmed or damaged. Errors: 'replica-behind'. */
  async entryAt(at: number): Promise<Entry | undefined> {
    const { host } = this.#parts
    const error = () => recordUnavailable('The end of the log')
    await this.#parts.replica().flushed({ clock: host.loop.clock, ms: FLUSH_WAIT_MS, error })
    try {
      return (await host.store.readEntries(this.group, slot(at), slot(at), 1))[0]
    } catch (failure) {
      if (failure instanceof TrimmedSlotError || failure instanceof DamagedEntryError) return undefined
      throw this.#stopError ?? failure
    }
  }

  /** The first offset from which all records were appended at or after the time. It ignores the archive, and so is at least `keptFrom`. */
  offsetAt(timeMs: number): Promise<number> {
    const { host, time, machine } = this.#parts
    const nowMs = time.nowMs()
    const isLater = machine.timeSteps.laterThan(timeMs, nowMs)
    const timeOf = (location: BatchLocation) => this.#timeOf(location, nowMs)
    return this.#retried(undefined, async () => {
      const end = machine.nextOffset
      // Search the batches that are not indexed yet first, because the cache may evict them during the search on disk.
      const newest = this.batches.unindexedLocations().find((each) => timeOf(each) >= timeMs)
      const location = (await host.store.findTime(this.group, timeMs, timeOf)) ?? newest
      const offset = Math.min(location?.baseOffset ?? end, machine.nextOffset)
      const { survivors, state } = machine.rounds
      if (offset > state.active.below) return Math.max(this.#bounds.keptFrom, offset)
      const isLaterAt = (at: number) => isLater(survivors[at]!.baseOffset, survivors[at]!.appendedAtMs)
      const earlier = survivors[firstIndex(survivors.length, isLaterAt) - 1]
      if (earlier === undefined || earlier.endOffset <= this.#bounds.localStart) return this.#bounds.keptFrom
      const batch = await this.#survivorBatch(earlier, {})
      let index = batch.recordCount - 1
      while (index > 0 && isLater(batch.offsetOf(index), batch.appendedAtMsOf(index))) index--
      return Math.max(this.#bounds.keptFrom, batch.offsetOf(index) + 1)
    })
  }

  /** The offset of the first record appended at or after the time. Unlike `offsetAt`, it also searches restored batches and the archive. */
  async recordAt(timeMs: number, holder?: Holder): Promise<number> {
    const { machine, time } = this.#parts
    const offset = Math.max(await this.offsetAt(timeMs), this.#bounds.localStart)
    // The archive is searched second, so that no record can escape both searches by being released in between.
    const isLater = machine.timeSteps.laterThan(timeMs, time.nowMs())
    const block = this.#bounds.localStart > machine.logStart ? this.archive.blockAt(isLater) : undefined
    if (block !== undefined && block.from < this.#bounds.localStart) {
      const found = await this.archive.offsetIn(block, isLater, holder)
      if (found === undefined) return this.recordAt(timeMs, holder)
      if (found < this.#bounds.localStart) return Math.max(found, machine.logStart)
    }
    if (offset < this.#bounds.appendedFrom || offset >= this.#parts.machine.restoredBelow) return offset
    const records = await this.locations(offset, RECORDS_PER_BATCH_MAX)
    const last = records.at(-1)!
    const found = records.find(({ appendedAtMs }) => appendedAtMs >= timeMs)
    return Math.max(offset, found?.baseOffset ?? last.baseOffset + last.recordCount)
  }

  /** The first offset of the batch that extends beyond this many bytes of the local log, or 0 if there is none. */
  async offsetAfter(bytes: number): Promise<number> {
    return (await this.#parts.host.store.findBytes(this.group, bytes))?.baseOffset ?? 0
  }

  /** The first offset of the appended batch that contains `offset`. For compacted records and at the log's end, `offset` itself. */
  appendStartOf(offset: number): Promise<number> {
    return this.#retried(offset, async () => {
      if (offset <= this.#bounds.appendedFrom || offset >= this.#parts.machine.nextOffset) return offset
      return (await this.batches.locations(offset, 1))[0]!.baseOffset
    })
  }

  /**
   * The offset ranges and append times of up to `countMax` batches, starting with the one that covers a committed offset. The times never
   * fall. Each compacted or restored record is listed separately, with a range that includes the gap after it. The ranges and
   * times of released records are estimates.
   */
  async locations(offset: number, countMax: number): Promise<readonly BatchLocation[]> {
    const { machine } = this.#parts
    const locations = await this.#retried(offset, async () => {
      if (offset < this.#bounds.localStart)
        return estimatedLocations(machine.archive.at(offset)!, offset, countMax)
      if (offset < this.#bounds.appendedFrom) return this.#survivorLocations(offset, countMax)
      if (offset < machine.restoredBelow) return this.#restoredLocations(offset, countMax)
      return this.batches.locations(offset, countMax)
    })
    const nowMs = this.#parts.time.nowMs()
    return locations.map((location) => ({ ...location, appendedAtMs: this.#timeOf(location, nowMs) }))
  }

  async #restoredLocations(offset: number, countMax: number): Promise<BatchLocation[]> {
    const whole = (await this.batches.locations(offset, 1))[0]!
    const end = whole.baseOffset + whole.recordCount
    let batch: CommittedBatch | undefined
    for (
      let next = Math.max(whole.baseOffset, this.#bounds.appendedFrom);
      batch === undefined && next < end;
    ) {
      const part = (await this.batches.from(next, { recordsMax: 1, bytesMax: 1 }))[0]!
      if (this.isShown(part, true)) batch = part
      next = part.endOffset
    }
    return batch === undefined
      ? [whole]
      : recordLocations(batch, offset, countMax, { slot: whole.slot, from: whole.baseOffset, end })
  }

  async #survivorLocations(offset: number, countMax: number): Promise<BatchLocation[]> {
    const { survivors, state } = this.#parts.machine.rounds
    const { below, lastAppendedAtMs } = state.active
    const at = Math.max(0, firstIndex(survivors.length, (index) => survivors[index]!.baseOffset > offset) - 1)
    const covering = survivors[at]
    if (covering === undefined)
      return [
        { slot: slot(state.active.slot), baseOffset: 0, recordCount: below, appendedAtMs: lastAppendedAtMs },
      ]
    const batch = await this.#survivorBatch(covering, {})
    const range = {
      slot: slot(covering.slot),
      from: at === 0 ? 0 : batch.baseOffset,
      end: survivors[at + 1]?.baseOffset ?? below,
    }
    return recordLocations(batch, offset, countMax, range)
  }

  #timeOf({ baseOffset, appendedAtMs }: BatchLocation, nowMs: number): number {
    return this.#parts.machine.timeSteps.correctedMs(baseOffset, appendedAtMs, nowMs)
  }

  /** Runs `read`, and retries if a trim or compaction deleted its entries meanwhile. Throws if the partition has stopped. */
  async #retried<T>(from: number | undefined, read: () => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      this.check(from ?? Infinity)
      const isOnDisk = from === undefined || from >= this.#parts.machine.archive.progress.value.localFrom
      const isLacking = isOnDisk && (from ?? 0) < this.#bounds.stored.offset && this.#bounds.lacksRecords
      if (isLacking || attempt > 3)
        throw recordUnavailable(from === undefined ? 'The log' : `The record at offset ${from}`)
      try {
        return await read()
      } catch (error) {
        if (!(error instanceof TrimmedSlotError)) throw this.#stopError ?? error
      }
    }
  }
}

/** Splits `range` into one offset range per record of a batch with gaps. Returns up to `countMax`, from the one containing `offset`. */
function recordLocations(
  batch: CommittedBatch,
  offset: number,
  countMax: number,
  range: Pick<BatchLocation, 'slot'> & { readonly from: number; readonly end: number },
): BatchLocation[] {
  const first = Math.max(0, batch.indexAt(offset + 1) - 1)
  return Array.from({ length: Math.min(countMax, batch.recordCount - first) }, (_, count) => {
    const index = first + count
    const baseOffset = index === 0 ? range.from : batch.offsetOf(index)
    const end = index + 1 < batch.recordCount ? batch.offsetOf(index + 1) : range.end
    return {
      slot: range.slot,
      baseOffset,
      recordCount: end - baseOffset,
      appendedAtMs: batch.appendedAtMsOf(index),
    }
  })
}

/** The limits that remain for a read after these batches, or undefined if it is full. */
function limitsAfter(
  batches: readonly CommittedBatch[],
  from: number,
  limits: ReadLimits,
): ReadLimits | undefined {
  if (batches.length === 0) return limits
  let { recordsMax, bytesMax } = limits
  for (const batch of batches) {
    recordsMax -= batch.recordCount - batch.indexAt(from)
    bytesMax -= batch.packing?.openedBytes ?? batch.byteLength
  }
  return recordsMax > 0 && bytesMax > 0 ? { ...limits, recordsMax, bytesMax } : undefined
}
