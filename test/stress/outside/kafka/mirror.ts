import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import kafkajs from 'kafkajs'
import type { CheckOutcome } from '../prepare.ts'
import { formatApacheKafka, kafkajsOf } from './apache-kafka.ts'
import { java, kafkaTool } from './java.ts'
import { codeOfPage } from './manual.ts'
import { assertOnceInOrder, lineOf, numbered, PARTITIONS, Scene } from './scene.ts'

const [TOPIC, GROUP] = ['orders', 'billing']
const [CONSUMED, COUNT] = [600, 1_000]

/** Follows docs/guides/kafka-moving.md with the settings on that page: a group begins on Apache Kafka, and ends on Synod. */
export function checkWithMirrorMaker(): Promise<CheckOutcome> {
  return Scene.run(async (scene) => {
    const { addresses, commands } = await formatApacheKafka(scene.folder, 1)
    scene.serve(commands[0]!)
    const kafka = kafkajsOf(addresses)
    const [admin, producer] = [
      kafka.admin(),
      kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner }),
    ]
    const produce = (from: number, until: number) =>
      producer.send({
        topic: TOPIC,
        messages: numbered(from, until).map((record) => ({ key: record.key, value: lineOf(record) })),
      })
    const consume = async (brokers: string, count: number): Promise<string[]> => {
      const line = `consumer.ConsoleConsumer --bootstrap-server ${brokers} --topic ${TOPIC} --group ${GROUP} --from-beginning --max-messages ${count}`
      return (await scene.start(kafkaTool(line)).finish()).split('\n')
    }
    const target = kafkajsOf(scene.cluster.kafkaAddresses).admin()
    try {
      await scene.until(() => admin.createTopics({ topics: [{ topic: TOPIC, numPartitions: PARTITIONS }] }))
      await producer.connect()
      await produce(0, CONSUMED)
      const file = join(scene.folder, 'mm2.properties')
      writeFileSync(
        file,
        codeOfPage('guides/kafka-moving.md', 'properties')
          .replace('kafka-1:9092', addresses[0]!)
          .replace('synod-1:9092', scene.bootstrap),
      )
      scene.serve(java('org.apache.kafka.connect.mirror.MirrorMaker', [file, '--clusters', 'synod']))
      const before = await consume(addresses[0]!, CONSUMED)
      await scene.until(async () => {
        const [positions] = await target.fetchOffsets({ groupId: GROUP, topics: [TOPIC] })
        assert.equal(
          positions!.partitions.reduce((sum, { offset }) => sum + Math.max(0, Number(offset)), 0),
          CONSUMED,
        )
      })
      await produce(CONSUMED, COUNT)
      assertOnceInOrder([...before, ...(await consume(scene.bootstrap, COUNT - CONSUMED))], COUNT)
      assertOnceInOrder(await scene.read(TOPIC), COUNT)
      return `a group read ${CONSUMED} records on Apache Kafka, and exactly the other ${COUNT - CONSUMED} on Synod`
    } finally {
      await Promise.all([admin, producer, target].map((client) => client.disconnect()))
    }
  })
}
