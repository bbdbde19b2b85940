import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'

import { encodeCursor } from '../../../../src/api/service/read/cursor.ts'
import { eventually } from '../../../support/eventually.ts'
import { pluck } from '../../../support/lists.ts'
import { failWith } from '../support/test-ports.ts'
import { VirtualTimers } from '../support/virtual-timers.ts'
import { openWithTopic } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

const EVENTS = '/v1/topics/t/events'

interface Seen {
  /** All that came so far. */
  text(): string
  /** Records and the id that came with each. */
  records(): { readonly id: string; readonly place: string }[]
  readonly response: Response
  leave(): void
}

/** Reads as it comes, in the background. */
async function listen(t: TestContext, url: string, headers: Record<string, string> = {}): Promise<Seen> {
  const gone = new AbortController()
  t.after(() => gone.abort())
  const response = await fetch(url, { headers, signal: gone.signal })
  let text = ''
  const pump = async (): Promise<void> => {
    const decoder = new TextDecoder()
    for await (const bytes of response.body ?? [])
      text += decoder.decode(bytes as Uint8Array, { stream: true })
  }
  pump().catch(() => undefined)
  const records = () =>
    [...text.matchAll(/id: (.*)\ndata: (.*)\n\n/g)].map(([, id = '', data = '']) => {
      const { partition, offset } = JSON.parse(data) as { partition: number; offset: number }
      return { id, place: `${partition}@${offset}` }
    })
  return { response, text: () => text, records, leave: () => gone.abort() }
}

test('each record is an event, and the id of the last one resumes exactly after it @long', async (t) => {
  const { url, ports, topic } = await openWithTopic(t, { partitions: 2 })
  await ports.log.put(topic, 0, [{ value: 'a' }, { value: 'b' }, { value: 'c' }])
  await ports.log.put(topic, 1, [{ value: '{"x":\n1}', form: 'json' }])
  const first = await listen(t, `${url}${EVENTS}?from=earliest`)
  assert.equal(first.response.headers.get('content-type'), 'text/event-stream')
  assert.equal(first.response.headers.get('x-accel-buffering'), 'no')
  await eventually(() => assert.equal(first.records().length, 4))
  const all = first.records().map(({ place }) => place)
  for (const [index, { id }] of first.records().entries()) {
    const again = await listen(t, `${url}${EVENTS}?from=earliest`, { 'Last-Event-ID': id })
    const rest = all.slice(index + 1)
    await eventually(() => assert.equal(again.records().length, rest.length))
    assert.deepEqual(pluck(again.records(), 'place').toSorted(), rest.toSorted())
    again.leave()
  }
})

test('a client that disconnects before the first record resumes at its start position @long', async (t) => {
  const { url, ports, topic } = await openWithTopic(t)
  await ports.log.put(topic, 0, [{ value: 'old' }])
  const first = await listen(t, `${url}${EVENTS}`)
  await eventually(() => assert.match(first.text(), /^id: \S+\n\n/))
  first.leave()
  await ports.log.put(topic, 0, [{ value: 'missed' }])
  const id = /^id: (\S+)/.exec(first.text())?.[1] ?? ''
  const again = await listen(t, `${url}${EVENTS}`, { 'Last-Event-ID': id })
  await eventually(() => assert.deepEqual(pluck(again.records(), 'place'), ['0@1']))
})

test('a comment is sent after every 15 idle seconds', async (t) => {
  const timers = new VirtualTimers()
  const { url, ports, topic } = await openWithTopic(t, { timers })
  const seen = await listen(t, `${url}${EVENTS}`)
  const beats = () => seen.text().split(': hb\n\n').length - 1
  await timers.advance(14_999)
  assert.equal(beats(), 0)
  await timers.advance(1)
  await eventually(() => assert.equal(beats(), 1))
  await timers.advance(10_000)
  await ports.log.put(topic, 0, [{ value: 'x' }])
  await eventually(() => assert.equal(seen.records().length, 1))
  await timers.advance(14_999)
  assert.equal(beats(), 1)
  await timers.advance(1)
  await eventually(() => assert.equal(beats(), 2))
})

test('a failure is an event after the headers, and a status before them @long', async (t) => {
  const { url, refused, ports, topic } = await openWithTopic(t)
  await ports.log.put(topic, 0, [{ value: 'a' }])
  const seen = await listen(t, `${url}${EVENTS}?from=earliest`)
  await eventually(() => assert.equal(ports.log.waitingCount, 1))
  ports.log.beforeRead = failWith('topic-deleted', 'Gone.')
  await ports.log.put(topic, 0, [{ value: 'b' }])
  await eventually(() =>
    assert.match(seen.text(), /event: problem\ndata: \{.*"code":"topic-deleted".*\}\n\n$/),
  )
  ports.log.beforeRead = () => undefined
  await refused('invalid-cursor', 'GET', EVENTS, { headers: { 'Last-Event-ID': 'x' } })
  await refused('offset-out-of-range', 'GET', `${EVENTS}?from=0@9`)
  await refused('unknown-parameter', 'GET', `${EVENTS}?limit=1`)
})

test('an EventSource gets transient failures as events, and permanent ones as a status @long', async (t) => {
  const { url, call, refused, ports } = await openWithTopic(t)
  ports.log.beforeRead = failWith('draining', 'About to stop.')
  const headers = { Accept: 'text/event-stream' }
  const answer = await call('GET', `${EVENTS}?from=0`, { headers })
  assert.equal(answer.status, 200)
  assert.equal(answer.headers.get('content-type'), 'text/event-stream')
  assert.match(answer.text, /^retry: 1000\nevent: problem\ndata: \{.*"code":"draining".*\}\n\n$/)
  await refused('draining', 'GET', `${EVENTS}?from=0`)
  assert.equal((await fetch(`${url}${EVENTS}?partition=9`, { headers })).status, 404)
})

test('a trim that overtakes an open stream is a reset, and the stream goes on @long', async (t) => {
  const { url, ports, topic } = await openWithTopic(t)
  const seen = await listen(t, `${url}${EVENTS}`)
  await eventually(() => assert.equal(ports.log.waitingCount, 1))
  ports.log.beforeRead = async () => {
    ports.log.beforeRead = () => undefined
    for (const value of ['b', 'c', 'd']) await ports.log.put(topic, 0, [{ value }])
    await ports.log.trim(topic, 0, 3)
  }
  await ports.log.put(topic, 0, [{ value: 'a' }])
  await eventually(() => assert.match(seen.text(), /"a"[^]*event: reset\ndata: .*"lost":2,[^]*"d"/))
  assert.deepEqual(pluck(seen.records(), 'place'), ['0@0', '0@3'])
})

test('an id beyond the end of a restored topic is a reset @long', async (t) => {
  const { url, ports, topic } = await openWithTopic(t)
  await ports.log.put(topic, 0, [{ value: 'a' }])
  const id = encodeCursor({
    term: topic.id,
    isWholeTopic: true,
    positions: new Map([[0, 9]]),
    firstPartition: 0,
  })
  const seen = await listen(t, `${url}${EVENTS}`, { 'Last-Event-ID': id })
  await eventually(() => assert.match(seen.text(), /event: reset\ndata: .*"offset-out-of-range"[^]*"a"/))
})

test('an EventSource keeps trying while a starting broker cannot identify callers @long', async (t) => {
  const { url, ports } = await openWithTopic(t)
  t.mock.method(ports.access, 'identify', failWith('no-leader', 'This broker is starting.'))
  const response = await fetch(`${url}/v1/topics/t/events`, { headers: { accept: 'text/event-stream' } })
  assert.equal(response.status, 200)
  assert.match(await response.text(), /^retry: 1000\nevent: problem\ndata: .*"code":"no-leader"/)
})
