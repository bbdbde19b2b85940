import { invariant } from '../../types/invariant.ts'
import { asBuffer } from '../keys.ts'
import type { Row } from '../log-store.ts'

/** One part of a checkpoint holds rows of so many bytes, or one larger row. Encoding it takes some 10 ms. */
const PART_BYTES_MAX = 256 * 1024

const VERSION = 1
const ROW_HEAD_BYTES = 6

/**
 * Rows of a state machine as parts that are stored and sent one by one. Each part begins with version u8; then each row:
 * key length u16, value length u32, key, value. No rows: no parts. Each is encoded when it is asked for.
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
  invariant(value !== undefined, 'A checkpoint holds rows, not their deletion.')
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

/** The rows of all parts, in order. The parts were verified: what does not decode was never written. */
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
