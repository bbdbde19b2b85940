import { ByteReader, MalformedBytesError } from '../../../base/codec/bytes.ts'

// The encodings that LevelDB 1.20 uses inside its logs, manifests and tables.

const MASK_DELTA = 0xa282ead8
const BATCH_HEADER_BYTES = 12
const OPERATION = { DELETE: 0, PUT: 1 } as const
const EDIT_TAG = {
  COMPARATOR: 1,
  LOG_NUMBER: 2,
  NEXT_FILE: 3,
  LAST_SEQUENCE: 4,
  COMPACT_POINTER: 5,
  DELETED_TABLE: 6,
  NEW_TABLE: 7,
  PREVIOUS_LOG: 9,
} as const

/** The form in which LevelDB stores a CRC-32C. */
export function maskChecksum(sum: number): number {
  return (((sum >>> 15) | (sum << 17)) + MASK_DELTA) >>> 0
}

export function unmaskChecksum(stored: number): number {
  const rotated = stored - MASK_DELTA
  return ((rotated >>> 17) | (rotated << 15)) >>> 0
}

export function readLevelVarint(reader: ByteReader): number {
  let value = 0
  for (let scale = 1; scale <= 2 ** 49; scale *= 128) {
    const byte = reader.u8()
    value += (byte & 0x7f) * scale
    if (byte < 0x80) return value
  }
  throw new RangeError('A varint is too long.')
}

/** Reads a length and that many bytes. */
export function readSlice(reader: ByteReader): Uint8Array {
  return reader.bytes(readLevelVarint(reader))
}

/** Runs a parser, and returns undefined if its input ends too early or has an impossible value. */
export function unlessMalformed<Value>(parse: () => Value): Value | undefined {
  try {
    return parse()
  } catch (error) {
    if (error instanceof RangeError || error instanceof MalformedBytesError) return undefined
    throw error
  }
}

/** The keys that a write batch puts (db/write_batch.cc). Undefined unless `record` begins with a whole batch. */
export function keysPutBy(record: Buffer): Uint8Array[] | undefined {
  return unlessMalformed(() => {
    const count = record.readUInt32LE(BATCH_HEADER_BYTES - 4)
    const reader = new ByteReader(record, BATCH_HEADER_BYTES)
    const keys: Uint8Array[] = []
    for (let done = 0; done < count; done++) {
      const operation = reader.u8()
      const key = readSlice(reader)
      if (operation === OPERATION.DELETE) continue
      if (operation !== OPERATION.PUT) return undefined
      readSlice(reader)
      keys.push(key)
    }
    return keys
  })
}

/** The first and the last key of a table, each with the sequence number and type that LevelDB appends. */
export interface TableKeys {
  readonly lowest: Uint8Array
  readonly highest: Uint8Array
}

/** The numbers of the files that make up a database. */
export interface LiveFiles {
  /** The oldest log whose writes are not in a table yet, or 0 in a database that has never had a log. */
  readonly firstLog: number
  readonly tables: ReadonlyMap<number, TableKeys>
}

/** Applies the records of a manifest (db/version_edit.cc). Undefined if one is malformed, or none names a log. */
export function liveFilesOf(edits: readonly Buffer[]): LiveFiles | undefined {
  return unlessMalformed(() => {
    let firstLog: number | undefined
    const tables = new Map<number, TableKeys>()
    for (const edit of edits) firstLog = applyEdit(new ByteReader(edit), tables) ?? firstLog
    return firstLog === undefined ? undefined : { firstLog, tables }
  })
}

/** Adds and deletes the edit's tables, and returns its log number if it has one. */
function applyEdit(reader: ByteReader, tables: Map<number, TableKeys>): number | undefined {
  let firstLog: number | undefined
  while (reader.remaining > 0) {
    const tag = readLevelVarint(reader)
    // Every field begins with a number: its value, its length, or the level of a table.
    const number = readLevelVarint(reader)
    switch (tag) {
      case EDIT_TAG.LOG_NUMBER:
        firstLog = number
        break
      case EDIT_TAG.NEW_TABLE: {
        const [table, _bytes] = [readLevelVarint(reader), readLevelVarint(reader)]
        tables.set(table, { lowest: readSlice(reader), highest: readSlice(reader) })
        break
      }
      case EDIT_TAG.DELETED_TABLE:
        tables.delete(readLevelVarint(reader))
        break
      case EDIT_TAG.COMPARATOR:
        reader.bytes(number)
        break
      case EDIT_TAG.COMPACT_POINTER:
        readSlice(reader)
        break
      case EDIT_TAG.NEXT_FILE:
      case EDIT_TAG.LAST_SEQUENCE:
      case EDIT_TAG.PREVIOUS_LOG:
        break
      default:
        throw new RangeError('A manifest has a field of an unknown kind.')
    }
  }
  return firstLog
}
