// A producer and a consumer with kafkajs. clients.ts describes the arguments, the input and the output.
import { createInterface } from 'node:readline'
import kafkajs from 'kafkajs'

const [role, brokers, topic] = process.argv.slice(2) as [string, string, string]
const kafka = new kafkajs.Kafka({ brokers: brokers.split(','), logLevel: kafkajs.logLevel.NOTHING })

if (role === 'produce') {
  const producer = kafka.producer({
    idempotent: true,
    createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
    retry: { retries: 100, maxRetryTime: 500 },
  })
  await producer.connect()
  // One record per call: after a failover, kafkajs does not resend records to a broker that has answered the same call.
  for await (const line of createInterface({ input: process.stdin })) {
    const [key, value] = line.split('\t') as [string, string]
    await producer.send({ topic, messages: [{ key, value }] })
  }
  await producer.disconnect()
} else {
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 500 })
  await consumer.subscribe({ topic, fromBeginning: true })
  // When it loses its coordinator, kafkajs starts again at the last commit, so it may repeat what it has read since.
  const lastOffsets: number[] = []
  await consumer.run({
    eachMessage: async ({ partition, message: { offset, key, value } }) => {
      if (Number(offset) <= (lastOffsets[partition] ?? -1)) return
      lastOffsets[partition] = Number(offset)
      console.log(`${String(key)}\t${String(value)}`)
    },
  })
}
