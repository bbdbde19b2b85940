import { commonNames, fits, measure, type Column } from '../values/columns.ts'
import { TimeMerge } from './merge.ts'
import type { GapRow, Received, Snapshot, TailQuery, TailView } from './messages.ts'
import { Reader } from './reader.ts'
import { Ring } from './ring.ts'
import { timesOf } from './received.ts'
import { entryOf, membersOf, rowOf, type Entry } from './rows.ts'
import { Search } from './search.ts'
import type { Subscriptions } from './subscriptions.ts'

const RING_ROWS = 5_000
const RATE_WINDOW_MS = 3_000
const RETRY_MS = 1_000
/** Many producers set the current time. That is no reason for a second column. */
const SAME_TIME_MS = 1_000

/** The list of records behind the Records tab. It runs in the worker, and hands out only the rows that are in view. */
export class Tail {
  readonly reader: Reader
  readonly #query: TailQuery
  readonly #search: Search
  readonly #merge = new TimeMerge<Entry>()
  readonly #ring = new Ring<Entry | GapRow>(RING_ROWS)
  readonly #counts = { found: 0, skipped: 0 }
  #samples: { readonly atMs: number; readonly received: number; readonly matched: number }[] = []
  #view: TailView
  #held: { readonly ring: Ring<Entry | GapRow>; readonly found: number } | undefined
  #columns: Column[] = []
  #retryAtMs = 0
  #hasTwoTimes = false
  /** The columns that every entry of a long value has kept. Undefined until there is such an entry. */
  #kept: readonly string[] | undefined

  constructor(query: TailQuery, view: TailView, subscriptions: Subscriptions) {
    this.#search = new Search(query)
    this.#query = query
    this.#view = view
    this.reader = new Reader(this.#search.reading, subscriptions, (item) => this.#add(item))
  }

  /** False if a new column needs parts of long values that the ring has not kept. Then the records must be read again. */
  canShow({ columns }: TailView): boolean {
    return columns === 'automatic' || columns.every((name) => this.#kept?.includes(name) ?? true)
  }

  /** The ring changes only at a tick, so holding keeps exactly the rows that the user saw. */
  show(view: TailView): void {
    this.#view = view
    if (!view.isHeld || !this.#isLive) this.#held = undefined
    else if (this.#counts.found > 0 && this.reader.isCaughtUp)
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
  }

  /** Call this several times a second. It returns what the page should show now. */
  tick(nowMs: number): Snapshot {
    const { behind, problem, total, isCaughtUp } = this.reader
    // A stopped search shows all that it has found.
    this.#release(this.#view.isHeld && !this.#isLive ? [] : behind)
    this.advance(nowMs)
    // A tail that is held from its start first gets its rows.
    this.show(this.#view)
    if (problem?.retryable === true && nowMs >= this.#retryAtMs) {
      this.#retryAtMs = nowMs + (problem.retryAfterMs ?? RETRY_MS)
      this.reader.open()
    }
    const isDone = isCaughtUp && this.#merge.size === 0
    const hasEnded = isDone && this.#query.to !== undefined
    if (hasEnded) this.reader.close()
    const running = isDone ? 'following' : this.#isPaused ? 'paused' : 'reading'
    const { found, skipped } = this.#counts
    return {
      phase: total === undefined ? 'starting' : hasEnded ? 'ended' : running,
      problem,
      ...this.#search.counts,
      misses: isDone || this.#isPaused ? this.#search.misses : [],
      fields: this.#view.wantsFields ? this.#search.fields : [],
      hasTwoTimes: this.#hasTwoTimes,
      startSum: this.reader.startSum,
      found,
      skipped,
      total: total ?? 0,
      missed: found - (this.#held?.found ?? found),
      ...this.#rates(nowMs, isCaughtUp),
      ...this.#window(),
    }
  }

  #add(item: Received | GapRow): void {
    if ('gap' in item) {
      this.#release([])
      this.#ring.push(item)
      this.#counts.skipped += item.count
      return
    }
    const { storedMs, producerMs } = timesOf(item)
    if (Math.abs(storedMs - producerMs) > SAME_TIME_MS) this.#hasTwoTimes = true
    const chosen = this.#view.columns === 'automatic' ? [] : this.#view.columns
    const entry = this.#search.finds(item) ? entryOf(item, this.#search.terms, chosen) : undefined
    if (entry?.beyond) this.#kept = chosen
    this.#merge.add(item.partition, this.#query.clock === 'producer' ? producerMs : storedMs, entry)
  }

  #release(behind: readonly number[]): void {
    const room = this.#isLive ? Infinity : Math.max(0, this.#view.wanted - this.#counts.found)
    for (const entry of this.#merge.take(behind, room)) {
      this.#ring.push(entry)
      this.#counts.found++
    }
  }

  /** The records that existed at the start do not count. */
  #rates(atMs: number, isCaughtUp: boolean): Pick<Snapshot, 'receivedPerSecond' | 'foundPerSecond'> {
    const { received, matched } = this.#search.counts
    const last = this.#samples.at(-1)
    if (isCaughtUp && (last === undefined || atMs - last.atMs >= 1_000)) {
      const recent = this.#samples.filter((sample) => atMs - sample.atMs <= RATE_WINDOW_MS + 500)
      this.#samples = [...recent, { atMs, received: received + this.#counts.skipped, matched }]
    }
    const [from, to] = [this.#samples[0], this.#samples.at(-1)]
    const rateOf = (name: 'received' | 'matched') =>
      from && to && from !== to ? ((to[name] - from[name]) * 1_000) / (to.atMs - from.atMs) : undefined
    return { receivedPerSecond: rateOf('received'), foundPerSecond: rateOf('matched') }
  }

  #window(): Pick<Snapshot, 'first' | 'rows' | 'columns' | 'length' | 'dropped'> {
    const ring = this.#held?.ring ?? this.#ring
    const { length, droppedCount } = ring
    const { count, columns } = this.#view
    const first = Math.max(0, Math.min(this.#view.first - (this.#isLive ? 0 : droppedCount), length - count))
    const items = Array.from({ length: Math.min(count, length) }, (_, index) =>
      ring.at(this.#isLive ? length - 1 - first - index : first + index)!,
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
      return 'gap' in item ? item : rowOf(item, cells, this.#search.terms)
    })
    return { first, rows, columns: this.#columns, length, dropped: droppedCount }
  }
}
