import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test, type TestContext } from 'node:test'
import { WebSocket } from 'ws'

import { timePosition } from '../../../console/records/address.ts'
import { exportStream, type ExportProgress } from '../../../console/records/tail/export-stream.ts'
import type { RecordRow, Snapshot, TailQuery, TailView } from '../../../console/records/tail/messages.ts'
import { recordStream } from '../../../console/records/tail/record-stream.ts'
import { Subscriptions } from '../../../console/records/tail/subscriptions.ts'
import { Tail } from '../../../console/records/tail/tail.ts'
import type { Frame, Stream } from '../../../console/api/stream-protocol.ts'
import { get } from '../../../console/worker/get.ts'
import { ask } from '../../system/browser/support/sample-data.ts'
import { startLocalBroker } from '../../support/local-broker.ts'
import { within } from '../../support/eventually.ts'

const VIEW: TailView = {
  first: 0,
  count: 59,
  columns: 'automatic',
  wantsFields: false,
  isHeld: false,
  wanted: 500,
}

const QUERY = {
  partition: undefined,
  from: undefined,
  to: undefined,
  key: '',
  filter: '',
  hasGaps: false,
  clock: 'producer',
} as const

/** The worker's socket, for one stream. */
function sessionFor(t: TestContext, url: string, onFrame: Stream<never>['onFrame']) {
  let socket: WebSocket
  const send = (frame: Frame, part?: number): void => {
    const header = Buffer.from(
      JSON.stringify({ ...frame, sid: `${part}`, id: frame.type === 'credit' ? undefined : 'x' }),
    )
    const length = Buffer.alloc(4)
    length.writeUInt32BE(header.length)
    socket.send(Buffer.concat([length, header]))
  }
  const connect = async () => {
    socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`, 'synod.v1.bin')
    socket.on('message', (data: Buffer) => {
      const end = 4 + data.readUInt32BE(0)
      const frame = JSON.parse(data.toString('utf8', 4, end)) as Frame
      onFrame(frame, data.subarray(end), Number(frame['sid']))
    })
    await once(socket, 'open')
  }
  const disconnect = () => socket.removeAllListeners('message').terminate()
  t.after(disconnect)
  return {
    link: { send, get: (path: string) => get({ url, caller: undefined, token: undefined }, path) },
    connect,
    disconnect,
  }
}

/** Runs a tail as the worker does, but each look at it is one tick of virtual time. */
async function openTail(t: TestContext, url: string, query: Partial<TailQuery> & { topic: string }) {
  let nowMs = 0
  const { link, disconnect, ...session } = sessionFor(t, url, (frame, values, part) => {
    subscriptions.receive(frame, values, part)
    tail.advance(nowMs)
  })
  const subscriptions = new Subscriptions(link)
  const tail = new Tail({ ...QUERY, ...query }, VIEW, subscriptions, link.get)
  t.after(() => tail.close())
  const connect = async () => {
    await session.connect()
    subscriptions.forget()
    tail.reader.open()
  }
  await connect()
  const look = (view?: Partial<TailView>): Snapshot => {
    if (view !== undefined) tail.show({ ...VIEW, ...view })
    return tail.tick((nowMs += 100))
  }
  const until = (isReached: (snapshot: Snapshot) => boolean) =>
    within(20_000, () => {
      const snapshot = look()
      assert.ok(isReached(snapshot), JSON.stringify({ ...snapshot, rows: undefined }))
      return snapshot
    })
  return { connect, disconnect, look, until }
}

/** The field `n` of each row. */
const numbersOf = ({ rows }: Snapshot) => rows.map((row) => Number((row as RecordRow).cells[0]?.[0]?.text))
const range = (from: number, count: number, step = 1) =>
  Array.from({ length: count }, (_, index) => from + index * step)

test('the tail of a topic', async (t) => {
  const { publicUrl: url } = await startLocalBroker(t, { autoCreateTopics: true })
  const create = (topic: string) =>
    ask(url, `PUT /v1/topics/${topic}`, { partitions: 3, replicationFactor: 1 })
  /** Record n goes to partition n % 3, and has the time n. */
  const produce = async (topic: string, from: number, count: number) => {
    for (let first = from; first < from + count; first += 1_000) {
      const numbers = range(first, Math.min(1_000, from + count - first))
      const records = numbers.map((n) => ({
        partition: n % 3,
        timestamp: new Date(n).toISOString(),
        value: { n },
      }))
      await ask(url, `POST /v1/topics/${topic}/batches`, { records })
    }
  }

  await t.test(
    'starts with the latest records, holds them, and counts each once across sockets',
    async (t) => {
      await create('quiet')
      await produce('quiet', 0, 100)
      const tail = await openTail(t, url, { topic: 'quiet' })
      assert.deepEqual(numbersOf(await tail.until(({ found }) => found === 100)), range(99, 59, -1))
      tail.look({ isHeld: true })
      await produce('quiet', 100, 3_000)
      tail.disconnect()
      await produce('quiet', 3_100, 3_000)
      await tail.connect()
      const held = await tail.until(({ missed }) => missed >= 6_000)
      assert.deepEqual([held.received, held.skipped, numbersOf(held)], [6_100, 0, range(99, 59, -1)])
      const live = tail.look({ first: 1e6 })
      assert.deepEqual([live.length, live.first, live.rows.length], [5_000, 4_941, 59])
    },
  )

  await t.test('says that a closed topic has no more records, and goes on when it is reopened', async (t) => {
    await create('closing')
    const tail = await openTail(t, url, { topic: 'closing' })
    for (const closed of [true, false]) {
      await ask(url, 'PATCH /v1/topics/closing', { config: { closed } })
      if (!closed) await produce('closing', 0, 3)
      await tail.until(({ isComplete, received }) => isComplete === closed && received === (closed ? 0 : 3))
    }
  })

  await t.test('skips when it is far behind and says how many, but never with a filter', async (t) => {
    await create('flood')
    const plain = await openTail(t, url, { topic: 'flood' })
    const filtered = await openTail(t, url, { topic: 'flood', filter: 'n:*000' })
    for (const tail of [plain, filtered]) {
      await tail.until(({ phase }) => phase === 'following')
      tail.disconnect()
    }
    await produce('flood', 0, 30_000)
    for (const tail of [plain, filtered]) await tail.connect()
    const { received, skipped, rows } = await plain.until((counts) => counts.found + counts.skipped >= 30_000)
    assert.equal(received + skipped, 30_000)
    assert.deepEqual(rows[3], { gap: 'skipped', count: skipped })
    const searched = await filtered.until(({ found }) => found === 29)
    assert.equal(searched.skipped, 0)
  })

  await t.test('reads from the start in pages, with the partitions merged by time', async (t) => {
    const tail = await openTail(t, url, { topic: 'flood', from: 'earliest' })
    const page = await tail.until(({ phase }) => phase === 'paused')
    assert.deepEqual([page.length, page.total, numbersOf(page)], [500, 30_000, range(0, 59)])
    tail.look({ wanted: 6_000, first: 5_900 })
    const later = await tail.until(({ found }) => found === 6_000)
    assert.deepEqual([later.dropped, numbersOf(later)], [1_000, range(5_900, 59)])
    assert.ok(later.received < 30_000, 'a paused tail stops reading')
  })

  await t.test('ends a range before its last position', async (t) => {
    const tail = await openTail(t, url, { topic: 'flood', partition: 1, from: '10', to: '13' })
    assert.deepEqual(numbersOf(await tail.until(({ phase }) => phase === 'ended')), [31, 34, 37])
  })

  await t.test('a range means the time of storing, or on request the producer’s', async (t) => {
    const times = { topic: 'flood', from: timePosition(100), to: timePosition(103) }
    const stored = await openTail(t, url, { ...times, clock: 'stored' })
    assert.equal((await stored.until(({ phase }) => phase === 'ended')).found, 0)
    const own = await (await openTail(t, url, times)).until(({ phase }) => phase === 'ended')
    assert.deepEqual([numbersOf(own), own.outside, own.hasTwoTimes], [[100, 101, 102], 29_997, true])
    const { storedMs, producerMs } = own.rows[0] as RecordRow
    const around = { from: timePosition(storedMs), to: timePosition(storedMs + 1), filter: 'n:100' }
    const again = await openTail(t, url, { ...times, ...around, clock: 'stored' })
    assert.deepEqual([producerMs, (await again.until(({ phase }) => phase === 'ended')).found], [100, 1])
  })

  await t.test('a live search goes backwards through the whole topic, a page at a time', async (t) => {
    const rare = await (
      await openTail(t, url, { topic: 'flood', filter: 'n:7' })
    ).until(({ phase }) => phase === 'following')
    assert.deepEqual([numbersOf(rare), rare.history?.isDone, rare.hasTwoTimes], [[7], true, true])
    assert.ok(rare.history!.scanned >= 30_000)
    const tail = await openTail(t, url, { topic: 'flood', partition: 0, filter: 'n>=3' })
    const page = await tail.until(({ phase }) => phase === 'paused')
    assert.deepEqual([page.length, numbersOf(page)], [500, range(29_997, 59, -3)])
    tail.look({ wanted: 1_000, first: 490 })
    assert.deepEqual(
      numbersOf(await tail.until(({ length }) => length === 1_000)),
      range(29_997 - 3 * 490, 59, -3),
    )
  })

  await t.test('a search from the start ends without a match, and a sample says why', async (t) => {
    const tail = await openTail(t, url, { topic: 'flood', from: 'earliest', to: 'latest', filter: 'n:x' })
    const { phase, received, reasons } = await tail.until((snapshot) => snapshot.reasons !== undefined)
    assert.deepEqual(
      [phase, received, reasons?.count, reasons?.misses[0]?.source],
      ['ended', 30_000, 500, 'n:x'],
    )
  })

  await t.test(
    'a compacted topic is listed in both directions, and a removed record is not replaced',
    async (t) => {
      const config = { cleanup: 'compact', compactWithinMs: 1_000, tombstoneMs: 1_000 }
      await ask(url, 'PUT /v1/topics/state', { replicationFactor: 1, config })
      const records = [...['a', 'b', 'a', 'c', 'c'].map((key, n) => ({ key, value: { n } })), { key: 'c' }]
      await ask(url, 'POST /v1/topics/state/batches', { records })
      await within(60_000, async () =>
        assert.match(await (await fetch(`${url}/v1/topics/state/records`)).text(), /"n":2\}\}\]/),
      )
      const query = { topic: 'state', hasGaps: true }
      const isDone = ({ phase }: Snapshot) => phase === 'following'
      const forwards = await (await openTail(t, url, { ...query, from: 'earliest' })).until(isDone)
      assert.deepEqual([numbersOf(forwards), forwards.total], [[1, 2], 2])
      assert.deepEqual(numbersOf(await (await openTail(t, url, query)).until(isDone)), [2, 1])
      const ofKey = await openTail(t, url, { ...query, key: 'b' })
      await ofKey.until(isDone)
      await ask(url, 'POST /v1/topics/state/batches', {
        records: ['a', 'b'].map((key) => ({ key, value: { n: 9 } })),
      })
      assert.deepEqual(numbersOf(await ofKey.until(({ length }) => length === 2)), [9, 1])

      const { link, connect } = sessionFor(t, url, (...frame) => stream.onFrame(...frame))
      const updates: object[] = []
      const presentation = { notation: undefined, more: 0, toggled: [] }
      const stream = recordStream(
        { topic: 'state', partition: 0, offset: 0, presentation },
        { ...link, post: (update) => updates.push(update) },
      )
      await connect()
      stream.start()
      await within(20_000, () => assert.match(JSON.stringify(updates), /^\[\{"problem".*record-removed/))
    },
  )

  await t.test('an export has all matches and not one page, and says when it is cut', async (t) => {
    const query = { ...QUERY, topic: 'flood', filter: 'n>=28000' }
    const save = async (bytesMax: number) => {
      let last: ExportProgress | undefined
      const { link, connect } = sessionFor(t, url, (frame, values, part) =>
        stream.onFrame(frame, values, part),
      )
      const stream = exportStream(
        { query, format: 'ndjson', columns: [], bytesMax },
        { ...link, post: (progress) => (last = progress) },
      )
      t.after(() => stream.close?.())
      await connect()
      stream.start()
      await within(20_000, () => assert.ok(last?.file))
      const lines = (await last!.file!.text()).trimEnd().split('\n')
      assert.equal(lines.length, last!.saved)
      return { isCut: last!.isCut, numbers: lines.map((line) => Number(/"n":(\d+)/.exec(line)?.[1])) }
    }
    assert.deepEqual(await save(Infinity), { isCut: false, numbers: range(28_000, 2_000) })
    const cut = await save(1_000)
    assert.ok(cut.isCut && cut.numbers.length < 20)
  })

  await t.test('reports a problem', async (t) => {
    const tail = await openTail(t, url, { topic: 'flood', from: 'yesterday' })
    await tail.until(({ problem }) => problem?.code === 'invalid-offset')
  })
})
