import assert from 'node:assert/strict'
import { test } from 'node:test'
import { crc32 } from 'node:zlib'
import fc from 'fast-check'

import { SynodError } from '../../../../src/base/errors.ts'
import { CURSOR_TEXT_MAX, decodeCursor, encodeCursor } from '../../../../src/api/service/read/cursor.ts'

const id = '5f3a9c01d2e47b68'

function isInvalid(error: unknown): boolean {
  return error instanceof SynodError && error.code === 'invalid-cursor'
}

test('a cursor comes back as it was made, whatever its offsets', () => {
  const offset = fc.oneof(fc.maxSafeNat(), fc.nat(300))
  fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.nat(999), offset), { minLength: 1, maxLength: 50 }),
      fc.nat(999),
      (positions, firstPartition) => {
        const cursor = {
          term: id,
          isWholeTopic: false,
          firstPartition,
          positions: new Map(positions.toSorted(byPartition)),
        }
        assert.deepEqual(decodeCursor(encodeCursor(cursor)), cursor)
      },
    ),
  )
  fc.assert(
    fc.property(fc.array(offset, { minLength: 1, maxLength: 50 }), (offsets) => {
      const cursor = {
        term: id,
        isWholeTopic: true,
        firstPartition: 0,
        positions: new Map(offsets.entries()),
      }
      assert.deepEqual(decodeCursor(encodeCursor(cursor)), cursor)
    }),
  )
})

function byPartition([left]: readonly [number, number], [right]: readonly [number, number]): number {
  return left - right
}

test('a cursor over 1,000 partitions is URL-safe and fits 8 KiB', () => {
  const positions = new Map(Array.from({ length: 1_000 }, (_, partition) => [partition, partition * 2 ** 38]))
  const text = encodeCursor({
    term: 'f'.repeat(16),
    isWholeTopic: true,
    positions,
    firstPartition: 999,
  })
  assert.ok(text.length <= CURSOR_TEXT_MAX, `${text.length}`)
  assert.equal(encodeURIComponent(text), text)
  assert.deepEqual(decodeCursor(text).positions, positions)
})

test('a cursor that was cut, changed or made up is rejected', () => {
  const positions = new Map([
    [0, 17],
    [3, 1_000_000],
  ])
  const text = encodeCursor({ term: id, isWholeTopic: false, positions, firstPartition: 0 })
  for (let at = 0; at < text.length; at++) {
    assert.throws(() => decodeCursor(text.slice(0, at)), isInvalid, `cut at ${at}`)
    const other = text[at] === 'A' ? 'B' : 'A'
    assert.throws(() => decodeCursor(text.slice(0, at) + other + text.slice(at + 1)), isInvalid, `at ${at}`)
  }
  for (const made of ['', ' ', `${text}=`, `${text}AAAA`, 'x'.repeat(9_000), 'earliest'])
    assert.throws(() => decodeCursor(made), isInvalid)
  fc.assert(
    fc.property(fc.base64String({ maxLength: 60 }), (made) => {
      assert.throws(() => decodeCursor(made), isInvalid)
    }),
  )
})

test('malformed bytes are rejected even with a correct checksum', () => {
  const long = 't'.repeat(200)
  const positions = new Map([
    [0, 17],
    [3, 1_000_000],
  ])
  const made = Buffer.from(
    encodeCursor({ term: long, isWholeTopic: false, positions, firstPartition: 0 }),
    'base64url',
  )
  const changed = (change: (content: Buffer) => void): string => {
    const bytes = Buffer.from(made)
    const content = bytes.subarray(0, -4)
    change(content)
    bytes.writeUInt32BE(crc32(content), content.length)
    return bytes.toString('base64url')
  }
  assert.throws(() => decodeCursor(changed((content) => content.fill(0xff, 3, 203))), isInvalid)
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(made.length - 5), fc.nat(255)), { maxLength: 4 }), (changes) => {
      const text = changed((content) => {
        for (const [at, byte] of changes) content[at] = byte
      })
      try {
        assert.equal(encodeCursor(decodeCursor(text)), text)
      } catch (error) {
        assert.ok(isInvalid(error), String(error))
      }
    }),
  )
})
