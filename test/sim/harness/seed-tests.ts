import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { IS_QUICK_TIER, test } from '../../support/runner/tiers.ts'
import type { SharedMutant } from './mutant.ts'
import type { RunOptions, RunResult } from './runner.ts'

type Simulate = (seed: number, options?: RunOptions<SharedMutant>) => Promise<RunResult>

/** The quick tier runs one seed in 400. Other runs take about a tenth, or with `all` every seed. */
const { SIM_SEEDS } = process.env

/** Mutants test the simulators and not the product. So with SIM_SEEDS=some, a run takes a tenth of them, and another tenth each day. */
export function inRotation<Mutant>(mutants: readonly Mutant[]): readonly Mutant[] {
  const day = Math.floor(Date.now() / 86_400_000)
  return SIM_SEEDS === 'some' ? mutants.filter((_, index) => (index + day) % 10 === 0) : mutants
}

export function seedsFrom(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => first + index)
}

export async function assertPasses(simulate: Simulate, seeds: readonly number[]): Promise<void> {
  const failures: string[] = []
  for (const seed of seeds) {
    const { violation } = await simulate(seed)
    if (violation !== undefined) failures.push(`seed ${seed}: ${violation.message}`)
  }
  assert.deepEqual(failures, [])
}

export function testSeeds(simulate: Simulate, count: number): void {
  const some = Math.min(count, Math.max(40, Math.ceil(count / 10)))
  const seeds = seedsFrom(1, IS_QUICK_TIER ? Math.ceil(count / 400) : SIM_SEEDS === 'all' ? count : some)
  test(`seeds 1 to ${seeds.at(-1)} violate no rule`, () => assertPasses(simulate, seeds))
}

export function testDeterminism(simulate: Simulate, seedCount = 2): void {
  test('the same seed gives the same trace, and a different seed a different one @long', async () => {
    for (const seed of seedsFrom(1, seedCount)) {
      const first = await simulate(seed)
      const second = await simulate(seed)
      const other = await simulate(seed + 1000)
      assert.equal(second.hash, first.hash, `seed ${seed}`)
      assert.equal(second.eventCount, first.eventCount)
      assert.notEqual(other.hash, first.hash)
    }
  })
}

interface SeedSearch<Violation> {
  /** Any change to the code changes which seeds catch a mutant, so this must be far above the usual need. */
  readonly seedsMax: number
  /** Runs a seed with the mutant. */
  run(seed: number): Promise<{ readonly violation?: Violation | undefined }>
  /** Whether the violation is one that the mutant should cause. */
  counts(violation: Violation): boolean
  /** Runs the same seed without the bug, which must then pass. */
  control?: SeedSearch<Violation>['run']
}

/** Fails unless some seed catches the mutant. */
export async function findCatchingSeed<Violation extends { readonly message: string }>(
  t: TestContext,
  { name, firstSeed = 1 }: Pick<SharedMutant, 'name' | 'firstSeed'>,
  search: SeedSearch<Violation>,
): Promise<void> {
  for (const seed of seedsFrom(firstSeed, search.seedsMax)) {
    const { violation } = await search.run(seed)
    if (violation === undefined || !search.counts(violation)) continue
    const other = (await search.control?.(seed))?.violation
    assert.equal(other?.message, undefined, `Seed ${seed} also fails without the bug: ${other?.message}`)
    return t.diagnostic(`seed ${seed}, ${violation.message.slice(0, 120)}`)
  }
  assert.fail(`None of ${search.seedsMax} seeds catches ${name}.`)
}

export function testMutants(simulate: Simulate, mutants: readonly SharedMutant[], seedsMax: number): void {
  for (const mutant of inRotation(mutants)) {
    test(`catches ${mutant.name}: ${mutant.about} @long`, (t) =>
      findCatchingSeed(t, mutant, {
        seedsMax,
        run: (seed) => simulate(seed, { mutant }),
        // An exception ends the run even if its rule is disabled, but then it does not count.
        counts: ({ rule }) => !mutant.ignored?.has(rule),
      }))
  }
  test('the first seeds pass after the mutants are removed @long', () =>
    assertPasses(simulate, seedsFrom(1, 3)))
}
