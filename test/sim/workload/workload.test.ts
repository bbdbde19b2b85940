import assert from 'node:assert/strict'
import { test } from '../../support/runner/tiers.ts'
import { Meetings } from '../../workload/meetings.ts'
import { testDeterminism, testSeeds } from '../harness/seed-tests.ts'
import { simulate } from './simulate.ts'

const meetings = new Meetings()
let lastSeed = 0

async function simulateAndCount(seed: number) {
  const report = await simulate(seed)
  meetings.add(report.effects)
  lastSeed = seed
  return report
}

testSeeds(simulateAndCount, 400)
testDeterminism(simulate, 1)

test('every possible pair of features meets @long', async (t) => {
  // Any change to the code changes which seeds bring a rare pair together.
  while (lastSeed < 300 && meetings.missing.length > 0) await simulateAndCount(lastSeed + 1)
  t.diagnostic(`\n${meetings.toString()}`)
  assert.deepEqual(meetings.missing, [])
})
