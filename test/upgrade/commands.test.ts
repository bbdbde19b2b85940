import assert from 'node:assert/strict'
import { test } from 'node:test'

import type { Command } from '../../src/controller/metadata/commands.ts'
import { Metadata } from '../../src/controller/metadata/metadata.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../src/types/topic-settings.ts'
import { commandAt, createTopic, formed } from '../controller/command-arbitrary.ts'
import { TestCluster } from '../support/cluster.ts'

function replay(...commands: object[]): Metadata {
  const metadata = new Metadata()
  for (const command of [...formed(3), ...commands])
    metadata.apply(commandAt(metadata.appliedSlot + 1, command as Command))
  return metadata
}

const withConfig = (config: object) => ({ ...createTopic({ name: 'a' }), config }) as Command

test('a command from before a setting existed gets its default, so later topics keep their ids', () => {
  const metadata = replay(
    withConfig({ ...DEFAULT_TOPIC_CONFIG, onFull: undefined }),
    createTopic({ name: 'b' }),
  )
  assert.deepEqual(metadata.topic('a')?.config, DEFAULT_TOPIC_CONFIG)
  assert.deepEqual([metadata.topic('a')?.id, metadata.topic('b')?.id], ['t1', 't2'])
})

test('a command of a newer version is never skipped', () => {
  const newer = {
    renameTopic: { kind: 'renameTopic' } as unknown as Command,
    'createTopic.config.colour': withConfig({ colour: 'red' }),
    'createTopic.config.cleanup': withConfig({ cleanup: 'shred' }),
  }
  const metadata = replay()
  const { appliedSlot } = metadata
  for (const [unknown, command] of Object.entries(newer))
    assert.throws(() => metadata.apply(commandAt(appliedSlot + 1, command)), {
      name: 'IncompatibleVersionError',
      message: new RegExp(`'${unknown}'`),
    })
  assert.equal(metadata.appliedSlot, appliedSlot)
})

test('the controller does not propose a command that it could not apply', async (t) => {
  const cluster = await TestCluster.start(t)
  const controller = cluster.brokers.map(({ control }) => control.group).find((group) => group.isController)!
  await cluster.refused(controller.submit(withConfig({ colour: 'red' }), 1_000), 'malformed-request')
  assert.equal((await cluster.topic()).id, 't1')
})
