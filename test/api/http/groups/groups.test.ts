import assert from 'node:assert/strict'

import { pluck } from '../../../support/lists.ts'
import { fields, problem } from '../support/open-gateway.ts'
import { idsOf, PARKING_QUEUE, QUEUE, startGroupBroker } from './group-broker.ts'
import { test } from '../../../support/runner/tiers.ts'

test('administering groups @long', async (t) => {
  const { api, scene } = await startGroupBroker(t, { autoCreateGroups: false })

  await t.test(
    'a new cluster has no groups, and creates none on first use if autoCreateGroups is off',
    async () => {
      const { group } = await scene([1])
      await api
        .post(`${group}/next?mode=queue`)
        .expect(problem('group-not-found', { hint: /curl -X PUT .*"queue"/ }))
      await api.get('/v1/groups').expect({ items: [] })
      await api.get(group).expect(problem('group-not-found'))
      await api.get(`${group}/records?state=parked`).expect(problem('group-not-found'))
      await api.delete(group).expect(problem('group-not-found'))
    },
  )

  await t.test('PUT creates a group once, and its mode is fixed', async () => {
    const { group } = await scene([3, 1])
    const positions = [
      { partition: 0, nextOffset: 3 },
      { partition: 1, nextOffset: 1 },
    ]
    await api.put(group).send({ mode: 'queue', from: 'latest' }).expect(201).expect(fields({ positions }))
    await api.put(group).expect(200)
    await api.put(group).send({ mode: null, from: '0@99' }).expect(200).expect(fields({ positions }))
    const differences = [
      { field: 'mode', asked: 'ordered', actual: 'queue' },
      { field: 'config.maxAttempts', asked: null, actual: 20 },
    ]
    await api
      .put(group)
      .send({ mode: 'ordered', config: { maxAttempts: null } })
      .expect(problem('group-config-differs', { differences }))
  })

  await t.test('invalid settings are rejected with a hint', async () => {
    const { name, group } = await scene([0])
    const put = (body: object) => api.put(group).send(body)
    await put({ mode: 'Queue' }).expect(problem('invalid-field', { hint: /Did you mean 'queue'/ }))
    await put({ leaseMs: 5_000 }).expect(problem('unknown-field', { hint: /config\/leaseMs/ }))
    await api
      .put('/v1/topics/compacted')
      .send({ config: { cleanup: 'compact' } })
      .expect(201)
    const invalid = [
      { leaseMs: 30 },
      { maxAttempts: 0 },
      { retryMs: -1 },
      { maxOpen: 100_001 },
      { order: 'key' },
      { deadLetterTopic: name },
      { deadLetterTopic: 'missing' },
      { deadLetterTopic: 'compacted' },
    ]
    for (const config of invalid) await put({ config }).expect(problem('invalid-config'))
    await put({ config: { deadLetterTopic: '_synod.groups' } }).expect(400, /reserved/)
    await put(QUEUE).expect(201)
    for (const config of invalid) await api.patch(group).send({ config }).expect(problem('invalid-config'))
  })

  await t.test('PATCH pauses a group and changes its settings', async () => {
    const { group, fetch } = await scene([1], QUEUE)
    const { body } = await api
      .patch(group)
      .send({ paused: true, config: { maxAttempts: null } })
      .expect(200)
    assert.deepEqual([body.config.maxAttempts, body.config.retryMs], [null, 0])
    assert.equal((await fetch('wait=0')).why, 'paused')
    const [{ ids }] = await Promise.all([fetch(), api.patch(group).send({ paused: false })])
    assert.deepEqual(ids, ['0@0'])
  })

  await t.test('an ETag allows one change, and never matches a later group', async () => {
    const { group, fetch } = await scene([1], QUEUE)
    const etag = (await api.get(group)).headers['etag']!
    await fetch()
    const racing = await Promise.all(
      [1, 2, 3].map((retryMs) => api.patch(group).set('If-Match', etag).send({ config: { retryMs } })),
    )
    assert.deepEqual(
      pluck(racing, 'status').toSorted((a, b) => a - b),
      [200, 412, 412],
    )
    await api
      .post(`${group}/seek`)
      .set('If-Match', etag)
      .send({ to: 'latest' })
      .expect(problem('etag-mismatch', { detail: /group/ }))
    await api.delete(group).expect(204)
    const created = await api.put(group).expect(201)
    await api.delete(group).set('If-Match', etag).expect(412)
    await api.delete(group).set('If-Match', created.headers['etag']!).expect(204)
  })

  await t.test('lists are sorted and paged across topics', async () => {
    const [one, two] = [await scene([2], {}), await scene([0])]
    for (const { topic } of [two, one])
      for (const name of ['x-b', 'x-a']) await api.put(`${topic}/groups/${name}`).expect(201)
    const first = (await api.get('/v1/groups?prefix=x-&limit=3')).body
    const second = (await api.get(`/v1/groups?prefix=x-&limit=1&pageToken=${first.nextPageToken}`)).body
    assert.deepEqual(
      [...first.items, ...second.items].map(({ name, lag }) => `${name} ${lag}`),
      ['x-a 2', 'x-b 2', 'x-a 0', 'x-b 0'],
    )
    assert.equal(second.nextPageToken, undefined)
    assert.equal((await api.get(`/v1/groups?topic=${one.topic.split('/').at(-1)}`)).body.items.length, 3)
    await api.get('/v1/groups?pageToken=abc').expect(problem('invalid-cursor'))
  })

  await t.test('a seek moves only the partitions that it names, and a dry run none', async () => {
    const { group, fetch } = await scene([3, 2], { from: 'latest' })
    const seek = (body: object) => api.post(`${group}/seek`).send(body)
    const moved = fields({ positions: [{ partition: 0, before: 3, after: 1, records: -2 }] })
    await seek({ to: '-2', partitions: [0], dryRun: true }).expect(moved)
    await seek({ to: '0@4' }).expect(problem('offset-out-of-range'))
    await seek({ to: '1' }).expect(problem('invalid-offset'))
    await seek({ to: 'latest', partitions: [2] }).expect(problem('partition-not-found'))
    await seek({ to: 'latest', partitions: [] }).expect(problem('invalid-field'))
    await seek({ to: '0@1' }).expect(moved)
    await api.get(group).expect(fields({ lag: 2 }))
    assert.deepEqual((await fetch()).ids, ['0@1', '0@2'])
  })

  await t.test('a seek in a queue waits for running leases', async () => {
    const { group, fetch } = await scene([1], QUEUE)
    const { delivery } = await fetch()
    assert.ok((await api.post(`${group}/seek`).send({ to: 'earliest' })).body.withinMs > 0)
    assert.deepEqual((await fetch('wait=0')).ids, [])
    assert.deepEqual((await fetch(`done=${delivery}`)).ids, ['0@0'])
  })

  await t.test('parked records are listed with their content, replayed and dismissed', async () => {
    const { group, fetch, produce } = await scene([2], PARKING_QUEUE)
    await produce({ text: 'x'.repeat(600_000) }, { text: 'y'.repeat(600_000) })
    let last = await fetch()
    while (last.delivery !== undefined)
      last = await fetch(`wait=0&failed=${last.delivery}&reason=${'r'.repeat(300)}`)
    const page = async (query: string) =>
      (await api.get(`${group}/records?state=parked&${query}`).expect(200)).body
    const first = await page('limit=1')
    const second = await page(`pageToken=${first.nextPageToken}`)
    const third = await page(`pageToken=${second.nextPageToken}`)
    assert.deepEqual(
      [first, second, third].map(({ items }) => idsOf(items)),
      [['0@0'], ['0@1', '0@2'], ['0@3']],
    )
    assert.equal(third.nextPageToken, undefined)
    const { text, attempts, reason } = second.items[0]
    assert.deepEqual([text, attempts, reason], ['job 1', 1, 'r'.repeat(200)])

    const act = (action: string, body: object) => api.post(`${group}/records`).send({ action, ...body })
    for (const body of [{}, { state: 'parked', records: ['0@0'] }])
      await act('dismiss', body).expect(problem('invalid-field'))
    await act('replay', { records: ['0@1', '0@99', '9@0'] }).expect({ changed: 1 })
    await act('dismiss', { records: ['0@0'] }).expect({ changed: 1 })
    await act('dismiss', { state: 'parked' }).expect({ changed: 2 })
    assert.deepEqual((await fetch()).ids, ['0@1'])
  })

  await t.test('the status shows a failing record and the fetches, and the lag has a history', async () => {
    const { topic, group, fetch } = await scene([1, 1], { config: { retryMs: 60_000 } })
    await fetch(`wait=0&failed=${(await fetch('limit=1')).delivery}`)
    await api.get(group).expect(fields({ stuckPartitions: 1, fetches: 1 }))
    await api
      .get(`${group}/lag`)
      .expect(200)
      .expect(fields({ intervalMs: 5_000 }))
    await api.get(`${topic}/groups/other/lag`).expect(problem('group-not-found'))
  })

  await t.test('an ordered group replays nothing, and removes only its members', async () => {
    const { group, fetch } = await scene([1], { config: { maxAttempts: 1 } })
    await fetch(`wait=0&failed=${(await fetch()).delivery}`)
    await api
      .post(`${group}/records`)
      .send({ action: 'replay', state: 'parked' })
      .expect(problem('invalid-field', { hint: /Dismiss/ }))
    await api
      .post(`${group}/records`)
      .send({ action: 'dismiss', records: ['0@0'] })
      .expect({ changed: 1 })
    await api.delete(`${group}/members/unknown`).expect(problem('not-found'))
  })
})
