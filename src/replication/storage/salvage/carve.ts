import { ByteReader } from '../../../base/codec/bytes.ts'
import { decodeRecord, type JournalRecord } from '../journal/journal-record.ts'
import { JOURNAL_TAG, numberOf, recordKey } from '../keys.ts'
import { readLevelVarint, readSlice, unlessMalformed } from '../leveldb/level-encoding.ts'
import { FRAGMENT_HEADER_BYTES, LOG_BLOCK_BYTES, readWriteAheadLog } from '../leveldb/level-log-file.ts'
import { isIntactTable } from '../leveldb/level-tables.ts'

// Finds journal records in damaged LevelDB files by their keys and their own checksums. It needs no manifest, footer or framing.

export interface CarvedRecord {
  readonly lsn: number
  readonly record: JournalRecord
  /** It was found in damaged bytes, where it may be part of a value in which a producer has imitated a journal record. */
  readonly mayBeForged?: boolean
}

const KEY_BYTES = recordKey(0).length
/** A table appends a sequence number and a type to each key. */
const TABLE_KEY_BYTES = KEY_BYTES + 8
/** How the put of a journal record begins in a write batch. */
const PUT_START = Buffer.of(1, KEY_BYTES, JOURNAL_TAG.RECORD)
/** How a table's row begins if it shares nothing with the key before it. At least every 16th row does. */
const WHOLE_KEY_START = Buffer.of(0, TABLE_KEY_BYTES)

/** The journal records with intact headers in a write-ahead log. */
export function* carveLog(file: Buffer): Generator<CarvedRecord> {
  const { records, damagedAfter, torn } = readWriteAheadLog(file)
  for (const batch of records) yield* searchPuts(batch)
  if (damagedAfter === undefined && torn === undefined) return
  // Inside a write batch, a fragment's header can only be at the start of a block.
  const blocks: Buffer[] = []
  for (let at = 0; at < file.length; at += LOG_BLOCK_BYTES)
    blocks.push(file.subarray(at + FRAGMENT_HEADER_BYTES, at + LOG_BLOCK_BYTES))
  for (const found of searchPuts(Buffer.concat(blocks))) yield { ...found, mayBeForged: true }
}

function* searchPuts(bytes: Buffer): Generator<CarvedRecord> {
  for (let at = bytes.indexOf(PUT_START); at >= 0;) {
    const reader = new ByteReader(bytes, at + 1)
    const found = unlessMalformed(() => recordOf(readSlice(reader), readSlice(reader)))
    if (found !== undefined) yield found
    at = bytes.indexOf(PUT_START, found === undefined ? at + 1 : bytes.length - reader.remaining)
  }
}

/** The journal records with intact headers in a table, including deleted ones that it still holds. */
export function* carveTable(bytes: Buffer): Generator<CarvedRecord> {
  const mayBeForged = !isIntactTable(bytes)
  for (let at = bytes.indexOf(WHOLE_KEY_START); at >= 0;) {
    const reader = new ByteReader(bytes, at)
    const key = Buffer.alloc(TABLE_KEY_BYTES)
    let end = at + 1
    for (let value = readRow(reader, key); value !== undefined; value = readRow(reader, key)) {
      const found = recordOf(key.subarray(0, KEY_BYTES), value)
      // An empty value is a deletion. A damaged one may have a wrong length, so the search resumes before it.
      if (found !== undefined || value.length === 0) end = bytes.length - reader.remaining
      if (found !== undefined) yield { ...found, mayBeForged }
    }
    at = bytes.indexOf(WHOLE_KEY_START, end)
  }
}

/** Returns the next row's value, and updates `key`. Undefined at the end of a block, and where a row's header is damaged. */
function readRow(reader: ByteReader, key: Buffer): Uint8Array | undefined {
  return unlessMalformed(() => {
    const [sharedBytes, ownBytes, valueBytes] = [reader.u8(), reader.u8(), readLevelVarint(reader)]
    if (sharedBytes + ownBytes !== TABLE_KEY_BYTES) return undefined
    key.set(reader.bytes(ownBytes), sharedBytes)
    return reader.bytes(valueBytes)
  })
}

function recordOf(key: Uint8Array, value: Uint8Array): CarvedRecord | undefined {
  const record = decodeRecord(key, value)
  return record && { lsn: numberOf(key), record }
}
