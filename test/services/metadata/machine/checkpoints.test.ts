import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { Metadata } from '../../../../src/services/metadata/machine/metadata.ts'
import { TestCluster } from '../../../support/cluster.ts'
import { emptyDisk } from '../../../support/test-broker.ts'
import { test } from '../../../support/runner/tiers.ts'

/** While broker 3 is cut off, 'orders' is deleted and created again, and the others trim these commands. */
async function missTrim(t: TestContext) {
  const cluster = await TestCluster.start(t, { config: { overrides: { checkpointEntries: 2 } } })
  const old = await cluster.topic()
  cluster.isolate(3)
  await cluster.pass(3_000)
  const { directory } = cluster.services(1)
  await cluster.finish(directory.delete('orders', undefined))
  const { topic } = await cluster.finish(
    directory.create('orders', { partitions: 1, replicationFactor: 3, config: {} }),
  )
  const groupOf = (id: number) => cluster.broker(id).control.group
  const createdAt = groupOf(1).replica.appliedSlot
  await cluster.finish(cluster.append(1, topic, 'kept'))
  for (let maxLagSlots = 1; maxLagSlots <= 8; maxLagSlots++)
    await cluster.finish(
      directory.alter('orders', { config: { maxLagSlots }, partitions: undefined }, undefined),
    )
  assert.ok(groupOf(1).replica.paxos.logStart.slot > createdAt)
  cluster.network.healAll()

  /** Proves that broker 3 votes in the new topic and in the metadata group. */
  const checkVotes = async () => {
    await cluster.allReady()
    await cluster.pass(8_000)
    assert.deepEqual([...groupOf(3).metadata.allRows()], [...groupOf(1).metadata.allRows()])
    assert.equal(cluster.broker(3).partition(old.partitions[0]!.group), undefined)
    await cluster.stop(1)
    await cluster.finish(cluster.append(3, topic, 'new'))
    await cluster.pass(500)
    assert.deepEqual(await cluster.finish(cluster.read(3, topic)), ['kept', 'new'])
    await cluster.finish(cluster.services(3).directory.delete('orders', undefined))
  }
  return { cluster, caughtUp: () => cluster.finish(groupOf(3).reached(createdAt, 10_000)), checkVotes }
}

test('a reset wakes waiters, frees deleted topics and hosts new ones @long', async (t) => {
  const { caughtUp, checkVotes } = await missTrim(t)
  await caughtUp()
  await checkVotes()
})

test('a broker that stored a checkpoint, but neither its index nor the new replicas, creates them at its start @long', async (t) => {
  const { cluster, caughtUp, checkVotes } = await missTrim(t)
  const { hosting } = cluster.broker(3).node
  t.mock.method(hosting, 'altered', () => {})
  t.mock.method(Metadata.prototype, 'takeResetEvents', () => [], { times: 1 })
  await caughtUp()
  await cluster.pass(500)
  await cluster.kill(3)
  cluster.putBack(3, { ...cluster.disk(3), index: emptyDisk().index })
  await cluster.open(3)
  await checkVotes()
})

test('a lost store is replaced after a trim @long', async (t) => {
  const { cluster, checkVotes } = await missTrim(t)
  await cluster.kill(3)
  cluster.wipe(3)
  await cluster.open(3)
  await checkVotes()
})
