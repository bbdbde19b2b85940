import { crc32 } from 'node:zlib'
import { MalformedBytesError, type ByteReader, type ByteWriter } from '../../../base/codec/bytes.ts'
import {
  readCheckpoint,
  writeCheckpoint,
  readBallot,
  readEntry,
  writeBallot,
  writeEntry,
  ENTRY_HEADER_BYTES,
} from '../../paxos-codec.ts'
import type { Ballot } from '../../../consensus/paxos/ballot.ts'
import type { Message, MessageKind } from '../../../consensus/paxos/messages.ts'
import type { Checkpoint, Entry } from '../../../consensus/paxos/state.ts'
import type { Slot } from '../../../base/ids.ts'
import { invariant, unreachable } from '../../../base/invariant.ts'

/** The wire type of a field. `count` is a non-negative safe integer. */
export type FieldForm =
  'slot' | 'ballot' | 'u32' | 'count' | 'boolean' | 'entry' | 'entries' | 'checkpoint' | 'bytes'

type FormOf<T> = T extends Slot
  ? 'slot'
  : T extends Ballot
    ? 'ballot'
    : T extends Entry
      ? 'entry'
      : T extends Checkpoint
        ? 'checkpoint'
        : T extends Uint8Array
          ? 'bytes'
          : T extends readonly Entry[]
            ? 'entries'
            : T extends boolean
              ? 'boolean'
              : T extends number
                ? 'u32' | 'count'
                : never

type FieldsOf<M extends Message> = {
  readonly [F in Exclude<keyof M, 'kind'>]: FormOf<M[F]>
}

/**
 * The fields of every message in wire order, for both the binary and the JSON codec. The table compiles only if it
 * lists each field of `paxos/messages.ts` with a matching type.
 */
const FIELDS = {
  preVote: { configNumber: 'u32', commit: 'slot', accepted: 'ballot', lastSlot: 'slot', attempt: 'u32' },
  preVoteGranted: { configNumber: 'u32', attempt: 'u32', commit: 'slot' },
  preVoteRejected: { configNumber: 'u32', attempt: 'u32', commit: 'slot', promised: 'ballot' },
  prepare: { ballot: 'ballot', accepted: 'ballot', lastSlot: 'slot', commit: 'slot' },
  promise: {
    ballot: 'ballot',
    accepted: 'ballot',
    lastSlot: 'slot',
    commit: 'slot',
    base: 'slot',
    suffix: 'entries',
    nonVoting: 'boolean',
    tooFar: 'boolean',
  },
  prepareRequest: { ballot: 'ballot' },
  acceptSync: { ballot: 'ballot', base: 'slot', chainAtBase: 'u32', entries: 'entries', commit: 'slot' },
  accept: { ballot: 'ballot', previous: 'slot', entries: 'entries', commit: 'slot' },
  accepted: { ballot: 'ballot', lastSlot: 'slot', commit: 'slot' },
  nack: { promised: 'ballot' },
  learn: { ballot: 'ballot', commit: 'slot' },
  syncRequired: { ballot: 'ballot', commit: 'slot' },
  syncRequest: { fromSlot: 'slot', resetSlot: 'slot', part: 'u32' },
  syncChunk: { fromSlot: 'slot', entries: 'entries', commit: 'slot' },
  syncReset: { checkpoint: 'checkpoint', part: 'u32', rows: 'bytes', crc: 'u32' },
  resign: { ballot: 'ballot' },
  readProbe: { ballot: 'ballot', readId: 'count' },
  readAck: { ballot: 'ballot', readId: 'count' },
  transferNow: { ballot: 'ballot', lastSlot: 'slot', transferId: 'count' },
  repairRequest: { slot: 'slot', origin: 'ballot', chain: 'u32' },
  repairResponse: { entry: 'entry' },
  repairTrimmed: { logStart: 'slot' },
} as const satisfies { readonly [K in MessageKind]: FieldsOf<Extract<Message, { readonly kind: K }>> }

/** The frame type of each message. These numbers are part of the wire format: never change or reuse one. */
export const MESSAGE_TYPES = {
  preVote: 1,
  preVoteGranted: 2,
  preVoteRejected: 3,
  prepare: 4,
  promise: 5,
  prepareRequest: 6,
  acceptSync: 7,
  accept: 8,
  accepted: 9,
  nack: 10,
  learn: 11,
  syncRequired: 12,
  syncRequest: 13,
  syncChunk: 14,
  syncReset: 15,
  resign: 16,
  readProbe: 17,
  readAck: 18,
  transferNow: 19,
  repairRequest: 20,
  repairResponse: 21,
  repairTrimmed: 22,
} as const satisfies Readonly<Record<MessageKind, number>>

export type Field = readonly [name: string, form: FieldForm]

const FIELDS_BY_KIND: ReadonlyMap<MessageKind, readonly Field[]> = new Map(
  Object.entries(FIELDS).map(([kind, fields]) => [
    kind as MessageKind,
    Object.entries(fields) as readonly Field[],
  ]),
)

const KIND_BY_TYPE: ReadonlyMap<number, MessageKind> = new Map(
  Object.entries(MESSAGE_TYPES).map(([kind, type]) => [type, kind as MessageKind]),
)

/** Fields of a kind, in wire order; undefined when there is no such kind. */
export function fieldsOf(kind: string): readonly Field[] | undefined {
  return FIELDS_BY_KIND.get(kind as MessageKind)
}

/** Returns undefined if the frame type is not a Paxos message. */
export function messageKindOf(type: number): MessageKind | undefined {
  return KIND_BY_TYPE.get(type)
}

/** A body in a well-formed frame fails its checksum. The frame is dropped, but the lane stays open. */
export class DamagedBodyError extends Error {
  override readonly name = 'DamagedBodyError'
}

/** Writes the message's fields. Its kind is encoded as the frame type. Large bodies are not copied. */
export function encodeMessage(writer: ByteWriter, message: Message): void {
  const fields = fieldsOf(message.kind)
  invariant(fields !== undefined, 'A message is of a known kind.', message.kind)
  const values = message as unknown as Readonly<Record<string, unknown>>
  for (const [name, form] of fields) writeField(writer, form, values[name])
}

/**
 * Bodies are views of the frame. Throws `MalformedBytesError` for invalid bytes, and `DamagedBodyError` if a body fails
 * its checksum.
 */
export function decodeMessage(kind: MessageKind, reader: ByteReader): Message {
  const fields = fieldsOf(kind)
  invariant(fields !== undefined, 'A message is of a known kind.', kind)
  const message: Record<string, unknown> = { kind }
  for (const [name, form] of fields) message[name] = readField(reader, form)
  reader.expectEnd()
  // Verify bodies last, so that a malformed frame is never reported as damaged.
  for (const [name, form] of fields) {
    if (form === 'entry') verifyBody(message[name] as Entry)
    if (form === 'entries') for (const entry of message[name] as readonly Entry[]) verifyBody(entry)
  }
  return message as unknown as Message
}

function writeField(writer: ByteWriter, form: FieldForm, value: unknown): void {
  switch (form) {
    case 'slot':
    case 'count':
      return writer.u64(value as number)
    case 'u32':
      return writer.u32(value as number)
    case 'boolean':
      return writer.boolean(value as boolean)
    case 'ballot':
      return writeBallot(writer, value as Ballot)
    case 'entry':
      return writeEntry(writer, value as Entry)
    case 'entries': {
      const entries = value as readonly Entry[]
      writer.u32(entries.length)
      for (const entry of entries) writeEntry(writer, entry)
      return
    }
    case 'checkpoint':
      return writeCheckpoint(writer, value as Checkpoint)
    case 'bytes': {
      const bytes = value as Uint8Array
      writer.u32(bytes.length)
      return writer.bytes(bytes)
    }
    default:
      return unreachable(form)
  }
}

function readField(reader: ByteReader, form: FieldForm): unknown {
  switch (form) {
    case 'slot':
    case 'count':
      return reader.u64()
    case 'u32':
      return reader.u32()
    case 'boolean':
      return reader.boolean()
    case 'ballot':
      return readBallot(reader)
    case 'entry':
      return readEntry(reader)
    case 'entries':
      return readEntries(reader)
    case 'checkpoint':
      return readCheckpoint(reader)
    case 'bytes':
      return reader.bytes(reader.u32())
    default:
      return unreachable(form)
  }
}

function readEntries(reader: ByteReader): Entry[] {
  const count = reader.u32()
  if (count * ENTRY_HEADER_BYTES > reader.remaining)
    throw new MalformedBytesError(`${count} entries do not fit into ${reader.remaining} bytes.`)
  return reader.list(count, readEntry)
}

function verifyBody(entry: Entry): void {
  if (crc32(entry.body) !== entry.crc) {
    throw new DamagedBodyError(`The body of slot ${entry.slot} fails its checksum.`)
  }
}
