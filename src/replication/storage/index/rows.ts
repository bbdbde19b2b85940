import { asBuffer, readU64, writeU64, ByteReader, ByteWriter } from '../../../base/codec/bytes.ts'
import { BALLOT_BYTES, readBallot, readState, writeBallot, encodeState } from '../../paxos-codec.ts'
import type { Ballot } from '../../../consensus/paxos/ballot.ts'
import type { StateRecord } from '../../../consensus/paxos/state.ts'
import type { GroupId } from '../../../base/ids.ts'
import type { PersistParts } from '../journal/journal-record.ts'
import { isSealed, seal, SEAL_BYTES, repairedKey, runKey } from '../keys.ts'

/* Encodings of index values and of the journal's floor. Every reader returns undefined on a checksum mismatch. */

/** Stored as `fromLsn` of the base row: the index is damaged and must be rebuilt at the next startup. */
export const DISTRUSTED = 1

/** An index batch covers the journal records (fromLsn, toLsn]. In the base row, batches up to `number` are durable. */
export interface BatchRow {
  readonly number: number
  readonly fromLsn: number
  readonly toLsn: number
}

/** At or below `lsn` journal keys may be missing. `groupCount` groups existed when the journal ended at `atLsn`. */
export interface Floor {
  readonly lsn: number
  readonly groupCount: number
  readonly atLsn: number
}

/** A group as of its record `lastLsn`. */
export interface Head {
  readonly firstLsn: number
  readonly lastLsn: number
  readonly stateLsn: number
  /** First slot of the run in the same journal record as the state record, or 0 if there is none. */
  readonly stateRunFirst: number
  readonly lastSlot: number
  readonly chain: number
  readonly bytes: number
  readonly state: StateRecord
}

export interface AppliedProgress {
  readonly slot: number
  readonly nextOffset: number
  readonly lastAppendedAtMs: number
  readonly logBytes: number
}

export interface AppliedRow extends AppliedProgress {
  /** The index batch that wrote the row. Recovery discards the row if it does not trust that batch. */
  readonly number: number
}

/** The location of a checkpoint part in the journal. */
export interface PartRow {
  readonly lsn: number
  readonly byteLength: number
}

export interface DeletedRow {
  readonly lsn: number
  readonly firstLsn: number
  /** The group has no other rows left in the index. */
  readonly isFreed: boolean
  /** See `DeletionRecord.minConfiguration`. */
  readonly minConfiguration: number
}

/** The index's information about one entry. */
export interface RunEntry {
  readonly origin: Ballot
  readonly chain: number
  readonly bodyLength: number
}

function encodeNumbers(key: Uint8Array, numbers: readonly number[]): Buffer {
  const value = Buffer.allocUnsafe(SEAL_BYTES + 8 * numbers.length)
  numbers.forEach((number, index) => writeU64(value, number, SEAL_BYTES + 8 * index))
  return seal(key, value)
}

/** Exactly `count` numbers, or undefined. */
function readNumbers(key: Uint8Array, bytes: Uint8Array, count: number): readonly number[] | undefined {
  const value = asBuffer(bytes)
  if (value.length !== SEAL_BYTES + 8 * count || !isSealed(key, value)) return undefined
  return Array.from({ length: count }, (_, index) => readU64(value, SEAL_BYTES + 8 * index))
}

export const encodeBatch = (key: Uint8Array, row: BatchRow): Buffer =>
  encodeNumbers(key, [row.number, row.fromLsn, row.toLsn])

export function readBatch(key: Uint8Array, bytes: Uint8Array): BatchRow | undefined {
  const [number = 0, fromLsn = 0, toLsn = 0] = readNumbers(key, bytes, 3) ?? []
  // A base row with number 0 is valid only as a marker of damage.
  return number === 0 && fromLsn !== DISTRUSTED ? undefined : { number, fromLsn, toLsn }
}

export const encodeFloor = (key: Uint8Array, floor: Floor): Buffer =>
  encodeNumbers(key, [floor.lsn, floor.groupCount, floor.atLsn])

export function readFloor(key: Uint8Array, bytes: Uint8Array): Floor | undefined {
  const numbers = readNumbers(key, bytes, 3)
  if (numbers === undefined) return undefined
  const [lsn = 0, groupCount = 0, atLsn = 0] = numbers
  return { lsn, groupCount, atLsn }
}

export const encodeApplied = (key: Uint8Array, row: AppliedRow): Buffer =>
  encodeNumbers(key, [row.number, row.slot, row.nextOffset, row.lastAppendedAtMs, row.logBytes])

export function readApplied(key: Uint8Array, bytes: Uint8Array): AppliedRow | undefined {
  const numbers = readNumbers(key, bytes, 5)
  if (numbers === undefined) return undefined
  const [number = 0, slot = 0, nextOffset = 0, lastAppendedAtMs = 0, logBytes = 0] = numbers
  return { number, slot, nextOffset, lastAppendedAtMs, logBytes }
}

export const encodePart = (key: Uint8Array, row: PartRow): Buffer =>
  encodeNumbers(key, [row.lsn, row.byteLength])

export function readPart(key: Uint8Array, bytes: Uint8Array): PartRow | undefined {
  const numbers = readNumbers(key, bytes, 2)
  if (numbers === undefined) return undefined
  const [lsn = 0, byteLength = 0] = numbers
  return { lsn, byteLength }
}

export const encodeDeleted = (key: Uint8Array, row: DeletedRow): Buffer =>
  encodeNumbers(key, [row.lsn, row.firstLsn, row.isFreed ? 1 : 0, row.minConfiguration])

/** Older rows have no `minConfiguration`, because all deletions were permanent. */
export function readDeleted(key: Uint8Array, bytes: Uint8Array): DeletedRow | undefined {
  const numbers = readNumbers(key, bytes, 4) ?? readNumbers(key, bytes, 3)
  if (numbers === undefined) return undefined
  const [lsn = 0, firstLsn = 0, freed = 0, minConfiguration = 0] = numbers
  return { lsn, firstLsn, isFreed: freed === 1, minConfiguration }
}

/** A garbage row marks a superseded journal record and holds its approximate size. */
export const encodeGarbage = (key: Uint8Array, valueBytes: number): Buffer => encodeNumbers(key, [valueBytes])

export function readGarbage(key: Uint8Array, bytes: Uint8Array): number | undefined {
  return readNumbers(key, bytes, 1)?.[0]
}

const HEAD_BYTES = SEAL_BYTES + 6 * 8 + 4

export function encodeHead(key: Uint8Array, head: Head): Buffer {
  const state = encodeState(head.state)
  const value = Buffer.allocUnsafe(HEAD_BYTES + state.length)
  const numbers = [head.firstLsn, head.lastLsn, head.stateLsn, head.stateRunFirst, head.lastSlot, head.bytes]
  numbers.forEach((number, index) => writeU64(value, number, SEAL_BYTES + 8 * index))
  value.writeUInt32BE(head.chain, HEAD_BYTES - 4)
  state.copy(value, HEAD_BYTES)
  return seal(key, value)
}

export function readHead(key: Uint8Array, bytes: Uint8Array): Head | undefined {
  const value = asBuffer(bytes)
  if (value.length < HEAD_BYTES || !isSealed(key, value)) return undefined
  return {
    firstLsn: readU64(value, 4),
    lastLsn: readU64(value, 12),
    stateLsn: readU64(value, 20),
    stateRunFirst: readU64(value, 28),
    lastSlot: readU64(value, 36),
    bytes: readU64(value, 44),
    chain: value.readUInt32BE(HEAD_BYTES - 4),
    state: readState(value, HEAD_BYTES),
  }
}

const RUN_HEAD_BYTES = SEAL_BYTES + 8
const RUN_ENTRY_BYTES = BALLOT_BYTES + 8

export function encodeRun(key: Uint8Array, lsn: number, entries: readonly RunEntry[]): Buffer {
  const value = Buffer.allocUnsafe(RUN_HEAD_BYTES + RUN_ENTRY_BYTES * entries.length)
  const writer = new ByteWriter(value, SEAL_BYTES)
  writer.u64(lsn)
  for (const entry of entries) {
    writeBallot(writer, entry.origin)
    writer.u32(entry.chain)
    writer.u32(entry.bodyLength)
  }
  return seal(key, value)
}

/** The entries `first` to `last` of one journal record. A newer run may shadow the upper slots. */
export interface Run {
  readonly first: number
  readonly last: number
  readonly lsn: number
  readonly value: Buffer
}

export function readRun(key: Uint8Array, first: number, bytes: Uint8Array): Run | undefined {
  const value = asBuffer(bytes)
  const count = (value.length - RUN_HEAD_BYTES) / RUN_ENTRY_BYTES
  if (!Number.isInteger(count) || count < 1 || !isSealed(key, value)) return undefined
  return { first, last: first + count - 1, lsn: readU64(value, SEAL_BYTES), value }
}

/** Total size of the run's bodies. */
export function runBytes(run: Run): number {
  let bytes = 0
  for (let slot = run.first; slot <= run.last; slot++) bytes += runEntry(run, slot).bodyLength
  return bytes
}

/** The run must cover the slot. */
export function runEntry(run: Run, slot: number): RunEntry {
  const reader = new ByteReader(run.value, RUN_HEAD_BYTES + RUN_ENTRY_BYTES * (slot - run.first))
  return { origin: readBallot(reader), chain: reader.u32(), bodyLength: reader.u32() }
}

/** Prefixes the value with a checksum. */
export function encodeMachineValue(key: Uint8Array, machineValue: Uint8Array): Buffer {
  const value = Buffer.allocUnsafe(SEAL_BYTES + machineValue.length)
  value.set(machineValue, SEAL_BYTES)
  return seal(key, value)
}

export function readMachineValue(key: Uint8Array, bytes: Uint8Array): Uint8Array | undefined {
  const value = asBuffer(bytes)
  return isSealed(key, value) ? value.subarray(SEAL_BYTES) : undefined
}

/** A part of the rows of the checkpoint at `slot`. */
export interface CheckpointPart extends PartRow {
  readonly slot: number
  readonly part: number
}

/** The parts of a persist that the index keeps. */
export interface IndexedPersist {
  readonly lsn: number
  readonly isRepair: boolean
  readonly state: StateRecord | undefined
  readonly run: Run | undefined
  /** A checkpoint part. Such a persist contains nothing else. */
  readonly part: CheckpointPart | undefined
  readonly lastChain: number
  readonly bytes: number
}

interface PersistFacts {
  readonly state: StateRecord | undefined
  readonly entries: readonly (RunEntry & { readonly slot: number })[]
  readonly isRepair: boolean
}

/** The entries must be contiguous. */
export function indexedPersist(
  lsn: number,
  group: GroupId,
  { state, entries, isRepair }: PersistFacts,
): IndexedPersist {
  const first = entries[0]?.slot
  if (first === undefined)
    return { lsn, isRepair, state, run: undefined, part: undefined, lastChain: 0, bytes: 0 }
  let bytes = 0
  for (const entry of entries) bytes += entry.bodyLength
  const key = isRepair ? repairedKey(group, first) : runKey(group, first)
  const value = encodeRun(key, lsn, entries)
  const run = { first, last: first + entries.length - 1, lsn, value }
  return { lsn, isRepair, state, run, part: undefined, lastChain: entries.at(-1)?.chain ?? 0, bytes }
}

/** Like `indexedPersist`, for a persist that was just written. */
export function indexedParts(lsn: number, group: GroupId, parts: PersistParts): IndexedPersist {
  const { state, isRepair, rows } = parts
  if (rows !== undefined) return indexedRows(lsn, rows)
  const entries = parts.entries.map(({ slot, origin, chain, body }) => ({
    slot,
    origin,
    chain,
    bodyLength: body.length,
  }))
  return indexedPersist(lsn, group, { state, entries, isRepair })
}

/** Like `indexedPersist`, for a checkpoint part. */
export function indexedRows(
  lsn: number,
  { slot, part, bytes }: { readonly slot: number; readonly part: number; readonly bytes: Uint8Array },
): IndexedPersist {
  const found = { slot, part, lsn, byteLength: bytes.length }
  return { lsn, isRepair: false, state: undefined, run: undefined, part: found, lastChain: 0, bytes: 0 }
}
