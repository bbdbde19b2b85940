import { crc32 } from 'node:zlib'
import {
  asBuffer,
  MalformedBytesError,
  readU32,
  readU64,
  writeU32,
  writeU64,
} from '../../base/codec/bytes.ts'
import { fromBytes, toBytes, type Layout } from '../../base/codec/layout.ts'
import type { KeyRange } from './key-value.ts'

/**
 * The key space. Tags are persisted, so never change them. Numbers are big-endian, so keys sort numerically. A u64
 * holds a safe integer. "group" is an incarnation number (gc/group-incarnations.ts). Every value starts with a
 * checksum of key and value (see `seal`).
 *
 * | journal/ tag | after the tag          | value                                                                   |
 * |--------------|------------------------|-------------------------------------------------------------------------|
 * | 1 identity   |                        | StoreIdentity (identity.ts)                                             |
 * | 2 floor      |                        | LSNs at or below the floor may be missing (index/rows.ts)               |
 * | 3 record     | lsn u64                | one persist or deletion of one group (journal/journal-record.ts)        |
 *
 * | index/ tag   | after the tag          | value (index/rows.ts)                                                   |
 * |--------------|------------------------|-------------------------------------------------------------------------|
 * | 1 batch      | number u64             | LSN range of an index batch; number 0 is the base row                   |
 * | 2 head       | group u48              | latest state record, end of the log                                     |
 * | 3 applied    | group u48              | applied position, and the batch that wrote it                           |
 * | 4 deleted    | group u48              | LSN of the deletion                                                     |
 * | 5 garbage    | lsn u64                | size of a superseded journal record                                     |
 * | 6 run        | group u48, slot u64    | LSN, origins, chain values and lengths of the entries from this slot    |
 * | 8 machine    | group u48, bytes       | a row of the group's state machine                                      |
 * | 9 checkpoint | group u48, slot u64, part u32 | LSN and size of a checkpoint part                                |
 * | 10 repaired  | group u48, slot u64    | run of a single repaired entry                                          |
 * | 11 locations | group u48, offset u64  | slot, record count and time of several batches from this offset         |
 */
export const JOURNAL_TAG = { IDENTITY: 1, FLOOR: 2, RECORD: 3 } as const
export const INDEX_TAG = {
  BATCH: 1,
  HEAD: 2,
  APPLIED: 3,
  DELETED: 4,
  GARBAGE: 5,
  RUN: 6,
  MACHINE: 8,
  CHECKPOINT: 9,
  REPAIRED: 10,
  LOCATION: 11,
} as const

export const IDENTITY_KEY: Uint8Array = Buffer.from([JOURNAL_TAG.IDENTITY])
export const FLOOR_KEY: Uint8Array = Buffer.from([JOURNAL_TAG.FLOOR])
export const BASE_NUMBER = 0
const GROUP_BYTES = 6
/** Length of a key that holds only a tag and a group. */
export const GROUP_KEY_BYTES = 1 + GROUP_BYTES

function numberKey(tag: number, value: number): Buffer {
  const key = Buffer.allocUnsafe(9)
  key[0] = tag
  writeU64(key, value, 1)
  return key
}

function groupKey(tag: number, group: number, suffixBytes = 0): Buffer {
  const key = Buffer.allocUnsafe(GROUP_KEY_BYTES + suffixBytes)
  key[0] = tag
  key.writeUIntBE(group, 1, GROUP_BYTES)
  return key
}

function groupNumberKey(tag: number, group: number, value: number): Buffer {
  const key = groupKey(tag, group, 8)
  writeU64(key, value, GROUP_KEY_BYTES)
  return key
}

export const recordKey = (lsn: number): Buffer => numberKey(JOURNAL_TAG.RECORD, lsn)
export const batchKey = (number: number): Buffer => numberKey(INDEX_TAG.BATCH, number)
export const headKey = (group: number): Buffer => groupKey(INDEX_TAG.HEAD, group)
export const appliedKey = (group: number): Buffer => groupKey(INDEX_TAG.APPLIED, group)
export const deletedKey = (group: number): Buffer => groupKey(INDEX_TAG.DELETED, group)
export const garbageKey = (lsn: number): Buffer => numberKey(INDEX_TAG.GARBAGE, lsn)
export const runKey = (group: number, firstSlot: number): Buffer =>
  groupNumberKey(INDEX_TAG.RUN, group, firstSlot)
export const repairedKey = (group: number, slot: number): Buffer =>
  groupNumberKey(INDEX_TAG.REPAIRED, group, slot)
export const locationKey = (group: number, baseOffset: number): Buffer =>
  groupNumberKey(INDEX_TAG.LOCATION, group, baseOffset)

export function checkpointKey(group: number, slot: number, part: number): Buffer {
  const key = groupKey(INDEX_TAG.CHECKPOINT, group, 12)
  writeU64(key, slot, GROUP_KEY_BYTES)
  writeU32(key, part, GROUP_KEY_BYTES + 8)
  return key
}

/** The index key of a state machine's row. `key` is the part that the state machine chooses. */
export function machineKey(group: number, key: Uint8Array): Buffer {
  const whole = groupKey(INDEX_TAG.MACHINE, group, key.length)
  whole.set(key, GROUP_KEY_BYTES)
  return whole
}

export const tagOf = (key: Uint8Array): number => key[0] ?? 0
/** The LSN or batch number in a key. */
export const numberOf = (key: Uint8Array): number => readU64(asBuffer(key), 1)
export const groupInKey = (key: Uint8Array): number => asBuffer(key).readUIntBE(1, GROUP_BYTES)
/** The slot or offset that follows the group in a key. */
export const groupNumberOf = (key: Uint8Array): number => readU64(asBuffer(key), GROUP_KEY_BYTES)
/** The part of a key that the state machine chose. */
export const machinePartOf = (key: Uint8Array): Uint8Array => key.subarray(GROUP_KEY_BYTES)

/** Every key whose tag is at least `first` and below `below`. */
export function tagRange(first: number, below: number): KeyRange {
  return { from: Buffer.from([first]), below: Buffer.from([below]) }
}

/** Every key of this tag and group. */
export function groupRange(tag: number, group: number): KeyRange {
  const isLast = group === 2 ** (8 * GROUP_BYTES) - 1
  return { from: groupKey(tag, group), below: isLast ? Buffer.from([tag + 1]) : groupKey(tag, group + 1) }
}

/** Every stored value starts with a checksum, called its seal. */
export const SEAL_BYTES = 4

/**
 * Writes the checksum at the start of a value. It also covers the key, because LevelDB does not verify reads and may return a value under
 * the wrong key. `end` excludes trailing bytes that have their own checksums.
 */
export function seal(key: Uint8Array, value: Buffer, end = value.length): Buffer {
  writeU32(value, sealOf(key, value, end), 0)
  return value
}

export function isSealed(key: Uint8Array, value: Buffer, end = value.length): boolean {
  return (
    value.length >= SEAL_BYTES &&
    end >= SEAL_BYTES &&
    end <= value.length &&
    readU32(value, 0) === sealOf(key, value, end)
  )
}

/** The writer and the reader of a stored value. The reader returns undefined if the value is damaged. */
export function sealed<Value>(layout: Layout<Value>) {
  const encode = (key: Uint8Array, value: Value): Buffer => seal(key, toBytes(layout, value, SEAL_BYTES))
  const read = (key: Uint8Array, bytes: Uint8Array): Value | undefined => {
    try {
      return isSealed(key, asBuffer(bytes)) ? fromBytes(layout, bytes, SEAL_BYTES) : undefined
    } catch (error) {
      if (error instanceof MalformedBytesError) return undefined
      throw error
    }
  }
  return [encode, read] as const
}

function sealOf(key: Uint8Array, value: Buffer, end: number): number {
  return crc32(value.subarray(SEAL_BYTES, end), crc32(key))
}
