import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'

import { rasterType, textOf } from '../../../console/records/values/bytes.ts'
import { byPath, commonNames, measure, type Column } from '../../../console/records/values/columns.ts'
import { formatValue } from '../../../console/records/values/format.ts'
import { fieldsOf, inline, jsonTokens, type Token } from '../../../console/records/values/json.ts'
import { Tree } from '../../../console/records/values/tree.ts'

const joined = (tokens: Iterable<Token>) => [...tokens].map(({ text }) => text).join('')
const formatted = (value: string | Uint8Array, notation: 'text' | 'hex', bytesMax = Infinity) =>
  joined(formatValue(Buffer.from(value), notation, bytesMax).flat())
/** Remarks are in angle brackets. */
const indented = (json: string, toggled: number[] = [], isWhole = true) =>
  Array.from(new Tree(json).visible(toggled, isWhole), ({ depth, tokens }) => {
    const texts = tokens.map(({ kind, text }) => (kind === 'remark' ? `<${text}>` : text))
    return '  '.repeat(depth) + texts.join('')
  }).join('\n')

test('formatting keeps numbers, escapes, repeated names and the order of names', () => {
  const source = '{"2":12345678901234567890,"1":[1.50,1e400,-0],"1":"\\u00fc","e":{}}'
  const shown = indented(source)
  assert.equal(shown.replaceAll(/\s|<.*>/g, ''), source)
  assert.match(
    shown,
    /^\{\n {2}"2": 12345678901234567890,<beyond 2\^53>\n {2}"1": \[<repeated name>\n {4}1\.50,/,
  )
  assert.equal(shown.match(/repeated name/g)?.length, 2)
})

test('any JSON is indented as JSON.stringify would do it', () => {
  fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      const expected = JSON.stringify(value, undefined, 2)
      fc.pre(expected.split('\n').length <= 40)
      assert.equal(indented(JSON.stringify(value)).replaceAll('<beyond 2^53>', ''), expected)
    }),
  )
})

test('objects and arrays fold, and large ones begin folded', () => {
  const json = JSON.stringify({ items: Array.from({ length: 50 }, () => 0), user: { name: 'Ada' } })
  assert.equal(indented(json, [53]), '{\n  "items": [<50 items>],\n  "user": {<1 field>}\n}')
  assert.equal(indented(json, [1]), JSON.stringify(JSON.parse(json), undefined, 2))
  assert.match(
    indented(JSON.stringify('x'.repeat(3_000)), [], false),
    /^"x{1999}<and 1,002 more characters>$/,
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
  assert.equal(joined(inline('{"a: 1, b":2}')), '"a: 1, b": 2')
})

test('a mebibyte becomes small blocks and few elements, and loses nothing', () => {
  const numbers = JSON.stringify(Array.from({ length: 150_000 }, (_, index) => index))
  const oneLine = '😀'.repeat(2 ** 18)
  for (const [value, notation] of [
    [numbers, 'text'],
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

function columnsAfter(before: Column[], ...texts: string[]): Column[] {
  const values = texts.map((text) => byPath(fieldsOf(text)))
  return measure(commonNames(values, before), values, before)
}
const columnsOf = (...texts: string[]) => columnsAfter([], ...texts)

test('objects with the same fields get columns', () => {
  assert.deepEqual(columnsOf('{"n":1,"city":"Zürich"}', '{"city":"Rome","n":null}', '[]'), [
    { name: 'n', isNumeric: true, characters: 4 },
    { name: 'city', isNumeric: false, characters: 6 },
  ])
})

test('a nested field is a column too', () => {
  assert.deepEqual(
    columnsOf('{"a":{"b":1},"c":[]}').map(({ name }) => name),
    ['a.b', 'c'],
  )
})

test('wide or mixed values, lists and repeated names get no columns', () => {
  assert.deepEqual(columnsOf('{"a":[1,2]}'), [])
  assert.deepEqual(columnsOf('{"a":1,"a":2}'), [])
  assert.deepEqual(
    columnsOf(JSON.stringify(Object.fromEntries(Array.from({ length: 9 }, (_, index) => [index, 0])))),
    [],
  )
  assert.deepEqual(columnsOf('{"a":1}', '{"b":1}'), [])
})

test('columns keep their order and do not shrink while they still fit', () => {
  const before = columnsOf('{"a":"long value","b":1}')
  assert.deepEqual(columnsAfter(before, '{"b":2,"a":"x"}'), before)
})
