import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { busiestLeader, call, createTopic, json } from '../api.ts'
import { readAll } from '../read-all.ts'

const KEYS = 3_000

test('A topic that is switched to compaction keeps the latest record of each key, under a killed leader and a restart', async (t) => {
  const cluster = await startDev(t)
  const { url } = cluster.brokers()[0]!
  await createTopic(url, 'prices', { partitions: 1 })
  const latest = new Map<string, { partition: number; offset: number; value: string }>()
  for (let first = 0; first < 8_000; first += 1_000) {
    const records = Array.from({ length: 1_000 }, (_, index) => {
      const offset = first + index
      const record = {
        key: `key ${(offset * offset + (offset >> 2)) % KEYS}`,
        text: `${offset}`.padEnd(1_000, '.'),
      }
      latest.set(record.key, { partition: 0, offset, value: record.text })
      return record
    })
    assert.equal((await call(url, '/v1/topics/prices/batches', json('POST', { records }))).status, 201)
  }
  const expected = [...latest.values()].sort((one, other) => one.offset - other.offset)
  const leader = await busiestLeader(url, 'prices')
  await call(url, '/v1/topics/prices', json('PATCH', { config: { cleanup: 'compact' } }))
  const keyless = await call(url, '/v1/topics/prices/records', { method: 'POST', body: 'no key' })
  cluster.kill(leader)
  assert.deepEqual([keyless.status, keyless.body.code], [422, 'key-required'])

  const isCompacted = (brokers: typeof cluster) =>
    within(60_000, async () => {
      assert.equal(brokers.brokers().length, 3)
      for (const broker of brokers.brokers()) {
        const stored = await readAll(broker.url, 'prices', 1)
        assert.equal(stored.length, expected.length)
        assert.deepEqual(stored, expected)
      }
    })
  await isCompacted(cluster)
  await cluster.killAll()
  await isCompacted(await startDev(t, { folder: cluster.folder }))
})
