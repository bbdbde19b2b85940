import { test } from 'node:test'
import { fastPathTarget } from '../../../stress/fuzz/fast-path-target.ts'

// A difference between the two parsers allows request smuggling, so the quick tier runs the first cases of this fuzzer.
test('the fast path responds to odd produce requests exactly as the HTTP server does', async (t) => {
  await fastPathTarget.run({ cases: 150, seed: 1, scope: t })
})
