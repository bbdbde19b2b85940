import assert from 'node:assert/strict'
import { test } from 'node:test'
import { getGroup } from '../../../src/cli/client/calls.ts'
import { dataOf } from '../../../src/cli/client/cluster-client.ts'
import { mapConcurrently } from '../../../src/base/collections.ts'
import { within } from '../../support/eventually.ts'
import { startHttpServer } from '../../support/http-server.ts'
import { pluck, upTo } from '../../support/lists.ts'
import { NO_QUORUM } from '../faulty-proxy.ts'
import { startBackupScene, startSite, type Site } from './backup-scene.ts'

const SCHEDULES = '/v1/topics/{topic}/schedules'

test('schedules return, and one that came due fires once, also if the restore is interrupted', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  const put = (schedule: string, body: object) =>
    source.api.PUT(`${SCHEDULES}/{schedule}`, { params: { path: { topic: 'mails', schedule } }, body })
  const listed = async ({ api }: Site) => {
    const { items } = await dataOf(api.GET(SCHEDULES, { params: { path: { topic: 'mails' } } }))
    return items.filter(({ name }) => name !== 'soon').toSorted((a, b) => a.name.localeCompare(b.name))
  }
  await source.topic('mails', 1)
  await put('yearly', {
    cron: '0 9 29 2 *',
    timeZone: 'Europe/Berlin',
    key: 'ada',
    value: { a: 1 },
    headers: { b: 'c' },
  })
  await mapConcurrently(upTo(20), 20, (index) =>
    put(`later-${index}`, { delay: '7d', text: `mail ${index}` }),
  )
  await put('soon', { delay: '7d', text: 'due' })
  // A schedule that is due waits while its topic is closed.
  await source.direct('topic set mails closed=true')
  await source.api.POST(`${SCHEDULES}/{schedule}/run`, {
    params: { path: { topic: 'mails', schedule: 'soon' } },
  })
  await backUp()

  fresh.proxy.fault = ({ method }) => (method === 'PATCH' ? NO_QUORUM : undefined)
  await assert.rejects(restore('--retry-for 0'), { exitCode: 75 })
  fresh.proxy.fault = () => {}
  assert.match(await restore(), /1 record, 22 schedules.*1 schedule of mails came due/s)
  assert.deepEqual(await listed(fresh), await listed(source))
  await restore('--rename mails=copy --no-schedules')
  assert.equal(await fresh.direct('schedule list copy'), 'Topic copy has no schedules.')
  await fresh.direct('topic set mails closed=false')
  await within(60_000, async () =>
    assert.equal(await fresh.direct('tail mails --until latest'), '0@0 v0\n0@1 due'),
  )
})

test('schedules with the same due time keep their order, also after an interruption', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  const path = { topic: 'prices' }
  const names = async ({ api }: Site) =>
    pluck((await dataOf(api.GET(SCHEDULES, { params: { path } }))).items, 'name')
  await source.topic('prices', 0)
  const nowMs = Date.now()
  for (const index of upTo(24)) {
    const body = { at: new Date(nowMs + 3_600_000 + (index % 2)).toISOString(), text: String(index) }
    await source.api.PUT(`${SCHEDULES}/{schedule}`, {
      params: { path: { ...path, schedule: `s${index}` } },
      body,
    })
  }
  await backUp()
  fresh.proxy.fault = (request) => (request.path.endsWith('/s6') ? NO_QUORUM : undefined)
  await assert.rejects(restore('--retry-for 0'), { exitCode: 75 })
  // The retry of this request arrives long after the requests that were sent with it.
  let failureCount = 0
  fresh.proxy.fault = (request) =>
    request.path.endsWith('/s3') && failureCount++ === 0 ? NO_QUORUM : undefined
  await restore()
  assert.deepEqual(await names(fresh), await names(source))
})

test('a webhook returns paused at its position, and one that the cluster refuses is named', async (t) => {
  const flags = { 'webhooks.allow': '127.0.0.1' }
  const { source, fresh, backUp, restore } = await startBackupScene(t, { flags })
  const offsets = new Set<unknown>()
  const { url } = await startHttpServer(t, (request, response) => {
    offsets.add(request.headers['record-offset'])
    response.end()
  })
  await source.topic('orders', 0)
  await source.direct(`webhook set orders shop ${url} --header Token:hidden --filter total>0`)
  await source.put('orders', { value: { total: 1 } })
  const group = { topic: 'orders', name: '_synod.webhook.shop' }
  await within(60_000, async () =>
    assert.equal((await getGroup(source.cluster, group)).partitions[0]!.nextOffset, 1),
  )
  await source.direct(`webhook set orders odd ${url} --header x'\`id\`':a --filter total>9`)
  await backUp()
  offsets.clear()

  const text = await restore()
  assert.match(text, /2 webhooks.*shop of orders is paused.*--header 'token: …'/is)
  assert.ok(text.includes("--header 'x'\\''`id`'\\'': …'"), text)
  assert.ok((await getGroup(fresh.cluster, group)).paused)
  await fresh.put('orders', { value: { total: 0 } }, { value: { total: 2 } })
  await fresh.direct(`webhook set orders shop ${url} --header Token:hidden`)
  await fresh.direct('webhook resume orders shop')
  await within(60_000, () => assert.deepEqual([...offsets], ['2']))

  assert.match(
    await restore('', await startSite(t)),
    /1 record, 2 groups in.*The webhook shop of orders is NOT restored/s,
  )
})
