import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkOutputs } from '../../stress/chaos/groups/outputs.ts'

test('finds missing, repeated and unknown outputs', () => {
  const jobs = [0, 1].map((offset) => ({ partition: 2, offset }))
  assert.deepEqual(checkOutputs(jobs, ['2@1', '2@0']), [])
  assert.deepEqual(checkOutputs(jobs, ['2@1', '2@1', '0@0']), [
    '1 missing, such as 2@0.',
    '1 repeated, such as 2@1.',
    '1 unknown, such as 0@0.',
  ])
})
