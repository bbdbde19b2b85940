import assert from 'node:assert/strict'
import { openGateway, type OpenGateway } from '../support/open-gateway.ts'
import { startWithSession } from '../ws/session-client.ts'
import { test } from '../../../support/runner/tiers.ts'

interface Table {
  readonly records: { key: string; text: string }[]
  readonly nextPageToken?: string
  readonly cursor: string
}

const json = (body: object) => ({
  body: JSON.stringify(body),
  headers: { 'Content-Type': 'application/json' },
})

/** The calls of one topic that has a key index. */
async function topicOf({ call, refused, ports }: OpenGateway, name: string, partitions = 3) {
  await ports.topics.add(name, partitions, { keyIndex: true })
  const path = `/v1/topics/${name}`
  return {
    path,
    get: (key: string, headers = {}) => call('GET', `${path}/values/${key}`, { headers }),
    put: (key: string, body: string, headers = {}) => call('PUT', `${path}/values/${key}`, { body, headers }),
    remove: (key: string, headers = {}) => call('DELETE', `${path}/values/${key}`, { headers }),
    batch: (...records: object[]) => call('POST', `${path}/batches`, json({ records })),
    refusedBatch: (code: string, ...records: object[]) =>
      refused(code, 'POST', `${path}/batches`, json({ records })),
  }
}

test('latest values over HTTP @long', async (t) => {
  const gateway = await openGateway(t)
  const { call, refused, ports } = gateway

  await t.test('a key has the value of its last record, and none after a tombstone', async () => {
    const { path, get, put, remove } = await topicOf(gateway, 'plain')
    await refused('key-not-found', 'GET', `${path}/values/ada`)
    await put('ada', 'old')
    const stored = await put('ada', '<b>', { 'Content-Type': 'text/html', 'Record-Header-Trace': 'abc' })
    const { text, headers } = await get('ada')
    const etag = stored.headers.get('etag')!
    assert.deepEqual(
      [
        stored.status,
        text,
        ...['etag', 'content-type', 'record-header-trace'].map((name) => headers.get(name)),
      ],
      [201, '<b>', etag, 'text/html', 'abc'],
    )
    assert.equal((await get('ada', { 'If-None-Match': etag })).status, 304)
    assert.equal((await call('GET', `${path}/values/ada?consistency=linearizable`)).text, '<b>')
    assert.equal((await remove('ada')).status, 200)
    await refused('key-not-found', 'GET', `${path}/values/ada`)
  })

  await t.test('a produce rejects a condition, and a slash in a key gets a hint', async () => {
    const { path, get } = await topicOf(gateway, 'unguarded')
    const bodies = {
      'records?key=ada': '1',
      batches: '{"records":[{"key":"ada","text":"x"}]}',
      ingest: '{"key":"ada","text":"x"}\n',
    }
    for (const [end, body] of Object.entries(bodies))
      for (const name of ['If-Match', 'If-None-Match']) {
        const { status, text } = await call('POST', `${path}/${end}`, {
          body,
          headers: {
            [name]: '*',
            'Content-Type': end === 'ingest' ? 'application/x-ndjson' : 'application/json',
          },
        })
        assert.deepEqual([status, text.includes('/values/{key}')], [400, true], `${end} ${name}`)
      }
    assert.equal((await get('ada')).status, 404)
    assert.match((await get('eu/ada')).text, /write \/ as %2F/)
  })

  await t.test('a conditional write that loses gets the current ETag, and stores nothing', async () => {
    const { get, put, remove } = await topicOf(gateway, 'guarded')
    const absent = await put('ada', 'x', { 'If-Match': '*' })
    assert.deepEqual([absent.status, absent.headers.get('etag')], [412, null])
    const first = (await put('ada', '1', { 'If-None-Match': '*' })).headers.get('etag')!
    const second = (await put('ada', '2', { 'If-Match': first })).headers.get('etag')!
    for (const condition of [{ 'If-Match': first }, { 'If-None-Match': '*' }, { 'If-Match': '"other-1"' }])
      for (const lost of [await put('ada', 'lost', condition), await remove('ada', condition)])
        assert.deepEqual([lost.status, lost.headers.get('etag')], [412, second])
    assert.equal((await get('ada')).text, '2')
    assert.equal((await remove('ada', { 'If-Match': second })).status, 200)
    assert.equal((await put('ada', '3', { 'If-None-Match': '*' })).status, 201)
    assert.equal((await put('ada', '4', { 'If-Match': '*' })).status, 201)
    for (const malformed of [{ 'If-Match': '7' }, { 'If-None-Match': second }])
      assert.equal((await put('ada', 'x', malformed)).status, 400)
  })

  await t.test('one of many concurrent writers wins, and its retry gets its receipt', async () => {
    const { get, put } = await topicOf(gateway, 'raced')
    const attempt = (writer: number) =>
      put('lock', `writer ${writer}`, { 'If-None-Match': '*', 'Idempotency-Key': `k${writer}` })
    const statuses = (await Promise.all(Array.from({ length: 20 }, (_, at) => attempt(at)))).map(
      (each) => each.status,
    )
    assert.deepEqual(statuses.toSorted(), [201, ...Array<number>(19).fill(412)])
    const winner = statuses.indexOf(201)
    const [again, value] = [await attempt(winner), await get('lock')]
    assert.deepEqual([again.status, again.headers.get('etag')], [200, value.headers.get('etag')])
    assert.equal(value.text, `writer ${winner}`)
  })

  await t.test('a key may have slashes, dots or any bytes', async () => {
    const { path, get, put, batch } = await topicOf(gateway, 'odd')
    for (const key of ['a/b', 'a.b', '../x', '50% ü?#', '%2F']) {
      await batch({ key, text: `of ${key}` })
      assert.equal((await get(encodeURIComponent(key))).text, `of ${key}`)
    }
    await batch({ key: '..', text: 'dots' })
    assert.equal((await get('Li4?keyEncoding=base64url')).text, 'dots')
    await put('_wA?keyEncoding=base64url', 'bytes')
    assert.equal((await get('_wA?keyEncoding=base64url')).headers.get('record-key-base64'), '/wA=')
    await refused('invalid-parameter', 'GET', `${path}/values/a.b?keyEncoding=base64url`)
  })

  await t.test('a batch with expectedKeyOffset is stored whole or not at all', async () => {
    const { path, get, batch, refusedBatch } = await topicOf(gateway, 'events')
    const events = (expectedKeyOffset: unknown) => [
      { key: 'ada', text: 'opened', expectedKeyOffset },
      { key: 'ada', text: 'paid' },
    ]
    assert.equal((await batch(...events(-1))).status, 201)
    assert.equal((await refusedBatch('key-changed', ...events(0)))['keyOffset'], 1)
    assert.equal((await batch(...events(1))).status, 201)
    assert.equal((await get('ada')).headers.get('record-offset'), '3')
    await refusedBatch('key-changed', ...events(-2))
    await refusedBatch('invalid-field', ...events(-3))
    await refusedBatch('invalid-field', { text: 'no key', expectedKeyOffset: 0 })
    await refusedBatch('invalid-parameter', ...events(3), { partition: 0 }, { partition: 1 })
    await refusedBatch('batch-too-large', ...Array.from({ length: 101 }, () => events(3)[0]!))
    await refused('invalid-field', 'POST', `${path}/ingest`, {
      body: Buffer.from(JSON.stringify(events(3)[0])),
    })
  })

  await t.test(
    'the pages of a table show one moment, and its cursor leads to every later change',
    async () => {
      const { path, put, remove, batch } = await topicOf(gateway, 'table')
      const keys = Array.from({ length: 12 }, (_, at) => `user.${at}`)
      for (const text of ['old', 'new']) await batch(...[...keys, 'other'].map((key) => ({ key, text })))
      await remove(keys.pop()!)
      const rows: string[] = []
      let page: Table | undefined
      do {
        const token = page === undefined ? '' : `&pageToken=${page.nextPageToken}`
        page = (await call('GET', `${path}/values?keyPrefix=user.&limit=2${token}`)).json() as Table
        assert.ok(page.records.length <= 2)
        rows.push(...page.records.map(({ key, text }) => `${key}=${text}`))
        if (token === '') for (const key of keys) await put(key, 'later')
      } while (page.nextPageToken !== undefined)
      assert.deepEqual(rows.toSorted(), keys.map((key) => `${key}=new`).toSorted())
      const changes = (await call('GET', `${path}/records?from=cursor:${page.cursor}`)).json() as Table
      assert.deepEqual(changes.records.map(({ key }) => key).toSorted(), keys.toSorted())
      await refused('invalid-cursor', 'GET', `${path}/values?pageToken=nonsense`)
    },
  )

  await t.test('without an index, every call says how to get one', async () => {
    await ports.topics.add('bare')
    const body = json({ records: [{ key: 'ada', expectedKeyOffset: -1 }] })
    for (const [method, path] of [
      ['GET', 'values'],
      ['GET', 'values/ada'],
      ['PUT', 'values/ada'],
      ['POST', 'batches'],
    ]) {
      const { hint } = await refused(
        'key-index-required',
        method!,
        `/v1/topics/bare/${path}`,
        method === 'GET' ? {} : body,
      )
      assert.match(hint, /"keyIndex":true/)
    }
  })

  await t.test('the index keeps each key in its partition', async () => {
    const { path, put, refusedBatch } = await topicOf(gateway, 'fixed', 2)
    const { partition } = (await put('ada', 'x')).json() as { partition: number }
    const { hint } = await refusedBatch('key-misplaced', { key: 'ada', partition: 1 - partition })
    assert.match(hint, /keyIndex/)
    await refused('invalid-config', 'PATCH', path, json({ partitions: 3 }))
  })

  await t.test(
    'a key with an older record in another partition has no latest value until that is gone',
    async () => {
      const { path, get, put, batch } = await topicOf(gateway, 'late', 2)
      const { partition } = (await put('ada', 'home')).json() as { partition: number }
      await ports.topics.change('late', { keyIndex: false })
      await batch({ key: 'ada', text: 'stray', partition: 1 - partition })
      const topic = await ports.topics.change('late', { keyIndex: true })
      await refused('key-misplaced', 'GET', `${path}/values/ada`)
      await refused('key-misplaced', 'GET', `${path}/values`)
      await refused('key-misplaced', 'DELETE', `${path}/values/ada`, { headers: { 'If-Match': '*' } })
      assert.equal((await put('bob', 'fine', { 'If-None-Match': '*' })).status, 201)
      await ports.topics.trim(topic, 1 - partition, 1)
      assert.equal((await get('ada')).text, 'home')
    },
  )
})

test('a session keeps the order of its produces when one has a condition', async (t) => {
  const { server, client } = await startWithSession(t)
  await server.ports.topics.change('t', { keyIndex: true })
  const produce = (id: string, more = {}) =>
    client.send({ type: 'produce', id, topic: 't', records: [{ key: 'ada', text: id, ...more }] })
  produce('first', { expectedKeyOffset: -1 })
  produce('second')
  produce('lost', { expectedKeyOffset: 0 })
  const { problem } = await client.next('error')
  assert.deepEqual([problem.code, problem['keyOffset']], ['key-changed', 1])
  assert.deepEqual(
    client.of('produced').map(({ id, results }) => [id, results[0]!.offset]),
    [
      ['first', 0],
      ['second', 1],
    ],
  )
})
