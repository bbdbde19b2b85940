import assert from 'node:assert/strict'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { filesWith, marker } from '../../support/files-with.ts'
import { awaitEvent } from '../access/audit/read-audit.ts'
import { bearer, secured } from '../access/secured-cluster.ts'
import { call, createTopic, json, produce } from '../api.ts'

const PARTITIONS = [0, 1, 2]

/** The key, value and offset of each record, by partition. */
async function recordsAt(url: string, key: string): Promise<unknown[]> {
  const read = async (partition: number) => {
    const path = `/v1/topics/orders/partitions/${partition}/records?from=earliest&consistency=linearizable`
    const { status, body } = await call(url, path, { headers: bearer(key) })
    assert.equal(status, 200, JSON.stringify(body))
    const records = body['records'] as { offset: number; key: string; text: string }[]
    return records.map((record) => [record.offset, record.key, record.text])
  }
  return Promise.all(PARTITIONS.map(read))
}

// The second test only waits, for most of its time.
describe('erasing', { concurrency: true }, () => {
  test('an erasure outlives its controller, waits for that broker, and leaves neither key nor value in any file', async (t) => {
    const cluster = await secured(t, () => startDev(t, { args: ['--no-restart'] }))
    const { admin, folder } = cluster
    const [key, value] = [marker(), marker()]
    await cluster.as(admin.key, 'PUT /v1/topics/orders', { body: { partitions: PARTITIONS.length } })
    const store = (records: readonly object[], broker = '1') =>
      within(20_000, async () => {
        const request = {
          body: { records },
          broker,
          headers: { 'Idempotency-Key': `batch-${records.length}` },
        }
        const { status, body } = await cluster.as(admin.key, 'POST /v1/topics/orders/batches', request)
        assert.ok(status < 300, JSON.stringify(body))
      })
    await store(
      PARTITIONS.flatMap((partition) => [
        { partition, key: 'ada', text: 'before' },
        { partition, key, text: value },
        { partition, key: 'bob', text: 'after' },
      ]),
    )
    const folderOf = (id: string) => join(folder, `broker-${id}`)
    for (const { id } of cluster.brokers())
      for (const text of [key, value])
        await within(20_000, () => assert.notDeepEqual(filesWith(folderOf(id), text), []))

    const [owner, stranger] = [
      await cluster.createApiKey(['manage:orders']),
      await cluster.createApiKey(['manage:other']),
    ]
    const controller = String((await cluster.as(admin.key, 'GET /v1/cluster')).body['controller'])
    const others = cluster.brokers().filter(({ id }) => id !== controller)
    const broker = others[0]!.id
    const started = await cluster.as(owner.key, 'POST /v1/topics/orders/erase', {
      body: { keys: [key] },
      broker,
    })
    cluster.kill(controller)
    assert.deepEqual([started.status, started.body['kind'], started.body['keyCount']], [202, 'erase', 1])
    const path = started.headers.get('location')!
    await store([{ partition: 0, key: 'eve', text: 'meanwhile' }], broker)
    await within(60_000, async () => {
      const { body } = await cluster.as(owner.key, `GET ${path}`, { broker })
      assert.equal(body['state'], 'running')
      assert.match(String(body['problem']), new RegExp(`Broker ${controller} does not respond`))
      for (const { id } of others) assert.deepEqual(filesWith(folderOf(id), key, value), [])
    })
    assert.notDeepEqual(filesWith(folderOf(controller), value), [])
    assert.equal((await cluster.as(stranger.key, `GET ${path}`, { broker })).status, 403)
    const event = await awaitEvent(others[0]!.url, admin.key, { event: 'eraseRecords' })
    assert.deepEqual(event.changes, { keyCount: 1, operation: started.body['id'] })

    await cluster.killAll()
    const again = await startDev(t, { folder })
    await within(60_000, async () => {
      const { body } = await call(again.broker(controller).url, path, { headers: bearer(owner.key) })
      assert.deepEqual([body['state'], body['problem']], ['done', undefined])
    })
    // The folder also has the brokers' logs.
    assert.deepEqual(filesWith(folder, key, value), [])
    const kept = [
      [0, 'ada', 'before'],
      [2, 'bob', 'after'],
    ]
    assert.deepEqual(await recordsAt(again.broker(controller).url, admin.key), [
      [...kept, [3, 'eve', 'meanwhile']],
      kept,
      kept,
    ])
  })

  test('a deleted topic and trimmed records leave the files of an idle broker by themselves', async (t) => {
    const cluster = await startDev(t, { brokers: 1 })
    const { url } = cluster.broker('1')
    const [deleted, trimmed, kept] = [marker(), marker(), marker()]
    for (const topic of ['deleted', 'trimmed']) await createTopic(url, topic, { partitions: 1 })
    await produce(url, 'deleted', deleted)
    for (const value of [trimmed, kept.padEnd(500_000)]) await produce(url, 'trimmed', value)
    for (const text of [deleted, trimmed]) assert.notDeepEqual(filesWith(cluster.folder, text), [])
    await call(url, '/v1/topics/trimmed/partitions/0/trim', json('POST', { beforeOffset: 1 }))
    await call(url, '/v1/topics/deleted', { method: 'DELETE' })
    await within(120_000, () => assert.deepEqual(filesWith(cluster.folder, deleted, trimmed), []))
    assert.notDeepEqual(filesWith(cluster.folder, kept), [])
  })
})
