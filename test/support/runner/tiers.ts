// Divides the tests of one file between `npm test` and `npm test -- --long`. A run that names its files and no tier runs all
// of their tests in full. See docs/internals/testing.md#the-tiers.
import { test as nodeTest, type TestContext, type TestOptions } from 'node:test'

type Body = (t: TestContext) => void | Promise<void>

const tier = process.env['TEST_TIER']

export const IS_QUICK_TIER = tier === 'quick'

/**
 * Like `test` of `node:test`, but a tag at the end of the name chooses the tier: none for the quick tier, `@long` for the long one,
 * and `@scaled` for both. A test of the other tier is not defined at all, so "skipped" always means that a tool is missing.
 */
export function test(name: string, ...rest: [Body] | [TestOptions, Body]): void {
  const excluded = name.endsWith('@long') ? 'quick' : 'long'
  if (tier === excluded && !name.endsWith('@scaled')) return
  const [options, body] = rest.length === 1 ? [{}, rest[0]] : rest
  void nodeTest(name, options, body)
}

/** The number of random cases for a test with the tag `@scaled`: a tenth of `count` in the quick tier, and otherwise all. */
export function scaled(count: number): number {
  return IS_QUICK_TIER ? Math.ceil(count / 10) : count
}
