import assert from 'node:assert/strict'
import { test } from 'node:test'

import { fields, problem, rawConnection } from '../support/open-gateway.ts'
import { QUEUE, startGroupBroker } from './group-broker.ts'

test('HTTP workers', async (t) => {
  const { api, scene, url, broker } = await startGroupBroker(t)

  await t.test(
    'next creates the group, returns the value with its headers, and settles the previous record',
    async () => {
      const { group, produce } = await scene([0])
      await produce({ key: 'a b', text: 'hello', headers: { trace: 'x' } }, { key: 'gone' })
      const { headers } = await api
        .post(`${group}/next?mode=queue&done=&failed=`)
        .set('Origin', url)
        .expect(200, 'hello')
        .expect('Synod-Attempt', '1')
        .expect('Synod-Lease-Ms', /^\d{5}$/)
        .expect('Synod-Source', /./)
        .expect('Synod-Topic-Id', /^[\da-f]{16}$/)
        .expect('Record-Key', 'a%20b')
        .expect('Record-Header-trace', 'x')
        .expect('Content-Security-Policy', /sandbox/)
        .expect('Access-Control-Expose-Headers', /Synod-Delivery/)
      const second = await api
        .post(`${group}/next?done=${headers['synod-delivery']}`)
        .expect(200, Buffer.alloc(0))
        .expect('Record-Tombstone', 'true')
        .expect('Content-Type', 'application/octet-stream')
      await api
        .post(`${group}/next?wait=0&done=${second.headers['synod-delivery']}`)
        .expect(204)
        .expect('Synod-Why', 'no-records')
      await api.get(group).expect(fields({ mode: 'queue', lag: 0, open: 0, coordinator: '1' }))
    },
  )

  await t.test('from applies only to a new group', async () => {
    const { fetch, produce } = await scene([3])
    assert.equal((await fetch('from=latest&wait=0')).why, 'no-records')
    await produce({ text: 'new' })
    assert.deepEqual((await fetch('from=latest')).ids, ['0@3'])
  })

  await t.test('a failed record returns after its delay, and its old delivery is lost', async () => {
    const { group, fetch } = await scene([1], QUEUE)
    const first = await fetch()
    const second = await fetch(`failed=${first.delivery}&reason=timeout`)
    assert.equal(second.records[0].attempt, 2)
    await api
      .post(`${group}/fetch?wait=0&done=${first.delivery}`)
      .expect('Synod-Lost', '0@0')
      .expect(fields({ lost: ['0@0'] }))
    assert.deepEqual((await fetch(`failed=${second.delivery}&delay=600s&wait=150ms`)).ids, [])
    await api.get(group).expect(fields({ lag: 1, open: 1 }))
  })

  await t.test('settle gives each record its own outcome, and extends the rest', async () => {
    const { group, fetch } = await scene([4], QUEUE)
    const { delivery } = await fetch()
    const outcomes = {
      done: ['0@0'],
      failed: [{ record: '0@1', delayMs: null }],
      released: ['0@2'],
      delayMs: 0,
    }
    const { body } = await api
      .post(`${group}/settle`)
      .send({ delivery, ...outcomes, extend: true })
      .expect(fields({ settled: 3, lost: [] }))
    assert.ok(body.leaseMs > 0)
    const { records } = await fetch(`done=${delivery}`)
    const attempts = records.map(({ offset, attempt }: Record<string, number>) => [offset, attempt])
    assert.deepEqual(Object.fromEntries(attempts), { 1: 2, 2: 1 })
  })

  await t.test('a worker postpones a record without an attempt, and fails another permanently', async () => {
    const { group, fetch } = await scene([2], QUEUE)
    const first = await fetch('limit=1')
    const second = await fetch(`released=${first.delivery}`)
    assert.deepEqual(second.ids, ['0@1'])
    const third = await fetch(`failed=${second.delivery}&park=true&wait=20s`)
    assert.deepEqual([third.ids, third.records[0].attempt], [['0@0'], 1])
    await api.get(group).expect(fields({ parked: 1 }))
    await api.post(`${group}-missing/next?create=false`).expect(problem('group-not-found'))
  })

  await t.test(
    'limit and maxBytes cut a delivery in both modes, and done covers only what was sent',
    async () => {
      for (const mode of ['queue', 'ordered']) {
        const { fetch } = await scene([5], { mode })
        const first = await fetch('limit=2')
        const second = await fetch(`maxBytes=1&done=${first.delivery}`)
        const third = await fetch(`done=${second.delivery}`)
        assert.deepEqual([first.ids, second.ids, third.ids], [['0@0', '0@1'], ['0@2'], ['0@3', '0@4']], mode)
      }
    },
  )

  await t.test('an ordered partition has one worker at a time', async () => {
    const { group, fetch } = await scene([2])
    const { headers } = await api.post(`${group}/next`).expect(200, 'job 0').expect('Synod-Fence', /^\d+$/)
    assert.deepEqual((await fetch('wait=0')).ids, [])
    const { records } = await fetch(`done=${headers['synod-delivery']}`)
    assert.ok(records[0].offset === 1 && records[0].fence > Number(headers['synod-fence']))
  })

  await t.test('a retry with the same Idempotency-Key gets the same record', async () => {
    const { group } = await scene([2], QUEUE)
    const next = (key: string) => api.post(`${group}/next`).set('Idempotency-Key', key)
    await next('a').expect('job 0')
    await next('a').expect('job 0').expect('Synod-Attempt', '1')
    await next('b'.repeat(255)).expect('job 1')
    await next('a b').expect(problem('invalid-parameter'))
  })

  await t.test('a worker that never settles fills only its own group', async () => {
    const { topic, group, fetch } = await scene([5], { mode: 'queue', config: { maxOpen: 2 } })
    assert.equal((await fetch()).ids.length, 2)
    assert.equal((await fetch('wait=0')).why, 'open-full')
    await api.get(group).expect(fields({ blockedBy: 'running' }))
    await api.post(`${topic}/groups/other/next`).expect(200)
  })

  await t.test('invalid fetches create nothing', async () => {
    const { topic, group } = await scene([1])
    await api
      .post(`${group}/next?mode=queu`)
      .expect(problem('invalid-parameter', { hint: /Did you mean 'queue'/ }))
    for (const query of ['wait=61s', 'limit=0', 'limit=1001', 'delay=soon', 'done=a&failed=a'])
      await api.post(`${group}/fetch?${query}`).expect(problem('invalid-parameter'))
    await api.post(`${group}/next?limit=2`).expect(problem('unknown-parameter'))
    await api.post(`${group}/next?from=newest`).expect(problem('invalid-offset'))
    await api.post(`${group}/next?from=99`).expect(problem('offset-out-of-range'))
    await api
      .post(`${group}/fetch`)
      .send({ mode: 'queue' })
      .expect(problem('invalid-parameter', { hint: /query/ }))
    await api
      .post(`${topic}/groups/a%0Ab/next`)
      .expect(problem('invalid-parameter', { detail: /group name/ }))
    await api.post('/v1/topics/missing/groups/g/next').expect(problem('topic-not-found'))
    for (const path of ['stream', 'events', 'records', 'partitions/0/records'])
      await api.get(`${topic}/${path}?group=g`).expect(problem('unknown-parameter', { hint: /\/next/ }))
    await api.get(`/v1/groups?topic=${topic.split('/').at(-1)}`).expect({ items: [] })
  })

  await t.test('invalid settlements change nothing', async () => {
    const { topic, group, fetch, settle } = await scene([2], QUEUE)
    const { delivery } = await fetch()
    const foreign = (await api.post(`${topic}/groups/other/fetch?mode=queue`)).body.delivery
    for (const wrong of [foreign, delivery.slice(0, -2), '0@0', 'x'.repeat(5_000)]) {
      await settle({ delivery: wrong, rest: 'done' }).expect(problem('invalid-delivery'))
      await api.post(`${group}/next?done=${wrong}`).expect(problem('invalid-delivery'))
    }
    await settle({ delivery, done: ['0@99', '7@0'] }).expect({ settled: 0, lost: ['0@99', '7@0'] })
    for (const body of [
      {},
      { done: [0] },
      { done: ['0@-1'] },
      { done: ['0@0'], released: ['0@0'] },
      { rest: 'abandoned' },
    ])
      await settle({ delivery, ...body }).expect(problem('invalid-field'))
    await settle({ delivery, failed: [{ record: '0@0', delay: 1 }] }).expect(
      problem('unknown-field', { hint: /delayMs/ }),
    )
    await api.post(`${group}/next?mode=ordered&done=${delivery}`).expect(problem('group-config-differs'))
    await api.get(group).expect(fields({ lag: 2, open: 2 }))
  })

  await t.test('a waiting worker that disconnects costs the next record no attempt', async () => {
    const { group, fetch, produce, caughtUp } = await scene([1], QUEUE)
    const { socket, closed } = await rawConnection(t, Number(new URL(url).port))
    socket.write(`POST ${group}/next?done=${(await fetch()).delivery} HTTP/1.1\r\nHost: localhost\r\n\r\n`)
    await caughtUp()
    socket.end()
    await closed
    await produce({ text: 'new' })
    await api.post(`${group}/next`).expect(200, 'new').expect('Synod-Attempt', '1')
  })

  await t.test('neither a waiting worker nor one with a delivery brings a deleted group back', async () => {
    const { group, fetch, caughtUp } = await scene([1], QUEUE)
    const path = `${group}/next?done=${(await fetch()).delivery}`
    await Promise.all([
      api.post(path).expect(problem('group-not-found')),
      caughtUp().then(() => api.delete(group).expect(204)),
    ])
    await api.post(path).expect(problem('group-not-found'))
    await api.get(group).expect(404)
  })

  await t.test('deleting the topic ends a wait', async () => {
    const { topic, group, fetch, caughtUp } = await scene([1], QUEUE)
    const waiting = api
      .post(`${group}/next?done=${(await fetch()).delivery}`)
      .expect(problem('topic-deleted'))
    await Promise.all([waiting, caughtUp().then(() => api.delete(topic).expect(204))])
  })

  await t.test('a broker that stops ends a wait with an empty response', async () => {
    const { group, fetch, caughtUp } = await scene([1], QUEUE)
    const waiting = api.post(`${group}/next?wait=60s&done=${(await fetch()).delivery}`).expect(204)
    await Promise.all([waiting, caughtUp().then(() => broker.stop())])
  })
})
