import { MalformedBytesError } from '../../../base/codec/bytes.ts'

/** Byte fields of at least this size are sent without copying, so that all readers of a record batch share it. */
const SHARED_BYTES_MIN = 1_024
const FIRST_BUFFER_BYTES = 256
const BUFFER_BYTES_MAX = 64 * 1024

/** The position in a frame that is being decoded. Throws `MalformedBytesError` instead of reading past the end. */
export class WireReader {
  readonly bytes: Buffer
  at = 0
  /** The number of array elements and tagged fields read so far. It is limited, because each is far larger in memory than on the wire. */
  elementCount = 0
  readonly #elementsMax: number

  constructor(bytes: Buffer, elementsMax: number) {
    this.bytes = bytes
    this.#elementsMax = elementsMax
  }

  /** Skips `length` bytes and returns their start. */
  take(length: number): number {
    if (length > this.bytes.length - this.at) throw new MalformedBytesError('A field ends after its frame.')
    return (this.at += length) - length
  }

  uvarint(): number {
    for (let value = 0, scale = 1; scale <= 2 ** 28; scale *= 128) {
      const byte = this.bytes[this.take(1)]!
      value += (byte & 127) * scale
      if (byte < 128) return value
    }
    throw new MalformedBytesError('A varint is too long.')
  }

  /** Adds to the message's count of array elements, and throws if that exceeds the limit. Call it before reading the elements. */
  count(elements: number): number {
    if ((this.elementCount += elements) <= this.#elementsMax) return elements
    throw new MalformedBytesError(`A message has more than ${this.#elementsMax} elements.`)
  }
}

/** Collects a frame as a list of chunks. */
export class WireWriter {
  /** The current output buffer. Access it only after calling `reserve`, which may replace it. */
  bytes = Buffer.allocUnsafe(FIRST_BUFFER_BYTES)
  length = 0
  /** How many of the bytes written so far are error messages. */
  messageBytes = 0
  readonly #chunks: Uint8Array[] = []
  #start = 0
  #at = 0

  /** Reserves `length` bytes of output, and returns the position in `bytes` at which to write them. */
  reserve(length: number): number {
    if (this.#at + length > this.bytes.length) {
      this.#endChunk()
      this.bytes = Buffer.allocUnsafe(Math.max(length, Math.min(4 * this.bytes.length, BUFFER_BYTES_MAX)))
      this.#start = this.#at = 0
    }
    this.length += length
    return (this.#at += length) - length
  }

  put(bytes: Uint8Array): void {
    if (bytes.length < SHARED_BYTES_MIN) {
      const at = this.reserve(bytes.length)
      return this.bytes.set(bytes, at)
    }
    this.#endChunk()
    this.#chunks.push(bytes)
    this.length += bytes.length
  }

  uvarint(value: number): void {
    do {
      const at = this.reserve(1)
      this.bytes[at] = (value & 127) | (value > 127 ? 128 : 0)
      value >>>= 7
    } while (value > 0)
  }

  end(): Uint8Array[] {
    this.#endChunk()
    return this.#chunks
  }

  #endChunk(): void {
    if (this.#at > this.#start) this.#chunks.push(this.bytes.subarray(this.#start, this.#at))
    this.#start = this.#at
  }
}
