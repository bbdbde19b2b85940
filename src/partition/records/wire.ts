import { Buffer } from 'node:buffer'

/** A batch does not follow its layout. Bodies come from the network, so this is an expected error. */
export class MalformedBatchError extends Error {
  override readonly name = 'MalformedBatchError'
}

export function requireForm(condition: boolean, message: string): asserts condition {
  if (!condition) throw new MalformedBatchError(message)
}

/** Writes a safe integer as 8 bytes, big-endian, two's complement. Returns the position after it. */
export function writeInt53(into: Buffer, value: number, at: number): number {
  into.writeInt32BE(Math.floor(value / 2 ** 32), at)
  return into.writeUInt32BE(value >>> 0, at + 4)
}

/** Reads what `writeInt53` wrote; throws `MalformedBatchError` past the end or past 2^53-1. */
export function readInt53(from: Buffer, at: number): number {
  requireForm(at + 8 <= from.length, 'A number ends after the body.')
  const value = from.readInt32BE(at) * 2 ** 32 + from.readUInt32BE(at + 4)
  requireForm(Number.isSafeInteger(value), 'A number is beyond 2^53-1.')
  return value
}

/** As `readInt53`, and not negative. */
export function readUint53(from: Buffer, at: number): number {
  const value = readInt53(from, at)
  requireForm(value >= 0, 'A number is negative.')
  return value
}
