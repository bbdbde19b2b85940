import { testSeeds } from '../harness/seed-tests.ts'
import { runBrokers } from './world.ts'

// A separate file, so that a second core can run these seeds.
testSeeds(runBrokers, 501, 500)
