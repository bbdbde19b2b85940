import { open, readFile, type FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { ByteReader, MalformedBytesError } from '../../../base/codec/bytes.ts'
import { isGone } from '../../../base/files.ts'
import { unreadable } from '../folder.ts'
import { crc32c } from '../../../base/codec/crc32c.ts'
import { maskChecksum, readLevelVarint, unlessMalformed } from './level-encoding.ts'

const FOOTER_BYTES = 48
/** Far larger than any valid index block: a table has a few MiB, with one index entry per 4 KiB. */
const INDEX_BYTES_MAX = 16 * 1024 * 1024
const TABLES_AT_ONCE = 32
const MAGIC = 0xdb4775248b80fb57n
/** Each block is followed by a compression type byte and a checksum of the block and that byte. */
const TRAILER_BYTES = 5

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

/** The block handles that an index block contains. */
function handlesIn(block: Buffer): BlockHandle[] {
  const restartCount = block.readUInt32LE(block.length - 4)
  const end = block.length - 4 - 4 * restartCount
  if (end < 0) throw new RangeError('A block has too many restart points.')
  const reader = new ByteReader(block.subarray(0, end))
  const handles: BlockHandle[] = []
  while (reader.remaining > 0) {
    readLevelVarint(reader)
    const keyBytes = readLevelVarint(reader)
    const valueBytes = readLevelVarint(reader)
    reader.bytes(keyBytes)
    handles.push(handleFrom(new ByteReader(reader.bytes(valueBytes))))
  }
  return handles
}

function handleFrom(reader: ByteReader): BlockHandle {
  return { offset: readLevelVarint(reader), bytes: readLevelVarint(reader) }
}
