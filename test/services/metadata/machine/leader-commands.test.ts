import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brokerId, groupId, storeId, topicId } from '../../../../src/base/ids.ts'
import { encodeCommand, type MetadataCommand } from '../../../../src/services/metadata/machine/commands.ts'
import { NAMED_LEADERS_MAX } from '../../../../src/services/metadata/machine/commands/leader-commands.ts'
import { Metadata } from '../../../../src/services/metadata/machine/metadata.ts'
import { commandAt, createTopic, formed } from '../command-arbitrary.ts'

const A_MINUTE_INTO_2026 = Date.UTC(2026, 0, 1, 0, 1)

function withTopic() {
  const metadata = new Metadata()
  const apply = (command: MetadataCommand) => metadata.apply(commandAt(metadata.appliedSlot + 1, command))
  for (const command of [...formed(3), createTopic({ name: 'a' })]) apply(command)
  /** Returns the partition's epoch afterwards. */
  const name = (broker: number, atMs = 0, group = groupId(1)) => {
    apply({ kind: 'nameLeaders', leaders: [{ group, broker: brokerId(broker) }], atMs })
    return metadata.namedLeader(group)?.epoch
  }
  return { metadata, apply, name }
}

test('an epoch rises only with the named broker, and follows the clock only forwards', () => {
  const { name } = withTopic()
  assert.deepEqual(
    [name(1), name(1, A_MINUTE_INTO_2026), name(2), name(1, A_MINUTE_INTO_2026), name(2)],
    [1, 1, 2, 60, 61],
  )
})

test('a clock that is far ahead leaves epochs to count on', () => {
  const { name } = withTopic()
  assert.deepEqual([name(1, Date.UTC(2500, 0)), name(2, Date.UTC(2600, 0))], [2 ** 30, 2 ** 30 + 1])
})

test('a deleted topic keeps no named leader, and its successor gets a higher epoch', () => {
  const { metadata, apply, name } = withTopic()
  name(1)
  apply({ kind: 'deleteTopic', name: 'a' })
  assert.deepEqual([metadata.namedLeader(groupId(1)), name(2)], [undefined, undefined])
  apply(createTopic({ name: 'a', requestId: 'again' }))
  assert.equal(name(1, 0, groupId(2)), 2)
})

test('after a new term or a recovery, even the same broker gets a new epoch', () => {
  const { apply, name } = withTopic()
  name(1)
  apply({ kind: 'openTerm', name: 'a', topicId: topicId('t1'), term: { id: 'a'.repeat(16), starts: [0] } })
  assert.equal(name(1), 2)
  const survivor = { broker: brokerId(1), store: storeId('f'.repeat(32)), groups: [], groupCount: 0 }
  apply({ kind: 'recoverUnsafely', requestId: 'r', ...survivor, note: '', isLast: true, atMs: 0 })
  assert.equal(name(1, A_MINUTE_INTO_2026), 60)
})

test('the largest command fits the size limit', () => {
  const leader = { group: groupId(2 ** 31), broker: brokerId(65_535) }
  const leaders = Array.from({ length: NAMED_LEADERS_MAX }, () => leader)
  assert.doesNotThrow(() => encodeCommand({ kind: 'nameLeaders', leaders, atMs: A_MINUTE_INTO_2026 }))
})
