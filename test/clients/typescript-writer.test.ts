import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { WebSocket } from 'ws'

import { createSynodClient, type SynodRecord } from 'synod-client'
import { openGateway } from '../api/http/support/open-gateway.ts'
import { gate } from '../api/http/support/test-ports.ts'
import { eventually } from '../support/eventually.ts'
import { pluck } from '../support/lists.ts'

test('the writer of the TypeScript client', async (t) => {
  const { url, ports } = await openGateway(t)
  const client = createSynodClient(url, { WebSocket })
  await client.createTopic('answers', { partitions: 3, config: { keyIndex: true } })
  async function read(key: string, from = 'earliest'): Promise<SynodRecord[]> {
    const records = []
    for await (const record of client.subscribe('answers', { key, from, until: 'tombstone' }))
      records.push(record)
    return records
  }

  await t.test('stores batches in order and once, although each first response is lost', async () => {
    const producers: unknown[] = []
    const lossy: typeof fetch = async (target, init) => {
      const response = await fetch(target, init)
      const producer = new Headers(init?.headers).get('producer-id')
      if (producer !== null && producers.push(producer) % 2 === 1)
        throw new TypeError('The response is lost.')
      return response
    }
    const unlucky = createSynodClient(url, { fetch: lossy, onWarning: () => {} })
    const reading = read('a')
    const writer = unlucky.writer('answers', 'a')
    const values = Array.from({ length: 1_500 }, (_, index) => index)
    for (const value of values) void writer.write({ value })
    await writer.close()
    const records = await reading
    assert.deepEqual(pluck(records, 'value'), values)
    assert.deepEqual(
      records.filter(({ headers }) => headers?.['synod-first'] === 'true'),
      [records[0]],
    )
    assert.deepEqual(await read('a', 'latest'), [])
    await unlucky.writer('answers', 'empty').close()
    assert.deepEqual(await read('empty'), [])
    assert.deepEqual([producers.length, new Set(producers).size], [6, 1])
  })

  await t.test('an EventSource resumes at each of its ids, and is stopped after the end', async () => {
    const get = (id = '') =>
      fetch(`${url}/v1/topics/answers/events?key=empty&until=tombstone`, { headers: { 'Last-Event-ID': id } })
    const ids = (await (await get()).text()).match(/(?<=^id: ).*/gm)!
    assert.equal((await get(ids.pop())).status, 204)
    for (const id of ids) assert.match(await (await get(id)).text(), /event: end/)
  })

  await t.test('deleting the key stops it, also before its first record', async () => {
    for (const texts of [[], ['one']]) {
      const key = `stopped-${texts.length}`
      const writer = client.writer('answers', key)
      for (const text of texts) void writer.write({ text })
      await eventually(async () => assert.equal((await client.values('answers').get(key))?.text, texts[0]))
      await client.values('answers').delete(key)
      void writer.write({ text: 'late' })
      await once(writer.signal, 'abort')
      await writer.write({ text: 'dropped' })
      void writer.close()
      await assert.rejects(writer.close(), { code: 'key-changed' })
      assert.deepEqual(pluck(await read(key), 'text'), texts)
      assert.equal(await client.values('answers').get(key), undefined)
    }
  })

  await t.test(
    'a trim just after a reader’s start does not fail it, and removes the first mark',
    async (t) => {
      await client.createTopic('trimmed', { partitions: 1, config: { keyIndex: true } })
      const writer = client.writer('trimmed', 'a')
      for (const text of ['one', 'two']) void writer.write({ text })
      await writer.close()
      await ports.log.trim(ports.topics.known('trimmed')!, 0, 1)
      t.mock.method(ports.log, 'resolve', async () => 0)
      const got = []
      for await (const { text, headers } of client.subscribe('trimmed', { key: 'a', until: 'tombstone' }))
        got.push([text, headers?.['synod-first']])
      assert.deepEqual(got, [['two', undefined]])
    },
  )

  await t.test('refuses a record that would be a tombstone, or has another key', () => {
    for (const record of [{}, { text: null }, 'text', { text: 'x', key: 'b' }])
      assert.throws(() => client.writer('answers', 'invalid').write(record as object), TypeError)
  })

  await t.test('makes an awaiting caller wait, and fails if its buffer overflows', async () => {
    const { held, release } = gate()
    ports.log.beforeAppend = () => held
    const record = { text: 'x'.repeat(600_000) }
    const writer = client.writer('answers', 'large')
    await writer.write(record)
    const room = writer.write(record)
    assert.equal(await Promise.race([room, Promise.resolve('waits')]), 'waits')
    release()
    await room
    for (let count = 0; count < 30; count++) void writer.write(record)
    await assert.rejects(writer.close(), RangeError)
  })
})
