import assert from 'node:assert/strict'
import { KeyRing } from '../../../src/replication/transport/key-ring.ts'
import { fixedSecrets } from '../../../src/base/cluster-secrets.ts'
import { MalformedBytesError } from '../../../src/base/codec/bytes.ts'
import { SynodError } from '../../../src/base/errors.ts'
import type { Message, MessageKind } from '../../../src/consensus/paxos/messages.ts'
import {
  decodePayload,
  encodeFrame,
  encodeMessageFrame,
  FRAME,
  framesOf,
  type EncodedFrame,
  type ReceivedFrame,
} from '../../../src/replication/transport/codec/frames.ts'
import { formatOfType, type FrameFormat } from '../../../src/replication/transport/codec/message-codec.ts'
import { messageFromJson, messageToJson } from '../../../src/replication/transport/codec/message-json.ts'
import { RequestProblem } from '../../../src/replication/transport/http-messages.ts'
import { flushTag, FlushReader, ForgedFlushError } from '../../../src/replication/transport/lanes/flush.ts'
import { groupId } from '../../../src/base/ids.ts'
import {
  arbitraryDigest,
  arbitraryHeartbeat,
  arbitraryMessage,
  MESSAGE_KINDS,
} from '../../consensus/paxos/arbitrary-messages.ts'
import { ByteSource } from './byte-source.ts'
import { mutateJson } from './json-source.ts'
import type { FuzzTarget } from './target.ts'
import fc from 'fast-check'

const KEY = Buffer.alloc(32, 7)
const FLUSH_BYTES_MAX = 1_000_000

const message = fc.oneof(...MESSAGE_KINDS.map(arbitraryMessage))
const body = fc.uint8Array({ maxLength: 100 })

/** Every kind of frame that travels between brokers. */
const frame: fc.Arbitrary<EncodedFrame> = fc.oneof(
  { weight: 6, arbitrary: message.map((each) => encodeMessageFrame(groupId(3), each)) },
  { weight: 1, arbitrary: arbitraryHeartbeat.map((each) => encodeFrame(0, FRAME.HEARTBEAT, each)) },
  { weight: 1, arbitrary: arbitraryDigest.map((each) => encodeFrame(0, FRAME.DIGEST, each)) },
  {
    weight: 2,
    arbitrary: fc
      .tuple(
        fc.constantFrom(FRAME.REQUEST, FRAME.RESPONSE, FRAME.FAILURE, FRAME.CANCEL),
        fc.maxSafeNat(),
        body,
      )
      .map(([format, id, bytes]) => {
        const error = new SynodError('no-leader', 'None.', { facts: { a: 1 } })
        const fields = { id, deadlineMs: 9, kind: 'append', body: bytes, error }
        return encodeFrame(1, format as FrameFormat<unknown>, fields)
      }),
  },
)
const frames = fc
  .array(frame, { minLength: 1, maxLength: 4 })
  .map((all) => Buffer.concat(all.flatMap((each) => each.chunks)))

function sealed(sequence: number, bytes: Buffer): Buffer {
  const header = Buffer.alloc(4)
  header.writeUInt32BE(bytes.length)
  return Buffer.concat([header, bytes, flushTag(KEY, sequence, [bytes])])
}

/** Decodes a frame of any type, as either side of a lane would. */
function decode(received: ReceivedFrame): void {
  const format = Object.values(FRAME).find(({ type }) => type === received.type)
  if (format !== undefined) return void decodePayload(format as FrameFormat<unknown>, received)
  const decoded = decodePayload(formatOfType(received.type), received)
  // The encoding is canonical, so encoding the message again must give the same bytes, except for trailing ones.
  const [again] = [...framesOf(Buffer.concat(encodeMessageFrame(groupId(3), decoded).chunks))]
  assert.ok(again !== undefined)
  assert.ok(
    again.payload.equals(received.payload.subarray(0, again.payload.length)),
    `${decoded.kind} has two encodings.`,
  )
}

function isTyped(error: unknown): boolean {
  return error instanceof MalformedBytesError || error instanceof ForgedFlushError
}

/** A typed error only closes the lane. Any other error would crash the broker. */
function expectTyped(run: () => void): void {
  try {
    run()
  } catch (error) {
    assert.ok(isTyped(error), error instanceof Error ? error.stack : String(error))
  }
}

/** On a corrupting network, only intact flushes are delivered, in order, and none after the first bad one. */
export const flushTarget: FuzzTarget = {
  name: 'flushes with changed bytes',
  boundedCases: 600,
  async run({ cases, seed }) {
    fc.assert(
      fc.property(fc.array(frames, { minLength: 1, maxLength: 3 }), fc.nat(), (sent, draw) => {
        const source = new ByteSource(draw)
        const stream = source.mutate(Buffer.concat(sent.map((bytes, place) => sealed(place, bytes))))
        const received: Buffer[] = []
        const reader = new FlushReader({
          tagOf: flushTag,
          keys: new KeyRing(fixedSecrets(KEY)),
          bytesMax: FLUSH_BYTES_MAX,
          onFlush: (flush) => received.push(Buffer.from(flush)),
        })
        expectTyped(() => {
          for (const piece of source.pieces(stream)) reader.push(piece)
        })
        for (const [place, flush] of received.entries())
          assert.ok(sent[place]?.equals(flush), `Flush ${place} is not what was sent.`)
      }),
      { numRuns: cases, seed },
    )
  },
}

/** A buggy peer sends invalid frames with a valid authentication tag. */
export const frameTarget: FuzzTarget = {
  name: 'frames with changed bytes, well signed',
  boundedCases: 2_000,
  async run({ cases, seed }) {
    fc.assert(
      fc.property(frames, fc.nat(), fc.boolean(), (sent, draw, isNoise) => {
        const source = new ByteSource(draw)
        const flush = isNoise ? source.bytes(source.length(400)) : source.mutate(sent)
        expectTyped(() => {
          for (const each of framesOf(flush)) decode(each)
        })
        // Without mutations, every frame decodes.
        for (const each of framesOf(sent)) decode(each)
      }),
      { numRuns: cases, seed },
    )
  },
}

/** A JSON message either parses to an encodable message, or is rejected with the name of the invalid field. */
export const typedMessageTarget: FuzzTarget = {
  name: 'typed messages with changed JSON',
  boundedCases: 1_000,
  async run({ cases, seed }) {
    fc.assert(
      fc.property(message, fc.nat(), (sent, draw) => {
        const { random } = new ByteSource(draw)
        const json = mutateJson(messageToJson(sent), random)
        if (typeof json !== 'object' || json === null || Array.isArray(json)) return
        const kind: MessageKind = random.chance(0.9) ? sent.kind : random.pick(MESSAGE_KINDS)
        let read: Message
        try {
          read = messageFromJson(kind, json as Record<string, unknown>)
        } catch (error) {
          assert.ok(error instanceof RequestProblem, error instanceof Error ? error.stack : String(error))
          return
        }
        encodeMessageFrame(groupId(3), read)
      }),
      { numRuns: cases, seed },
    )
  },
}
