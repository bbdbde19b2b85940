// Each client is a program with the arguments 'produce' or 'consume', the brokers and a topic. The producer is idempotent,
// sends the lines 'key TAB value' of its input, and fails if a record does. The consumer joins a group and prints such lines.
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import assert from 'node:assert/strict'
import { installedFolder, OUTSIDE, pythonEnvironment, type CheckOutcome } from '../prepare.ts'
import { kafkaTool } from './java.ts'
import type { Command } from './program.ts'
import { assertOnceInOrder, lineOf, Scene } from './scene.ts'

export type Client = (role: 'produce' | 'consume', brokers: string, topic: string) => Command['words']

const inGo =
  (library: string): Client =>
  (...args) => [join(installedFolder('kafka/go'), 'client'), library, ...args]

const inPython =
  (library: string): Client =>
  (...args) => {
    const bin = pythonEnvironment('kafka-python', join(OUTSIDE, 'kafka/python/requirements.txt'))
    return [join(bin, 'python'), join(OUTSIDE, 'kafka/python/client.py'), library, ...args]
  }

export const CLIENTS: Readonly<Record<string, Client>> = {
  java: (role, brokers, topic) =>
    kafkaTool(
      role === 'produce'
        ? `ConsoleProducer --bootstrap-server ${brokers} --topic ${topic} --reader-property parse.key=true
           --compression-codec lz4 --timeout 5 --message-send-max-retries 1000`
        : `consumer.ConsoleConsumer --bootstrap-server ${brokers} --topic ${topic} --group ${topic} --from-beginning
           --formatter-property print.key=true`,
    ).words,
  librdkafka: inPython('librdkafka'),
  'franz-go': inGo('franz-go'),
  sarama: inGo('sarama'),
  kafkajs: (...args) => [
    process.execPath,
    fileURLToPath(new URL('kafkajs-client.js', import.meta.url)),
    ...args,
  ],
  python: inPython('python'),
  aiokafka: inPython('aiokafka'),
}

export function checkClient(client: Client): Promise<CheckOutcome> {
  return Scene.run(async (scene) => {
    await scene.createTopics('numbers')
    const serve = (role: 'produce' | 'consume') =>
      scene.serve({ name: role, words: client(role, scene.bootstrap, 'numbers') })
    const [producer, consumer] = [serve('produce'), serve('consume')]
    const arrived = (): number => consumer.lines.length
    const count = await scene.feedOverKills(
      (records) => producer.write(records.map((record) => `${lineOf(record)}\n`).join('')),
      arrived,
    )
    await scene.dismiss(producer).finish()
    await scene.reaches(arrived, count)
    assert.equal((await scene.read('numbers')).length, count, 'HTTP readers see another number of records.')
    assertOnceInOrder(consumer.lines, count)
    return `${count} records while each broker was killed, each once and in order per key`
  })
}
