import { asBuffer, readU32, writeU32 } from '../../../base/codec/bytes.ts'
import { BATCH_AT, BATCH_ATTRIBUTE, CODEC } from '../../../base/codec/kafka/batch-format.ts'
import type { Packing } from '../port/record.ts'
import { PACKED, SUMMARY_BYTES, type BatchHeader } from './record-batch.ts'
import { requireForm, writeInt53 } from './record-codec.ts'

/**
 * What follows the header of a packed batch, big-endian. The summary has all that a state machine needs, so no replica's state depends on
 * a codec.
 *
 * | at | bytes | what                                                                          |
 * |----|-------|-------------------------------------------------------------------------------|
 * | 0  | 1     | 1: the payload is a Kafka batch; 2: the record lengths and records, with gzip |
 * | 1  | 4     | bytes of the opened batch                                                     |
 * | 5  | 1     | flags: 1 a record has a timestamp, 2 a record has none                        |
 * | 6  | 8     | the highest timestamp, signed epoch milliseconds                              |
 * | 14 | 4     | the checksum that detects retries                                             |
 * | 18 |       | payload                                                                       |
 */
const AT = { kind: 0, openedBytes: 1, flags: 5, highestMs: 6, checksum: 14 }
export const PAYLOAD = { kafka: 1, gzip: 2 } as const
const FLAG = { hasTimed: 1, hasUntimed: 2 }

/** What the state machine needs to know about the records of a batch. */
export interface BatchSummary {
  /** Bytes of the batch when it is not packed. */
  readonly openedBytes: number
  /** The checksum of the records, for detecting retries. It is 0 for batches without idempotency fields, and for Kafka producers. */
  readonly checksum: number
  /** The highest timestamp that its producer gave, if any. */
  readonly highestMs: number | undefined
  /** At least one record has no timestamp from its producer. */
  readonly hasUntimed: boolean
}

export function isPacked(body: Uint8Array): boolean {
  return body[0] === PACKED
}

/** Turns `body` into a packed batch. It must have a header, and then room for exactly the summary and the payload. */
export function writePacked(
  body: Buffer,
  { openedBytes, checksum, highestMs, hasUntimed }: BatchSummary,
  kind: (typeof PAYLOAD)[keyof typeof PAYLOAD],
  payload: Buffer,
): Buffer {
  const start = body.length - payload.length - SUMMARY_BYTES
  body[0] = PACKED
  body[start + AT.kind] = kind
  writeU32(body, openedBytes, start + AT.openedBytes)
  body[start + AT.flags] = (highestMs === undefined ? 0 : FLAG.hasTimed) | (hasUntimed ? FLAG.hasUntimed : 0)
  writeInt53(body, highestMs ?? 0, start + AT.highestMs)
  writeU32(body, checksum, start + AT.checksum)
  payload.copy(body, start + SUMMARY_BYTES)
  return body
}

/** `header` comes from `peekBatch` of the same body. Throws `MalformedBatchError`. */
export function readSummary(body: Buffer, header: BatchHeader): BatchSummary {
  const { contentStart } = header
  const flags = body[contentStart + AT.flags]!
  const highestMs = Number(body.readBigInt64BE(contentStart + AT.highestMs))
  requireForm(Number.isSafeInteger(highestMs), 'A packed batch has an invalid timestamp.')
  return {
    openedBytes: readPacking(body, header).openedBytes,
    checksum: readU32(body, contentStart + AT.checksum),
    highestMs: flags & FLAG.hasTimed ? highestMs : undefined,
    hasUntimed: (flags & FLAG.hasUntimed) !== 0,
  }
}

/** Throws `MalformedBatchError`. */
export function readPacking(body: Uint8Array, header: BatchHeader): Packing {
  const kind = body[header.contentStart + AT.kind]
  const openedBytes = readU32(body, header.contentStart + AT.openedBytes)
  if (kind === PAYLOAD.gzip) return { codec: CODEC.gzip, openedBytes, kafkaBatch: undefined }
  const kafkaBatch = payloadOf(body, header)
  requireForm(
    kind === PAYLOAD.kafka && kafkaBatch.length > BATCH_AT.records,
    'A packed batch has an invalid payload.',
  )
  return {
    codec: kafkaBatch.readUInt16BE(BATCH_AT.attributes) & BATCH_ATTRIBUTE.codec,
    openedBytes,
    kafkaBatch,
  }
}

export function payloadOf(body: Uint8Array, { contentStart }: BatchHeader): Buffer {
  return asBuffer(body).subarray(contentStart + SUMMARY_BYTES)
}
