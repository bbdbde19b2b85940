import assert from 'node:assert/strict'
import { test } from '../../support/runner/tiers.ts'
import { NO_MUTANT } from '../harness/mutant.ts'
import { testDeterminism, testSeeds } from '../harness/seed-tests.ts'
import { GROUP_FAULTS } from './faults.ts'
import { CALM } from './mutants/mutant.ts'
import { runGroups } from './run-groups.ts'
import { ADMIN_ACTIONS, STYLES } from './swarm.ts'

const SEED_COUNT = 40
const occurred = new Set<string>()

async function runAndCollect(seed: number) {
  const report = await runGroups(seed)
  for (const name of report.injected) occurred.add(name)
  return report
}

testSeeds(runAndCollect, SEED_COUNT)
testDeterminism(runGroups, 1)

test('the first seeds reach every kind of group, fault and outcome @long', async (t) => {
  const expected = [
    STYLES,
    GROUP_FAULTS.map(({ name }) => name),
    ADMIN_ACTIONS.map((action) => `administrator: ${action}`),
    [
      'crash a worker',
      'crash a member',
      'hang',
      'hang up',
      'lose a response',
      'repeat a request',
      'extend',
      'drain',
    ],
    [
      'delivery expired',
      'member expired',
      'member removed',
      'records lost',
      'dead letter',
      'duplicate output',
    ],
    [
      'selection: prefix',
      'selection: filter',
      'gap passed',
      'open record vanished',
      'leased record vanished',
    ],
    ['released', 'lease', 'unconfirmed', 'seek', 'failed', 'fenced'].map((reason) => `revoked: ${reason}`),
  ]
  const missing = () => expected.flat().filter((name) => !occurred.has(name))
  // Any change to the code changes which seeds reach a rare outcome.
  for (let seed = SEED_COUNT + 1; seed <= 200 && missing().length > 0; seed++) {
    t.diagnostic(`seed ${seed} runs for ${missing().join(', ')}`)
    await runAndCollect(seed)
  }
  assert.deepEqual(missing(), [])
})

test('healthy clients lose no lease and repeat no work while their coordinator keeps moving @long', async () => {
  const styles = ['queue', 'members', 'borrowers'] as const
  const swarm = {
    ...CALM,
    styles,
    brokerCount: 3,
    coordinatorMoveEveryMs: 700,
    mishapRate: 0,
    batchCacheBytes: 0,
  }
  const { violation, injected, statistics } = await runGroups(9, { mutant: { ...NO_MUTANT, swarm } })
  assert.equal(violation?.message, undefined)
  assert.deepEqual(
    ['revoked: lease', 'revoked: unconfirmed', 'member expired', 'delivery expired'].filter((name) =>
      injected.has(name),
    ),
    [],
  )
  assert.ok(statistics['records processed'] > 0)
  assert.equal(statistics['done twice'], 0)
})
