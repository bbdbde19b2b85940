import { ByteReader, ByteWriter, MalformedBytesError, readU32, writeU32 } from '../../../base/codec/bytes.ts'
import {
  ranged,
  branded,
  listOf,
  oneOf,
  optional,
  struct,
  u8,
  u16,
  u32,
  u64,
} from '../../../base/codec/layout.ts'
import type { Message, MessageKind } from '../../../consensus/paxos/messages.ts'
import { DIGEST_POSITIONS_MAX, type AppliedPosition, type Digest, type StateChecksum } from '../../digest.ts'
import { SLOT } from '../../paxos-codec.ts'
import { groupId, type GroupId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { CONTROL_MESSAGE_BYTES_MAX, FRAME_BYTES_MAX, type LaneName } from '../limits.ts'
import { HEARTBEAT } from './heartbeat-codec.ts'
import { formatOfKind, UNREAD_ACCEPTED, type FrameFormat } from './message-codec.ts'
import { CANCEL, FAILURE, REQUEST, RESPONSE } from './request-codec.ts'

const DIGEST = struct<Digest>({
  kind: oneOf(['probe', 'reply', 'ack', 'recheck', 'chain']),
  positions: listOf(
    ranged(u8, 0, DIGEST_POSITIONS_MAX),
    struct<AppliedPosition>({
      group: branded<GroupId>(u32),
      slot: SLOT,
      chain: u32,
      nextOffset: u64,
      state: optional(struct<StateChecksum>({ slot: SLOT, level: u16, sum: u32 })),
    }),
  ),
})

/** All frames except Paxos messages, which are in `message-codec.ts`. Never change or reuse a type. */
export const FRAME = {
  HEARTBEAT: { type: 64, layout: HEARTBEAT },
  DIGEST: { type: 65, layout: DIGEST },
  REQUEST: { type: 80, layout: REQUEST },
  RESPONSE: { type: 81, layout: RESPONSE },
  FAILURE: { type: 82, layout: FAILURE },
  CANCEL: { type: 83, layout: CANCEL },
} as const

/** `u32 length | u32 group | u8 type`. The length excludes its own four bytes. */
export const FRAME_HEADER_BYTES = 9
const LENGTH_BYTES = 4

/** A message exceeds `FRAME_BYTES_MAX`. */
export class FrameTooLargeError extends Error {
  override readonly name = 'FrameTooLargeError'
}

/** A frame that is ready to send. The first chunk starts with the header. */
export interface EncodedFrame {
  readonly chunks: readonly Buffer[]
  readonly byteLength: number
}

/** A frame from a peer. The payload is a view of the receive buffer, not a copy. */
export interface ReceivedFrame {
  readonly group: GroupId
  readonly type: number
  readonly payload: Buffer
}

/** Encodes a payload as a frame, without copying large byte arrays. Throws `FrameTooLargeError`. */
export function encodeFrame<Payload>(
  group: number,
  { type, layout }: FrameFormat<Payload>,
  payload: NoInfer<Payload>,
): EncodedFrame {
  const writer = new ByteWriter()
  writer.u32(0)
  writer.u32(group)
  writer.u8(type)
  layout.write(writer, payload)
  const byteLength = writer.byteLength
  if (byteLength > FRAME_BYTES_MAX) {
    throw new FrameTooLargeError(`A frame of ${byteLength} bytes exceeds the limit of ${FRAME_BYTES_MAX}.`)
  }
  const chunks = writer.finish()
  const first = chunks[0]
  invariant(first !== undefined && first.length >= FRAME_HEADER_BYTES, 'A frame begins with its header.')
  writeU32(first, byteLength - LENGTH_BYTES, 0)
  return { chunks, byteLength }
}

export function encodeMessageFrame(group: GroupId, message: Message): EncodedFrame {
  const isUnread = message.kind === 'accepted' && message.isUnread === true
  return encodeFrame(group, isUnread ? UNREAD_ACCEPTED : formatOfKind(message.kind), message)
}

/**
 * Ignores the bytes after the known fields, so that a later version can add some. Byte arrays are views of the frame. Throws
 * `MalformedBytesError`.
 */
export function decodePayload<Payload>({ layout }: FrameFormat<Payload>, frame: ReceivedFrame): Payload {
  return layout.read(new ByteReader(frame.payload))
}

/** Splits an authenticated batch of frames into single frames. Throws `MalformedBytesError` at a truncated frame. */
export function* framesOf(flush: Buffer): Generator<ReceivedFrame> {
  let position = 0
  while (position < flush.length) {
    if (flush.length - position < FRAME_HEADER_BYTES)
      throw new MalformedBytesError('A flush ends within a header.')
    const length = readU32(flush, position)
    const end = position + LENGTH_BYTES + length
    if (length < FRAME_HEADER_BYTES - LENGTH_BYTES || length > FRAME_BYTES_MAX || end > flush.length) {
      throw new MalformedBytesError(`A frame announces ${length} bytes in a flush of ${flush.length}.`)
    }
    yield {
      group: groupId(readU32(flush, position + LENGTH_BYTES)),
      type: flush[position + FRAME_HEADER_BYTES - 1]!,
      payload: flush.subarray(position + FRAME_HEADER_BYTES, end),
    }
    position = end
  }
}

/** Elections and commits use `ctl`, replication uses `data`, and catch-up and repair use `bulk`. */
const LANE_OF_KIND: Readonly<Record<MessageKind, LaneName>> = {
  preVote: 'ctl',
  preVoteGranted: 'ctl',
  preVoteRejected: 'ctl',
  prepare: 'ctl',
  promise: 'ctl',
  prepareRequest: 'ctl',
  nack: 'ctl',
  learn: 'ctl',
  resign: 'ctl',
  readProbe: 'ctl',
  readAck: 'ctl',
  transferNow: 'ctl',
  acceptSync: 'data',
  accept: 'data',
  accepted: 'data',
  syncRequired: 'bulk',
  syncRequest: 'bulk',
  syncChunk: 'bulk',
  syncReset: 'bulk',
  repairRequest: 'bulk',
  repairResponse: 'bulk',
  repairTrimmed: 'bulk',
}

/** Chooses a message's lane. A promise with many entries uses `data` instead of the control lane, so it does not delay heartbeats. */
export function laneOf(message: Message, byteLength: number): LaneName {
  const lane = LANE_OF_KIND[message.kind]
  return lane === 'ctl' && byteLength > CONTROL_MESSAGE_BYTES_MAX ? 'data' : lane
}
