import { DeadlineHeap } from '../../../base/time/deadline-heap.ts'
import { lowerBound } from './runs.ts'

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
  /** The hash of its key, with `order: key`. */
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
  /** The offsets of the waiting records, in ascending order. */
  readonly delayed: number[]
  isLeased: boolean
}

const ascending = (a: number, b: number): number => a - b

/** The running, delayed and parked records of one partition. The same records give the same lookup results, in whatever order added. */
export class OpenRecords {
  readonly counts = { running: 0, delayed: 0, parked: 0 }
  /** The offsets of the waiting records that no record of their key holds up, by due time. */
  readonly ready = new DeadlineHeap<number>(ascending)
  readonly #records = new Map<number, OpenRecord>()
  readonly #lanes = new Map<number, Lane>()

  get byOffset(): ReadonlyMap<number, OpenRecord> {
    return this.#records
  }

  /** The waiting records that an earlier record of their key holds up. */
  get heldByKey(): number {
    return this.counts.delayed - this.ready.size
  }

  get(offset: number): OpenRecord | undefined {
    return this.#records.get(offset)
  }

  isKeyBusy(key: number): boolean {
    return this.#lanes.has(key)
  }

  isKeyLeased(key: number): boolean {
    return this.#lanes.get(key)?.isLeased ?? false
  }

  waitingCountOf(key: number): number {
    return this.#lanes.get(key)?.delayed.length ?? 0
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
    const lane = this.#lanes.get(key) ?? { delayed: [], isLeased: false }
    const { delayed } = lane
    if (delayed[0] !== undefined) this.ready.delete(delayed[0])

    if (old?.state === 'delayed') delayed.splice(lowerBound(delayed, offset), 1)
    if (old?.state === 'running') lane.isLeased = false
    if (record?.state === 'delayed') delayed.splice(lowerBound(delayed, offset), 0, offset)
    if (record?.state === 'running') lane.isLeased = true

    const [head] = delayed
    if (head !== undefined && !lane.isLeased) this.ready.set(head, this.#records.get(head)!.time)
    if (head !== undefined || lane.isLeased) this.#lanes.set(key, lane)
    else this.#lanes.delete(key)
  }
}
