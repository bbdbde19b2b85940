// SEEDS=5000 runs more seeds.
import assert, { AssertionError } from 'node:assert/strict'
import { Random } from '../../../support/random.ts'
import { LIMIT_MUTANTS, MUTANTS } from './mutants.ts'
import { OrderedScenario } from './ordered-scenario.ts'
import { QueueScenario } from './queue-scenario.ts'
import { LEASE_MS, TestShard } from './test-shard.ts'
import { test } from '../../../support/runner/tiers.ts'

const SEEDS = Number(process.env['SEEDS'] ?? 25)
const STEPS = 300

/** The groups share a shard, and so its serial numbers and its deadlines. */
function runSeed(seed: number, hasLimits: boolean): void {
  const random = new Random(seed)
  const shard = new TestShard(() =>
    random.chance(0.08) ? random.pick(['index', 'checkpoint'] as const) : undefined,
  )
  const scenarios = hasLimits
    ? [new QueueScenario(random, shard, true)]
    : [QueueScenario, OrderedScenario, random.pick([QueueScenario, OrderedScenario])].map(
        (Scenario) => new Scenario(random, shard),
      )
  for (let step = 0; step < STEPS; step++) {
    const chosen = random.pick(scenarios)
    chosen.step()
    chosen.check()
    if (!random.chance(0.1)) continue
    shard.advance(random.pick([1_000, LEASE_MS / 3, LEASE_MS]))
    for (const scenario of scenarios) {
      scenario.timePassed()
      scenario.check()
    }
  }
}

function firstFailure(hasLimits: boolean): Error | undefined {
  for (let seed = 1; seed <= SEEDS; seed++) {
    try {
      runSeed(seed, hasLimits)
    } catch (cause) {
      return new Error(`Seed ${seed} failed.`, { cause })
    }
  }
  return undefined
}

test('the machine agrees with naive rules, and with a replica that restarts at random entries @long', () => {
  const failure = firstFailure(false) ?? firstFailure(true)
  if (failure !== undefined) throw failure
})

for (const [bug, install] of Object.entries({ ...MUTANTS, ...LIMIT_MUTANTS }))
  test(`the scenarios detect that ${bug} @long`, (t) => {
    t.after(install())
    const cause = firstFailure(bug in LIMIT_MUTANTS)?.cause
    assert.ok(cause instanceof AssertionError, `Expected a failed check, but got ${String(cause)}.`)
  })
