import { testDeterminism, testSeeds } from '../harness/seed-tests.ts'
import { runSeed } from './world.ts'

testDeterminism(runSeed)
testSeeds(runSeed, 2_000)
