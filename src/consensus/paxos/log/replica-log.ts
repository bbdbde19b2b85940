import type { Slot } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { Damage, isCopyOf } from '../repair/damage.ts'
import { chainOf } from '../entry.ts'
import { assertOriginOrder } from '../invariants.ts'
import { ENTRY_KIND, type Checksum, type DamagedEntry, type Entry } from '../state.ts'

/** The approximate memory cost of an entry without its body. */
const ENTRY_OVERHEAD_BYTES = 128

type LogSlot = Entry | DamagedEntry

function isIntact(held: LogSlot): held is Entry {
  return 'body' in held
}

/** The size of an entry as counted by all byte limits. */
export function entryBytes(entry: LogSlot): number {
  return (isIntact(entry) ? entry.body.length : 0) + ENTRY_OVERHEAD_BYTES
}

/**
 * The memory tail: the slots (start, lastSlot], with start <= commit <= lastSlot. Earlier slots are only in the store,
 * and are represented by the chain value at `start`.
 *
 * An uncommitted slot that was found damaged at startup keeps its position and chain value, but has no entry. It cannot
 * be sent or committed until it is repaired or replaced.
 */
export class ReplicaLog {
  /** The slots whose stored copy is corrupt, including those below `start`. */
  readonly damage = new Damage()
  readonly #checksum: Checksum
  /** `#entries[#head]` is slot start+1. Elements before `#head` are dropped and wait to be removed. */
  #entries: LogSlot[] = []
  #head = 0
  #start: Slot
  #chainAtStart: number
  #commit: Slot
  #known: Slot
  #chosenBytes = 0
  #uncommittedBytes = 0

  constructor(facts: {
    readonly commit: Slot
    readonly chainAtCommit: number
    readonly tail: readonly Entry[]
    readonly damaged?: readonly DamagedEntry[]
    readonly checksum: Checksum
  }) {
    this.#checksum = facts.checksum
    this.#start = facts.commit
    this.#chainAtStart = facts.chainAtCommit
    this.#commit = facts.commit
    this.#known = facts.commit
    const damaged = [...(facts.damaged ?? [])]
    for (const entry of facts.tail) {
      while (damaged[0] !== undefined && damaged[0].slot < entry.slot) this.#recoverDamaged(damaged.shift())
      this.append(entry)
    }
    for (const entry of damaged) this.#recoverDamaged(entry)
  }

  #recoverDamaged(entry: DamagedEntry | undefined): void {
    if (entry === undefined) return
    this.damage.add(entry)
    if (entry.slot <= this.#start) return
    const { lastSlot } = this
    invariant(
      entry.slot === lastSlot + 1 && entry.chainBefore === this.chainAt(lastSlot),
      'A damaged entry keeps its position in the log.',
    )
    this.#entries.push(entry)
    this.#uncommittedBytes += entryBytes(entry)
  }

  /** The highest slot that is no longer in memory. */
  get start(): Slot {
    return this.#start
  }

  get commit(): Slot {
    return this.#commit
  }

  get lastSlot(): Slot {
    return (this.#start + this.#entries.length - this.#head) as Slot
  }

  /** Whether the last entry is an uncommitted stop-sign. No entry may follow it (docs/explanation/protocol-leaders.md#reconfiguration). */
  get endsWithStopSign(): boolean {
    const last = this.lastSlot > this.#commit ? this.#held(this.lastSlot) : undefined
    return last !== undefined && isIntact(last) && last.kind === ENTRY_KIND.STOPSIGN
  }

  get bytes(): number {
    return this.#chosenBytes + this.#uncommittedBytes
  }

  get uncommittedBytes(): number {
    return this.#uncommittedBytes
  }

  /** The highest slot known to be chosen; above commit while a damaged slot holds commit back. */
  get known(): Slot {
    return this.#known > this.#commit ? this.#known : this.#commit
  }

  /** Whether an uncommitted slot is damaged, so that this replica's votes must not count (docs/explanation/protocol-disks.md#repair). */
  get isAbstaining(): boolean {
    return this.damage.count > 0 && this.damage.firstAbove(this.#commit) !== undefined
  }

  /** Returns the entry at a slot, which must be in memory and not damaged. */
  at(slot: number): Entry {
    const held = this.#held(slot)
    invariant(isIntact(held), 'A damaged entry is not read.')
    return held
  }

  /** Returns the chain value at a slot, which must be in memory or be the last slot before those (`start`). */
  chainAt(slot: number): number {
    return slot === this.#start ? this.#chainAtStart : this.#held(slot).chain
  }

  /** The entries (after, to], which must be intact. Bodies are not copied. */
  slice(after: number, to: number): readonly Entry[] {
    const held = this.#slots(after, to)
    invariant(this.damage.count === 0 || held.every(isIntact), 'A damaged entry is not handed out.')
    return held as readonly Entry[]
  }

  /** Like `slice`, but skips damaged entries. */
  intactSlice(after: number, to: number): readonly Entry[] {
    return this.#slots(after, to).filter(isIntact)
  }

  #held(slot: number): LogSlot {
    const held = slot > this.#start ? this.#entries[this.#head + slot - this.#start - 1] : undefined
    invariant(held !== undefined, 'A slot that is read is in the memory tail.')
    return held
  }

  #slots(after: number, to: number): readonly LogSlot[] {
    invariant(after >= this.#start, 'A slice begins in the memory tail.')
    if (to <= after) return []
    const offset = this.#head - this.#start
    return this.#entries.slice(offset + after, offset + to)
  }

  /** Whether `entry` continues the chain at `before`, a slot in [start, lastSlot]. */
  linksAt(before: number, entry: Entry): boolean {
    return entry.slot === before + 1 && chainOf(this.chainAt(before), entry, this.#checksum) === entry.chain
  }

  append(entry: Entry): void {
    const lastSlot = this.lastSlot
    invariant(this.linksAt(lastSlot, entry), 'An appended entry links to the one before it.')
    if (lastSlot > this.#start) assertOriginOrder(this.#held(lastSlot), entry)
    this.#entries.push(entry)
    this.#uncommittedBytes += entryBytes(entry)
  }

  /** Drops everything above `to`, which is never below commit. */
  truncate(to: number): void {
    invariant(to >= this.#commit, 'A truncation keeps every chosen entry.')
    for (let lastSlot = this.lastSlot; lastSlot > to; lastSlot--) {
      const dropped = this.#entries.pop()
      invariant(dropped !== undefined, 'Truncated entries are in the memory tail.')
      this.#uncommittedBytes -= entryBytes(dropped)
    }
    if (this.damage.count > 0) this.damage.dropAbove(to)
    // Lower the highest slot known to be chosen, because the entries that will replace the truncated ones may not be chosen.
    if (this.#known > to) this.#known = to as Slot
  }

  /** Records that the log is chosen up to `to`, even if damage holds back the commit index. */
  noteKnown(to: number): void {
    invariant(to <= this.lastSlot, 'A slot that is known to be chosen is in the log.')
    if (to > this.#known) this.#known = to as Slot
  }

  repair(entry: Entry): void {
    const damaged = this.damage.at(entry.slot)
    invariant(
      damaged !== undefined && isCopyOf(damaged, entry, this.#checksum),
      'Only an exact copy repairs a damaged entry.',
    )
    this.damage.remove(entry.slot)
    if (entry.slot <= this.#start) return
    invariant(entry.slot > this.#commit, 'A chosen entry in memory is intact.')
    this.#entries[this.#head + entry.slot - this.#start - 1] = entry
    this.#uncommittedBytes += entry.body.length
  }

  /** Advances the commit index and returns the newly committed entries. */
  commitTo(to: Slot): readonly Entry[] {
    invariant(to >= this.#commit && to <= this.lastSlot, 'Commit moves forward, inside the log.')
    const chosen = this.slice(this.#commit, to)
    for (const entry of chosen) {
      this.#uncommittedBytes -= entryBytes(entry)
      this.#chosenBytes += entryBytes(entry)
    }
    this.#commit = to
    return chosen
  }

  /** Restarts the log from a checkpoint that covers all slots up to `last`. */
  beginAfter(last: Slot, chain: number, keepsTail: boolean): void {
    const kept = keepsTail ? this.#slots(last, this.lastSlot) : []
    this.damage.dropBelow(last + 1)
    if (!keepsTail) this.damage.dropAbove(last)
    this.#known = keepsTail ? this.known : last
    this.#entries = [...kept]
    this.#head = 0
    this.#start = last
    this.#chainAtStart = chain
    this.#commit = last
    this.#chosenBytes = 0
    this.#uncommittedBytes = 0
    for (const entry of kept) this.#uncommittedBytes += entryBytes(entry)
  }

  /** Drops chosen entries from memory: those up to `upTo`, and more until the rest fits in `bytesMax`. */
  dropChosen(upTo: number, bytesMax: number): void {
    const last = Math.min(upTo, this.#commit)
    while (this.#start < this.#commit && (this.#start < last || this.#chosenBytes > bytesMax)) {
      const entry = this.at(this.#start + 1)
      this.#head++
      this.#start = entry.slot
      this.#chainAtStart = entry.chain
      this.#chosenBytes -= entryBytes(entry)
    }
    this.#cutOffDropped()
  }

  /** Compacts the array only when half of it is dropped, which keeps the cost per entry constant. */
  #cutOffDropped(): void {
    if (this.#head === 0) return
    if (this.#head === this.#entries.length) this.#entries = []
    else if (this.#head * 2 > this.#entries.length) this.#entries = this.#entries.slice(this.#head)
    else return
    this.#head = 0
  }
}
