/** Writes the few ASN.1 values that a certificate needs, in DER (ITU-T X.690). OpenSSL does all the parsing. */

export function tagged(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const contents = Buffer.concat(parts)
  const digits = base(256, contents.length)
  const length = contents.length < 128 ? digits : [0x80 + digits.length, ...digits]
  return Buffer.concat([Buffer.from([tag, ...length]), contents])
}

export const TRUE = tagged(0x01, Buffer.from([0xff]))
export const sequence = (...parts: readonly Buffer[]): Buffer => tagged(0x30, ...parts)
export const set = (member: Buffer): Buffer => tagged(0x31, member)
export const octets = (bytes: Buffer): Buffer => tagged(0x04, bytes)
export const utf8 = (text: string): Buffer => tagged(0x0c, Buffer.from(text))
export const bits = (bytes: Buffer, unusedBits = 0): Buffer => tagged(0x03, Buffer.from([unusedBits]), bytes)

/** The first of several bytes must be from 1 to 127, so that the number is positive and has its shortest form. */
export const integer = (...bytes: readonly number[]): Buffer => tagged(0x02, Buffer.from(bytes))

export function objectId(dotted: string): Buffer {
  const [first = 0, second = 0, ...others] = dotted.split('.').map(Number)
  const bytes = [first * 40 + second, ...others].flatMap((arc) =>
    base(128, arc).map((digit, index, all) => (index < all.length - 1 ? digit + 0x80 : digit)),
  )
  return tagged(0x06, Buffer.from(bytes))
}

/** RFC 5280 requires two-digit years until 2049, and four-digit years after that. */
export function time(epochMs: number): Buffer {
  const text = new Date(epochMs).toISOString().replaceAll(/[-:T]|\.\d+/g, '')
  return text < '2050' ? tagged(0x17, Buffer.from(text.slice(2))) : tagged(0x18, Buffer.from(text))
}

function base(radix: number, value: number): number[] {
  return value < radix ? [value] : [...base(radix, Math.floor(value / radix)), value % radix]
}
