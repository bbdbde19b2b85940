import assert from 'node:assert/strict'
import { WebSocket } from 'ws'

import { eventually } from '../../../support/eventually.ts'
import { upTo } from '../../../support/lists.ts'
import { fields, problem } from '../support/open-gateway.ts'
import { idsOf, PARKING_QUEUE, QUEUE, startGroupBroker } from './group-broker.ts'
import { test } from '../../../support/runner/tiers.ts'

const HOUR_MS = 3_600_000
const valuesOf = (items: Record<string, unknown>[], name: string) => items.map((item) => item[name])

test('the unfinished records of a group @long', async (t) => {
  const { api, scene, url } = await startGroupBroker(t)
  const list = async (group: string, query: string) =>
    (await api.get(`${group}/records?${query}`).expect(200)).body
  const act = (group: string, body: object) => api.post(`${group}/records`).send(body)
  const stateOf = async (group: string) => (await api.get(group).expect(200)).body.verdict.state

  await t.test(
    'delayed ones are summed up by error over all pages, and retried or parked by error',
    async () => {
      const { group, fetch, settle } = await scene([130], QUEUE)
      const { delivery, ids } = await fetch('limit=200')
      const reasonOf = (index: number) => (index % 13 === 0 ? 'mailbox full' : `order ${index} not found`)
      const failed = ids.map((record: string, index: number) => ({
        record,
        reason: reasonOf(index),
        delayMs: HOUR_MS,
      }))
      await settle({ delivery, failed }).expect(200)
      await api.get(`${group}/errors?state=delayed`).expect({
        total: 130,
        items: [
          { error: 'order * not found', count: 120, reason: 'order 1 not found', varies: true },
          { error: 'mailbox full', count: 10, reason: 'mailbox full', varies: false },
        ],
      })
      const first = await list(group, 'state=delayed&limit=2&error=order+5+not+found')
      const second = await list(
        group,
        `state=delayed&limit=2&error=order+*+not+found&pageToken=${first.nextPageToken}`,
      )
      assert.deepEqual(
        [first.total, ...idsOf([...first.items, ...second.items])],
        [120, '0@1', '0@2', '0@3', '0@4'],
      )
      const { text, attempts, reason, nextAttemptAt } = first.items[0]
      assert.deepEqual([text, attempts, reason], ['job 1', 1, 'order 1 not found'])
      assert.equal(Math.round((Date.parse(nextAttemptAt) - Date.now()) / HOUR_MS), 1)

      await act(group, { action: 'retry', state: 'delayed', error: 'mailbox full' }).expect({ changed: 10 })
      const retried = await fetch('limit=200')
      assert.deepEqual(
        valuesOf(retried.records, 'text'),
        upTo(10).map((index) => `job ${index * 13}`),
      )
      await act(group, { action: 'park', state: 'delayed', error: 'order * not found' }).expect({
        changed: 120,
      })
      await act(group, { action: 'replay', records: ['0@1', '0@0', '7@0'] }).expect({ changed: 1 })
      await api.get(group).expect(fields({ running: 10, delayed: 1, parked: 119 }))
      await act(group, { action: 'dismiss', state: 'parked' }).expect({ changed: 119 })
    },
  )

  await t.test(
    'running ones name their holder, the longest first, and parking one leaves the others alone',
    async () => {
      const { group, fetch, settle, produce } = await scene([0, 3], QUEUE)
      const { delivery } = await fetch('member=ann')
      await produce({ partition: 0, text: 'later' })
      await fetch()
      const first = await list(group, 'state=running&limit=3')
      assert.deepEqual([...idsOf(first.items), first.items[0].holder], ['1@0', '1@1', '1@2', 'ann'])
      assert.deepEqual(idsOf((await list(group, `state=running&pageToken=${first.nextPageToken}`)).items), [
        '0@0',
      ])
      assert.equal((await api.get(group)).body.longestRunning.record, '1@0')

      await act(group, { action: 'park', records: ['1@1'] }).expect({ changed: 1 })
      await settle({ delivery, extend: true }).expect(fields({ lost: ['1@1'] }))
      await act(group, { action: 'dismiss', records: ['1@1'] }).expect({ changed: 1 })
      await settle({ delivery, extend: true, done: ['1@0'] }).expect(fields({ settled: 1, lost: ['1@1'] }))
      assert.deepEqual(idsOf((await list(group, 'state=running')).items), ['1@2', '0@0'])
    },
  )

  await t.test('in an ordered group, the record at the position is retried now, or parked', async () => {
    const { group, fetch, settle } = await scene([3, 0], {})
    const fail = (delivery: string) =>
      settle({ delivery, failed: [{ record: '0@0', reason: 'no', delayMs: HOUR_MS }] })
    assert.equal((await list(group, 'state=delayed')).total, 0)
    await fail((await fetch()).delivery)
    assert.deepEqual(valuesOf((await list(group, 'state=delayed')).items, 'reason'), ['no'])
    assert.equal(await stateOf(group), 'stuck')
    await act(group, { action: 'retry', state: 'delayed' }).expect({ changed: 1 })
    const { delivery } = await fetch()
    assert.deepEqual(valuesOf((await list(group, 'state=running')).items, 'attempts'), [2])
    await fail(delivery)
    // The second partition is empty, so its position is not a record yet.
    await act(group, { action: 'park', records: ['0@0', '0@1', '1@0'] }).expect({ changed: 1 })
    assert.deepEqual((await fetch()).ids, ['0@1', '0@2'])
    assert.deepEqual(valuesOf((await list(group, 'state=parked')).items, 'attempts'), [2])
    await api
      .patch(group)
      .send({ config: { maxOpen: 1 } })
      .expect(200)
    await act(group, { action: 'park', state: 'running' }).expect(
      problem('invalid-field', { hint: /maxOpen/ }),
    )
  })

  await t.test('a member continues behind a record that is parked while it runs', async (own) => {
    const { topic, group } = await scene([2], {})
    const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`)
    own.after(() => socket.terminate())
    let received = ''
    socket.on('message', (data: Buffer) => (received += data.toString()))
    const subscription = {
      topic: topic.split('/').at(-1),
      group: { name: 'g', member: 'ann' },
      credit: { records: 9, bytes: 1e6 },
    }
    socket.on('open', () =>
      socket.send(JSON.stringify({ type: 'subscribe', id: '1', sid: 'a', ...subscription })),
    )
    await eventually(() => assert.match(received, /job 1/))
    assert.deepEqual(valuesOf((await list(group, 'state=running')).items, 'holder'), ['ann'])
    received = ''
    await act(group, { action: 'park', state: 'running' }).expect({ changed: 1 })
    await eventually(() => assert.match(received, /revoked.*job 1/))
    assert.doesNotMatch(received, /job 0/)
  })

  await t.test('a selection must be clear', async () => {
    const { group } = await scene([1], QUEUE)
    for (const body of [
      { action: 'dismiss' },
      { action: 'dismiss', records: [] },
      { action: 'dismiss', state: 'delayed' },
      { action: 'retry', error: 'x' },
      { action: 'retry', state: 'delayed', records: ['0@0'] },
    ])
      await act(group, body).expect(problem('invalid-field'))
    await api.get(`${group}/records`).expect(problem('invalid-parameter'))
    await api.get(`${group}/records?state=parked&pageToken=x`).expect(problem('invalid-cursor'))
  })

  await t.test('groups sort worst first across pages, and the totals cover all of them', async () => {
    const { topic, fetch } = await scene([1], PARKING_QUEUE)
    await fetch(`wait=0&failed=${(await fetch()).delivery}`)
    await api.put(`${topic}/groups/z`).send({}).expect(201)
    // With so many, the shards share one survey among their callers.
    await Promise.all(
      upTo(330).map((index) => api.put(`${topic}/groups/a${index}`).send({ from: 'latest' }).expect(201)),
    )
    const page = async (query: string) =>
      (await api.get(`/v1/groups?topic=${topic.split('/').at(-1)}&sort=state&limit=1&${query}`).expect(200))
        .body
    const first = await page('')
    const second = await page(`pageToken=${first.nextPageToken}`)
    const third = await page(`pageToken=${second.nextPageToken}`)
    assert.deepEqual(
      [first, second, third].map(({ items: [{ name, verdict }] }) => `${name} ${verdict.state}`),
      ['z no-workers', 'g parked', 'a0 up-to-date'],
    )
    assert.deepEqual(third.totals, { groups: 332, problems: 0, warnings: 2 })
    assert.equal((await page('prefix=a')).totals.groups, 330)
  })
})
