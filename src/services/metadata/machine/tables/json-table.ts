import { asBuffer } from '../../../../base/codec/bytes.ts'
import { invariant } from '../../../../base/invariant.ts'
import type { StoredState } from '../../../../replication/replica/row-machine.ts'
import type { Row } from '../../../../replication/replica/state-machine.ts'
import { Table } from '../../../../replication/replica/table.ts'

interface JsonFormat<Key, Value> {
  /** The first byte of each row's key. */
  readonly tag: number
  readonly keyOf: (value: Value) => Key
  /** The rest of the row's key. The default is the key's text. */
  readonly keyBytes?: (key: Key) => Uint8Array
  /** Fills in what a row omits: fields that are undefined, and defaults. */
  readonly complete?: (stored: Value) => Value
  /** Returns a converter for checkpoints, which go to other brokers. It omits what the active feature level does not support. */
  readonly portable?: () => (value: Value) => Value
}

/** A table of the metadata. Each value contains its key, and is stored as JSON. */
export class JsonTable<Key extends string | number, Value> extends Table<Key, Value> {
  readonly #format: Required<Omit<JsonFormat<Key, Value>, 'tag' | 'complete'>>

  constructor(
    stored: StoredState,
    {
      tag,
      keyOf,
      keyBytes = (key) => Buffer.from(String(key)),
      complete = (value) => value,
      portable = () => (value) => value,
    }: JsonFormat<Key, Value>,
  ) {
    super(stored, {
      tag,
      keyBytes,
      encode: (value) => Buffer.from(JSON.stringify(value)),
      decode(row) {
        // Brokers wrote these rows and checksums protect them, so a malformed row is a bug.
        invariant(row.value !== undefined, 'A stored row has a value.')
        const value = complete(JSON.parse(asBuffer(row.value).toString()) as Value)
        return [keyOf(value), value]
      },
    })
    this.#format = { keyOf, keyBytes, portable }
  }

  put(value: Value): void {
    this.set(this.#format.keyOf(value), value)
  }

  /** All rows in key order, which is also how the store returns them. The `RequestHistory` table relies on that order. */
  override allRows(): Iterable<Row> {
    const sorted = Array.from(this.entries, ([key, value]) => ({ bytes: this.#format.keyBytes(key), value }))
      .sort((a, b) => Buffer.compare(a.bytes, b.bytes))
      .map(({ value }) => value)
    const portable = this.#format.portable()
    return { [Symbol.iterator]: () => this.#rowsOf(sorted, portable) }
  }

  *#rowsOf(values: readonly Value[], portable: (value: Value) => Value): Generator<Row> {
    for (const value of values) yield this.rowOf(this.#format.keyOf(value), portable(value))
  }
}

/** Big-endian, so that rows sort by number. */
export function numberBytes(number: number, length: number): Uint8Array {
  const bytes = Buffer.alloc(length)
  bytes.writeUIntBE(number, 0, length)
  return bytes
}
