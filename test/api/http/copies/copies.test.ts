import assert from 'node:assert/strict'
import { COPY_BYTES_MAX, COPY_OFFSET_MAX, COPY_TYPE } from '../../../../src/services/log/port/copy.ts'
import { contentOf, EARLIER_MS, RESTORING, segment } from '../../../services/log/copies/copying.ts'
import { Random } from '../../../support/random.ts'
import { fields, openGateway, problem } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

const copyPath = (topic: string) => `/v1/topics/${topic}/partitions/0/copy`
const sending = (...body: Buffer[]) => ({ headers: { 'content-type': COPY_TYPE }, body: Buffer.concat(body) })

test('pages of a copy restore a partition, also in a body that is larger than a batch @long', async (t) => {
  const { api, call, ports } = await openGateway(t)
  const source = await ports.topics.add('source')
  const target = await ports.topics.add('restored', 1, RESTORING)
  await ports.log.put(
    source,
    0,
    Array.from({ length: 2_500 }, (_, at) => ({ value: `${at}`.padEnd(500) })),
  )
  await ports.log.put(source, 0, [{ value: 'x'.repeat(4 * 1024 * 1024) }, { value: 'last' }])
  await ports.log.trim(source, 0, 3)
  const { history, ...bounds } = (await api.get(`${copyPath('source')}/bounds`).expect(200)).body
  assert.deepEqual(bounds, {
    logStart: 3,
    end: 2_502,
    logEnd: 2_502,
    rewrite: 0,
    copiedBelow: 0,
    markedCount: 0,
    open: [],
  })
  for (const [asked, hasHistory] of [
    [history, true],
    ['1-1', false],
    ['999-1', false],
  ])
    assert.equal(
      (await api.get(`${copyPath('source')}/bounds?history=${asked}`).expect(200)).body.hasHistory,
      hasHistory,
    )
  const pages: Buffer[] = []
  for (let from = 3; from < 2_502;) {
    const { bytes, headers } = await call('GET', `${copyPath('source')}?from=${from}&until=2502`)
    pages.push(bytes)
    from = Number(headers.get('copy-next'))
  }
  assert.ok(pages.length > 1)
  const stored = await call('POST', `${copyPath('restored')}?start=3`, sending(...pages))
  assert.deepEqual(stored.json(), { nextOffset: 2_502, recordCount: 2_499, isCut: false })
  assert.deepEqual(await contentOf(ports, target, 1_000), await contentOf(ports, source, 1_000))
  await api.get(`${copyPath('source')}?from=0`).expect(problem('offset-trimmed', { logStart: 3 }))
  await api.get(`${copyPath('source')}?until=2503`).expect(problem('offset-out-of-range'))
})

test('a topic with an origin rejects produces and transactions, and any other topic rejects copies @long', async (t) => {
  const { api, refused, ports } = await openGateway(t)
  await ports.topics.add('restored', 1, RESTORING)
  await api
    .post('/v1/topics/restored/records')
    .send('x')
    .expect(problem('topic-read-only', { detail: /from a backup/ }))
  await api
    .post('/v1/transactions')
    .send({ records: [{ topic: 'restored', text: 'x' }] })
    .expect(problem('topic-read-only'))
  await api
    .patch('/v1/topics/restored')
    .send({ config: { origin: null } })
    .expect(200)
  await api
    .post('/v1/topics/restored/records')
    .send('x')
    .expect(fields({ offset: 0 }))
  await refused('topic-not-restoring', 'POST', copyPath('restored'), sending(segment(1, 2, [1])))
})

test('an invalid copy stores nothing, and its problem names the fault @long', async (t) => {
  const { api, refused, ports } = await openGateway(t)
  await ports.topics.add('restored', 1, RESTORING)
  const good = segment(0, 10, [1])
  const large = { value: Buffer.alloc(1024 * 1024, 'x') }
  const cases: [RegExp, ...Buffer[]][] = [
    [/no whole segment/, segment(10, 20, [11]).subarray(0, -1)],
    [/no whole segment/, Buffer.from('{"offset":10,"text":"a record line"}')],
    [/ends at offset 10, but the next one begins at 11/, segment(11, 20, [11])],
    [/ends at offset 10, but the next one begins at 0/, good],
    [/names the offsets from 10 up to 10/, segment(10, 10, [])],
    [/beyond 2\^47/, segment(10, COPY_OFFSET_MAX + 1, [])],
    [/too large/, segment(10, 20, [{ offset: 10, key: 'k'.repeat(12e6) }])],
    [/goes back/, segment(10, 20, [12, 11])],
    [/goes back/, segment(10, 20, [12, 12])],
    [/outside of its range/, segment(10, 20, [9])],
    [/outside of its range/, segment(10, 20, [20])],
    [/beyond the year 9999/, segment(10, 20, [{ offset: 10, appendedAtMs: 2 ** 52 }])],
    [/too large/, segment(10, 20, [{ offset: 10, ...large }, 11])],
    [
      /claims to be JSON/,
      segment(10, 20, [{ offset: 10, form: 'json', value: Buffer.from('1}\n{"forged":1') }]),
    ],
    [/claims to be text/, segment(10, 20, [{ offset: 10, value: Buffer.of(0xff) }])],
    [/control characters/, segment(10, 20, [{ offset: 10, contentType: 'a\r\nSet-Cookie: b' }])],
    [/more than 4096 segments/, ...Array.from({ length: 4_096 }, (_, at) => segment(10 + at, 11 + at, []))],
  ]
  for (const [detail, ...rest] of cases)
    assert.match(
      (await refused('invalid-copy', 'POST', copyPath('restored'), sending(good, ...rest))).detail,
      detail,
    )
  await refused('batch-too-large', 'POST', copyPath('restored'), sending(Buffer.alloc(COPY_BYTES_MAX + 1)))
  await refused('offset-mismatch', 'POST', copyPath('restored'), sending(segment(1, 2, [1])))
  await api.get(`${copyPath('restored')}/bounds`).expect(fields({ end: 0 }))
})

test('only an administrator restores offsets from which a topic could outgrow a backup', async (t) => {
  const { api, ports } = await openGateway(t)
  await ports.topics.add('restored', 1, RESTORING)
  const admin = (await api.post('/v1/api-keys').send({ name: 'root', grants: ['admin'] })).body
  api.auth(admin.secret, { type: 'bearer' })
  const tenant = (await api.post('/v1/api-keys').send({ name: 'shop', grants: ['manage:restored'] })).body
  const startAt = (offset: number) => api.post(`${copyPath('restored')}?start=${offset}`)
  const asTenant = (offset: number) => startAt(offset).auth(tenant.secret, { type: 'bearer' })
  const [half, gap] = [COPY_OFFSET_MAX / 2, segment(0, COPY_OFFSET_MAX, [])]
  await asTenant(half + 1).expect(problem('forbidden'))
  await asTenant(0).type(COPY_TYPE).send(gap).expect(problem('forbidden'))
  await asTenant(half).expect(fields({ nextOffset: half }))
  await startAt(half + 1).expect(fields({ nextOffset: half + 1 }))
})

test('whatever a damaged copy stores can be read @long', async (t) => {
  const { api, call, ports, logged } = await openGateway(t)
  const topic = await ports.topics.add('restored', 1, { ...RESTORING, keyIndex: true })
  const random = new Random(7)
  const statuses = new Set<number>()
  for (let [round, from] = [0, 0]; round < 100; round++) {
    const full = {
      offset: from,
      key: 'k',
      contentType: 'a/b',
      timestampMs: EARLIER_MS,
      headers: [['h', 'v']],
    } as const
    const body = segment(from, from + 3, [
      full,
      { offset: from + 2, form: 'json', value: Buffer.from('[1]') },
    ])
    body[20 + random.integer(body.length - 20)] = random.integer(256)
    const { status } = await call('POST', copyPath('restored'), sending(body))
    statuses.add(status)
    if (status === 200) from += 3
  }
  assert.deepEqual(statuses, new Set([200, 400]))
  const { body } = await api.get('/v1/topics/restored/partitions/0/records?limit=1000').expect(200)
  assert.equal(body.records.length, (2 * (await ports.log.end(topic))) / 3)
  assert.deepEqual(logged, [])
})

test('the pages of group copies have every group, and each restores as it is @long', async (t) => {
  const { api, refused, ports } = await openGateway(t)
  const source = await ports.topics.add('source')
  await ports.topics.add('restored', 1, RESTORING)
  await api.get('/v1/topics/source/copy/groups').expect(200, { items: [] })
  const names = Array.from({ length: 101 }, (_, at) => `g ${String(at).padStart(3, '0')}`)
  await Promise.all(
    names.map((name) =>
      ports.groups.create({ topic: source, name }, { mode: 'queue', config: {}, starts: [] }),
    ),
  )
  const first = (await api.get('/v1/topics/source/copy/groups').expect(200)).body
  const last = (await api.get('/v1/topics/source/copy/groups').query({ pageToken: first.nextPageToken })).body
  assert.deepEqual(
    [...first.items, ...last.items].map(({ name }) => name),
    names,
  )
  assert.equal(last.nextPageToken, undefined)
  const path = '/v1/topics/restored/copy/groups/g%20100'
  await api.put(path).send(last.items[0]).expect(200)
  await api.get('/v1/topics/restored/copy/groups').expect(200, last)
  await api
    .put(path)
    .send({ ...last.items[0], positions: [{ partition: 1, nextOffset: 0 }] })
    .expect(problem('partition-not-found'))
  await api
    .put(path)
    .send({ ...last.items[0], progress: 'AAAA' })
    .expect(problem('invalid-field'))
  await refused('batch-too-large', 'PUT', path, { body: Buffer.from(`[${'[],'.repeat(1e6)}1]`) })
})

test('restored keys accept their old secrets, and one request closes an open cluster with all of them @long', async (t) => {
  const [source, target] = [await openGateway(t), await openGateway(t)]
  await source.api
    .patch('/v1/api-keys/anonymous')
    .send({ grants: ['read:news'] })
    .expect(200)
  const admin = (await source.api.post('/v1/api-keys').send({ name: 'root', grants: ['admin'] })).body
  source.api.auth(admin.secret, { type: 'bearer' })
  const spec = {
    name: 'shop',
    grants: ['read:orders'],
    limits: { streams: 3 },
    expiresAt: '2999-01-01T00:00:00.000Z',
  }
  const shop = (await source.api.post('/v1/api-keys').send(spec)).body
  const { items } = (await source.api.get('/v1/copy/api-keys').expect(200)).body
  const ids = [admin.id, shop.id, 'anonymous'].sort()
  const audited = t.mock.method(target.ports.audit, 'record')

  const twin = { ...items.find(({ id }: { id: string }) => id === shop.id), id: 'AAAAAAAAAAAA' }
  await target.api
    .post('/v1/copy/api-keys')
    .send({ items: [...items, twin] })
    .expect(problem('invalid-config'))
  await target.api
    .post('/v1/copy/api-keys')
    .send({ items: [{ id: 'anonymous', name: 'anonymous', grants: ['admin'], limits: {} }] })
    .expect(problem('invalid-config'))
  await target.api
    .post('/v1/copy/api-keys')
    .send({ items })
    .expect(fields({ restored: ids, existing: [] }))
  await target.api.get('/v1/copy/api-keys').expect(problem('unauthenticated'))
  await target.api.get('/v1/copy/api-keys').auth(shop.secret, { type: 'bearer' }).expect(problem('forbidden'))
  target.api.auth(admin.secret, { type: 'bearer' })
  await target.api.get('/v1/copy/api-keys').expect(200, { items })
  assert.deepEqual(target.ports.access.key(shop.id), source.ports.access.key(shop.id))

  await target.api.patch(`/v1/api-keys/${shop.id}`).send({ grants: [] }).expect(200)
  await target.api
    .post('/v1/copy/api-keys')
    .send({ items })
    .expect(fields({ restored: [], existing: ids }))
  assert.deepEqual(target.ports.access.key(shop.id)!.grants, [])
  const log = JSON.stringify(audited.mock.calls.map((each) => each.arguments))
  assert.match(
    log,
    new RegExp(`"restoreApiKeys","outcome":"done".*"${shop.id}","name":"shop".*"listApiKeyCopies"`),
  )
  assert.ok(!log.includes(twin.hash) && !log.includes(twin.scram.sha256))
})

test('a worker and an erasure are asked to retry while a topic is being restored', async (t) => {
  const { api, ports } = await openGateway(t)
  await ports.topics.add('restored', 1, RESTORING)
  await api.post('/v1/topics/restored/groups/mailer/fetch').expect(problem('topic-restoring'))
  await api
    .post('/v1/topics/restored/erase')
    .send({ keys: ['ada'] })
    .expect(problem('topic-restoring', { retryable: true }))
})
