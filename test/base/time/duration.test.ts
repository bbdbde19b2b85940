import assert from 'node:assert/strict'
import { test } from 'node:test'

import { durationText, parseDuration, roughDurationText } from '../../../src/base/time/duration.ts'

test('a duration needs its unit, unless it is 0', () => {
  assert.deepEqual(
    ['0', '500ms', '2m', '1m30s', '1d'].map(parseDuration),
    [0, 500, 120_000, 90_000, 86_400_000],
  )
  for (const text of ['', '20', '1.5s', '-1s', '1h30', '1 h'])
    assert.equal(parseDuration(text), undefined, text)
})

test('a duration is shown in the largest unit that fits twice', () => {
  const values = [0, 1_600, 90_000, 3_600_000, 172_800_000]
  assert.deepEqual(values.map(durationText), ['0 ms', '1600 ms', '90 s', '60 min', '2 days'])
  assert.deepEqual(values.map(roughDurationText), ['1 s', '2 s', '90 s', '60 min', '2 days'])
})
