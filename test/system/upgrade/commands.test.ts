import assert from 'node:assert/strict'
import { test } from 'node:test'

import {
  decodeCommand,
  encodeProposal,
  type MetadataCommand,
} from '../../../src/services/metadata/machine/commands.ts'
import { Metadata } from '../../../src/services/metadata/machine/metadata.ts'
import { RecordMachine } from '../../../src/services/log/records/record-machine.ts'
import { DEFAULT_TOPIC_CONFIG, TOPIC_SETTINGS } from '../../../src/base/topic-settings.ts'
import { commandAt, createTopic, formed } from '../../services/metadata/command-arbitrary.ts'
import { batch, dataAt } from '../../replication/entries.ts'
import { TestCluster } from '../../support/cluster.ts'

function replay(...commands: object[]): Metadata {
  const metadata = new Metadata()
  for (const command of [...formed(3), ...commands])
    metadata.apply(commandAt(metadata.appliedSlot + 1, command as MetadataCommand))
  return metadata
}

const withConfig = (config: object) => ({ ...createTopic({ name: 'a' }), config }) as MetadataCommand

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
    renameTopic: { kind: 'renameTopic' } as unknown as MetadataCommand,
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
  await cluster.refused(controller.submit(withConfig({ colour: 'red' })), 'malformed-request')
  await cluster.refused(controller.submit(withConfig({ maxLagMs: 1 })), 'invalid-config')
  await cluster.topic()
})

test('below its level, a setting is omitted if it has its default and rejected otherwise', (t) => {
  Object.assign(TOPIC_SETTINGS.closed, { level: 2 })
  t.after(() => Object.assign(TOPIC_SETTINGS.closed, { level: undefined }))
  const commands = (closed: boolean): MetadataCommand[] => [
    createTopic({ name: 'a', config: { closed } }),
    { kind: 'alterTopic', name: 'a', requestId: 'r', config: { closed } },
  ]
  for (const command of commands(false))
    assert.doesNotMatch(Buffer.from(encodeProposal(command, 1)).toString(), /closed/)
  for (const command of commands(true)) {
    assert.throws(() => encodeProposal(command, 1), { code: 'upgrade-unfinished' })
    assert.deepEqual(decodeCommand(encodeProposal(command, 2)), command)
  }
})

test('a command is not proposed below its level', () => {
  assert.throws(() => encodeProposal({ kind: 'deleteTopic', name: 'a' }, 0), { code: 'upgrade-unfinished' })
})

test('a batch of a newer version is never skipped', () => {
  const entry = dataAt(1, batch({}))
  entry.body[0] = 3
  assert.throws(() => new RecordMachine(DEFAULT_TOPIC_CONFIG).apply(entry), {
    name: 'IncompatibleVersionError',
  })
})
