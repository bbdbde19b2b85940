import { crc32c } from '../../../src/base/codec/crc32c.ts'
import type { Pair } from '../../../src/replication/storage/key-value.ts'
import { keysPutBy, maskChecksum } from '../../../src/replication/storage/leveldb/level-encoding.ts'
import {
  doubtOfLogs,
  encodeLogFile,
  FRAGMENT_HEADER_BYTES,
  LOG_BLOCK_BYTES,
  readWriteAheadLog,
} from '../../../src/replication/storage/leveldb/level-log-file.ts'
import type { Random } from '../../support/random.ts'
import type { SharedMutant } from './mutant.ts'

/** `bit` and `bytes` change synced writes. `torn` and `garbage` leave a write at the end that was never synced. */
export type LogDamage = 'bit' | 'bytes' | 'torn' | 'garbage'

/** Writes the pairs as a real log file, damages it, and reads it again. Returns the pairs that are missing then. */
export function afterLogDamage(
  pairs: readonly Pair[],
  damage: LogDamage,
  random: Random,
  { trustsLevelDb }: SharedMutant,
) {
  const lastFrom = random.integer(pairs.length)
  const batches = [...pairs.slice(0, lastFrom).map((pair) => [pair]), pairs.slice(lastFrom)].map(
    encodeWriteBatch,
  )
  const bytes = damagedLog(batches, damage, random)
  const verified = trustsLevelDb === true ? undefined : readWriteAheadLog(bytes)
  const kept = (verified?.records ?? readAsLevelDb(bytes)).flatMap((record) => keysPutBy(record) ?? [])
  const lost = pairs.filter(({ key }) => !kept.some((each) => Buffer.compare(each, key) === 0))
  return { lost, doubt: verified && doubtOfLogs([verified]) }
}

function damagedLog(batches: readonly Buffer[], damage: LogDamage, random: Random): Buffer {
  const bytes = encodeLogFile(batches)
  if (damage === 'garbage') return Buffer.concat([bytes, Buffer.alloc(100, 0xab)])
  if (damage === 'torn') return encodeLogFile([...batches, batches[0]!]).subarray(0, bytes.length + 20)
  bytes[random.integer(bytes.length)]! ^= damage === 'bit' ? 1 << random.integer(8) : 0xff
  return bytes
}

function encodeWriteBatch(pairs: readonly Pair[]): Buffer {
  const varint = (value: number): number[] =>
    value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(value >> 7)]
  const header = Buffer.alloc(12)
  header.writeUInt32LE(pairs.length, 8)
  const puts = pairs.flatMap(({ key, value }) => [
    Buffer.of(1, ...varint(key.length)),
    key,
    Buffer.from(varint(value.length)),
    value,
  ])
  return Buffer.concat([header, ...puts])
}

/**
 * The records that LevelDB recovers from a log: after a bad fragment, it silently skips the rest of the block.
 * test/replication/storage/leveldb/level-log-file.test.ts compares this with the real LevelDB.
 */
export function readAsLevelDb(bytes: Buffer): Buffer[] {
  const [FULL, FIRST, LAST] = [1, 2, 4]
  const records: Buffer[] = []
  let parts: Buffer[] | undefined
  for (let start = 0; start < bytes.length; start += LOG_BLOCK_BYTES) {
    for (let rest = bytes.subarray(start, start + LOG_BLOCK_BYTES); rest.length >= FRAGMENT_HEADER_BYTES;) {
      const [end, type] = [FRAGMENT_HEADER_BYTES + rest.readUInt16LE(4), rest[6]]
      if (end > rest.length || maskChecksum(crc32c(rest, 6, end)) !== rest.readUInt32LE()) {
        parts = undefined
        break
      }
      if (type === FULL || type === FIRST) parts = []
      parts?.push(rest.subarray(FRAGMENT_HEADER_BYTES, end))
      if ((type === FULL || type === LAST) && parts !== undefined) records.push(Buffer.concat(parts))
      rest = rest.subarray(end)
    }
  }
  return records
}
