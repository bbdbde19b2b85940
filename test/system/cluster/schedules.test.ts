import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { filesWith, marker } from '../../support/files-with.ts'
import { pluck, upTo } from '../../support/lists.ts'
import { call, createTopic, json } from '../api.ts'

const WAIT_MS = 60_000

test('schedules on three brokers', async (t) => {
  const cluster = await startDev(t, { args: ['--no-restart'] })
  let { url } = cluster.broker('1')
  const succeed = (path: string, init?: RequestInit) =>
    within(WAIT_MS, async () => {
      const { status, body } = await call(url, path, init)
      assert.ok(status < 300, JSON.stringify(body))
      return body
    })
  const put = (topic: string, name: string, body: object) =>
    succeed(`/v1/topics/${topic}/schedules/${name}`, json('PUT', body, { 'idempotency-key': name }))
  const left = (topic: string, total: number) =>
    within(WAIT_MS, async () =>
      assert.equal((await succeed(`/v1/topics/${topic}/schedules`))['total'], total),
    )

  await t.test(
    'an erasure removes the schedules of its keys and of deleted topics from every file',
    async () => {
      const [key, pending, appended, orphaned] = [marker(), marker(), marker(), marker()]
      for (const topic of ['mails', 'gone']) await createTopic(url, topic, { partitions: 1 })
      await put('mails', 'pending', { cron: '@yearly', delay: '1h', key, text: pending })
      await put('mails', 'appended', { delay: '0s', key, text: appended })
      await put('mails', 'kept', { delay: '1h', key: 'bob', text: 'kept' })
      await put('gone', 'orphaned', { delay: '1h', text: orphaned })
      await left('mails', 2)
      await within(WAIT_MS, () => assert.notDeepEqual(filesWith(cluster.folder, pending), []))
      await succeed('/v1/topics/gone', { method: 'DELETE' })
      const { id } = await succeed('/v1/topics/mails/erase', json('POST', { keys: [key] }))
      await within(WAIT_MS, async () =>
        assert.equal((await succeed(`/v1/operations/${String(id)}`))['state'], 'done'),
      )
      for (const text of [key, pending, appended, orphaned])
        assert.deepEqual(filesWith(cluster.folder, text), [])
      assert.deepEqual(
        pluck((await succeed('/v1/topics/mails/schedules'))['items'] as { text: string }[], 'text'),
        ['kept'],
      )
    },
  )

  await t.test('each record is appended once although the broker that fires them is killed', async () => {
    await createTopic(url, 'jobs', { partitions: 3 })
    const names = upTo(200).map((at) => `job${at}`)
    await Promise.all(names.map((name, at) => put('jobs', name, { delay: `${500 + 10 * at}ms`, key: name })))
    const firing = await within(WAIT_MS, async () => {
      for (const broker of cluster.brokers()) {
        const { text } = (await call(broker.url, '/metrics')).body
        if (Number(/^synod_schedules_appended_total (\d+)$/m.exec(String(text))?.[1]) > 1) return broker.id
      }
      throw new Error('No broker has appended a record yet.')
    })
    cluster.kill(firing)
    ;({ url } = cluster.brokers().find(({ id }) => id !== firing)!)
    await left('jobs', 0)
    await within(WAIT_MS, async () => {
      const { records } = await succeed('/v1/topics/jobs/records?limit=1000&consistency=linearizable')
      assert.deepEqual(pluck(records as { key: string }[], 'key').sort(), names.toSorted())
    })
  })
})
