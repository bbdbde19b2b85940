// A replica that holds only the beginning of a log must not present it as the whole log.
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'

import { brokerId } from '../../../src/base/ids.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import type { TestCluster } from '../../support/cluster.ts'
import { highWatermark, withTopic } from '../../replication/with-topic.ts'
import { test } from '../../support/runner/tiers.ts'

const COUNT = 200
const LATEST = { kind: 'latest' } as const
const PAGE = { partition: 0, recordsMax: 1, bytesMax: 1, waitMs: 0, signal: undefined }
const WHOLE = { partition: undefined, fromMs: undefined, toMs: undefined, bucketsMax: 10 }

/** Without reads of their journals, the other brokers cannot send old entries. */
function holdBack(cluster: TestCluster, copier: number): void {
  for (const other of cluster.others(copier)) cluster.disk(other).journal.pauseReads()
}

async function learner(t: TestContext) {
  const { cluster, topic, leader } = await withTopic(t, { size: 4 })
  const { replicas } = topic.partitions[0]!
  const copier = cluster.others(...replicas.map(Number))[0]!
  for (let count = 0; count < COUNT; count++) await cluster.finish(cluster.append(leader, topic, 'x'))
  await cluster.pass(2_000)
  holdBack(cluster, copier)
  const { operations } = cluster.broker(leader).composition.ports
  await cluster.finish(operations.moveReplicas(topic, 0, [...replicas, brokerId(copier)], BY_OPERATOR))
  await cluster.until(() => assert.equal(highWatermark(cluster, copier, topic), 0))
  return { cluster, topic, copier }
}

async function restartedVoter(t: TestContext) {
  const { cluster, topic, leader, follower: copier } = await withTopic(t)
  await cluster.finish(cluster.append(leader, topic, 'x'))
  await cluster.until(() => assert.equal(highWatermark(cluster, copier, topic), 1))
  await cluster.stop(copier)
  for (let count = 1; count < COUNT; count++) await cluster.finish(cluster.append(leader, topic, 'x'))
  await cluster.pass(2_000)
  holdBack(cluster, copier)
  await cluster.open(copier)
  await cluster.allReady()
  return { cluster, topic, copier }
}

for (const [name, scene] of Object.entries({ 'a learner': learner, 'a restarted voter': restartedVoter })) {
  test(`${name} that is still copying gets positions and sizes from the leader @long`, async (t) => {
    const { cluster, topic, copier } = await scene(t)
    const [{ log }, { statistics }] = [cluster.services(copier), cluster.ports(copier)]
    assert.equal(await cluster.finish(log.resolve(topic, 0, LATEST)), COUNT)
    assert.equal(await cluster.finish(log.resolve(topic, 0, { kind: 'last', count: 5 })), COUNT - 5)
    assert.equal(await cluster.finish(log.resolve(topic, 0, { kind: 'time', timeMs: 2 ** 50 })), COUNT)
    assert.equal((await cluster.finish(statistics.topics([topic])))[0]!.records, COUNT)
    assert.ok(highWatermark(cluster, copier, topic)! < COUNT)
  })

  test(`${name} that is cut off while copying does not say where the log ends @long`, async (t) => {
    const { cluster, topic, copier } = await scene(t)
    const [{ log }, { statistics }] = [cluster.services(copier), cluster.ports(copier)]
    cluster.isolate(copier)
    await cluster.pass(5_000)
    await cluster.refused(log.resolve(topic, 0, LATEST), 'no-quorum')
    const read = await cluster.finish(log.read({ ...PAGE, topic, fromOffset: 0 }))
    assert.deepEqual([read.isPartial, read.isLeaderless], [true, true])
    assert.equal((await cluster.finish(statistics.topics([topic])))[0]!.missingCount, 1)
    assert.equal(
      (await cluster.finish(statistics.rates([topic], { by: 'topic', minutes: 1 }))).missingCount,
      1,
    )
    assert.deepEqual((await cluster.finish(statistics.histogram(topic, WHOLE))).missingPartitions, [0])
    const [state] = await cluster.finish(cluster.broker(copier).composition.ports.topics.describe(topic))
    assert.deepEqual([state?.highWatermark, state?.sizeBytes], [undefined, undefined])
  })
}
