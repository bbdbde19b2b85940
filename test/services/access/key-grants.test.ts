import assert from 'node:assert/strict'
import { describe } from 'node:test'
import fc from 'fast-check'
import { covers, GRANT, intersect, may, patternsOf } from '../../../src/services/access/grants.ts'
import { bytesOfPattern, patternOfKey } from '../../../src/services/access/key-patterns.ts'
import {
  acceptsKeyGrants,
  missingGrants,
  permits,
  REQUIREMENTS,
  type Requirement,
} from '../../../src/services/access/requirements.ts'
import { scaled, test } from '../../support/runner/tiers.ts'

const RIGHTS = ['read', 'produce'] as const
const TOPICS = ['a', 'ab', '_synod.a']
const KEYS = ['k', 'k*', 'k/', 'k%2A']
const withPrefixes = (texts: string[]) =>
  texts.flatMap((text) => [false, true].map((isPrefix) => ({ text, isPrefix })))
type Pattern = ReturnType<typeof withPrefixes>[number]

/** The model knows what each grant was built from, so it parses and decodes nothing. */
const MODELS = new Map<string, { right: string; topics: Pattern; keys: Pattern | undefined }>(
  RIGHTS.flatMap((right) =>
    [{ text: '', isPrefix: true }, ...withPrefixes(TOPICS)].flatMap((topics) =>
      [undefined, ...withPrefixes(KEYS)].map((keys) => {
        const star = ({ isPrefix }: Pattern) => (isPrefix ? '*' : '')
        const keyPart = keys === undefined ? '' : `/${patternOfKey(keys.text)}${star(keys)}`
        return [`${right}:${topics.text}${star(topics)}${keyPart}`, { right, topics, keys }] as const
      }),
    ),
  ),
)
const GRANTS = [...MODELS.keys()]
/** With names that only a prefix can cover. */
const probes = (texts: string[]) => ['z', ...texts, ...texts.map((text) => `${text}z`)]
const QUESTIONS = RIGHTS.flatMap((right) =>
  probes(TOPICS).flatMap((topic) => probes(KEYS).map((key) => ({ right, topic, key }))),
)
type Question = (typeof QUESTIONS)[number]

function modelAllows(list: readonly string[], { right, topic, key }: Question): boolean {
  const has = ({ text, isPrefix }: Pattern, name: string) =>
    isPrefix ? name.startsWith(text) : name === text
  return list.some((grant) => {
    const { right: own, topics, keys } = MODELS.get(grant)!
    if (topic.startsWith('_synod.') && !topics.text.startsWith('_synod.')) return false
    return own === right && has(topics, topic) && (keys === undefined || has(keys, key))
  })
}

const allows = (list: readonly string[], { right, topic, key }: Question) =>
  permits(list, `${right}-keys`, { topic, keys: [patternOfKey(key)] })
const grants = fc.array(fc.constantFrom(...GRANTS), { maxLength: 8 })

describe('key grants', () => {
  test('a list allows what the model allows @long', () => {
    for (const grant of GRANTS) assert.match(grant, GRANT)
    fc.assert(
      fc.property(grants, (list) =>
        QUESTIONS.every((each) => allows(list, each) === modelAllows(list, each)),
      ),
    )
  })

  test('a token allows exactly what both it and its key allow @scaled', () => {
    assert.deepEqual(intersect(['read:orders-*/ada'], ['read:orders-eu']), ['read:orders-eu/ada'])
    fc.assert(
      fc.property(grants, grants, (token, key) => {
        const common = intersect(token, key)
        return QUESTIONS.every(
          (each) => modelAllows(common, each) === (modelAllows(token, each) && modelAllows(key, each)),
        )
      }),
      { numRuns: scaled(500) },
    )
  })

  test('the holder of a key cannot make a token that has more grants than it names', () => {
    const many = (grantOf: (index: number) => string) =>
      Array.from({ length: 99 }, (_, index) => grantOf(index))
    const token = many((index) => `read:*/k${index}`)
    assert.deepEqual(intersect(token, ['read:*', ...many((index) => `read:t${index}`)]), token)
  })

  test('one grant covers another only if it allows all that the other allows', () => {
    const allowed = GRANTS.map((grant) => new Set(QUESTIONS.filter((each) => modelAllows([grant], each))))
    for (const [one, outer] of GRANTS.entries())
      for (const [other, inner] of GRANTS.entries()) {
        const isWider = [...allowed[other]!].every((each) => allowed[one]!.has(each))
        assert.equal(covers([outer], inner), isWider, `${outer} and ${inner}`)
      }
  })

  test('they meet no requirement that does not accept them, even for a name that looks like one', () => {
    const list = [...GRANTS.filter((grant) => MODELS.get(grant)!.keys !== undefined), 'join:*']
    for (const topic of [...probes(TOPICS), 'a/k', 'a/k*', '*/k', '']) {
      assert.ok(!may(list, 'read', topic) && !may(list, 'produce', topic), topic)
      for (const requirement of Object.keys(REQUIREMENTS) as Requirement[])
        assert.ok(
          permits(['join:*'], requirement, { topic, group: 'g' }) ||
            acceptsKeyGrants(requirement) ||
            !permits(list, requirement, { topic, group: 'g', keys: ['k'] }),
        )
    }
    assert.deepEqual(patternsOf(list, RIGHTS), [])
  })

  test('a refusal names the first key that is missing, or else the topic', () => {
    const missing = (...keys: string[]) => missingGrants(['read:t/ada'], 'read-keys', { topic: 't', keys })
    assert.deepEqual(missing('ada', 'bob', 'eve'), ['read:t/bob'])
    assert.deepEqual(missing('ada*'), ['read:t/ada*'])
    for (const unnameable of ['', '*', patternOfKey('a'.repeat(1_000))])
      assert.deepEqual(missing(unnameable), ['read:t'])
  })

  test('each key has exactly one spelling', () => {
    for (let byte = 0; byte < 256; byte++) {
      const hex = byte.toString(16).padStart(2, '0')
      const spellings = new Set([String.fromCharCode(byte), `%${hex}`, `%${hex.toUpperCase()}`])
      const valid = [...spellings].filter((spelling) => GRANT.test(`read:t/${spelling}`))
      assert.deepEqual(valid, [patternOfKey(Uint8Array.of(byte))])
    }
    fc.assert(
      fc.property(fc.uint8Array({ minLength: 1 }), (key) =>
        assert.deepEqual(bytesOfPattern(`${patternOfKey(key)}*`), key),
      ),
    )
    const tooLong = `read:t/${'a'.repeat(257)}`
    for (const text of [
      'read:t/*',
      'read:t/a*b',
      'read:t/a/b',
      'read:t/%2',
      'read:/a',
      'manage:t/a',
      'join:g/a',
      tooLong,
    ])
      assert.doesNotMatch(text, GRANT)
  })
})
