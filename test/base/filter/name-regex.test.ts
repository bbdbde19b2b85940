import assert from 'node:assert/strict'
import fc from 'fast-check'
import { compileNameRegex, RegexSyntaxError } from '../../../src/base/filter/name-regex.ts'
import { FilterSteps, TooManySteps } from '../../../src/base/filter/steps.ts'
import { scaled, test } from '../../support/runner/tiers.ts'

const covers = (regex: string, name: string) => compileNameRegex(regex)(name, new FilterSteps(250_000))

test("a regular expression covers the same names as the runtime's @scaled", () => {
  const atoms = String.raw`a b - . \. \d \D \w \W [a-b] [^a] [\d_-] [^\W] (^) ($)`.split(' ')
  const quantifier = fc.constantFrom('', '', '', '*', '+', '?', '*?', '{2}', '{0,2}', '{1,}')
  const regexOf = (depth: number): fc.Arbitrary<string> => {
    const plain = fc.constantFrom(...atoms)
    const atom =
      depth === 0
        ? plain
        : fc.oneof(
            plain,
            regexOf(depth - 1).map((inner) => `(?:${inner})`),
          )
    const branch = fc
      .array(fc.tuple(atom, quantifier), { maxLength: 3 })
      .map((parts) => parts.flat().join(''))
    return fc.array(branch, { minLength: 1, maxLength: 2 }).map((branches) => branches.join('|'))
  }
  const name = fc.string({ unit: fc.constantFrom('a', 'b', '1', '-', '.', '_'), maxLength: 4 })
  const isSame = (regex: string, text: string) =>
    covers(regex, text) === new RegExp(`^(?:${regex})$`).test(text)
  fc.assert(fc.property(regexOf(2), name, isSame), { numRuns: scaled(2_000) })
})

test('it knows the flags and the named classes of RE2', () => {
  assert.ok(covers('(?i)ORDERS-[[:digit:]]+', 'orders-12'))
  assert.ok(covers('(?i:a)(?P<rest>b)', 'Ab'))
  assert.ok(!covers('(?i:a)b', 'AB'))
  assert.ok(!covers('(?i)[^a]', 'A'))
})

test('mistakes are reported, and no expression can take long', () => {
  for (const regex of [
    '(a',
    'a)',
    '[a',
    '*a',
    'a**',
    'a{2,1}',
    '(?=a)',
    '\\1',
    '[b-a]',
    'a\\',
    '('.repeat(200),
    '(((){1000}){1000}){1000}',
    `(${'(?i)'.repeat(900)}){1000}`,
  ])
    assert.throws(() => compileNameRegex(regex), RegexSyntaxError, regex)
  const many = Array.from({ length: 40 }, (_, at) => `(.*t${at}.*)`).join('|')
  for (const regex of [
    '(a|aa)+$',
    '.*a.*a.*a.*a',
    '(a?){100}c',
    '([a-z]{1,20}-?){1,8}',
    '(.{0,100}a){2}c',
    many,
  ])
    assert.ok(!covers(regex, `${'a'.repeat(248)}b`), regex)
  assert.throws(() => covers('(.*a?){900}b', 'a'.repeat(249)), TooManySteps)
})
