import type { Ballot } from '../consensus/paxos/ballot.ts'
import {
  ENTRY_KIND,
  type Checkpoint,
  type Configuration,
  type Entry,
  type EntryKind,
  type StateRecord,
} from '../consensus/paxos/state.ts'
import type { BrokerId, Replica, Slot, StoreId } from '../base/ids.ts'
import { invariant } from '../base/invariant.ts'
import { ByteReader, ByteWriter, MalformedBytesError } from '../base/codec/bytes.ts'

// The binary form of the Paxos types, both on disk and between brokers. Existing data folders depend on these bytes.
// Readers rely on object literals being evaluated in order, so do not reorder their properties.

export const BALLOT_BYTES = 10
export const ENTRY_HEADER_BYTES = 17 + BALLOT_BYTES
const STORE_ID_BYTES = 16
const ENTRY_KINDS: ReadonlySet<number> = new Set(Object.values(ENTRY_KIND))

export function writeBallot(writer: ByteWriter, ballot: Ballot): void {
  writer.u32(ballot.config)
  writer.u32(ballot.round)
  writer.u16(ballot.broker)
}

export function readBallot(reader: ByteReader): Ballot {
  return { config: reader.u32(), round: reader.u32(), broker: reader.u16() as BrokerId }
}

export interface EntryHeader extends Omit<Entry, 'body'> {
  readonly bodyLength: number
}

/** Omits the slot and the body, which the journal stores separately. */
export function writeEntryHeader(writer: ByteWriter, entry: Entry): void {
  writer.u8(entry.kind)
  writeBallot(writer, entry.origin)
  writer.u32(entry.recordCount)
  writer.u32(entry.crc)
  writer.u32(entry.chain)
  writer.u32(entry.body.length)
}

export function readEntryHeader(reader: ByteReader, slot: number): EntryHeader {
  return {
    slot: slot as Slot,
    kind: reader.u8() as EntryKind,
    origin: readBallot(reader),
    recordCount: reader.u32(),
    crc: reader.u32(),
    chain: reader.u32(),
    bodyLength: reader.u32(),
  }
}

export function writeEntry(writer: ByteWriter, entry: Entry): void {
  writer.u64(entry.slot)
  writeEntryHeader(writer, entry)
  writer.bytes(entry.body)
}

/** The body is a view, and its checksum is not verified. */
export function readEntry(reader: ByteReader): Entry {
  const { slot, kind, origin, recordCount, crc, chain, bodyLength } = readEntryHeader(reader, reader.u64())
  if (!ENTRY_KINDS.has(kind)) throw new MalformedBytesError(`Unknown entry kind ${kind}.`)
  return { slot, kind, origin, recordCount, crc, chain, body: reader.bytes(bodyLength) }
}

function writeConfiguration(writer: ByteWriter, { number, fromSlot, voters, learners }: Configuration): void {
  invariant(voters.length <= 0xff, 'A configuration has at most 255 voters.')
  invariant(learners.length <= 0xffff, 'A configuration has at most 65535 learners.')
  writer.u32(number)
  writer.u64(fromSlot)
  writer.u8(voters.length)
  writer.u16(learners.length)
  for (const { broker, store } of [...voters, ...learners]) {
    const id = Buffer.from(store, 'hex')
    invariant(id.length === STORE_ID_BYTES && store.length === 32, 'A store id is 32 hex digits.', store)
    writer.u16(broker)
    writer.bytes(id)
  }
}

function readConfiguration(reader: ByteReader): Configuration {
  const number = reader.u32()
  const fromSlot = reader.u64() as Slot
  const voterCount = reader.u8()
  const learnerCount = reader.u16()
  const voters = reader.list(voterCount, readReplica)
  return { number, fromSlot, voters, learners: reader.list(learnerCount, readReplica) }
}

function readReplica(reader: ByteReader): Replica {
  return { broker: reader.u16() as BrokerId, store: reader.bytes(STORE_ID_BYTES).toString('hex') as StoreId }
}

/** Omits the configuration if it is `current`, the one in the enclosing state record. */
export function writeCheckpoint(writer: ByteWriter, checkpoint: Checkpoint, current?: Configuration): void {
  writer.u64(checkpoint.slot)
  writer.u64(checkpoint.offset)
  writer.u64(checkpoint.lastAppendedAtMs)
  writer.u64(checkpoint.logBytes)
  writer.u32(checkpoint.chain)
  writer.u32(checkpoint.partCount)
  const hasOwn = checkpoint.configuration.number !== current?.number
  writer.boolean(hasOwn)
  if (hasOwn) writeConfiguration(writer, checkpoint.configuration)
}

export function readCheckpoint(reader: ByteReader, current?: Configuration): Checkpoint {
  const slot = reader.u64() as Slot
  const offset = reader.u64()
  const lastAppendedAtMs = reader.u64()
  const logBytes = reader.u64()
  const chain = reader.u32()
  const partCount = reader.u32()
  const configuration = reader.boolean() ? readConfiguration(reader) : current
  if (configuration === undefined) throw new MalformedBytesError('A checkpoint has no configuration.')
  return { slot, offset, lastAppendedAtMs, logBytes, chain, partCount, configuration }
}

export function encodeState(state: StateRecord): Buffer {
  const writer = new ByteWriter()
  writeBallot(writer, state.promised)
  writeBallot(writer, state.acceptedBallot)
  writer.u32(state.minConfiguration)
  writer.u64(state.lastSlot)
  writeConfiguration(writer, state.configuration)
  writeCheckpoint(writer, state.logStart, state.configuration)
  writer.u8(state.checkpoints.length)
  for (const checkpoint of state.checkpoints) writeCheckpoint(writer, checkpoint, state.configuration)
  return Buffer.concat(writer.finish())
}

export function readState(bytes: Buffer, position: number): StateRecord {
  const reader = new ByteReader(bytes, position)
  const promised = readBallot(reader)
  const acceptedBallot = readBallot(reader)
  const minConfiguration = reader.u32()
  const lastSlot = reader.u64() as Slot
  const configuration = readConfiguration(reader)
  const logStart = readCheckpoint(reader, configuration)
  const checkpoints = reader.list(reader.u8(), () => readCheckpoint(reader, configuration))
  return { promised, acceptedBallot, minConfiguration, lastSlot, configuration, logStart, checkpoints }
}
