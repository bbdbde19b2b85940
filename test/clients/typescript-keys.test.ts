import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WebSocket } from 'ws'

import { createSynodClient, type SynodRecord } from 'synod-client'
import { openGateway } from '../api/http/support/open-gateway.ts'
import { eventually } from '../support/eventually.ts'
import { BY_OPERATOR } from '../support/operator.ts'

const valuesOf = (records: Iterable<SynodRecord>) => Array.from(records, ({ value }) => value)
const isChanged = { code: 'key-changed' }

async function take<Item>(items: AsyncIterable<Item>, count = Infinity): Promise<Item[]> {
  const taken: Item[] = []
  for await (const item of items) if (taken.push(item) === count) break
  return taken
}

test('the TypeScript client and keys', async (t) => {
  const { url, ports } = await openGateway(t)
  const client = createSynodClient(url, { WebSocket, onWarning: () => {} })
  const indexed = { partitions: 1, config: { keyIndex: true } }

  await t.test('every read selects, and pages go backwards', async () => {
    await client.createTopic('orders', { partitions: 1 })
    const keys = [
      { key: 'eu.ada' },
      { key: 'us.bob' },
      { keyBase64: '/w==' },
      { key: 'eu.cy' },
      { key: 'eu.ada' },
    ]
    await client.produce(
      'orders',
      keys.map((key, n) => ({ ...key, value: { n } })),
    )
    const cases = [
      [{ key: 'eu.ada' }, [0, 4]],
      [{ key: ['us.bob', Uint8Array.of(255)] }, [1, 2]],
      [{ keyPrefix: ['us.', 'eu.c'] }, [1, 3]],
      [{ keyPrefix: 'eu.', filter: 'n>0' }, [3, 4]],
    ] as const
    for (const [selection, offsets] of cases) {
      const [batch] = await take(
        client.subscribeBatches('orders', { ...selection, limit: 2, waitMs: 20_000 }),
        1,
      )
      for (const records of [
        (await client.readPage('orders', selection)).records,
        (await client.readPage('orders', { ...selection, order: 'newest' })).records.toReversed(),
        await take(client.stream('orders', selection)),
        await take(client.subscribe('orders', selection), 2),
        batch!.records,
      ])
        assert.deepEqual(
          records.map(({ offset }) => offset),
          offsets,
        )
    }
    await assert.rejects(client.readPage('orders', { key: [] }), TypeError)
  })

  await t.test('a batch is never empty, although frames without records move its cursor', async () => {
    const batches = client.subscribeBatches('orders', { filter: 'n:9', waitMs: 0 })
    const first = batches.next()
    await eventually(() =>
      assert.ok(ports.log.reads.some((read) => read.selection && read.fromOffset === 5 && read.waitMs > 0)),
    )
    await client.produce('orders', [{ value: { n: 9 } }])
    assert.deepEqual(valuesOf((await first).value!.records), [{ n: 9 }])
    await batches.return()
  })

  await t.test('get, put and delete take any key and any value', async () => {
    await client.createTopic('carts', indexed)
    const carts = client.values('carts')
    for (const key of ['a/b ü?', '..', Uint8Array.of(251, 255)]) {
      assert.equal(await carts.get(key), undefined)
      await carts.put(key, { value: null })
      assert.equal((await carts.get(key))?.value, null)
      await carts.put(key, { text: '{}' })
      assert.equal((await carts.get(key))?.text, '{}')
      await carts.put(key, { bytes: Uint8Array.of(255) })
      assert.deepEqual((await carts.get(key))?.bytes, Uint8Array.of(255))
      await carts.delete(key)
      assert.equal(await carts.get(key), undefined)
    }
  })

  await t.test('a write whose condition does not hold stores nothing', async () => {
    const carts = client.values('carts')
    const { etag } = await carts.put('ada', { value: 1 }, { ifAbsent: true })
    await assert.rejects(carts.put('ada', { value: 0 }, { ifAbsent: true }), isChanged)
    await carts.put('ada', { value: 2 }, { ifMatch: etag })
    await assert.rejects(carts.put('ada', { value: 0 }, { ifMatch: etag }), isChanged)
    await assert.rejects(carts.delete('ada', { ifMatch: etag }), isChanged)
    const next = { key: 'ada', value: 3, expectedKeyOffset: (await carts.get('ada'))!.offset }
    await client.produce('carts', [next])
    await assert.rejects(client.produce('carts', [next]), isChanged)
    await carts.delete('ada', { ifMatch: (await carts.get('ada'))!.etag })
    assert.deepEqual(valuesOf(await take(client.stream('carts', { key: 'ada' }))), [1, 2, 3, undefined])
  })

  await t.test('no call ignores an unknown option, or a value without its wrapper', async () => {
    const carts = client.values('carts')
    const wrong = { etag: '"1"' } as never
    for (const call of [
      () => client.produce('carts', [{ key: 'zoe' }], wrong),
      () => client.readPage('carts', wrong),
      () => client.stream('carts', wrong),
      () => client.subscribe('carts', wrong),
      () => client.table('carts', wrong),
      () => carts.put('zoe', { value: 1 }, wrong),
      () => carts.delete('zoe', wrong),
      () => carts.list(wrong).next(),
    ])
      await assert.rejects(async () => call(), /TypeError: Unknown option 'etag'/)
    for (const value of ['dark', null, { text: 'Hi', author: 'ada' }])
      await assert.rejects(carts.put('zoe', value as never), /Pass one of/)
  })

  await t.test('a table follows its keys, reloads after a reconnect, and fails loudly', async (t) => {
    await client.createTopic('flags', indexed)
    const flags = client.values('flags')
    await client.produce(
      'flags',
      ['f.a', 'f.a', 'f.b', 'f.c', 'other'].map((key, value) => ({ key, value })),
    )
    const first = await openGateway(t, {}, ports)
    const changes: string[] = []
    const table = await createSynodClient([first.url, url], { WebSocket, onWarning: () => {} }).table(
      'flags',
      {
        keyPrefix: 'f.',
        onChange: (key, record) => changes.push(`${key} ${JSON.stringify(record?.value)}`),
      },
    )
    t.after(table.close)
    const contents = () => Object.fromEntries(Array.from(table, ([key, { value }]) => [key, value]))
    assert.deepEqual(contents(), { 'f.a': 1, 'f.b': 2, 'f.c': 3 })
    await flags.put('f.a', { value: null })
    await flags.delete('f.b')
    await eventually(() => assert.deepEqual(changes, ['f.a null', 'f.b undefined']))

    // No record tells the table of this trim.
    await ports.log.trim(ports.topics.known('flags')!, 0, 5)
    await first.gateway.close({ drainMs: 0 })
    await flags.put('f.d', { value: 4 })
    await eventually(() => assert.deepEqual(contents(), { 'f.a': null, 'f.d': 4 }))
    await ports.topics.delete('flags', undefined, BY_OPERATOR)
    await eventually(() => assert.throws(() => table.get('f.a'), /topic-/))
  })

  await t.test('erase resolves when the records of its keys are gone', async () => {
    await client.erase('orders', ['eu.ada', Uint8Array.of(255)])
    const { records } = await client.readPage('orders')
    assert.deepEqual(
      records.map(({ offset }) => offset),
      [1, 3, 5],
    )
  })

  await t.test('a subscription reads across the gaps of a compacted topic', async () => {
    await client.createTopic('state', {
      partitions: 1,
      config: { cleanup: 'compact', compactWithinMs: 1_000 },
    })
    await client.produce(
      'state',
      ['a', 'b', 'c', 'a', 'c'].map((key, value) => ({ key, value })),
    )
    await eventually(async () => assert.equal((await client.readPage('state')).records.length, 3), {
      timeoutMs: 30_000,
    })
    assert.deepEqual(valuesOf(await take(client.subscribe('state'), 3)), [1, 3, 4])
  })
})
