import { invariant } from '../invariant.ts'

/** The same bytes as a Buffer, without a copy. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return bytes instanceof Buffer ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/** Copies `count` bytes, and returns the position after the copy. A loop is faster for a few bytes, because `set` needs a new view. */
export function copyBytes(
  source: Uint8Array,
  from: number,
  count: number,
  into: Uint8Array,
  to: number,
): number {
  if (count > 48) into.set(new Uint8Array(source.buffer, source.byteOffset + from, count), to)
  else for (let index = 0; index < count; index++) into[to + index] = source[from + index]!
  return to + count
}

// Big-endian numbers. Like Buffer's methods, these throw a RangeError for a value or position that does not fit, and
// the writers return the position after the number. Buffer's methods make up to seven nested calls for those checks.

export function writeU16(buffer: Uint8Array, value: number, at: number): number {
  if (value < 0 || value > 0xffff || at < 0 || at + 2 > buffer.length) throw cannotWrite('u16', value, at)
  buffer[at] = value >>> 8
  buffer[at + 1] = value
  return at + 2
}

export function writeU32(buffer: Uint8Array, value: number, at: number): number {
  if (value < 0 || value > 0xffff_ffff || at < 0 || at + 4 > buffer.length)
    throw cannotWrite('u32', value, at)
  buffer[at] = value >>> 24
  buffer[at + 1] = value >>> 16
  buffer[at + 2] = value >>> 8
  buffer[at + 3] = value
  return at + 4
}

/** Writes a safe integer as u64. */
export function writeU64(buffer: Uint8Array, value: number, at: number): number {
  invariant(Number.isSafeInteger(value) && value >= 0, 'A u64 must be a non-negative safe integer.', value)
  return writeU32(buffer, value >>> 0, writeU32(buffer, Math.floor(value / 2 ** 32), at))
}

export function readU16(buffer: Uint8Array, at: number): number {
  if (at < 0 || at + 2 > buffer.length) throw cannotRead('u16', at)
  return (buffer[at]! << 8) | buffer[at + 1]!
}

export function readU32(buffer: Uint8Array, at: number): number {
  if (at < 0 || at + 4 > buffer.length) throw cannotRead('u32', at)
  return ((buffer[at]! << 24) | (buffer[at + 1]! << 16) | (buffer[at + 2]! << 8) | buffer[at + 3]!) >>> 0
}

export function readU64(buffer: Uint8Array, at: number): number {
  return readU32(buffer, at) * 2 ** 32 + readU32(buffer, at + 4)
}

function cannotWrite(type: string, value: number, at: number): RangeError {
  return new RangeError(`The value ${value} does not fit a ${type} at byte ${at}.`)
}

function cannotRead(type: string, at: number): RangeError {
  return new RangeError(`The data has no ${type} at byte ${at}.`)
}

/** The bytes are truncated or invalid. The transport closes the lane on which they arrived. */
export class MalformedBytesError extends Error {
  override readonly name = 'MalformedBytesError'
}

/** Reads big-endian values in sequence. Throws `MalformedBytesError` instead of reading past the end. */
export class ByteReader {
  readonly #bytes: Buffer
  #position: number

  constructor(bytes: Buffer, position = 0) {
    this.#position = position
    this.#bytes = bytes
  }

  get remaining(): number {
    return this.#bytes.length - this.#position
  }

  u8(): number {
    return this.#bytes[this.#advance(1)]!
  }

  u16(): number {
    return readU16(this.#bytes, this.#advance(2))
  }

  u32(): number {
    return readU32(this.#bytes, this.#advance(4))
  }

  /** Reads a u64, and throws if it exceeds `Number.MAX_SAFE_INTEGER`. */
  u64(): number {
    const value = readU64(this.#bytes, this.#advance(8))
    if (value > Number.MAX_SAFE_INTEGER) throw new MalformedBytesError('A number is above 2^53 - 1.')
    return value
  }

  /** Reads `count` items. Allocates as it reads, so a corrupt count cannot exhaust memory. */
  list<T>(count: number, read: (reader: ByteReader) => T): T[] {
    const items: T[] = []
    while (items.length < count) items.push(read(this))
    return items
  }

  boolean(): boolean {
    const value = this.u8()
    if (value > 1) throw new MalformedBytesError(`A boolean must be 0 or 1, not ${value}.`)
    return value === 1
  }

  /** A view, not a copy. */
  bytes(length: number): Buffer {
    const at = this.#advance(length)
    return this.#bytes.subarray(at, at + length)
  }

  text(byteLength: number, encoding: BufferEncoding): string {
    const at = this.#advance(byteLength)
    return this.#bytes.toString(encoding, at, at + byteLength)
  }

  /** UTF-8 with a one-byte length prefix. */
  shortText(): string {
    return this.text(this.u8(), 'utf8')
  }

  /** A view of the remaining bytes. */
  rest(): Buffer {
    return this.bytes(this.remaining)
  }

  #advance(length: number): number {
    const at = this.#position
    if (length > this.#bytes.length - at) {
      throw new MalformedBytesError(`The data ends ${length - this.remaining} bytes too early.`)
    }
    this.#position = at + length
    return at
  }
}

/** Byte arrays of at least this size are referenced instead of copied. */
const REFERENCE_BYTES_MIN = 4_096
const BLOCK_BYTES = 256

/**
 * Writes big-endian values in sequence to a list of buffers. Large byte arrays are not copied, so the caller must not
 * modify them while the list is in use.
 */
export class ByteWriter {
  readonly #chunks: Buffer[] = []
  #block: Buffer
  /** The block's bytes before this position are already in `#chunks`. */
  #start = 0
  #position: number
  #listedBytes = 0

  /** Writing starts at `position` in `block`. To write numbers directly into an existing buffer, pass one that is large enough. */
  constructor(block: Buffer = Buffer.allocUnsafe(BLOCK_BYTES), position = 0) {
    this.#block = block
    this.#position = position
  }

  get byteLength(): number {
    return this.#listedBytes + this.#position - this.#start
  }

  u8(value: number): void {
    if (value < 0 || value > 0xff) throw cannotWrite('u8', value, this.#position)
    const block = this.#reserve(1)
    block[this.#position++] = value
  }

  u16(value: number): void {
    this.#position = writeU16(this.#reserve(2), value, this.#position)
  }

  u32(value: number): void {
    this.#position = writeU32(this.#reserve(4), value, this.#position)
  }

  u64(value: number): void {
    this.#position = writeU64(this.#reserve(8), value, this.#position)
  }

  boolean(value: boolean): void {
    this.u8(value ? 1 : 0)
  }

  /** Returns the number of bytes written. */
  text(value: string, encoding: BufferEncoding, byteLength = Buffer.byteLength(value, encoding)): number {
    const written = this.#reserve(byteLength).write(value, this.#position, encoding)
    this.#position += written
    return written
  }

  /** UTF-8 with a one-byte length prefix. */
  shortText(value: string): void {
    const byteLength = Buffer.byteLength(value)
    invariant(byteLength <= 0xff, 'A short text has at most 255 bytes.', byteLength)
    this.u8(byteLength)
    this.text(value, 'utf8', byteLength)
  }

  bytes(value: Uint8Array): void {
    if (value.length < REFERENCE_BYTES_MIN) {
      this.#reserve(value.length).set(value, this.#position)
      this.#position += value.length
      return
    }
    this.#list()
    this.#chunks.push(asBuffer(value))
    this.#listedBytes += value.length
  }

  /** Returns the buffers in order. The writer must not be used afterwards. */
  finish(): Buffer[] {
    this.#list()
    return this.#chunks
  }

  /** Like `finish`, but returns one new buffer. */
  copy(): Buffer {
    if (this.#chunks.length > 0) return Buffer.concat(this.finish())
    const copy = Buffer.allocUnsafe(this.#position)
    this.#block.copy(copy, 0, 0, this.#position)
    return copy
  }

  #reserve(length: number): Buffer {
    if (this.#position + length > this.#block.length) {
      this.#list()
      this.#block = Buffer.allocUnsafe(Math.max(length, Math.min(this.#block.length * 4, 65_536)))
      this.#start = 0
      this.#position = 0
    }
    return this.#block
  }

  #list(): void {
    if (this.#position === this.#start) return
    this.#chunks.push(this.#block.subarray(this.#start, this.#position))
    this.#listedBytes += this.#position - this.#start
    this.#start = this.#position
  }
}
