import assert from 'node:assert/strict'
import { test } from 'node:test'
import { GROUP_RULES } from '../harness/judge.ts'
import { NO_MUTANT } from '../harness/mutant.ts'
import { findCatchingSeed, inRotation } from '../harness/seed-tests.ts'
import { GAP_MUTANTS } from './mutants/gap-mutants.ts'
import { HOST_MUTANTS } from './mutants/host-mutants.ts'
import { MACHINE_MUTANTS } from './mutants/machine-mutants.ts'
import { runGroups } from './run-groups.ts'

const MUTANTS = [...HOST_MUTANTS, ...MACHINE_MUTANTS, ...GAP_MUTANTS]

test('each guarantee has a mutant', () => {
  assert.deepEqual(
    GROUP_RULES.filter((rule) => !MUTANTS.some((mutant) => mutant.rule === rule)),
    [],
  )
})

for (const mutant of inRotation(MUTANTS))
  test(`${mutant.rule} catches ${mutant.name}: ${mutant.about}`, (t) =>
    findCatchingSeed(t, mutant, {
      seedsMax: 200,
      run: (seed) => runGroups(seed, { mutant }),
      counts: ({ rule }) => rule === mutant.rule,
      control: (seed) => runGroups(seed, { mutant: { ...NO_MUTANT, swarm: mutant.swarm } }),
    }))
