import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hasMajority } from '../../../../src/services/metadata/operations/operation-steps.ts'
import { brokerId } from '../../../../src/base/ids.ts'
import { createTopic, formedMetadata } from '../command-arbitrary.ts'

test('a broker on a new store does not count towards the majority', () => {
  const { metadata, run } = formedMetadata()
  run(createTopic({ name: 'a' }))
  const placement = metadata.topic('a')!.partitions[0]!
  const hasItWithout = (...dead: readonly number[]) =>
    hasMajority(placement, metadata, (broker) => !dead.includes(broker))
  assert.deepEqual([hasItWithout(), hasItWithout(1), hasItWithout(1, 2)], [true, true, false])
  run({ kind: 'replaceStore', broker: brokerId(3), store: 'f'.repeat(32) })
  assert.deepEqual([hasItWithout(), hasItWithout(1)], [true, false])
})
