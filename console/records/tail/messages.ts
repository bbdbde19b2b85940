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
  /** A start position of the API. Without one, the tail is live and lists the newest record first. */
  readonly from: string | undefined
  /** A start position before which the tail ends. */
  readonly to: string | undefined
  /** Only the records with exactly this key. Empty for all. */
  readonly key: string
  readonly filter: string
  /** If so, offsets do not count the records. */
  readonly hasGaps: boolean
  /** The time that orders the partitions' records, and that a range means. */
  readonly clock: 'stored' | 'producer'
}

/** Whether the broker selects the records. */
export function isSearch({ key, filter }: TailQuery): boolean {
  return key !== '' || filter !== ''
}

/** Undefined unless the start position is a time. */
export function timeIn(position: string | undefined): number | undefined {
  const timeMs = position?.startsWith('time:') === true ? Date.parse(position.slice(5)) : Number.NaN
  // Brokers accept no other years, and say so.
  return timeMs >= 0 && timeMs < Date.UTC(10_000, 0) ? timeMs : undefined
}

/** Which rows the page shows, and how. */
export interface TailView {
  /** If the oldest record is listed first, this index also counts the rows that have left the ring. */
  readonly first: number
  readonly count: number
  /** The paths of the fields that are columns. With none, a row shows the value in one line. */
  readonly columns: readonly string[] | 'automatic'
  readonly wantsFields: boolean
  /** Keeps the rows of a live tail in place, or pauses a search. */
  readonly isHeld: boolean
  /** Reading the records that existed at the start pauses once it has found this many. */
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
  /** The size of the sample. */
  readonly count: number
  /** Its values that are not text. */
  readonly binary: number
  readonly misses: readonly Miss[]
}

export interface Snapshot {
  /** `reading` lasts until the records that existed at the start are read. */
  readonly phase: 'starting' | 'reading' | 'paused' | 'following' | 'ended'
  readonly problem: Problem | undefined
  readonly first: number
  readonly rows: readonly Row[]
  readonly columns: readonly Column[]
  /** The number of rows that scrolling can reach. */
  readonly length: number
  /** The number of older rows that have left the ring. */
  readonly dropped: number
  /** Each record counts once, also across brokers. In a search, these are the offsets that the broker has passed. */
  readonly received: number
  readonly matched: number
  /** The matches that have become rows. The others wait for their turn. */
  readonly found: number
  /** Records that are not in a range of the producers' times. */
  readonly outside: number
  /** Set if a live list also reads backwards. Its records are in none of the counts above. */
  readonly history: { readonly scanned: number; readonly found: number; readonly isDone: boolean } | undefined
  /** The list has no room for the rest of its history. */
  readonly isFull: boolean
  /** Why no record has matched, as far as a sample shows. */
  readonly reasons: Reasons | undefined
  /** The fields of a sample of the records, if the view wants them. */
  readonly fields: readonly KnownField[]
  /** Some producer's time is more than a second away from the time at which its record was stored. */
  readonly hasTwoTimes: boolean
  /** The sum of the offsets at which reading began. */
  readonly startSum: number
  readonly skipped: number
  /** The number of records between the start and the end, as of the start. It shrinks as gaps are found. */
  readonly total: number
  /** Records that were found since the rows were held. */
  readonly missed: number
  /** The rate of new records that match. Undefined for the first second. */
  readonly perSecond: number | undefined
}
