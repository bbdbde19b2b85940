// The programs with which Apache Kafka's own system tests judge its brokers.
import assert from 'node:assert/strict'
import type { CheckOutcome } from '../prepare.ts'
import { kafkaTool } from './java.ts'
import type { Program } from './program.ts'
import { assertOnceInOrder, lineOf, numbered, Scene } from './scene.ts'

interface Event {
  readonly name: string
  readonly partition: number
  readonly offset: number
  readonly value: string
}

const CONSUMERS = {
  classic: 'VerifiableConsumer --group-protocol classic --reset-policy earliest',
  consumer: 'VerifiableConsumer --group-protocol consumer --reset-policy earliest',
  share: 'VerifiableShareConsumer --offset-reset-strategy earliest --acknowledgement-mode sync',
}

/** Two consumers share a group. They must get exactly the acknowledged records, at the offsets of the receipts. */
export function checkWithVerifiableConsumers(protocol: keyof typeof CONSUMERS): Promise<CheckOutcome> {
  return Scene.run(async (scene) => {
    await scene.createTopics('numbers')
    const serve = (name: string, line: string): Program =>
      scene.serve({ ...kafkaTool(`${line} --bootstrap-server ${scene.bootstrap} --topic numbers`), name })
    const consumers = ['first', 'second'].map((name) =>
      serve(name, `${CONSUMERS[protocol]} --group-id readers --verbose`),
    )
    const producer = serve('producer', 'VerifiableProducer --throughput 100 --acks -1 --repeating-keys 25')
    const consumed = (): string[] => consumers.flatMap((consumer) => recordsOf(consumer, 'record_data'))
    await scene.until(() =>
      assert.ok(consumers.every((consumer) => recordsOf(consumer, 'record_data').length > 0)),
    )
    await scene.killEachBroker(() => consumed().length)
    await scene.dismiss(producer).kill('SIGTERM')
    // This producer never retries, so a record with an error may be stored or not.
    const acknowledged = recordsOf(producer, 'producer_send_success')
    const storedCount = (await scene.read('numbers')).length
    await scene.reaches(() => new Set(consumed()).size, storedCount)
    const distinct = new Set(consumed())
    assert.deepEqual(
      acknowledged.filter((record) => !distinct.has(record)),
      [],
    )
    assert.equal(new Set([...distinct].map((record) => record.split(' ')[2])).size, storedCount)
    // A share group delivers a record again if its acknowledgement was lost with the broker.
    const repeated = consumed().length - storedCount
    if (protocol !== 'share') assert.equal(repeated, 0, 'Records were delivered twice.')
    return `all ${acknowledged.length} acknowledged records arrived while each broker was killed, ${repeated} of them twice`
  })
}

function recordsOf(program: Program, name: string): string[] {
  return program
    .events<Event>()
    .filter((event) => event.name === name)
    .map(({ partition, offset, value }) => `${partition} ${offset} ${value}`)
}

const RECORDS_PER_ROUND = 600

/** The copier aborts a third of its transactions, and ends when it has copied all input. Each round kills a broker. */
export function checkWithCopier(): Promise<CheckOutcome> {
  return Scene.run(async (scene) => {
    await scene.createTopics('input', 'output')
    const command =
      kafkaTool(`TransactionalMessageCopier --broker-list ${scene.bootstrap} --input-topic input --input-partition 0
      --output-topic output --consumer-group copiers --transactional-id copier --transaction-size 20 --enable-random-aborts
      --group-mode --use-group-metadata`)
    const copied = async (): Promise<number> => (await scene.read('output')).length
    let count = 0
    for (const id of scene.cluster.ids) {
      const records = numbered(count, count + RECORDS_PER_ROUND)
      await scene.write(
        'input',
        records.map((record) => ({ key: record.key, text: lineOf(record) })),
      )
      let copier = scene.start(command)
      await scene.reaches(copied, count + 1)
      await scene.without(id, async () => {
        if (id === 2) {
          await copier.kill()
          copier = scene.start(command)
        }
        await copier.finish()
      })
      count += RECORDS_PER_ROUND
    }
    await scene.reaches(copied, count)
    assertOnceInOrder(await scene.read('output'), count)
    return `${count} records copied exactly once, while each broker and the copier were killed`
  })
}
