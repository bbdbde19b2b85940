import { readU32 } from '../../../base/codec/bytes.ts'
import { SynodError } from '../../../base/errors.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import type { Topic } from '../../../base/topic.ts'
import type { TransactionRef } from './transaction.ts'

export const COPY_TYPE = 'application/vnd.synod.copy'
/** The size limit of one restore request. It is large enough for the largest record. */
export const COPY_BYTES_MAX = 16 * 1024 * 1024
export const COPY_SEGMENTS_MAX = 4_096
/** How many partitions one request for bounds may name. */
export const COPY_BOUNDS_MAX = 64
/** The offset limit of a restore. It is half of what the key index can store, so that a restored partition can still grow. */
export const COPY_OFFSET_MAX = 2 ** 47

/**
 * A copy of a partition is a series of segments. Backups and the log store them, so this layout must not change. It is big-endian.
 *
 * | bytes    | what                                                                    |
 * |----------|-------------------------------------------------------------------------|
 * | 4        | the length of the segment, including this field                          |
 * | 8, 8     | `from` and `next`                                                        |
 * | the rest | a sparse batch (../records/record-batch.ts), or nothing for a mere gap   |
 */
export const SEGMENT_HEAD_BYTES = 20
const RECORD_COUNT_AT = SEGMENT_HEAD_BYTES + 10

/** All records from offset `from` up to `next`. The other offsets in that range are gaps. */
export interface Segment {
  readonly from: number
  readonly next: number
  readonly recordCount: number
  /** The whole segment, as a view. */
  readonly bytes: Buffer
}

export interface CopyBounds {
  readonly logStart: number
  /** The high watermark. */
  readonly end: number
  /** A number that grows whenever compaction or an erasure may have removed records that an earlier copy has. */
  readonly rewrite: number
  /** The offset that the next record gets. It lies beyond `end` while a transaction is open. */
  readonly logEnd: number
  /** The transactions that have records here, and no marker yet. */
  readonly open: readonly TransactionRef[]
  /** How many transactions have ended here. */
  readonly markedCount: number
  /** The records below this offset were rewritten by compaction, restored or are only in the archive, and no longer carry transaction ids. */
  readonly copiedBelow: number
  /** A fingerprint of the log so far: the slot and the chain value of its last entry. Undefined if the log has no entry. */
  readonly history?: string | undefined
  /** Whether this log extends the one whose `history` the caller passed. Undefined if it passed none, or if that entry is gone. */
  readonly hasHistory?: boolean | undefined
  /** An older fingerprint, which covers the records below the offset `below`. The log can check it for as long as these are archived. */
  readonly archived?: { readonly history: string; readonly below: number } | undefined
}

export const COPY_HISTORY = /^[1-9]\d{0,14}-\d{1,10}$/

/** All records from offset `from` up to `next` belong to one transaction. Backups store this form. */
export type TransactionSpan = readonly [from: number, next: number, producerId: number, serial: number]

export interface CopyPage {
  /** Consecutive segments. */
  readonly body: Buffer
  readonly next: number
  /** The ranges that transactions wrote, in offset order. */
  readonly spans: readonly TransactionSpan[]
}

export interface CopyRef {
  readonly topic: Topic
  readonly partition: number
  readonly holder?: Holder | undefined
}

export interface CopyInput {
  /** Consecutive segments. */
  readonly body: Buffer
  /** Asks to trim the partition to this offset. The offset may lie beyond the partition's current end. */
  readonly start?: number | undefined
  /** The copy ends at the first record that was appended at or after this time. */
  readonly beforeMs?: number | undefined
}

export interface CopyReceipt {
  /** The end of the partition. */
  readonly nextOffset: number
  /** How many of the request's records are now in the partition, including those that an earlier request had already restored. */
  readonly recordCount: number
  /** The restore stopped early, at a record that was appended at or after `CopyInput.beforeMs`. */
  readonly isCut: boolean
}

/**
 * Copies partitions with their offsets and times (../copies/DESIGN.md). Each call works at any broker and is safe to repeat. Each can
 * fail with 'upgrade-unfinished', 'topic-deleted', 'no-leader', 'no-quorum' or 'overloaded'.
 */
export interface LogCopies {
  /** Reads the partition's bounds, linearizably. Pass `history` from an earlier result to check that this is still the same log. */
  bounds(ref: CopyRef, history?: string): Promise<CopyBounds>
  /**
   * Reads about 1 MiB of segments for a backup, linearizably, from offset `from` to at most `until` (default: the high watermark). With
   * `isUndecided`, it may read to the end of the log, and includes the records of open transactions.
   */
  read(ref: CopyRef, from: number, until: number | undefined, isUndecided?: boolean): Promise<CopyPage>
  /**
   * Restores segments of a backup, skipping offsets that the partition already has. It is not atomic: after an error, the first segments
   * may have been appended. Errors: 'invalid-copy', 'topic-not-restoring', 'offset-mismatch' {highWatermark}, 'disk-full'.
   */
  append(ref: CopyRef, input: CopyInput): Promise<CopyReceipt>
}

/** Splits a copy without decoding its records. Each segment must begin where the previous one ends. Error: 'invalid-copy'. */
export function segmentsOf(copy: Buffer, countMax = Infinity): Segment[] {
  const segments: Segment[] = []
  for (let at = 0; at < copy.length;) {
    if (segments.length === countMax) throw invalidCopy(`The copy has more than ${countMax} segments.`)
    const length = at + SEGMENT_HEAD_BYTES <= copy.length ? readU32(copy, at) : 0
    if (length < SEGMENT_HEAD_BYTES || at + length > copy.length)
      throw invalidCopy(`The copy has no whole segment at byte ${at}.`)
    const bytes = copy.subarray(at, at + length)
    const [from, next] = [Number(bytes.readBigUInt64BE(4)), Number(bytes.readBigUInt64BE(12))]
    if (next <= from || !Number.isSafeInteger(next))
      throw invalidCopy(`The segment at byte ${at} names the offsets from ${from} up to ${next}.`)
    const expected = segments.at(-1)?.next ?? from
    if (from !== expected)
      throw invalidCopy(`A segment ends at offset ${expected}, but the next one begins at ${from}.`)
    const recordCount = length >= RECORD_COUNT_AT + 2 ? bytes.readUInt16BE(RECORD_COUNT_AT) : 0
    segments.push({ from, next, recordCount, bytes })
    at += length
  }
  return segments
}

export function invalidCopy(detail: string): SynodError {
  return new SynodError('invalid-copy', detail)
}

/** Throws 'topic-not-restoring' unless the topic is being restored. */
export function requireRestoring({ name, config }: Pick<Topic, 'name' | 'config'>): void {
  if (config.origin !== null) return
  throw new SynodError('topic-not-restoring', `Topic '${name}' has no origin, so it takes no copies.`)
}

/**
 * Throws 'topic-restoring' while the topic is being restored. A worker would otherwise start before its consumer group is restored, and an
 * erasure would miss records yet to come. Stale metadata is safe here, because only a new topic can begin a restore.
 */
export function requireWhole({ name, config }: Pick<Topic, 'name' | 'config'>): void {
  if (config.origin === null) return
  throw new SynodError('topic-restoring', `Topic '${name}' is still being restored.`, { retryAfterMs: 1_000 })
}
