import type { TextOrBytes } from '../log/port/record.ts'
import type { DuePosition } from './port/schedules.ts'
import { SortedRows } from './sorted-rows.ts'

/** The reason why some due schedules of one owner are held back: a missing right, or a rate limit. */
export interface Hold {
  /** The owner as JSON, as the schedules store it. */
  readonly owner: string
  /** Set if the owner may produce to the topic, but not a record with this key. */
  readonly record: { readonly key: TextOrBytes | undefined } | undefined
  /** Why the schedules wait, phrased as sentences about one schedule. */
  problem: string
  /** False while the schedules only wait for the owner's rate limit. */
  isStopped: boolean
}

interface Queue extends Hold {
  readonly name: string
  readonly number: number
  readonly rows: SortedRows<readonly [...DuePosition, bytes: number]>
}

/** The due schedules of one topic whose owners lack a right or are rate-limited. They are set aside, so they delay no others. */
export class HeldSchedules {
  readonly #rows = new SortedRows<readonly [...DuePosition, queue: number]>(3)
  readonly #byName = new Map<string, Queue>()
  /** The queues of schedules that wait for a right or a rate limit, keyed by the queue's id, least recently checked first. */
  readonly #byNumber = new Map<number, Queue>()
  #queueCount = 0

  get size(): number {
    return this.#rows.size
  }

  holds(): Iterable<Hold> {
    return this.#byName.values()
  }

  positions([dueMs, offset]: DuePosition, limit: number): DuePosition[] {
    return this.#rows.from(dueMs, offset, limit).map((row) => [row[0], row[1]])
  }

  /** If an earlier schedule of this owner is held back, returns why. The given schedule must then wait behind it. */
  holdBefore(owner: string, [dueMs, offset]: DuePosition): Hold | undefined {
    const queue = this.#byName.get(owner)
    const first = queue?.rows.first
    return first !== undefined && (first[0] - dueMs || first[1] - offset) < 0 ? queue : undefined
  }

  add(position: DuePosition, bytes: number, hold: Hold): void {
    const { owner, record } = hold
    const name = record === undefined ? owner : `${owner} ${Buffer.from(record.key ?? '').toString('base64')}`
    let queue = this.#byName.get(name)
    if (queue === undefined) {
      queue = { ...hold, name, number: this.#queueCount++, rows: new SortedRows(3) }
      this.#byName.set(name, queue)
      this.#byNumber.set(queue.number, queue)
    }
    queue.rows.add([...position, bytes])
    this.#rows.add([...position, queue.number])
  }

  /** Returns false if the schedule is not held. */
  delete(dueMs: number, offset: number): boolean {
    const queue = this.#byNumber.get(this.#rows.get(dueMs, offset)?.[2] ?? -1)
    if (queue === undefined) return false
    this.#rows.delete(dueMs, offset)
    queue.rows.delete(dueMs, offset)
    if (queue.rows.size > 0) return true
    this.#byName.delete(queue.name)
    return this.#byNumber.delete(queue.number)
  }

  /** Removes and yields schedules that may fire again, up to `allowance` bytes per queue. `stepsMax` caps queues plus schedules visited. */
  *release(allowance: (hold: Hold) => number, stepsMax: number): Generator<DuePosition> {
    let [steps, queuesLeft] = [0, this.#byNumber.size]
    for (const queue of this.#byNumber.values()) {
      if (queuesLeft-- === 0 || steps++ >= stepsMax) return
      this.#byNumber.delete(queue.number)
      this.#byNumber.set(queue.number, queue)
      for (let bytes = allowance(queue); bytes > 0 && queue.rows.size > 0 && steps++ < stepsMax;) {
        const [dueMs, offset, size] = queue.rows.first!
        bytes -= size
        this.delete(dueMs, offset)
        yield [dueMs, offset]
      }
    }
  }
}
