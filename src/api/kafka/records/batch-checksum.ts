import { readU32, writeU32 } from '../../../base/codec/bytes.ts'
import { crc32cDifference } from '../../../base/codec/crc32c.ts'
import { BATCH_AT } from '../../../base/codec/kafka/batch-format.ts'
import { fastCrc32c } from '../../../base/codec/native-crc.ts'

const flipped = new Uint8Array(BATCH_AT.records - BATCH_AT.attributes)

export function batchChecksum(batch: Buffer): number {
  return fastCrc32c(batch, BATCH_AT.attributes)
}

/** Runs `change` on the header of a batch, and adjusts the checksum without reading the records. They need not be in `batch`. */
export function changeBatchHeader(batch: Buffer, change: () => void): void {
  for (let at = 0; at < flipped.length; at++) flipped[at] = batch[BATCH_AT.attributes + at]!
  change()
  for (let at = 0; at < flipped.length; at++) flipped[at]! ^= batch[BATCH_AT.attributes + at]!
  const recordsBytes = BATCH_AT.leaderEpoch + readU32(batch, BATCH_AT.length) - BATCH_AT.records
  const sum = readU32(batch, BATCH_AT.checksum) ^ crc32cDifference(flipped, recordsBytes)
  writeU32(batch, sum >>> 0, BATCH_AT.checksum)
}
