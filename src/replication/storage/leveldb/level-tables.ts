import { open, readFile, type FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { ByteReader, MalformedBytesError } from '../../../base/codec/bytes.ts'
import { isGone } from '../../../base/files.ts'
import { readBytes, unreadable } from '../folder.ts'
import { crc32c } from '../../../base/codec/crc32c.ts'
import { maskChecksum, readLevelVarint, unlessMalformed, type TableKeys } from './level-encoding.ts'

const FOOTER_BYTES = 48
/** Far larger than any valid index block: a table has a few MiB, with one index entry per 4 KiB. */
const INDEX_BYTES_MAX = 16 * 1024 * 1024
const TABLES_AT_ONCE = 32
const MAGIC = 0xdb4775248b80fb57n
/** Each block is followed by a compression type byte and a checksum of the block and that byte. */
const TRAILER_BYTES = 5
const UNCOMPRESSED = 0
/** LevelDB appends a type, which is 0 for a deletion and 1 for a value, and a sequence number of 7 bytes to each key. */
const KEY_SUFFIX_BYTES = 8
const ROW_TYPE_MAX = 1

interface BlockHandle {
  readonly offset: number
  readonly bytes: number
}

/**
 * Returns the table files that have a block with a wrong checksum. The binding disables LevelDB's verification but
 * keeps its assertions, so a flipped bit causes a wrong value, a missing key or a crash. The database must be closed.
 */
export async function findDamagedTables(
  folder: string,
  names: readonly string[],
): Promise<readonly string[]> {
  const damaged: string[] = []
  for (const name of names) if (!isIntactTable(await readFile(join(folder, name)))) damaged.push(name)
  return damaged
}

/**
 * Returns the tables on which LevelDB can crash, because of their keys. Its own iterator would not find them all, since it skips keys that
 * are out of order. Unlike `findDamagedTables`, this accepts damaged values, which the peers can repair one by one.
 */
export async function findMalformedTables(
  folder: string,
  names: readonly string[],
  keysOf: (name: string) => TableKeys,
): Promise<readonly string[]> {
  const malformed = new Set(await findTruncatedTables(folder, names))
  for (const name of names) {
    const table = await readBytes(join(folder, name))
    if (table !== undefined && unlessMalformed(() => hasOrderedKeys(table, keysOf(name))) !== true)
      malformed.add(name)
  }
  return [...malformed]
}

/**
 * Returns the tables whose footer or index block is missing or corrupt. LevelDB would notice that only during a lookup.
 * Reads only the end of each table, and ignores tables that LevelDB has deleted meanwhile.
 */
export async function findTruncatedTables(
  folder: string,
  names: readonly string[],
): Promise<readonly string[]> {
  const cut: string[] = []
  for (let from = 0; from < names.length; from += TABLES_AT_ONCE) {
    const part = names.slice(from, from + TABLES_AT_ONCE)
    const areWhole = await Promise.all(part.map((name) => hasIntactFooter(join(folder, name))))
    cut.push(...part.filter((_, index) => areWhole[index] === false))
  }
  return cut
}

async function hasIntactFooter(path: string): Promise<boolean> {
  try {
    const file = await open(path, 'r')
    try {
      const { size } = await file.stat()
      const footer = await partOf(file, size - FOOTER_BYTES, FOOTER_BYTES)
      if (footer.readBigUInt64LE(FOOTER_BYTES - 8) !== MAGIC) return false
      const handles = new ByteReader(footer.subarray(0, -8))
      handleFrom(handles)
      const { offset, bytes } = handleFrom(handles)
      const index = await partOf(file, offset, bytes + TRAILER_BYTES)
      return blockAt(index, { offset: 0, bytes }).length === bytes
    } finally {
      await file.close()
    }
  } catch (error) {
    if (error instanceof RangeError || error instanceof MalformedBytesError) return false
    if (isGone(error)) return true
    throw unreadable(path, error)
  }
}

/** Throws RangeError if the range is outside the file. */
async function partOf(file: FileHandle, position: number, byteCount: number): Promise<Buffer> {
  if (position < 0 || byteCount > INDEX_BYTES_MAX) throw new RangeError('Invalid block handle.')
  const part = Buffer.alloc(byteCount)
  const { bytesRead } = await file.read(part, 0, byteCount, position)
  if (bytesRead < byteCount) throw new RangeError('The table is truncated.')
  return part
}

/** Whether footer, index, filter and every data block are as LevelDB wrote them. */
export function isIntactTable(table: Buffer): boolean {
  const footerAt = table.length - FOOTER_BYTES
  if (footerAt < 0 || table.readBigUInt64LE(table.length - 8) !== MAGIC) return false
  const blocks = unlessMalformed(() => {
    const footer = new ByteReader(table.subarray(footerAt, -8))
    const about = blockAt(table, handleFrom(footer))
    const index = blockAt(table, handleFrom(footer))
    return [...handlesIn(about), ...handlesIn(index)].map((handle) => blockAt(table, handle))
  })
  return blocks !== undefined
}

/** Throws RangeError if the block is out of bounds or fails its checksum. */
function blockAt(table: Buffer, { offset, bytes }: BlockHandle): Buffer {
  const end = offset + bytes
  if (end + TRAILER_BYTES > table.length) throw new RangeError('A block extends past its table.')
  const masked = maskChecksum(crc32c(table, offset, end + 1))
  if (table.readUInt32LE(end + 1) !== masked) throw new RangeError('A block fails its checksum.')
  return table.subarray(offset, end)
}

/** Whether LevelDB can parse every row, and all keys ascend from `lowest` to `highest`. The values may be damaged. */
function hasOrderedKeys(table: Buffer, { lowest, highest }: TableKeys): boolean {
  const footer = new ByteReader(table.subarray(-FOOTER_BYTES))
  handleFrom(footer)
  let previous: Buffer | undefined
  for (const { offset, bytes } of handlesIn(blockAt(table, handleFrom(footer)))) {
    if (table[offset + bytes] !== UNCOMPRESSED) return false
    for (const { key } of rowsIn(table.subarray(offset, offset + bytes))) {
      if (key.readUInt8(key.length - KEY_SUFFIX_BYTES) > ROW_TYPE_MAX) return false
      if (previous === undefined ? !key.equals(lowest) : !isBefore(previous, key)) return false
      previous = key
    }
  }
  return previous?.equals(highest) === true
}

/** LevelDB sorts rows by the user's key, and those of one key newest first. */
function isBefore(a: Buffer, b: Buffer): boolean {
  const [aEnd, bEnd] = [a.length - KEY_SUFFIX_BYTES, b.length - KEY_SUFFIX_BYTES]
  const order = a.compare(b, 0, bEnd, 0, aEnd)
  return order === 0 ? a.readBigUInt64LE(aEnd) > b.readBigUInt64LE(bEnd) : order < 0
}

/** The rows of a block (table/block_builder.cc). Throws RangeError or MalformedBytesError if LevelDB could not scan or search it. */
function* rowsIn(block: Buffer): Generator<{ readonly key: Buffer; readonly value: Buffer }> {
  const countAt = block.length - 4
  const end = countAt - 4 * block.readUInt32LE(countAt)
  if (end < 0) throw new RangeError('A block has too many restart points.')
  const reader = new ByteReader(block.subarray(0, end))
  let key = Buffer.alloc(0)
  let restartAt = end
  while (reader.remaining > 0) {
    const isRestart = restartAt < countAt && block.readUInt32LE(restartAt) === end - reader.remaining
    if (isRestart) restartAt += 4
    const [sharedBytes, ownBytes, valueBytes] = [
      readLevelVarint(reader),
      readLevelVarint(reader),
      readLevelVarint(reader),
    ]
    if (sharedBytes > (isRestart ? 0 : key.length)) throw new RangeError('A key shares too many bytes.')
    key = Buffer.concat([key.subarray(0, sharedBytes), reader.bytes(ownBytes)])
    yield { key, value: reader.bytes(valueBytes) }
  }
  if (end > 0 && restartAt < countAt) throw new RangeError('A restart point is not at the start of a row.')
}

/** The block handles that an index block contains. */
function handlesIn(block: Buffer): BlockHandle[] {
  return Array.from(rowsIn(block), ({ value }) => handleFrom(new ByteReader(value)))
}

function handleFrom(reader: ByteReader): BlockHandle {
  return { offset: readLevelVarint(reader), bytes: readLevelVarint(reader) }
}
