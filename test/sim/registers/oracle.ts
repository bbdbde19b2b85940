import { NO_VALUE } from '../../../src/services/log/port/keys.ts'
import type { KeyCondition } from '../../../src/services/log/port/log.ts'
import type { StoredRecord } from '../../../src/services/log/port/record.ts'
import { committedBatch } from '../../../src/services/log/records/committed-batch.ts'
import { RecordMachine } from '../../../src/services/log/records/record-machine.ts'
import { wrapping } from '../harness/mutant.ts'
import type { Judge } from '../harness/judge.ts'

/** No other topic has such keys. */
export const KEY_PREFIX = 'register-'

/** One record. Its name is in its only header, because a tombstone has no value. */
export interface Write {
  readonly name: string
  readonly key: string
  readonly expected: KeyCondition['expected'] | undefined
  /** The offset in the receipt. Undefined if the client does not know. */
  outcome: number | 'refused' | undefined
}

/** A response that gave the state of a key. */
interface Sighting {
  readonly by: string
  readonly key: string
  /** Before the request, a client had seen this offset of the key. */
  readonly floor: number
  readonly offset: number
}

interface Stored {
  readonly name: string
  readonly offset: number
  /** `offset`, or `NO_VALUE` for a tombstone. */
  readonly state: number
}

/** Compares what the clients saw with the records that the replicas applied, also those that compaction has removed since. */
export class RegisterOracle {
  readonly statistics = { 'conditions held': 0, 'conditions failed': 0, 'values read': 0, 'tables read': 0 }
  readonly #applied = new Map<string, Map<number, Stored>>()
  readonly #storedNames = new Set<string>()
  readonly #floors = new Map<string, number>()
  readonly #writes = new Map<string, Write>()
  readonly #sightings: Sighting[] = []

  /** Returns the function that ends it. */
  observe(): () => void {
    return wrapping(RecordMachine, 'apply', (apply) => (entry) => {
      const result = apply(entry)
      if (result.kind === 'appended' && Buffer.from(entry.body).includes(KEY_PREFIX))
        for (const record of committedBatch(entry.body, result.baseOffset).records) this.#note(record)
      return result
    })()
  }

  #note({ key, offset, form, headers }: StoredRecord): void {
    const name = String(headers[0]![1])
    const records = this.#applied.get(String(key)) ?? new Map<number, Stored>()
    this.#applied.set(
      String(key),
      records.set(offset, { name, offset, state: form === 'tombstone' ? NO_VALUE : offset }),
    )
    this.#storedNames.add(name)
  }

  isStored({ name }: Write): boolean {
    return this.#storedNames.has(name)
  }

  /** The highest offset of the key that any client has seen. */
  floorOf(key: string): number {
    return this.#floors.get(key) ?? NO_VALUE
  }

  /** The offset of the key's value just before `untilOffset`. */
  stateOf(key: string, untilOffset = Infinity): number {
    return this.#historyOf(key).findLast(({ offset }) => offset < untilOffset)?.state ?? NO_VALUE
  }

  begun(write: Write): void {
    this.#writes.set(write.name, write)
  }

  acknowledged(write: Write, offset: number): void {
    write.outcome = offset
    this.#raise(write.key, offset)
  }

  sighted(sighting: Sighting): void {
    this.#sightings.push(sighting)
    this.#raise(sighting.key, sighting.offset)
  }

  #raise(key: string, offset: number): void {
    this.#floors.set(key, Math.max(offset, this.floorOf(key)))
  }

  #historyOf(key: string): Stored[] {
    return [...(this.#applied.get(key)?.values() ?? [])].sort((one, other) => one.offset - other.offset)
  }

  /** The log puts the writes of a key in one order. So the register is linearizable if each response fits that order. */
  finish(judge: Judge): void {
    const demand = (holds: boolean, text: string) => judge.demand(holds, 'register', () => text)
    const offsets = new Map<string, number>()
    for (const key of this.#applied.keys()) {
      let before = NO_VALUE
      for (const { name, offset, state } of this.#historyOf(key)) {
        const { expected } = this.#writes.get(name)!
        const holds = expected === 'any' ? before !== NO_VALUE : (expected ?? before) === before
        demand(holds, `${name} expected ${key} at ${expected}, but was stored at ${offset} after ${before}`)
        demand(!offsets.has(name), `${name} is stored twice`)
        offsets.set(name, offset)
        before = state
        if (expected !== undefined) this.statistics['conditions held']++
      }
    }
    for (const { name, outcome } of this.#writes.values()) {
      const offset = offsets.get(name)
      demand(
        outcome === undefined || outcome === (offset ?? 'refused'),
        `${name} got ${outcome}, but is at ${offset}`,
      )
    }
    for (const { by, key, floor, offset } of this.#sightings) {
      const states = this.#historyOf(key).flatMap((each) => (each.offset >= floor ? each.state : []))
      if (floor === NO_VALUE) states.push(NO_VALUE)
      demand(
        states.includes(offset),
        `${by} found ${key} at ${offset}, after a client had seen it at ${floor}`,
      )
    }
  }
}
