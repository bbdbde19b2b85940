import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Metadata } from '../../../src/controller/metadata/metadata.ts'
import { hasMajority } from '../../../src/controller/operations/operation-steps.ts'
import { brokerId } from '../../../src/types/ids.ts'
import { commandAt, createTopic, formed } from '../command-arbitrary.ts'

test('a broker on a new store does not count towards the majority', () => {
  const metadata = new Metadata()
  const commands = [...formed(3), createTopic({ name: 'a', partitions: [[1, 2, 3]] })]
  for (const [place, command] of commands.entries()) metadata.apply(commandAt(place + 1, command))
  const placement = metadata.topic('a')!.partitions[0]!
  const hasItWithout = (...dead: readonly number[]) =>
    hasMajority(placement, metadata, (broker) => !dead.includes(broker))
  assert.deepEqual([hasItWithout(), hasItWithout(1), hasItWithout(1, 2)], [true, true, false])
  const wiped = { kind: 'replaceStore', broker: brokerId(3), store: 'f'.repeat(32) } as const
  metadata.apply(commandAt(commands.length + 1, wiped))
  assert.deepEqual([hasItWithout(), hasItWithout(1)], [true, false])
})
