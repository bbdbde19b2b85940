import assert from 'node:assert/strict'
import fc from 'fast-check'

import { matchesFilter } from '../../../src/base/filter/match.ts'
import { parseFilter } from '../../../src/base/filter/parse.ts'
import { Pattern } from '../../../src/base/filter/pattern.ts'
import { Searchable } from '../../../src/base/filter/searchable.ts'
import { RECORD_STEPS_MAX, FilterSteps } from '../../../src/base/filter/steps.ts'
import { scaled, test } from '../../support/runner/tiers.ts'

function run(filter: string, value: string) {
  const parsed = parseFilter(filter)
  assert.ok('terms' in parsed, JSON.stringify(parsed))
  const record = new Searchable({ headers: [], value: Buffer.from(value) })
  return { isMatch: matchesFilter(parsed.terms, record), steps: record.steps.count }
}

test('a filter that is built to be slow takes steps in proportion to the record @long', () => {
  const cases: Record<string, [filter: string, value: (size: number) => string]> = {
    wildcards: [`a:${'*a'.repeat(400)}*b*`, (size) => `{"a":"${'a'.repeat(size)}"}`],
    'a near miss everywhere': [`${'a'.repeat(500)}b${'a'.repeat(500)}`, (size) => 'a'.repeat(size)],
    'deep objects': [`${'a.'.repeat(400)}b:1`, (size) => '{"a":'.repeat(size / 5)],
    'deep arrays': ['a:1', (size) => '['.repeat(size)],
    'many names below a long one': [
      'a:2',
      (size) => `{"${'n'.repeat(size / 2)}":{${'"b":1,'.repeat(size / 12)}}}`,
    ],
    'many values': ['a>1', (size) => `{"a":[${'1,'.repeat(size / 2)}1]}`],
    digits: [`a<${'9'.repeat(1_000)}`, (size) => `{"a":${'9'.repeat(size)}}`],
    escapes: ['a:b', (size) => `{"a":"${'\\n'.repeat(size / 2)}"}`],
    marks: ['b', (size) => `a${'\u0301\u0323'.repeat(size / 4)}`],
    'a letter that becomes 18': ['b', (size) => '\ufdfa'.repeat(size / 3)],
  }
  for (const [name, [filter, value]] of Object.entries(cases))
    for (const size of [6_000, 120_000]) {
      const { isMatch, steps } = run(filter, value(size))
      assert.equal(isMatch, false, name)
      assert.ok(steps > size / 2 && steps < 100 * size, `${name}: ${steps} steps for ${size} bytes`)
    }
})

test('a record that takes too many steps counts as a match, and an ordinary one of 1 MiB does not @long', () => {
  const filter = Array.from({ length: 15 }, (_, index) => `-a:${index + 2}`).join(' ')
  const { isMatch, steps } = run(`${filter} missing`, `{"a":[${'1,'.repeat(500_000)}1]}`)
  assert.ok(isMatch && steps < RECORD_STEPS_MAX + 1_000, `${steps} steps`)
  const orders = `[${'{"customer":"Jürgen","total":12.5,"status":"paid"},'.repeat(20_000)}{}]`
  assert.equal(run('status:paid total>12 customer:ada', orders).isMatch, false)
})

test('wildcards find what a regular expression finds @scaled', () => {
  const text = (maxLength: number) => fc.string({ unit: fc.constantFrom('a', 'b'), maxLength })
  fc.assert(
    fc.property(fc.array(text(5), { minLength: 1, maxLength: 4 }), text(12), (parts, value) => {
      const [pattern, source] = [new Pattern(parts), parts.join('.*')]
      assert.equal(pattern.isIn(value, new FilterSteps()), new RegExp(source).test(value))
      if (parts.length > 1)
        assert.equal(pattern.fits(value, new FilterSteps()), new RegExp(`^${source}$`).test(value))
    }),
    { numRuns: scaled(2_000) },
  )
})

test('names of the prototype are ordinary names', () => {
  for (const name of ['__proto__', 'constructor', 'toString']) {
    assert.equal(run(`${name}:*`, '{"a":1}').isMatch, false)
    assert.equal(run(`${name}.admin:true`, `{"${name}":{"admin":true}}`).isMatch, true)
  }
})

test('a day is the day that the record names, in every time zone of the machine', (t) => {
  const before = process.env.TZ
  t.after(() => (before === undefined ? delete process.env.TZ : (process.env.TZ = before)))
  for (const zone of ['Pacific/Kiritimati', 'America/Los_Angeles']) {
    process.env.TZ = zone
    const finds = (filter: string, at: unknown) => run(filter, JSON.stringify({ at })).isMatch
    for (const at of [
      '2026-01-31T23:30:00-08:00',
      '2026-01-31 00:10',
      Date.UTC(2026, 0, 31, 23, 59),
      1769817600,
    ])
      assert.deepEqual([finds('at:2026-01-31', at), finds('at:2026-02-01', at)], [true, false], `${at}`)
    assert.ok(finds('at>=2026-02-01T00:00+01:00 at<2026-02-02T00:00+0100', '2026-01-31T23:30:00-08:00'))
  }
})

test('a mistake has a position, and a filter has limits', () => {
  const positionOf = (filter: string) => (parseFilter(filter) as { position?: number }).position
  assert.equal(positionOf('a:1 b!=2'), 5)
  assert.equal(positionOf('a:1 city:"New York'), 10)
  assert.deepEqual([positionOf('a '.repeat(16)), positionOf('a '.repeat(17))], [undefined, 33])
  assert.deepEqual([positionOf('a'.repeat(1_024)), positionOf('a'.repeat(1_025))], [undefined, 1_025])
})
