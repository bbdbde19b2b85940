import assert from 'node:assert/strict'
import { describe } from 'node:test'
import fc from 'fast-check'
import {
  CLUSTER_RIGHTS,
  covers,
  GRANT,
  intersect,
  may,
  NAMED_RIGHTS,
  type Right,
} from '../../../src/services/access/grants.ts'
import { test } from '../../support/runner/tiers.ts'

/** Few and overlapping, so that random patterns and names often meet. */
const NAMES = ['a', 'ab', 'abc', 'b', '_', '_synod', '_synod.', '_synod.a', '_synod.ab']
const RIGHTS: readonly Right[] = [...NAMED_RIGHTS, ...CLUSTER_RIGHTS]
const PATTERNS = ['*', ...NAMES, ...NAMES.map((name) => `${name}*`)]
const GRANTS = [
  ...CLUSTER_RIGHTS,
  ...NAMED_RIGHTS.flatMap((right) => PATTERNS.map((each) => `${right}:${each}`)),
]
/** With a name that only a prefix can cover, for each name that a pattern spells out. */
const QUESTIONS = RIGHTS.flatMap((right) =>
  ['z', ...NAMES, ...NAMES.map((name) => `${name}z`)].map((name) => [right, name] as const),
)

const grant = fc.constantFrom(...GRANTS)
const grants = fc.array(grant, { maxLength: 8 })

function naiveMay(list: readonly string[], right: Right, name: string): boolean {
  if (list.includes('admin')) return true
  if (right === 'observe') return list.includes('observe') || list.includes('operate')
  const shortest = name.startsWith('_synod.') ? '_synod.'.length : 0
  const prefixes = Array.from({ length: name.length + 1 }, (_, length) => `${name.slice(0, length)}*`)
  const wanted = [right, ...[name, ...prefixes.slice(shortest)].map((pattern) => `${right}:${pattern}`)]
  return wanted.some((each) => list.includes(each))
}

describe('grants', () => {
  test('may agrees with a naive model @long', () => {
    fc.assert(
      fc.property(grants, (list) =>
        QUESTIONS.every(([right, name]) => may(list, right, name) === naiveMay(list, right, name)),
      ),
    )
  })

  test('no grants allow nothing, and one more grant never allows less', () => {
    assert.ok(QUESTIONS.every((question) => !may([], ...question)))
    fc.assert(
      fc.property(grants, grant, (list, more) =>
        QUESTIONS.every((question) => !may(list, ...question) || may([more, ...list], ...question)),
      ),
    )
  })

  test('a token allows exactly what both it and its key allow', () => {
    fc.assert(
      fc.property(grants, grants, (token, key) => {
        const common = intersect(token, key)
        return QUESTIONS.every((each) => may(common, ...each) === (may(token, ...each) && may(key, ...each)))
      }),
    )
  })

  test('one grant covers another only if it allows all that the other allows', () => {
    for (const outer of GRANTS)
      for (const inner of GRANTS) {
        const isWider = QUESTIONS.every((question) => !may([inner], ...question) || may([outer], ...question))
        assert.equal(covers([outer], inner), isWider, `${outer} and ${inner}`)
      }
  })

  test('only a whole grant is valid', () => {
    for (const text of GRANTS) assert.match(text, GRANT)
    for (const text of [
      'read',
      'read:',
      'read:a*b',
      'read:**',
      'read:a/',
      'admin:*',
      'Admin',
      'read:a b',
      'admin\n',
    ])
      assert.doesNotMatch(text, GRANT)
  })
})
