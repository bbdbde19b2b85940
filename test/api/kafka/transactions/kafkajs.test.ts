import assert from 'node:assert/strict'
import { eventually } from '../../../support/eventually.ts'
import { cluster } from './cluster.ts'
import { test } from '../../../support/runner/tiers.ts'

test('kafkajs commits and aborts records together with offsets, and its consumer gets past the gaps @long', async (t) => {
  await cluster.topic('js-in')
  await cluster.topic('js-out', 2)
  const kafka = cluster.kafka()
  const [producer, consumer, admin] = [
    kafka.producer({ transactionalId: 'js', idempotent: true, maxInFlightRequests: 1 }),
    kafka.consumer({ groupId: 'js-reader', maxWaitTimeInMs: 100 }),
    kafka.admin(),
  ]
  t.after(() => Promise.all([producer.disconnect(), consumer.disconnect(), admin.disconnect()]))
  await producer.connect()
  for (const [offset, value] of ['a', 'aborted', 'c', 'aborted'].entries()) {
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'js-out', messages: [0, 1].map((partition) => ({ partition, value })) })
    const partitions = [{ partition: 0, offset: String(offset + 1) }]
    await transaction.sendOffsets({ consumerGroupId: 'js', topics: [{ topic: 'js-in', partitions }] })
    await (value === 'aborted' ? transaction.abort() : transaction.commit())
  }
  const [stored] = await admin.fetchOffsets({ groupId: 'js', topics: ['js-in'] })
  assert.equal(stored!.partitions[0]!.offset, '3')

  const seen: string[] = []
  await consumer.subscribe({ topic: 'js-out', fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ partition, message }) =>
      void seen.push(`${partition}@${message.offset} ${String(message.value)}`),
  })
  await producer.transaction().then(async (transaction) => {
    await transaction.send({ topic: 'js-out', messages: [{ partition: 0, value: 'last' }] })
    await transaction.commit()
  })
  await eventually(() => assert.deepEqual(seen.toSorted(), ['0@0 a', '0@4 c', '0@8 last', '1@0 a', '1@4 c']))
})
