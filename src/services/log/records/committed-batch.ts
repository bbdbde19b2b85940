import { asBuffer, writeU32 } from '../../../base/codec/bytes.ts'
import { invariant } from '../../../base/invariant.ts'
import type { RecordSpans } from '../port/record-spans.ts'
import type { CommittedBatch, Idempotency, Packing, SlotRef, StoredRecord } from '../port/record.ts'
import { readPacking } from './packed-batch.ts'
import {
  appendedAtOf,
  BATCH_FIXED_BYTES,
  eachRecord,
  encodeMarker,
  PACKED,
  peekBatch,
  recordCountOf,
  RECORDS_PER_BATCH_MAX,
  SPARSE,
  writeFixedHeader,
} from './record-batch.ts'
import {
  addSpan,
  isTombstoneRecord,
  keyOfRecord,
  readStoredRecord,
  readUint53,
  writeInt53,
} from './record-codec.ts'
import { SPARSE_ROW_BYTES, unpackRows } from './sparse-rows.ts'

/** The records of one append: consecutive offsets, and one time. */
class DenseBatch implements CommittedBatch {
  /** Accessed only through `batchBody`. */
  readonly body: Buffer
  readonly baseOffset: number
  readonly recordCount: number
  readonly appendedAtMs: number
  readonly byteLength: number
  readonly packing: Packing | undefined
  readonly slot: number | undefined
  readonly ballot: string | undefined
  #records: WeakRef<readonly StoredRecord[]> | undefined

  constructor(body: Buffer, baseOffset: number, slotRef: SlotRef) {
    this.body = body
    this.slot = slotRef.slot
    this.ballot = slotRef.ballot
    this.baseOffset = baseOffset
    this.byteLength = body.length
    this.appendedAtMs = appendedAtOf(body)
    this.recordCount = recordCountOf(body)
    this.packing = body[0] === PACKED ? readPacking(body, peekBatch(body, true)) : undefined
  }

  get endOffset(): number {
    return this.baseOffset + this.recordCount
  }

  get idempotency(): Idempotency | undefined {
    return peekBatch(this.body, true).idempotency
  }

  get records(): readonly StoredRecord[] {
    const known = this.#records?.deref()
    if (known !== undefined) return known
    const records = recordsBetween(this, 0, Infinity)
    this.#records = new WeakRef(records)
    return records
  }

  spans(first: number, end: number): RecordSpans {
    const spans: RecordSpans = { bytes: this.body, timestamps: [], fields: [] }
    eachRecord(this.body, peekBatch(this.body, true), (start, recordEnd, index) => {
      if (index >= first && index < end) addSpan(spans, start, recordEnd)
    })
    return spans
  }

  indexAt(offset: number): number {
    return Math.min(this.recordCount, Math.max(0, offset - this.baseOffset))
  }

  offsetOf(index: number): number {
    return this.baseOffset + index
  }

  appendedAtMsOf(_index: number): number {
    return this.appendedAtMs
  }
}

/** Copies of some records of a partition, each with its own offset and time. */
class SparseBatch extends DenseBatch {
  override get endOffset(): number {
    return this.offsetOf(this.recordCount - 1) + 1
  }

  override indexAt(offset: number): number {
    let [low, high] = [0, this.recordCount]
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.offsetOf(middle) < offset) low = middle + 1
      else high = middle
    }
    return low
  }

  override offsetOf(index: number): number {
    return readUint53(this.body, BATCH_FIXED_BYTES + index * SPARSE_ROW_BYTES)
  }

  override appendedAtMsOf(index: number): number {
    return readUint53(this.body, BATCH_FIXED_BYTES + index * SPARSE_ROW_BYTES + 8)
  }
}

/** A sparse batch whose rows are stored as runs. No cache accounts for the expanded rows, so it holds them weakly. */
class PackedSparseBatch extends SparseBatch {
  #rows: WeakRef<Buffer> | undefined
  #endOffset: number | undefined

  override get endOffset(): number {
    return (this.#endOffset ??= super.endOffset)
  }

  override offsetOf(index: number): number {
    return readUint53(this.#expanded(), index * SPARSE_ROW_BYTES)
  }

  override appendedAtMsOf(index: number): number {
    return readUint53(this.#expanded(), index * SPARSE_ROW_BYTES + 8)
  }

  #expanded(): Buffer {
    let rows = this.#rows?.deref()
    if (rows === undefined) this.#rows = new WeakRef((rows = rowsOfPacked(this.body)))
    return rows
  }
}

/** The offsets and times of a packed sparse batch, as an unpacked one has them. Throws `MalformedBatchError`. */
export function rowsOfPacked(body: Buffer): Buffer {
  const runs = body.subarray(BATCH_FIXED_BYTES + 2, peekBatch(body, true).contentStart)
  return unpackRows(runs, recordCountOf(body))
}

/** A placeholder for a range of offsets without records. It is encoded as a transaction marker, so reads skip it. */
class GapBatch extends DenseBatch {
  static readonly #body = encodeMarker({ producerId: 0, serial: 0, isCommit: false, takesOffset: true })
  readonly #endOffset: number

  constructor(from: number, next: number, slotRef: SlotRef) {
    super(GapBatch.#body, from, slotRef)
    this.#endOffset = next
  }

  override get endOffset(): number {
    return this.#endOffset
  }

  override indexAt(_offset: number): number {
    return 0
  }
}

/** A placeholder batch for the offsets from `from` up to `next`, where a restore left a gap. The caches need contiguous batches. */
export function gapBatch(from: number, next: number, slotRef: SlotRef): CommittedBatch {
  return new GapBatch(from, next, slotRef)
}

/**
 * Wraps a batch whose first record has `baseOffset`. `records` decodes lazily and holds the result weakly: decoded records
 * can be many times larger than their bytes, and no cache accounts for them.
 * Throws `MalformedBatchError` if the fixed header is invalid.
 */
export function committedBatch(body: Uint8Array, baseOffset: number, slotRef: SlotRef = {}): CommittedBatch {
  invariant(
    Number.isSafeInteger(baseOffset) && baseOffset >= 0,
    'An offset is a whole number from 0.',
    baseOffset,
  )
  const Batch = body[1] !== SPARSE ? DenseBatch : body[0] === PACKED ? PackedSparseBatch : SparseBatch
  return new Batch(asBuffer(body), baseOffset, slotRef)
}

/** The bytes that were passed to `committedBatch`. Do not modify them. */
export function batchBody(batch: CommittedBatch): Buffer {
  invariant(batch instanceof DenseBatch, 'Only a batch that came from a log has a body.')
  return batch.body
}

/**
 * The records from offset `from` up to, but not including, offset `end`. It decodes only these, and keeps nothing. Values are views
 * into the batch. Throws `MalformedBatchError`.
 */
export function recordsBetween(batch: CommittedBatch, from: number, end: number): StoredRecord[] {
  const body = batchBody(batch)
  const [first, last] = [batch.indexAt(from), batch.indexAt(end)]
  const records: StoredRecord[] = []
  eachRecord(body, peekBatch(body, true), (start, recordEnd, index) => {
    if (index < first || index >= last) return
    const [offset, appendedAtMs] = [batch.offsetOf(index), batch.appendedAtMsOf(index)]
    records.push(readStoredRecord(body, { start, end: recordEnd, offset, appendedAtMs }))
  })
  return records
}

/** A record in its stored form. `record-codec.ts` reads its fields without decoding the rest. */
export interface EncodedRecord {
  readonly offset: number
  readonly appendedAtMs: number
  /** A view into its batch. */
  readonly bytes: Buffer
}

export function isKeysTombstone({ bytes }: EncodedRecord): boolean {
  return isTombstoneRecord(bytes) && keyOfRecord(bytes) !== undefined
}

/** The records from offset `from` up to offset `until`, in order. Throws `MalformedBatchError`. */
export function encodedRecords(batch: CommittedBatch, from = 0, until = Infinity): EncodedRecord[] {
  const body = batchBody(batch)
  const [first, last] = [batch.indexAt(from), batch.indexAt(until)]
  const records: EncodedRecord[] = []
  eachRecord(body, peekBatch(body, true), (start, end, index) => {
    if (index < first || index >= last) return
    const bytes = body.subarray(start, end)
    records.push({ offset: batch.offsetOf(index), appendedAtMs: batch.appendedAtMsOf(index), bytes })
  })
  return records
}

/** Copies 1 to `RECORDS_PER_BATCH_MAX` records, in the order of their offsets, into a batch that may have gaps. */
export function sparseBatch(records: readonly EncodedRecord[]): CommittedBatch {
  const [first] = records
  invariant(first !== undefined && records.length <= RECORDS_PER_BATCH_MAX, 'A batch is within the bounds.')
  const headerBytes = BATCH_FIXED_BYTES + records.length * (SPARSE_ROW_BYTES + 4)
  const body = Buffer.allocUnsafe(records.reduce((sum, { bytes }) => sum + bytes.length, headerBytes))
  let at = writeFixedHeader(body, SPARSE, first.appendedAtMs, records.length)
  for (const { offset, appendedAtMs } of records)
    at = writeInt53(body, appendedAtMs, writeInt53(body, offset, at))
  for (const { bytes } of records) at = writeU32(body, bytes.length, at)
  for (const { bytes } of records) at += bytes.copy(body, at)
  return new SparseBatch(body, first.offset, {})
}
