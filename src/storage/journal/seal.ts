import { crc32 } from 'node:zlib'

/** Every stored value starts with a checksum, called its seal. */
export const SEAL_BYTES = 4

/**
 * Writes the seal. It also covers the key, because LevelDB does not verify reads and may return a value under the wrong
 * key. `end` excludes trailing bytes that have their own checksums.
 */
export function seal(key: Uint8Array, value: Buffer, end = value.length): Buffer {
  value.writeUInt32BE(sealOf(key, value, end), 0)
  return value
}

export function isSealed(key: Uint8Array, value: Buffer, end = value.length): boolean {
  return (
    value.length >= SEAL_BYTES &&
    end >= SEAL_BYTES &&
    end <= value.length &&
    value.readUInt32BE(0) === sealOf(key, value, end)
  )
}

function sealOf(key: Uint8Array, value: Buffer, end: number): number {
  return crc32(value.subarray(SEAL_BYTES, end), crc32(key))
}
