import { turnOf } from '../../../base/pools/holder.ts'
import { isScan, type ReadBounds, type ReadResult, type ScanOptions } from '../port/log.ts'
import type { CommittedBatch } from '../port/record.ts'
import { matcherOf, SCAN_LIMITS, type Matcher } from '../port/selection.ts'
import { encodedRecords, sparseBatch, type EncodedRecord } from '../records/committed-batch.ts'
import { RECORDS_PER_BATCH_MAX } from '../records/record-batch.ts'
import { keyOfRecord, readStoredRecord } from '../records/record-codec.ts'

export interface ScanRequest extends Omit<ReadBounds, 'waitMs'>, ScanOptions {
  /** For a forward scan with `untilOffset`: the only offsets that can match, in ascending order. */
  readonly candidates?: readonly number[] | undefined
}

/** What another broker needs to know about a scan, in addition to the bounds of a plain read. */
export function scanFieldsOf(request: ScanRequest): Partial<ScanRequest> | undefined {
  if (!isScan(request)) return undefined
  const { selection, isBackward, untilOffset, scanBytesMax, candidates, holder } = request
  return { selection, isBackward, untilOffset, scanBytesMax, candidates, holder }
}

export interface ScanParts {
  readonly nowMs: () => number
  /** Throttles CPU work; returns a promise if it must wait. One unit of `cost` is the work of sending a byte. `turn` is the caller's id. */
  readonly pace?: ((cost: number, turn: string) => Promise<void> | undefined) | undefined
}

/** The estimated CPU costs by which scans are throttled. Evaluating one step of a filter costs about 1. */
const COST = { record: 48, filteredRecord: 256, filteredByte: 16, slice: 16 * 1024 }

/** For scan and rate limits, a record counts as at least one byte per this many filter steps. Only very costly filters reach that. */
const STEPS_PER_BYTE = 128

/** The state of one scan: where it is, what it has found, and what it has spent. Its caller supplies the batches. */
export class RecordScan {
  readonly matcher: Matcher | undefined
  readonly isBackward: boolean
  /** All records between the start and this position have been looked at. */
  position: number
  readonly #request: ScanRequest
  readonly #tools: ScanParts
  readonly #startedMs: number
  readonly #bytesMax: number
  readonly #found: EncodedRecord[] = []
  readonly #scanned = { records: 0, bytes: 0 }
  #foundBytes = 0
  /** The work that the scheduler has granted and the scan has not done yet. Negative after a record that cost more than expected. */
  #credit = 0
  #isLate = false

  constructor(request: ScanRequest, tools: ScanParts) {
    this.matcher = request.selection && matcherOf(request.selection)
    this.isBackward = request.isBackward === true
    this.position = request.fromOffset
    this.#request = request
    this.#tools = tools
    this.#startedMs = tools.nowMs()
    this.#bytesMax = Math.max(1, Math.min(request.scanBytesMax ?? Infinity, SCAN_LIMITS.bytes))
  }

  get recordsLeft(): number {
    return this.#request.recordsMax - this.#found.length
  }

  /** The scan has found enough, has reached a bound, or has lost its reader. */
  get isOver(): boolean {
    return this.#isFull || this.#request.signal?.aborted === true
  }

  get #isFull(): boolean {
    const hasEnough = this.recordsLeft <= 0 || this.#foundBytes >= this.#request.bytesMax
    return hasEnough || this.#isLate || this.#scanned.bytes >= this.#bytesMax
  }

  /** Scans from `position` to the offset `goal`, or until a limit is reached. `batches` must hold every possible match in that range. */
  async cover(batches: readonly CommittedBatch[], goal: number): Promise<void> {
    const [low, high] = this.isBackward ? [goal, this.position] : [this.position, goal]
    if (low >= high) return
    for (const batch of this.isBackward ? batches.toReversed() : batches) {
      if (batch.endOffset <= low || batch.baseOffset >= high) continue
      const records = encodedRecords(batch, low, high)
      if (this.isBackward) records.reverse()
      for (let index = 0; index < records.length; index++) {
        if (this.#isFull) return
        const record = records[index]!
        const expected = this.#expectedCost(record)
        if (this.#credit < expected) {
          const turn = this.#prepay(expected, records.length - index)
          if (turn !== undefined) await turn
          if (this.#request.signal?.aborted === true) return
        }
        this.#lookAt(record, expected)
      }
    }
    this.position = goal
  }

  /** Jumps to `offset` and tests the record there, if any. The caller guarantees that none of the skipped records can match. */
  coverCandidate(batches: readonly CommittedBatch[], offset: number): Promise<void> {
    this.position = this.isBackward ? offset + 1 : offset
    return this.cover(batches, this.isBackward ? offset : offset + 1)
  }

  /** Counts bytes that were loaded for the scan, but that it does not look at. */
  charge(byteCount: number): void {
    this.#scanned.bytes += byteCount
    this.#checkTime()
  }

  result(): Required<Pick<ReadResult, 'batches' | 'nextOffset' | 'scanned'>> {
    const found = this.isBackward ? this.#found.toReversed() : this.#found
    const batches: CommittedBatch[] = []
    for (let at = 0; at < found.length; at += RECORDS_PER_BATCH_MAX)
      batches.push(sparseBatch(found.slice(at, at + RECORDS_PER_BATCH_MAX)))
    return { batches, nextOffset: this.position, scanned: this.#scanned }
  }

  #expectedCost({ bytes }: EncodedRecord): number {
    if (this.matcher?.hasFilter === true) return COST.filteredRecord + COST.filteredByte * bytes.length
    return COST.record + (bytes.length >> 3)
  }

  /** Asks the scheduler before doing a slice of work. Otherwise all readers that a batch wakes would scan it in one loop iteration. */
  #prepay(expected: number, countLeft: number): Promise<void> | undefined {
    const { holder } = this.#request
    const credit = Math.max(expected, Math.min(COST.slice, expected * countLeft))
    const cost = credit - this.#credit
    this.#credit = credit
    this.#checkTime()
    return this.#tools.pace?.(cost, holder === undefined ? 'scans' : turnOf(holder))
  }

  /** The time limit applies only after a minimum of bytes, so that scans make progress even on a busy broker. */
  #checkTime(): void {
    if (this.#scanned.bytes >= SCAN_LIMITS.bytesInAnyTime)
      this.#isLate = this.#tools.nowMs() - this.#startedMs >= SCAN_LIMITS.ms
  }

  #lookAt(record: EncodedRecord, expected: number): void {
    const { matcher } = this
    const { bytes, offset, appendedAtMs } = record
    const work = { steps: 0 }
    let isMatch = matcher?.matchesKey(keyOfRecord(bytes)) ?? true
    if (isMatch && matcher?.hasFilter === true) {
      const decoded = readStoredRecord(bytes, { start: 0, end: bytes.length, offset, appendedAtMs })
      isMatch = matcher.passesFilter(decoded, work)
    }
    this.#credit -= Math.max(expected, work.steps)
    this.#scanned.records++
    this.#scanned.bytes += Math.max(
      bytes.length,
      SCAN_LIMITS.recordBytesMin,
      Math.floor(work.steps / STEPS_PER_BYTE),
    )
    this.position = this.isBackward ? offset : offset + 1
    if (!isMatch) return
    this.#found.push(record)
    this.#foundBytes += bytes.length
  }
}
