import assert from 'node:assert/strict'
import fc from 'fast-check'

import { parseBatch } from '../../../../src/api/http/records/batch-body.ts'
import { JSON_DEPTH_MAX } from '../../../../src/base/codec/json-syntax.ts'
import { isJson, parseJson } from '../../../../src/api/http/records/json-slices.ts'
import { scaled, test } from '../../../support/runner/tiers.ts'

/** JSON text with blanks anywhere between its tokens. */
const spaced = fc
  .tuple(fc.json({ maxDepth: 4 }), fc.array(fc.constantFrom(' ', '\n', '\t', '\r'), { maxLength: 3 }))
  .map(
    ([text, blanks]) =>
      `${blanks.join('')}${JSON.stringify(JSON.parse(text), null, blanks.length)}${blanks.join('')}`,
  )
/** Valid JSON with a few characters inserted, replaced or removed. */
const damaged = (texts: fc.Arbitrary<string>) =>
  fc
    .tuple(
      texts,
      fc.array(fc.tuple(fc.nat(), fc.nat(1), fc.constantFrom('', ...'"\\{}[]:,-+.0e1Eutn \n\0é'.split(''))), {
        maxLength: 2,
      }),
    )
    .map(([valid, edits]) =>
      edits.reduce((text, [place, removed, inserted]) => {
        const at = place % (text.length + 1)
        return text.slice(0, at) + inserted + text.slice(at + removed)
      }, valid),
    )
const valuesOf = (body: string) => parseBatch(Buffer.from(body)).map(({ draft }) => String(draft.value))

function isAcceptedByNode(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

test('the values of a batch are their sources, byte for byte', () => {
  fc.assert(
    fc.property(fc.array(spaced, { minLength: 1, maxLength: 6 }), (values) => {
      assert.deepEqual(
        valuesOf(`{"records":[${values.map((value) => `{"key":"value","value" :${value}}`).join(',')}]}`),
        values.map((value) => value.replace(/^[ \n\t\r]+|[ \n\t\r]+$/g, '')),
      )
    }),
  )
})

test('slicing handles escapes, brackets inside strings, and a repeated name', () => {
  const long = `${'x'.repeat(23)}\\"]}\\\\`
  assert.deepEqual(
    valuesOf(`{"records":[{"key":"${long}","v\\u0061lue":[{"]":"\\\\\\""}]},{"value":1,"value":-1.5e+10 }]}`),
    ['[{"]":"\\\\\\""}]', '-1.5e+10'],
  )
})

test('the syntax check agrees with JSON.parse @scaled', () => {
  const edges = [
    '-',
    '-0',
    '01',
    '1.',
    '.1',
    '1e',
    '1E+1',
    '"\\u12g4"',
    '"\\/"',
    '"\t"',
    '"\x7f"',
    'nul',
    '[,]',
    '{"a"}',
    '{1:1}',
  ]
  fc.assert(
    fc.property(damaged(spaced), (text) => isJson(Buffer.from(text)) === isAcceptedByNode(text)),
    { numRuns: scaled(5_000), examples: edges.map((text) => [text]) },
  )
})

test('a batch is malformed exactly if JSON.parse rejects it @scaled', () => {
  const batches = spaced.map((value) => `{"records":[{"key":"k","value":${value}},{"value":null}]}`)
  fc.assert(
    fc.property(damaged(batches), (text) => {
      let code: unknown
      try {
        valuesOf(text)
      } catch (error) {
        code = (error as { code?: string }).code
        assert.ok(code !== undefined, String(error))
      }
      assert.equal(code !== 'malformed-json', isAcceptedByNode(text))
    }),
    { numRuns: scaled(3_000) },
  )
})

test('text that is not JSON, not UTF-8 or too deep is malformed', () => {
  for (const text of ['', '{', '{"a":1}}', '[1,]', "{'a':1}", 'NaN', '\ufeff{}'])
    assert.throws(() => parseJson(Buffer.from(text)), { code: 'malformed-json' }, text)
  assert.throws(() => parseJson(Buffer.from([0x22, 0xff, 0x22])), { code: 'malformed-json' })
  const nested = (depth: number) => Buffer.from('['.repeat(depth) + ']'.repeat(depth))
  assert.ok(Array.isArray(parseJson(nested(JSON_DEPTH_MAX))))
  assert.throws(() => parseJson(nested(JSON_DEPTH_MAX + 1)), { code: 'malformed-json' })
})

test('four million brackets are rejected without being parsed', () => {
  assert.throws(() => parseJson(Buffer.alloc(4 * 1024 * 1024, '[')), { code: 'malformed-json' })
})

test('any bytes are parsed or rejected as malformed, and nothing else happens', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      try {
        parseJson(Buffer.from(bytes))
      } catch (error) {
        assert.equal((error as { code?: string }).code, 'malformed-json')
      }
    }),
  )
})
