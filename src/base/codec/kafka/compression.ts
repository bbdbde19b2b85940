import { crc32, gunzipSync, inflateRawSync, type Zlib } from 'node:zlib'
import { codeOf } from '../../errors.ts'
import { CODEC, inflatesTooFar, KafkaBatchError, undecodable, type Decompressed } from './batch-format.ts'
import { unlz4, unsnappy } from './snappy-lz4.ts'
import { loadZstd, unzstd } from './zstd.ts'

/** The decoders, in the order of `CODEC`. */
const DECODERS = [(bytes: Buffer) => ({ bytes, isPortable: true }), gunzip, unsnappy, unlz4, unzstd]

/** The magic, the method, and no optional fields (https://www.rfc-editor.org/rfc/rfc1952#section-2.3). */
const PLAIN_GZIP = Buffer.from('1f8b0800', 'hex')
const GZIP_BYTES = { header: 10, trailer: 8 }

/** Call it before `decompress`, and await the promise if it returns one. */
export function loadCodec(codec: number): Promise<void> | undefined {
  return codec === CODEC.zstd ? loadZstd() : undefined
}

/**
 * Decompresses a batch's records. It stops as soon as the output would exceed `bytesMax`, which bounds both memory and time. Throws
 * `KafkaBatchError`.
 */
export function decompress(codec: number, input: Buffer, bytesMax: number): Decompressed {
  const decode = DECODERS[codec]
  if (decode === undefined)
    throw new KafkaBatchError(
      'UNSUPPORTED_COMPRESSION_TYPE',
      `The batch names the unknown compression ${codec}.`,
    )
  return decode(input, bytesMax)
}

function gunzip(input: Buffer, bytesMax: number): Decompressed {
  try {
    const bytes = onlyGzipMember(input, bytesMax)
    return {
      bytes: bytes ?? gunzipSync(input, { maxOutputLength: bytesMax }),
      isPortable: bytes !== undefined,
    }
  } catch (error) {
    throw codeOf(error) === 'ERR_BUFFER_TOO_LARGE' ? inflatesTooFar(bytesMax) : undecodable()
  }
}

/** Undefined unless the input is one plain member with a correct trailer. `gunzipSync` would hide further members, and junk after them. */
function onlyGzipMember(input: Buffer, maxOutputLength: number): Buffer | undefined {
  if (!input.subarray(0, PLAIN_GZIP.length).equals(PLAIN_GZIP)) return undefined
  const result: unknown = inflateRawSync(input.subarray(GZIP_BYTES.header), { maxOutputLength, info: true })
  const { buffer, engine } = result as { readonly buffer: Buffer; readonly engine: Zlib }
  const trailer = input.subarray(GZIP_BYTES.header + engine.bytesWritten)
  const isWhole =
    trailer.length === GZIP_BYTES.trailer &&
    trailer.readUInt32LE(0) === crc32(buffer) &&
    trailer.readUInt32LE(4) === buffer.length
  return isWhole ? buffer : undefined
}
