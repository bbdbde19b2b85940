// Checksums of record batches. They use the CPU's instructions where possible, which neither JavaScript nor Node's zlib does.
import { crc32 } from 'node:zlib'
import { crc32c } from './crc32c.ts'

/** Undefined if this optional package is not installed, or has no binary for the platform. */
const native = await import('@node-rs/crc32').then(
  (library) => library.default,
  () => undefined,
)

/** For fewer bytes, the call into the library costs more than it saves. */
const NATIVE_BYTES_MIN = { crc32: 512, crc32c: 256 }

/** The same value as zlib's `crc32`. */
export function fastCrc32(bytes: Uint8Array, before = 0): number {
  return native === undefined || bytes.length < NATIVE_BYTES_MIN.crc32
    ? crc32(bytes, before)
    : native.crc32(bytes, before)
}

/** The CRC-32C of the bytes from `from` on. */
export function fastCrc32c(bytes: Uint8Array, from: number): number {
  return native === undefined || bytes.length < NATIVE_BYTES_MIN.crc32c
    ? crc32c(bytes, from, bytes.length)
    : native.crc32c(bytes.subarray(from))
}
