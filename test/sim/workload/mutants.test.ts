import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seedsFrom } from '../harness/seed-tests.ts'
import { MUTANTS } from './mutants/mutants.ts'
import { simulate } from './simulate.ts'

/** Most mutants need one or two seeds, but any change to the code changes which. */
const SEEDS_MAX = 200

for (const { install, ...withoutBug } of MUTANTS)
  test(`catches ${withoutBug.name}: ${withoutBug.about}`, async (t) => {
    for (const seed of seedsFrom(withoutBug.firstSeed ?? 1, SEEDS_MAX)) {
      const { violation } = await simulate(seed, { mutant: { ...withoutBug, install: install! } })
      if (violation === undefined || withoutBug.symptom?.test(violation.message) === false) continue
      const control = await simulate(seed, { mutant: withoutBug })
      assert.equal(control.violation?.message, undefined, `Seed ${seed} also fails without the bug.`)
      return t.diagnostic(`seed ${seed}, ${violation.message.slice(0, 120)}`)
    }
    assert.fail(`None of ${SEEDS_MAX} seeds catches it.`)
  })
