import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { startDev, type DevCluster } from '../../support/dev-cluster.ts'
import { eventually, within } from '../../support/eventually.ts'
import { busiestLeader, createTopic } from '../api.ts'
import { assertAcknowledged } from '../assert-stored.ts'
import { acknowledgedBeyond, startProducers, type Acknowledged } from '../producers.ts'
import { backInSync, restartGently } from '../rolling.ts'
import { SessionProducer } from '../session-producer.ts'
import { SessionReader } from '../session-reader.ts'

const TOPIC = 'orders'
const PARTITIONS = 3

test('rule 6: a session notices no killed leader, and continues at another broker when its own is killed or stops', async (t) => {
  const cluster = await startDev(t)
  await createTopic(cluster.broker('1').url, TOPIC, { partitions: PARTITIONS })
  const killed = cluster.broker(await busiestLeader(cluster.broker('1').url, TOPIC))
  const [stopped, staying] = cluster.brokers().filter(({ id }) => id !== killed.id)
  const ofKilled = readFrom(t, cluster, killed.id, 'synod.v1.bin')
  const ofStopped = readFrom(t, cluster, stopped!.id, 'synod.v1.json')
  const ofStaying = readFrom(t, cluster, staying!.id, 'synod.v1.bin')
  const producers = startProducers(t, cluster, ['key', 'sequence'])
  const overSession = await SessionProducer.open(staying!.url, TOPIC, 'session')
  t.after(() => overSession.terminate())
  await acknowledgedBeyond(producers, 60)
  await eventually(() => assert.ok(ofKilled.places.length > 0))

  cluster.kill(killed.id)
  await eventually(() => assert.deepEqual(ofKilled.closeCodes, [1006]))
  await acknowledgedBeyond(producers, 200)
  await overSession.stop()
  assert.ok(overSession.acknowledged.length > 0)
  await backInSync(cluster, killed, TOPIC)
  assert.deepEqual([ofStopped.goawayCount, ofStopped.closeCodes], [0, []])

  await restartGently(cluster, stopped!.id, TOPIC)
  assert.deepEqual([ofStopped.goawayCount, ofStopped.closeCodes], [1, [1001]])
  await Promise.all(producers.map((producer) => producer.stop()))
  const acknowledged = [...producers, overSession].flatMap((producer) => producer.acknowledged)
  for (const reader of [ofKilled, ofStopped, ofStaying]) await assertRead(reader, acknowledged)
  assert.deepEqual(ofStaying.closeCodes, [])
})

/** Reads at that broker, and at the next ones when it is gone. */
function readFrom(
  t: TestContext,
  cluster: DevCluster,
  id: string,
  protocol: 'synod.v1.json' | 'synod.v1.bin',
): SessionReader {
  const urls = () => {
    const brokers = cluster.brokers()
    const first = brokers.findIndex((broker) => broker.id === id)
    return [...brokers.slice(first), ...brokers.slice(0, Math.max(0, first))].map((broker) => broker.url)
  }
  const reader = new SessionReader({ urls, topic: TOPIC, protocol })
  t.after(() => reader.stop())
  return reader
}

/** Asserts that the reader got each acknowledged value once, in order, at its receipt's offset, and no other frames. */
async function assertRead(reader: SessionReader, acknowledged: readonly Acknowledged[]): Promise<void> {
  await within(20_000, () => assert.equal(reader.places.length, acknowledged.length))
  assertAcknowledged(reader.places, acknowledged, 'reader')
  assert.deepEqual(reader.surprises, [])
}
