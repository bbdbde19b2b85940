import assert from 'node:assert/strict'
import { createSynodClient } from 'synod-client'

import { eventually } from '../../../support/eventually.ts'
import { upTo } from '../../../support/lists.ts'
import { test } from '../../../support/runner/tiers.ts'
import { fields, problem } from '../support/open-gateway.ts'
import { QUEUE, startGroupBroker } from './group-broker.ts'

test('the state and the cancellation of one job', async (t) => {
  const { api, scene, url } = await startGroupBroker(t)
  const act = (group: string, action: string, ...records: string[]) =>
    api.post(`${group}/records`).send({ action, records })
  const states = (group: string, ...offsets: number[]) =>
    Promise.all(
      offsets.map(async (offset) => (await api.get(`${group}/records/0@${offset}`).expect(200)).body.state),
    )
  const unchanged = (detail: RegExp) => problem('record-unchanged', { detail })

  await t.test('each state is reported, and an action that changes nothing says why', async () => {
    const { group, fetch, settle } = await scene([6], QUEUE)
    const { delivery } = await fetch('limit=3')
    await settle({ delivery, done: ['0@0'], failed: [{ record: '0@1', reason: 'full', delayMs: 600_000 }] })
    await act(group, 'park', '0@4', '0@4', '0@5').expect({ changed: 2 })
    assert.deepEqual(await states(group, ...upTo(5)), ['finished', 'delayed', 'running', 'waiting', 'parked'])
    await api.get(`${group}/records/0@1`).expect(fields({ attempts: 1, reason: 'full' }))
    await api.get(group).expect(fields({ lag: 3, parked: 2 }))
    await act(group, 'park', '0@0').expect(unchanged(/already finished/))
    await act(group, 'park', '0@4').expect(unchanged(/already parked/))
    await act(group, 'dismiss', '0@3').expect(unchanged(/not parked. It is waiting/))
    await act(group, 'replay', '0@5').expect({ changed: 1 })
    assert.deepEqual((await fetch('limit=9')).ids, ['0@3', '0@5'])
  })

  await t.test('an offset without a record of the group has no state, and cannot be parked', async () => {
    const { topic, group, produce, fetch } = await scene([1], { ...QUEUE, selection: { keys: ['a'] } })
    await produce(...['b', 'a', 'a'].map((key) => ({ key, text: 'job' })))
    await api.post(`${topic}/partitions/0/trim`).send({ beforeOffset: 1 }).expect(200)
    await api.get(`${group}/records/0@0`).expect(problem('offset-trimmed'))
    for (const [id, detail] of Object.entries({ '0@1': /selection/, '0@4': /yet/, '1@0': /partition/ })) {
      await api.get(`${group}/records/${id}`).expect(problem('record-not-in-group', { detail }))
      await act(group, 'park', id).expect(unchanged(detail))
    }
    await act(group, 'park', '0@2').expect({ changed: 1 })
    assert.deepEqual((await fetch('limit=1')).ids, ['0@3'])
  })

  await t.test(
    'a job in the backlog of its key stays cancelled after it has become a dead letter',
    async () => {
      const config = { order: 'key', maxOpen: 10, deadLetterTopic: (await scene([0])).name }
      const { group, produce, fetch, settle, caughtUp } = await scene([0], { mode: 'queue', config })
      await produce(...['a', 'a', 'b', 'a', 'a'].map((key) => ({ key, text: 'job' })))
      const { delivery } = await fetch('limit=9')
      await settle({ delivery, done: ['0@2'] })
      assert.deepEqual(await states(group, 1, 2, 3), ['waiting', 'finished', 'waiting'])
      await act(group, 'park', '0@1', '0@2', '0@3').expect({ changed: 2 })
      await eventually(async () => assert.deepEqual(await states(group, 1, 3), ['finished', 'finished']))
      const last = await fetch(`done=${delivery}`)
      assert.deepEqual(last.ids, ['0@4'])
      await settle({ delivery: last.delivery, rest: 'done' })
      await caughtUp()
    },
  )

  await t.test('cancellations are bounded, and never stop the jobs before them', async () => {
    const { group, fetch } = await scene([9], { mode: 'queue', config: { maxOpen: 3 } })
    const full = problem('invalid-field', { hint: /maxOpen/ })
    await act(group, 'park', '0@1', '0@2', '0@3').expect(full)
    for (const id of ['0@1', '0@2', '0@3'])
      for (const action of ['park', 'dismiss']) await act(group, action, id).expect(200)
    await act(group, 'park', '0@4').expect(full)
    assert.deepEqual((await fetch('limit=2')).ids, ['0@0', '0@4'])
  })

  await t.test('an ordered group knows its delivery, and parks only at its position', async () => {
    const { group, fetch, settle } = await scene([4], {})
    await settle({ delivery: (await fetch('limit=3')).delivery, done: ['0@0'] })
    assert.deepEqual(await states(group, ...upTo(4)), ['finished', 'running', 'running', 'waiting'])
    await act(group, 'park', '0@3').expect(unchanged(/ordered group/))
  })

  await t.test(
    'the library cancels although the response is lost, and many other actions follow',
    async () => {
      const { name, group } = await scene([12], QUEUE)
      let isFirst = true
      const lossy: typeof fetch = async (target, init) => {
        const response = await fetch(target, init)
        if (!isFirst) return response
        isFirst = false
        for (const offset of upTo(10)) await act(group, 'park', `0@${offset}`).expect(200)
        throw new Error('The response is lost.')
      }
      const jobs = createSynodClient(url, { fetch: lossy, onWarning() {} }).jobs(name, 'g')
      const job = { partition: 0, offset: 11 }
      await jobs.cancel(job)
      assert.equal((await jobs.get(job)).state, 'parked')
      await assert.rejects(jobs.cancel(job), { code: 'record-unchanged' })
    },
  )
})
