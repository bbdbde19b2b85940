import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { crc32 } from 'node:zlib'
import fc from 'fast-check'
import { crc32c, crc32cDifference } from '../../../src/base/codec/crc32c.ts'
import { fastCrc32, fastCrc32c } from '../../../src/base/codec/native-crc.ts'

test('sums as RFC 3720 says', () => {
  const sum = (bytes: Uint8Array): number => crc32c(bytes, 0, bytes.length)
  assert.equal(sum(new Uint8Array(32)), 0x8a9136aa)
  assert.equal(sum(new Uint8Array(32).fill(0xff)), 0x62a8ab43)
  assert.equal(sum(Uint8Array.from({ length: 32 }, (_, at) => at)), 0x46dd794e)
  assert.equal(sum(Buffer.from('123456789')), 0xe3069283)
  assert.equal(sum(new Uint8Array(0)), 0)
})

test('sums any part of the bytes as it sums that part alone', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 64 }), fc.nat(64), fc.nat(64), (bytes, one, other) => {
      const from = Math.min(one, other, bytes.length)
      const end = Math.min(Math.max(one, other), bytes.length)
      assert.equal(crc32c(bytes, from, end), crc32c(bytes.slice(from, end), 0, end - from))
    }),
  )
})

test('the native library sums like its fallbacks, also a view at an odd address', () => {
  const all = new Uint8Array(randomBytes(70_000))
  for (const length of [0, 255, 256, 511, 512, 513, 65_537]) {
    const bytes = all.subarray(3, 3 + length)
    for (const before of [undefined, 1, 0xffffffff])
      assert.equal(fastCrc32(bytes, before), crc32(bytes, before))
    assert.equal(fastCrc32c(bytes, 21), crc32c(bytes, 21, length))
  }
})

test('the sum after a change of the first bytes follows from the sum before', () => {
  for (const restBytes of [0, 1, 2, 1_000, 131_072, 2 ** 23 - 1]) {
    const flipped = randomBytes(40)
    const bytes = Buffer.alloc(flipped.length + restBytes, 'records')
    const before = fastCrc32c(bytes, 0)
    for (const [at, bits] of flipped.entries()) bytes[at]! ^= bits
    assert.equal(crc32cDifference(flipped, restBytes), before ^ fastCrc32c(bytes, 0))
  }
})
