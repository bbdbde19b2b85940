import type { Ballot } from '../consensus/paxos/ballot.ts'
import {
  ENTRY_KIND,
  type Checkpoint,
  type Configuration,
  type Entry,
  type EntryKind,
  type StateRecord,
} from '../consensus/paxos/state.ts'
import type { BrokerId, ReplicaId, Slot, StoreId } from '../base/ids.ts'
import { MalformedBytesError, type ByteReader, type ByteWriter } from '../base/codec/bytes.ts'
import { branded, fixedText, listOf, struct, u8, u16, u32, u64, type Layout } from '../base/codec/layout.ts'

// The binary form of the Paxos types, both on disk and between brokers. Existing data folders depend on these bytes.
// Every append writes and reads ballots and entries, so these are written by hand, which is faster than a `struct`.
// Readers rely on object literals being evaluated in order, so do not reorder their properties.

export const BALLOT_BYTES = 10
export const ENTRY_HEADER_BYTES = 17 + BALLOT_BYTES
const ENTRY_KINDS: ReadonlySet<number> = new Set(Object.values(ENTRY_KIND))

export const SLOT = branded<Slot>(u64)

export const BALLOT: Layout<Ballot> = {
  write(writer, ballot) {
    writer.u32(ballot.config)
    writer.u32(ballot.round)
    writer.u16(ballot.broker)
  },
  read: (reader) => ({ config: reader.u32(), round: reader.u32(), broker: reader.u16() as BrokerId }),
}

export interface EntryHeader extends Omit<Entry, 'body'> {
  readonly bodyLength: number
}

/** Omits the slot and the body, which the journal stores separately. */
export function writeEntryHeader(writer: ByteWriter, entry: Entry): void {
  writer.u8(entry.kind)
  BALLOT.write(writer, entry.origin)
  writer.u32(entry.recordCount)
  writer.u32(entry.crc)
  writer.u32(entry.chain)
  writer.u32(entry.body.length)
}

export function readEntryHeader(reader: ByteReader, slot: number): EntryHeader {
  return {
    slot: slot as Slot,
    kind: reader.u8() as EntryKind,
    origin: BALLOT.read(reader),
    recordCount: reader.u32(),
    crc: reader.u32(),
    chain: reader.u32(),
    bodyLength: reader.u32(),
  }
}

/** The reader returns the body as a view, and does not verify its checksum. */
export const ENTRY: Layout<Entry> = {
  write(writer, entry) {
    writer.u64(entry.slot)
    writeEntryHeader(writer, entry)
    writer.bytes(entry.body)
  },
  read(reader) {
    const { slot, kind, origin, recordCount, crc, chain, bodyLength } = readEntryHeader(reader, reader.u64())
    if (!ENTRY_KINDS.has(kind)) throw new MalformedBytesError(`Unknown entry kind ${kind}.`)
    return { slot, kind, origin, recordCount, crc, chain, body: reader.bytes(bodyLength) }
  },
}

const REPLICA = struct<ReplicaId>({
  broker: branded<BrokerId>(u16),
  store: branded<StoreId>(fixedText(16, 'hex')),
})

/** The binary form of a configuration. The counts of voters and of learners both come before the two lists. */
const CONFIGURATION: Layout<Configuration> = {
  write(writer, { number, fromSlot, voters, learners }) {
    writer.u32(number)
    writer.u64(fromSlot)
    writer.u8(voters.length)
    writer.u16(learners.length)
    for (const replica of [...voters, ...learners]) REPLICA.write(writer, replica)
  },
  read(reader) {
    const number = reader.u32()
    const fromSlot = SLOT.read(reader)
    const voterCount = reader.u8()
    const learnerCount = reader.u16()
    const voters = reader.list(voterCount, REPLICA.read)
    return { number, fromSlot, voters, learners: reader.list(learnerCount, REPLICA.read) }
  },
}

const CHECKPOINT_START = struct<Omit<Checkpoint, 'configuration'>>({
  slot: SLOT,
  offset: u64,
  lastAppendedAtMs: u64,
  logBytes: u64,
  chain: u32,
  partCount: u32,
})

/** The binary form of a checkpoint. Omits its configuration if that is `current`, which the enclosing `StateRecord` stores. */
function checkpointUnder(current: Configuration | undefined): Layout<Checkpoint> {
  return {
    write(writer, checkpoint) {
      CHECKPOINT_START.write(writer, checkpoint)
      const hasOwn = checkpoint.configuration.number !== current?.number
      writer.boolean(hasOwn)
      if (hasOwn) CONFIGURATION.write(writer, checkpoint.configuration)
    },
    read(reader) {
      const start = CHECKPOINT_START.read(reader)
      const configuration = reader.boolean() ? CONFIGURATION.read(reader) : current
      if (configuration === undefined) throw new MalformedBytesError('A checkpoint has no configuration.')
      return Object.assign(start, { configuration })
    },
  }
}

export const CHECKPOINT = checkpointUnder(undefined)

const STATE_START = struct<Omit<StateRecord, 'logStart' | 'checkpoints'>>({
  promised: BALLOT,
  acceptedBallot: BALLOT,
  minConfiguration: u32,
  lastSlot: SLOT,
  configuration: CONFIGURATION,
})

export const STATE_RECORD: Layout<StateRecord> = {
  write(writer, state) {
    STATE_START.write(writer, state)
    const checkpoint = checkpointUnder(state.configuration)
    checkpoint.write(writer, state.logStart)
    listOf(u8, checkpoint).write(writer, state.checkpoints)
  },
  read(reader) {
    const start = STATE_START.read(reader)
    const checkpoint = checkpointUnder(start.configuration)
    const logStart = checkpoint.read(reader)
    return Object.assign(start, { logStart, checkpoints: listOf(u8, checkpoint).read(reader) })
  },
}
