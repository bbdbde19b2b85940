import { testDeterminism, testRegressionSeeds, testSeeds } from '../support/simulation/seed-tests.ts'
import { runSeed } from './world.ts'

testDeterminism(runSeed)
testRegressionSeeds(runSeed, 'test/sim/seeds.txt')
testSeeds(runSeed, 1, 2_000)
