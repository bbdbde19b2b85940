// The simulators replace LevelDB, and `kill -9` keeps the page cache. So this test watches what the real library is asked to do.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Level } from 'level'
import { eventually } from '../../support/eventually.ts'
import { call, produce } from '../../system/api.ts'
import { openSession } from '../http/ws/session-client.ts'
import { startKafkaCluster } from '../kafka/support/kafka-cluster.ts'
import { produceTo, recordBatch } from '../kafka/support/record-batches.ts'

test('over each protocol, a receipt waits until LevelDB has synced the record', async (t) => {
  const cluster = await startKafkaCluster(t, 1)
  const topic = await cluster.topic('t')
  const session = await openSession(t, { port: Number(new URL(cluster.url).port) })
  const kafka = await cluster.connect()
  /** The synced writes that hold a test record. Each waits until the test calls it. */
  const held: (() => void)[] = []
  const newBatch = Reflect.get(Level.prototype, 'batch')
  t.mock.method(Level.prototype, 'batch', function (this: Level) {
    const batch = newBatch.call(this)
    const [put, write] = [t.mock.method(batch, 'put'), batch.write.bind(batch)]
    batch.write = async (options: { sync?: boolean | undefined } = {}) => {
      const hasRecord = put.mock.calls.some((each) =>
        Buffer.from(each.arguments[1] as string).includes('precious'),
      )
      if (hasRecord && options.sync === true) await new Promise<void>((resolve) => held.push(resolve))
      return write(options)
    }
    return batch
  })
  const ways = [
    () => produce(cluster.url, 't', 'precious'),
    () => produceTo(kafka, topic, recordBatch(['precious'])),
    () => {
      session.send({ type: 'produce', id: 'p', topic: 't', records: [{ text: 'precious' }] })
      return session.next('produced')
    },
  ]
  for (const send of ways) {
    const receipt = send()
    const release = await eventually(() => held.shift() ?? assert.fail('No write of the record is synced.'))
    // A receipt that did not wait would arrive before the response to this later request.
    const first = await Promise.race([receipt, call(cluster.url, '/livez').then(() => 'no receipt')])
    release()
    assert.equal(first, 'no receipt')
    await receipt
  }
})
