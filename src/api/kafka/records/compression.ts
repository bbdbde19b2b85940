import { gunzipSync } from 'node:zlib'
import { ZSTDDecoder } from 'zstddec'

import { asBuffer, copyBytes } from '../../../base/codec/bytes.ts'
import { KafkaError } from '../wire/errors.ts'

/** The codecs, by their number in a batch's attributes. */
const CODECS = [(input: Buffer) => input, gunzip, unsnappy, unlz4, unzstd]

const XERIAL_MAGIC = Buffer.from('\x82SNAPPY\0', 'latin1')
const XERIAL_HEADER_BYTES = 16
const LZ4_MAGIC = 0x184d2204
const LZ4_FLAG = { dictionary: 1, contentChecksum: 4, contentSize: 8, blockChecksum: 16 }

let zstd: ZSTDDecoder | undefined

/** Loads zstd on first use, because few clusters need it. Call it before `decompress`, and await the promise if it returns one. */
export function loadCodec(codec: number): Promise<void> | undefined {
  if (CODECS[codec] !== unzstd || zstd !== undefined) return undefined
  const decoder = new ZSTDDecoder()
  return decoder.init().then(() => void (zstd = decoder))
}

/**
 * Decompresses a batch's records. It stops as soon as the output would exceed `bytesMax`, which bounds both memory and time. Errors:
 * MESSAGE_TOO_LARGE, INVALID_RECORD, UNSUPPORTED_COMPRESSION_TYPE.
 */
export function decompress(codec: number, input: Buffer, bytesMax: number): Buffer {
  const decode = CODECS[codec]
  if (decode === undefined)
    throw new KafkaError('UNSUPPORTED_COMPRESSION_TYPE', `The batch names the unknown compression ${codec}.`)
  return decode(input, bytesMax)
}

function gunzip(input: Buffer, bytesMax: number): Buffer {
  try {
    return gunzipSync(input, { maxOutputLength: bytesMax })
  } catch (error) {
    throw (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE'
      ? tooLarge(bytesMax)
      : undecodable()
  }
}

function unzstd(input: Buffer, bytesMax: number): Buffer {
  const output = zstd!.decode(input, bytesMax)
  // The library reports every error as an empty result. The batch's checksum was right, so its size is the likely cause.
  if (output.length === 0) throw tooLarge(bytesMax)
  return asBuffer(output)
}

/** Decompresses Snappy: one raw block, as librdkafka sends it, or several blocks in the xerial framing of the Java client. */
function unsnappy(input: Buffer, bytesMax: number): Buffer {
  const decoder = new BlockDecoder(input, bytesMax)
  if (!input.subarray(0, XERIAL_MAGIC.length).equals(XERIAL_MAGIC)) snappyBlock(decoder, input.length)
  else
    for (decoder.skip(XERIAL_HEADER_BYTES); decoder.at < input.length;) {
      const length = input.readUInt32BE(decoder.skip(4))
      snappyBlock(decoder, decoder.at + length)
    }
  return decoder.output()
}

/** Decodes one raw Snappy block (https://github.com/google/snappy/blob/main/format_description.txt). */
function snappyBlock(decoder: BlockDecoder, end: number): void {
  let outputEnd = decoder.length
  for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
    byte = decoder.uint(1)
    outputEnd += (byte & 0x7f) * 2 ** shift
  }
  while (decoder.at < end) {
    const tag = decoder.uint(1)
    const size = tag >> 2
    if ((tag & 3) === 0) decoder.literal(1 + (size < 60 ? size : decoder.uint(size - 59)))
    else if ((tag & 3) === 1) decoder.repeat(((tag >> 5) << 8) | decoder.uint(1), 4 + (size & 7))
    else decoder.repeat(decoder.uint((tag & 3) === 2 ? 2 : 4), 1 + size)
  }
  if (decoder.at !== end || decoder.length !== outputEnd) throw undecodable()
}

/** Decodes LZ4 frames (https://github.com/lz4/lz4/blob/dev/doc/lz4_Frame_format.md). Skips their checksums: the batch's covers them. */
function unlz4(input: Buffer, bytesMax: number): Buffer {
  const decoder = new BlockDecoder(input, bytesMax)
  while (decoder.at < input.length) {
    if (decoder.uint(4) !== LZ4_MAGIC) throw undecodable()
    const flags = decoder.uint(1)
    if (flags >> 6 !== 1 || flags & LZ4_FLAG.dictionary) throw undecodable()
    decoder.skip(flags & LZ4_FLAG.contentSize ? 10 : 2)
    for (let size = decoder.uint(4); size !== 0; size = decoder.uint(4)) {
      if (size >= 2 ** 31) decoder.literal(size - 2 ** 31)
      else lz4Block(decoder, decoder.at + size)
      if (flags & LZ4_FLAG.blockChecksum) decoder.skip(4)
    }
    if (flags & LZ4_FLAG.contentChecksum) decoder.skip(4)
  }
  return decoder.output()
}

function lz4Block(decoder: BlockDecoder, end: number): void {
  for (;;) {
    const token = decoder.uint(1)
    decoder.literal(lz4Length(decoder, token >> 4))
    if (decoder.at === end) return
    if (decoder.at > end) throw undecodable()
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
    let to = this.#extend(count)
    const output = this.#output
    const from = to - distance
    const end = to + count
    if (count <= 32) for (; to < end; to++) output[to] = output[to - distance]!
    else for (; to < end; to += to - from) output.copyWithin(to, from, from + Math.min(to - from, end - to))
  }

  output(): Buffer {
    return this.#output.subarray(0, this.length)
  }

  /** Grows the output by `count` bytes, and returns the position at which to write them. */
  #extend(count: number): number {
    const start = this.length
    this.length += count
    if (this.length <= this.#output.length) return start
    if (this.length > this.#bytesMax) throw tooLarge(this.#bytesMax)
    const larger = Buffer.allocUnsafe(Math.min(this.#bytesMax, 2 * this.length))
    this.#output.copy(larger, 0, 0, start)
    this.#output = larger
    return start
  }
}

function tooLarge(bytesMax: number): KafkaError {
  return new KafkaError(
    'MESSAGE_TOO_LARGE',
    `The batch does not decompress to at most ${bytesMax} bytes. Send smaller batches.`,
  )
}

function undecodable(): KafkaError {
  return new KafkaError(
    'INVALID_RECORD',
    'The records of the batch are not compressed as its attributes say.',
  )
}
