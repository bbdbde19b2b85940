import { asBuffer } from '../../../base/codec/bytes.ts'
import { invariant } from '../../../base/invariant.ts'
import type { Row } from '../log-store.ts'

/** Maximum size of a checkpoint part, unless it holds a single larger row. Encoding a part takes about 10 ms. */
const PART_BYTES_MAX = 256 * 1024

const VERSION = 1
const ROW_HEAD_BYTES = 6

/**
 * Lazily splits the rows of a state machine into parts that are stored and sent separately. Yields nothing for an empty
 * table. Format of a part: version u8, then for each row: key length u16, value length u32, key, value.
 */
export function* encodeRows(rows: Iterable<Row>, partBytesMax = PART_BYTES_MAX): Generator<Uint8Array> {
  let part: Row[] = []
  let bytes = 1
  for (const row of rows) {
    const size = rowBytes(row)
    if (part.length > 0 && bytes + size > partBytesMax) {
      yield encodePart(part, bytes)
      part = []
      bytes = 1
    }
    part.push(row)
    bytes += size
  }
  if (part.length > 0) yield encodePart(part, bytes)
}

function rowBytes({ key, value }: Row): number {
  invariant(value !== undefined, 'A checkpoint must not contain deleted rows.')
  invariant(key.length <= 0xffff, 'The key of a row has at most 65535 bytes.')
  return ROW_HEAD_BYTES + key.length + value.length
}

function encodePart(rows: readonly Row[], bytes: number): Uint8Array {
  const part = Buffer.allocUnsafe(bytes)
  let at = part.writeUInt8(VERSION, 0)
  for (const { key, value = new Uint8Array(0) } of rows) {
    at = part.writeUInt32BE(value.length, part.writeUInt16BE(key.length, at))
    part.set(key, at)
    part.set(value, at + key.length)
    at += key.length + value.length
  }
  return part
}

/** Returns the rows of all parts, in order. The caller has verified their checksums, so a malformed part is a bug. */
export function decodeRows(parts: readonly Uint8Array[]): readonly Row[] {
  const rows: Row[] = []
  for (const bytes of parts) {
    const part = asBuffer(bytes)
    invariant(part[0] === VERSION, 'A part of a checkpoint has a version that this Synod knows.')
    for (let at = 1; at < part.length;) {
      const valueAt = at + ROW_HEAD_BYTES + part.readUInt16BE(at)
      const end = valueAt + part.readUInt32BE(at + 2)
      invariant(end <= part.length, 'A row of a checkpoint ends inside its part.')
      rows.push({ key: part.subarray(at + ROW_HEAD_BYTES, valueAt), value: part.subarray(valueAt, end) })
      at = end
    }
  }
  return rows
}
