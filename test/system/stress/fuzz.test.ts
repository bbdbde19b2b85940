import { test } from 'node:test'
import { pauseAsyncHooks } from '../../support/runner/async-hooks.ts'
import { TARGETS } from '../../stress/fuzz/targets.ts'

/** A fixed seed keeps unrelated changes from failing this test. `npm run stress -- fuzz` explores other seeds. */
const SEED = 20_261_122

for (const target of TARGETS) {
  test(`fuzzing finds nothing: ${target.name}`, async (t) => {
    t.after(pauseAsyncHooks())
    await target.run({ cases: target.boundedCases, seed: SEED, scope: t })
  })
}
