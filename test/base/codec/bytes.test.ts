import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { ByteWriter, readU16, readU32, writeU16, writeU32 } from '../../../src/base/codec/bytes.ts'

const WIDTHS = [
  { width: 2, write: writeU16, read: readU16 },
  { width: 4, write: writeU32, read: readU32 },
]

for (const { width, write, read } of WIDTHS) {
  const max = 2 ** (8 * width) - 1

  test(`a number of ${width} bytes is written and read as Buffer does it`, () => {
    fc.assert(
      fc.property(fc.integer({ min: 0, max }), fc.nat(8 - width), (value, at) => {
        const [own, model] = [Buffer.alloc(8), Buffer.alloc(8)]
        assert.equal(write(own, value, at), model.writeUIntBE(value, at, width))
        assert.deepEqual(own, model)
        assert.equal(read(model, at), value)
      }),
    )
  })

  test(`a number of ${width} bytes must fit its type and its buffer`, () => {
    const buffer = Buffer.alloc(width)
    for (const value of [-1, max + 1]) assert.throws(() => write(buffer, value, 0), RangeError)
    for (const at of [-1, 1]) {
      assert.throws(() => write(buffer, 0, at), RangeError)
      assert.throws(() => read(buffer, at), RangeError)
    }
  })
}

test('a writer rejects a u8 that does not fit', () => {
  for (const value of [-1, 256]) assert.throws(() => new ByteWriter().u8(value), RangeError)
})
