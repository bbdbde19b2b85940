// The ways in which an offset gets another record, as a client sees them.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { cpSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import supertest from 'supertest'
import { WebSocket } from 'ws'
import { createSynodClient } from 'synod-client'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { startBackupScene } from '../../cli/backup/backup-scene.ts'
import { commandsAt } from '../../cli/run-command.ts'
import { eventually } from '../../support/eventually.ts'
import { pluck, upTo } from '../../support/lists.ts'
import { startLocalBroker, startLocalCluster } from '../../support/local-broker.ts'
import { tempDir } from '../../support/temp-dir.ts'

const textsOf = (records: readonly { text: string }[]) => pluck(records, 'text')

function topicAt(url: string, name = 'accounts') {
  const api = supertest(`${url}/v1/topics/${name}`)
  const set = (value: string, key = 'ada') => api.put(`/values/${key}`).type('text').send(value)
  const texts = async (cursor: string) =>
    textsOf(
      (
        await api
          .get('/records')
          .query({ from: `cursor:${cursor}` })
          .expect(200)
      ).body.records,
    )
  return {
    api,
    set,
    texts,
    create: (more = {}) =>
      api
        .put('')
        .send({ config: { keyIndex: true }, ...more })
        .expect(201),
    /** Stores a value, and returns all that names it or the position after it. */
    async mark(value: string, key = 'ada') {
      const { headers, body } = await set(value, key).expect(201)
      const { cursor } = (await api.get('/records?from=latest').expect(200)).body
      const cached = (await api.get(`/partitions/0/records/${body.offset}`).expect(200)).headers['etag']!
      return { key, offset: body.offset as number, etag: headers['etag']!, cursor: cursor as string, cached }
    },
    /** A new group gets all records. */
    async jobs(group: string) {
      const { topicId, records } = (await api.post(`/groups/${group}/fetch?limit=100&wait=20s`).expect(200))
        .body
      assert.equal(topicId, (await api.get('')).body.id)
      return (records as { term?: string; offset: number; fence: number }[]).map(
        ({ term = topicId, offset, fence }) => ({ name: `${term}-${offset}`, fence }),
      )
    },
  }
}

type Accounts = ReturnType<typeof topicAt>
type Mark = Awaited<ReturnType<Accounts['mark']>>

/** The topic has `kept` at offset 0, and has lost the record after it. */
async function checkNames(topic: Accounts, kept: Mark, lost: Mark): Promise<void> {
  const { api } = topic
  const fresh = await topic.mark('fresh')
  await topic.set('later', 'bob').expect(201)
  assert.equal(fresh.offset, lost.offset)
  assert.notEqual(fresh.etag, lost.etag)
  await api.get(`/values/${kept.key}`).expect('ETag', kept.etag)
  await api.get('/values/ada').set('If-None-Match', lost.etag).expect(200, 'fresh')
  await api.get('/partitions/0/records/0').set('If-None-Match', kept.cached).expect(304)
  await api.get('/partitions/0/records/1').set('If-None-Match', lost.cached).expect(200, 'fresh')

  assert.deepEqual(await topic.texts(kept.cursor), ['fresh', 'later'])
  assert.deepEqual(await topic.texts(fresh.cursor), ['later'])
  const { body: problem } = await api
    .get('/records')
    .query({ from: `cursor:${lost.cursor}` })
    .expect(410)
  assert.equal(problem.code, 'history-lost')
  assert.deepEqual(await topic.texts(problem.cursor), ['fresh', 'later'])
  await api
    .get('/values')
    .query({ pageToken: `0.1.${lost.cursor}` })
    .expect(410)
  await api
    .put('/groups/late')
    .send({ from: `cursor:${lost.cursor}` })
    .expect(410)
  assert.deepEqual(
    pluck((await topic.jobs('after')).slice(0, 2), 'name'),
    [kept, fresh].map(({ etag }) => etag.slice(1, -1)),
  )

  await topic.set('stale').set('If-Match', lost.etag).expect(412).expect('ETag', fresh.etag)
  const batch = ({ key, etag }: Mark) =>
    api.post('/batches').send({ records: [{ key, text: 'next', ifMatch: etag }] })
  await batch(lost).expect(412)
  for (const mark of [kept, fresh]) await batch(mark).expect(201)
}

/** Reads server-sent events until their text matches. */
function eventsOf(t: TestContext, url: string, cursor: string) {
  const ended = new AbortController()
  t.after(() => ended.abort())
  let text = ''
  void fetch(`${url}/v1/topics/accounts/events`, {
    headers: { 'last-event-id': cursor },
    signal: ended.signal,
  })
    .then(async ({ body }) => {
      for await (const bytes of body!) text += Buffer.from(bytes).toString()
    })
    .catch(() => {})
  return (pattern: RegExp) => eventually(() => assert.match(text, pattern))
}

/** Adds a webhook to the topic, and returns the ids that it gets. */
async function webhookIdsOf(t: TestContext, { api }: Accounts): Promise<Set<unknown>> {
  const ids = new Set<unknown>()
  const server = createServer(({ headers }, response) => {
    ids.add(headers['webhook-id'])
    response.end()
  }).listen(0, '127.0.0.1')
  t.after(() => server.close())
  await once(server, 'listening')
  await api
    .put('/webhooks/ledger')
    .send({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` })
    .expect(201)
  return ids
}

test('restored copies keep the names of the saved records, and give new records new ones', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  const original = topicAt(source.url)
  await original.create()
  const kept = await original.mark('kept', 'eve')
  await original.api.put('/groups/totals').send({ from: 'earliest' }).expect(201)
  await backUp()
  const lost = await original.mark('lost')
  const [before] = await original.jobs('totals')

  await restore()
  await restore('--rename accounts=beside', source)
  const copies = [topicAt(fresh.url), topicAt(source.url, 'beside')]
  for (const copy of copies) await checkNames(copy, kept, lost)
  const all = await Promise.all(
    [original, ...copies].map(async ({ api }) => [
      (await api.get('')).body.id,
      (await api.get('/partitions/0/records/1')).headers['etag'],
    ]),
  )
  assert.equal(new Set(all.flat()).size, 6)
  assert.ok((await copies[0]!.jobs('totals'))[0]!.fence > before!.fence)
  await eventsOf(t, fresh.url, lost.cursor)(/event: reset\ndata: \{"reason":"history-lost".*"text":"fresh"/s)
  // Only a restore can rename records, and only once.
  await original.api
    .post('/terms')
    .send({ inherited: [{ id: 'a'.repeat(16), starts: [] }] })
    .expect(409)
  await copies[0]!.api
    .post('/terms')
    .send({ inherited: [{ id: 'a'.repeat(16), starts: [] }] })
    .expect(200)
  assert.equal((await copies[0]!.texts(kept.cursor))[0], 'fresh')
})

for (const size of [1, 3])
  test(`${size} data folders that are put back from a copy begin a term, and a restart does not`, async (t) => {
    const root = tempDir(t)
    const [folders, copy] = [join(root, 'data'), join(root, 'copy')]
    const ports = await freePorts(size, '127.0.0.1', new Set())
    const seeds = ports.map((port, index) => `${index + 1}=127.0.0.1:${port}`).join()
    const running = async <Result>(work: (topic: Accounts) => Promise<Result>) => {
      const brokers = await Promise.all(
        upTo(size).map((index) =>
          startLocalBroker(t, {
            brokerId: String(index + 1),
            dataFolder: join(folders, String(index)),
            'internal.port': String(ports[index]),
            seeds,
          }),
        ),
      )
      try {
        return await work(topicAt(brokers[0]!.publicUrl))
      } finally {
        await Promise.all(brokers.map((broker) => broker.stop()))
      }
    }
    const kept = await running(async (topic) => topic.create().then(() => topic.mark('kept', 'eve')))
    cpSync(folders, copy, { recursive: true })
    const lost = await running((topic) => topic.mark('lost'))
    rmSync(folders, { recursive: true })
    cpSync(copy, folders, { recursive: true, preserveTimestamps: true })
    await running((topic) => checkNames(topic, kept, lost))
    assert.equal(await running(async ({ api }) => (await api.get('')).body.terms.length), 2)
  })

test('one data folder that is moved begins no term, although the other brokers have never restarted', async (t) => {
  const root = tempDir(t)
  const ports = await freePorts(3, '127.0.0.1', new Set())
  const seeds = ports.map((port, index) => `${index + 1}=127.0.0.1:${port}`).join()
  const start = (index: number, folder = String(index)) =>
    startLocalBroker(t, {
      brokerId: String(index + 1),
      dataFolder: join(root, folder),
      'internal.port': String(ports[index]),
      seeds,
    })
  const [first] = await Promise.all(upTo(3).map((index) => start(index)))
  await topicAt(first!.publicUrl).create()
  await first!.stop()
  cpSync(join(root, '0'), join(root, 'moved'), { recursive: true })
  const { api } = topicAt((await start(0, 'moved')).publicUrl)
  assert.equal((await api.get('').query({ consistency: 'linearizable' })).body.terms.length, 1)
})

test('a group repeats nothing after its folder has moved to a machine whose clock is behind', async (t) => {
  const root = tempDir(t)
  const [before, after] = [join(root, 'before'), join(root, 'after')]
  const broker = await startLocalBroker(t, { dataFolder: before })
  const topic = topicAt(broker.publicUrl)
  await topic.create()
  const createdMs = Date.now()
  await eventually(() => assert.ok(Date.now() > createdMs + 10))
  await finishOne(topic, 'old')
  await broker.stop()
  cpSync(before, after, { recursive: true })
  const clock = t.mock.method(Date, 'now', () => createdMs + 5)
  const second = await startLocalBroker(t, { dataFolder: after })
  const moved = topicAt(second.publicUrl)
  clock.mock.restore()
  assert.equal((await moved.api.get('')).body.terms.length, 2)
  assert.equal((await finishOne(moved, 'new')).text, 'new')
  await second.stop()
})

test('a term that an operator opens gives the groups a new source, and fences above all lost ones', async (t) => {
  const topic = topicAt((await startLocalBroker(t)).publicUrl)
  await topic.create()
  const before = await finishOne(topic, 'old')
  await topic.api.post('/terms').send({}).expect(200)
  const after = await finishOne(topic, 'new')
  assert.equal(after.text, 'new')
  assert.notEqual(after.source, before.source)
  assert.ok(after.fence > before.fence + 1_000_000)
})

/** Stores a value, and returns the next record of a group, which it has finished. */
async function finishOne({ api, set }: Accounts, value: string) {
  await set(value).expect(201)
  const { delivery, records } = (await api.post('/groups/work/fetch?limit=1&wait=20s').expect(200)).body
  await api.post('/groups/work/settle').send({ delivery, rest: 'done' }).expect(200)
  return records[0] as { text: string; source: string; fence: number }
}

test('after a recovery, a broker that saw the lost records serves the new ones to all kinds of readers', async (t) => {
  const brokers = await startLocalCluster(t, 3, { 'webhooks.allow': '127.0.0.1' })
  const { body } = await topicAt(brokers[0]!.publicUrl).create({ replicationFactor: 1 })
  const holder = brokers.find(({ id }) => String(id) === body.partitions[0].replicas[0])!
  const { publicUrl: url } = brokers.find((broker) => broker !== holder)!
  const topic = topicAt(url)
  const start = (await topic.api.get('/records')).body.cursor as string
  const client = createSynodClient([url], { WebSocket, onWarning: () => {} })
  const table = await client.table('accounts')
  t.after(table.close)
  const webhookIds = await webhookIdsOf(t, topic)
  const saw = eventsOf(t, url, start)
  const lost = await topic.mark('lost')
  await topic.mark('lost too', 'eve')
  await saw(/lost too/)
  await eventually(() => assert.deepEqual([table.size, webhookIds.size], [2, 2]))
  await topic.api.get('/records?from=latest&key=ada&wait=100ms').expect(200)

  await holder.stop()
  const recovery = { dryRun: false, lost: [String(holder.id)] }
  await eventually(() => supertest(url).post('/v1/cluster/recovery').send(recovery).expect(200))
  await saw(/history-lost/)
  const waiting = topic.api.get('/records?from=earliest&key=ada&wait=20s').then(({ body }) => body.records)
  const fresh = await topic.mark('fresh')
  assert.deepEqual(
    [fresh.offset, textsOf(await waiting), await topic.texts(start)],
    [0, ['fresh'], ['fresh']],
  )
  await topic.set('stale').set('If-Match', lost.etag).expect(412)
  await eventually(() =>
    assert.deepEqual(
      [...table].map(([key, { text }]) => [key, text]),
      [['ada', 'fresh']],
    ),
  )
  await eventually(() => assert.ok(webhookIds.has(fresh.etag.slice(1, -1).replace('-', '-0-'))))
  assert.equal(webhookIds.size, 3)
  const file = join(tempDir(t), 'export.ndjson')
  const ranges = [{ partition: 0, nextOffset: 0, untilOffset: 1 }]
  writeFileSync(`${file}.progress`, JSON.stringify({ topic: 'accounts', topicId: body.id, ranges, bytes: 0 }))
  await assert.rejects(
    commandsAt(url)(`topic export accounts -o ${file} --resume`),
    /replaced the records of accounts from 0@0/,
  )
  const stop = new AbortController()
  for await (const record of client.consume('accounts', { group: 'worker', signal: stop.signal })) {
    assert.deepEqual([record.topicId, `"${record.term}-0"`], [body.id, fresh.etag])
    stop.abort()
  }
})
