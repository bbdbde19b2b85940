import { fastCrc32 } from '../../../base/codec/native-crc.ts'
import { MalformedBytesError } from '../../../base/codec/bytes.ts'
import {
  bool,
  implied,
  listOf,
  sizedBytes,
  struct,
  u32,
  u64,
  type FieldLayouts,
  type Layout,
} from '../../../base/codec/layout.ts'
import type { Message, MessageKind } from '../../../consensus/paxos/messages.ts'
import type { Entry } from '../../../consensus/paxos/state.ts'
import {
  BALLOT as ballot,
  CHECKPOINT as checkpoint,
  ENTRY as entry,
  SLOT as slot,
} from '../../paxos-codec.ts'

const entries = listOf(u32, entry)
const rows = sizedBytes(u32)

/** The binary layouts of entry lists and checkpoint rows. Exported so that the JSON codec can map them to its schemas. */
export const MESSAGE_PARTS = { entries, rows }

/** The frame type of every message, and its fields in wire order. Never change or reuse a type. `UNREAD_ACCEPTED` has 23. */
export const MESSAGE_FIELDS: {
  readonly [M in Message as M['kind']]: readonly [
    type: number,
    fields: FieldLayouts<Omit<M, 'kind' | 'isUnread'>>,
  ]
} = {
  preVote: [1, { configNumber: u32, commit: slot, accepted: ballot, lastSlot: slot, attempt: u32 }],
  preVoteGranted: [2, { configNumber: u32, attempt: u32, commit: slot }],
  preVoteRejected: [3, { configNumber: u32, attempt: u32, commit: slot, promised: ballot }],
  prepare: [4, { ballot, accepted: ballot, lastSlot: slot, commit: slot }],
  promise: [
    5,
    {
      ballot,
      accepted: ballot,
      lastSlot: slot,
      commit: slot,
      base: slot,
      suffix: entries,
      nonVoting: bool,
      tooFar: bool,
    },
  ],
  prepareRequest: [6, { ballot }],
  acceptSync: [7, { ballot, base: slot, chainAtBase: u32, entries, commit: slot }],
  accept: [8, { ballot, previous: slot, entries, commit: slot }],
  accepted: [9, { ballot, lastSlot: slot, commit: slot }],
  nack: [10, { promised: ballot }],
  learn: [11, { ballot, commit: slot }],
  syncRequired: [12, { ballot, commit: slot }],
  syncRequest: [13, { fromSlot: slot, resetSlot: slot, part: u32 }],
  syncChunk: [14, { fromSlot: slot, entries, commit: slot }],
  syncReset: [15, { checkpoint, part: u32, rows, crc: u32 }],
  resign: [16, { ballot }],
  readProbe: [17, { ballot, readId: u64 }],
  readAck: [18, { ballot, readId: u64 }],
  transferNow: [19, { ballot, lastSlot: slot, transferId: u64 }],
  repairRequest: [20, { slot, origin: ballot, chain: u32 }],
  repairResponse: [21, { entry }],
  repairTrimmed: [22, { logStart: slot }],
}

export interface FrameFormat<Payload> {
  readonly type: number
  readonly layout: Layout<Payload>
}

const BY_KIND = new Map<string, FrameFormat<Message>>()
const BY_TYPE = new Map<number, FrameFormat<Message>>()
for (const [kind, [type, fields]] of Object.entries(MESSAGE_FIELDS)) {
  const format = { type, layout: struct({ kind: implied(kind), ...fields } as FieldLayouts<Message>) }
  BY_KIND.set(kind, format)
  BY_TYPE.set(type, format)
}

/** An Accepted with `isUnread`. The frame's type carries that flag. */
export const UNREAD_ACCEPTED: FrameFormat<Message> = {
  type: 23,
  layout: struct({
    kind: implied('accepted'),
    ...MESSAGE_FIELDS.accepted[1],
    isUnread: implied(true),
  } as FieldLayouts<Message>),
}
BY_TYPE.set(UNREAD_ACCEPTED.type, UNREAD_ACCEPTED)

export function formatOfKind(kind: MessageKind): FrameFormat<Message> {
  return BY_KIND.get(kind)!
}

/** Throws `MalformedBytesError` if the frame type is not a Paxos message. */
export function formatOfType(type: number): FrameFormat<Message> {
  const format = BY_TYPE.get(type)
  if (format === undefined) throw new MalformedBytesError(`Unknown frame type ${type}.`)
  return format
}

const NO_ENTRIES: readonly Entry[] = []

export function entriesOf(message: Message): readonly Entry[] {
  if ('entries' in message) return message.entries
  if (message.kind === 'promise') return message.suffix
  return message.kind === 'repairResponse' ? [message.entry] : NO_ENTRIES
}

/** The first entry whose body fails its checksum. The layouts do not verify bodies. */
export function damagedEntryOf(message: Message): Entry | undefined {
  return entriesOf(message).find(isDamaged)
}

function isDamaged({ body, crc }: Entry): boolean {
  return fastCrc32(body) !== crc
}
