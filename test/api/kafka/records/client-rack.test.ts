import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { eventually } from '../../../support/eventually.ts'
import { startKafkaCluster } from '../support/kafka-cluster.ts'
import { fetchFrom, produceTo, recordBatch } from '../support/record-batches.ts'

const cluster = await startKafkaCluster({ after }, 3, (id) => ({ failureDomain: `zone-${id}` }))
const clients = await Promise.all([0, 1, 2].map((index) => cluster.connectShared(index)))
const topic = await cluster.topic('orders')
await produceTo(clients[0]!, topic, recordBatch(['a']))

/** The values that a broker gives a consumer in a rack, or else the broker to which it sends that consumer. */
async function answerOf(broker: number, rackId: string): Promise<string[] | number> {
  // The wait is longer than the test may take, so a response shows that the broker did not wait.
  const [fetched] = await fetchFrom(clients[broker - 1]!, topic, [0], { rackId, maxWaitMs: 60_000 })
  const { errorCode, preferredReadReplica, values } = fetched!
  assert.equal(errorCode, 0)
  if (preferredReadReplica === -1) return values
  assert.deepEqual(values, [])
  return preferredReadReplica
}

test(
  'each broker sends a consumer to the replica in its rack at once, and serves an unknown rack itself',
  { timeout: 50_000 },
  async () => {
    await eventually(async () => {
      for (const broker of [1, 2, 3]) {
        for (const near of [1, 2, 3])
          assert.deepEqual(await answerOf(broker, `zone-${near}`), near === broker ? ['a'] : near)
        for (const rack of ['', 'elsewhere']) assert.deepEqual(await answerOf(broker, rack), ['a'])
      }
    })
  },
)

test('no consumer is sent to a stopped replica', async () => {
  await cluster.brokers[2]!.stop()
  for (const broker of [1, 2])
    await eventually(async () => assert.deepEqual(await answerOf(broker, 'zone-3'), ['a']))
})
