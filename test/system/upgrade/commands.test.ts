import assert from 'node:assert/strict'
import { test } from 'node:test'

import {
  decodeCommand,
  encodeProposal,
  type MetadataCommand,
} from '../../../src/services/metadata/machine/commands.ts'
import { ALGORITHMS } from '../../../src/services/access/issuers.ts'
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
  assert.equal((await cluster.topic()).id, 't1')
})

test('the controller takes the requests of commit e0c1003c, and responds with the fields that it reads', async (t) => {
  const cluster = await TestCluster.start(t, { size: 1 })
  const ask = async (request: object) => {
    const response = await cluster.finish(cluster.broker(1).serve('controller', 0, request))
    const { slot, ...result } = response as { slot: unknown }
    assert.equal(typeof slot, 'number')
    return result
  }
  const topic = { name: 'a', requestId: 'r1', partitions: null, config: {} }
  const create = { kind: 'createTopic', ...topic, replicationFactor: null }
  const alter = { kind: 'alterTopic', ...topic, requestId: 'r3', partitions: 2, ifRevision: null }
  const wish = { kind: 'move-replicas', topic: 'a', topicId: 't1', partition: 0, target: [1] }
  const key = { id: 'KijqdREQEUr1', hash: 'h'.repeat(43), name: 'k', grants: [], limits: {}, createdAtMs: 1 }
  const issuer = { kind: 'certificate', name: 'corp', version: 'v1', rules: [], blocked: [] }
  for (const [request, result] of [
    [{ kind: 'position' }, {}],
    [create, { created: true, topicId: 't1' }],
    [
      { ...create, requestId: 'r2' },
      { created: false, topicId: 't1' },
    ],
    [alter, { topicId: 't1' }],
    [{ kind: 'startOperation', requestId: 'r4', wish }, { operation: 'op1' }],
    [{ kind: 'deleteTopic', name: 'a', ifRevision: null }, { topicId: 't1' }],
    [{ kind: 'finishUpgrade' }, {}],
    [{ kind: 'createKey', key }, { key: { ...key, revision: 1 } }],
    [
      { kind: 'putIssuer', issuer },
      { created: true, issuer },
    ],
  ] as const)
    assert.deepEqual(await ask(request), result)
  await assert.rejects(ask({ kind: 'renameTopic' }), { code: 'malformed-request' })
})

test('below its level, a setting is omitted if it has its default and rejected otherwise', (t) => {
  Object.assign(TOPIC_SETTINGS.closed, { level: 2 })
  t.after(() => Object.assign(TOPIC_SETTINGS.closed, { level: 1 }))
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

test('level 2 gets no command or field that brokers of commit e0c1003c would stop at', () => {
  const common = { kind: 'jwt', name: 'corp', version: 'v1', rules: [], blocked: [], algorithms: [] }
  const issuer = { ...common, issuer: 'https://corp.example', audience: 'synod' }
  const key = { id: 'A'.repeat(12), hash: 'h'.repeat(43), name: 'a', limits: {}, createdAtMs: 1 }
  const fields = [
    { audience: ['a'] },
    { algorithms: ['ES384'] },
    { audienceClaim: 'a' },
    { subjectClaim: 'a' },
    { login: { clientId: 'a' } },
  ]
  const commands = [
    { kind: 'renameCluster', name: 'a' },
    { kind: 'startOperation', requestId: 'r', startedAtMs: 1, wish: { kind: 'rebalance', steps: 1 } },
    { kind: 'abandonChange', operation: 'op1', group: 1, reverts: true },
    ...fields.map((field) => ({ kind: 'putIssuer', issuer: { ...issuer, ...field } })),
    { kind: 'createKey', key: { ...key, grants: ['read:t/ada'] } },
    { kind: 'alterKey', id: key.id, change: { grants: ['produce:t/a*'] } },
    ...[{ grants: ['read:t/{sub}'] }, { within: ['read:t/a*'] }].map((rule) => ({
      kind: 'putIssuer',
      issuer: {
        kind: 'certificate',
        name: 'ca',
        version: 'v1',
        rules: [{ claim: 'cn', ...rule }],
        blocked: [],
      },
    })),
  ] as MetadataCommand[]
  for (const command of commands) {
    assert.throws(() => encodeProposal(command, 2), { code: 'upgrade-unfinished' })
    assert.deepEqual(decodeCommand(encodeProposal(command, 3)), command)
  }
  const withAll = { kind: 'putIssuer', issuer: { ...issuer, algorithms: ALGORITHMS } } as MetadataCommand
  assert.match(
    Buffer.from(encodeProposal(withAll, 2)).toString(),
    /\["ES256","EdDSA","Ed25519","RS256","PS256"\]/,
  )
  const move = { kind: 'changeReplicas', operation: 'op1', group: 1, configuration: 1, target: [1] }
  for (const command of [move, { kind: 'putIssuer', issuer }] as MetadataCommand[]) {
    const proposed = command.kind === 'changeReplicas' ? { ...command, keepsFactor: true as const } : command
    assert.deepEqual(decodeCommand(encodeProposal(proposed, 2)), command)
  }
})

test('a batch of a newer version is never skipped', () => {
  const entry = dataAt(1, batch({}))
  entry.body[0] = 2
  assert.throws(() => new RecordMachine(DEFAULT_TOPIC_CONFIG).apply(entry), {
    name: 'IncompatibleVersionError',
  })
})
