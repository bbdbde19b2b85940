import { test } from 'node:test'
import { NO_MUTANT } from '../harness/mutant.ts'
import { assertPasses, seedsFrom, testMutants } from '../harness/seed-tests.ts'
import type { Mutant } from './mutants/mutant.ts'
import { MUTANTS } from './mutants/mutants.ts'
import { runSeed } from './world.ts'

testMutants(runSeed, MUTANTS, 2_000)

test('consistency checks update idle replicas that missed every Learn', () => {
  const mutant: Mutant = {
    ...NO_MUTANT,
    losesMessage: (message) => message.kind === 'learn',
    swarm: { digestEveryMs: 1_000, quietMs: 500 },
  }
  return assertPasses((seed) => runSeed(seed, { mutant }), seedsFrom(1, 100))
})
