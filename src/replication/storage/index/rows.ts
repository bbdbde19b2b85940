import { asBuffer, readU64, ByteReader, ByteWriter } from '../../../base/codec/bytes.ts'
import { checked, mapped, remainingBytes, struct, u32, u64 } from '../../../base/codec/layout.ts'
import { BALLOT, BALLOT_BYTES, STATE_RECORD } from '../../paxos-codec.ts'
import type { Ballot } from '../../../consensus/paxos/ballot.ts'
import type { StateRecord } from '../../../consensus/paxos/state.ts'
import type { GroupId } from '../../../base/ids.ts'
import type { PersistParts } from '../journal/journal-record.ts'
import { isSealed, seal, SEAL_BYTES, sealed, repairedKey, runKey } from '../keys.ts'

/* Encodings of index values, and of the journal's garbage collection limit (`Floor`). Readers return undefined on a checksum mismatch. */

/** Marks the index as damaged, so that the next startup rebuilds it. Stored as `fromLsn` in the `BatchRow` with key 0. */
export const DISTRUSTED = 1

/** Records that index batch `number` covers the LSNs (fromLsn, toLsn]. The special row with key 0 names the last durable batch. */
export interface BatchRow {
  readonly number: number
  readonly fromLsn: number
  readonly toLsn: number
}

/** Garbage collection may have deleted journal records up to `lsn`. `groupCount` groups existed when the journal ended at `atLsn`. */
export interface Floor {
  readonly lsn: number
  readonly groupCount: number
  readonly atLsn: number
}

/** A group's main index row: its Paxos state and the end of its log, as of the journal record `lastLsn`. */
export interface Head {
  readonly firstLsn: number
  readonly lastLsn: number
  readonly stateLsn: number
  /** The slot of the first entry in the journal record `stateLsn`, or 0 if that record has no entries. */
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
  /** The index batch that wrote the row. Recovery discards the row if an earlier batch was lost. */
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
  /** 0 for a permanent deletion. Otherwise the replica may return, but may vote only above this configuration. */
  readonly minConfiguration: number
}

/** The index's information about one entry. */
export interface RunEntry {
  readonly origin: Ballot
  readonly chain: number
  readonly bodyLength: number
}

export const [encodeBatchRow, readBatchRow] = sealed(
  checked(
    struct<BatchRow>({ number: u64, fromLsn: u64, toLsn: u64 }),
    ({ number, fromLsn }) => number > 0 || fromLsn === DISTRUSTED,
    'A row has the number 0 only as a marker of damage.',
  ),
)

export const [encodeFloor, readFloor] = sealed(struct<Floor>({ lsn: u64, groupCount: u64, atLsn: u64 }))

export const [encodeApplied, readApplied] = sealed(
  struct<AppliedRow>({ number: u64, slot: u64, nextOffset: u64, lastAppendedAtMs: u64, logBytes: u64 }),
)

export const [encodePartRow, readPartRow] = sealed(struct<PartRow>({ lsn: u64, byteLength: u64 }))

export const [encodeDeleted, readDeleted] = sealed(
  struct<DeletedRow>({
    lsn: u64,
    firstLsn: u64,
    isFreed: mapped<boolean, number>(u64, Number, Boolean),
    minConfiguration: u64,
  }),
)

/** A garbage row marks a superseded journal record and holds its approximate size. */
export const [encodeGarbage, readGarbage] = sealed(u64)

export const [encodeHead, readHead] = sealed(
  struct<Head>({
    firstLsn: u64,
    lastLsn: u64,
    stateLsn: u64,
    stateRunFirst: u64,
    lastSlot: u64,
    bytes: u64,
    chain: u32,
    state: STATE_RECORD,
  }),
)

export const [encodeMachineValue, readMachineValue] = sealed(remainingBytes)

// Header size (checksum and LSN) of the row that lists a journal record's entries. `runEntry` decodes single entries on demand.
const RUN_HEAD_BYTES = SEAL_BYTES + 8
const RUN_ENTRY_BYTES = BALLOT_BYTES + 8

export function encodeRun(key: Uint8Array, lsn: number, entries: readonly RunEntry[]): Buffer {
  const value = Buffer.allocUnsafe(RUN_HEAD_BYTES + RUN_ENTRY_BYTES * entries.length)
  const writer = new ByteWriter(value, SEAL_BYTES)
  writer.u64(lsn)
  for (const entry of entries) {
    BALLOT.write(writer, entry.origin)
    writer.u32(entry.chain)
    writer.u32(entry.bodyLength)
  }
  return seal(key, value)
}

/** A "run": the index row that locates slots `first` to `last` in one journal record. A newer run may replace its upper slots. */
export interface EntryRun {
  readonly first: number
  readonly last: number
  readonly lsn: number
  readonly value: Buffer
}

export function readRun(key: Uint8Array, first: number, bytes: Uint8Array): EntryRun | undefined {
  const value = asBuffer(bytes)
  const count = (value.length - RUN_HEAD_BYTES) / RUN_ENTRY_BYTES
  if (!Number.isInteger(count) || count < 1 || !isSealed(key, value)) return undefined
  return { first, last: first + count - 1, lsn: readU64(value, SEAL_BYTES), value }
}

/** Total size of the entry bodies in one journal record. */
export function runBytes(run: EntryRun): number {
  let bytes = 0
  for (let slot = run.first; slot <= run.last; slot++) bytes += runEntry(run, slot).bodyLength
  return bytes
}

/** Decodes what the index knows about one entry. `slot` must be between `run.first` and `run.last`. */
export function runEntry(run: EntryRun, slot: number): RunEntry {
  const reader = new ByteReader(run.value, RUN_HEAD_BYTES + RUN_ENTRY_BYTES * (slot - run.first))
  return { origin: BALLOT.read(reader), chain: reader.u32(), bodyLength: reader.u32() }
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
  readonly run: EntryRun | undefined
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

/** Extracts what the index keeps of a journal record. The entries must be contiguous. */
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
