import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { WebSocket } from 'ws'
import type { Schemas } from 'synod-client/api'
import { runHere } from '../../../cli/run-command.ts'
import { startReceiver } from '../../../services/webhooks/receiver.ts'
import { within } from '../../../support/eventually.ts'
import { pluck } from '../../../support/lists.ts'
import { released, SOON_RELEASED } from '../../../support/released.ts'
import { test } from '../../../support/runner/tiers.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { answerTo, fields, openGateway, problem } from '../support/open-gateway.ts'
import { openPorts } from '../support/test-ports.ts'

const ORDERS = '/v1/topics/orders'

/** A topic whose partitions 0 and 2 have the records a, b and c only in the archive. */
async function openArchived(t: TestContext) {
  const target = join(tempDir(t), 'archive')
  const flags = { 'archive.target': target, 'webhooks.allow': 'loopback' }
  const opened = await openGateway(t, {}, await openPorts(t, 1, flags))
  const { api, ports } = opened
  await api.put(ORDERS).send({ partitions: 3, config: SOON_RELEASED }).expect(201)
  const records = ['a', 'b', 'c'].map((value) => ({ value }))
  for (const partition of [0, 2]) await ports.log.put(ports.topics.known('orders')!, partition, records)
  for (const partition of [0, 2]) await released(ports, 'orders', 3, partition)
  const list = async (query = '') =>
    (await api.get(`${ORDERS}/files${query}`).expect(200)).body as Schemas['ArchiveFileList']
  return { ...opened, target, list }
}

test('the files of a topic are listed in pages over all partitions, with what is trimmed @long', async (t) => {
  const { api, list, target, ports } = await openArchived(t)
  const { items, location = '' } = await list()
  assert.ok(location.startsWith(target))
  assert.deepEqual(
    items.map((file) => [
      file.partition,
      file.firstOffset,
      file.nextOffset,
      file.recordCount,
      file.sizeBytes,
    ]),
    [0, 2].map((partition, index) => [partition, 0, 3, 3, statSync(items[index]!.address).size]),
  )
  const first = await list('?limit=1')
  const second = await list(`?limit=1&pageToken=${first.nextPageToken}`)
  assert.deepEqual([first.items, second.items, second.nextPageToken], [[items[0]], [items[1]], undefined])
  assert.deepEqual((await list('?partition=2')).items, [items[1]])
  await api.get(`${ORDERS}/files?partition=3`).expect(problem('partition-not-found'))
  await api
    .get(`${ORDERS}/files?partition=0&pageToken=${first.nextPageToken}`)
    .expect(problem('invalid-cursor'))

  await api.post(`${ORDERS}/partitions/2/trim`).send({ beforeOffset: 1 }).expect(200)
  assert.deepEqual(pluck((await list()).items, 'trimmedBelow'), [undefined, 1])
  const turnOff = api.patch(ORDERS).send({ config: { archive: false } })
  await turnOff.expect(problem('archive-in-use'))
  await api
    .post(`${ORDERS}/partitions/0/repair`)
    .send({ name: items[0]!.name })
    .expect(problem('invalid-field'))
  await api
    .post(`${ORDERS}/partitions/0/repair`)
    .send({ name: '../../../.synod-archive' })
    .expect(problem('not-found'))
  await api
    .patch('/v1/archive')
    .send({ deletionsPaused: true })
    .expect(fields({ inUse: true, deletionsPaused: true }))

  // The responses alone would stay within this limit.
  const limits = { readBytesPerSecond: 10_000 }
  await ports.log.put(ports.topics.known('orders')!, 1, [
    { value: randomBytes(200_000).toString('hex') },
    { value: 'short' },
  ])
  await released(ports, 'orders', 2, 1)
  const key = await api
    .post('/v1/api-keys')
    .send({ name: 'ops', grants: ['admin'], limits })
    .expect(201)
  const verify = () =>
    api.get(`${ORDERS}/files?partition=1&verify=true`).auth(key.body.secret, { type: 'bearer' })
  const statuses = pluck(await Promise.all([verify(), verify()]), 'status')
  assert.deepEqual(new Set(statuses), new Set([200, 429]))
  await api
    .post(`${ORDERS}/partitions/0/repair`)
    .auth(key.body.secret, { type: 'bearer' })
    .send({ name: 'any' })
    .expect(problem('rate-limited'))

  // The response has a few bytes, but the row group also has the long record.
  const reader = await api
    .post('/v1/api-keys')
    .auth(key.body.secret, { type: 'bearer' })
    .send({ name: 'peek', grants: ['admin'], limits })
    .expect(201)
  const peek = () => api.get(`${ORDERS}/partitions/1/records/1`).auth(reader.body.secret, { type: 'bearer' })
  await peek().expect(200, 'short')
  await peek().expect(problem('rate-limited'))
})

test('without a target, a topic has no files and gets no archive', async (t) => {
  const { api } = await openGateway(t)
  await api.put(ORDERS).send({ config: SOON_RELEASED }).expect(problem('archive-not-ready'))
  await api.put(ORDERS).expect(201)
  await api.get(`${ORDERS}/files`).expect(200, { items: [] })
  await api.get('/v1/archive').expect(fields({ inUse: false, brokers: [{ id: '1' }] }))
})

test('no reader skips a file that is out of reach or missing, and all go on once it is back', async (t) => {
  const { api, list, target, url, port } = await openArchived(t)
  const { address } = (await list()).items[0]!
  const bytes = readFileSync(address)
  const single = `${ORDERS}/partitions/0/records`
  const paths = [`${single}?from=0`, `${single}/1`, `${ORDERS}/records?from=earliest`]
  const next = () => api.post(`${ORDERS}/groups/mailer/next?wait=3s`)
  await api.post(`${ORDERS}/partitions/2/trim`).send({ beforeOffset: 3 }).expect(200)
  await api.put(`${ORDERS}/groups/mailer`).send({ mode: 'queue', from: 'earliest' }).expect(201)

  renameSync(target, `${target}-unmounted`)
  const unavailable = problem('archive-unavailable', { retryable: true })
  await Promise.all([...paths.map((path) => api.get(path)), next()].map((each) => each.expect(unavailable)))
  await api.get(`${ORDERS}/files?verify=true`).expect(unavailable)
  rmSync(address.replace(target, `${target}-unmounted`))
  renameSync(`${target}-unmounted`, target)

  const receiver = await startReceiver(t)
  await api.put(`${ORDERS}/webhooks/shop`).send({ url: receiver.url, from: 'earliest' }).expect(201)
  const damaged = problem('archive-damaged', { retryable: false, nextOffset: 3 })
  for (const path of paths) await api.get(path).expect(damaged)
  await within(10_000, () => next().expect(damaged))
  for (const path of ['stream', 'events']) {
    const request = `GET ${ORDERS}/${path}?from=earliest HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`
    assert.match(await answerTo(t, port, request), /"code":"archive-damaged"/)
  }
  const socket = new WebSocket(`${url}${ORDERS}/subscribe?from=earliest`)
  assert.equal((await once(socket, 'close'))[0], 4507)
  // The library gives up, over a stream and in a session.
  for (const words of ['orders --from earliest', 'ord* --from earliest', 'orders --group billing']) {
    const { code, out, err } = await runHere(['tail', ...words.split(' '), '--url', url])
    assert.deepEqual([code, out], [1, ''], err)
    assert.match(err, /with the offsets 0 to 2, is missing/)
  }
  assert.deepEqual(receiver.requests, [])
  // A broker reuses its list of failed reads for half a second, so the status may still name the missing marker.
  await within(10_000, async () => {
    const { out } = await runHere(['webhook', 'show', 'orders', 'shop', '--url', url])
    assert.match(
      out.replaceAll(/\s+/g, ' '),
      /Blocked.* Record 0@0 cannot be read.* archived file .* is missing/i,
    )
  })

  writeFileSync(address, bytes)
  // A read can still join a download that began while the file was missing.
  for (const path of paths) await within(10_000, () => api.get(path).expect(200))
  await within(10_000, () => next().expect('Record-Offset', '0'))
  await within(20_000, () => assert.equal(receiver.requests.length, 3))
})
