import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tempDir } from '../../support/temp-dir.ts'
import { recoveryRound } from '../recovery-round.ts'

test('the manual recovers three brokers that lose two disks under load', async (t) => {
  const { shown } = await recoveryRound(tempDir(t), 3)
  assert.match(shown, /^the metadata .* the latest changes of topics and API keys$/m)
  assert.match(shown, /^_synod\.groups\/3 .* the latest changes of consumer groups$/m)
})

test('the manual recovers five brokers that lose two disks under load', async (t) => {
  const { shown } = await recoveryRound(tempDir(t), 5)
  assert.doesNotMatch(shown, /the metadata/)
  assert.match(shown, /lose nothing: [1-9]/)
})
