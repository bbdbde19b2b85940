import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MalformedBytesError } from '../../../src/base/codec/bytes.ts'
import {
  ranged,
  fixedText,
  fromBytes,
  implied,
  listOf,
  mapped,
  oneOf,
  remainingBytes,
  repeated,
  shortText,
  struct,
  toBytes,
  trailing,
  u8,
  u16,
} from '../../../src/base/codec/layout.ts'
import { InvariantError } from '../../../src/base/invariant.ts'

const PET = struct({
  kind: implied('pet'),
  species: oneOf(['cat', 'dog']),
  chip: fixedText(2, 'hex'),
  names: listOf(ranged(u8, 1, 2), shortText),
  weight: trailing(u16),
})
const REX = { kind: 'pet', species: 'dog', chip: 'beef', names: ['Ré'], weight: undefined } as const

test('a struct has its fields in the listed order, and a trailing field only if it has a value', () => {
  for (const [pet, hex] of [
    [REX, '01beef010352c3a9'],
    [{ ...REX, weight: 258 }, '01beef010352c3a90102'],
  ] as const) {
    assert.equal(toBytes(PET, pet).toString('hex'), hex)
    assert.deepEqual(fromBytes(PET, Buffer.from(hex, 'hex')), pet)
  }
})

test('an invalid value is a bug when it is written, and malformed when it is read', () => {
  for (const change of [{ names: [] }, { chip: 'be' }, { chip: 'beer' }])
    assert.throws(() => toBytes(PET, { ...REX, ...change }), InvariantError)
  for (const hex of ['02beef0100', '01beef00', '01be', '01beef0100010203'])
    assert.throws(() => fromBytes(PET, Buffer.from(hex, 'hex')), MalformedBytesError, hex)
})

test('the bytes of a value of any size are not touched by the next one', () => {
  for (const length of [0, 10, 4_000, 4_096, 100_000]) {
    const value = Buffer.alloc(length, 1)
    const [whole, single] = [toBytes(remainingBytes, value, 4), toBytes(repeated(u8), [...value], 4)]
    toBytes(repeated(u8), [...Buffer.alloc(5_000, 2)])
    assert.deepEqual([whole.subarray(4), single.subarray(4)], [value, value])
  }
})

test('a layout may encode another value while it writes', () => {
  const nested = mapped(
    remainingBytes,
    (value: number) => toBytes(u16, value),
    (bytes) => fromBytes(u16, bytes),
  )
  assert.equal(toBytes(struct({ tag: u8, nested }), { tag: 7, nested: 258 }).toString('hex'), '070102')
})
