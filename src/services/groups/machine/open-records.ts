import { DeadlineHeap } from '../../../base/time/deadline-heap.ts'
import type { KeyLimit } from './key-limit.ts'

/** A record that the group has reached but not finished. Records in the same state may share one object. */
export interface OpenRecord {
  readonly state: 'running' | 'delayed' | 'parked'
  /** The last delivery that held the record, or 0. */
  readonly delivery: number
  /** The last delivery nacked or released the record, so it can no longer acknowledge it. After a mere expiry it still can. */
  readonly isReturned: boolean
  readonly attempts: number
  /** How many leases of the record have expired since a worker last reported a failure. */
  readonly expiries: number
  /** Waiting: when it is due, in shard time. Parked: since when, in epoch milliseconds. */
  readonly time: number
  /** The hash of its key, with `order: key` or `concurrencyPerKey`. */
  readonly key: number | undefined
  /** Why the last attempt failed. */
  readonly reason: string | undefined
}

export const UNTRIED: OpenRecord = {
  state: 'delayed',
  delivery: 0,
  isReturned: false,
  attempts: 0,
  expiries: 0,
  time: 0,
  key: undefined,
  reason: undefined,
}

/** The records of one key, without the parked ones. */
interface Lane {
  /** The offsets of the waiting records, in the order in which they will start. */
  readonly delayed: number[]
  running: number
  /** How many of the waiting records no worker has had yet. */
  untried: number
}

const ascending = (a: number, b: number): number => a - b

/** The running, delayed and parked records of one partition. The same records give the same lookup results, in whatever order added. */
export class OpenRecords {
  readonly counts = { running: 0, delayed: 0, parked: 0 }
  /** The waiting records that may start, by due time: those without a key, and the first of each key that is below its limit. */
  readonly ready = new DeadlineHeap<number>(ascending)
  readonly #records = new Map<number, OpenRecord>()
  readonly #lanes = new Map<number, Lane>()
  readonly #limit: KeyLimit

  constructor(limit: KeyLimit) {
    this.#limit = limit
  }

  get byOffset(): ReadonlyMap<number, OpenRecord> {
    return this.#records
  }

  /** The waiting records that other records of their key hold up. */
  get heldByKey(): number {
    if (this.#limit.keepsOrder) return this.counts.delayed - this.ready.size
    let count = 0
    for (const [key, { delayed }] of this.#lanes) if (this.isKeyFull(key)) count += delayed.length
    return count
  }

  /** Whether other records of its key hold up this waiting record. */
  isHeldByKey(offset: number): boolean {
    const key = this.get(offset)?.key
    if (key === undefined) return false
    return this.#limit.keepsOrder ? this.ready.get(offset) === undefined : this.isKeyFull(key)
  }

  get(offset: number): OpenRecord | undefined {
    return this.#records.get(offset)
  }

  /** Whether a new record of the key must wait. */
  isKeyBusy(key: number): boolean {
    return this.isKeyFull(key) || this.waitingCountOf(key) > 0
  }

  isKeyFull(key: number): boolean {
    return this.#limit.isReached(key, this.#lanes.get(key)?.running)
  }

  /** The waiting records that go before a new one of their key. Retries do so only if the group keeps the order. */
  waitingCountOf(key: number): number {
    const lane = this.#lanes.get(key)
    return (this.#limit.keepsOrder ? lane?.delayed.length : lane?.untried) ?? 0
  }

  /** Offers the first waiting record of a key to leases, or withdraws it if the key is at its limit. */
  reconsider(key: number): void {
    const first = this.#lanes.get(key)?.delayed[0]
    if (first === undefined) return
    if (this.isKeyFull(key)) this.ready.delete(first)
    else this.ready.set(first, this.#records.get(first)!.time)
  }

  /** Ascending. */
  parkedOffsets(): number[] {
    const offsets: number[] = []
    if (this.counts.parked === 0) return offsets
    for (const [offset, { state }] of this.#records) if (state === 'parked') offsets.push(offset)
    return offsets.sort(ascending)
  }

  /** Undefined removes the record. Returns its previous state. */
  set(offset: number, record: OpenRecord | undefined): OpenRecord | undefined {
    const old = this.#records.get(offset)
    if (old !== undefined) this.counts[old.state]--
    if (old?.key !== undefined && old.state === 'delayed') this.#stopWaiting(old.key, offset, old)
    if (record === undefined) this.#records.delete(offset)
    else {
      this.#records.set(offset, record)
      this.counts[record.state]++
    }
    const key = (record ?? old)?.key
    if (key !== undefined) this.#updateLane(key, offset, old, record)
    else if (record?.state === 'delayed') this.ready.set(offset, record.time)
    else if (old?.state === 'delayed') this.ready.delete(offset)
    return old
  }

  #updateLane(
    key: number,
    offset: number,
    old: OpenRecord | undefined,
    record: OpenRecord | undefined,
  ): void {
    const lane = this.#lanes.get(key) ?? { delayed: [], running: 0, untried: 0 }
    const { delayed } = lane
    if (record?.state === 'delayed') {
      if (delayed[0] !== undefined) this.ready.delete(delayed[0])
      delayed.splice(this.#placeIn(lane, offset, record), 0, offset)
      lane.untried += Number(isUntried(record))
    }
    const added = Number(record?.state === 'running') - Number(old?.state === 'running')
    lane.running += added
    const hasRecords = delayed.length + lane.running > 0
    if (hasRecords) this.#lanes.set(key, lane)
    else this.#lanes.delete(key)
    this.#limit.count(this, key, added, hasRecords)
    this.reconsider(key)
  }

  /** Call it before the record is replaced, because the search needs its due time. */
  #stopWaiting(key: number, offset: number, record: OpenRecord): void {
    const lane = this.#lanes.get(key)!
    this.ready.delete(offset)
    lane.delayed.splice(this.#placeIn(lane, offset, record), 1)
    lane.untried -= Number(isUntried(record))
  }

  /** Records wait by offset if the group keeps the order. Otherwise they wait by due time, so that a retry holds up no other record. */
  #placeIn({ delayed }: Lane, offset: number, { time }: OpenRecord): number {
    let low = 0
    for (let high = delayed.length; low < high;) {
      const middle = (low + high) >> 1
      const other = delayed[middle]!
      const laterMs = this.#limit.keepsOrder ? 0 : time - this.#records.get(other)!.time
      if ((laterMs || offset - other) > 0) low = middle + 1
      else high = middle
    }
    return low
  }
}

function isUntried({ delivery, attempts }: OpenRecord): boolean {
  return delivery === 0 && attempts === 0
}
