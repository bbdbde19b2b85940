import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { growthPercent, maySemiSpaceDouble } from '../../../src/cli/process/garbage-collection.ts'
import { test } from '../../support/runner/tiers.ts'

const MIB = 2 ** 20
const MODULE = new URL('../../../src/cli/process/garbage-collection.js', import.meta.url)

test('garbage is collected sooner as the heap nears half of the budget', () => {
  assert.deepEqual(
    [50, 250, 400, 900].map((used) => growthPercent(0, used, 1_000)),
    [200, 100, 20, 10],
  )
})

test('the heap grows less while full collections are rare', () => {
  assert.deepEqual(
    [50, 400].map((used) => growthPercent(60_000, used, 1_000)),
    [50, 20],
  )
})

test('the young generation grows beyond 4 MiB only while it costs time, and only to 1/32 of the budget', () => {
  const largestMib = (timeShare: number, budgetMib: number) =>
    2 * [1, 2, 4, 8, 16, 32].find((mib) => !maySemiSpaceDouble(timeShare, mib * MIB, budgetMib * MIB))!
  assert.deepEqual([largestMib(0.01, 1_024), largestMib(0.1, 1_024), largestMib(0.1, 256)], [4, 32, 8])
})

test('V8 grows the young generation of a process that is busy collecting it @long', async () => {
  const program = `
    import { setImmediate } from 'node:timers/promises'
    import { getHeapSpaceStatistics } from 'node:v8'
    import { holdYoungGeneration, paceGarbageCollection } from '${MODULE.href}'
    holdYoungGeneration()
    paceGarbageCollection(2 ** 30).started()
    const youngBytes = () => getHeapSpaceStatistics().find((each) => each.space_name === 'new_space').space_size
    for (let kept = [], turn = 0; youngBytes() < 16 * 2 ** 20; await setImmediate())
      kept[turn++ % 100] = Array.from({ length: 1_000 }, () => ({}))
    console.log('grown')`
  const args = ['--input-type=module', '--eval', program]
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 60_000 })
  assert.equal(stdout, 'grown\n')
})
