import assert from 'node:assert/strict'
import { test } from 'node:test'

import {
  DURATION_SYNTAX,
  durationText,
  parseDuration,
  roughDurationText,
} from '../../../src/base/time/duration.ts'

test('each syntax of durations accepts only its own spellings', () => {
  const parsed = (syntax: RegExp) =>
    ['20', '500ms', '0s', '2m', '1m30s', '1.5s'].map((text) => parseDuration(text, syntax) ?? '-').join(' ')
  assert.equal(parsed(DURATION_SYNTAX.parameter), '20000 500 0 - - -')
  assert.equal(parsed(DURATION_SYNTAX.delay), '- 500 0 120000 90000 -')
  assert.equal(parsed(DURATION_SYNTAX.argument), '20000 500 0 120000 - -')
  assert.equal(parsed(DURATION_SYNTAX.lifetime), '- - - 120000 - -')
})

test('a duration is shown in the largest unit that fits twice', () => {
  const values = [0, 1_600, 90_000, 3_600_000, 172_800_000]
  assert.deepEqual(values.map(durationText), ['0 ms', '1600 ms', '90 s', '60 min', '2 days'])
  assert.deepEqual(values.map(roughDurationText), ['1 s', '2 s', '90 s', '60 min', '2 days'])
})
