import assert from 'node:assert/strict'
import fc from 'fast-check'
import { z } from 'zod'
import { compilePattern } from '../../../src/base/json-schema/pattern.ts'
import { mismatchText } from '../../../src/base/json-schema/mismatch.ts'
import { compileSchema, specificationFault } from '../../../src/base/json-schema/validator.ts'
import { FilterSteps, TooManySteps } from '../../../src/base/filter/steps.ts'
import type { JsonObject } from '../../../src/base/settings.ts'
import { upTo } from '../../support/lists.ts'
import { scaled, test } from '../../support/runner/tiers.ts'

/** A value of this size may take a million steps. */
const BYTES = 61_250
const TOO_COSTLY = 'the value takes too much work to check, or is nested too deeply'

function faultOf(schema: JsonObject): string | undefined {
  const compiled = compileSchema(schema)
  return specificationFault(schema) ?? ('fault' in compiled ? compiled.fault : undefined)
}

/** The returned function says what is wrong with a value. */
function checker(schema: JsonObject) {
  const compiled = compileSchema(schema)
  assert.ok('check' in compiled, JSON.stringify(compiled))
  return (value: unknown, byteCount = BYTES) => {
    const { mismatch } = compiled.check(value, byteCount)
    return mismatch && mismatchText(mismatch)
  }
}

test('a schema of zod works as it is, and a mismatch names the field @long', () => {
  const Part = z
    .object({
      name: z.string(),
      get parts() {
        return z.array(Part)
      },
    })
    .meta({ id: 'Part' })
  const formats = {
    email: [z.email(), 'ada@example.com'],
    uuid: [z.uuid(), '3f0c9d5e-8b1a-4c2d-9e7f-0a1b2c3d4e5f'],
    at: [z.iso.datetime({ offset: true }), '2024-02-29T12:00:00+01:00'],
    duration: [z.iso.duration(), 'P1DT2H'],
    host: [z.hostname(), 'a.example.com'],
    ip: [z.ipv6(), '2001:db8::1'],
    data: [z.base64(), 'QUJD'.repeat(10_000)],
    emoji: [z.emoji(), '🙂'],
  } as const
  const schema = z.toJSONSchema(
    z.object({
      ...Object.fromEntries(Object.entries(formats).map(([name, [format]]) => [name, format])),
      price: z.number().multipleOf(0.01),
      part: Part.nullable(),
      payment: z.discriminatedUnion('kind', [
        z.object({ kind: z.literal('card'), last4: z.string().length(4) }),
        z.object({ kind: z.literal('bank'), iban: z.string() }),
      ]),
    }),
  )
  assert.equal(faultOf(schema), undefined)
  const check = checker(schema)
  const valid = {
    ...Object.fromEntries(Object.entries(formats).map(([name, [, value]]) => [name, value])),
    price: 19.99,
    part: { name: 'a', parts: [{ name: 'b', parts: [] }] },
    payment: { kind: 'bank', iban: 'x' },
  }
  assert.equal(check(valid), undefined)
  for (const name of Object.keys(formats))
    assert.ok(check({ ...valid, [name]: '..-' })?.startsWith(`/${name} must match pattern`), name)
  const closest = ' (in the closest alternative)'
  for (const [change, text] of [
    [{ price: 19.995 }, '/price must be multiple of 0.01'],
    [{ price: undefined }, '/price is missing'],
    [{ 'a/b': 1 }, '/a~1b is not allowed'],
    [{ part: { name: 'a', parts: [{ name: 1 }] } }, `/part/parts/0/name must be string${closest}`],
    [{ payment: { kind: 'bank' } }, `/payment/iban is missing${closest}`],
  ] as const)
    assert.equal(check({ ...valid, ...change }), text)
})

test('the keywords that replace those of ajv follow the specification', () => {
  const cases: [JsonObject, valid: unknown[], invalid: unknown[]][] = [
    [
      { enum: [1, 'a', null, { a: [1], b: 2 }] },
      [1, null, { b: 2, a: [1] }],
      ['1', true, { valueOf: 1 }, []],
    ],
    [{ const: [] }, [[]], [{}, '[]']],
    [
      { uniqueItems: true },
      [[1, '1', [1], { a: 1 }, { a: '1' }], 'aa'],
      [
        [
          { a: 1, b: 2 },
          { b: 2, a: 1 },
        ],
      ],
    ],
    [{ uniqueItems: false }, [[1, 1]], []],
    [{ multipleOf: 1e7 }, [2e7, 'x'], [1e7 + 1]],
    [{ required: ['constructor'] }, [{ constructor: 1 }], [{}]],
    [{ contains: { type: 'string' }, maxContains: 1 }, [[1, 'a', 2]], [[], [1], ['a', 'b']]],
    [{ items: { contains: { const: 1 } } }, [[[2, 1]]], [[[1], []]]],
    [{ oneOf: [{ minimum: 2 }, { maximum: 3 }, false] }, [1, 4], [2]],
    [
      { not: { anyOf: [{ type: 'null' }, { $ref: '#/$defs/a' }] }, $defs: { a: { const: 1 } } },
      [2],
      [1, null],
    ],
    [
      { patternProperties: { '^a': { const: 1 }, '^b': { const: 2 } }, additionalProperties: false },
      [{ a: 1, b: 2 }],
      [{ b: 1 }, { c: 1 }],
    ],
    [{ format: 'email', discriminator: { propertyName: 'a' } }, ['no address'], []],
  ]
  for (const [schema, valid, invalid] of cases) {
    const check = checker(schema)
    for (const value of [...valid, ...invalid])
      assert.equal(check(value) === undefined, valid.includes(value), JSON.stringify([schema, value]))
  }
})

test('patterns match the same texts as those of the runtime @scaled', () => {
  const { pattern } = fc.letrec<{ pattern: string; piece: string }>((tie) => ({
    pattern: fc.array(tie('piece'), { maxLength: 3 }).map((pieces) => pieces.join('')),
    piece: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom('a', 'b+', '.', '.*?', '[^a]{1,2}', '\\d?', '[\\w🙂]*', '\\P{L}', '^', '$', '\\b'),
      fc
        .tuple(tie('pattern'), tie('pattern'), fc.constantFrom('', '*', '+', '?', '{2}', '{1,3}'))
        .map(([one, other, count]) => `(${one}|${other})${count}`),
      fc.tuple(fc.constantFrom('=', '!'), tie('pattern')).map(([sign, body]) => `(?${sign}${body})`),
    ),
  }))
  const texts = fc.array(
    fc.string({ unit: fc.constantFrom('a', 'b', '1', ' ', '\n', 'é', '🙂'), maxLength: 5 }),
  )
  fc.assert(
    fc.property(pattern, texts, (source, all) => {
      const matches = compilePattern(source, () => {})
      // V8 tries an empty match inside a surrogate pair, against the specification.
      const native = new RegExp(`^[^]*?(?:${source})`, 'u')
      for (const text of all)
        try {
          assert.equal(matches(text, new FilterSteps(100_000)), native.test(text), text)
        } catch (error) {
          // Some nested repetitions backtrack for hours. A broker gives up on them too, and fast-check fails if it must skip many.
          fc.pre(!(error instanceof TooManySteps))
          throw error
        }
    }),
    // The seed is fixed, because nothing can interrupt the runtime's matcher at an unlucky pattern.
    { numRuns: scaled(2_000), maxSkipsPerRun: 1, seed: 1 },
  )
})

test('a schema that is invalid, unsupported or costly to compile is refused with its reason @long', () => {
  const cases: [JsonObject, RegExp][] = [
    [{ properties: { a: { type: 'text' } } }, /^\/properties\/a\/type must be one of \["array",/],
    [{ $schema: 'http://json-schema.org/draft-07/schema#' }, /its \$schema is not/],
    [{ $ref: 'http://169.254.169.254/' }, /is not in the schema/],
    [
      { $ref: '#/$defs/a', $defs: { a: { $ref: '#/$defs/b' }, b: { $ref: '#/$defs/a' } } },
      /leads only to itself/,
    ],
    [{ $async: true }, /\$async is not supported/],
    [{ unevaluatedProperties: false }, /unevaluatedProperties is not supported/],
    [{ $id: `http://a/${'é'.repeat(100)}` }, /an \$id in it has more than 200 bytes/],
    [upTo(60).reduce<JsonObject>((x) => ({ $id: 'abcd/', x }), {}), /an \$id in it has more than 200 bytes/],
    [
      { $id: 'a'.repeat(200), x: { allOf: upTo(20_000).map((index) => ({ $anchor: `a${index}` })) } },
      /more than 3000 keywords/,
    ],
    [{ ['a'.repeat(16_400)]: { allOf: upTo(5_000).map(() => ({})) } }, /more than 500 characters/],
    [
      {
        allOf: upTo(250).map((index) => ({ $ref: `#/x/${index}` })),
        x: [...upTo(1_000).map((index) => ({ $ref: `#/x/${index + 1}` })), {}],
      },
      /more than 3000 keywords/,
    ],
    [{ $ref: '#/default', default: { type: 'string', nullable: true } }, /Add "null" to the types/],
    [{ type: 'string', nullable: true }, /Add "null" to the types/],
    [JSON.parse('{"properties":{"__proto__":false}}') as JsonObject, /__proto__ is not supported/],
    [{ pattern: '[^\\p{Cc}\\_]' }, /the pattern .* is refused/],
    [{ pattern: '(' }, /the pattern '\(' is refused/],
    [{ pattern: '(a)\\1' }, /backreferences/],
    [{ pattern: '((((){999}){999}){999}){999}' }, /more than 3000 keywords/],
    [{ pattern: '('.repeat(16_000) + ')'.repeat(16_000) }, /nested too deeply/],
    [{ properties: { ['a'.repeat(20_000)]: { minimum: 1 } } }, /more than 500 characters/],
    [{ anyOf: upTo(5_000).map(() => false) }, /more than 3000 keywords|nested too deeply/],
  ]
  for (const [schema, reason] of cases) assert.match(faultOf(schema) ?? 'accepted', reason)
})

test('data in a schema is not read as keywords', () => {
  const text = `{"$id":"${'a'.repeat(300)}","type":"string","nullable":true,"__proto__":{"${'b'.repeat(600)}":{}}}`
  const data: unknown = JSON.parse(text)
  const schema = { const: data, enum: [data], examples: [data], default: data }
  assert.equal(faultOf(schema), undefined)
  assert.equal(checker(schema)(JSON.parse(text)), undefined)
  assert.match(checker(schema)(JSON.parse(text.replace('{}', '[]')))!, /must be/)
})

test('long texts in any script, and large maps, stay within their steps @long', () => {
  const map = {
    propertyNames: { pattern: '^\\d+$' },
    additionalProperties: { type: 'number' },
    maxProperties: 99_999,
  }
  for (const [schema, value] of [
    [{ pattern: '^[a-zA-Z0-9а-яА-ЯёЁ .,!?-]+$' }, 'Привет, как дела? '.repeat(10_000)],
    [map, Object.fromEntries(upTo(30_000).map((index) => [index, 1]))],
  ] as const)
    assert.equal(checker(schema)(value, Buffer.byteLength(JSON.stringify(value))), undefined)
})

test('the work for a value ends at the limit of steps @long', () => {
  const doubling = (keyword: string, last: unknown) => ({
    $ref: '#/$defs/0',
    $defs: upTo(60)
      .map((level): unknown => ({ [keyword]: upTo(2).map(() => ({ $ref: `#/$defs/${level + 1}` })) }))
      .concat(last)
      .reduce<object>((all, each, level) => ({ ...all, [level]: each }), {}),
  })
  const often = (schema: JsonObject) => ({ allOf: upTo(500).map(() => schema) })
  const wide = Object.fromEntries(upTo(20_000).map((index) => [`k${index}`, 0]))
  const long = 'a'.repeat(100_000)
  const attacks: Record<string, [JsonObject, unknown]> = {
    backtracking: [{ pattern: '^(a+)+$' }, `${long}!`],
    'counted backtracking': [{ pattern: '^(a|a){60}$' }, `${long}!`],
    lookaheads: [{ pattern: '^((?=.*$).)*$' }, long],
    'failing alternatives': [doubling('anyOf', false), 1],
    'passing alternatives': [doubling('allOf', true), 1],
    'endless recursion': [{ allOf: [{ $ref: '#' }] }, 1],
    'a deep value': [{ items: { $ref: '#' } }, JSON.parse('['.repeat(100_000) + ']'.repeat(100_000))],
    'a $ref into an annotation': [
      { $ref: '#/default', default: often({ items: { type: 'number' } }) },
      upTo(10_000),
    ],
    'many loops over keys': [often({ minProperties: 1 }), wide],
    'many lengths': [often({ minLength: 1 }), long],
    'many comparisons': [often({ not: { const: {} } }), wide],
    'many searches for duplicates': [often({ uniqueItems: true }), upTo(10_000)],
    'a long key in each error': [
      { additionalProperties: { contains: { type: 'null' } } },
      { [long]: upTo(10_000) },
    ],
  }
  for (const [name, [schema, value]] of Object.entries(attacks))
    assert.equal(checker(schema)(value), TOO_COSTLY, name)
})

test('uniqueItems and a large enum take linear work @long', () => {
  assert.equal(checker({ uniqueItems: true })(upTo(10_000).map((id) => ({ id }))), undefined)
  assert.equal(checker({ items: { enum: upTo(5_000) } })(upTo(100_000).fill(4_999)), undefined)
})
