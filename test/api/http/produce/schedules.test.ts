import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'

import type { TopicConfig } from '../../../../src/base/topic-settings.ts'
import {
  encodeScheduled,
  type ScheduledRecord,
} from '../../../../src/services/schedules/port/scheduled-record.ts'
import { SCHEDULE_LIMITS } from '../../../../src/services/schedules/port/schedules.ts'
import { eventually } from '../../../support/eventually.ts'
import { pluck, upTo } from '../../../support/lists.ts'
import { fields, openGateway, problem } from '../support/open-gateway.ts'
import { openPorts, type TestPorts } from '../support/test-ports.ts'
import { test } from '../../../support/runner/tiers.ts'

const PAST = '2020-01-01T00:00:00.000Z'
const TRACEPARENT = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'
let topicCount = 0

/** A gateway and a topic of its own. */
async function scene(t: TestContext, ports: TestPorts, config: Partial<TopicConfig> = {}, partitions = 1) {
  const { api, logged } = await openGateway(t, {}, ports)
  t.after(() => assert.deepEqual(logged, []))
  const name = `mails${++topicCount}`
  await ports.topics.add(name, partitions, config)
  const topic = `/v1/topics/${name}`
  const records = async () => (await api.get(`${topic}/records?limit=1000`).expect(200)).body.records
  const list = async (query = '') => (await api.get(`${topic}/schedules${query}`).expect(200)).body
  return {
    ...{ api, name, topic, records, list },
    put: (schedule: string, body: object) => api.put(`${topic}/schedules/${schedule}`).send(body),
    produce: (query: string, text = 'hello') => api.post(`${topic}/records?${query}`).type('text').send(text),
    /** Waits until only this many schedules are left, and returns the texts of the topic's records. */
    async appended(left = 0): Promise<string[]> {
      await eventually(async () => assert.equal((await list()).total, left))
      return (await records()).map(({ text }: { text: string }) => text)
    },
  }
}

test('a cluster that never schedules has no topic for it @long', async (t) => {
  const ports = await openPorts(t)
  const { api, topic, list } = await scene(t, ports)
  assert.deepEqual(await list(), { items: [], total: 0 })
  await api.delete(`${topic}/schedules/a`).expect(problem('schedule-not-found'))
  await api
    .post(`${topic}/erase`)
    .send({ keys: ['ada'] })
    .expect(202)
  assert.equal(ports.topics.known('_synod.schedules'), undefined)
})

test('schedules', async (suite) => {
  const ports = await openPorts(suite)

  await suite.test(
    'a delayed record is appended once, not before its time, and as it was sent',
    async (t) => {
      const { produce, appended, records } = await scene(t, ports)
      const sentMs = Date.now()
      const headers = { 'Record-Header-To': 'ada', traceparent: TRACEPARENT }
      const { body } = await produce('delay=300ms&key=k').set(headers).expect(202)
      assert.ok(Date.parse(body.at) >= sentMs + 299)
      assert.deepEqual(await appended(), ['hello'])
      const [record] = await records()
      assert.ok(Date.parse(record.timestamp) >= Date.parse(body.at) - 1)
      assert.deepEqual(
        [record.offset, record.key, record.headers],
        [0, 'k', { To: 'ada', traceparent: TRACEPARENT }],
      )
    },
  )

  await suite.test(
    'a repeated Idempotency-Key creates nothing, also after the schedule has ended',
    async (t) => {
      const { api, topic, produce, put, appended } = await scene(t, ports)
      const send = (text?: string) => produce('delay=1h', text).set('Idempotency-Key', 'a')
      const { body } = await send()
        .expect(202)
        .expect(fields({ duplicate: false }))
      await send()
        .expect(202, { ...body, duplicate: true })
        .expect('Idempotency-Replayed', 'true')
      await send('other').expect(problem('idempotency-key-reused'))
      await api.post(`${topic}/schedules/${body.schedule}/run`).expect(202)
      const named = () => put('b', { at: PAST, text: 'named' }).set('Idempotency-Key', 'b')
      await appended()
      await named().expect(201)
      await appended()
      await send()
        .expect(202)
        .expect(fields({ schedule: body.schedule, duplicate: true }))
      await named()
        .expect(200)
        .expect(fields({ duplicate: true }))
      assert.deepEqual(await appended(), ['hello', 'named'])
    },
  )

  await suite.test('a late retry of a PUT undoes neither a later one nor a cancellation', async (t) => {
    const { api, topic, put, appended } = await scene(t, ports)
    const send = (key: string, body: object) =>
      put('mail', { text: key, ...body }).set('Idempotency-Key', key)
    await send('a', { at: PAST }).expect(201)
    await appended()
    await send('b', { delay: '1h' }).expect(201)
    await send('a', { at: PAST })
      .expect(200)
      .expect(fields({ duplicate: true, at: PAST }))
    await send('c', { delay: '1h' }).expect(200)
    for (const key of ['b', 'c']) await send(key, { delay: '2h' }).expect(problem('idempotency-key-reused'))
    await api.get(`${topic}/schedules/mail`).expect(fields({ text: 'c' }))
    await api.delete(`${topic}/schedules/mail`).expect(200)
    await send('b', { delay: '1h' }).expect(fields({ duplicate: true }))
    assert.deepEqual(await appended(), ['a'])
  })

  await suite.test('PUT replaces, and DELETE says whether it was too late', async (t) => {
    const { api, topic, put, appended } = await scene(t, ports)
    const cancel = (name: string) => api.delete(`${topic}/schedules/${name}`)
    await put('a', { delay: '1h', text: 'first' }).expect(201)
    await put('b', { delay: '1h30m', text: 'never' }).expect(201)
    await put('a', { at: PAST, text: 'second' })
      .expect(200)
      .expect(fields({ at: PAST, duplicate: false }))
    for (const _ of upTo(2))
      await cancel('b')
        .expect(200)
        .expect(fields({ outcome: 'cancelled' }))
    assert.deepEqual(await appended(), ['second'])
    await cancel('a')
      .expect(200)
      .expect(fields({ outcome: 'too-late' }))
    await cancel('c').expect(problem('schedule-not-found'))
    await api
      .get(`${topic}/schedules/a`)
      .expect(problem('schedule-not-found', { detail: /already been appended/ }))
    await api
      .post(`${topic}/schedules/b/run`)
      .expect(problem('schedule-not-found', { detail: /was cancelled/ }))
  })

  await suite.test('a recurring schedule makes up for one turn, and a run keeps its next one', async (t) => {
    const { api, topic, put, records } = await scene(t, ports)
    const yearly = { cron: '0 9 1 7 *', timeZone: 'Europe/Berlin', value: { report: 1 } }
    await put('yearly', { ...yearly, at: PAST }).expect(201)
    for (const count of [1, 2]) {
      await eventually(async () => {
        await api.get(`${topic}/schedules/yearly`).expect(fields({ ...yearly, at: /-07-01T07:00:00.000Z$/ }))
        assert.equal((await records()).length, count)
      })
      if (count === 1) await api.post(`${topic}/schedules/yearly/run`).expect(202)
    }
  })

  await suite.test('a move keeps the record, and a put without one is refused', async (t) => {
    const { api, topic, put, appended } = await scene(t, ports)
    const move = (body: object) => api.patch(`${topic}/schedules/mail`).send(body)
    const at = new Date(Date.now() + 86_400_000).toISOString()
    await put('mail', { delay: '1h', text: 'hello' }).expect(201)
    await put('mail', { delay: '2h' }).expect(problem('invalid-field', { hint: /PATCH/ }))
    await move({ at }).expect(200).expect(fields({ at }))
    await api.get(`${topic}/schedules/mail`).expect(fields({ at, text: 'hello' }))
    for (const body of [{}, { delay: '9999d' }, { delay: '1s', at }])
      await move(body).expect(problem('invalid-field'))
    await move({ at: PAST }).expect(200)
    assert.deepEqual(await appended(), ['hello'])
    await move({ delay: '1h' }).expect(problem('schedule-not-found', { detail: /already been appended/ }))
  })

  await suite.test('the list is paged by due time, and copies records byte for byte', async (t) => {
    const [from, to] = [await scene(t, ports, {}, 2), await scene(t, ports, { origin: 'a copy' }, 2)]
    for (const hours of [3, 1, 2]) await from.put(`in${hours}`, { delay: `${hours}h`, text: 'x' }).expect(201)
    const json = ' {"n": 9007199254740993}\n'
    await from.api
      .post(`${from.topic}/records?delay=4h&partition=1&keyBase64=/w==`)
      .set({ 'Content-Type': 'application/json', 'Record-Headers-Base64': 'a=/w==, a=YQ==' })
      .send(json)
      .expect(202)
    const first = await from.list('?limit=3&encoded=true')
    assert.deepEqual(
      [pluck(first.items as { name: string }[], 'name'), first.total],
      [['in1', 'in2', 'in3'], 4],
    )
    const second = await from.list(`?encoded=true&pageToken=${first.nextPageToken}`)
    assert.equal(second.nextPageToken, undefined)
    const items = [...first.items, ...second.items]
    for (const { name, ...rest } of items) await to.put(name, rest).expect(201)
    assert.deepEqual((await to.list('?encoded=true')).items, items)
    await ports.topics.change(to.name, { origin: null })
    await to.api.post(`${to.topic}/schedules/${items[3].name}/run`).expect(202)
    await to.appended(3)
    await to.api
      .get(`${to.topic}/partitions/1/records/0`)
      .expect(200, json)
      .expect('Record-Key-Base64', '/w==')
    const owned = { at: items[0].at, encoded: items[0].encoded, owner: 'api-key:KijqdREQEUr1' }
    await to.put('owned', owned).expect(201)
    await to.api
      .get(`${to.topic}/schedules/owned`)
      .expect(({ body }) => assert.equal(body.owner, 'anonymous'))
  })

  await suite.test('a search finds names and keys, and each page examines a bounded number', async (t) => {
    const { api, topic, put, list } = await scene(t, ports)
    const before = SCHEDULE_LIMITS.searchedPerPage
    t.after(() => (SCHEDULE_LIMITS.searchedPerPage = before))
    SCHEDULE_LIMITS.searchedPerPage = 2
    const schedules = {
      'trial.1': { key: 'ada' },
      'trial.2': { keyBase64: 'Yv8=' },
      'report.1': { cron: '@yearly' },
      'trial.3': { key: 'bob', cron: '@yearly' },
      'report.2': { key: 'bob' },
    }
    for (const [index, [name, fields]] of Object.entries(schedules).entries())
      await put(name, { delay: `${index + 1}h`, text: 'x', ...fields }).expect(201)
    const pages = async (query: string, token?: string): Promise<string[]> => {
      const { items, nextPageToken } = await list(`?${query}${token ? `&pageToken=${token}` : ''}`)
      return [
        pluck(items as { name: string }[], 'name').join(),
        ...(nextPageToken ? await pages(query, nextPageToken) : []),
      ]
    }
    assert.deepEqual(await pages('prefix=report'), ['', 'report.1', 'report.2'])
    assert.deepEqual(await pages('prefix=trial&limit=1'), ['trial.1', 'trial.2', 'trial.3', ''])
    assert.deepEqual(await pages('keyPrefix=b'), ['trial.2', 'trial.3', 'report.2'])
    assert.deepEqual(await pages('recurring=true'), ['report.1,trial.3'])
    assert.deepEqual(await pages('recurring=true&prefix=t&keyPrefix=bo'), ['trial.3'])
    await api.get(`${topic}/schedules?prefix=x`).expect(fields({ scanned: 2, total: 5 }))

    const { nextPageToken } = await list('?recurring=true&complete=true&limit=1')
    await put('report.1', { delay: '1m', text: 'once' }).expect(200)
    await put('trial.1', { delay: '1m', cron: '@yearly', text: 'x' }).expect(200)
    assert.deepEqual(await pages('recurring=true&complete=true', nextPageToken), ['trial.3', 'trial.1'])
    assert.deepEqual(await pages('recurring=true'), ['trial.1,trial.3'])
  })

  await suite.test('bad times and records get a clear problem', async (t) => {
    const { produce, put, list } = await scene(t, ports, { maxRecordBytes: 10 })
    for (const query of [
      'at=1969-12-31T00:00:00Z',
      'at=soon',
      'delay=10',
      'delay=-1s',
      `delay=1s&at=${PAST}`,
      'delay=1s&acks=all',
    ])
      await produce(query).expect(problem('invalid-parameter'))
    for (const query of ['delay=36500d', 'at=2199-01-01T00:00:00+01:00'])
      await produce(query).expect(problem('invalid-field', { detail: /more than 10 years/ }))
    await produce('delay=1s', 'more than ten bytes').expect(problem('record-too-large'))
    await produce('delay=1s&partition=1').expect(problem('partition-not-found'))
    const record: ScheduledRecord = {
      form: 'json',
      value: Buffer.from('{'),
      headers: [],
      key: undefined,
      contentType: undefined,
      timestampMs: undefined,
      partition: undefined,
    }
    for (const [body, detail] of [
      [{ cron: '0 0 30 2 *', text: 'x' }, /matches no day/],
      [{ cron: '* * * * * *', text: 'x' }, /five fields/],
      [{ cron: '61 * * * *', text: 'x' }, /is not valid/],
      [{ cron: '@daily', timeZone: 'Mars', text: 'x' }, /no time zone 'Mars'/],
      [{ delay: '1s', timeZone: 'UTC' }, /Only 'cron'/],
      [{ text: 'when?' }, /none of/],
      [{ delay: '1s', encoded: 'AAAA' }, /not a record/],
      [{ delay: '1s', encoded: encodeScheduled(record) }, /not a record/],
    ] as const)
      await put('a', body).expect(problem('invalid-field', { detail }))
    await put('a', { dealy: '1s' }).expect(problem('unknown-field', { hint: /delay/ }))
    assert.equal((await list()).total, 0)
    const plain = await scene(t, ports, { transactions: false })
    await plain.produce('delay=1s').expect(problem('transactions-disabled'))
    const copy = { delay: '1s', encoded: encodeScheduled({ ...record, form: 'bytes' }) }
    await plain.put('a', copy).expect(problem('transactions-disabled'))
  })

  await suite.test(
    'the schedules of a full topic wait in order, say why, and delay no other topic',
    async (t) => {
      const full = await scene(t, ports, { retentionBytes: 2 ** 20, onFull: 'reject' })
      const filler = () => full.api.post(`${full.topic}/records`).type('text').send('x'.repeat(600_000))
      await eventually(() => filler().expect(problem('topic-full')))
      for (const day of [3, 1, 2])
        await full.produce(`at=2020-01-0${day}T00:00:00Z`, `day ${day}`).expect(202)
      await eventually(async () => assert.match((await full.list()).problem, /^topic-full: /))
      for (const _ of upTo(6)) {
        const other = await scene(t, ports)
        await other.produce('delay=0s').expect(202)
        assert.deepEqual(await other.appended(), ['hello'])
      }
      await ports.topics.change(full.name, { retentionBytes: null, onFull: 'trim' })
      await eventually(async () => assert.deepEqual(await full.list(), { items: [], total: 0 }))
      const { body } = await full.api.get(`${full.topic}/records?from=-3`)
      assert.deepEqual(pluck(body.records as { text: string }[], 'text'), ['day 1', 'day 2', 'day 3'])
    },
  )

  await suite.test('a deleted topic takes its schedules with it', async (t) => {
    const { api, name, topic, put, produce, list, appended } = await scene(t, ports)
    await put('a', { delay: '1h', text: 'old' }).expect(201)
    await api.delete(topic).expect(204)
    await ports.topics.add(name)
    assert.equal((await list()).total, 0)
    await api.post(`${topic}/schedules/a/run`).expect(problem('schedule-not-found'))
    await produce('delay=0s').expect(202)
    assert.deepEqual(await appended(), ['hello'])
  })

  await suite.test('a topic has a limited number of schedules', async (t) => {
    const { api, topic, put } = await scene(t, ports)
    const { perTopic } = SCHEDULE_LIMITS
    t.after(() => Object.assign(SCHEDULE_LIMITS, { perTopic }))
    SCHEDULE_LIMITS.perTopic = 3
    const answers = await Promise.all(upTo(5).map((at) => put(`s${at}`, { delay: '1h', text: 'x' })))
    assert.deepEqual(
      pluck(answers, 'status').toSorted((a, b) => a - b),
      [201, 201, 201, 429, 429],
    )
    const { schedule } = answers.find(({ status }) => status === 201)!.body
    await put(schedule, { delay: '2h', text: 'x' }).expect(200)
    await api.delete(`${topic}/schedules/${schedule}`).expect(200)
    await put('next', { delay: '1h', text: 'x' }).expect(201)
  })
})
