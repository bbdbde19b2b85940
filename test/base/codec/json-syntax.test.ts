import assert from 'node:assert/strict'
import { describe } from 'node:test'
import fc from 'fast-check'
import { itemSources, JsonFault, memberSources } from '../../../src/base/codec/json-syntax.ts'
import { test } from '../../support/runner/tiers.ts'

describe('memberSources', () => {
  test('returns the source text of each value', () => {
    const text =
      '{ "a" : 12345678901234567890 , "b": "x,}\\"\\\\" ,"c":{"value":[1, 2]},"d":null,"e\\u0041":[ ]}'
    assert.deepEqual(
      [...memberSources(text)],
      [
        ['a', '12345678901234567890'],
        ['b', '"x,}\\"\\\\"'],
        ['c', '{"value":[1, 2]}'],
        ['d', 'null'],
        ['eA', '[ ]'],
      ],
    )
    assert.equal(memberSources(' {} ').size, 0)
  })

  test('agrees with JSON.parse about any object @long', () => {
    fc.assert(
      fc.property(
        fc.dictionary(fc.string(), fc.jsonValue()),
        fc.integer({ min: 0, max: 2 }),
        (object, indent) => {
          const text = JSON.stringify(object, null, indent)
          const parsed = [...memberSources(text)].map(([name, source]) => [
            name,
            JSON.parse(source) as unknown,
          ])
          assert.deepEqual(Object.fromEntries(parsed), JSON.parse(text))
        },
      ),
    )
  })
})

test('itemSources returns the source text of each item', () => {
  assert.deepEqual(itemSources('[ {"é":"]"} ,1.0,[ ],"a" ]'), ['{"é":"]"}', '1.0', '[ ]', '"a"'])
  assert.deepEqual(itemSources('[]'), [])
})

test('only a whole container of the expected kind is sliced', () => {
  for (const text of ['[1]', '{"a":1', '{"a" 1}', '{} x', ''])
    assert.throws(() => memberSources(text), JsonFault)
})
