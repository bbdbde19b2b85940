import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'

import { KeyPointer } from '../../../../src/api/http/lines/key-pointer.ts'
import { splitBody, type LinesFormat } from '../../../../src/api/http/lines/split-body.ts'

const split = (body: string, format: LinesFormat) => Array.from(splitBody(Buffer.from(body), format), String)
const keyOf = (pointer: string, line: string) => new KeyPointer(pointer).keyOf(Buffer.from(line))

test('lines lose only their line breaks, and blank lines are skipped', () => {
  assert.deepEqual(split('\ufeffa\r\n\n \t\r\n  b \n[1,2]\nc\rd\r', 'ndjson'), [
    'a',
    '  b ',
    '[1,2]',
    'c\rd\r',
  ])
  assert.deepEqual(split('\n \n', 'text'), [])
})

test('JSON gives its values, and an array its elements', () => {
  assert.deepEqual(split(' {\n "a": 1.10\n}\n', 'json'), ['{\n "a": 1.10\n}'])
  assert.deepEqual(split('[ 12345678901234567890 , [1],"a,]",null]', 'json'), [
    '12345678901234567890',
    '[1]',
    '"a,]"',
    'null',
  ])
  assert.deepEqual(split('{"a":1}{"a":2}\n3\n[4]', 'json'), ['{"a":1}', '{"a":2}', '3', '4'])
  assert.deepEqual(split(' [ ]\n', 'json'), [])
  assert.deepEqual(split('[]\n[1][2]', 'json'), ['[]', '1', '2'])
})

test('JSON is split into lines from its first fault on', () => {
  assert.deepEqual(split('{"a":1}\n{"a":\n{"a":3}', 'json'), ['{"a":1}', '{"a":', '{"a":3}'])
  assert.deepEqual(split('[1,{oops},3]', 'json'), ['1', '{oops},3]'])
  for (const line of [
    '[info] started',
    '[2026-01-31] started',
    '2026-01-31 started',
    'true story',
    '['.repeat(5_000),
  ])
    assert.deepEqual(split(line, 'json'), [line])
})

test('no body loses anything but separators', () => {
  const withoutSeparators = (text: string) => text.replaceAll(/[\s[\],]/g, '')
  const body = fc.string({
    unit: fc.constantFrom(...'[]{}",:\\ \r\n1aé'.split(''), '"a"', 'true'),
    size: 'medium',
  })
  fc.assert(
    fc.property(body, fc.constantFrom<LinesFormat>('json', 'text'), (text, format) => {
      assert.equal(withoutSeparators(split(text, format).join('')), withoutSeparators(text))
      keyOf('/a/0', text)
    }),
    { numRuns: 2_000 },
  )
})

test('a pointer finds strings, numbers and booleans', () => {
  const line =
    '{ "x":{"host":"no"}, "h\\u006fst" : "é\\n", "host":"later", "a/b":{"~":[0,{"id":1.10}]}, "":true, "é":""}'
  assert.equal(keyOf('/host', line), 'é\n')
  assert.equal(keyOf('/a~1b/~0/1/id', line), '1.10')
  assert.equal(keyOf('/', line), 'true')
  assert.equal(keyOf('/é', line), '')
  assert.equal(keyOf('/a', '{"a":"before the fault","b":'), 'before the fault')
})

test('a name matches in each of its spellings, and no other name does', () => {
  const name = fc.string({
    unit: fc.constantFrom('a', 'n', 'u', 'é', '😀', '"', '\\', '\n', '\b'),
    maxLength: 3,
  })
  const escaped = (text: string) =>
    text.replaceAll(/[^a]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`)
  fc.assert(
    fc.property(name, name, (wanted, other) => {
      for (const given of [wanted, other])
        for (const source of [JSON.stringify(given), `"${escaped(given)}"`])
          assert.equal(keyOf(`/${wanted}`, `{${source}:1}`), given === wanted ? '1' : undefined)
    }),
    { numRuns: 1_000 },
  )
})

test('anything else is no key', () => {
  for (const value of ['null', '{}', '[]', '"\\ud800"', `"${'x'.repeat(4_097)}"`, 'oops', '"open'])
    assert.equal(keyOf('/a', `{"a":${value}}`), undefined, value)
  for (const line of ['text', '{"b":1}', '[1]', '{"a"}', '']) assert.equal(keyOf('/a', line), undefined, line)
  assert.equal(keyOf('/2', '[1,2]'), undefined)
})
