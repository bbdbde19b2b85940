import assert from 'node:assert/strict'
import { test } from 'node:test'
import { firstCaught } from '../support/first-caught.ts'
import { SKIPPED_WITH_FEW_SEEDS } from '../support/simulation/seed-tests.ts'
import { MUTANTS, NO_MUTANT, type Mutant } from './mutants/mutants.ts'
import { runSeed } from './world.ts'

/** How many seeds are searched; far beyond what each takes now, so that other seeds do no harm. */
const SEEDS_MAX = 2_000

for (const mutant of MUTANTS) {
  test(`catches ${mutant.name}: ${mutant.about}`, { skip: SKIPPED_WITH_FEW_SEEDS }, async (t) => {
    const caught = await firstCaught(mutant, runSeed, SEEDS_MAX)
    assert.ok(caught, `None of ${SEEDS_MAX} seeds catches ${mutant.name}.`)
    t.diagnostic(`seed ${caught.seed}, by the rule '${caught.rule}'`)
  })
}

test(
  'replicas agree after a quiet end though every Learn before it is lost, because brokers compare what they hold',
  { skip: SKIPPED_WITH_FEW_SEEDS },
  async () => {
    const mutant: Mutant = {
      ...NO_MUTANT,
      losesMessage: (message) => message.kind === 'learn',
      swarm: { digestEveryMs: 1_000, quietMs: 500 },
    }
    for (let seed = 1; seed <= 100; seed++) {
      const { violation } = await runSeed(seed, { mutant })
      assert.equal(violation?.message, undefined, `seed ${seed}`)
    }
  },
)

test('finds nothing in the same seeds without a mutant', { skip: SKIPPED_WITH_FEW_SEEDS }, async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const { violation } = await runSeed(seed)
    assert.equal(violation?.message, undefined)
  }
})
