import { ranged, fromBytes, repeated, struct, toBytes, u8, type Layout } from '../../../base/codec/layout.ts'
import { invariant } from '../../../base/invariant.ts'
import type { Row } from '../log-store.ts'

/** Maximum size of a checkpoint part, unless it holds a single larger row. Encoding a part takes about 10 ms. */
const PART_BYTES_MAX = 256 * 1024

const VERSION = 1
const ROW_HEAD_BYTES = 6

/** The binary form of a row: key length, value length, key, value. */
const ROW: Layout<Row> = {
  write(writer, { key, value }) {
    invariant(value !== undefined, 'A checkpoint must not contain deleted rows.')
    writer.u16(key.length)
    writer.u32(value.length)
    writer.bytes(key)
    writer.bytes(value)
  },
  read(reader) {
    const keyLength = reader.u16()
    const valueLength = reader.u32()
    return { key: reader.bytes(keyLength), value: reader.bytes(valueLength) }
  },
}
const PART = struct({ version: ranged(u8, VERSION, VERSION), rows: repeated(ROW) })

/** Lazily splits the rows of a state machine into parts that are stored and sent separately. An empty table has none. */
export function* encodeRows(all: Iterable<Row>, partBytesMax = PART_BYTES_MAX): Generator<Uint8Array> {
  let rows: Row[] = []
  let bytes = 1
  for (const row of all) {
    const size = ROW_HEAD_BYTES + row.key.length + (row.value?.length ?? 0)
    if (rows.length > 0 && bytes + size > partBytesMax) {
      yield toBytes(PART, { version: VERSION, rows })
      rows = []
      bytes = 1
    }
    rows.push(row)
    bytes += size
  }
  if (rows.length > 0) yield toBytes(PART, { version: VERSION, rows })
}

/** Returns the rows of all parts, in order. The caller has verified their checksums, so a malformed part is a bug. */
export function decodeRows(parts: readonly Uint8Array[]): readonly Row[] {
  return parts.flatMap((part) => fromBytes(PART, part).rows)
}
