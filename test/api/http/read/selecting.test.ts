import assert from 'node:assert/strict'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { WebSocket } from 'ws'

import { decodeCursor } from '../../../../src/api/service/read/cursor.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import type { ReadRequest } from '../../../../src/services/log/port/log.ts'
import { SCAN_LIMITS } from '../../../../src/services/log/port/selection.ts'
import { eventually } from '../../../support/eventually.ts'
import { pluck } from '../../../support/lists.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { openGateway, problem } from '../support/open-gateway.ts'
import { gate } from '../support/test-ports.ts'
import { PLENTY, SessionClient, subscribe } from '../ws/session-client.ts'
import { test } from '../../../support/runner/tiers.ts'

interface Page {
  readonly records: { readonly offset: number; readonly text: string }[]
  readonly scanned?: number
  readonly upToDate: boolean
  readonly cursor: string
}

const MIB = 1024 * 1024

test('selecting and reading backwards @long', async (t) => {
  const { api, ports, url, gateway } = await openGateway(t)
  const { log } = ports
  const put = (topic: Topic, keys: readonly string[], partition = 0) =>
    log.put(
      topic,
      partition,
      keys.map((key) => ({ key, value: key })),
    )
  /** Follows the cursors until a page is up to date. */
  const pagesOf = async (path: string, start = ''): Promise<Page[]> => {
    const pages: Page[] = [(await api.get(`/v1/topics/${path}${start}`).expect(200)).body]
    for (let last = pages[0]!; !last.upToDate; pages.push(last))
      last = (await api.get(`/v1/topics/${path}&from=cursor:${last.cursor}`).expect(200)).body
    return pages
  }
  const textsOf = async (path: string) =>
    (await pagesOf(path)).map(({ records }) => pluck(records, 'text').join(' '))

  await t.test('order=newest merges the partitions by time, and its cursor continues backwards', async () => {
    const topic = await ports.topics.add('merged', 10)
    for (const [n, partition] of [0, 9, 9, 1, 9, 9, 9, 0].entries()) {
      await put(topic, [`${n % 2 === 0 ? 'a' : 'b'}${n}`], partition)
      const putMs = Date.now()
      await eventually(() => assert.ok(Date.now() > putMs + 1))
    }
    assert.deepEqual(await textsOf('merged/records?order=newest&limit=3'), ['b7 a6 b5', 'a4 b3 a2', 'b1 a0'])
    assert.deepEqual(
      (await textsOf('merged/records?order=newest&limit=3&keyPrefix=a')).join(' '),
      'a6 a4 a2 a0',
    )
    assert.deepEqual(
      (await textsOf('merged/records?order=newest&maxBytes=1')).join(' '),
      'b7 a6 b5 a4 b3 a2 b1 a0',
    )
    assert.deepEqual(await textsOf('merged/partitions/9/records?order=newest&limit=3&until=1'), [
      'a6 b5 a4',
      'a2',
    ])
    const { body } = await api.get('/v1/topics/merged/partitions/9/records?order=newest&from=2&limit=1')
    assert.deepEqual(
      [pluck((body as Page).records, 'offset'), body.nextOffset, body.highWatermark],
      [[1], 1, 5],
    )
    await api.get('/v1/topics/merged/records?order=newest&wait=1s').expect(problem('invalid-parameter'))
    await api
      .get('/v1/topics/merged/partitions/9/records?order=newest&from=6')
      .expect(problem('offset-out-of-range'))
  })

  await t.test(
    'a selected page between two offsets has no ETag, and only the selection may be repeated',
    async () => {
      const { body, headers } = await api.get(
        '/v1/topics/merged/partitions/9/records?from=0&until=4&key=a2&key=a6',
      )
      assert.deepEqual(
        [pluck((body as Page).records, 'text'), body.nextOffset, headers['etag']],
        [['a2'], 4, undefined],
      )
      await api.get('/v1/topics/merged/records?filter=a&filter=b').expect(problem('invalid-parameter'))
      await api.post('/v1/topics/merged/records?key=a&key=b').send('x').expect(problem('invalid-parameter'))
    },
  )

  await t.test('a page that times out has moved its cursor over the records that did not match', async () => {
    const topic = await ports.topics.add('quiet', 2)
    for (const selection of ['key=ada', 'filter=ada']) {
      const { held, release } = gate()
      let waitCount = 0
      log.beforeRead = ({ waitMs }) => (waitMs > 0 && ++waitCount > 0 ? held : undefined)
      const pending = api
        .get(`/v1/topics/quiet/records?from=latest&wait=50ms&${selection}`)
        .then(({ body }) => body as Page)
      await eventually(() => assert.equal(waitCount, 2))
      const offset = await put(topic, ['bob', 'eve'], 1)
      release()
      const { records, cursor, upToDate } = await pending
      assert.deepEqual([records, decodeCursor(cursor).positions.get(1), upToDate], [[], offset + 2, true])
    }
  })

  await t.test(
    'event ids and the cursors of a session move on while nothing matches, and only matches need credit',
    async (t) => {
      const topic = await ports.topics.add('t')
      await put(topic, ['ada', 'bob', 'ada', 'bob', 'ada', 'bob'])
      const events = await fetch(`${url}/v1/topics/t/events?from=earliest&key=eve`)
      let text = ''
      for await (const piece of events.body!)
        if ((text += Buffer.from(piece).toString()).split('\n\n').length > 2) break
      const ids = text
        .trim()
        .split('\n\n')
        .map((event) => decodeCursor(event.replace('id: ', '')).positions.get(0))
      assert.deepEqual(ids, [0, 6])

      const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`)
      t.after(() => socket.terminate())
      const client = new SessionClient(socket)
      await once(socket, 'open')
      const framesOf = (sid: string) =>
        client
          .of('records')
          .filter((frame) => frame.sid === sid)
          .map(({ records, cursor }) => [pluck(records, 'offset'), decodeCursor(cursor!).positions.get(0)])
      client.send(subscribe('none', { selection: { keys: ['eve'] }, credit: { records: 0, bytes: 0 } }))
      client.send(subscribe('ada', { selection: { keys: ['ada'] }, credit: { ...PLENTY, records: 2 } }))
      await eventually(() =>
        assert.deepEqual([framesOf('none'), framesOf('ada')], [[[[], 6]], [[[0, 2], 4]]]),
      )
      client.send({ type: 'credit', sid: 'ada', records: 1, bytes: 0 })
      await eventually(() => assert.deepEqual(framesOf('ada').at(-1), [[4], 6]))
    },
  )

  await t.test('a reader of many keys takes more places in the pool of readers', async () => {
    const { readers } = gateway.service.pools
    await eventually(() => assert.equal(readers.used, 0))
    const keys = Array.from({ length: 80 }, (_, n) => `key=${n}`).join('&')
    const stream = await fetch(`${url}/v1/topics/merged/stream?${keys}&filter=a+b`)
    await eventually(() => assert.equal(readers.used, 10 * 11 + 1 + 2))
    await stream.body!.cancel()
    await eventually(() => assert.equal(readers.used, 0))
  })

  const large = await ports.topics.add('large', 2)
  await put(large, ['first'])
  for (let n = 0; n < 40; n++) await log.put(large, n % 2, [{ key: 'filler', value: Buffer.alloc(MIB / 2) }])
  await put(large, ['last'])

  await t.test(
    'a page scans a bounded amount in all its partitions, and says how many records that was',
    async () => {
      for (const [order, expected] of [
        ['oldest', 'first last'],
        ['newest', 'last first'],
      ]) {
        const pages = await pagesOf(`large/records?key=first&key=last&order=${order}`)
        assert.equal(pages.flatMap(({ records }) => pluck(records, 'text')).join(' '), expected)
        const counts = pages.map(({ scanned }) => scanned!)
        assert.equal(
          counts.reduce((sum, count) => sum + count),
          42,
        )
        assert.ok(Math.max(...counts) <= SCAN_LIMITS.bytes / (MIB / 2) + 3, String(counts))
      }
    },
  )

  const tooFar = 'key=first&key=last&from=-2&until=latest'

  await t.test(
    'from=-N starts with the matches found if the others are too far back, and says so',
    async (t) => {
      assert.equal(
        (await api.get('/v1/topics/large/records?key=filler&from=-1&limit=1')).body.olderMayExist,
        undefined,
      )
      t.mock.method(log, 'afterRead', (read: object, { isBackward }: ReadRequest) =>
        isBackward ? { ...read, scanned: { records: 1, bytes: 100 * MIB } } : read,
      )
      for (const path of ['records', 'partitions/0/records']) {
        const { body } = await api.get(`/v1/topics/large/${path}?${tooFar}`).expect(200)
        assert.deepEqual([pluck((body as Page).records, 'text'), body.olderMayExist], [['last'], true])
      }
      const stream = await fetch(`${url}/v1/topics/large/stream?${tooFar}`)
      assert.equal(stream.headers.get('synod-older-may-exist'), 'true')
      assert.match(await stream.text(), /^.*"text":"last".*\n\{"end"/)
      const events = await (await fetch(`${url}/v1/topics/large/events?${tooFar}`)).text()
      const [, cursor] = /event: older\ndata: .*"cursor":"(.*)"[^]*"text":"last"/.exec(events)!

      const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/topics/large/subscribe?${tooFar}`)
      const [[handshake]] = await Promise.all([once(socket, 'upgrade'), once(socket, 'close')])
      assert.equal(handshake.headers['synod-older-may-exist'], 'true')
      const session = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`, 'synod.v1.json')
      const client = new SessionClient(session)
      await client.next('welcome')
      client.send(subscribe('s', { topic: 'large', from: '-1', selection: { keys: ['first'] } }))
      assert.equal((await client.next('subscribed')).olderMayExist, true)
      session.terminate()

      await api
        .get('/v1/topics/large/stream?key=first&until=-1')
        .expect(problem('search-too-long', { hint: /order=newest/ }))
      t.mock.restoreAll()
      const older = await pagesOf('large/records?key=first&key=last&order=newest', `&from=cursor:${cursor}`)
      assert.deepEqual(
        older.flatMap(({ records }) => pluck(records, 'text')),
        ['first'],
      )
    },
  )

  await t.test('from=-N also stops searching when its time is up', async (t) => {
    let slow: Promise<void> | undefined
    t.mock.method(log, 'beforeRead', () => (slow ??= sleep(1_100)))
    assert.equal((await api.get(`/v1/topics/large/records?${tooFar}`)).body.olderMayExist, true)
  })

  await t.test('scanned bytes count against the read limit', async () => {
    const create = async (name: string, grant: 'admin' | 'read:large', limits = {}) =>
      (
        await ports.access.createApiKey(
          { name, grants: [grant], limits, expiresAtMs: undefined },
          BY_OPERATOR,
        )
      ).text
    await create('admin', 'admin')
    const read = async (key: string) =>
      api.get('/v1/topics/large/records?key=absent').auth(key, { type: 'bearer' })
    const key = await create('reader', 'read:large', { readBytesPerSecond: 10_000 })
    assert.deepEqual((await read(key)).body.records, [])
    problem('rate-limited', { limit: 'readBytesPerSecond' })(await read(key))
  })
})
