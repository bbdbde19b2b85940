import assert from 'node:assert/strict'
import { test } from '../../support/runner/tiers.ts'
import { NO_MUTANT } from '../harness/mutant.ts'
import { assertPasses, seedsFrom, testDeterminism, testSeeds } from '../harness/seed-tests.ts'
import { FAULTS } from './faults/faults.ts'
import { LOST_MAJORITY } from './mutants/operation-mutants.ts'
import { DAMAGING_LOG } from './mutants/damage-mutants.ts'
import { runBrokers } from './world.ts'

testDeterminism(runBrokers)

const FIRST_SEEDS = 60
const injected = new Set<string>()
let storedCount = 0

async function runAndCollect(seed: number) {
  const report = await runBrokers(seed)
  if (seed > FIRST_SEEDS) return report
  for (const name of report.injected) injected.add(name)
  storedCount += report.statistics['records stored']
  return report
}

testSeeds(runAndCollect, 1_000)

test('the first seeds inject every kind of fault and absence, and store records @long', () => {
  const absences = ['down', 'isolated', 'stalled', 'paused', 'links']
  const outcomes = ['trim', 'retention', 'repair']
  for (const name of [...FAULTS.map((fault) => fault.name), ...absences, ...outcomes])
    assert.ok(injected.has(name), `No seed injected '${name}'.`)
  assert.ok(storedCount > 600, `Only ${storedCount} records were stored.`)
})

test('a broker rejoins after each kind of data loss @long', async () => {
  for (const dataLoss of ['wipe', 'truncate', 'restore'] as const) {
    const faulty = {
      ...NO_MUTANT,
      swarm: { brokerCount: 3, dataLoss, bitFlipEveryMs: Infinity, offlineCorruptionsMax: 0 },
    }
    // Not every seed gets as far as a loss, and which ones do changes with any timing in the broker.
    let losses = 0
    for (const seed of seedsFrom(1, 20)) {
      const report = await runBrokers(seed, { mutant: faulty })
      assert.equal(report.violation?.message, undefined, `seed ${seed}, ${dataLoss}`)
      if ([...report.injected].includes(dataLoss) && ++losses === 2) break
    }
    assert.equal(losses, 2, `Too few seeds injected '${dataLoss}'.`)
  }
})

test('a cluster is whole again after a lost majority, however the lost brokers return @long', async () => {
  for (const lostMajority of ['empty-before', 'empty-after', 'with-old-disks'] as const) {
    const swarm = { ...LOST_MAJORITY, lostMajority, firstHeartbeatMs: 3_000 }
    const { violation, injected: faults } = await runBrokers(1, { mutant: { ...NO_MUTANT, swarm } })
    assert.equal(violation?.message, undefined, lostMajority)
    assert.ok(faults.has('recovery'), lostMajority)
  }
})

test('a power cut that leaves a damaged log violates no rule @long', () => {
  const mutant = (seed: number) => ({
    ...NO_MUTANT,
    swarm: {
      ...DAMAGING_LOG,
      brokerCount: seed % 4 === 0 ? 5 : 3,
      joinerCount: seed % 3 === 0 ? 1 : 0,
      operateEveryMs: 500,
    },
  })
  return assertPasses((seed) => runBrokers(seed, { mutant: mutant(seed) }), seedsFrom(1, 12))
})
