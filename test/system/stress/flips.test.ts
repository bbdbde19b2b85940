import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tempDir } from '../../support/temp-dir.ts'
import { countOf, formatOutcomes } from '../../stress/flips/outcomes.ts'
import { KINDS } from '../../stress/flips/file-damage.ts'
import { runFlips } from '../../stress/flips/run-flips.ts'

const SEED = 11

/** Flips each kind of file once, then some on two brokers at once. `npm run stress -- flips` runs any number of flips. */
for (const [victims, count] of [
  [1, KINDS.length],
  [2, 6],
] as const) {
  test(
    `serves what was acknowledged after each of ${count} flipped bits in the files of ${victims} of ${victims * 2 + 1} brokers`,
    { timeout: 600_000 },
    async (t) => {
      const flips = await runFlips({ folder: tempDir(t), count, seed: SEED, victims })
      t.diagnostic(formatOutcomes(flips))
      const wrong = flips.filter(({ outcome }) => outcome === 'wrong').map(({ what }) => what)
      assert.deepEqual(wrong, [])
      assert.ok(flips.length - countOf(flips, 'harmless') > 0, 'Some bit was noticed.')
    },
  )
}
