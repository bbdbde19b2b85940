import type { Entry } from '../../../consensus/paxos/state.ts'
import type { BatchLocation } from '../../../replication/storage/log-store.ts'
import type { GroupRemains, MachineImage } from '../../../replication/storage/salvage/group-remains.ts'
import { batchBody, committedBatch, encodedRecords, type EncodedRecord } from '../records/committed-batch.ts'
import { decodeStep, encodeStep, isCompactionStep } from '../records/compaction-steps.ts'
import type { DedupWindow } from '../records/idempotency-keys.ts'
import { openBatch } from '../records/packing.ts'
import { isMarker, isMarkerBatch, transactionOf } from '../records/record-batch.ts'
import { RecordMachine } from '../records/record-machine.ts'
import { batchesOfSegment, packSegments } from '../records/segments.ts'

/** The offsets from `from` up to `next`, and the slot of the entry that held their records. */
interface Source {
  readonly slot: number
  readonly from: number
  readonly next: number
}

/**
 * Rebuilds a partition whose log has lost entries. Such a log cannot be replayed, because each entry's offsets depend on all entries before
 * it. So the intact records are written as segments, as in a restore, with gaps in place of the lost ones.
 */
export class SalvagedPartition {
  /** The ranges of offsets whose records are lost. Complete once `bodies` has ended. */
  readonly lost: { from: number; next: number }[] = []
  readonly #remains: GroupRemains
  readonly #machine: RecordMachine
  /** The locations of the entries that the index had not applied. */
  readonly #replayed: BatchLocation[] = []
  readonly #image: MachineImage

  private constructor(remains: GroupRemains, window: DedupWindow, image: MachineImage) {
    this.#remains = remains
    this.#image = image
    this.#machine = new RecordMachine(window)
    this.#machine.restore(image.rows, image.applied)
  }

  /** Brings the latest surviving state of the partition as far forward as its entries allow. */
  static async load(remains: GroupRemains, window: DedupWindow): Promise<SalvagedPartition> {
    const partition = new SalvagedPartition(remains, window, await remains.latestImage())
    const machine = partition.#machine
    for await (const entry of remains.entriesAfter(machine.appliedSlot)) {
      machine.apply(entry)
      if (machine.location !== undefined) partition.#replayed.push(machine.location)
    }
    return partition
  }

  /** The offset from which an unknown number of records is lost, if a lost entry has ended the replay. */
  get lostFrom(): number | undefined {
    return this.#machine.appliedSlot < this.#remains.lastSlot ? this.#machine.nextOffset : undefined
  }

  /** The state with which the new log begins. Its slot is above all old ones, because slots name the files of the archive. */
  get start(): MachineImage {
    const { rows, offset } = this.#machine.withoutLocalRecords()
    return {
      rows,
      applied: { slot: this.#remains.lastSlot, nextOffset: offset, lastAppendedAtMs: 0, logBytes: 0 },
    }
  }

  /** The bodies of the new log's entries. */
  async *bodies(): AsyncGenerator<Uint8Array> {
    const { nextOffset, sealedAt, rounds } = this.#machine
    let written = this.start.applied.nextOffset
    for await (const source of this.#sources()) {
      if (source.next <= written) continue
      this.#noteLost(Math.max(written, rounds.state.active.below), source.from)
      const entry = await this.#remains.entry(source.slot)
      const records = entry && this.#shownRecords(entry, source.from)
      const from = written
      if (records === undefined) this.#noteLost(Math.max(from, source.from), source.next)
      yield* restoreSteps(from, source.next, records?.filter(({ offset }) => offset >= from) ?? [])
      written = source.next
    }
    this.#noteLost(Math.max(written, rounds.state.active.below), nextOffset)
    if (written < nextOffset) yield* restoreSteps(written, nextOffset, [])
    if (sealedAt !== undefined) yield encodeStep({ kind: 'seal', revision: sealedAt })
  }

  async *#sources(): AsyncGenerator<Source> {
    const { survivors, state } = this.#machine.rounds
    for (const { slot, baseOffset, endOffset } of survivors) yield { slot, from: baseOffset, next: endOffset }
    const sourcesOf = ({ slot, baseOffset: from, recordCount }: BatchLocation): Source[] =>
      from < state.active.below ? [] : [{ slot, from, next: from + recordCount }]
    for await (const location of this.#remains.locations())
      if (location.slot <= this.#image.applied.slot) yield* sourcesOf(location)
    yield* this.#replayed.flatMap(sourcesOf)
  }

  /** The entry's records that readers get. Undefined if their transaction is undecided, because a segment cannot hold them back. */
  #shownRecords({ body }: Entry, from: number): EncodedRecord[] | undefined {
    const step = isCompactionStep(body) ? decodeStep(body) : undefined
    if (step?.kind === 'copy') return recordsOf(step.batch, from)
    if (step?.kind === 'restore')
      return batchesOfSegment(step.segment, {})
        .filter((batch) => !isMarkerBatch(batchBody(batch)))
        .flatMap((batch) => recordsOf(batchBody(batch), batch.baseOffset))
    const transaction = transactionOf(body)
    if (transaction === undefined) return recordsOf(body, from)
    const { transactions } = this.#machine
    if (isMarker(transaction) || transactions.isAborted(transaction.producerId, from)) return []
    return from < (transactions.firstOffsetOf(transaction.producerId) ?? Infinity)
      ? recordsOf(body, from)
      : undefined
  }

  #noteLost(from: number, next: number): void {
    const last = this.lost.at(-1)
    if (from >= next) return
    if (last?.next === from) last.next = next
    else this.lost.push({ from, next })
  }
}

function recordsOf(body: Uint8Array, baseOffset: number): EncodedRecord[] {
  let next = baseOffset
  return openBatch(body).flatMap((part) => {
    const batch = committedBatch(part, next)
    next = batch.endOffset
    return encodedRecords(batch)
  })
}

function restoreSteps(from: number, next: number, records: readonly EncodedRecord[]): Uint8Array[] {
  return packSegments(from, next, records).map(({ bytes }) => encodeStep({ kind: 'restore', segment: bytes }))
}
