/** Castagnoli's polynomial, reversed. */
const POLYNOMIAL = 0x82f63b78

/** Eight concatenated tables of 256 entries, for the slicing-by-8 algorithm. */
const TABLES = makeTables()
/** Element n is the factor by which 2^n bytes of zeros multiply a sum. The highest bit stands for x^0, so the first is x^8. */
const ZEROS_FACTORS = [1 << 23]
while (ZEROS_FACTORS.length < 32) ZEROS_FACTORS.push(product(ZEROS_FACTORS.at(-1)!, ZEROS_FACTORS.at(-1)!))

/** CRC-32C of the bytes [from, end), as used by LevelDB and Kafka. node:zlib offers only CRC-32. `before` is the sum of earlier bytes. */
export function crc32c(bytes: Uint8Array, from: number, end: number, before = 0): number {
  let sum = ~before
  let at = from
  for (; at + 8 <= end; at += 8) {
    const low =
      sum ^
      (byte(bytes, at) |
        (byte(bytes, at + 1) << 8) |
        (byte(bytes, at + 2) << 16) |
        (byte(bytes, at + 3) << 24))
    sum =
      entry(7, low & 0xff) ^
      entry(6, (low >>> 8) & 0xff) ^
      entry(5, (low >>> 16) & 0xff) ^
      entry(4, low >>> 24) ^
      entry(3, byte(bytes, at + 4)) ^
      entry(2, byte(bytes, at + 5)) ^
      entry(1, byte(bytes, at + 6)) ^
      entry(0, byte(bytes, at + 7))
  }
  for (; at < end; at++) sum = entry(0, (sum ^ byte(bytes, at)) & 0xff) ^ (sum >>> 8)
  return ~sum >>> 0
}

/**
 * The one bit whose flip changes the checksum of `byteCount` bytes from `expected` to `actual`, counted from the lowest bit of the first
 * byte. Undefined if no single bit does. A CRC is linear, so the difference depends only on the bit's distance from the end.
 */
export function flippedBitOf(expected: number, actual: number, byteCount: number): number | undefined {
  for (let bit = 8 * byteCount - 1, difference = 1; bit >= 0; bit--) {
    difference = shifted(difference)
    if (difference === (expected ^ actual)) return bit
  }
  return undefined
}

/** The bits that flip in a checksum if the bits `flipped` flip in its data, and `restBytes` follow them. zlib's `crc32_combine` works alike. */
export function crc32cDifference(flipped: Uint8Array, restBytes: number): number {
  let difference = 0
  for (const bits of flipped) difference = TABLES[(difference ^ bits) & 0xff]! ^ (difference >>> 8)
  for (let power = 0, left = restBytes; left > 0; power++, left >>>= 1)
    if ((left & 1) === 1) difference = product(ZEROS_FACTORS[power]!, difference)
  return difference
}

/** Multiplies two polynomials modulo Castagnoli's. */
function product(one: number, other: number): number {
  let result = 0
  for (let bits = one, term = other; bits !== 0; bits <<= 1) {
    result ^= (bits >> 31) & term
    term = (term >>> 1) ^ (-(term & 1) & POLYNOMIAL)
  }
  return result
}

function shifted(sum: number): number {
  return (sum & 1) === 1 ? (sum >>> 1) ^ POLYNOMIAL : sum >>> 1
}

function byte(bytes: Uint8Array, at: number): number {
  return bytes[at] as number
}

function entry(table: number, at: number): number {
  return TABLES[256 * table + at] as number
}

function makeTables(): Int32Array {
  const tables = new Int32Array(8 * 256)
  for (let first = 0; first < 256; first++) {
    let value = first
    for (let bit = 0; bit < 8; bit++) value = shifted(value)
    tables[first] = value
  }
  for (let at = 256; at < tables.length; at++) {
    const before = tables[at - 256] as number
    tables[at] = (before >>> 8) ^ (tables[before & 0xff] as number)
  }
  return tables
}
