import assert from 'node:assert/strict'
import { test } from 'node:test'
import { GROUP_ID_MAX, topicId } from '../../../../src/base/ids.ts'
import { InvariantError } from '../../../../src/base/invariant.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../../../src/base/topic-settings.ts'
import type { Row } from '../../../../src/replication/replica/state-machine.ts'
import { Tables } from '../../../../src/services/metadata/machine/tables/tables.ts'
import type { TopicEntry } from '../../../../src/services/metadata/machine/tables/topic-table.ts'
import { member, placedOn, restoreFrom } from '../command-arbitrary.ts'

const entry: TopicEntry = {
  topic: {
    id: topicId('t7'),
    name: 'orders',
    config: { ...DEFAULT_TOPIC_CONFIG, retentionMs: 5_000, minInSync: 2 },
    partitions: [placedOn(0, GROUP_ID_MAX, 65_535, 1)],
    createdAtMs: 2 ** 50,
    revision: 3,
  },
  createdBy: 'r1',
  alteredBy: undefined,
}

const takeRows = (tables: Tables) => tables.stored.takeRows()

/** New tables with the rows that changed in these. */
function reread(tables: Tables): Tables {
  const rows = takeRows(tables)
  const restored = new Tables()
  restored.stored.restore(rows)
  return restored
}

test('each kind of row comes back as it was encoded', () => {
  const tables = new Tables()
  const cluster = { ...tables.cluster, clusterId: 'c', nextGroup: 2 ** 32 }
  const broker = member(65_535, 'draining')
  const former = { number: 2 ** 40, requestId: 'r', topicId: topicId('t1'), created: true }
  tables.cluster = cluster
  tables.members.put(broker)
  tables.formerRequests.put(former)
  const restored = reread(tables)
  assert.deepEqual(
    [restored.cluster, restored.members.all(), restored.formerRequests.find('r')],
    [cluster, [broker], former],
  )
  for (const each of [entry, { ...entry, alteredBy: 'r2' }]) {
    tables.topics.put(each)
    assert.deepEqual(reread(tables).topics.get('orders'), each)
  }
})

test('keys are those that were written to disk, and a checkpoint has them in order', () => {
  const tables = new Tables()
  for (const id of [258, 10, 2]) tables.members.put(member(id))
  tables.formerRequests.put({ number: 258, requestId: 'r', topicId: topicId('t1'), created: true })
  tables.topics.put({ ...entry, topic: { ...entry.topic, name: 'ab' } })
  const hex = ({ key }: Row) => Buffer.from(key).toString('hex')
  assert.deepEqual(takeRows(tables).map(hex), ['020102', '02000a', '020002', '05000000000102', '036162'])
  assert.deepEqual(Array.from(tables.members.allRows(), hex), ['020002', '02000a', '020102'])
  tables.topics.delete('ab')
  assert.deepEqual(takeRows(tables), [{ key: Buffer.from('036162', 'hex'), value: undefined }])
})

test('a setting that an older version did not know is filled in', () => {
  const { maxLagSlots: _, ...older } = entry.topic.config
  const tables = new Tables()
  tables.topics.put({ ...entry, topic: { ...entry.topic, config: older as typeof entry.topic.config } })
  assert.deepEqual(reread(tables).topics.get('orders'), entry)
})

test('a row with another tag or without a value is a bug', () => {
  assert.throws(() => restoreFrom([{ key: Buffer.of(99), value: Buffer.from('{}') }]), InvariantError)
  assert.throws(() => restoreFrom([{ key: Buffer.of(3, 97), value: undefined }]), InvariantError)
})
