import { zstdExportsOf } from '../../listener/node-internals.ts'
import { inflatesTooFar, undecodable, type Decompressed } from './batch-format.ts'

/** The functions of the reference library (https://facebook.github.io/zstd/zstd_manual.html). Pointers are positions in `memory`. */
interface Library {
  readonly memory: { readonly buffer: ArrayBuffer }
  malloc(byteCount: number): number
  free(pointer: number): void
  ZSTD_createDCtx(): number
  ZSTD_freeDCtx(context: number): void
  /** Returns 0 at the end of a frame, a negative number for an error, and a positive one if it needs more input or room. */
  ZSTD_decompressStream(context: number, output: number, input: number): number
}

// The header of a frame: https://www.rfc-editor.org/rfc/rfc8878#section-3.1.1.1
const MAGIC = 0xfd2fb528
const [DESCRIPTOR_AT, WINDOW_AT] = [4, 5]
const FLAG = { dictionary: 3, checksum: 4, unused: 16, singleSegment: 32 }
/** The length of the content's size in a frame with a window, by the two highest bits of the descriptor. */
const SIZE_FIELD_BYTES = [0, 2, 4, 8]
/** The most content that kafka-python 2 reads from a frame that does not declare its size. */
const UNDECLARED_BYTES_MAX = 1024 * 1024
/** The RFC asks every decoder to support a window of this size. */
const WINDOW_BYTES_MAX = 8 * 1024 * 1024
/** The positions of the 32-bit fields of ZSTD_inBuffer and ZSTD_outBuffer, which lie one after the other. */
const FIELD = { input: 0, inputSize: 1, inputAt: 2, output: 3, outputSize: 4, outputAt: 5, count: 6 }

let library: Library | undefined
let loading: Promise<void> | undefined

/** Loads the library on first use, because few clusters need it. Returns a promise until `unzstd` may be called. */
export function loadZstd(): Promise<void> | undefined {
  if (library !== undefined) return undefined
  return (loading ??= import('zstddec/stream')
    .then(({ ZSTDDecoder }) => zstdExportsOf(new ZSTDDecoder()))
    .then((exports) => void (library = exports as Library)))
}

/** Decodes as a stream, like Kafka's Java client. The library then rejects oversized blocks, which it lets pass in a single call. */
export function unzstd(input: Buffer, bytesMax: number): Decompressed {
  const zstd = library!
  const context = zstd.ZSTD_createDCtx()
  const start = zstd.malloc(4 * FIELD.count + input.length + bytesMax + 1)
  const inputAt = start + 4 * FIELD.count
  const outputAt = inputAt + input.length
  // Each call can grow the memory, which detaches all views of it.
  const fields = () => new Uint32Array(zstd.memory.buffer, start, FIELD.count)
  try {
    new Uint8Array(zstd.memory.buffer).set(input, inputAt)
    // The first call gets one byte only. With a whole frame, the library would take its shortcut.
    fields().set([inputAt, Math.min(1, input.length), 0, outputAt, bytesMax + 1, 0])
    zstd.ZSTD_decompressStream(context, start + 4 * FIELD.output, start)
    fields()[FIELD.inputSize] = input.length
    let frameCount = 0
    for (; frameCount === 0 || fields()[FIELD.inputAt]! < input.length; frameCount++) {
      const status = zstd.ZSTD_decompressStream(context, start + 4 * FIELD.output, start)
      if (fields()[FIELD.outputAt]! > bytesMax) throw inflatesTooFar(bytesMax)
      if (status !== 0) throw undecodable()
    }
    const bytes = Buffer.from(new Uint8Array(zstd.memory.buffer, outputAt, fields()[FIELD.outputAt]))
    return { bytes, isPortable: frameCount === 1 && hasPortableHeader(input, bytes.length) }
  } finally {
    zstd.free(start)
    zstd.ZSTD_freeDCtx(context)
  }
}

function hasPortableHeader(frame: Buffer, contentBytes: number): boolean {
  const hasOddFlag = (frame[DESCRIPTOR_AT]! & (FLAG.dictionary | FLAG.unused)) !== 0
  if (frame.readUInt32LE(0) !== MAGIC || hasOddFlag || contentBytes > WINDOW_BYTES_MAX) return false
  return frame[DESCRIPTOR_AT]! & FLAG.singleSegment ? true : windowBytesOf(frame) <= WINDOW_BYTES_MAX
}

function windowBytesOf(frame: Buffer): number {
  return 2 ** (10 + (frame[WINDOW_AT]! >> 3)) * (1 + (frame[WINDOW_AT]! & 7) / 8)
}

/**
 * Returns a portable frame with a header that all clients accept for its content: the same frame, or a copy that declares its size instead of a
 * window. The Go clients reject references beyond the window, which the reference library tolerates. kafka-python 2 needs the size of large content.
 */
export function withUsableHeader(frame: Buffer, contentBytes: number): Buffer {
  const descriptor = frame[DESCRIPTOR_AT]!
  const sizeBytes = SIZE_FIELD_BYTES[descriptor >> 6]!
  if (descriptor & FLAG.singleSegment) return frame
  if (contentBytes <= windowBytesOf(frame) && (sizeBytes > 0 || contentBytes <= UNDECLARED_BYTES_MAX))
    return frame
  const header = Buffer.alloc(WINDOW_AT + 4)
  header.writeUInt32LE(MAGIC)
  header[DESCRIPTOR_AT] =
    (SIZE_FIELD_BYTES.indexOf(4) << 6) | FLAG.singleSegment | (descriptor & FLAG.checksum)
  header.writeUInt32LE(contentBytes, WINDOW_AT)
  return Buffer.concat([header, frame.subarray(WINDOW_AT + 1 + sizeBytes)])
}
