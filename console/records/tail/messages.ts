import { parseTimestamp } from '../../../src/base/time/timestamp.ts'
import type { Problem, Schemas } from '../../api/types.ts'
import type { Column } from '../values/columns.ts'
import type { Token } from '../values/json.ts'
import type { Miss } from '../values/misses.ts'

/** A record from a binary frame. A tombstone has an empty value and no `form`. */
export type Received = Schemas['BinaryRecord'] & { readonly value: Uint8Array }

/** Which records to read. */
export interface TailQuery {
  readonly topic: string
  readonly partition: number | undefined
  /** Where to start, as in the API's `from` parameter. If undefined, the list follows new records live, newest first. */
  readonly from: string | undefined
  /** Where to stop (exclusive), in the syntax of the API's `from` parameter. */
  readonly to: string | undefined
  /** Only the records with exactly this key. Empty for all. */
  readonly key: string
  readonly filter: string
  /** Whether the topic may have offsets without a record, so that a difference of offsets is not a record count. */
  readonly hasGaps: boolean
  /** Which time is used for sorting and for time ranges: the broker's append time, or the producer's timestamp. */
  readonly clock: 'stored' | 'producer'
}

/** Whether the query has a key or a filter, so that the broker sends only the matching records. */
export function isSearch({ key, filter }: TailQuery): boolean {
  return key !== '' || filter !== ''
}

/** Parses a start position that is a time into epoch milliseconds. Undefined for any other position. */
export function timeIn(position: string | undefined): number | undefined {
  return parseTimestamp(position ?? '')
}

/** Which rows the page shows, and how. */
export interface TailView {
  /** The index of the first row to show. In an oldest-first list, it also counts the rows evicted from the ring buffer. */
  readonly first: number
  readonly count: number
  /** The paths of the fields that are columns. With none, a row shows the value in one line. */
  readonly columns: readonly string[] | 'automatic'
  readonly wantsFields: boolean
  /** Keeps the rows of a live tail in place, or pauses a search. */
  readonly isHeld: boolean
  /** How many existing records to load. Reading them pauses once this many have been found. */
  readonly wanted: number
}

export interface RecordRow {
  readonly partition: number
  readonly offset: number
  readonly storedMs: number
  /** The same as `storedMs`, unless the producer has set a time. */
  readonly producerMs: number
  readonly key: readonly Token[]
  /** One cell for each column, or a single cell for a value that does not fit them. */
  readonly cells: readonly (readonly Token[])[]
  readonly hasColumns: boolean
}

/** Records that the tail has not read: it was too far behind, or retention had removed them. */
export interface GapRow {
  readonly gap: 'skipped' | 'trimmed'
  readonly count: number
}

export type Row = RecordRow | GapRow

export interface KnownField {
  readonly path: string
  readonly example: string
}

export interface Reasons {
  /** The number of records that were sampled to explain why the filter matches nothing. */
  readonly count: number
  /** How many of the sampled records have a binary value. */
  readonly binary: number
  readonly misses: readonly Miss[]
}

export interface Snapshot {
  /** `reading` lasts until the records that existed at the start are read. */
  readonly phase: 'starting' | 'reading' | 'paused' | 'following' | 'ended'
  readonly problem: Problem | undefined
  /** The topic is closed, and all of its records have arrived. */
  readonly isComplete: boolean
  readonly first: number
  readonly rows: readonly Row[]
  readonly columns: readonly Column[]
  /** The number of rows that scrolling can reach. */
  readonly length: number
  /** The number of older rows that were evicted from the ring buffer. */
  readonly dropped: number
  /** The number of records read, each counted once even after a failover. In a search, the number of offsets scanned. */
  readonly received: number
  readonly matched: number
  /** The number of matching records that have become rows. Other matches are still buffered for sorting or paging. */
  readonly found: number
  /** The number of records left out because their producer's timestamp is outside the requested range. */
  readonly outside: number
  /** The progress of loading older records, if a live list does that. Those records are not included in the other counts. */
  readonly history: { readonly scanned: number; readonly found: number; readonly isDone: boolean } | undefined
  /** The list has reached its row limit, so no more older records are loaded. */
  readonly isFull: boolean
  /** Why no record has matched, as far as a sample shows. */
  readonly reasons: Reasons | undefined
  /** The JSON fields found in a sample of the records. Empty unless the page has set `wantsFields`. */
  readonly fields: readonly KnownField[]
  /** Some producer's time is more than a second away from the time at which its record was stored. */
  readonly hasTwoTimes: boolean
  /** The sum of the offsets at which reading began. */
  readonly startSum: number
  readonly skipped: number
  /** The number of records between the start and the end, as of the start. It shrinks as gaps are found. */
  readonly total: number
  /** The number of new records that have arrived since the user froze the live list. */
  readonly missed: number
  /** The rate of new records that match. Undefined for the first second. */
  readonly perSecond: number | undefined
}
