import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tempDir } from '../../support/temp-dir.ts'
import { countOf, formatOutcomes } from '../../stress/flips/outcomes.ts'
import { KINDS } from '../../stress/flips/file-damage.ts'
import { runFlips } from '../../stress/flips/run-flips.ts'

const SEED = 11

test(
  'serves what was acknowledged after a flipped bit in each kind of file',
  { timeout: 600_000 },
  async (t) => {
    const flips = await runFlips({ folder: tempDir(t), count: KINDS.length, seed: SEED, victims: 1 })
    t.diagnostic(formatOutcomes(flips))
    const wrong = flips.filter(({ outcome }) => outcome === 'wrong').map(({ what }) => what)
    assert.deepEqual(wrong, [])
    assert.ok(flips.length - countOf(flips, 'harmless') > 0, 'Some bit was noticed.')
  },
)
