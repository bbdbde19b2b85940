import { crc32 } from 'node:zlib'
import { fromBytes, toBytes, type Layout } from '../../base/codec/layout.ts'
import { invariant } from '../../base/invariant.ts'
import type { AppliedPoint, Entry, Row, StateMachine } from './state-machine.ts'

/** A piece of a machine's state that is stored as rows: usually a `Cell` or a `Table`. */
export interface StoredPart {
  /** The rows that changed since the last call. */
  takeRows(): readonly Row[]
  /** All rows as of now, even if the caller iterates later. */
  allRows(): Iterable<Row>
  /** Replaces the part's state. */
  restore(rows: readonly Row[]): void
}

const NO_ROWS: readonly Row[] = []

/** All stored state of one machine. Each `Cell` or `Table` adds itself when it is created, so none can be missing from the rows. */
export class StoredState {
  readonly #byTag = new Map<number, StoredPart>()
  /** The steps that `restore` runs, in the order of definition. */
  readonly #steps: (StoredPart | (() => void))[] = []
  #changed: StoredPart[] = []

  /** Registers a `Cell` or `Table` as the only owner of these tags. A tag is the first byte of a row's key, and is stored on disk. */
  add(part: StoredPart, tags: readonly number[]): void {
    for (const tag of tags) {
      invariant(!this.#byTag.has(tag), 'Each tag of a state machine is used once.', tag)
      this.#byTag.set(tag, part)
    }
    this.#steps.push(part)
  }

  /** Registers a callback that rebuilds derived state. `restore` runs it after the cells and tables created before this call. */
  onRestore(rebuild: () => void): void {
    this.#steps.push(rebuild)
  }

  /** Marks a `Cell` or `Table` as having rows to store. Each calls this at its first change since its last `takeRows`. */
  noteChange(part: StoredPart): void {
    this.#changed.push(part)
  }

  takeRows(): readonly Row[] {
    const changed = this.#changed
    if (changed.length === 0) return NO_ROWS
    this.#changed = []
    return changed.length === 1 ? changed[0]!.takeRows() : changed.flatMap((part) => part.takeRows())
  }

  allRows(): Iterable<Row> {
    const lists = [...new Set(this.#byTag.values())].map((part) => part.allRows())
    return {
      *[Symbol.iterator]() {
        for (const rows of lists) yield* rows
      },
    }
  }

  restore(rows: readonly Row[]): void {
    const byPart = new Map<StoredPart | undefined, Row[]>()
    for (const row of rows) {
      const part = this.#byTag.get(row.key[0]!)
      if (byPart.get(part)?.push(row) === undefined) byPart.set(part, [row])
    }
    for (const step of this.#steps) {
      if (typeof step === 'function') step()
      else step.restore(byPart.get(step) ?? NO_ROWS)
    }
    // Check for unknown rows last, because a restore step may throw a more helpful error, such as one about a newer feature level.
    invariant(!byPart.has(undefined), 'Each row belongs to a part of its state machine.')
    this.#changed = []
  }
}

/** One immutable value in a state machine. It has a row unless it is the initial value. */
export class Cell<Value> implements StoredPart {
  readonly #stored: StoredState
  readonly #key: Buffer
  readonly #layout: Layout<Value>
  readonly #initial: Value
  /** The current value. Change it only with `set` or `restore`. It is a field instead of a getter because it is read very often. */
  value: Value
  #isChanged = false

  constructor(stored: StoredState, tag: number, layout: Layout<Value>, initial: Value) {
    stored.add(this, [tag])
    this.#stored = stored
    this.#key = Buffer.of(tag)
    this.#layout = layout
    this.value = this.#initial = initial
  }

  set(value: Value): void {
    if (value === this.value) return
    this.value = value
    if (!this.#isChanged) this.#stored.noteChange(this)
    this.#isChanged = true
  }

  /** Raises the cell to `value` if that is higher. Use it for a number that never decreases. */
  raise(this: Cell<number>, value: number): void {
    if (value > this.value) this.set(value)
  }

  takeRows(): readonly Row[] {
    this.#isChanged = false
    return [this.allRows()[0] ?? { key: this.#key, value: undefined }]
  }

  allRows(): readonly Row[] {
    if (this.value === this.#initial) return NO_ROWS
    return [{ key: this.#key, value: toBytes(this.#layout, this.value) }]
  }

  restore([row]: readonly Row[]): void {
    this.value = row === undefined ? this.#initial : fromBytes(this.#layout, row.value!)
    this.#isChanged = false
  }
}

/** The base of every state machine. A subclass keeps its state in the cells and tables of `stored`, and writes `apply`. */
export abstract class RowMachine<Result> implements StateMachine<Result> {
  /** The machine's cells and tables. A subclass that creates new ones in `restore` must replace this object too. */
  protected stored = new StoredState()

  abstract apply(entry: Entry): Result

  takeRows(): readonly Row[] {
    return this.stored.takeRows()
  }

  allRows(): Iterable<Row> {
    return this.stored.allRows()
  }

  restore(rows: readonly Row[], _applied?: AppliedPoint): void {
    this.stored.restore(rows)
  }

  checksumOf({ key, value }: Row): number {
    return crc32(value!, crc32(key))
  }
}
