import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'

import { rasterType, textOf } from '../../../console/records/values/bytes.ts'
import { chooseColumns } from '../../../console/records/values/columns.ts'
import { formatValue, type Notation } from '../../../console/records/values/format.ts'
import { flatMembers, inline, jsonTokens, type Token } from '../../../console/records/values/json.ts'

const joined = (tokens: Iterable<Token>) => [...tokens].map(({ text }) => text).join('')
const formatted = (value: string | Uint8Array, notation: Notation, bytesMax = Infinity) =>
  joined(formatValue(Buffer.from(value), notation, bytesMax).flat())

test('formatting keeps numbers, escapes, repeated names and the order of names', () => {
  const source = '{"2":12345678901234567890,"1":[1.50,1e400,-0],"1":"\\u00fc","e":{}}'
  const shown = formatted(source, 'json')
  assert.equal(shown.replaceAll(/\s/g, ''), source)
  assert.match(shown, /^\{\n {2}"2": 12345678901234567890,\n {2}"1": \[\n {4}1\.50,/)
})

test('any JSON is indented as JSON.stringify would do it', () => {
  fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      assert.equal(formatted(JSON.stringify(value), 'json'), JSON.stringify(value, undefined, 2))
    }),
  )
})

test('the tokens of any text add up to that text', () => {
  const awkward = fc.string({ unit: fc.constantFrom(...Array.from('"\\{}[]:, \n\r\u2028a1-😀')) })
  fc.assert(
    fc.property(awkward, (text) => joined(jsonTokens(text)) === text),
    { numRuns: 2_000 },
  )
})

test('a line drops the outer braces and the quotes of names', () => {
  assert.equal(joined(inline('{ "a":1,\n"b":{"c":[true,"x"]}}')), 'a: 1, b: {c: [true, "x"]}')
  assert.equal(joined(inline('[{"a":1}]')), '[{a: 1}]')
  assert.equal(joined(inline('{}')), '{}')
})

test('a mebibyte becomes small blocks and few elements, and loses nothing', () => {
  const numbers = JSON.stringify(Array.from({ length: 150_000 }, (_, index) => index))
  const oneLine = '😀'.repeat(2 ** 18)
  for (const [value, notation] of [
    [numbers, 'json'],
    [oneLine, 'text'],
  ] as const) {
    const blocks = formatValue(Buffer.from(value), notation, Infinity)
    assert.equal(joined(blocks.flat()).replaceAll(/\s/g, ''), value)
    assert.ok(blocks.flat().length < 3_000)
    assert.ok(
      blocks.every((block) => joined(block).length <= 16_384 && !/\p{Surrogate}/u.test(joined(block))),
    )
  }
})

test('the head of a value ends before a character that it would cut', () => {
  assert.equal(textOf(Buffer.from('aü€'), 5), 'aü')
  assert.equal(formatted('{"a":"unfinished"}', 'json', 9), '{\n  "a": "unf')
})

test('hex shows offsets, bytes and their text', () => {
  assert.equal(
    formatted(Buffer.from('Synod\0\xff\n!', 'latin1'), 'hex'),
    '000000  53 79 6e 6f 64 00 ff 0a  Synod...\n000008  21                       !\n',
  )
})

test('only raster images count as images', () => {
  assert.equal(rasterType(Buffer.from('89504e470d0a1a0a', 'hex')), 'image/png')
  assert.equal(rasterType(Buffer.from('<svg onload="alert(1)"/>')), undefined)
})

const columnsOf = (...values: string[]) => chooseColumns(values.map(flatMembers))

test('flat objects with the same fields get columns', () => {
  assert.deepEqual(columnsOf('{"n":1,"city":"Zürich"}', '{"city":"Rome","n":null}', '[]'), [
    { name: 'n', isNumeric: true, characters: 1 },
    { name: 'city', isNumeric: false, characters: 6 },
  ])
})

test('nested, wide or mixed values get no columns', () => {
  assert.deepEqual(columnsOf('{"a":{"b":1}}'), [])
  assert.deepEqual(
    columnsOf(JSON.stringify(Object.fromEntries(Array.from({ length: 9 }, (_, index) => [index, 0])))),
    [],
  )
  assert.deepEqual(columnsOf('{"a":1}', '{"b":1}'), [])
})

test('columns keep their order and do not shrink while they still fit', () => {
  const before = columnsOf('{"a":"long value","b":1}')
  assert.deepEqual(chooseColumns([flatMembers('{"b":2,"a":"x"}')], before), before)
})
