// A producer and a consumer with kafkajs. clients.ts describes the arguments and the output.
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import kafkajs from 'kafkajs'

const [brokers, groupId, ...more] = process.argv.slice(2) as [string, string, ...string[]]
const settings = Object.fromEntries(
  more.map((setting) => [setting.split('=')[0]!, Number(setting.split('=')[1])]),
)
// After a request's timeout, kafkajs keeps using the same connection. Only a timeout of the socket makes it look for another broker.
const idleMs = settings['socket.setTimeout']
const kafka = new kafkajs.Kafka({
  brokers: brokers.split(','),
  ...(idleMs !== undefined && {
    socketFactory: ({ host, port, onConnect }) => connect(port, host, onConnect).setTimeout(idleMs),
  }),
})

const consumer = kafka.consumer({ groupId, ...settings })
await consumer.connect()
await consumer.subscribe({ topic: 'in' })
await consumer.run({ eachMessage: async ({ message }) => console.log(`record ${message.offset}`) })

const producer = kafka.producer()
await producer.connect()
for (; ; await sleep(500))
  await producer
    .send({ topic: 'out', messages: [{ value: 'x' }] })
    .then(() => console.log('stored'), console.error)
