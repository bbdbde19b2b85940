import type { Problem, Schemas } from '../../api/types.ts'
import { Credit, each, exceeds, NOTHING, TWO_SECONDS, WINDOW } from './credit.ts'
import { isSearch, timeIn, type GapRow, type Received, type TailQuery } from './messages.ts'
import type { Frame, Subscribe, Subscription, Subscriptions } from './subscriptions.ts'

type Positions = readonly Schemas['SessionPosition'][]

/** A live tail begins with about this many records, so that a quiet topic shows its latest ones. */
const BACKLOG = 1_000

/** Whether a live query must read backwards for its first rows: in a search, or with gaps, the last offsets may yield no record. */
export function needsHistory(query: TailQuery): boolean {
  return query.from === undefined && (isSearch(query) || query.hasGaps)
}

/** Reads each record of a query once, across reconnects. It learns the end offsets, and its lag, from subscriptions with no credit. */
export class Reader {
  problem: Problem | undefined
  /** The number of offsets between the start and the end. Undefined until both are known. */
  total: number | undefined
  /** The number of offsets read so far, with or without a record. Skipped and trimmed ranges do not count. */
  passed = 0
  /** The number of records left out because their producer's timestamp is outside the requested range. */
  outside = 0
  /** The topic is closed, and all of its records have arrived. */
  isComplete = false
  startCursor: string | undefined
  /** The sum of the offsets at which reading began. */
  startSum = 0
  readonly #query: TailQuery
  readonly #producerRangeMs: readonly [from: number, to: number] | undefined
  readonly #subscriptions: Subscriptions
  readonly #onItem: (item: Received | GapRow, isOutside?: boolean) => void
  /** Whether the reader may skip records to keep up. A live tail may, but a search may not. */
  readonly #maySkip: boolean
  readonly #credit: Credit
  readonly #next = new Map<number, number>()
  #ends: ReadonlyMap<number, number> | undefined
  #cursor: string | undefined
  #reading: Subscription | undefined
  #asking: Subscription | undefined
  #sinceCheck = NOTHING

  constructor(
    query: TailQuery,
    subscriptions: Subscriptions,
    onItem: (item: Received | GapRow, isOutside?: boolean) => void,
  ) {
    const fromMs = query.clock === 'producer' ? timeIn(query.from) : undefined
    this.#producerRangeMs = fromMs === undefined ? undefined : [fromMs, timeIn(query.to) ?? Infinity]
    // Brokers have no index of the producers' times, so such a range has to look at every record.
    this.#query = fromMs === undefined ? query : { ...query, from: 'earliest', to: query.to && 'latest' }
    this.#subscriptions = subscriptions
    this.#onItem = onItem
    this.#maySkip = query.from === undefined && !isSearch(query)
    this.#credit = new Credit(this.#maySkip)
  }

  /** The partitions that have not yet been read up to the end offset that they had when the query started. */
  get behind(): number[] {
    const ends = [...(this.#ends ?? [])]
    return ends
      .filter(([partition, end]) => (this.#next.get(partition) ?? 0) < end)
      .map(([partition]) => partition)
  }

  get isCaughtUp(): boolean {
    return this.total !== undefined && this.behind.length === 0
  }

  /** Starts, or continues after the last record. */
  open(): void {
    this.close()
    if (this.#ends === undefined)
      return this.#askEnds((ends) => {
        this.#ends = new Map(ends.map(({ partition, nextOffset }) => [partition, nextOffset]))
        this.open()
      })
    const from =
      this.#query.from ?? (needsHistory(this.#query) ? 'latest' : `-${Math.ceil(BACKLOG / this.#ends.size)}`)
    this.#read(this.#cursor === undefined ? { from } : { cursor: this.#cursor })
  }

  close(): void {
    this.#reading?.close()
    this.#asking?.close()
    this.#reading = this.#asking = undefined
  }

  /** Asks for more records. The broker stops by itself when this is no longer called. */
  grant(nowMs: number): void {
    const grant = this.#reading && this.#credit.take(nowMs)
    if (grant !== undefined) this.#reading?.grant(grant)
  }

  #subscribe(
    start: Pick<Subscribe, 'from' | 'cursor' | 'selection' | 'credit'>,
    onFrame: (frame: Frame) => void,
  ): Subscription {
    const { topic, partition } = this.#query
    const request = { topic, ...(partition !== undefined && { partitions: [partition] }), ...start }
    return this.#subscriptions.open(request, (frame) => {
      this.problem = frame.type === 'error' ? frame.problem : undefined
      if (frame.type === 'error') this.close()
      else onFrame(frame)
    })
  }

  #askEnds(then: (ends: Positions) => void): void {
    this.#asking = this.#subscribe({ from: this.#query.to ?? 'latest', credit: NOTHING }, (frame) => {
      this.#asking?.close()
      this.#asking = undefined
      if (frame.type === 'subscribed') then(frame.positions)
    })
  }

  #read(start: Pick<Subscribe, 'from' | 'cursor'>): void {
    this.#reading?.close()
    this.#credit.reset()
    const { key, filter } = this.#query
    const selection = { ...(key !== '' && { keys: [key] }), ...(filter !== '' && { filter }) }
    this.#reading = this.#subscribe(
      { ...start, ...(isSearch(this.#query) && { selection }), credit: WINDOW },
      (frame) => {
        if (frame.type === 'error') return
        this.isComplete = frame.type === 'complete'
        if (frame.type === 'complete') return
        this.#cursor = frame.cursor
        this.startCursor ??= frame.cursor
        if (frame.type === 'subscribed') this.#passOthers(frame.positions)
        if (frame.type === 'records') this.#receive(frame.records, frame.position)
        else if (frame.type === 'reset') this.#moveTo(frame.resumeFrom, 'trimmed')
        else this.#moveTo(frame.positions, 'from' in start ? 'skipped' : 'trimmed')
      },
    )
  }

  /** The broker reads only the partitions that can hold an indexed key, so the others count as read up to their ends. */
  #passOthers(positions: Positions): void {
    const read = new Set(positions.map(({ partition }) => partition))
    for (const [partition, end] of this.#ends!) {
      if (read.has(partition)) continue
      this.#next.set(partition, Math.max(end, this.#next.get(partition) ?? 0))
      if (this.total === undefined) this.startSum += end
    }
  }

  #moveTo(positions: Positions, gap: GapRow['gap']): void {
    const count = this.total === undefined ? 0 : this.#distanceTo(positions)
    for (const { partition, nextOffset } of positions)
      this.#next.set(partition, Math.max(nextOffset, this.#next.get(partition) ?? 0))
    if (this.total === undefined)
      this.startSum += positions.reduce((sum, { nextOffset }) => sum + nextOffset, 0)
    this.total ??= this.#distanceTo(
      [...(this.#ends ?? [])].map(([partition, nextOffset]) => ({ partition, nextOffset })),
    )
    if (count > 0) this.#onItem({ gap, count })
  }

  #distanceTo(positions: Positions): number {
    const distances = positions.map(
      ({ partition, nextOffset }) => nextOffset - (this.#next.get(partition) ?? 0),
    )
    return distances.reduce((sum, distance) => sum + Math.max(0, distance), 0)
  }

  #receive(records: readonly Received[], end: Positions[number] | undefined): void {
    let bytes = 0
    for (const record of records) {
      const { partition, offset } = record
      bytes += creditBytesOf(record)
      // Ignore a record that was already read. After skipping ahead, a quiet partition sends its last record again.
      if (offset < (this.#next.get(partition) ?? 0)) continue
      this.#pass(partition, offset + 1)
      if (offset >= this.#endOf(partition)) continue
      const isOutside = this.#isOutside(record)
      if (isOutside) this.outside++
      this.#onItem(record, isOutside)
    }
    if (end !== undefined) this.#pass(end.partition, end.nextOffset)
    const amount = { records: records.length, bytes }
    this.#credit.consumed(amount)
    this.#sinceCheck = each((unit) => this.#sinceCheck[unit] + amount[unit])
    if (this.#maySkip && this.#asking === undefined && exceeds(this.#sinceCheck, TWO_SECONDS))
      this.#skipIfFarBehind()
  }

  #endOf(partition: number): number {
    return this.#query.to === undefined ? Infinity : (this.#ends?.get(partition) ?? 0)
  }

  #pass(partition: number, nextOffset: number): void {
    const before = this.#next.get(partition) ?? 0
    this.passed += Math.max(0, Math.min(nextOffset, this.#endOf(partition)) - before)
    this.#next.set(partition, Math.max(before, nextOffset))
  }

  #isOutside({ timestamp }: Received): boolean {
    if (this.#producerRangeMs === undefined) return false
    const timeMs = Date.parse(timestamp)
    return timeMs < this.#producerRangeMs[0] || timeMs >= this.#producerRangeMs[1]
  }

  /** If the lag is too large, jumps to the last record of each partition, so that there is something to see if the burst has ended. */
  #skipIfFarBehind(): void {
    const recordBytes = this.#sinceCheck.bytes / this.#sinceCheck.records
    this.#sinceCheck = NOTHING
    this.#askEnds((ends) => {
      const records = this.#distanceTo(ends)
      if (exceeds({ records, bytes: records * recordBytes }, TWO_SECONDS)) this.#read({ from: '-1' })
    })
  }
}

const encoder = new TextEncoder()

function creditBytesOf({ key = '', keyBase64 = '', value }: Received): number {
  return value.length + encoder.encode(key).length + atob(keyBase64).length
}
