import assert from 'node:assert/strict'
import { test } from 'node:test'
import { firstCaught } from '../support/first-caught.ts'
import { SKIPPED_WITH_FEW_SEEDS } from '../support/simulation/seed-tests.ts'
import { MUTANTS } from './mutants/mutants.ts'
import { runBrokers } from './world.ts'

/** How many seeds are searched; far beyond what each takes now, so that other seeds do no harm. */
const SEEDS_MAX = 500

for (const mutant of MUTANTS) {
  test(
    `whole brokers catch ${mutant.name}: ${mutant.about}`,
    { skip: SKIPPED_WITH_FEW_SEEDS, timeout: 300_000 },
    async (t) => {
      const caught = await firstCaught(mutant, runBrokers, SEEDS_MAX)
      assert.ok(caught, `None of ${SEEDS_MAX} seeds catches ${mutant.name}.`)
      t.diagnostic(`seed ${caught.seed}, by the rule '${caught.rule}'`)
    },
  )
}

test(
  'whole brokers find nothing in the same seeds when the mutants are gone',
  { skip: SKIPPED_WITH_FEW_SEEDS },
  async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const { violation } = await runBrokers(seed)
      assert.equal(violation?.message, undefined)
    }
  },
)
