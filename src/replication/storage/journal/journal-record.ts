import { crc32 } from 'node:zlib'
import { fastCrc32 } from '../../../base/codec/native-crc.ts'
import {
  asBuffer,
  ByteReader,
  ByteWriter,
  readU16,
  readU32,
  readU64,
  writeU16,
  writeU32,
  writeU64,
} from '../../../base/codec/bytes.ts'
import { toBytes } from '../../../base/codec/layout.ts'
import {
  ENTRY_HEADER_BYTES,
  readEntryHeader,
  STATE_RECORD,
  writeEntryHeader,
  type EntryHeader,
} from '../../paxos-codec.ts'
import type { RowsWrite, Write } from '../../../consensus/paxos/effects.ts'
import { chainOf, type ChainedFields } from '../../../consensus/paxos/entry.ts'
import type { Entry, StateRecord } from '../../../consensus/paxos/state.ts'
import { NO_SLOT, type GroupId, type Slot } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { isSealed, seal } from '../keys.ts'
import { DataFolderError } from '../storage-errors.ts'

/*
 * Journal value, big-endian. The seal covers the header, and the header holds the checksum of each body.
 *
 *   seal u32 · header length u32 · version u8 · kind u8 · group u32 · first LSN u64 · state length u16 ·
 *   entry count u32 · first slot u64 · known u64 · upper bits of group u16
 *   state record (state length bytes)
 *   per entry: kind u8 · origin 10 · record count u32 · body crc u32 · chain u32 · body length u32
 *   -- end of the header --
 *   bodies, in order
 *
 * A checkpoint part stores its number as the entry count and the checkpoint's slot as the first slot. Its bytes count
 * as header. A deletion stores `minConfiguration` as the first slot.
 */
const VERSION = 4
const RECORD_KIND = { PERSIST: 1, DELETION: 2, ROWS: 3, START: 4, REPAIR: 5 } as const
const FIXED_BYTES = 46
const VERSION_AT = 8

/** An entry's header, and the position of its body in the journal value. */
export interface StoredEntry extends EntryHeader {
  readonly bodyAt: number
}

export interface PersistRecord {
  readonly kind: 'persist'
  /** The single entry replaces a damaged one and does not truncate the log. */
  readonly isRepair: boolean
  readonly group: GroupId
  /** LSN of the group's first record. Recovery uses it to detect missing groups. */
  readonly firstLsn: number
  readonly state: StateRecord | undefined
  /** The commit index after this record. */
  readonly known: Slot
  /** The record's entries, in consecutive slots. */
  readonly entries: readonly StoredEntry[]
  readonly value: Buffer
}

/** One part of the rows of the checkpoint at `slot`. */
export interface RowsRecord {
  readonly kind: 'rows'
  readonly group: GroupId
  readonly firstLsn: number
  readonly slot: Slot
  readonly part: number
  readonly bytes: Uint8Array
}

export interface DeletionRecord {
  readonly kind: 'deletion'
  readonly group: GroupId
  /** LSN of the group's first journal record, or 0 if it never had one. */
  readonly firstLsn: number
  /** 0 for a permanent deletion. Otherwise the replica may return, but may vote only above this configuration. */
  readonly minConfiguration: number
}

/** Written at startup to make all recovered records durable (docs/explanation/protocol-disks.md#lost-writes). Belongs to no group. */
export interface StartRecord {
  readonly kind: 'start'
}

export type JournalRecord = PersistRecord | RowsRecord | DeletionRecord | StartRecord

/** The validated contents of a persist: optionally the group's Paxos state, followed by contiguous entries. */
export interface PersistParts {
  readonly state: StateRecord | undefined
  readonly known: Slot
  readonly entries: readonly Entry[]
  /** The single entry replaces a damaged one and does not truncate the log. */
  readonly isRepair: boolean
  /** A checkpoint part. Such a persist contains nothing else. */
  readonly rows: RowsWrite | undefined
}

export function partsOf(writes: readonly Write[], known = NO_SLOT): PersistParts {
  invariant(writes.length >= 1, 'A persist has at least one write.')
  const first = writes[0]
  if (first?.kind === 'repair') {
    invariant(writes.length === 1, 'A repair is a persist of its own.')
    return { state: undefined, known, entries: [first.entry], isRepair: true, rows: undefined }
  }
  if (first?.kind === 'rows') {
    invariant(writes.length === 1, 'A part of a checkpoint is alone in its persist.')
    return { state: undefined, known, entries: [], isRepair: false, rows: first }
  }
  const state = first?.kind === 'state' ? first.state : undefined
  const entries: Entry[] = []
  for (let index = state === undefined ? 0 : 1; index < writes.length; index++) {
    const write = writes[index]
    invariant(write?.kind === 'entry', 'The state record of a persist comes first, and there is one at most.')
    const { entry } = write
    const before = entries.at(-1)
    invariant(
      before === undefined || entry.slot === before.slot + 1,
      'The entries of a persist are contiguous.',
    )
    invariant(entry.slot >= 1, 'Slots begin at 1.')
    entries.push(entry)
  }
  return { state, known, entries, isRepair: false, rows: undefined }
}

/** Encodes a persist as a journal value. Copies each entry body exactly once. */
export function encodePersist(
  key: Uint8Array,
  group: GroupId,
  firstLsn: number,
  parts: PersistParts,
): Buffer {
  const { state, known, entries, isRepair, rows } = parts
  if (rows !== undefined) return encodeRows(key, group, firstLsn, rows)
  const stateBytes = state && toBytes(STATE_RECORD, state)
  const stateLength = stateBytes?.length ?? 0
  invariant(stateLength <= 0xffff, 'A state record fits 64 KiB.')
  const headerLength = FIXED_BYTES + stateLength + ENTRY_HEADER_BYTES * entries.length
  let length = headerLength
  for (const entry of entries) length += entry.body.length
  const value = Buffer.allocUnsafe(length)
  const kind = isRepair ? RECORD_KIND.REPAIR : RECORD_KIND.PERSIST
  writeFixed(value, { headerLength, kind, group, firstLsn })
  writeU16(value, stateLength, 22)
  writeU32(value, entries.length, 24)
  writeU64(value, entries[0]?.slot ?? 0, 28)
  writeU64(value, known, 36)
  stateBytes?.copy(value, FIXED_BYTES)
  const writer = new ByteWriter(value, FIXED_BYTES + stateLength)
  let bodyAt = headerLength
  for (const entry of entries) {
    writeEntryHeader(writer, entry)
    value.set(entry.body, bodyAt)
    bodyAt += entry.body.length
  }
  return seal(key, value, headerLength)
}

function encodeRows(key: Uint8Array, group: GroupId, firstLsn: number, rows: RowsWrite): Buffer {
  const length = FIXED_BYTES + rows.bytes.length
  const value = Buffer.allocUnsafe(length)
  writeFixed(value, { headerLength: length, kind: RECORD_KIND.ROWS, group, firstLsn })
  writeU16(value, 0, 22)
  writeU32(value, rows.part, 24)
  writeU64(value, rows.slot, 28)
  // A checkpoint part stores 0 as its commit index, because the checkpoint takes effect only with a later journal record.
  writeU64(value, 0, 36)
  value.set(rows.bytes, FIXED_BYTES)
  return seal(key, value)
}

export function encodeDeletion(
  key: Uint8Array,
  group: GroupId,
  firstLsn: number,
  minConfiguration: number,
): Buffer {
  const value = Buffer.alloc(FIXED_BYTES)
  writeFixed(value, { headerLength: FIXED_BYTES, kind: RECORD_KIND.DELETION, group, firstLsn })
  writeU64(value, minConfiguration, 28)
  return seal(key, value)
}

export function encodeStart(key: Uint8Array): Buffer {
  const value = Buffer.alloc(FIXED_BYTES)
  writeFixed(value, { headerLength: FIXED_BYTES, kind: RECORD_KIND.START, group: 0, firstLsn: 0 })
  return seal(key, value)
}

/**
 * Decodes a journal value, or returns undefined if its header is damaged. `entryOf` verifies the bodies. An intact record of another format
 * version throws DataFolderError instead, because treating it as damage would get the store replaced.
 */
export function decodeRecord(key: Uint8Array, bytes: Uint8Array): JournalRecord | undefined {
  const value = asBuffer(bytes)
  if (value.length <= VERSION_AT) return undefined
  const headerLength = readU32(value, 4)
  if (headerLength <= VERSION_AT || !isSealed(key, value, headerLength)) return undefined
  if (value[VERSION_AT] !== VERSION) {
    throw new DataFolderError(
      `The journal has records of version ${value[VERSION_AT]}, but this Synod reads only version ${VERSION}: start the version of Synod that wrote this data folder.`,
    )
  }
  const group = (readU16(value, 44) * 2 ** 32 + readU32(value, 10)) as GroupId
  const firstLsn = readU64(value, 14)
  if (value[9] === RECORD_KIND.START) return { kind: 'start' }
  if (value[9] === RECORD_KIND.DELETION)
    return { kind: 'deletion', group, firstLsn, minConfiguration: readU64(value, 28) }
  const stateLength = readU16(value, 22)
  const count = readU32(value, 24)
  const firstSlot = readU64(value, 28)
  if (value[9] === RECORD_KIND.ROWS) {
    if (headerLength !== value.length) return undefined
    const bytes = value.subarray(FIXED_BYTES)
    return { kind: 'rows', group, firstLsn, slot: firstSlot as Slot, part: count, bytes }
  }
  const known = readU64(value, 36) as Slot
  const reader = new ByteReader(value, FIXED_BYTES)
  const state = stateLength === 0 ? undefined : STATE_RECORD.read(reader)
  const entries: StoredEntry[] = []
  let bodyAt = headerLength
  for (let index = 0; index < count; index++) {
    const { slot, kind, origin, recordCount, crc, chain, bodyLength } = readEntryHeader(
      reader,
      firstSlot + index,
    )
    entries.push({ slot, kind, origin, recordCount, crc, chain, bodyAt, bodyLength })
    bodyAt += bodyLength
  }
  const isRepair = value[9] === RECORD_KIND.REPAIR
  return bodyAt === value.length
    ? { kind: 'persist', isRepair, group, firstLsn, state, known, entries, value }
    : undefined
}

/** Returns one entry of a journal record, or undefined if its body fails the checksum. The body is a view, not a copy. */
export function entryOf(record: PersistRecord, stored: StoredEntry): Entry | undefined {
  const body = record.value.subarray(stored.bodyAt, stored.bodyAt + stored.bodyLength)
  if (fastCrc32(body) !== stored.crc) return undefined
  const { slot, kind, origin, recordCount, crc, chain } = stored
  return { slot, kind, origin, recordCount, crc, chain, body }
}

/** Whether this entry follows a log that ends with this chain value. */
export function linksTo(chainBefore: number, stored: ChainedFields & { readonly chain: number }): boolean {
  return chainOf(chainBefore, stored, crc32) === stored.chain
}

function writeFixed(
  value: Buffer,
  head: {
    readonly headerLength: number
    readonly kind: number
    readonly group: number
    readonly firstLsn: number
  },
): void {
  writeU32(value, head.headerLength, 4)
  value[VERSION_AT] = VERSION
  value[9] = head.kind
  writeU32(value, head.group % 2 ** 32, 10)
  writeU64(value, head.firstLsn, 14)
  writeU16(value, Math.floor(head.group / 2 ** 32), 44)
}
