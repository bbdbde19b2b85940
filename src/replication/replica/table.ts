import { fromBytes, toBytes, u64, type Layout } from '../../base/codec/layout.ts'
import { OrderedMap } from '../../base/collections.ts'
import type { Row } from '../storage/log-store.ts'
import type { StoredPart, StoredState } from './row-machine.ts'

/** How the entries of a table are stored. Data folders depend on these bytes. */
export interface RowFormat<Key, Value> {
  /** The first byte of each row's key. It tells the tables of one state machine apart. */
  readonly tag: number
  /** The rest of the row's key. */
  keyBytes(key: Key): Uint8Array
  encode(value: Value): Uint8Array
  decode(row: Row): readonly [Key, Value]
  /** The order in which `restore` inserts the entries. The default is the order of the rows. */
  readonly compare?: (a: Value, b: Value) => number
}

/** A map in a state machine that knows which of its rows have changed. Values are immutable: a change replaces them. */
export class Table<Key, Value> implements StoredPart {
  protected readonly entries = new OrderedMap<Key, Value>()
  readonly #changed = new Set<Key>()
  readonly #stored: StoredState
  readonly #format: RowFormat<Key, Value>

  constructor(stored: StoredState, format: RowFormat<Key, Value>) {
    stored.add(this, [format.tag])
    this.#stored = stored
    this.#format = format
  }

  /** Maintains secondary indexes. It runs before each change, including those in `restore`. Undefined means no entry. */
  protected reindex?(before: Value | undefined, after: Value | undefined): void

  get size(): number {
    return this.entries.size
  }

  get(key: Key): Value | undefined {
    return this.entries.get(key)
  }

  values(): Iterable<Value> {
    return this.entries.values()
  }

  /** The key that was inserted first. */
  oldestKey(): Key | undefined {
    return this.entries.oldestKey()
  }

  set(key: Key, value: Value): void {
    this.reindex?.(this.entries.get(key), value)
    this.entries.set(key, value)
    this.#noteChange(key)
  }

  delete(key: Key): void {
    this.reindex?.(this.entries.get(key), undefined)
    if (this.entries.delete(key)) this.#noteChange(key)
  }

  #noteChange(key: Key): void {
    if (this.#changed.size === 0) this.#stored.noteChange(this)
    this.#changed.add(key)
  }

  takeRows(): Row[] {
    const rows = Array.from(this.#changed, (key) => this.rowOf(key, this.entries.get(key)))
    this.#changed.clear()
    return rows
  }

  /** All rows as of now, in the order of insertion. They are encoded when the caller iterates. */
  allRows(): Iterable<Row> {
    const [keys, values] = [[...this.entries.keys()], [...this.entries.values()]]
    return { [Symbol.iterator]: () => this.#rows(keys, values) }
  }

  restore(rows: readonly Row[]): void {
    const format = this.#format
    const { compare } = format
    const found = rows.map((row) => format.decode(row))
    if (compare !== undefined) found.sort(([, a], [, b]) => compare(a, b))
    for (const key of this.entries.keys()) this.delete(key)
    for (const [key, value] of found) this.set(key, value)
    this.#changed.clear()
  }

  /** Encodes one map entry as a row. Without a value, the row deletes its key. */
  protected rowOf(key: Key, value: Value | undefined): Row {
    const format = this.#format
    return {
      key: Buffer.concat([Buffer.of(format.tag), format.keyBytes(key)]),
      value: value === undefined ? undefined : format.encode(value),
    }
  }

  *#rows(keys: readonly Key[], values: readonly Value[]): Generator<Row> {
    for (const [index, key] of keys.entries()) yield this.rowOf(key, values[index])
  }
}

/** A table whose values contain their keys, which are safe integers. `restore` inserts them by `orderOf`. */
export function tableByNumber<Value>(
  stored: StoredState,
  tag: number,
  layout: Layout<Value>,
  keyOf: (value: Value) => number,
  orderOf = keyOf,
): Table<number, Value> {
  return new Table(stored, {
    tag,
    keyBytes: (key) => toBytes(u64, key),
    encode: (value) => toBytes(layout, value),
    decode(row) {
      const value = fromBytes(layout, row.value!)
      return [keyOf(value), value]
    },
    compare: (a, b) => orderOf(a) - orderOf(b),
  })
}
