import { crc32c } from '../../../base/codec/crc32c.ts'

/** The positions of the fields of a record batch in format 2 (https://kafka.apache.org/documentation/#recordbatch). */
export const BATCH_AT = {
  baseOffset: 0,
  /** The batch length field, which counts the bytes from `leaderEpoch` to the end. */
  length: 8,
  leaderEpoch: 12,
  magic: 16,
  /** The CRC-32C of all bytes from `attributes` to the end of the batch. */
  checksum: 17,
  attributes: 21,
  lastOffsetDelta: 23,
  baseTimestamp: 27,
  maxTimestamp: 35,
  producerId: 43,
  producerEpoch: 51,
  baseSequence: 53,
  recordCount: 57,
  records: 61,
} as const

export const BATCH_MAGIC = 2

export const BATCH_ATTRIBUTE = { codec: 7, appendTime: 8, transactional: 16, control: 32 } as const

/** The native CRC library, if that optional package is installed. It uses the CPU's CRC instruction, which JavaScript cannot. */
const native = await import('@node-rs/crc32').then(
  (library) => library.default,
  () => undefined,
)

export function batchChecksum(batch: Buffer): number {
  // For short batches, the lookup table is faster than a call into the native library.
  return native === undefined || batch.length < 256
    ? crc32c(batch, BATCH_AT.attributes, batch.length)
    : native.crc32c(batch.subarray(BATCH_AT.attributes))
}
