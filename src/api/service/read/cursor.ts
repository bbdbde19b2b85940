import { isUtf8 } from 'node:buffer'
import { crc32 } from 'node:zlib'

import { cutShort } from '../../../base/display/words.ts'
import { SynodError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'

/** A reader's position in a topic. */
export interface Cursor {
  /** The id of a topic term that contains the records read so far. It reveals whether a recovery or restore has replaced them. */
  readonly term: string
  /** If true, partitions that are added later are read too, from their first record. */
  readonly isWholeTopic: boolean
  /** A read of the whole topic has left out partitions that cannot hold its keys. Those that have no position are entirely unread. */
  readonly isSparse?: true
  /** The next offset of each partition. */
  readonly positions: ReadonlyMap<number, number>
  /** The partition that the next page reads first, so that a busy partition cannot starve the others. */
  readonly firstPartition: number
}

/** The maximum length of an encoded cursor. 1,000 partitions fit if their offsets are within 2^48 of each other. */
export const CURSOR_TEXT_MAX = 8_192

const VERSION = 1
const WHOLE = 1
const SPARSE = 2
const PARTITIONS_MAX = 1_000
const CHECK_BYTES = 4
const BASE64URL = /^[A-Za-z0-9_-]+$/

/**
 * Layout, in base64url so that it needs no escaping in a URL:
 * - version, kind, length of the term's id (1 byte each), that id
 * - partition count, first partition (2 bytes each)
 * - length of the partition bitmap (1 byte), bitmap (empty for a whole topic, unless the cursor is sparse)
 * - smallest offset (7 bytes), width of a delta (1 byte), each partition's delta to the smallest offset
 * - crc32 of all the above
 */
export function encodeCursor({ term, isWholeTopic, isSparse, positions, firstPartition }: Cursor): string {
  const kind = isSparse ? SPARSE : isWholeTopic ? WHOLE : 0
  const partitions = [...positions.keys()].sort((left, right) => left - right)
  const last = partitions.at(-1)
  invariant(last !== undefined && last < PARTITIONS_MAX, 'A cursor has 1 to PARTITIONS_MAX positions.')
  invariant(
    kind !== WHOLE || last === partitions.length - 1,
    'A whole topic has a position in every partition.',
  )
  const offsets = partitions.map((partition) => positions.get(partition) ?? 0)
  const least = offsets.reduce((one, other) => Math.min(one, other))
  const width = widthOf(offsets.reduce((one, other) => Math.max(one, other)) - least)
  const id = Buffer.from(term)
  invariant(id.length <= 0xff, 'The id of a term is short.')
  const bitmap = kind === WHOLE ? Buffer.alloc(0) : bitmapOf(partitions, last)
  const head = Buffer.from([VERSION, kind, id.length])
  const numbers = Buffer.alloc(4 + 1 + bitmap.length + 7 + 1 + width * offsets.length)
  let at = numbers.writeUInt16BE(partitions.length, 0)
  at = numbers.writeUInt16BE(firstPartition, at)
  at = numbers.writeUInt8(bitmap.length, at)
  at += bitmap.copy(numbers, at)
  at = writeNumber(numbers, least, at, 7)
  at = numbers.writeUInt8(width, at)
  for (const offset of offsets) at = writeNumber(numbers, offset - least, at, width)
  invariant(at === numbers.length, 'A cursor has the computed length.')
  const content = Buffer.concat([head, id, numbers])
  const check = Buffer.alloc(CHECK_BYTES)
  check.writeUInt32BE(crc32(content), 0)
  return Buffer.concat([content, check]).toString('base64url')
}

/** Errors: 'invalid-cursor' for any text that `encodeCursor` would not produce. */
export function decodeCursor(text: string): Cursor {
  const cursor =
    text.length <= CURSOR_TEXT_MAX && BASE64URL.test(text)
      ? decode(Buffer.from(text, 'base64url'))
      : undefined
  // Accept only the canonical spelling: each variant would be a separate entry in an HTTP cache.
  if (cursor !== undefined && encodeCursor(cursor) === text) return cursor
  throw invalidCursor(`'${cutShort(text, 80)}' is not a valid cursor.`)
}

export function invalidCursor(detail: string): SynodError {
  return new SynodError('invalid-cursor', detail, {
    hint: 'Send the cursor exactly as you received it, or start with from=earliest.',
  })
}

/** Returns undefined if the bytes are truncated or corrupt. */
function decode(bytes: Buffer): Cursor | undefined {
  const end = bytes.length - CHECK_BYTES
  if (end < 3 || crc32(bytes.subarray(0, end)) !== bytes.readUInt32BE(end)) return undefined
  const content = bytes.subarray(0, end)
  const idEnd = 3 + (content[2] ?? 0)
  if (content[0] !== VERSION || idEnd === 3 || idEnd + 5 > end) return undefined
  // Reject a term id that is not valid UTF-8, because replacement characters would make it longer when it is decoded.
  if (!isUtf8(content.subarray(3, idEnd))) return undefined
  const kind = content[1]
  const count = content.readUInt16BE(idEnd)
  const firstPartition = content.readUInt16BE(idEnd + 2)
  const bitmapEnd = idEnd + 5 + (content[idEnd + 4] ?? 0)
  if (bitmapEnd + 8 > end || count > PARTITIONS_MAX) return undefined
  const partitions = kind === WHOLE ? firstOf(count) : partitionsOf(content.subarray(idEnd + 5, bitmapEnd))
  const least = content.readUIntBE(bitmapEnd + 1, 6) + (content[bitmapEnd] ?? 0) * 2 ** 48
  const width = content[bitmapEnd + 7] ?? 0
  const isFitting = partitions.length === count && count >= 1 && width <= 7
  if (!isFitting || bitmapEnd + 8 + width * count !== end) return undefined
  const positions = new Map<number, number>()
  for (const [index, partition] of partitions.entries()) {
    const offset = least + readNumber(content, bitmapEnd + 8 + width * index, width)
    if (partition >= PARTITIONS_MAX || !Number.isSafeInteger(offset)) return undefined
    positions.set(partition, offset)
  }
  const cursor = {
    term: content.toString('utf8', 3, idEnd),
    isWholeTopic: kind === WHOLE,
    positions,
    firstPartition,
  }
  return kind === SPARSE ? { ...cursor, isWholeTopic: true, isSparse: true } : cursor
}

/** The number of bytes that the value needs: up to 7, one more than Buffer's integer methods support. */
function widthOf(value: number): number {
  let width = 0
  for (let left = value; left >= 1; left /= 256) width++
  return width
}

function writeNumber(bytes: Buffer, value: number, at: number, width: number): number {
  if (width === 0) return at
  if (width <= 6) return bytes.writeUIntBE(value, at, width)
  return bytes.writeUIntBE(value % 2 ** 48, bytes.writeUInt8(Math.floor(value / 2 ** 48), at), 6)
}

function readNumber(bytes: Buffer, at: number, width: number): number {
  if (width === 0) return 0
  if (width <= 6) return bytes.readUIntBE(at, width)
  return bytes.readUInt8(at) * 2 ** 48 + bytes.readUIntBE(at + 1, 6)
}

function firstOf(count: number): readonly number[] {
  return Array.from({ length: count }, (_, partition) => partition)
}

function bitmapOf(partitions: readonly number[], last: number): Buffer {
  const bitmap = Buffer.alloc((last >> 3) + 1)
  for (const partition of partitions) bitmap[partition >> 3]! |= 1 << (partition & 7)
  return bitmap
}

function partitionsOf(bitmap: Buffer): readonly number[] {
  return firstOf(bitmap.length * 8).filter(
    (partition) => ((bitmap[partition >> 3] ?? 0) >> (partition & 7)) & 1,
  )
}
