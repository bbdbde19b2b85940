import assert from 'node:assert/strict'
import { test } from 'node:test'
import { GROUP_RULES } from '../harness/judge.ts'
import { NO_MUTANT } from '../harness/mutant.ts'
import { seedsFrom } from '../harness/seed-tests.ts'
import { GAP_MUTANTS } from './mutants/gap-mutants.ts'
import { HOST_MUTANTS } from './mutants/host-mutants.ts'
import { MACHINE_MUTANTS } from './mutants/machine-mutants.ts'
import { runGroups } from './run-groups.ts'

/** Most mutants need one or two seeds, but any change to the code changes which. */
const SEEDS_MAX = 200
const MUTANTS = [...HOST_MUTANTS, ...MACHINE_MUTANTS, ...GAP_MUTANTS]

test('each guarantee has a mutant', () => {
  assert.deepEqual(
    GROUP_RULES.filter((rule) => !MUTANTS.some((mutant) => mutant.rule === rule)),
    [],
  )
})

for (const mutant of MUTANTS)
  test(`${mutant.rule} catches ${mutant.name}: ${mutant.about}`, async (t) => {
    for (const seed of seedsFrom(mutant.firstSeed ?? 1, SEEDS_MAX)) {
      const { violation } = await runGroups(seed, { mutant })
      if (violation?.rule !== mutant.rule) continue
      const control = await runGroups(seed, { mutant: { ...NO_MUTANT, swarm: mutant.swarm } })
      assert.equal(
        control.violation?.message,
        undefined,
        `Seed ${seed} also fails without the mutant: ${control.violation?.message}`,
      )
      return t.diagnostic(`seed ${seed}`)
    }
    assert.fail(`None of ${SEEDS_MAX} seeds catches ${mutant.name}.`)
  })
