import { MalformedBytesError, ByteWriter } from '../../../base/codec/bytes.ts'
import type { Heartbeat } from '../../../consensus/detector/heartbeat.ts'
import type { Message, MessageKind } from '../../../consensus/paxos/messages.ts'
import type { Digest } from '../../digest.ts'
import { groupId, type GroupId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { CONTROL_MESSAGE_BYTES_MAX, FRAME_BYTES_MAX, type LaneName } from '../limits.ts'
import { encodeDigest } from './digest-codec.ts'
import { encodeHeartbeat } from './heartbeat-codec.ts'
import { encodeMessage, MESSAGE_TYPES } from './message-codec.ts'

/** Type bytes of all frames except Paxos messages, which are in `message-codec.ts`. Do not renumber them. */
export const FRAME_TYPE = {
  HEARTBEAT: 64,
  DIGEST: 65,
  REQUEST: 80,
  RESPONSE: 81,
  ERROR: 82,
  CANCEL: 83,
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

/** The payload is a view of the received flush. */
export interface ReceivedFrame {
  readonly group: GroupId
  readonly type: number
  readonly payload: Buffer
}

/** Throws `FrameTooLargeError`. */
export function encodeFrame(group: number, type: number, write: (writer: ByteWriter) => void): EncodedFrame {
  const writer = new ByteWriter()
  writer.u32(0)
  writer.u32(group)
  writer.u8(type)
  write(writer)
  const byteLength = writer.byteLength
  if (byteLength > FRAME_BYTES_MAX) {
    throw new FrameTooLargeError(`A frame of ${byteLength} bytes exceeds the limit of ${FRAME_BYTES_MAX}.`)
  }
  const chunks = writer.finish()
  const first = chunks[0]
  invariant(first !== undefined && first.length >= FRAME_HEADER_BYTES, 'A frame begins with its header.')
  first.writeUInt32BE(byteLength - LENGTH_BYTES, 0)
  return { chunks, byteLength }
}

export function encodeMessageFrame(group: GroupId, message: Message): EncodedFrame {
  return encodeFrame(group, MESSAGE_TYPES[message.kind], (writer) => encodeMessage(writer, message))
}

export function encodeHeartbeatFrame(heartbeat: Heartbeat): EncodedFrame {
  return encodeFrame(0, FRAME_TYPE.HEARTBEAT, (writer) => encodeHeartbeat(writer, heartbeat))
}

export function encodeDigestFrame(digest: Digest): EncodedFrame {
  return encodeFrame(0, FRAME_TYPE.DIGEST, (writer) => encodeDigest(writer, digest))
}

/** Splits a verified flush into frames. Throws `MalformedBytesError` at a truncated frame. */
export function* framesOf(flush: Buffer): Generator<ReceivedFrame> {
  let position = 0
  while (position < flush.length) {
    if (flush.length - position < FRAME_HEADER_BYTES)
      throw new MalformedBytesError('A flush ends within a header.')
    const length = flush.readUInt32BE(position)
    const end = position + LENGTH_BYTES + length
    if (length < FRAME_HEADER_BYTES - LENGTH_BYTES || length > FRAME_BYTES_MAX || end > flush.length) {
      throw new MalformedBytesError(`A frame announces ${length} bytes in a flush of ${flush.length}.`)
    }
    yield {
      group: groupId(flush.readUInt32BE(position + LENGTH_BYTES)),
      type: flush.readUInt8(position + FRAME_HEADER_BYTES - 1),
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

/** A promise with a large suffix uses `data`, so that it does not delay heartbeats. */
export function laneOf(message: Message, byteLength: number): LaneName {
  const lane = LANE_OF_KIND[message.kind]
  return lane === 'ctl' && byteLength > CONTROL_MESSAGE_BYTES_MAX ? 'data' : lane
}
