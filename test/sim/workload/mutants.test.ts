import { test } from 'node:test'
import { findCatchingSeed, inRotation } from '../harness/seed-tests.ts'
import { MUTANTS } from './mutants/mutants.ts'
import { simulate } from './simulate.ts'

for (const { install, ...withoutBug } of inRotation(MUTANTS))
  test(`catches ${withoutBug.name}: ${withoutBug.about}`, (t) =>
    findCatchingSeed(t, withoutBug, {
      seedsMax: 200,
      run: (seed) => simulate(seed, { mutant: { ...withoutBug, install: install! } }),
      counts: ({ message }) => withoutBug.symptom?.test(message) ?? true,
      control: (seed) => simulate(seed, { mutant: withoutBug }),
    }))
