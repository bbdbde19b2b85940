import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Level } from 'level'
import { damageRegion, REGION_DAMAGES, regionsIn } from '../../stress/flips/regions.ts'
import { Random } from '../../support/random.ts'
import { tempDir } from '../../support/temp-dir.ts'

test('finds the regions of the files that LevelDB writes, and damages only the chosen one', async (t) => {
  const folder = tempDir(t)
  for (const value of ['in a table', 'in the log']) {
    const database = new Level(join(folder, 'journal'), { compression: false })
    await database.put('large', '.'.repeat(40_000))
    await database.put('small', value)
    await database.close()
  }
  const regions = regionsIn(folder)
  const bytesOf = (ending: string, name: string): Buffer => {
    const { file, from, below } = regions.find((each) => each.file.endsWith(ending) && each.name === name)!
    return readFileSync(join(folder, file)).subarray(from, below)
  }
  const last = bytesOf('.log', 'data of the last record')
  assert.match(String(last), /in the log$/)
  assert.equal(bytesOf('.log', 'length of the last record').readUInt16LE(), last.length)
  assert.match(String(bytesOf('.ldb', 'data blocks')), /in a table/)
  assert.match(String(bytesOf('.ldb', 'metaindex')), /filter/)
  for (const region of regions)
    for (const damage of REGION_DAMAGES) {
      const before = readFileSync(join(folder, region.file))
      const what = damageRegion(folder, region, damage, new Random(1))
      const after = readFileSync(join(folder, region.file))
      assert.ok(!after.equals(before), what)
      assert.ok(
        after.fill(0, region.from, region.below).equals(before.fill(0, region.from, region.below)),
        what,
      )
    }
})
