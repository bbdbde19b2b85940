import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NO_MUTANT } from '../support/simulation/mutant.ts'
import {
  seedsFrom,
  SKIPPED_WITH_FEW_SEEDS,
  testDeterminism,
  testRegressionSeeds,
  testSeeds,
} from '../support/simulation/seed-tests.ts'
import { FAULTS } from './faults/faults.ts'
import { runBrokers } from './world.ts'

testDeterminism(runBrokers)
testRegressionSeeds(runBrokers, 'test/sim-brokers/seeds.txt')
testSeeds(runBrokers, 1, 500)

test(
  'the first seeds inject every kind of fault and absence, and store records',
  { skip: SKIPPED_WITH_FEW_SEEDS },
  async () => {
    const injected = new Set<string>()
    let storedCount = 0
    for (const seed of seedsFrom(1, 60)) {
      const report = await runBrokers(seed)
      for (const name of report.injected) injected.add(name)
      storedCount += report.statistics['records stored']
    }
    const absences = ['down', 'isolated', 'stalled', 'paused']
    const outcomes = ['trim', 'retention', 'repair']
    for (const name of [...FAULTS.map((fault) => fault.name), ...absences, ...outcomes])
      assert.ok(injected.has(name), `No seed injected '${name}'.`)
    assert.ok(storedCount > 600, `Only ${storedCount} records were stored.`)
  },
)

test('a broker rejoins after each kind of data loss', { skip: SKIPPED_WITH_FEW_SEEDS }, async () => {
  for (const dataLoss of ['wipe', 'truncate', 'restore'] as const) {
    const faulty = {
      ...NO_MUTANT,
      swarm: { brokerCount: 3, dataLoss, bitFlipEveryMs: Infinity, offlineCorruptionsMax: 0 },
    }
    const injected = new Set<string>()
    for (const seed of seedsFrom(1, 3)) {
      const report = await runBrokers(seed, { mutant: faulty })
      assert.equal(report.violation?.message, undefined, `seed ${seed}, ${dataLoss}`)
      for (const name of report.injected) injected.add(name)
    }
    assert.ok(injected.has(dataLoss), `No seed injected '${dataLoss}'.`)
  }
})
