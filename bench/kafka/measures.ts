import assert from 'node:assert/strict'
import kafkajs, { type Admin } from 'kafkajs'
import { within } from '../../test/support/eventually.ts'
import { kafkajsOf } from '../../test/stress/outside/kafka/apache-kafka.ts'
import { kafkaTool } from '../../test/stress/outside/kafka/java.ts'
import { Program } from '../../test/stress/outside/kafka/program.ts'
import type { Brokers } from './systems.ts'

const WAIT_MS = 180_000
const PROBE = 'probe'

/** From the start of the processes until a new topic has acknowledged a record. */
export async function firstRecordMs(brokers: Brokers): Promise<number> {
  await createTopic(brokers, PROBE, 1, {})
  const producer = kafkajsOf(brokers.addresses, { retries: 0 }).producer({
    createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
    allowAutoTopicCreation: false,
  })
  try {
    await within(WAIT_MS, async () => {
      await producer.connect()
      await producer.send({ topic: PROBE, messages: [{ value: 'first' }] })
    })
    return performance.now() - brokers.startedAtMs
  } finally {
    await producer.disconnect()
  }
}

/** The longest time without a receipt after kill -9 of the leader, for a Java producer that sends a record every 10 ms. */
export async function pauseMs(brokers: Brokers): Promise<number> {
  const line = `VerifiableProducer --bootstrap-server ${brokers.addresses.join(',')} --topic ${PROBE} --throughput 100 --acks -1`
  const producer = new Program(kafkaTool(line), brokers.folder)
  const receipts = () =>
    producer
      .events<{ name: string; timestamp: number }>()
      .filter(({ name }) => name === 'producer_send_success')
      .map(({ timestamp }) => timestamp)
  const receives = (count: number) =>
    within(WAIT_MS, () => assert.ok(receipts().length >= count, 'The producer gets no receipts.'))
  try {
    await receives(200)
    const { topics } = await withAdmin(brokers, (admin) => admin.fetchTopicMetadata({ topics: [PROBE] }))
    const before = receipts().length
    await brokers.kill(topics[0]!.partitions[0]!.leader)
    await receives(before + 100)
    const times = receipts().slice(before - 1)
    return Math.max(...times.slice(1).map((time, index) => time - times[index]!))
  } finally {
    await producer.kill()
  }
}

export function createTopic(
  brokers: Brokers,
  topic: string,
  numPartitions: number,
  settings: Readonly<Record<string, string>>,
): Promise<boolean> {
  const configEntries = Object.entries(settings).map(([name, value]) => ({ name, value }))
  return withAdmin(brokers, (admin) =>
    admin.createTopics({
      topics: [{ topic, numPartitions, replicationFactor: brokers.replicas, configEntries }],
      waitForLeaders: false,
    }),
  )
}

/** Retries without the client's growing delays, which would count as start time. */
function withAdmin<T>(brokers: Brokers, use: (admin: Admin) => Promise<T>): Promise<T> {
  return within(WAIT_MS, async () => {
    const admin = kafkajsOf(brokers.addresses, { retries: 0 }).admin()
    try {
      await admin.connect()
      return await use(admin)
    } finally {
      await admin.disconnect()
    }
  })
}
