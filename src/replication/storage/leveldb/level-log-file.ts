import { crc32c, flippedBitOf } from '../../../base/codec/crc32c.ts'
import { JOURNAL_TAG, tagOf } from '../keys.ts'
import type { Doubt } from '../notes.ts'
import { keysPutBy, liveFilesOf, maskChecksum, unmaskChecksum } from './level-encoding.ts'

/*
 * LevelDB's write-ahead logs and manifests share one format (doc/log_format.md). A file consists of blocks, and a record is split into
 * one fragment for each block that it touches. A fragment is, in little-endian order:
 *
 *   masked CRC-32C of the type and the data u32 · length of the data u16 · type u8 · data
 */
export const LOG_BLOCK_BYTES = 32 * 1024
export const FRAGMENT_HEADER_BYTES = 7
const LENGTH_AT = 4
const TYPE_AT = 6
const TYPE = { FULL: 1, FIRST: 2, MIDDLE: 3, LAST: 4 } as const
/** A disk writes a sector completely or not at all. */
const SECTOR_BYTES = 512

/** What a log file still holds. */
export interface LogFile {
  /** The complete records that pass their checksums, in order. */
  readonly records: readonly Buffer[]
  /** How many fragments had a wrong length or one flipped bit, and were corrected with their checksums. */
  readonly correctedCount: number
  /** The number of intact records before the last corrupt fragment. Undefined if the reader skipped no fragment. */
  readonly damagedAfter: number | undefined
  /** The start of a last record that breaks off as it would in a crash: the file ends, or has only zeros from a sector's start on. */
  readonly torn: Buffer | undefined
}

/**
 * Parses a log file, and corrects `bytes` where it can. Unlike LevelDB, it reports damage and continues with the next fragment. It never
 * searches for a fragment's start, because a producer can put bytes that look like a fragment into a record.
 */
function readLogFile(bytes: Buffer, isWhole: (record: Buffer) => boolean): LogFile {
  const records: Buffer[] = []
  const writtenEnd = bytes.findLastIndex((byte) => byte !== 0) + 1
  let [correctedCount, at] = [0, 0]
  let damagedAfter: number | undefined
  let parts: Buffer[] = []
  const completes = (data: Buffer) => isWhole(Buffer.concat([...parts, data]))
  while (at < writtenEnd) {
    if (!isIntact(bytes, at)) {
      if (correctLength(bytes, at, completes) || correctBit(bytes, at)) correctedCount++
      else if (isTorn(bytes, at, writtenEnd)) break
      else {
        damagedAfter = records.length
        parts = []
        at = afterDamage(bytes, at)
        continue
      }
    }
    const type = bytes[at + TYPE_AT]
    const isStart = type === TYPE.FULL || type === TYPE.FIRST
    const isInRecord = parts.length > 0
    if (isStart === isInRecord) damagedAfter = records.length
    if (isStart) parts = []
    if (isStart || isInRecord) parts.push(bytes.subarray(at + FRAGMENT_HEADER_BYTES, endOf(bytes, at)))
    if (type === TYPE.FULL) records.push(parts.pop()!)
    else if (type === TYPE.LAST && isInRecord) records.push(Buffer.concat(parts.splice(0)))
    at = afterPadding(endOf(bytes, at))
  }
  if (at < bytes.length) parts.push(bytes.subarray(at + FRAGMENT_HEADER_BYTES, writtenEnd))
  return { records, correctedCount, damagedAfter, torn: parts.length > 0 ? Buffer.concat(parts) : undefined }
}

/** Like `readLogFile`, for a file of write batches. A torn record that holds a whole batch is not torn: its header is damaged. */
export function readWriteAheadLog(bytes: Buffer): LogFile {
  const file = readLogFile(bytes, (record) => keysPutBy(record) !== undefined)
  if (file.torn === undefined || keysPutBy(file.torn) === undefined) return file
  return { ...file, torn: undefined, damagedAfter: file.records.length }
}

export function readManifestFile(bytes: Buffer): LogFile {
  return readLogFile(bytes, (record) => liveFilesOf([record]) !== undefined)
}

export function isFlawless({ correctedCount, damagedAfter, torn }: LogFile): boolean {
  return correctedCount === 0 && damagedAfter === undefined && torn === undefined
}

/**
 * Whether the journal's logs, oldest first, may have lost its newest records. Damage before an intact journal record raises no doubt,
 * because recovery can tell from the LSNs exactly what is missing.
 */
export function doubtOfLogs(logs: readonly LogFile[]): Doubt | undefined {
  let doubt: Doubt | undefined
  for (const { records, damagedAfter, torn } of logs) {
    const newest = records.findLastIndex((record) =>
      keysPutBy(record)?.some((key) => tagOf(key) === JOURNAL_TAG.RECORD),
    )
    if (newest >= 0) doubt = undefined
    if (damagedAfter !== undefined && damagedAfter > newest) doubt = 'damaged'
    if (torn !== undefined) doubt ??= 'torn'
  }
  return doubt
}

/** The bytes that LevelDB writes for these records. */
export function encodeLogFile(records: readonly Buffer[]): Buffer {
  const parts: Buffer[] = []
  let size = 0
  for (const record of records) {
    for (let from = 0, isFirst = true; isFirst || from < record.length; isFirst = false) {
      const at = afterPadding(size)
      const data = record.subarray(from, from + blockEnd(at) - at - FRAGMENT_HEADER_BYTES)
      from += data.length
      const [ifLast, otherwise] = isFirst ? [TYPE.FULL, TYPE.FIRST] : [TYPE.LAST, TYPE.MIDDLE]
      const fragment = Buffer.concat([Buffer.alloc(FRAGMENT_HEADER_BYTES), data])
      fragment.writeUInt16LE(data.length, LENGTH_AT)
      fragment[TYPE_AT] = from === record.length ? ifLast : otherwise
      fragment.writeUInt32LE(maskChecksum(checksumOf(fragment, 0)))
      parts.push(Buffer.alloc(at - size), fragment)
      size = at + fragment.length
    }
  }
  return Buffer.concat(parts)
}

function blockEnd(at: number): number {
  return at - (at % LOG_BLOCK_BYTES) + LOG_BLOCK_BYTES
}

/** LevelDB pads the rest of a block if no header fits there. */
function afterPadding(at: number): number {
  return blockEnd(at) - at < FRAGMENT_HEADER_BYTES ? blockEnd(at) : at
}

/** Where the fragment ends according to its header. Infinity if the file ends inside the header. */
function endOf(bytes: Buffer, at: number): number {
  const dataAt = at + FRAGMENT_HEADER_BYTES
  return dataAt > bytes.length ? Infinity : dataAt + bytes.readUInt16LE(at + LENGTH_AT)
}

function fits(bytes: Buffer, at: number): boolean {
  return endOf(bytes, at) <= Math.min(blockEnd(at), bytes.length)
}

function checksumOf(bytes: Buffer, at: number): number {
  return crc32c(bytes, at + TYPE_AT, endOf(bytes, at))
}

function isIntact(bytes: Buffer, at: number): boolean {
  return fits(bytes, at) && maskChecksum(checksumOf(bytes, at)) === bytes.readUInt32LE(at)
}

/**
 * No checksum covers the length, so a wrong one can look like a torn write. At the right one, the checksum matches, and the fragment ends
 * its block or its record. The checksum alone would not do: a producer can choose bytes whose checksum equals that of their beginning.
 */
function correctLength(bytes: Buffer, at: number, completes: (data: Buffer) => boolean): boolean {
  const endMax = Math.min(blockEnd(at), bytes.length)
  for (let end = at + FRAGMENT_HEADER_BYTES, sum = 0; end <= endMax; end++) {
    sum = crc32c(bytes, end - 1, end, sum)
    if (maskChecksum(sum) !== bytes.readUInt32LE(at)) continue
    if (end < blockEnd(at) && !completes(bytes.subarray(at + FRAGMENT_HEADER_BYTES, end))) return false
    bytes.writeUInt16LE(end - at - FRAGMENT_HEADER_BYTES, at + LENGTH_AT)
    return true
  }
  return false
}

/** Larger damage passes for one flipped bit at most once in 16,000 times. The checksums inside Synod's values then reveal it. */
function correctBit(bytes: Buffer, at: number): boolean {
  if (!fits(bytes, at)) return false
  const [stored, actual] = [bytes.readUInt32LE(at), checksumOf(bytes, at)]
  const difference = stored ^ maskChecksum(actual)
  const isInChecksum = (difference & (difference - 1)) === 0
  if (isInChecksum) return true
  const covered = bytes.subarray(at + TYPE_AT, endOf(bytes, at))
  const bit = flippedBitOf(unmaskChecksum(stored), actual, covered.length)
  if (bit !== undefined) covered[bit >> 3]! ^= 1 << (bit & 7)
  return bit !== undefined
}

/** Whether the fragment has a plausible header, as far as that was written, and extends beyond the sectors that were written. */
function isTorn(bytes: Buffer, at: number, writtenEnd: number): boolean {
  const cutAt = Math.min(Math.ceil(writtenEnd / SECTOR_BYTES) * SECTOR_BYTES, bytes.length)
  if (cutAt < at + FRAGMENT_HEADER_BYTES) return true
  const [type, end] = [bytes[at + TYPE_AT]!, endOf(bytes, at)]
  return type >= TYPE.FULL && type <= TYPE.LAST && end > cutAt && end <= blockEnd(at)
}

/** The next fragment, if the damaged one has kept its length, or else the next block. */
function afterDamage(bytes: Buffer, at: number): number {
  return fits(bytes, at) && isIntact(bytes, endOf(bytes, at)) ? endOf(bytes, at) : blockEnd(at)
}
