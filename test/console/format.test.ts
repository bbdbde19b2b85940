import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { bytesText, decimalText, durationText } from '../../console/ui/format.ts'
import { fragmentOf } from '../../console/ui/links.ts'

test('a number is shown in a unit that suits it', () => {
  assert.deepEqual(
    [0, 999, 1_024, 2 ** 20, 83e9].map((bytes) => bytesText(bytes).replace('\u00a0', ' ')),
    ['0 B', '999 B', '1.0 KiB', '1.0 MiB', '77.3 GiB'],
  )
  assert.deepEqual([9.14, 381, 999.6, 2_500, 40_000, 900_000, 7 * 86_400_000].map(durationText), [
    '9.1 ms',
    '381 ms',
    '1 s',
    '2.5 s',
    '40 s',
    '15 min',
    '7 days',
  ])
})

test('a small rate is not shown as zero, and an unknown one is a dash', () => {
  assert.deepEqual([0, 0.01, 2, 9.96, undefined].map(decimalText), ['0', '<0.1', '2.0', '10', '–'])
})

test('any text survives the fragment of an address', () => {
  fc.assert(
    fc.property(
      fc.string({ unit: fc.constantFrom(...'a%&#+= \n\t"<>?é/2'.split('')), minLength: 1 }),
      (filter) => {
        const { hash } = new URL(`http://broker/${fragmentOf({ filter, at: '2:1' })}`)
        assert.deepEqual(Object.fromEntries(new URLSearchParams(hash.slice(1))), { filter, at: '2:1' })
      },
    ),
  )
})
