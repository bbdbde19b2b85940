import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { Topic } from '../../../src/base/topic.ts'
import { ENTRY_BYTES_MAX } from '../../../src/replication/replica/proposals.ts'
import { ENTRY_KIND, type Entry } from '../../../src/replication/replica/state-machine.ts'
import { RecordMachine } from '../../../src/services/log/records/record-machine.ts'
import { Metadata } from '../../../src/services/metadata/machine/metadata.ts'
import { TestCluster, type ClusterOptions } from '../../support/cluster.ts'
import { PausableKeyValue } from '../../support/memory/pausable-key-value.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import { test } from '../../support/runner/tiers.ts'

/** Makes machines throw after they have applied the record 'poison'. Returns the repair of that bug. */
function poison(t: TestContext, machine: Pick<RecordMachine, 'apply'> = RecordMachine.prototype): () => void {
  const { apply } = machine
  const mocked = t.mock.method(machine, 'apply', function (this: RecordMachine, entry: Entry) {
    const result = apply.call(this, entry)
    if (Buffer.from(entry.body).includes('poison')) throw new RangeError('A planted bug.')
    return result
  })
  return () => mocked.mock.restore()
}

async function started(t: TestContext, options?: ClusterOptions) {
  const cluster = await TestCluster.start(t, options)
  const topic = await cluster.topic('orders')
  await cluster.finish(cluster.append(1, topic, 'first'))
  return { cluster, topic, group: topic.partitions[0]!.group }
}

function reporting(cluster: TestCluster, condition: string): number[] {
  const has = (id: number) =>
    cluster
      .broker(id)
      .node.conditions.current()
      .some(({ name }) => name === condition)
  return cluster.ids.filter(has)
}

async function isStopped(cluster: TestCluster, topic: Topic): Promise<void> {
  await cluster.until(() => assert.ok(reporting(cluster, 'replicas-stopped').length >= 2))
  await cluster.pass(1_100)
  for (const id of cluster.ids) {
    const error = await cluster.refused(cluster.append(id, topic, 'more'), 'partition-stopped')
    assert.match(error.message, /^Partition orders\/0 has stopped/)
  }
}

async function restartAll(cluster: TestCluster, withoutIndex: readonly number[] = []): Promise<void> {
  for (const id of cluster.ids) await cluster.kill(id)
  for (const id of withoutIndex) cluster.putBack(id, { ...cluster.disk(id), index: new PausableKeyValue() })
  for (const id of cluster.ids) await cluster.open(id)
  await cluster.allReady()
}

test('an entry that throws stops only its partition, also after a restart, and a repaired version loses nothing @long', async (t) => {
  const { cluster, topic } = await started(t, { tuning: { unappliedBytesMax: 0 } })
  const other = await cluster.topic('other')
  const repair = poison(t)
  await cluster.refused(cluster.append(1, topic, 'poison'), 'outcome-unknown')
  await isStopped(cluster, topic)
  await restartAll(cluster, [1])
  await isStopped(cluster, topic)
  for (const id of reporting(cluster, 'replicas-stopped'))
    await cluster.refused(cluster.read(id, topic, { fromOffset: 1 }), 'partition-stopped')
  for (const id of cluster.ids) await cluster.finish(cluster.append(id, other, 'works'))
  repair()
  await restartAll(cluster)
  await cluster.finish(cluster.append(1, topic, 'last'))
  assert.deepEqual(await cluster.finish(cluster.read(cluster.leaderOf(topic), topic)), [
    'first',
    'poison',
    'last',
  ])
})

test('deleting the topic of a stopped partition frees its data and ends the condition', async (t) => {
  const { cluster, topic, group } = await started(t)
  poison(t)
  await cluster.refused(cluster.append(1, topic, 'poison'), 'outcome-unknown')
  await isStopped(cluster, topic)
  await cluster.refused(cluster.ports(1).topics.resetPartition('orders', 0, BY_OPERATOR), 'invalid-parameter')
  await cluster.finish(cluster.ports(1).topics.delete('orders', undefined, BY_OPERATOR))
  await cluster.until(() => assert.deepEqual(reporting(cluster, 'replicas-stopped'), []))
  assert.ok(cluster.brokers.every(({ node }) => node.store.wasDeleted(group)))
  await cluster.finish(cluster.append(2, await cluster.topic('orders'), 'again'))
})

test('if only the leader fails, the others elect a new one, and a restart brings it back', async (t) => {
  const { cluster, topic, group } = await started(t)
  const leader = cluster.leaderOf(topic)
  poison(t, cluster.broker(leader).partition(group)!.replica.machine)
  await cluster.refused(cluster.append(leader, topic, 'poison'), 'outcome-unknown')
  for (const id of cluster.ids) await cluster.finish(cluster.append(id, topic, `by ${id}`))
  await cluster.until(() => assert.deepEqual(reporting(cluster, 'replicas-stopped'), [leader]))
  // A change of the topic must not give the broker a new replica, which would have forgotten its promises.
  const change = { partitions: undefined, config: { maxLagMs: 5_000 } }
  await cluster.finish(cluster.ports(leader).topics.alter('orders', change, undefined, BY_OPERATOR))
  assert.equal(cluster.broker(leader).partition(group), undefined)
  await cluster.kill(leader)
  await cluster.open(leader)
  await cluster.until(() => assert.equal(cluster.broker(leader).partition(group)?.highWatermark, 5))
  await cluster.until(() =>
    assert.equal(cluster.broker(cluster.leaderOf(topic)).partition(group)!.replica.paxos.inSyncCount, 3),
  )
})

test('rows that cannot be restored stop the partition, not the start of the broker', async (t) => {
  const { cluster, topic } = await started(t)
  t.mock.method(RecordMachine.prototype, 'restore', () => assert.fail('A planted bug.'))
  await restartAll(cluster)
  await isStopped(cluster, topic)
})

test('a failure in the metadata still ends the broker', async (t) => {
  const cluster = await TestCluster.start(t, { size: 1 })
  t.mock.method(Metadata.prototype, 'apply', () => assert.fail('A planted bug.'))
  await assert.rejects(cluster.topic(), /A planted bug/)
})

test('a replica whose state a majority contradicts stops, although its log is the same @long', async (t) => {
  const { cluster, topic, group } = await started(t)
  const corrupt = (id: number, offset: number) =>
    (cluster.broker(id).partition(group)!.replica.machine as RecordMachine).transactions.addGapsBelow(offset)
  const odd = cluster.others(cluster.leaderOf(topic))[0]!
  corrupt(odd, 1)
  await cluster.until(() => assert.deepEqual(reporting(cluster, 'replicas-stopped'), [odd]), {
    withinMs: 70_000,
  })
  await cluster.until(() => assert.deepEqual(reporting(cluster, 'replicas-differ'), cluster.others(odd)))
  await cluster.finish(cluster.append(odd, topic, 'works'))
})

test('a broker whose metadata a majority contradicts stops @long', async (t) => {
  const { cluster } = await started(t)
  t.mock.method(cluster.broker(2).node.metadata, 'checksumOf', () => 1)
  await assert.rejects(cluster.pass(70_000), /Group 0 has another state/)
})

test('replicas that all differ are reported and go on @long', async (t) => {
  const { cluster, topic, group } = await started(t)
  for (const { id, node } of cluster.brokers)
    (node.registry.replica(group)!.machine as RecordMachine).transactions.addGapsBelow(id)
  await cluster.until(() => assert.deepEqual(reporting(cluster, 'replicas-differ'), cluster.ids), {
    withinMs: 70_000,
  })
  assert.deepEqual(reporting(cluster, 'replicas-stopped'), [])
  await cluster.finish(cluster.append(1, topic, 'works'))
})

test('an entry that no follower could receive is rejected before it enters the log', async (t) => {
  const { cluster, topic, group } = await started(t)
  const { replica } = cluster.broker(cluster.leaderOf(topic)).partition(group)!
  const body = Buffer.alloc(ENTRY_BYTES_MAX + 1)
  await cluster.refused(
    replica.propose({ kind: ENTRY_KIND.DATA, recordCount: 0, body, timeoutMs: 1_000 }),
    'batch-too-large',
  )
  assert.equal((await cluster.finish(cluster.append(1, topic, 'next'))).baseOffset, 1)
})
