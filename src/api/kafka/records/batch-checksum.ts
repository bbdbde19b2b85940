import { crc32c } from '../../../base/codec/crc32c.ts'
import { BATCH_AT } from '../../../base/codec/kafka/batch-format.ts'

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
