import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { IncompatibleVersionError } from '../../../../src/base/feature-level.ts'
import { InvariantError } from '../../../../src/base/invariant.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../../../src/base/topic-settings.ts'
import { PARTITIONS_PER_TOPIC_MAX } from '../../../../src/base/topic.ts'
import {
  COMMAND_BYTES_MAX,
  decodeCommand,
  encodeCommand,
} from '../../../../src/services/metadata/machine/commands.ts'
import { commandArbitrary, createTopic } from '../command-arbitrary.ts'

const decode = (value: unknown) =>
  decodeCommand(Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)))

test('a command comes back as it was encoded', () => {
  fc.assert(
    fc.property(commandArbitrary, (command) => {
      assert.deepEqual(decodeCommand(encodeCommand(command)), JSON.parse(JSON.stringify(command)))
    }),
  )
})

test('a command that this version cannot read stops the broker', () => {
  const good = createTopic({ name: 'a' })
  assert.ok(decode(good))
  const wrong: unknown[] = [
    { ...good, config: { maxLagSlots: 1_000_001 } },
    { kind: 'alterTopic', name: 'a', requestId: 'r', config: { maxLagMs: 1 } },
    { kind: 'dropEverything' },
    { kind: 'cancelOperation', operation: 'x', atMs: 0 },
    { ...good, extra: 1 },
    { ...good, name: '../a' },
    { ...good, partitions: [] },
    { ...good, partitions: [[0]] },
    { ...good, partitions: [[1, 2, 3, 4, 5, 6, 7, 8]] },
    { ...good, config: { ...DEFAULT_TOPIC_CONFIG, closed: 'no' } },
    { kind: 'formCluster', clusterId: '' },
    '{"kind":"deleteTopic","name":"a","__proto__":{"ifRevision":1}}',
  ]
  for (const value of wrong)
    assert.throws(() => decode(value), IncompatibleVersionError, JSON.stringify(value))
})

test('a body that is not a command in any version is skipped', () => {
  for (const value of ['', '{', 'null', []]) assert.equal(decode(value), undefined)
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      assert.equal(decodeCommand(bytes), undefined)
    }),
  )
})

test('a command is bounded in bytes and partitions', () => {
  const replicas = [65_535, 65_534, 65_533, 65_532, 65_531, 65_530, 65_529]
  const partitions = Array.from({ length: PARTITIONS_PER_TOPIC_MAX }, () => replicas)
  const largest = createTopic({ name: 'x'.repeat(249), partitions, requestId: 'r' })
  assert.ok(decodeCommand(encodeCommand(largest)))
  assert.throws(
    () => decode(createTopic({ name: 'a', partitions: [...partitions, replicas] })),
    IncompatibleVersionError,
  )
  const padded = Buffer.concat([
    encodeCommand(createTopic({ name: 'a' })),
    Buffer.alloc(COMMAND_BYTES_MAX, ' '),
  ])
  assert.throws(() => decodeCommand(padded), IncompatibleVersionError)
  assert.throws(
    () => encodeCommand({ kind: 'formCluster', clusterId: 'x'.repeat(COMMAND_BYTES_MAX) }),
    InvariantError,
  )
})
