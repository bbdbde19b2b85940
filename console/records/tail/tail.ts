import type { Term } from '../../../src/base/filter/parse.ts'
import { commonNames, fits, measure, type Column } from '../values/columns.ts'
import { termsOf } from '../values/terms.ts'
import { History } from './history.ts'
import { TimeMerge } from './merge.ts'
import {
  isSearch,
  type GapRow,
  type Received,
  type Snapshot,
  type TailQuery,
  type TailView,
} from './messages.ts'
import type { Get } from './pages.ts'
import { needsHistory, Reader } from './reader.ts'
import { Ring } from './ring.ts'
import { timesOf } from './received.ts'
import { entryOf, membersOf, rowOf, type Entry } from './rows.ts'
import { Sample } from './sample.ts'
import type { Subscriptions } from './subscriptions.ts'

const RING_ROWS = 5_000
const RATE_WINDOW_MS = 3_000
const RETRY_MS = 1_000
/** The longest that a search delays matches to sort them by time. A partition without matches would otherwise block the merge. */
const MERGE_WAIT_MS = 2_000
/** A producer's timestamp within this distance of the append time gets no column of its own. Many producers set the current time. */
const SAME_TIME_MS = 1_000

/** The list of records behind the Records tab. It runs in the worker, and hands out only the rows that are in view. */
export class Tail {
  readonly reader: Reader
  readonly #query: TailQuery
  readonly #terms: readonly Term[]
  readonly #get: Get
  readonly #sample = new Sample()
  readonly #history: History | undefined
  /** The rows loaded by reading backwards, newest first. They are listed after the live rows in the ring buffer. */
  readonly #older: Entry[] = []
  readonly #merge = new TimeMerge<Entry>()
  readonly #ring = new Ring<Entry | GapRow>(RING_ROWS)
  readonly #counts = { matched: 0, found: 0, skipped: 0 }
  #samples: { readonly atMs: number; readonly count: number }[] = []
  #view: TailView
  #held: { readonly ring: Ring<Entry | GapRow>; readonly found: number } | undefined
  #columns: Column[] = []
  #retryAtMs = 0
  #mergedAtMs = 0
  #isSuspended = false
  #hasTwoTimes = false
  /** The columns whose fields were saved for every row with a truncated value. Undefined until there is such a row. */
  #kept: readonly string[] | undefined

  constructor(query: TailQuery, view: TailView, subscriptions: Subscriptions, get: Get) {
    this.#terms = termsOf(query.filter)
    this.#get = get
    this.#query = query
    this.#view = view
    this.reader = new Reader(query, subscriptions, (item, isOutside) => this.#add(item, isOutside))
    if (needsHistory(query))
      this.#history = new History(query, get, (record) => this.#older.push(this.#entryOf(record)))
  }

  close(): void {
    this.reader.close()
    this.#history?.stop()
  }

  /** False if a new column needs parts of long values that were not buffered. Then the records must be read again. */
  canShow({ columns }: TailView): boolean {
    return columns === 'automatic' || columns.every((name) => this.#kept?.includes(name) ?? true)
  }

  /** Applies the page's view. Freezing a live list copies the buffer, which changes only at a tick and so is what the user saw. */
  show(view: TailView): void {
    this.#view = view
    if (!view.isHeld || !this.#isLive) this.#held = undefined
    else if (this.#counts.found + this.#older.length > 0 && this.reader.isCaughtUp)
      this.#held ??= { ring: this.#ring.copy(), found: this.#counts.found }
  }

  get #isLive(): boolean {
    return this.#query.from === undefined
  }

  get #isPaused(): boolean {
    return !this.#isLive && (this.#view.isHeld || this.#counts.found >= this.#view.wanted)
  }

  /** Call this after each frame, so that a search does not wait for the next tick. */
  advance(nowMs: number): void {
    const { behind } = this.reader
    if (behind.length > 0) this.#release(behind)
    if (!this.#isPaused) this.reader.grant(nowMs)
    const wanted = this.#isFull ? 0 : Math.min(RING_ROWS, this.#view.wanted)
    this.#history?.advance(nowMs, wanted, this.reader.startCursor)
  }

  /** Whether to stop loading older records: the row limit is reached, or evicted live rows would leave a hole in the list. */
  get #isFull(): boolean {
    return this.#history?.isDone === false && (this.#older.length >= RING_ROWS || this.#ring.droppedCount > 0)
  }

  /** Call this several times a second. It returns what the page should show now. */
  tick(nowMs: number): Snapshot {
    const { behind, problem, total, isCaughtUp, passed, outside, startSum } = this.reader
    const [query, history] = [this.#query, this.#history]
    if (this.#merge.size === 0) this.#mergedAtMs = nowMs
    const isOverdue = isSearch(query) && nowMs - this.#mergedAtMs > MERGE_WAIT_MS
    // A search that is stopped, or has waited too long, lists all its matches without waiting for slower partitions.
    this.#release(isOverdue || (this.#view.isHeld && !this.#isLive) ? [] : behind)
    this.advance(nowMs)
    // Apply the view again: a list that was frozen from the start can only be frozen once its first rows have arrived.
    this.show(this.#view)
    if (problem?.retryable === true && nowMs >= this.#retryAtMs) {
      this.#retryAtMs = nowMs + (problem.retryAfterMs ?? RETRY_MS)
      this.reader.open()
    }
    const isDone = isCaughtUp && this.#merge.size === 0
    const hasEnded = isDone && query.to !== undefined
    // A paused search must unsubscribe. Withholding credit is not enough, because the broker keeps scanning while nothing matches.
    const isSuspended = hasEnded || (isSearch(query) && this.#isPaused)
    if (isSuspended) this.reader.close()
    else if (this.#isSuspended) this.reader.open()
    this.#isSuspended = isSuspended
    const running =
      isDone && history?.isDone !== false
        ? 'following'
        : (history?.isPaused ?? this.#isPaused)
          ? 'paused'
          : 'reading'
    const { matched, found, skipped } = this.#counts
    const isMiss =
      query.filter !== '' &&
      total !== undefined &&
      running !== 'reading' &&
      matched + this.#older.length === 0
    if (isMiss) this.#sample.explain(this.#get, query)
    const received = isSearch(query) ? passed : matched + outside
    return {
      isComplete: this.reader.isComplete,
      phase: total === undefined ? 'starting' : hasEnded ? 'ended' : running,
      problem: problem ?? history?.problem,
      received,
      matched,
      outside,
      history: history && { scanned: history.scanned, found: history.found, isDone: history.isDone },
      isFull: this.#isFull,
      reasons: isMiss ? this.#sample.reasons : undefined,
      fields: this.#view.wantsFields ? this.#sample.fields : [],
      hasTwoTimes: this.#hasTwoTimes,
      startSum,
      found,
      skipped,
      total: Math.max(0, (total ?? 0) - (passed - received)),
      missed: found - (this.#held?.found ?? found),
      perSecond: this.#rate(nowMs, isCaughtUp),
      ...this.#window(),
    }
  }

  #add(item: Received | GapRow, isOutside = false): void {
    if ('gap' in item) {
      this.#release([])
      this.#ring.push(item)
      this.#counts.skipped += item.count
      return
    }
    if (!isOutside) this.#counts.matched++
    const timeMs = timesOf(item)[this.#query.clock === 'producer' ? 'producerMs' : 'storedMs']
    this.#merge.add(item.partition, timeMs, isOutside ? undefined : this.#entryOf(item))
  }

  #entryOf(record: Received): Entry {
    const chosen = this.#view.columns === 'automatic' ? [] : this.#view.columns
    const entry = entryOf(record, this.#terms, chosen)
    if (Math.abs(entry.storedMs - entry.producerMs) > SAME_TIME_MS) this.#hasTwoTimes = true
    if (entry.beyond) this.#kept = chosen
    this.#sample.addListed(record)
    return entry
  }

  #release(behind: readonly number[]): void {
    const room = this.#isLive ? Infinity : Math.max(0, this.#view.wanted - this.#counts.found)
    for (const entry of this.#merge.take(behind, room)) {
      this.#ring.push(entry)
      this.#counts.found++
    }
  }

  /** New matching records per second. Records that already existed when the query started do not count. */
  #rate(atMs: number, isCaughtUp: boolean): number | undefined {
    const last = this.#samples.at(-1)
    if (isCaughtUp && (last === undefined || atMs - last.atMs >= 1_000)) {
      const recent = this.#samples.filter((sample) => atMs - sample.atMs <= RATE_WINDOW_MS + 500)
      this.#samples = [...recent, { atMs, count: this.#counts.matched + this.#counts.skipped }]
    }
    const [from, to] = [this.#samples[0], this.#samples.at(-1)]
    return from && to && from !== to ? ((to.count - from.count) * 1_000) / (to.atMs - from.atMs) : undefined
  }

  #window(): Pick<Snapshot, 'first' | 'rows' | 'columns' | 'length' | 'dropped'> {
    const ring = this.#held?.ring ?? this.#ring
    const { droppedCount } = ring
    const length = ring.length + (droppedCount === 0 ? this.#older.length : 0)
    const { count, columns } = this.#view
    const first = Math.max(0, Math.min(this.#view.first - (this.#isLive ? 0 : droppedCount), length - count))
    const items = Array.from(
      { length: Math.min(count, length) },
      (_, index) =>
        ring.at(this.#isLive ? ring.length - 1 - first - index : first + index) ??
        this.#older[first + index - ring.length]!,
    )
    const isChosen = columns !== 'automatic'
    const values = items.map((item) =>
      'gap' in item || columns.length === 0 ? undefined : membersOf(item, isChosen),
    )
    const names = isChosen ? columns : commonNames(values, this.#columns)
    // A value that the columns would misrepresent is shown in one line.
    const fitting = values.map((value) =>
      (isChosen ? names.some((name) => value?.has(name)) : fits(value, names)) ? value : undefined,
    )
    this.#columns = measure(names, fitting, this.#columns)
    const rows = items.map((item, index) => {
      const cells = fitting[index] && names.map((name) => fitting[index]!.get(name) ?? [])
      return 'gap' in item ? item : rowOf(item, cells, this.#terms)
    })
    return { first, rows, columns: this.#columns, length, dropped: droppedCount }
  }
}
