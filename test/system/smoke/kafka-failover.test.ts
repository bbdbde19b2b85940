import assert from 'node:assert/strict'
import { test } from 'node:test'
import { kafkaJs } from '../../api/kafka/support/kafka-cluster.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { busiestLeader, createTopic } from '../api.ts'

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f']

test('A Kafka consumer gets every record once and in the order of its key, although the leader is killed in the middle', async (t) => {
  const cluster = await startDev(t)
  const url = cluster.brokers()[0]!.url
  await createTopic(url, 'orders', { partitions: 3 })
  const kafka = kafkaJs(cluster.brokers().map((broker) => broker.kafka))
  const retry = { initialRetryTime: 20, maxRetryTime: 200, retries: 1_000 }
  const producer = kafka.producer({ idempotent: true, retry })
  const consumer = kafka.consumer({ groupId: 'checker', maxWaitTimeInMs: 100, retry })
  const seen = new Map(KEYS.map((key) => [key, [] as number[]]))
  try {
    await producer.connect()
    await consumer.subscribe({ topic: 'orders', fromBeginning: true })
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
      const receipts = await producer.send({ topic: 'orders', messages })
      assert.deepEqual(
        receipts.map(({ baseOffset }) => Number(baseOffset)),
        [2 * sentCount],
      )
    }
    const sendUntil = async (count: number) => {
      for (; sentCount < count; sentCount++) await Promise.all([0, 1, 2].map(send))
    }
    await sendUntil(20)
    const leader = await busiestLeader(url, 'orders')
    const sending = sendUntil(80)
    await within(30_000, () => assert.ok(sentCount >= 30))
    cluster.kill(leader)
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
})
