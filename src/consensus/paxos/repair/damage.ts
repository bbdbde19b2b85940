import { firstIndex } from '../../../base/collections.ts'
import type { Slot } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { sameBallot } from '../ballot.ts'
import { chainOf } from '../entry.ts'
import type { Checksum, DamagedEntry, Entry } from '../state.ts'

/**
 * How many damaged committed slots a replica tracks. A later read or scrub finds the others again. Damaged uncommitted
 * slots are always tracked, because voting depends on them.
 */
export const DAMAGED_CHOSEN_MAX = 4_096

/** The damaged slots of one log, lowest first. */
export class Damage {
  #entries: DamagedEntry[] = []

  get count(): number {
    return this.#entries.length
  }

  get first(): DamagedEntry | undefined {
    return this.#entries[0]
  }

  at(slot: number): DamagedEntry | undefined {
    const entry = this.#entries[this.#indexAfter(slot - 1)]
    return entry?.slot === slot ? entry : undefined
  }

  firstAbove(slot: number): DamagedEntry | undefined {
    return this.#entries[this.#indexAfter(slot)]
  }

  lowest(countMax: number): readonly DamagedEntry[] {
    return this.#entries.slice(0, countMax)
  }

  add(entry: DamagedEntry): void {
    invariant(this.at(entry.slot) === undefined, 'A slot is marked as damaged once.')
    this.#entries.splice(this.#indexAfter(entry.slot), 0, entry)
  }

  remove(slot: Slot): void {
    const index = this.#indexAfter(slot - 1)
    invariant(this.#entries[index]?.slot === slot, 'Only a damaged slot is repaired.')
    this.#entries.splice(index, 1)
  }

  dropAbove(to: number): void {
    this.#entries.length = this.#indexAfter(to)
  }

  dropBelow(slot: number): void {
    this.#entries.splice(0, this.#indexAfter(slot - 1))
  }

  /** The index of the first entry with a higher slot. */
  #indexAfter(slot: number): number {
    return firstIndex(this.#entries.length, (index) => this.#entries[index]!.slot > slot)
  }
}

/** Whether `entry` is the original of the damaged entry. Recomputes its checksum and its chain value. */
export function isCopyOf(damaged: DamagedEntry, entry: Entry, checksum: Checksum): boolean {
  return (
    entry.slot === damaged.slot &&
    entry.chain === damaged.chain &&
    sameBallot(entry.origin, damaged.origin) &&
    checksum(entry.body, 0) === entry.crc &&
    chainOf(damaged.chainBefore, entry, checksum) === entry.chain
  )
}
