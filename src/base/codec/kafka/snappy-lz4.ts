import { xxHash32 } from 'js-xxhash'
import { copyBytes } from '../bytes.ts'
import { inflatesTooFar, undecodable, type Decompressed } from './batch-format.ts'

const XERIAL_MAGIC = Buffer.from('\x82SNAPPY\0', 'latin1')
/** The magic, the version 1, and the lowest compatible version 1. */
const XERIAL_HEADER = Buffer.concat([XERIAL_MAGIC, Buffer.from('0000000100000001', 'hex')])
const SNAPPY_LENGTH_BYTES_MAX = 5
const LZ4_MAGIC = 0x184d2204
const LZ4_FLAG = {
  dictionary: 1,
  reserved: 2,
  contentChecksum: 4,
  contentSize: 8,
  blockChecksum: 16,
  independent: 32,
}
/** The largest output of a block, by the byte in the frame's header that declares it. */
const LZ4_BLOCK_BYTES = new Map([4, 5, 6, 7].map((code) => [code << 4, 2 ** (8 + 2 * code)]))
/** A block must end with this many literal bytes, and its last match must begin this far from its end. */
const LZ4_END_BYTES = { literals: 5, match: 12 }

/** Decompresses Snappy: one raw block, as librdkafka sends it, or several blocks in the xerial framing of the Java client. */
export function unsnappy(input: Buffer, bytesMax: number): Decompressed {
  const decoder = new BlockDecoder(input, bytesMax)
  if (!input.subarray(0, XERIAL_MAGIC.length).equals(XERIAL_MAGIC)) snappyBlock(decoder, input.length)
  else {
    decoder.isPortable = input.subarray(0, XERIAL_HEADER.length).equals(XERIAL_HEADER)
    for (decoder.skip(XERIAL_HEADER.length); decoder.at < input.length;) {
      const length = input.readUInt32BE(decoder.skip(4))
      snappyBlock(decoder, decoder.at + length)
    }
  }
  return decoder.result()
}

/** Decodes one raw Snappy block (https://github.com/google/snappy/blob/main/format_description.txt). */
function snappyBlock(decoder: BlockDecoder, end: number): void {
  const start = decoder.at
  let outputEnd = (decoder.blockStart = decoder.length)
  for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
    byte = decoder.uint(1)
    outputEnd += (byte & 0x7f) * 2 ** shift
  }
  decoder.isPortable &&= decoder.at - start <= SNAPPY_LENGTH_BYTES_MAX && outputEnd > decoder.length
  while (decoder.at < end) {
    const tag = decoder.uint(1)
    const size = tag >> 2
    if ((tag & 3) === 0) decoder.literal(1 + (size < 60 ? size : decoder.uint(size - 59)))
    else if ((tag & 3) === 1) decoder.repeat(((tag >> 5) << 8) | decoder.uint(1), 4 + (size & 7))
    else decoder.repeat(decoder.uint((tag & 3) === 2 ? 2 : 4), 1 + size)
  }
  if (decoder.at !== end || decoder.length !== outputEnd) throw undecodable()
}

/** Decodes LZ4 frames (https://github.com/lz4/lz4/blob/dev/doc/lz4_Frame_format.md). Old clients send a wrong header checksum. */
export function unlz4(input: Buffer, bytesMax: number): Decompressed {
  const decoder = new BlockDecoder(input, bytesMax)
  while (decoder.at < input.length) {
    // The Java client reads only the first frame.
    decoder.isPortable &&= decoder.at === 0
    lz4Frame(decoder, input)
  }
  return decoder.result()
}

function lz4Frame(decoder: BlockDecoder, input: Buffer): void {
  if (decoder.uint(4) !== LZ4_MAGIC) throw undecodable()
  const headerAt = decoder.at
  const flags = decoder.uint(1)
  if (flags >> 6 !== 1 || flags & LZ4_FLAG.dictionary) throw undecodable()
  const blockBytesMax = LZ4_BLOCK_BYTES.get(decoder.uint(1)) ?? 0
  const contentBytes = flags & LZ4_FLAG.contentSize ? decoder.uint(8) : undefined
  const headerChecksum = (xxHash32(input.subarray(headerAt, decoder.at)) >> 8) & 0xff
  if (decoder.uint(1) !== headerChecksum || flags & LZ4_FLAG.reserved || !(flags & LZ4_FLAG.independent))
    decoder.isPortable = false
  const verify = (bytes: Buffer): void => {
    const checksum = decoder.uint(4)
    decoder.isPortable &&= checksum === xxHash32(bytes)
  }
  for (let size = decoder.uint(4); size !== 0; size = decoder.uint(4)) {
    const start = decoder.at
    decoder.blockStart = decoder.length
    if (size >= 2 ** 31) decoder.literal(size - 2 ** 31)
    else lz4Block(decoder, start + size)
    const outputBytes = decoder.length - decoder.blockStart
    decoder.isPortable &&= outputBytes > 0 && Math.max(outputBytes, decoder.at - start) <= blockBytesMax
    if (flags & LZ4_FLAG.blockChecksum) verify(input.subarray(start, decoder.at))
  }
  if (flags & LZ4_FLAG.contentChecksum) verify(decoder.result().bytes)
  decoder.isPortable &&= (contentBytes ?? decoder.length) === decoder.length
}

function lz4Block(decoder: BlockDecoder, end: number): void {
  for (let matchAt = -Infinity, matchEnd = -Infinity; ; matchEnd = decoder.length) {
    const token = decoder.uint(1)
    decoder.literal(lz4Length(decoder, token >> 4))
    if (decoder.at > end) throw undecodable()
    if (decoder.at === end) {
      decoder.isPortable &&=
        decoder.length - matchEnd >= LZ4_END_BYTES.literals && decoder.length - matchAt >= LZ4_END_BYTES.match
      return
    }
    matchAt = decoder.length
    decoder.repeat(decoder.uint(2), 4 + lz4Length(decoder, token & 15))
  }
}

function lz4Length(decoder: BlockDecoder, first: number): number {
  let length = first
  for (let more = first === 15 ? 255 : 0; more === 255; length += more) more = decoder.uint(1)
  return length
}

/** The steps that snappy and LZ4 share, with every bound checked. The output grows as needed: a declared size may be a lie. */
class BlockDecoder {
  /** The position in the input. */
  at = 0
  /** The length of the output so far, in bytes. */
  length = 0
  /** See `Decompressed.isPortable`. */
  isPortable = true
  /** Where the output of the current block begins. */
  blockStart = 0
  readonly #input: Buffer
  readonly #bytesMax: number
  #output: Buffer

  constructor(input: Buffer, bytesMax: number) {
    this.#input = input
    this.#bytesMax = bytesMax
    this.#output = Buffer.allocUnsafe(Math.min(bytesMax, 4 * input.length))
  }

  /** Advances the input by `count` bytes, and returns the position at which they start. */
  skip(count: number): number {
    if (this.at + count > this.#input.length) throw undecodable()
    return (this.at += count) - count
  }

  /** Reads an unsigned little-endian integer of `byteCount` bytes. */
  uint(byteCount: number): number {
    const start = this.skip(byteCount)
    let value = 0
    for (let at = start + byteCount - 1; at >= start; at--) value = value * 256 + this.#input[at]!
    return value
  }

  literal(count: number): void {
    const from = this.skip(count)
    const to = this.#extend(count)
    copyBytes(this.#input, from, count, this.#output, to)
  }

  /** Copies a back-reference: `count` bytes that start `distance` before the end of the output. Source and copy may overlap. */
  repeat(distance: number, count: number): void {
    if (distance === 0 || distance > this.length) throw undecodable()
    // Most clients decode each block alone, so they cannot follow a reference into an earlier one.
    if (distance > this.length - this.blockStart) this.isPortable = false
    let to = this.#extend(count)
    const output = this.#output
    const from = to - distance
    const end = to + count
    if (count <= 32) for (; to < end; to++) output[to] = output[to - distance]!
    else for (; to < end; to += to - from) output.copyWithin(to, from, from + Math.min(to - from, end - to))
  }

  result(): Decompressed {
    return { bytes: this.#output.subarray(0, this.length), isPortable: this.isPortable }
  }

  /** Grows the output by `count` bytes, and returns the position at which to write them. */
  #extend(count: number): number {
    const start = this.length
    this.length += count
    if (this.length <= this.#output.length) return start
    if (this.length > this.#bytesMax) throw inflatesTooFar(this.#bytesMax)
    const larger = Buffer.allocUnsafe(Math.min(this.#bytesMax, 2 * this.length))
    this.#output.copy(larger, 0, 0, start)
    this.#output = larger
    return start
  }
}
