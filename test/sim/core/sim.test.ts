import { testDeterminism, testRegressionSeeds, testSeeds } from '../harness/seed-tests.ts'
import { runSeed } from './world.ts'

testDeterminism(runSeed)
testRegressionSeeds(runSeed, 'test/sim/core/seeds.txt')
testSeeds(runSeed, 2_000)
