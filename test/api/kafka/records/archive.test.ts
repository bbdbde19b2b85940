import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { FolderStore } from '../../../../src/base/object-store/folder-store.ts'
import { StoreError, type ObjectStore } from '../../../../src/base/object-store/store.ts'
import { within } from '../../../support/eventually.ts'
import { pluck } from '../../../support/lists.ts'
import { released } from '../../../support/released.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { gate } from '../../http/support/test-ports.ts'
import { startKafkaCluster } from '../support/kafka-cluster.ts'
import { fetchFrom, produceTo, recordBatch } from '../support/record-batches.ts'

test('Kafka’s tiered storage is the archive, and a cold partition neither delays the others nor is out of range', async (t) => {
  const cluster = await startKafkaCluster(t, 1, { 'archive.target': tempDir(t) })
  const client = await cluster.connect()
  const settings = { 'remote.storage.enable': 'true', 'local.retention.ms': '1000' }
  const configs = Object.entries(settings).map(([name, value]) => ({ name, value }))
  const created = await client.call('CreateTopics', {
    topics: [{ name: 'orders', numPartitions: 2, replicationFactor: 1, configs }],
    timeoutMs: 10_000,
  })
  assert.equal(created.topics[0]!.errorCode, 0)
  const topic = { name: 'orders', kafkaId: created.topics[0]!.topicId }
  const tiers = () =>
    Promise.all(
      [-2, -4, -5, -6].map(async (timestamp) => {
        const request = { topics: [{ name: 'orders', partitions: [{ timestamp }] }] }
        return (await client.call('ListOffsets', request)).topics[0]!.partitions[0]!.offset
      }),
    )
  assert.deepEqual(await tiers(), [0, 0, -1, -1])
  await produceTo(client, topic, recordBatch([{ value: 'cold' }, { value: 'colder' }]))
  await released(cluster.ports, 'orders', 2)
  assert.deepEqual(await tiers(), [0, 2, 1, 2])
  const resources = [
    { resourceType: 2, resourceName: 'orders', configs: [{ name: 'local.retention.ms', value: '-1' }] },
  ]
  assert.equal((await client.call('IncrementalAlterConfigs', { resources })).responses[0]!.errorCode, 0)
  await produceTo(client, topic, recordBatch([{ value: 'hot' }]), 1)

  // oxlint-disable-next-line typescript/unbound-method
  const { get } = FolderStore.prototype
  let download: (real: () => ReturnType<typeof get>) => ReturnType<typeof get>
  t.mock.method(
    FolderStore.prototype,
    'get',
    function (this: FolderStore, ...call: Parameters<ObjectStore['get']>) {
      const real = () => get.apply(this, call)
      return call[0].endsWith('.parquet') ? download(real) : real()
    },
  )
  const fetch = () => fetchFrom(client, topic, [0, 0], { maxWaitMs: 100 })
  const down = () => Promise.reject(new StoreError('temporary', 'The store is down.'))
  for (const fault of [down, () => Promise.resolve(undefined)]) {
    download = fault
    const answers: unknown[] = []
    while (!answers.includes(KAFKA_ERROR.KAFKA_STORAGE_ERROR)) {
      const [cold, hot] = await fetch()
      assert.ok(answers.push(cold!.errorCode) < 2_000, 'The error never arrives.')
      assert.ok([0, KAFKA_ERROR.KAFKA_STORAGE_ERROR].includes(cold!.errorCode))
      assert.deepEqual([cold!.values, hot!.values], [[], ['hot']])
    }
  }

  const { held, release } = gate()
  download = (real) => held.then(real)
  await within(10_000, async () => {
    const partitions = await fetch()
    assert.deepEqual(pluck(partitions, 'errorCode'), [0, 0])
    assert.deepEqual(pluck(partitions, 'values'), [[], ['hot']])
  })
  release()
  await within(10_000, async () => assert.deepEqual((await fetch())[0]!.values, ['cold', 'colder']))
})
