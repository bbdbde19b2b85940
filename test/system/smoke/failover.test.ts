import assert from 'node:assert/strict'
import { test } from 'node:test'
import { kafkaJs } from '../../api/kafka/support/kafka-cluster.ts'
import { startDev, type DevCluster } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { busiestLeader, createTopic, topicOf } from '../api.ts'
import { assertStored } from '../assert-stored.ts'
import { acknowledgedBeyond, acknowledgedMore, startProducers } from '../producers.ts'
import { backInSync } from '../rolling.ts'

const PARTITIONS = 3
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f']

test('Loses, repeats and reorders nothing when the leader is killed in the middle of a load', async (t) => {
  const cluster = await startDev(t)
  const url = cluster.brokers()[0]!.url
  for (const topic of ['orders', 'events']) await createTopic(url, topic, { partitions: PARTITIONS })
  const producers = startProducers(t, cluster, ['key', 'key', 'key', 'sequence', 'sequence'], 0)
  await acknowledgedBeyond(producers, 100)
  const leader = await busiestLeader(url, 'orders')
  await within(60_000, async () => {
    const { partitions } = await topicOf(url, 'events')
    assert.ok(
      partitions.some((each) => each.leader === leader),
      'it leads for Kafka clients too',
    )
  })
  const killed = cluster.broker(leader)
  await checkKafkaClients(cluster, () => cluster.kill(leader))
  await acknowledgedMore(producers, 100)
  await backInSync(cluster, killed, 'orders')
  await Promise.all(producers.map((producer) => producer.stop()))
  await assertStored(cluster, 'orders', PARTITIONS, producers)
})

/** A consumer must get every record once and in the order of its key, although `kill` comes in the middle. */
async function checkKafkaClients(cluster: DevCluster, kill: () => void): Promise<void> {
  const kafka = kafkaJs(cluster.brokers().map((broker) => broker.kafka))
  const retry = { initialRetryTime: 20, maxRetryTime: 200, retries: 1_000 }
  const producer = kafka.producer({ idempotent: true, retry })
  const consumer = kafka.consumer({ groupId: 'checker', maxWaitTimeInMs: 100, retry })
  const seen = new Map(KEYS.map((key) => [key, [] as number[]]))
  try {
    await producer.connect()
    await consumer.subscribe({ topic: 'events', fromBeginning: true })
    // A consumer that rejoins may repeat offsets. A record that was stored twice would have two.
    const offsets = new Set<string>()
    await consumer.run({
      async eachMessage({ partition, message: { offset, key, value } }) {
        if (offsets.size < offsets.add(`${partition}@${offset}`).size)
          seen.get(String(key))!.push(Number(value))
      },
    })
    let sentCount = 0
    // One partition per call: a retry of kafkajs 2.2.4 skips a partition whose new leader has already responded to that call.
    const send = async (partition: number) => {
      const keys = KEYS.slice(2 * partition, 2 * partition + 2)
      const messages = keys.map((key) => ({ partition, key, value: String(sentCount) }))
      const receipts = await producer.send({ topic: 'events', messages })
      assert.deepEqual(
        receipts.map(({ baseOffset }) => Number(baseOffset)),
        [2 * sentCount],
      )
    }
    const sendUntil = async (count: number) => {
      for (; sentCount < count; sentCount++) await Promise.all([0, 1, 2].map(send))
    }
    await sendUntil(20)
    const sending = sendUntil(80)
    await within(30_000, () => assert.ok(sentCount >= 30))
    kill()
    await sending
    await sendUntil(100)
    const all = Array.from({ length: 100 }, (_, n) => n)
    await within(60_000, () =>
      assert.deepEqual(
        [...seen.values()],
        KEYS.map(() => all),
      ),
    )
  } finally {
    await Promise.all([producer.disconnect(), consumer.disconnect()])
  }
}
