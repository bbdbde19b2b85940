import { hasCode, SynodError } from '../../../base/errors.ts'
import { HELD_BACK_HINT } from '../../../base/topic.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import type { TableBounds, TablePart } from '../port/keys.ts'
import type { CommittedBatch } from '../port/record.ts'
import { matcherOf } from '../port/selection.ts'
import { heldBackText } from '../port/transaction.ts'
import { batchBody, encodedRecords, sparseBatch, type EncodedRecord } from '../records/committed-batch.ts'
import { isTombstoneRecord, keyOfRecord } from '../records/record-codec.ts'
import { eachKey, keyText } from './batch-keys.ts'
import type { KeyIndex } from './key-index.ts'
import type { GenerationHead } from './rows.ts'

/** The most records and bytes that a key lookup scans at the end of the log, where the key index has not caught up yet. */
const UNCOVERED = { recordsMax: 20_000, bytesMax: 16 * 1024 * 1024 }
/** The limits of one read of the log. `tablePart` makes one such read. */
const STEP = { recordsMax: 2_000, bytesMax: 1024 * 1024 }
/** The limit of index seeks that one lookup queues at a time. */
const CONCURRENT_SEEKS_MAX = 4
const ATTEMPTS_MAX = 4

/**
 * Calls `visit` with the latest record of each key, which may be a tombstone, until `visit` returns a result. Records are loaded one at a
 * time, because each may be large. The lookup covers everything applied before the call. It restarts if records are removed meanwhile, so
 * `visit` may see a key twice. Errors: 'key-index-behind', 'overloaded'.
 */
export function findInLatest<Result>(
  index: KeyIndex,
  keys: readonly Buffer[],
  visit: (record: EncodedRecord | undefined, at: number) => Result | undefined,
  holder?: Holder,
): Promise<Result | undefined> {
  return look(index, holder, async (view) => {
    const offsets = await view.lastOffsets(keys, index.partition.highWatermark)
    for (const [at, offset] of offsets.entries()) {
      const result = visit(offset === undefined ? undefined : await view.recordAt(offset, keys[at]!), at)
      if (result !== undefined) return result
    }
    return undefined
  })
}

/**
 * Waits until the key's latest acknowledged record is readable. An open transaction earlier in the log can hide that record, and a
 * linearizable read must not return an older value. Errors: 'overloaded' if the record is still hidden after `waitMs`.
 */
export async function untilKeyIsShown(
  index: KeyIndex,
  key: Buffer,
  waitMs: number,
  holder?: Holder,
): Promise<void> {
  const { partition } = index
  if (partition.heldBack === undefined) return
  const fromOffset = await look(index, holder, (view) => view.lastHidden(key))
  if (fromOffset === undefined) return
  await partition.read({ fromOffset, recordsMax: 1, bytesMax: 1, waitMs, signal: undefined, holder })
  const held = index.partition.heldBack
  if (held === undefined || held.offset > fromOffset) return
  throw new SynodError(
    'overloaded',
    `The latest value of the key is not readable yet. ${heldBackText(held)}`,
    {
      hint: `Retry, or read without consistency=linearizable. ${HELD_BACK_HINT}`,
      retryAfterMs: 1_000,
    },
  )
}

/** Whether the partition may hold a key that belongs in another one. */
export function hasStrays(index: KeyIndex): Promise<boolean> {
  return look(index, undefined, async (view) => {
    let isFound = index.serving?.hasStrays === true
    // Include the records of open transactions, so that the answer stays true when they commit.
    view.isUncommitted = true
    await view.eachUncovered(index.partition.logEnd, (key) => {
      isFound ||= index.partitionOf(key) !== index.placement.partition
    })
    return isFound
  })
}

/** Reads the log in order, and keeps each record that the index shows as the last of its key. */
export function tablePart(index: KeyIndex, bounds: TableBounds, holder?: Holder): Promise<TablePart> {
  const { untilOffset, selection, recordsMax, bytesMax } = bounds
  const matcher = selection && matcherOf(selection)
  return look(index, holder, async (view) => {
    const fromOffset = Math.max(bounds.fromOffset, index.partition.logStart)
    if (fromOffset >= untilOffset) return { batch: undefined, nextOffset: untilOffset, scannedBytes: 0 }
    const read = await view.scan(fromOffset, untilOffset)
    let nextOffset = Math.min(read.nextOffset, untilOffset)
    let byteCount = 0
    // Keep only the last record of each key in these batches, in offset order, so that each key needs just one index lookup.
    const candidates = new Map<string, EncodedRecord>()
    for (const record of read.batches.flatMap((batch) => encodedRecords(batch, fromOffset))) {
      const key = keyOfRecord(record.bytes)
      if (key === undefined || matcher?.matchesKey(key) === false) continue
      if (record.offset >= untilOffset || candidates.size >= recordsMax || byteCount >= bytesMax) {
        nextOffset = Math.min(record.offset, untilOffset)
        break
      }
      const home = index.partitionOf(key)
      if (home !== index.placement.partition)
        throw strayRecord(index.placement.partition, record.offset, home)
      const text = keyText(key)
      byteCount -= candidates.get(text)?.bytes.length ?? 0
      candidates.delete(text)
      if (isTombstoneRecord(record.bytes)) continue
      candidates.set(text, record)
      byteCount += record.bytes.length
    }
    const records = [...candidates.values()]
    const last = await view.lastOffsets(
      records.map(({ bytes }) => keyOfRecord(bytes)!),
      untilOffset,
    )
    if (records.some(({ offset }, at) => (last[at] ?? -1) < offset)) view.contradicts('A record has no row.')
    const values = records.filter(({ offset }, at) => last[at] === offset)
    const batch = values.length === 0 ? undefined : sparseBatch(values)
    return { batch, nextOffset, scannedBytes: bytesOf(read.batches) }
  })
}

/** Runs a lookup, and retries if records or index rows were removed meanwhile. An updated key could otherwise seem to have no value. */
async function look<Result>(
  index: KeyIndex,
  holder: Holder | undefined,
  lookup: (view: View) => Promise<Result>,
): Promise<Result> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const view = new View(index, holder)
    try {
      const result = await lookup(view)
      if (view.isValid) return result
    } catch (error) {
      if (!hasCode(error, 'offset-trimmed')) throw error
    }
  }
  throw index.behind()
}

/** The index and the log as they are at one moment. */
class View {
  isUncommitted = false
  readonly #index: KeyIndex
  readonly #holder: Holder | undefined
  readonly #head: GenerationHead | undefined
  readonly #logStart: number
  readonly #version: string

  constructor(index: KeyIndex, holder: Holder | undefined) {
    this.#index = index
    this.#holder = holder
    this.#head = index.serving
    this.#logStart = index.partition.logStart
    this.#version = this.#currentVersion()
  }

  get isValid(): boolean {
    return this.#version === this.#currentVersion()
  }

  #currentVersion(): string {
    const { epoch, serving, partition } = this.#index
    return `${epoch} ${this.#head && serving?.generation} ${partition.logStart} ${partition.compactionSlot}`
  }

  /** The offset of each key's last record below `untilOffset`. Compaction may have removed that record. */
  async lastOffsets(keys: readonly Buffer[], untilOffset: number): Promise<(number | undefined)[]> {
    if (keys.length === 0) return []
    const texts = keys.map(keyText)
    const recent = new Map<string, number | undefined>(texts.map((text) => [text, undefined]))
    await this.eachUncovered(untilOffset, (key, offset) => {
      const text = keyText(key)
      if (recent.has(text)) recent.set(text, offset)
    })
    const offsets = texts.map((text) => recent.get(text))
    const head = this.#head
    if (head === undefined) return offsets
    const seek = { fromOffset: this.#logStart, untilOffset, countMax: 1, holder: this.#holder }
    const waiting = keys.entries()
    const seekAll = async () => {
      for (const [at, key] of waiting) offsets[at] ??= (await this.#index.seek(head, key, seek))[0]
    }
    await Promise.all(Array.from({ length: Math.min(keys.length, CONCURRENT_SEEKS_MAX) }, seekAll))
    return offsets
  }

  /** Visits the keyed records below `untilOffset` that are not indexed yet, in order. Errors: 'key-index-behind'. */
  async eachUncovered(untilOffset: number, visit: (key: Buffer, offset: number) => void): Promise<void> {
    let from = Math.max(this.#logStart, this.#head?.untilOffset ?? 0)
    if (untilOffset - from > UNCOVERED.recordsMax) throw this.#index.behind()
    for (let bytesMax = UNCOVERED.bytesMax; from < untilOffset;) {
      if (bytesMax <= 0) throw this.#index.behind()
      const { batches, nextOffset } = await this.scan(from, untilOffset)
      for (const batch of batches)
        eachKey(batchBody(batch), (key, at) => {
          const offset = batch.offsetOf(at)
          if (offset >= from && offset < untilOffset) visit(key, offset)
        })
      bytesMax -= bytesOf(batches)
      from = nextOffset
    }
  }

  /** The offset of the key's last committed record behind an open transaction. If that range is too long to scan, the log's last offset. */
  async lastHidden(key: Buffer): Promise<number | undefined> {
    const { partition } = this.#index
    const { highWatermark, logEnd } = partition
    this.isUncommitted = true
    let last: number | undefined
    for (let [from, bytesMax] = [highWatermark, UNCOVERED.bytesMax]; from < logEnd;) {
      if (bytesMax <= 0 || logEnd - from > UNCOVERED.recordsMax) return logEnd - 1
      const { batches, nextOffset } = await this.scan(from, logEnd)
      for (const batch of batches.filter((each) => partition.isCertain(each)))
        eachKey(batchBody(batch), (other, at) => {
          if (other.equals(key)) last = batch.offsetOf(at)
        })
      bytesMax -= bytesOf(batches)
      from = nextOffset
    }
    return last
  }

  /** Loads the key's record at `offset`. Undefined if compaction or erasure has removed it, and with it the key's older records. */
  async recordAt(offset: number, key: Buffer): Promise<EncodedRecord | undefined> {
    const [batch] = (await this.#read(offset, { recordsMax: 1, bytesMax: 1 })).batches
    const [record] = batch === undefined ? [] : encodedRecords(batch, offset, offset + 1)
    if (record === undefined) return undefined
    if (keyOfRecord(record.bytes)?.equals(key) !== true) this.contradicts('A row leads to another key.')
    return record
  }

  /** Reports that a row contradicts the log, unless this view is outdated and so proves nothing. */
  contradicts(reason: string): void {
    if (this.isValid) throw this.#index.distrust(reason)
  }

  /** Reads the next records, and then waits if the caller is being throttled. */
  async scan(fromOffset: number, untilOffset: number) {
    const recordsMax = Math.min(STEP.recordsMax, untilOffset - fromOffset)
    const read = await this.#read(fromOffset, { ...STEP, recordsMax })
    await this.#index.pace(
      read.batches.reduce((sum, { recordCount }) => sum + recordCount, 0),
      this.#holder,
    )
    return read
  }

  /** Reads the log. `fromOffset` must be below the high watermark. */
  async #read(fromOffset: number, limits: { readonly recordsMax: number; readonly bytesMax: number }) {
    const bounds = {
      fromOffset,
      ...limits,
      waitMs: 0,
      signal: undefined,
      holder: this.#holder,
      isUncommitted: this.isUncommitted,
    }
    const read = await this.#index.partition.read(bounds)
    // A read makes no progress only if the replica was reset to a shorter log.
    if (read.nextOffset <= fromOffset) throw this.#index.behind()
    return read
  }
}

function bytesOf(batches: readonly CommittedBatch[]): number {
  return batches.reduce((sum, { byteLength }) => sum + byteLength, 0)
}

export function strayRecord(partition: number, offset: number, home: number): SynodError {
  return new SynodError(
    'key-misplaced',
    `The record ${partition}@${offset} is older than the key index, and its key belongs in partition ${home}. Records of ` +
      'two partitions have no order, so this key has no latest value.',
    {
      hint: `Trim partition ${partition} beyond that record, erase the key, or copy the records to a new topic with keyIndex.`,
    },
  )
}
