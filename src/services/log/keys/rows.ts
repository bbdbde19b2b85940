import { asBuffer } from '../../../base/codec/bytes.ts'
import { bool, struct, u32, u64 } from '../../../base/codec/layout.ts'
import type { KeyRange, Pair, WriteOperation } from '../../../replication/storage/key-value.ts'
import { isSealed, seal, SEAL_BYTES, sealed } from '../../../replication/storage/keys.ts'
import type { KeyHash } from '../port/key-hash.ts'

/**
 * The rows of the database `keys/`, big-endian. Every value begins with a checksum of its row.
 *
 * | tag      | after the tag                                   | value  |
 * |----------|-------------------------------------------------|--------|
 * | 1 write  | number of the last write, 6 bytes               |        |
 * | 2 head   | generation u32                                  | `GenerationHead` |
 * | 3 record | generation u32, `KeyHash`, `OFFSET_MAX` - offset |        |
 */
const TAG = { WRITE: 1, HEAD: 2, RECORD: 3 } as const
const NUMBER_BYTES = 6
/** Offsets are stored in falling order, because LevelDB seeks forwards faster, and most lookups want the newest. */
const OFFSET_MAX = 2 ** (8 * NUMBER_BYTES) - 1
const HASH_AT = 5
const OFFSET_AT = HASH_AT + 16

/** Describes one generation: the rows that were built from one replica, in one pass over its log. */
export interface GenerationHead {
  readonly generation: number
  readonly group: number
  readonly partitionCount: number
  /** False while the generation is built to replace another, and once it is garbage. */
  readonly isServing: boolean
  /** Every keyed record from `fromOffset` up to `untilOffset` has a row. */
  readonly fromOffset: number
  readonly untilOffset: number
  readonly rowCount: number
  /** A record in that range has a key that belongs in another partition. */
  readonly hasStrays: boolean
  /** The slot of the partition's last compaction round when this build of the index began. */
  readonly compactionSlot: number
  /** The slot and chain value of an entry at or after the last indexed record. They show whether the index still matches the log. */
  readonly slot: number
  readonly chain: number
}

const [encodeHead, decodeHead] = sealed(
  struct<GenerationHead>({
    generation: u32,
    group: u32,
    partitionCount: u32,
    isServing: bool,
    fromOffset: u64,
    untilOffset: u64,
    rowCount: u64,
    hasStrays: bool,
    compactionSlot: u64,
    slot: u64,
    chain: u32,
  }),
)

export const WRITE_ROWS: KeyRange = { from: Buffer.of(TAG.WRITE), below: Buffer.of(TAG.WRITE + 1) }
export const HEAD_ROWS: KeyRange = { from: Buffer.of(TAG.HEAD), below: Buffer.of(TAG.HEAD + 1) }

export function writeKey(number: number): Buffer {
  const key = Buffer.alloc(1 + NUMBER_BYTES, TAG.WRITE)
  key.writeUIntBE(number, 1, NUMBER_BYTES)
  return key
}

export function writeNumberOf(row: Pair): number {
  return checkedKey(row).readUIntBE(1, NUMBER_BYTES)
}

export function headRowKey(generation: number): Buffer {
  return generationKey(TAG.HEAD, generation, HASH_AT)
}

export function putHead(head: GenerationHead): WriteOperation {
  const key = headRowKey(head.generation)
  return { type: 'put', key, value: encodeHead(key, head) }
}

export function headOf({ key, value }: Pair): GenerationHead {
  const head = decodeHead(key, value)
  if (head === undefined) throw new Error('A head row has a wrong checksum.')
  return head
}

export function recordRowKey(generation: number, hash: KeyHash, offset: number): Buffer {
  const key = generationKey(TAG.RECORD, generation, OFFSET_AT + NUMBER_BYTES)
  key.write(hash, HASH_AT, 'hex')
  key.writeUIntBE(OFFSET_MAX - offset, OFFSET_AT, NUMBER_BYTES)
  return key
}

export function recordOffsetOf(row: Pair): number {
  return OFFSET_MAX - checkedKey(row).readUIntBE(OFFSET_AT, NUMBER_BYTES)
}

/** The rows of a key from `fromOffset` up to `untilOffset`, newest first. The range of offsets must not be empty. */
export function rowsOfKey(
  generation: number,
  hash: KeyHash,
  fromOffset: number,
  untilOffset: number,
): KeyRange {
  return {
    from: recordRowKey(generation, hash, untilOffset - 1),
    below: Buffer.concat([recordRowKey(generation, hash, fromOffset), Buffer.of(0)]),
  }
}

export function rowsOfGeneration(generation: number): KeyRange {
  return {
    from: generationKey(TAG.RECORD, generation, HASH_AT),
    below: generationKey(TAG.RECORD, generation + 1, HASH_AT),
  }
}

/** Writes a row whose data is all in its key. */
export function putKey(key: Buffer): WriteOperation {
  return { type: 'put', key, value: seal(key, Buffer.allocUnsafe(SEAL_BYTES)) }
}

function generationKey(tag: number, generation: number, byteLength: number): Buffer {
  const key = Buffer.allocUnsafe(byteLength)
  key[0] = tag
  key.writeUInt32BE(generation, 1)
  return key
}

function checkedKey({ key, value }: Pair): Buffer {
  if (!isSealed(key, asBuffer(value))) throw new Error('A row has a wrong checksum.')
  return asBuffer(key)
}
